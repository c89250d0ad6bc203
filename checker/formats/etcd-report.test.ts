import { expect, test } from 'vitest'
import { checkHistory } from '../cli/check-history.ts'
import { readEtcdOperations, readEtcdReport } from './etcd-report.ts'

const put = (value: object, more: object = {}) => ({
  Type: 'txn',
  Txn: { OperationsOnSuccess: [{ Type: 'put-operation', Put: { Key: 'a', Value: value, ...more } }] },
})
const get = { Type: 'range', Range: { Start: 'a' } }
const done = (Revision: number) => ({ Txn: { Results: [{}] }, Revision })
const found = (Value: object, Revision: number) => ({
  Range: { KVs: [{ Key: 'a', Value, ModRevision: Revision, Version: 1 }], Count: 1 },
  Revision,
})

let clock = 0
/** A request that begins after the one before has ended. */
function request(Input: object, Output: object, more: object = {}): string {
  return JSON.stringify({ ClientId: 1, Input, Call: ++clock, Output, Return: ++clock, ...more }, undefined, 2)
}

const verdictOf = (...requests: readonly string[]) =>
  checkHistory(readEtcdOperations(requests.join('\n'), {}), { isBrief: true }).verdict

test('a long value is equal to its hash', () => {
  const long = 'a value of many words'
  expect(verdictOf(request(put({ Value: long }), done(2)), request(get, found({ Hash: 1 }, 2)))).toBe('illegal')
  expect(verdictOf(request(put({ Value: long }), done(2)), request(get, found({ Hash: fnv(long) }, 2)))).toBe('valid')
})

function fnv(text: string): number {
  let hash = 2166136261n
  for (const byte of Buffer.from(text)) hash = ((hash ^ BigInt(byte)) * 16777619n) & 0xffffffffn
  return Number(hash)
}

test('lease IDs are not rounded', () => {
  const grant = { Type: 'leaseGrant', LeaseGrant: { LeaseID: 'first' } }
  const revoke = { Type: 'leaseRevoke', LeaseRevoke: { LeaseID: 'last' } }
  const requests = [request(grant, { Revision: 1 }), request(put({ Value: '1' }, { LeaseID: 'first' }), done(2))]
  const numbered = (text: string, last: string) =>
    text.replaceAll('"first"', '7587888888888888881').replaceAll('"last"', last)
  const all = [...requests, request(revoke, { Revision: 2 })].join('\n')
  expect(verdictOf(numbered(all, '7587888888888888882'))).toBe('valid')
  expect(verdictOf(numbered(all, '7587888888888888881'))).toBe('illegal')
})

test('a write without an answer may have taken effect; a read without an answer is left out', () => {
  const lost = { Error: 'etcdserver: request timed out' }
  const late = () => request(get, found({ Value: '1' }, 2))
  expect(verdictOf(request(get, { Range: {}, Revision: 1 }), request(put({ Value: '1' }), lost), late())).toBe('valid')
  expect(verdictOf(request(get, { Range: {}, Revision: 1 }), request(get, lost), late())).toBe('illegal')
})

test.each<[string, string]>([
  ['one array', `[${request(put({ Value: '1' }), done(2))},${request(get, found({ Value: '2' }, 2))}]`],
  ['one line', (request(put({ Value: '1' }), done(2)) + request(get, found({ Value: '2' }, 2))).replaceAll('\n', '')],
])('the requests can be %s', (_, text) => {
  expect(verdictOf(text)).toBe('illegal')
})

test.each<[string, string, string]>([
  [
    'a type of request',
    request({ Type: 'memberAdd' }, { Revision: 1 }),
    'the model of etcd does not know requests of the Type "memberAdd"',
  ],
  ['a field', request({ ...get, Serializable: true }, {}), 'in a request, the field "Serializable" is not understood'],
  ['a field of the operation', request(get, {}, { Node: 'n1' }), 'the field "Node" is not understood'],
])('%s that is unknown is an error with file and line', (_, text, message) => {
  const first = request(put({ Value: '1' }), done(2))
  const line = first.split('\n').length + 1
  const file = { name: 'client-1/operations.json', pieces: () => [`${first}\n${text}`] }
  expect(() => readEtcdReport([file])).toThrow(`line ${line}, column 1: client-1/operations.json: ${message}`)
})

test('a field can be ignored with an option', () => {
  const text = request({ ...get, Serializable: true }, { Range: {}, Revision: 1 })
  expect(readEtcdOperations(text, { ignoredFields: ['Serializable'] }).events).toHaveLength(2)
})

test('requests that were persisted at an unknown revision are noted', () => {
  const { notes } = readEtcdOperations(request(put({ Value: '1' }), { Persisted: true }), {})
  expect(notes).toEqual([
    '1 requests that were persisted at an unknown revision may have taken effect at any time after their call',
  ])
})

test.each(['\n', '\n\n'])('an explanation names the first line of each request, with %j between them', (gap) => {
  const writes = [1, 2].map((count) => request(put({ Value: `${count}` }), done(count + 1)))
  const stale = request(get, found({ Value: '1' }, 2))
  const second = `${writes[0]}${gap}`.split('\n').length
  const options = { keepsLines: true }
  expect(checkHistory(readEtcdOperations([...writes, stale].join(gap), options)).cause?.lines).toEqual([
    second,
    2 * second - 1,
  ])
  const files = [
    { name: 'client-1/operations.json', pieces: () => writes.map((each) => each + gap) },
    { name: 'client-2/operations.json', pieces: () => [stale] },
  ]
  expect(checkHistory(readEtcdReport(files, options)).cause?.linesByFile).toEqual({
    'client-1/operations.json': [second],
    'client-2/operations.json': [1],
  })
})
