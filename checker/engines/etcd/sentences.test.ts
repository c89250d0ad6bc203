import { expect, test } from 'vitest'
import type { Json } from '../../base/data/json.ts'
import { checkHistory } from '../../cli/check-history.ts'
import { readHistory } from '../../formats/guess.ts'

/** Client, times of call and return, request and answer. */
type Row = readonly [client: number, call: number, end: number, input: object, output: object]

function decide(...rows: readonly Row[]) {
  const lines = rows.map(([ClientId, Call, Return, Input, Output]) =>
    JSON.stringify({ ClientId, Input, Call: Call * 1e6, Output, Return: Return * 1e6 }),
  )
  const { verdict, cause, notes } = checkHistory(readHistory(lines.join('\n')))
  return { verdict, text: cause?.text, notes }
}

const put = (Key: string, text: string, LeaseID = 0) => ({
  Type: 'put-operation',
  Put: { Key, Value: { Value: text }, LeaseID },
})
const revoke = { Type: 'leaseRevoke', LeaseRevoke: { LeaseID: 71 } }
const compacted = { ClientError: 'mvcc: required revision has been compacted' }
const txn = (...OperationsOnSuccess: readonly object[]) => ({ Type: 'txn', Txn: { OperationsOnSuccess } })
const done = (Revision: number, ...Results: readonly object[]) => ({ Txn: { Results }, Revision })
const get = (Start: string, Revision = 0) => ({ Type: 'range', Range: { Start, Revision } })
const found = (Revision: number, Key: string, text: string, ModRevision: number, Version = 1) => ({
  Range: { KVs: [{ Key, Value: { Value: text }, ModRevision, Version }], Count: 1 },
  Revision,
})
const nothing = (Revision: number) => ({ Range: { KVs: [] satisfies Json, Count: 0 }, Revision })

test.each<[string, string, readonly Row[]]>([
  [
    'two puts with the same revision',
    "Two acknowledged puts have revision 2: c1's put a=1 at 0.002 s, and c2's put b=2 at 0.004 s. Each change must make a new revision.",
    [
      [1, 1, 2, txn(put('a', '1')), done(2, {})],
      [2, 3, 4, txn(put('b', '2')), done(2, {})],
    ],
  ],
  [
    'an old value at a new revision',
    "c3's get a at 0.009 s returned a=1 (revision 2, version 1) at revision 3, although c2's put a=2 made revision 3, acknowledged at 0.005 s.",
    [
      [1, 1, 2, txn(put('a', '1')), done(2, {})],
      [2, 3, 5, txn(put('a', '2')), done(3, {})],
      [3, 7, 9, get('a'), found(3, 'a', '1', 2)],
    ],
  ],
  [
    'an old revision',
    "The revision went backwards: c2's put a=2 returned revision 3 at 0.005 s, but c3's get a, called at 0.007 s, returned revision 2.",
    [
      [1, 1, 2, txn(put('a', '1')), done(2, {})],
      [2, 3, 5, txn(put('a', '2')), done(3, {})],
      [3, 7, 9, get('a'), found(2, 'a', '1', 2)],
    ],
  ],
  [
    'a missing key that was not deleted',
    "lost write: c1's put a=1 made revision 41 at 0.002 s, but c3's get a lacked a at revision 42 at 0.009 s. No client deleted the key, and it had no lease, so no revoke can have deleted it.",
    [
      [1, 1, 2, txn(put('a', '1')), done(41, {})],
      [2, 3, 4, revoke, { Revision: 42 }],
      [3, 7, 9, get('a'), nothing(42)],
    ],
  ],
  [
    'a missing key whose lease was not revoked',
    "No order of the requests explains this response. c3's get a returned at 0.009 s with nothing, revision 2. The latest acknowledged changes of its keys: c1's put a=1 with lease 71, revision 2 at 0.002 s.",
    [
      [1, 1, 2, txn(put('a', '1', 71)), done(2, {})],
      [3, 7, 9, get('a'), nothing(2)],
    ],
  ],
  [
    'a key that outlives a lease from before the history',
    "c1's put a=1 with lease 71 made revision 41 at 0.002 s, and c2 revoked that lease at 0.004 s. Yet c3's get a still returned a=1 (revision 41, version 1) at 0.009 s.",
    [
      [1, 1, 2, txn(put('a', '1', 71)), done(41, {})],
      [2, 3, 4, revoke, { Revision: 42 }],
      [3, 7, 9, get('a'), found(42, 'a', '1', 41)],
    ],
  ],
  [
    'a revision that cannot have been compacted',
    "c3's get a at revision 40 was refused as compacted at 0.009 s. But no client had asked to compact a later revision, and a compaction before the history reaches revision 40 at most.",
    [
      [1, 1, 2, txn(put('a', '1')), done(41, {})],
      [3, 7, 9, get('a', 40), compacted],
    ],
  ],
])('the explanation of %s', (_, text, rows) => {
  expect(decide(...rows)).toEqual({ verdict: 'illegal', text, notes: [] })
})

test('a part of a report is decided, although the store was not empty when it began', () => {
  const first: Row = [1, 1, 2, get('a'), found(7, 'a', '1', 6)]
  expect(decide(first, [1, 3, 4, get('a'), found(7, 'a', '1', 6)]).verdict).toBe('valid')
  expect(decide(first, [1, 3, 4, get('a'), nothing(7)]).verdict).toBe('illegal')
})

// biome-ignore format: a table
test.each<[string, string, (readonly [object, object])[]]>([
  ['valid', 'a store at revision 1 has an old lease', [[txn(put('a', '1', 71)), done(2, {})], [get('a'), found(2, 'a', '1', 2)]]],
  ['illegal', 'an old lease is used after its revoke', [[revoke, { Revision: 41 }], [txn(put('a', '1', 71)), done(42, {})]]],
  ['valid', 'an old lease takes an old key with it', [[get('a'), found(40, 'a', '1', 6)], [revoke, { Revision: 41 }], [get('a'), nothing(41)]]],
  ['illegal', 'such a key comes back', [[get('a'), found(40, 'a', '1', 6)], [revoke, { Revision: 41 }], [get('a'), nothing(41)], [get('a'), found(41, 'a', '1', 6)]]],
  ['illegal', 'an old key vanishes after it survived the revoke', [[get('a'), found(40, 'a', '1', 6)], [revoke, { Revision: 41 }], [get('a'), found(41, 'a', '1', 6)], [get('a'), nothing(41)]]],
  ['illegal', 'a revoke changes an old key', [[get('a'), found(40, 'a', '1', 6)], [revoke, { Revision: 41 }], [get('a'), found(41, 'a', '2', 6)]]],
  ['valid', 'an old revision is compacted', [[get('a'), nothing(40)], [get('a', 39), compacted]]],
  ['illegal', 'it can be read afterwards', [[get('a', 39), compacted], [get('a', 39), nothing(40)]]],
  ['illegal', 'it could be read before', [[get('a', 39), nothing(40)], [get('a', 39), compacted]]],
])('a history that begins late is %s if %s', (verdict, _, requests) => {
  const rows = requests.map(([input, output], place): Row => [1, 2 * place, 2 * place + 1, input, output])
  expect(decide(...rows).verdict).toBe(verdict)
})

test('a compaction without an answer may come before the first answer', () => {
  const compact = { Type: 'compact', Compact: { Revision: 1 } }
  const lost: Row = [1, 1, 2, compact, { Error: 'timeout' }]
  expect(decide(lost, [2, 3, 4, txn(put('a', '1')), done(2, {})], [2, 5, 6, compact, compacted]).verdict).toBe('valid')
})
