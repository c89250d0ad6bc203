/**
 * Puts and deletes, and watchers that resume from any position on any node. Each batch of a watch is one operation, so
 * the model `log` checks a watch as a series of polls.
 */
import {
  type ClientContext,
  defineWorkload,
  drawOperation,
  type Generator,
  type HistoryEvent,
  keyOptions,
  type Op,
  type Step,
  weightOf,
} from '../definition/api.ts'
import { batch, finalPolls, position, positionAfter, positionsTrial } from './log.ts'

const operations = {
  put: { takes: Number, returns: position },
  delete: { returns: (given: unknown) => (given === null ? null : position(given)), weight: 'deletes' },
  watch: { takes: Number, returns: batch, readOnly: true, stream: { empty: [], next: positionAfter } },
} as const

export const watch = defineWorkload({
  name: 'watch',
  summary: 'put and delete keys, and watch them from any position; no event may be missing',
  operations,
  options: {
    puts: weightOf('puts', 70),
    deletes: weightOf('deletes', 30),
    keys: keyOptions.keys,
    // A key must live long enough to be watched again after a fault.
    opsPerKey: { ...keyOptions.opsPerKey, default: 100 },
  },
  client: watchOneKey,
  final: (_options, _random, history, nodes) => finalOps(history, nodes),
  // Not `probe`, because an open watch does not show that a system has recovered.
  readsEveryNode: { f: 'watch', key: 'probe', value: 0 },
  guarantee:
    'a watch delivers each put and delete of its key once and in order, from the position that it asks for or from ' +
    'the oldest one that the system says it has kept',
  model: { name: 'log' },
  trial: (key, known, values = [101, 102]) => [
    ...positionsTrial(key, { write: 'put', read: 'watch' }, values),
    {
      request: { f: 'watch', key, value: 0 },
      accepts: (result) => !Array.isArray(result) || result.some((entry) => entry[1] === values[0]),
      otherwise: `A watch from position 0 must deliver [POSITION, ${values[0]}] after ${values[0]} was put`,
    },
    ...(known.includes('delete') ? [deleteTrial(key)] : []),
  ],
  scratch: (key, value) => ({ changes: [{ f: 'put', key, value }] }),
})

function deleteTrial(key: string) {
  return {
    request: { f: 'delete', key },
    accepts: (result: unknown) => result !== null,
    otherwise: 'A delete of an existing key must return the position of its event; or use --with deletes=0',
  }
}

type Client = ClientContext<typeof operations>

/** Watches a key for a few batches, and changes keys in between. A slow reader makes many changes for each batch. */
function* watchOneKey(client: Client): Step<void> {
  const { key, random, send } = client
  const watched = key()
  const now = (yield* change(client, watched)) ?? 0
  let from = random.pick([0, Math.max(0, now - random.between(0, 200)), now, now + random.between(1, 20)])
  const changesPerBatch = random.pick([1, 1, 1, 8])
  let moves = true
  for (let batches = random.between(2, 10); batches > 0; batches--) {
    const op: Op<Pick<typeof operations, 'watch'>> = yield* send.watch(watched, from, moves ? { at: 'any' } : undefined)
    if (op.type === 'ok') from = positionAfter(from, op.result)
    // A compaction most likely goes wrong at its edge, and other keys may share that edge.
    if (op.type === 'ok' && 'removedBefore' in op.result) yield* send.watch(key(), op.result.removedBefore)
    moves = op.type !== 'ok' || random.chance(0.1)
    for (let left = changesPerBatch; left > 0; left--) yield* change(client, random.chance(0.5) ? watched : key())
  }
}

/** Returns the position of the change, if it is known. */
function* change({ options, random, send, unique }: Client, key: string): Step<number | null | undefined> {
  const f = drawOperation(random, { put: 'puts', delete: 'deletes' }, options)
  return (f === 'put' ? yield* send.put(key, unique()) : yield* send.delete(key)).result
}

/** A last put is given up after this many attempts. */
const maxAttempts = 10

/**
 * Puts one more value into each key, so that a missing last event shows as a hole. Then watches each key at every node,
 * from its oldest retained position. It changes in place, as a long run has many keys.
 */
function finalOps(history: readonly HistoryEvent[], nodes: number): Generator {
  const events = [...history]
  const keys = [...new Set(events.map(({ key = '' }) => key))]
  const attempts = new Map<string, number>()
  let lastValue = events.reduce((most, { f, value }) => (f === 'put' ? Math.max(most, Number(value)) : most), 0)
  let open = 0
  const self: Generator = {
    next(context) {
      const key = keys.pop()
      if (key === undefined && open === 0) return finalPolls('watch', events, nodes).next(context)
      if (key === undefined) return { type: 'pending', untilUs: context.timeUs + 50_000, next: self }
      open++
      attempts.set(key, (attempts.get(key) ?? 0) + 1)
      const request = { f: 'put', key, value: ++lastValue }
      return { type: 'op', op: { request, destination: { at: 'leader' } }, next: self }
    },
    update(event) {
      const { key = '', type } = event
      if (type === 'invoke') return self
      open--
      events.push(event)
      if (type !== 'ok' && (attempts.get(key) ?? 0) < maxAttempts) keys.push(key)
      return self
    },
  }
  return self
}
