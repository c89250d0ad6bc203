/** The part of a plan that only a simulation reads. */
import * as v from 'valibot'
import { type Fields, list, object, type Schema } from '../base/schema.ts'

const branchFields = { atMs: v.pipe(v.number(), v.minValue(0)), seed: v.string() }

/** From this time on the history's clock, operations and timings are drawn from another seed. */
export interface Branch extends Fields<typeof branchFields> {}
const branch: Schema<Branch> = object(branchFields)

const probability = 'a probability from 0 to 1'

const worldFields = {
  /** Seed of everything but ops and faults: latencies, time-outs, torn writes. Default: the plan's seed. */
  seed: v.optional(v.string()),
  /** In the order of time. Default: none. */
  branches: v.optional(list(branch)),
  /** Whether messages are encoded as text on their way, as on a real network. Default: false. */
  encodesMessages: v.optional(v.boolean()),
  /** Whether a node may receive one write of another node in several reads. Default: false. */
  splitsSegments: v.optional(v.boolean()),
  /** With `splitsSegments`, a write with text outside ASCII is always cut within a character. Default: false. */
  splitsCharacters: v.optional(v.boolean()),
  /** Whether a node may receive several writes of another node in one read. Default: false. */
  mergesSegments: v.optional(v.boolean()),
  /** Half of the connections between nodes have an extra delay of up to this. Default: 0. */
  connectionDelayUs: v.optional(v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(60e6))),
  /** Probability that a node is killed at a crash point, each time that it passes one. Default: 0. */
  crashPoints: v.optional(v.pipe(v.number(probability), v.minValue(0, probability), v.maxValue(1, probability))),
}

/** Settings that only a simulation can control. */
export interface World extends Fields<typeof worldFields> {}
export const worldSchema: Schema<World> = object(worldFields)
