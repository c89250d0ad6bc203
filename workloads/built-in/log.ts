/**
 * Logs, to which clients send unique values, and which they poll from a position on any node. After the faults, they read
 * each key from its beginning at each node.
 */
import {
  type DrawnOp,
  defineWorkload,
  drawKey,
  drawOperation,
  drawReadDestination,
  type Generator,
  type HistoryEvent,
  type Json,
  keyOptions,
  type Next,
  type Random,
  type Request,
  resultOf,
  steadyOps,
  type TrialSteps,
  uniqueValue,
  weightOf,
} from '../definition/api.ts'

type Entry = readonly [position: number, value: string | number | boolean | null]
/** The result of a poll. The second form announces that the entries before a position were removed. */
export type Batch = readonly Entry[] | { readonly removedBefore: number; readonly entries: readonly Entry[] }

export const log = defineWorkload({
  name: 'log',
  summary: 'send unique values to logs, and poll them from a position on any node',
  operations: {
    send: { takes: Number, returns: position },
    poll: { takes: Number, returns: batch, readOnly: true },
  },
  options: {
    ...keyOptions,
    opsPerKey: { ...keyOptions.opsPerKey, default: 50 },
    anyReads: { ...keyOptions.anyReads, default: 0.5 },
    sends: weightOf('sends', 50),
    polls: weightOf('polls', 50),
    rewinds: { summary: 'share of polls that go back to an earlier position', default: 0.1, max: 1, whole: false },
    repeats: { summary: 'a value may have several positions, as after retries', default: false },
    ordered: { summary: 'a send that begins after another was acknowledged gets a higher position', default: false },
  },
  generator(options, random) {
    const consumers = new Consumers()
    const ops = steadyOps(options, random, (stream, op): DrawnOp => {
      const key = drawKey(stream, op.count, options)
      const f = drawOperation(stream, { send: 'sends', poll: 'polls' }, options)
      if (f === 'send') return { request: { f, key, value: uniqueValue(op) }, destination: { at: 'leader' } }
      const value = stream.chance(options.rewinds) ? consumers.earlier(key, stream) : consumers.next(key, op.client)
      return { request: { f, key, value }, destination: drawReadDestination(stream, options) }
    })
    return observed(ops, (event) => consumers.observe(event))
  },
  final: (_options, _random, history, nodes) => finalPolls('poll', history, nodes),
  readsEveryNode: true,
  guarantee: ({ repeats }) =>
    `the polls agreed on each log, and returned each acknowledged entry ${repeats ? 'at least ' : ''}once and in order`,
  model: ({ ordered, repeats }) => ({ name: 'log', logRules: { allowDuplicates: repeats, realTimeOrder: ordered } }),
  probe: { f: 'poll', key: 'probe', value: 0 },
  trial,
  scratch: (key, value) => ({ changes: [{ f: 'send', key, value }], read: { f: 'poll', key, value: 0 } }),
})

/** Many APIs write large integers as strings. */
function numeric(given: unknown): unknown {
  return typeof given === 'string' && /^\d+$/.test(given) ? Number(given) : given
}

export function position(given: unknown): number {
  const number = numeric(given)
  if (typeof number === 'number' && Number.isSafeInteger(number) && number >= 0) return number
  throw new Error('expected a position, which is a whole number from 0 to 2^53 - 1')
}

/** No result counts as no entries. A removal is recorded only if it concerns positions that the poll asked for. */
export function batch(given: unknown, { value: from }: Request): Batch {
  if (typeof given !== 'object' || given === null || !('removedBefore' in given)) return entriesIn(given)
  const removedBefore = position(given.removedBefore)
  const entries = entriesIn('entries' in given ? given.entries : null)
  return removedBefore > Number(from) ? { removedBefore, entries } : entries
}

function entriesIn(given: unknown): Entry[] {
  const list = given ?? []
  const isPair = (each: unknown): each is Entry =>
    Array.isArray(each) && each.length === 2 && (each[1] === null || /^(string|number|boolean)$/.test(typeof each[1]))
  if (!Array.isArray(list) || !list.every(isPair))
    throw new Error('expected a list of [position, value], or { removedBefore: position }')
  return list.map(([at, value]) => [position(at), numeric(value) as Entry[1]]) // A string has become a number.
}

