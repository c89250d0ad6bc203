import { expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import { checkHistory } from '../../cli/check-history.ts'
import { readEtcdReport } from '../../formats/etcd-report.ts'
import { type Chance, chances } from '../../tests/chances.fixture.ts'
import { type Recorded, SimulatedStore } from './simulated-store.fixture.ts'

function checked(requests: readonly object[], watches: readonly object[], isBrief = false) {
  const file = (name: string, records: readonly object[]) => ({
    name,
    pieces: () => [records.map((each) => JSON.stringify(each, undefined, 2)).join('\n')],
  })
  const files = [file('client-1/operations.json', requests), file('client-2/watch.json', watches)]
  return checkHistory(readEtcdReport(files), { isBrief })
}

const putting = (Key: string, text: string, LeaseID = '0') => ({
  Type: 'put-operation',
  Put: { Key, Value: { Value: text }, LeaseID },
})
const txn = (...parts: Recorded['Input'][]) => ({
  Type: 'txn',
  Txn: { Conditions: [], OperationsOnSuccess: parts, OperationsOnFailure: [] },
})

/** Revision 2 creates /a, 3 creates /b and /c, 4 creates x, and 5 changes /a. */
const requests = [
  [putting('/a', '1')],
  [putting('/b', '2'), putting('/c', '3')],
  [putting('x', '4')],
  [putting('/a', '5')],
].map((parts, place) => {
  const Output = { Txn: { Results: parts.map(() => ({})) }, Revision: place + 2 }
  return { ClientId: 1, Input: txn(...parts), Call: (2 * place + 1) * 1e6, Output, Return: (2 * place + 2) * 1e6 }
})
const event = (Key: string, text: string, Revision: number) => ({
  Type: 'put-operation',
  Key,
  Value: { Value: text },
  Revision,
})
const [a, b, c, x, a2] = [
  event('/a', '1', 2),
  event('/b', '2', 3),
  event('/c', '3', 3),
  event('x', '4', 4),
  event('/a', '5', 5),
]
const batch = (...Events: readonly object[]) => ({ Events, Time: 9e6 })
const progress = (Revision: number) => ({ IsProgressNotify: true, Revision, Time: 9e6 })
const watch = (Revision: number, Responses: readonly object[]) => ({
  Request: { Key: '/', WithPrefix: true, Revision },
  Responses,
})
const previous = (text: string) => ({ ...a2, PrevValue: { Value: { Value: text }, ModRevision: 2, Version: 1 } })

// biome-ignore format: a table
test.each<[string, string, number, object[]]>([
  ['valid', 'delivers all events', 2, [batch(a), batch(), batch(b, c), progress(4), batch(previous('1')), progress(5)]],
  ['valid', 'lags, and then ends with an error', 2, [batch(a), { Error: 'compacted', Revision: 5, Time: 9e6 }]],
  ['valid', 'begins at the current revision', 0, [batch(b, c), batch(a2)]],
  ['valid', 'reports progress before its start', 5, [progress(3), batch(a2)]],
  ['valid', 'has no times', 2, [{ Events: [a, b, c] }]],
  ['skipped entry', 'skips a revision between responses', 2, [batch(a), batch(a2)]],
  ['skipped entry', 'begins too late', 2, [batch(b, c)]],
  ['skipped entry', 'splits a revision', 2, [batch(a, b), batch(c)]],
  ['skipped entry', 'reports progress too early', 2, [batch(a), progress(4)]],
  ['reordered entries', 'goes back', 2, [batch(b, c, a)]],
  ['reordered entries', 'repeats a response', 2, [batch(a), batch(a)]],
  ['reordered entries', 'begins too early', 3, [batch(a, b, c)]],
  ['reordered entries', 'reports progress behind its events', 2, [batch(a, b, c), progress(2)]],
  ['duplicate entry', 'repeats an event', 2, [batch(a, a)]],
  ['unwatched key', 'delivers another key', 2, [batch(a, b, c, x)]],
  ['illegal', 'delivers another value', 2, [batch(event('/a', '9', 2))]],
  ['illegal', 'invents an event', 2, [batch(a, b, c, event('/d', '4', 4))]],
  ['illegal', 'delivers an event before its put began', 5, [{ Events: [a2], Time: 1e6 }]],
  ['illegal', 'reports progress to a future revision', 5, [batch(a2), progress(6)]],
  ['illegal', 'denies that a key was created', 2, [batch({ ...a, IsCreate: false })]],
  ['illegal', 'calls a change a creation', 5, [batch({ ...a2, IsCreate: true })]],
  ['illegal', 'has a wrong previous value', 5, [batch(previous('9'))]],
])('a report is judged as %s if a watch %s', (expected, _, start, responses) => {
  const { verdict, cause } = checked(requests, [watch(start, responses)])
  expect(cause?.kind ?? verdict).toBe(expected)
})

test('a skipped event is explained by the request that made it', () => {
  expect(checked(requests, [watch(2, [batch(a, a2)])]).cause).toMatchObject({
    confirmed: true,
    text:
      "skipped entry: c2's watch of /* from revision 2 delivered revisions 2 and 5 without the change of /b at revision 3 " +
      "at 0.009 s. c1's put /b=2, put /c=3 made that revision, acknowledged at 0.004 s.",
  })
})

test.each([
  [batch(a), 'lacks its Request'],
  [{ ...watch(2, []), Node: 1 }, '"Node" is not understood'],
  [watch(2, [batch({ ...a, Type: 'expire' })]), 'events of the Type "expire"'],
  [watch(2, [{ ...batch(a), Canceled: true }]), '"Canceled" is not understood'],
])('the watch %j is refused', (record, message) => {
  expect(() => checked(requests, [record])).toThrow(new RegExp(`client-2/watch.json: .*${message}`))
})

test('each end of a legal history is valid, and the whole one is illegal without any inner event', {
  tags: ['slow'],
}, () => {
  let damaged = 0
  for (let seed = 0; seed < caseCount(2400); seed++) {
    const draw = chances(seed)
    const { recorded, batches } = sequential(draw)
    const first = draw(recorded.length)
    const later = batches.map((each) => ({ ...each, Time: each.Time + 1e3 }))
    expect(checked(recorded.slice(first), [watch(2, later)], true).verdict, `seed ${seed}`).toBe('valid')
    expect(checked(recorded, [watch(2, batches)], true).verdict, `seed ${seed}`).toBe('valid')
    const place = draw(batches.length)
    // A request without an answer may have had no effect, or a later one.
    if (place >= batches.length - 1 || recorded.some(({ Output }) => 'Error' in Output)) continue
    const lacking = batches.map((each, i) => (i === place ? { ...each, Events: each.Events.slice(1) } : each))
    expect(checked(recorded, [watch(2, lacking)], true).verdict, `seed ${seed}`).toBe('illegal')
    damaged++
  }
  expect(damaged).toBeGreaterThan(caseCount(240))
})

interface Held {
  readonly Key: string
  readonly Value: object
  readonly ModRevision: number
  readonly Version: number
}

/** Requests that follow each other, many of them about leases, and a response of a watch for each revision. */
function sequential(draw: Chance) {
  const store = new SimulatedStore()
  const all = { Start: '/', End: '0' }
  const contents = (): readonly Held[] =>
    JSON.parse(JSON.stringify(store.answer({ Type: 'range', Range: all }))).Range.KVs
  const leases = ['1', '2', '3']
  for (const LeaseID of leases) store.answer({ Type: 'leaseGrant', LeaseGrant: { LeaseID } })
  const recorded: Recorded[] = [
    { ClientId: 1, Input: { Type: 'range', Range: all }, Call: 1, Output: { Revision: 1 }, Return: 2 },
  ]
  const batches: { Events: object[]; Time: number }[] = []
  for (let time = 10; time < 300; time += 10) {
    const [Key, LeaseID, Revision] = [`/${draw(4)}`, leases[draw(3)] ?? '', 1 + draw(store.revision)]
    const inputs: Recorded['Input'][] = [
      txn(putting(Key, `${time}`)),
      ...Array(3).fill(txn(putting(Key, `${time}`, LeaseID))),
      txn({ Type: 'delete-operation', Delete: { Key } }),
      txn({ Type: 'range-operation', Range: all }, putting(Key, `${time}`)),
      { Type: 'leaseRevoke', LeaseRevoke: { LeaseID } },
      { Type: 'range', Range: { Start: Key } },
      { Type: 'range', Range: { ...all, Limit: draw(3), KeysOnly: draw(3) === 0 } },
      { Type: 'range', Range: { ...all, Revision } },
      { Type: 'compact', Compact: { Revision: 2 + (Revision >> 1) } },
    ]
    const Input = inputs[draw(inputs.length)] ?? {}
    const before = contents()
    const refusal = Input.Type === 'range' ? { ClientError: 'compacted' } : undefined
    const Output = store.answer(Input) ?? refusal
    if (Output === undefined) continue
    recorded.push({
      ClientId: 1,
      Input,
      Call: time,
      Output: draw(30) === 0 ? { Error: 'timeout' } : Output,
      Return: time + 5,
    })
    const Events = eventsBetween(before, contents(), store.revision)
    if (Events.length > 0) batches.push({ Events, Time: time + draw(30) })
  }
  return { recorded, batches }
}

function eventsBetween(before: readonly Held[], after: readonly Held[], Revision: number): object[] {
  return [...new Set([...before, ...after].map(({ Key }) => Key))].flatMap((Key) => {
    const [was, is] = [before, after].map((all) => all.find((each) => each.Key === Key))
    if (was?.ModRevision === is?.ModRevision) return []
    const PrevValue = was && { Value: was.Value, ModRevision: was.ModRevision, Version: was.Version }
    const Type = is === undefined ? 'delete-operation' : 'put-operation'
    return { Type, Key, Value: is?.Value, Revision, IsCreate: was === undefined, PrevValue }
  })
}
