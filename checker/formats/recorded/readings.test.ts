/** Files whose fields or responses have several meanings, each in a legal form and an illegal one. */
import { expect, test } from 'vitest'
import { checkHistory } from '../../cli/check-history.ts'
import { readHistory } from '../guess.ts'
import { entriesIn } from './names/entries.ts'
import { del, get, lines, outcomeOf, put } from './records.fixture.ts'

const fieldsIn = (option: string) => ({ fields: Object.fromEntries(entriesIn(option)) })
const cas = (expected: number, value: number, more = {}) => ({ op: 'cas', expected, value, ...more })
const append = (value: string, result: string) => ({ op: 'append', value, result })
const inc = (result: number) => ({ op: 'increment', result })
const jsonLines = (...records: readonly object[]) => records.map((each) => JSON.stringify(each)).join('\n')
const events = (field: string, [call, reply]: readonly unknown[], inside: (fields: object) => object, read: number) =>
  jsonLines(
    ...[put(5), put(6), { op: 'get' }].flatMap((request, client) => [
      { client, [field]: call, ...inside(request) },
      { client, [field]: reply, ...inside(client === 2 ? { value: read } : {}) },
    ]),
  )
const http = { status: 200 }

// biome-ignore format: One history on each line is easier to compare.
test.each<[title: string, text: (isBroken: boolean) => string, marks: string, stated: string]>([
  ['the value that a cas has met', (bug) => lines(put(1), put(2), cas(7, 3, { result: { swapped: false, value: bug ? 1 : 2 } }), get(2)), 'result:cas', 'result:cas=previous'],
  ['the same beside 412', (bug) => lines(put(1, http), put(2, http), cas(7, 3, { status: 412, result: { actual: bug ? 1 : 2 } })), 'field:actual,result:cas', 'field:actual=answer,result:cas=previous'],
  ['a cas that returns only that value', (bug) => lines(put(5), cas(5, 6, { result: 5 }), cas(7, 8, { result: bug ? 5 : 6 })), 'result:cas', 'result:cas=previous'],
  ['a cas with an object', (bug) => lines(put(1), { op: 'cas', value: { expect: bug ? 9 : 1, value: 2 }, result: true }, get(2)), 'field:value.expect,field:value.value', 'field:value.expect=from,field:value.value=value'],
  ['an id that is the key', (bug) => lines(put(1, { id: 'a' }), put(2, { id: 'a' }), put(1, { id: 'b' }), get(bug ? 1 : 2, { id: 'a' })).replaceAll('"key":"k",', ''), 'field:id', 'field:id=key'],
  ['a tag that names a variant', (bug) => lines(...[1, 2].map((value) => put(value, { result: { tag: 'Written' } })), { op: 'get', result: { tag: 'Value', value: bug ? 1 : 2 } }), 'field:tag', 'field:tag=unused'],
  ['the version of a protocol', (bug) => lines(...[1, 2].map((value) => put(value, { result: { version: 1 } })), { op: 'get', result: { version: 1, value: bug ? 1 : 2 } }), 'field:version', 'field:version=unused'],
  ['fetch-and-add', (bug) => lines(inc(0), inc(1), inc(bug ? 1 : 2), { op: 'read', result: 3 }), 'result:increment', 'result:increment=previous'],
  ['an append that returns the previous value', (bug) => lines(put('x'), append('y', 'x'), append('z', bug ? 'x' : 'xy'), get('xyz')), 'result:append', 'result:append=previous'],
  ['an append that returns the new value', (bug) => lines(put('x'), append('y', 'xy'), append('z', bug ? 'xz' : 'xyz')), 'result:append', 'result:append=current'],
  ['an error beside reads of null', (bug) => lines(get(null), put('x'), bug ? get('x') : del(), get(null, { error: 'unknown key' })), 'status:unknown key', 'status:unknown key=missing'],
  ...['ERR', 'error: 503'].map((word): [string, (bug: boolean) => string, string, string] => [`a read of ${word}`, (bug) => lines(get(null), put('v1'), put('v2'), get(word), get(bug ? 'v1' : 'v2')), `status:${word}`, `status:${word}=info`]),
  ['0 for an absent key', (bug) => lines(get(0), cas(0, 1, { swapped: true }), get(bug ? 0 : 1)), 'status:0', 'status:0=missing'],
  ['202 for each write', (bug) => lines(put('x', { status: 202 }), put('y', { status: 202 }), get(bug ? 'x' : 'y', http)), 'status:202', 'status:202=ok'],
  ['a cas that only says fail', (bug) => lines(put(1, { status: 'ok' }), cas(bug ? 1 : 9, 2, { status: 'fail' }), get(1, { status: 'ok' })), 'status:cas:fail', 'status:cas:fail=mismatch'],
  ['a cas that timed out with ok: false', (bug) => lines(put(1, { ok: true }), cas(1, 2, { ok: false }), get(bug ? 3 : 2, { ok: true })), 'status:cas:ok:false', 'status:cas:ok:false=info'],
  ['an unknown flag of a cas', (bug) => lines(put(1), cas(1, 2, { output: { ok: true, cas_ok: !bug } }), get(2)), 'field:cas_ok', 'field:cas_ok=done'],
  ['a status and a value in a list', (bug) => lines(put('red'), put('blue'), { op: 'get', result: ['ok', bug ? 'red' : 'blue'] }), 'field:result.0,field:result.1', 'field:result.0=outcome,field:result.1=answer'],
  ['other words for events', (bug) => events('type', ['req', 'resp'], (fields) => fields, bug ? 5 : 6), 'field:type,status:req,status:resp', 'field:type=type,status:req=invoke,status:resp=ok'],
  ['a flag for events', (bug) => events('is_invoke', [true, false], (fields) => fields, bug ? 5 : 6), 'field:is_invoke,status:true,status:false', 'field:is_invoke=type,status:true=invoke,status:false=ok'],
  ['nested fields', (bug) => events('step', ['invoke', 'return'], (detail) => ({ detail }), bug ? 5 : 6), 'field:step,field:detail.op,field:detail.value', 'type=step,f=detail.op,value=detail.value'],
  ['a field for each function', (bug) => lines({ op: 'put', put_val: 1 }, { op: 'cas', expected: 1, value: 2, swapped: true }, get(bug ? 1 : 2)), 'field:put_val', 'field:put_val=value'],
  ['a read with the flag of a write that never ended', (bug) => lines(put(1, { ok: true }), get(1, { ok: true }), put(2, { ok: false, end: null }), bug ? get(1, { ok: true }) : del({ ok: true }), get(null, { ok: false })), 'status:get:ok:false', 'status:get:ok:false=missing'],
  ['a queue with PUSH and POP', (bug) => lines(...['PUSH', 'POP'].flatMap((op) => [1, 2, 3, 4, 5, 6, 7, 8, 9, bug && op === 'POP' ? 9 : 10].map((value) => ({ op, value })))), 'f:PUSH,f:POP', 'f:PUSH=enqueue,f:POP=dequeue'],
  ['an id that Go leaves out', (bug) => lines(put(1, { id: 1 }), put(2, { id: 1 }), put(1), get(bug ? 1 : 2, { id: 1 })).replaceAll('"key":"k",', ''), 'field:id', 'field:id=key'],
  ['a failed event with an unknown error', (bug) => jsonLines(...[['ok', get(null)], ['ok', put(1)], ['ok', get(1)], ['ok', bug ? put(2) : del()], ['fail', { op: 'get', error: 'redis: nil' }]].flatMap(([type, record]) => [{ process: 0, type: 'invoke', ...Object(record) }, { process: 0, type, ...Object(record) }])), 'status:redis: nil', 'status:redis: nil=missing'],
  ['errors that differ in their codes', (bug) => lines(put(1), get(1), put(2, { error: 'Error 1205' }), bug ? put(3) : del(), get(null, { error: 'Error 1032' })), 'status:Error 1032', 'status:Error 1032=missing'],
  ['an object that a cas has met', (bug) => lines(put({ a: 1 }), put({ a: 2 }), { op: 'cas', expected: { a: 7 }, value: { a: 3 }, result: { swapped: false, value: { a: bug ? 1 : 2 } } }), 'result:cas', 'result:cas=previous'],
  ['a queue that is full', (bug) => lines({ op: 'enqueue', value: 1 }, { op: 'enqueue', value: 2, result: 'full' }, { op: 'dequeue', result: 1 }, { op: 'dequeue', result: bug ? 2 : null }), 'status:full', 'status:full=fail'],
  ['codes that begin at 0', (bug) => lines(...(bug ? [] : [get(null, { rc: 5 })]), put(1, { rc: 0 }), get(1, { rc: 0 }), ...(bug ? [get(null, { rc: 5 })] : [])), 'field:rc,status:5,status:0', 'field:rc=outcome,status:0=ok,status:5=missing'],
  ['records of the test', (bug) => `${jsonLines({ fault: 'kill' })}\n${lines(put(1), get(bug ? 2 : 1))}`, 'field:fault', 'field:fault=skip'],
])('%s', (_, text, marks, stated) => {
  const firsts = [false, true].map((isBroken) => outcomeOf(text(isBroken)))
  expect(['valid', 'refused']).toContain(firsts[0]?.verdict)
  expect(['illegal', 'refused']).toContain(firsts[1]?.verdict)
  const refusal = firsts.find(({ verdict }) => verdict === 'refused')
  expect(refusal?.says.split('\n')[1]?.match(/[^,']+(?==\?)/g)?.join()).toBe(marks)
  const seconds = [false, true].map((isBroken) => outcomeOf(text(isBroken), fieldsIn(stated)))
  expect(seconds.map(({ verdict }) => verdict)).toEqual(['valid', 'illegal'])
  expect(seconds[0]?.says).not.toContain('nothing in this file matches')
})

// biome-ignore format: One history on each line is easier to compare.
test.each([
  ['a read that failed as a write did', lines(put(1, { success: true }), get(null, { success: false }), put(2, { success: false }), get(1, { success: true }))],
  ...[{ error: 'ConditionalRequestConflict' }, {}].map((more) => [`409 with ${JSON.stringify(more)} beside 412`, lines(put('a', { ...http, etag: 'e1' }), put('b', { if_match: 'e1', status: 409, ...more }), put('c', { if_match: 'e0', status: 412 }), get('a', http))]),
  ['ids that each client counts', lines(...[1, 2, 3, 4, 5].flatMap((id) => [put(id, { client: 1, id }), get(id, { client: 2, id: id + 1 })])).replaceAll('"key":"k",', '')],
  ['a refused create that returns the value of a plain write', lines(put('a', http), put('b', http), put('c', { if_none_match: '*', status: 412, result: 'b' }), get('b', http))],
  ['completions with only an id', jsonLines({ type: 'invoke', client: 0, id: 1, ...put(1) }, { type: 'invoke', client: 1, id: 2, op: 'get' }, { type: 'ok', id: 2, value: 1 }, { type: 'ok', id: 1 })],
  ['a response that repeats its key', lines(put(1), { op: 'get', response: { key: 'k', value: 1 } })],
  ['a message beside 404', lines({ op: 'get', response: { status: 404, message: 'no such object' } }, put(1), get(1))],
  ['an empty cell for found beside a refused cas', 'op,expected,value,swapped,found,start,end\nput,,1,,,1,2\ncas,5,6,false,,3,4\nget,,1,,true,5,6'],
])('%s is valid without options', (_, text) => expect(outcomeOf(text).verdict).toBe('valid'))

test.each([
  [get(null, { status: 400, error: 'NoSuchKey' })],
  [cas(1, 2, { status: 400, error: 'ConditionalCheckFailedException' })],
])('the entry status:400=fail does not hide the error of %j', (record) => {
  expect(outcomeOf(lines(put(1, http), record), fieldsIn('status:200=ok,status:400=fail')).verdict).toBe('illegal')
})

test('the mapping of a pass does not settle an item that was open', () => {
  const gone = get(null, { error: 'gone' })
  const { mapping: fields = {} } = readHistory(lines(gone, put(1), get(1)))
  expect(fields['status:gone']).toBe('?')
  expect(outcomeOf(lines(put(1), get(1), gone), { fields }).verdict).toBe('refused')
})

test('a result that holds a status and a value is refused with that cause', () => {
  const text = lines(put('red'), { op: 'get', result: 'ok:red' })
  expect(outcomeOf(text).says).toContain(
    'no read returns a written value, and a result seems to hold a status and a value',
  )
})

test('one refusal has all unknown fields, the words behind them, and a record of each known kind', () => {
  const at = (place: number, state: string, fields: object) => ({
    ...fields,
    state,
    sent_ts: 2 * place,
    done_ts: 2 * place + 1,
  })
  const { says } = outcomeOf(
    jsonLines(
      at(0, 'ok', { op: 'store', val_in: 5 }),
      at(1, 'busy', { op: 'get' }),
      at(2, 'ok', { op: 'get', result: 5 }),
    ),
  )
  for (const mark of ['field:sent_ts', 'field:done_ts', 'field:state', 'field:val_in', 'f:store', 'status:busy'])
    expect(says).toContain(`${mark}=?`)
  expect(says).toContain('which no other field holds')
  expect(outcomeOf(lines(put(1), get(1), get(null, { error: 'gone' }))).says).toMatch(
    /^known: status:put:none=ok, as in `.*"put"/m,
  )
})

test('the readings of rare kinds are checked only on their keys', () => {
  const rare = ['acked', 'queued', 'staged', 'merged'].map((status, value) => put(value, { key: 'rare', status }))
  const usual = Array.from({ length: 50 }, (_, value) => [put(value, { status: 'ok' }), get(value, { status: 'ok' })])
  const keys = new Set<string | undefined>()
  const history = readHistory(lines(...rare, ...usual.flat()), undefined, {
    verdictOf(part) {
      for (const { key } of part.events) keys.add(key)
      return checkHistory(part).verdict
    },
  })
  expect([...keys].filter(Boolean)).toEqual(['rare'])
  expect(checkHistory(history).verdict).toBe('valid')
})

test('an anomaly of another key is reported beside a kind that is open', () => {
  const open = [put(1), get(null, { error: 'gone' })]
  expect(outcomeOf(lines(...open, put(1, { key: 'z' }), get(2, { key: 'z' }))).verdict).toBe('illegal')
})