/** Finds the mistakes in a definition that would look like skipped, reordered or diverging entries. */
function trial(
  key: string,
  _operations: readonly string[],
  values: readonly [number, number] = [101, 102],
): TrialSteps {
  return [
    ...positionsTrial(key, { write: 'send', read: 'poll' }, values),
    ([first = 0]) => ({
      request: { f: 'poll', key: `${key}-unused`, value: first },
      expected: [null, []],
      otherwise: 'a poll returned entries for a key that was never written. Each key must be a separate log',
    }),
    { request: { f: 'poll', key, value: 0 } },
  ]
}

/** Writes two values, and reads from the position of each. These must be the first steps of a trial. */
export function positionsTrial(
  key: string,
  { write, read }: Readonly<Record<'write' | 'read', string>>,
  [one, two]: readonly [number, number],
): TrialSteps {
  const readFrom = (from: Json, value: number) => ({
    request: { f: read, key, value: from },
    otherwise:
      `${write} returned the position ${from} for the value ${value}, but a ${read} from ${from} did not begin with ` +
      `[${from}, ${value}]. Do both count positions alike, and does a ${read} include the position that it starts from?`,
  })
  return [
    { request: { f: write, key, value: one } },
    { request: { f: write, key, value: two } },
    ([first = 0]) => ({ ...readFrom(first, one), expected: [[first, one]] }),
    ([, second = 0]) => ({ ...readFrom(second, two), expected: [[[second, two]]] }),
  ]
}

/** The position from which a poll continues after this batch. */
export function positionAfter(from: number, polled: Batch): number {
  const start = 'removedBefore' in polled ? Math.max(from, polled.removedBefore) : from
  return entriesOf(polled).reduce((next, [at]) => Math.max(next, at + 1), start)
}

function entriesOf(polled: Batch): readonly Entry[] {
  return 'removedBefore' in polled ? polled.entries : polled
}

/** The result of a successful poll. */
function batchOf({ output }: HistoryEvent): Batch {
  return resultOf(output) as Batch // `batch` has checked it.
}

/** Each client is a consumer of each key, and continues where its last poll ended. */
class Consumers {
  readonly #next = new Map<string, number>()
  readonly #acknowledged = new Map<string, number[]>()

  next(key: string, client: number): number {
    return this.#next.get(`${client} ${key}`) ?? 0
  }

  /** The beginning, or an acknowledged position. A random number would nearly always fall into a gap. */
  earlier(key: string, random: Random): number {
    const positions = this.#acknowledged.get(key) ?? []
    return positions[random.below(positions.length + 1)] ?? 0
  }

  observe(event: HistoryEvent): void {
    const { client, f, key = '', output, type, value } = event
    if (type !== 'ok') return
    if (f === 'poll') return void this.#next.set(`${client} ${key}`, positionAfter(Number(value), batchOf(event)))
    this.#acknowledged.getOrInsert(key, []).push(Number(resultOf(output)))
  }
}

function observed(inner: Generator, observe: (event: HistoryEvent) => void): Generator {
  const self: Generator = {
    next(context) {
      const next = inner.next(context)
      return next.type === 'done' ? next : { ...next, next: observed(next.next, observe) }
    },
    update(event) {
      observe(event)
      return self
    },
  }
  return self
}

/**
 * Reads each key of the history from its beginning at each node, with the operation `f`. A node is asked until it has
 * returned the last known entry and an empty batch after it, or until the recovery time is over.
 */
export function finalPolls(f: string, history: readonly HistoryEvent[], nodes: number): Generator {
  const readers = new FinalReaders(f, history, nodes)
  // A new object after each response wakes the clients that wait.
  const generator = (): Generator => {
    const self: Generator = {
      next: ({ client, timeUs }) => readers.next(client, timeUs, self),
      update: (event) => (readers.observe(event) ? generator() : self),
    }
    return self
  }
  return generator()
}

