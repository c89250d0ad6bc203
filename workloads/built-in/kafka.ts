/**
 * Maelstrom's workload `kafka`: a `log` whose clients act as consumers. A client is assigned some keys, asks for their
 * committed offsets, polls all of them in one request, and commits what it has received. As in Maelstrom, committed offsets
 * only say where to poll next, and are not checked.
 */
import { defineWorkload, type HistoryEvent, keyOptions, type Request, resultOf } from '../definition/api.ts'
import { type Batch, batch, finalPolls, position, positionAfter } from './log.ts'

type Offsets = Readonly<Record<string, number>>
type Batches = Readonly<Record<string, Batch>>

/** The sends and polls of a client between two assignments. */
const stepsPerAssignment = 12
/** The share of assignments before which a client forgets its offsets, as after a crash. */
const crashShare = 0.3

export const kafka = defineWorkload({
  name: 'kafka',
  summary: "Maelstrom's log: send, poll several keys at once, and commit offsets",
  operations: {
    send: { takes: Number, returns: position },
    poll: { takes: (given) => given as number | Offsets, returns: polled, readOnly: true },
    commit_offsets: { takes: (given) => given as Offsets },
    list_committed_offsets: { takes: (given) => given as readonly string[], returns: committed, readOnly: true },
  },
  options: { rate: keyOptions.rate, keys: keyOptions.keys, opsPerKey: { ...keyOptions.opsPerKey, default: 50 } },
  *client({ key, random, send, unique }) {
    const to = { at: 'leader' } as const // Without leaders, a client stays with its node until a request fails.
    const next = new Map<string, number>()
    do {
      // An op on several keys is recorded under the first one.
      const first = key()
      const assigned = [...new Set([first, key(), key()])]
      const { result: listed = {} } = yield* send.list_committed_offsets(first, assigned, to)
      for (const each of assigned) next.set(each, next.get(each) ?? listed[each] ?? 0)
      for (let step = 0; step < stepsPerAssignment; step++) {
        if (random.chance(0.5)) {
          yield* send.send(key(), unique(), to)
          continue
        }
        const from = Object.fromEntries(assigned.map((each) => [each, next.get(each) ?? 0]))
        const { result = {} } = yield* send.poll(first, from, to)
        const received = lastOffsets(from, result as Batches) // `polled` returns this form for several keys.
        for (const [each, last] of Object.entries(received)) next.set(each, last + 1)
        if (Object.keys(received).length > 0) yield* send.commit_offsets(first, received, to)
      }
    } while (!random.chance(crashShare))
  },
  final: (_options, _random, history, nodes) => finalPolls('poll', history.flatMap(asLog), nodes),
  readsEveryNode: true,
  guarantee: 'the polls agreed on each log, and returned each acknowledged entry once and in order',
  model: { name: 'log' },
  probe: { f: 'poll', key: 'probe', value: 0 },
  trial: (key, _operations, [value] = [1, 2]) => [
    { request: { f: 'send', key, value } },
    { request: { f: 'poll', key, value: { [key]: 0 } } },
    ([sent = 0]) => ({ request: { f: 'commit_offsets', key, value: { [key]: sent } } }),
    { request: { f: 'list_committed_offsets', key, value: [key] } },
  ],
  scratch: (key, value) => ({ changes: [{ f: 'send', key, value }], read: { f: 'poll', key, value: 0 } }),
})

/** A poll from one position returns a batch. A poll with an offset for each key returns a batch for some of them. */
function polled(given: unknown, request: Request): Batch | Batches {
  if (typeof request.value === 'number') return batch(given, request)
  const from = request.value as Offsets // The clients send no other value.
  return ofKeys(given, (each, key) => batch(each, { ...request, value: from[key] ?? 0 }))
}

/** Programs write `null` or -1 for a key without a commit. */
function committed(given: unknown): Offsets {
  return ofKeys(given, (offset) => (offset === null || offset === -1 ? 0 : position(offset)))
}

function ofKeys<Value>(given: unknown, convert: (each: unknown, key: string) => Value): Record<string, Value> {
  if (typeof given !== 'object' || Array.isArray(given)) throw new Error('expected an object with a field for each key')
  return Object.fromEntries(Object.entries(given ?? {}).map(([key, each]) => [key, convert(each, key)]))
}

/** The last offset that a poll has returned, for each key in which it made progress. */
function lastOffsets(from: Offsets, batches: Batches): Offsets {
  const lastOf = ([key, start]: [string, number]): [string, number][] => {
    const after = positionAfter(start, batches[key] ?? [])
    return after > start ? [[key, after - 1]] : []
  }
  return Object.fromEntries(Object.entries(from).flatMap(lastOf))
}

/** Rewrites an event as those of the workload `log`, from which the final polls learn the keys and their ends. */
function asLog(event: HistoryEvent): HistoryEvent[] {
  const { f, output, type, value } = event
  if (f === 'send' || typeof value === 'number') return [event]
  const onlyKey = { ...event, type: 'invoke' } as const
  if (f !== 'poll' || type !== 'ok') return [onlyKey]
  const batches = Object.entries(resultOf(output) as Batches) // `polled` has checked it.
  return [onlyKey, ...batches.map(([key, each]) => ({ ...event, key, output: { value: each } }))]
}
