/** The workloads over independent keys: registers, strings that only grow, and counters. */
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
  type OpId,
  type Random,
  resultOf,
  type Scratch,
  steadyOps,
  type TrialStep,
  uniqueValue,
  type WorkloadOptions,
  weightOf,
} from '../definition/api.ts'
import { count, stored } from './results.ts'

const registerWeights = { read: 'reads', write: 'writes', cas: 'cas', delete: 'deletes' }

export const register = defineWorkload({
  name: 'register',
  summary: 'read, write, compare-and-set and delete independent keys',
  operations: {
    read: { returns: stored, readOnly: true },
    write: { takes: stored, weight: 'writes' },
    cas: { returns: swapped, weight: 'cas' },
    delete: { weight: 'deletes' },
  },
  options: {
    ...keyOptions,
    reads: weightOf('reads', 45),
    writes: weightOf('writes', 30),
    cas: weightOf('compare-and-sets, which expect the value their client last saw', 20),
    deletes: weightOf('deletes', 5),
    classic: { summary: 'write only 0 to 4, and compare with random values; harder to check', default: false },
    payloads: {
      summary: 'write strings for the numbers: all, none, or some of letters+unicode+quotes+newlines+empty+large',
      default: 'auto',
    },
  },
  generator(options, random) {
    const seen = new SeenValues()
    return observed(
      steadyOps(options, random, (stream, op) => drawRegisterOp(stream, op, options, seen)),
      seen,
    )
  },
  finalRead: 'read',
  model: { name: 'cas-register' },
  trial: registerTrial,
  scratch,
})

export const linKv: typeof register = { ...register, name: 'lin-kv', summary: "Maelstrom's name for register" }

function swapped(given: unknown): boolean {
  if (typeof given === 'boolean') return given
  throw new Error('expected true or false')
}

function drawRegisterOp(random: Random, op: OpId, options: WorkloadOptions, seen: SeenValues): DrawnOp {
  const key = drawKey(random, op.count, options)
  // Unique values let the checker decide in near-linear time, and show the reader of a report which op wrote them.
  const fresh = uniqueValue(op)
  const { classic } = options
  const f = drawOperation(random, registerWeights, options)
  const destination = f === 'read' ? drawReadDestination(random, options) : ({ at: 'leader' } as const)
  switch (f) {
    case 'read':
    case 'delete':
      return { request: { f, key }, destination }
    case 'write':
      return { request: { f, key, value: classic ? random.below(5) : fresh }, destination }
    case 'cas':
      return {
        request: { f, key, value: classic ? [random.below(5), random.below(5)] : [seen.of(op.client, key), fresh] },
        destination,
      }
    default:
      return f satisfies never
  }
}

/** The workload never returns to a replaced key, so a client may forget the values of old keys. */
const maxSeenKeys = 1000

/** The value that each client last saw for each key. */
class SeenValues {
  readonly #byClient = new Map<number | undefined, Map<string, Json>>()

  /** `null`, an absent key, if the client has seen no value yet. */
  of(client: number, key: string): Json {
    return this.#byClient.get(client)?.get(key) ?? null
  }

  observe(event: HistoryEvent): void {
    const value = event.type === 'ok' ? valueAfter(event) : undefined
    if (value === undefined) return
    const seen = this.#byClient.getOrInsertComputed(event.client, () => new Map())
    if (seen.size >= maxSeenKeys) seen.clear()
    seen.set(event.key ?? '', value)
  }
}

/** The value of a key after an op; `undefined` if the response does not show it. */
function valueAfter({ f, output, value }: HistoryEvent): Json | undefined {
  if (f === 'read') return resultOf(output)
  if (f !== 'cas') return value ?? null
  if (resultOf(output) === true) return Array.isArray(value) ? value[1] : undefined
  return typeof output === 'object' && output !== null && 'found' in output ? output.found : undefined
}

function observed(inner: Generator, seen: SeenValues): Generator {
  const self: Generator = {
    next(context) {
      const next = inner.next(context)
      return next.type === 'done' ? next : { ...next, next: observed(next.next, seen) }
    },
    update(event) {
      seen.observe(event)
      return self
    },
  }
  return self
}