/** Time before a poll is repeated that failed, or that did not return the last known entry. */
const pauseUs = 200_000
/** A node is taken not to serve a key if it has only failed, while no poll at all has succeeded for this long. */
const refusingUs = 2_000_000

/** Reads one key at one node. */
interface Reader {
  readonly key: string
  readonly node: number
  from: number
  state: 'untried' | 'refused' | 'served'
}

class FinalReaders {
  readonly #f: string
  /** One past the last known position of each key. */
  readonly #ends = new Map<string, number>()
  /** A stack, so that a key is read to its end before the next one is begun. */
  readonly #ready: Reader[]
  /** In the order of their times. A reader gets its time from the first call of `next` after its response. */
  readonly #paused: { readonly reader: Reader; dueUs?: number }[] = []
  readonly #open = new Map<number | undefined, Reader>()
  readonly #finished = new Map<string, Reader[]>()
  /** When a poll last succeeded; `undefined` until the next call of `next`. */
  #servedUs: number | undefined

  constructor(f: string, history: readonly HistoryEvent[], nodes: number) {
    this.#f = f
    for (const event of history) this.#learnEnd(event)
    this.#ready = [...this.#ends.keys()].flatMap((key) =>
      Array.from({ length: nodes }, (_, node): Reader => ({ key, node, from: 0, state: 'untried' })),
    )
  }

  next(client: number, timeUs: number, next: Generator): Next {
    this.#servedUs ??= timeUs
    for (const paused of this.#paused) paused.dueUs ??= timeUs + pauseUs
    if (this.#isOver(timeUs - this.#servedUs)) return { type: 'done' }
    const { dueUs = Number.POSITIVE_INFINITY } = this.#paused[0] ?? {}
    const reader = this.#ready.pop() ?? (dueUs <= timeUs ? this.#paused.shift()?.reader : undefined)
    if (reader === undefined) return { type: 'pending', untilUs: dueUs, next }
    this.#open.set(client, reader)
    const request = { f: this.#f, key: reader.key, value: reader.from }
    return { type: 'op', op: { request, destination: { at: 'any', draw: reader.node } }, next }
  }

  /** Returns whether the event ended a poll. */
  observe(event: HistoryEvent): boolean {
    const reader = this.#open.get(event.client)
    if (reader === undefined || event.type === 'invoke') return false
    this.#open.delete(event.client)
    if (event.type === 'ok') this.#advance(reader, event)
    else {
      if (reader.state === 'untried') reader.state = 'refused'
      this.#paused.push({ reader })
    }
    return true
  }

  #advance(reader: Reader, event: HistoryEvent): void {
    const { from, key } = reader
    reader.from = positionAfter(from, batchOf(event))
    reader.state = 'served'
    this.#servedUs = undefined
    // An indeterminate write has appeared, so the nodes that were read to their end must show it too.
    if (this.#learnEnd(event)) this.#ready.push(...(this.#finished.get(key)?.splice(0) ?? []))
    if (reader.from > from) this.#ready.push(reader)
    else if (from < (this.#ends.get(key) ?? 0)) this.#paused.push({ reader })
    else this.#finished.getOrInsert(key, []).push(reader)
  }

  /** Returns whether the event moved the end of its key. */
  #learnEnd(event: HistoryEvent): boolean {
    const { f, key = '', output, type } = event
    const known = this.#ends.get(key) ?? 0
    const result = type === 'ok' ? resultOf(output) : null
    const end = result === null ? 0 : f === this.#f ? positionAfter(0, entriesOf(batchOf(event))) : Number(result) + 1
    this.#ends.set(key, Math.max(known, end))
    return end > known
  }

  #isOver(quietUs: number): boolean {
    if (this.#ready.length > 0) return false
    if (this.#open.size + this.#paused.length === 0) return true
    const isRefused = ({ key, state }: Reader): boolean =>
      state === 'refused' && (this.#finished.get(key)?.length ?? 0) > 0
    const waiting = (): Reader[] => [...this.#open.values(), ...this.#paused.map(({ reader }) => reader)]
    return quietUs >= refusingUs && waiting().every(isRefused)
  }
}
