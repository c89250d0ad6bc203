/** Draws the parts of an op: its operation, key, value and node. */

import { type Random, weighted } from '../../cluster/base/random.ts'
import type { OptionSpec } from '../../cluster/base/settings.ts'
import type { WorkloadOptions } from '../../cluster/interfaces/workload-spec.ts'
import type { Destination, OpId } from './generator.ts'

/** Options that all workloads over keys have in common. */
export const keyOptions = {
  rate: { summary: 'maximum operations per second per client; 0 for no limit', default: 20, whole: false },
  keys: { summary: 'number of keys in use at the same time', default: 4, min: 1, max: 1000 },
  opsPerKey: { summary: 'operations per client on a key before a new key replaces it', default: 15, min: 1 },
  previousReads: { summary: 'share of reads sent to the previous leader', default: 0.3, max: 1, whole: false },
  anyReads: { summary: 'share of reads sent to any node', default: 0.2, max: 1, whole: false },
} as const satisfies Record<string, OptionSpec>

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

function numberOf(options: WorkloadOptions, name: string): number {
  const value = options[name]
  if (typeof value !== 'number') throw new TypeError(`option ${name} is ${value}, not a number`)
  return value
}