function registerTrial(
  key: string,
  operations: readonly string[],
  [first, second]: readonly [number, number] = [1, 2],
): TrialStep[] {
  const read = { f: 'read', key }
  const cas = { f: 'cas', key, value: [first, second] }
  const [hasWrite, hasCas] = [operations.includes('write'), operations.includes('cas')]
  const otherwise = `a read returned ${first}, but \`cas\` did not replace it by ${second}. Does it compare with the value as it is stored?`
  const writes = [
    { request: read, expected: [null] },
    { request: { f: 'write', key, value: first } },
    { request: read, expected: [first] },
    ...(hasCas
      ? [
          { request: cas, expected: [true], otherwise },
          { request: read, expected: [first, second] },
        ]
      : []),
  ]
  return [
    ...(hasWrite ? writes : [{ request: read }, ...(hasCas ? [{ request: cas }] : [])]),
    ...(operations.includes('delete') ? [{ request: { f: 'delete', key } }] : []),
  ]
}

function scratch(key: string, number: number): Scratch {
  const changes = [
    { f: 'write', key, value: number },
    { f: 'append', key, value: `0.${number || '00'} ` }, // The first client of a run appends `0.0 `.
    { f: 'cas', key, value: [null, number] },
    { f: 'delete', key },
  ]
  return { changes, read: { f: 'read', key } }
}

const appendWeights = { read: 'reads', append: 'appends' }

/** A read shows all earlier appends to the key in order. */
export const append = defineWorkload({
  name: 'append',
  summary: 'append unique tokens to independent keys, and read them',
  operations: {
    // Appends are never empty, so an empty string stands for an absent key.
    read: { returns: (given) => stored(given === '' ? null : given), readOnly: true },
    append: { takes: String, weight: 'appends' },
  },
  options: {
    ...keyOptions,
    // With ten clients and as many reads as appends, a string grows to about 50 tokens.
    opsPerKey: { ...keyOptions.opsPerKey, default: 10 },
    reads: weightOf('reads', 50),
    appends: weightOf('appends', 50),
  },
  generator: (options, random) =>
    steadyOps(options, random, (stream, { client, count }) => {
      const key = drawKey(stream, count, options)
      const f = drawOperation(stream, appendWeights, options)
      return f === 'read'
        ? { request: { f, key }, destination: drawReadDestination(stream, options) }
        : // The space separates the tokens; `1.1` and `1.17` could not be told apart without it.
          { request: { f, key, value: `${client}.${count} ` }, destination: { at: 'leader' } }
    }),
  finalRead: 'read',
  model: { name: 'append-kv' },
  trial: (key, _operations, [number] = [2, 3]) => [
    { request: { f: 'append', key, value: `0.${number} ` } },
    { request: { f: 'read', key }, expected: [`0.${number} `] },
  ],
  scratch,
})

const counterWeights = { read: 'reads', add: 'adds' }

/** Clients add 1, so that programs that can only increment suit as well. */
export const counter = defineWorkload({
  name: 'counter',
  summary: 'add 1 to independent counters, and read them',
  operations: { read: { returns: count, readOnly: true }, add: { takes: Number, weight: 'adds' } },
  options: { ...keyOptions, reads: weightOf('reads', 50), adds: weightOf('additions', 50) },
  generator: (options, random) =>
    steadyOps(options, random, (stream, op) => {
      const key = drawKey(stream, op.count, options)
      const f = drawOperation(stream, counterWeights, options)
      return f === 'read'
        ? { request: { f, key }, destination: drawReadDestination(stream, options) }
        : { request: { f, key, value: 1 }, destination: { at: 'leader' } }
    }),
  finalRead: 'read',
  guarantee: 'each counter behaved as a single copy, in an order that respects real time',
  model: {
    name: 'counter',
    kind: 'wrong count',
    // A counter that does not exist yet counts as 0.
    adapt: (event) => (resultOf(event.output) === null ? { ...event, output: 0 } : event),
  },
  probe: { f: 'read', key: 'probe' },
  trial: (key) => [
    { request: { f: 'add', key, value: 1 } },
    { request: { f: 'read', key }, expected: [1] },
    { request: { f: 'read', key: `${key}-unused` }, expected: [null, 0] },
  ],
  scratch: (key, value) => ({ changes: [{ f: 'add', key, value }], read: { f: 'read', key } }),
})
