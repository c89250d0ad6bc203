/**
 * The workloads over independent keys: registers, strings that only grow, and counters. Other workloads choose their keys
 * and nodes in the same way.
 */
import type { HistoryEvent } from 'porcupine-ts/formats'
import { type Random, weighted } from '../cluster/random.ts'
import type { OptionSpec } from '../cluster/settings.ts'
import {
  type Destination,
  type DrawnOp,
  type Generator,
  inBatches,
  type OpId,
  steadyOps,
  untilOk,
  type WorkloadOptions,
} from './generator.ts'
import { modelGuarantee, numberOf, resultOf, type Workload } from './workload.ts'

/** Options that all workloads over keys have in common. */
export const keyOptions = {
  rate: { summary: 'maximum ops per second of each client; 0 for no limit', default: 20, whole: false },
  keys: { summary: 'number of keys in use at the same time', default: 4, min: 1, max: 1000 },
  opsPerKey: { summary: 'ops of each client on a key before a new key replaces it', default: 15, min: 1 },
  previousReads: { summary: 'share of reads sent to the previous leader', default: 0.3, max: 1, whole: false },
  anyReads: { summary: 'share of reads sent to any node', default: 0.2, max: 1, whole: false },
} as const satisfies Record<string, OptionSpec>

const registerWeights = { read: 'reads', write: 'writes', cas: 'cas', delete: 'deletes' }

export const register: Workload = {
  summary: 'read, write, compare-and-set and delete independent keys',
  model: 'cas-register',
  options: {
    ...keyOptions,
    reads: weightOf('reads', 45),
    writes: weightOf('writes', 30),
    cas: weightOf('compare-and-sets, which expect the value their client last saw', 20),
    deletes: weightOf('deletes', 5),
    classic: { summary: 'write only 0 to 4, and compare with random values; harder to check', default: false },
  },
  weights: registerWeights,
  generator: (options, random) => steadyOps(options, random, (stream, op) => drawRegisterOp(stream, op, options)),
  final: (_options, random, history) => readAll(random, history),
}

function drawRegisterOp(random: Random, op: OpId, options: WorkloadOptions): DrawnOp {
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
        request: classic ? { f, key, value: [random.below(5), random.below(5)] } : { f: 'cas-seen', key, to: fresh },
        destination,
      }
    default:
      return f satisfies never
  }
}

const appendWeights = { read: 'reads', append: 'appends' }

/** A read shows all earlier appends to the key in order. */
export const append: Workload = {
  summary: 'append unique tokens to independent keys, and read them',
  model: 'append-kv',
  options: {
    ...keyOptions,
    // With ten clients and as many reads as appends, a string grows to about 50 tokens.
    opsPerKey: { ...keyOptions.opsPerKey, default: 10 },
    reads: weightOf('reads', 50),
    appends: weightOf('appends', 50),
  },
  weights: appendWeights,
  generator: (options, random) =>
    steadyOps(options, random, (stream, { client, count }) => {
      const key = drawKey(stream, count, options)
      const f = drawOperation(stream, appendWeights, options)
      return f === 'read'
        ? { request: { f, key }, destination: drawReadDestination(stream, options) }
        : // The space separates the tokens; `1.1` and `1.17` could not be told apart without it.
          { request: { f, key, value: `${client}.${count} ` }, destination: { at: 'leader' } }
    }),
  final: (_options, random, history) => readAll(random, history),
}

const counterWeights = { read: 'reads', add: 'adds' }

/** Clients add 1, so that programs that can only increment suit as well. */
export const counter: Workload = {
  summary: 'add 1 to independent counters, and read them',
  model: 'counter',
  guarantee: modelGuarantee('each counter behaved as a single copy, in an order that respects real time', 'counter', {
    kind: 'wrong count',
    // A counter that does not exist yet counts as 0.
    adapt: (event) => (resultOf({ completion: event }) === null ? { ...event, output: 0 } : event),
  }),
  options: {
    ...keyOptions,
    reads: weightOf('reads', 50),
    adds: weightOf('additions', 50),
  },
  weights: counterWeights,
  probe: { f: 'read', key: 'probe' },
  generator: (options, random) =>
    steadyOps(options, random, (stream, { count }) => {
      const key = drawKey(stream, count, options)
      const f = drawOperation(stream, counterWeights, options)
      return f === 'read'
        ? { request: { f, key }, destination: drawReadDestination(stream, options) }
        : { request: { f, key, value: 1 }, destination: { at: 'leader' } }
    }),
  final: (_options, random, history) => readAll(random, history),
}

export function weightOf(operations: string, weight: number): OptionSpec {
  return { summary: `weight of ${operations}`, default: weight, whole: false }
}

/** Draws an operation by its weight. `weights` names the option that contains it. */
export function drawOperation<F extends string>(
  random: Random,
  weights: Readonly<Record<F, string>>,
  options: WorkloadOptions,
): F {
  const choices = Object.entries<string>(weights).map(([f, option]) => ({ item: f, weight: numberOf(options, option) }))
  return weighted(random, choices) as F
}

/**
 * Draws a key for op number `count` of a client. Keys are replaced after `opsPerKey` ops, because the time to check a
 * key can grow faster than its history. They are replaced one at a time, so that some keys always have many ops.
 */
export function drawKey(random: Random, count: number, options: WorkloadOptions): string {
  const keys = numberOf(options, 'keys')
  const opsPerKey = numberOf(options, 'opsPerKey')
  const slot = random.below(keys)
  const generation = Math.floor((count + slot * opsPerKey) / (keys * opsPerKey))
  return `k${generation * keys + slot}`
}

/** Distance between the value ranges of each group of 1,000 clients. */
const groupOffset = 2 ** 40

/**
 * Returns a different number for each op of each client, up to a billion ops for each of eight million clients. For the
 * first 1,000 clients it is 1000 × the op's number + the client's number + 1.
 */
export function uniqueValue({ client, count }: OpId): number {
  return Math.floor(client / 1000) * groupOffset + count * 1000 + (client % 1000) + 1
}

/** Draws the node that a read goes to. A leader that does not know yet that it was replaced may serve stale data. */
export function drawReadDestination(random: Random, options: WorkloadOptions): Destination {
  const draw = random.fraction()
  const anyDraw = random.uint32()
  const previous = numberOf(options, 'previousReads')
  if (draw < previous) return { at: 'previous' }
  return draw < previous + numberOf(options, 'anyReads') ? { at: 'any', draw: anyDraw } : { at: 'leader' }
}

/**
 * Reads every key of the history until two reads of it were answered. This reveals lost writes that no client has read
 * before.
 */
export function readAll(random: Random, history: readonly HistoryEvent[]): Generator {
  const keys = new Set<string>()
  for (const { key } of history) if (key !== undefined) keys.add(key)
  const readOf = (key: string) => ({ f: 'read', key }) as const
  return inBatches([...keys].sort(byNumber), (batch) => untilOk(batch.map(readOf), random))
}

function byNumber(a: string, b: string): number {
  return a.length - b.length || (a < b ? -1 : 1)
}
