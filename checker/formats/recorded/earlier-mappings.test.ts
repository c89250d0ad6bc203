/** Each mapping here is what 0.8.0 printed for its file, or 0.7.0 where the title says so. Never edit one. */
import { expect, test } from 'vitest'
import type { Fields } from '../../base/data/json.ts'
import { readHistory } from '../guess.ts'
import { entriesIn } from './names/entries.ts'
import { get, lines, outcomeOf, put } from './records.fixture.ts'

const fieldsIn = (option: string) => ({ fields: Object.fromEntries(entriesIn(option)) })
const keyless = (...rows: readonly Fields[]) => lines(...rows).replaceAll('"key":"k",', '')
const cas = (expected: number, value: number, more: Fields) => ({ op: 'cas', expected, value, ...more })
const enqueue = (value: number, result: string) => ({ op: 'enqueue', value, result })
const dequeue = (result: number | null) => ({ op: 'dequeue', result })
const [ok, done, http] = [{ ok: true }, { status: 'ok' }, { status: 200 }]
const ten = [...Array(10).keys()]
const met = (actual: number) => lines(put(1, http), put(2, http), cas(7, 3, { status: 412, result: { actual } }))
const sums = keyless({ op: 'increment', result: 0 }, { op: 'increment', result: 1 }, { op: 'read', result: 2 })
const timeout = lines(put(1, done), put(2, { status: 'timeout', result: { why: 'busy' } }), get(1, done))

// biome-ignore format: One history on each line is easier to compare.
test.each([
  ['a read of 0', lines(get(0), put(1), get(1)), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,f:get=read,f:put=write', 'illegal'],
  ['a read of -1 (0.7.0)', lines(get(null), put(1), get(1), get(-1)), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,f:get=read,f:put=write', 'illegal'],
  ['an enqueue that returns a word', keyless(enqueue(1, 'queued'), enqueue(2, 'full'), dequeue(1), dequeue(null)), 'client=client,begin_ns=start,end_ns=end,f=op,value=value,answer=result,f:enqueue=enqueue,f:dequeue=dequeue', 'illegal'],
  ['a cas with ok: false', lines(put(1, ok), cas(1, 2, { ok: false }), get(1, ok), cas(1, 3, ok)), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,done=ok,from=expected,f:put=write,f:cas=cas,f:get=read', 'illegal'],
  ['an add that may return the previous sum', sums, 'client=client,begin_ns=start,end_ns=end,f=op,answer=result,f:increment=increment,f:read=read', 'illegal'],
  ['a tag without a condition', lines(...[1, 2].flatMap((value) => [put(value, { result: { tag: 'W' } }), get(null, { result: { tag: 'V', value } })])), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,answer=result,f:put=write,f:get=read', 'illegal'],
  ['a version that never changes', lines(put(1, { result: { version: 1 } }), put(2, { result: { version: 1 } }), get(null, { result: { value: 2, version: 1 } })), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,answer=result,f:put=write,f:get=read', 'illegal'],
  ['a stack that is valid as a queue', keyless(...ten.map((value) => ({ op: 'push', value })), ...ten.map((result) => ({ op: 'pop', result }))), 'client=client,begin_ns=start,end_ns=end,f=op,value=value,answer=result,f:push=push,f:pop=pop', 'illegal'],
  ['an id that repeats', keyless(put(1, { id: 'a' }), put(2, { id: 'b' }), get(1, { id: 'a' })), 'client=client,begin_ns=start,end_ns=end,f=op,value=value,field:id=unused,f:put=write,f:get=read', 'illegal'],
  ['the status 202', lines(put(1, { status: 202 }), get(1, http), put(2, { status: 202 }), get(1, http)), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,field:status=status,f:put=write,f:get=read,status:202=info,status:200=ok', 'valid'],
  ['a read with a bare error', lines(get(null, done), put(1, done), get(1, done), get(null, { status: 'error' })), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,outcome=status,f:get=read,f:put=write,status:error=info', 'valid'],
  ['an unknown field in a failure', lines(put(1, ok), put(2, { result: { ok: false, why: 'busy' } }), get(1, ok)), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,done=ok,answer=result,f:put=write,f:get=read', 'valid'],
  ['an unknown field in a timeout', timeout, 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,outcome=status,answer=result,f:put=write,f:get=read,status:timeout=info', 'valid'],
  ['an unknown field in a refused create', lines(put(1, http), put(2, { if_none_match: '*', result: { status: 412, owner: 1 } }), get(1, http)), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,field:status=status,field:if_none_match=if-none-match,answer=result,f:put=write,f:get=read,status:200=ok,status:412=mismatch', 'valid'],
  ['an unknown field beside 404', lines(get(null, { result: { status: 404, took: 17 } }), put(1, http), get(1, http)), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,answer=result,value=value,field:status=status,f:get=read,f:put=write,status:200=ok,status:404=missing', 'valid'],
  ['an unknown field with the value that a cas has met', met(2), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,field:status=status,from=expected,answer=result,f:put=write,f:cas=cas,status:200=ok,status:412=mismatch', 'valid'],
])('the mapping of a release keeps its verdict on %s', (_, text, mapping, verdict) => {
  expect(outcomeOf(text, fieldsIn(mapping)).verdict).toBe(verdict)
  const { mapping: fields = {} } = readHistory(text, undefined, { keepsAllFields: false, ...fieldsIn(mapping) })
  expect(outcomeOf(text, { fields }).verdict, 'under the mapping that is printed now').toBe(verdict)
})

// biome-ignore format: One history on each line is easier to compare.
test.each([
  ['an unknown error that may be a lost write', lines(get(null), put(1), get(1), get(null, { error: 'boom' })), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,error=error,f:get=read,f:put=write'],
  ['ok: false that may be a lost write', lines(get(null, ok), put(1, ok), get(1, ok), get(null, { ok: false })), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,done=ok,f:get=read,f:put=write'],
  ['an unknown status that may be an acknowledgement', lines(put(1, http), get(1, http), put(2, { status: 'busy' }), get(1, http)), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,field:status=status,f:put=write,f:get=read,status:200=ok'],
  ['a cas that may have been refused wrongly', lines(put(1, done), cas(1, 2, { status: 'fail' }), get(1, done)), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,outcome=status,from=expected,f:put=write,f:cas=cas,f:get=read'],
  ['a cas that may have met a stale value', lines(put(1), put(2), cas(7, 3, { result: { swapped: false, value: 1 } }), get(2)), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,from=expected,answer=result,f:put=write,f:cas=cas,f:get=read'],
  ['the same in an unknown field', met(1), 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,field:status=status,from=expected,answer=result,f:put=write,f:cas=cas,status:200=ok,status:412=mismatch'],
  ['an item that a queue may have refused', keyless(enqueue(1, 'queued'), enqueue(2, 'stowed'), dequeue(1), dequeue(2)), 'client=client,begin_ns=start,end_ns=end,f=op,value=value,answer=result,f:enqueue=enqueue,f:dequeue=dequeue'],
])('the mapping of a release no longer passes %s', (_, text, mapping) => {
  expect(outcomeOf(text, fieldsIn(mapping)).verdict).toBe('refused')
})

// biome-ignore format: One history on each line is easier to compare.
test.each([
  ['result:increment=current', sums, 'client=client,begin_ns=start,end_ns=end,f=op,answer=result,f:increment=increment,f:read=read'],
  ['field:why=unused', timeout, 'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,outcome=status,answer=result,f:put=write,f:get=read,status:timeout=info'],
])('only the whole mapping of a release is read as %s, and a note says so', (entry, text, mapping) => {
  expect(outcomeOf(text, fieldsIn(mapping)).says).toContain(`read as --fields ${entry}; to see the other readings`)
  const all = mapping.split(',')
  const partial = all.flatMap((each) => (each.startsWith('status:') ? [] : all.filter((other) => other !== each).join()))
  for (const other of [...partial, `mapping:version=2,${mapping}`])
    expect(outcomeOf(text, fieldsIn(other)).verdict, other).toBe('refused')
  expect(outcomeOf(text).verdict).toBe('refused')
})

test('a mapping that is printed now settles no item of another file', () => {
  const { mapping: fields = {} } = readHistory(lines(put(1), get(1)))
  expect(outcomeOf(lines(get(0), put(1), get(1)), { fields }).verdict).toBe('refused')
})

test('an unknown field of a successful read is refused under the mapping of a release', () => {
  const text = `${timeout}\n${lines(get(null, { client: 9, start: 8, end: 9, ...done, result: { value: 1, why: 'busy' } }))}`
  expect(
    outcomeOf(
      text,
      fieldsIn(
        'client=client,key=key,begin_ns=start,end_ns=end,f=op,value=value,outcome=status,answer=result,f:put=write,f:get=read,status:timeout=info',
      ),
    ).says,
  ).toContain('field:why=?')
})
