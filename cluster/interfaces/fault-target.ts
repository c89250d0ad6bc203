/** The symbolic target of a fault, as plans and scenarios store it. */

import * as v from 'valibot'
import { type Fields, names, object, oneOf, type Schema, wholeAbove0 } from '../base/schema.ts'
import type { Link } from './controls.ts'
import { aimedCalls } from './disk.ts'
import { failpointSchema } from './failpoints.ts'
import { holdExtents } from './hold.ts'
import type { NodeId } from './system.ts'

/** The nodes that a fault can hit if its pick says only what happens to them. */
export const places = ['leader', 'one', 'minority', 'all', 'follower'] as const

export type Place = (typeof places)[number]

export const directions = ['outgoing', 'incoming'] as const
export type Direction = (typeof directions)[number]

const targetFields = {
  /** The nodes to hit or the kind of damage: `leader`, `halves`, `slow` … `Fault.picks` lists the possible values. */
  pick: v.string(),
  /**
   * A random number, drawn with the plan. It decides which nodes `one`, `minority` or `halves` are, and how strong the
   * fault is. Equal numbers choose the same node in every fault.
   */
  draw: v.number(),
  /** The nodes to hit, for faults whose pick says only what happens to them: the leader, or other nodes. */
  at: v.optional(oneOf(places)),
  /**
   * Nodes by name, in place of those that `pick` or `at` would choose. The pick `these` needs them. `bridge` makes them
   * the bridge, `majorities-ring` begins its ring with them, and `weather` acts on their links.
   */
  nodes: v.optional(names),
  /** The nodes from which a partition separates `nodes`, or from which a hold keeps their messages. Default: all others. */
  from: v.optional(names),
  /** Only for `partition:one-way`: the links of the nodes that are cut. Default: `outgoing` if `draw` is even. */
  direction: v.optional(oneOf(directions)),
  /** Only for `partition`: the heal resets the connections, so the blocked data is lost. Default: it arrives late. */
  isLossy: v.optional(v.literal(true)),
  /** Only for `hold`. Default: `first`. */
  extent: v.optional(oneOf(holdExtents)),
  /**
   * Counted from 1. For `disk-step`: the only step with a death, by default each distinct step. For `disk`: the call that
   * it strikes, by default the first. With a `failpoint`, only the calls of one node at that place count.
   */
  nth: v.optional(wholeAbove0),
  /** The kind of call that stalls (default: `sync`), or the only one that fails in `disk:error` (default: all calls fail). */
  call: v.optional(oneOf(aimedCalls)),
  /** Only for `disk` and `disk-step` in the simulation of programs: the fault strikes the first of its nodes that gets there. */
  failpoint: v.optional(failpointSchema),
  /** Only for `disk-step` with a `failpoint`: the node dies when the call has taken effect. Default: before it does. */
  isAfterCall: v.optional(v.literal(true)),
  /** Only for a fault of `disk` that strikes one call: it waits for a call on another file than the log. */
  sparesLog: v.optional(v.literal(true)),
  /** Only for `disk:slow` in the simulation of Node.js programs: it slows only syncs. Default: all operations. */
  isOfSyncs: v.optional(v.literal(true)),
  /** Only for `membership`: it may leave so few voters. One needs a system with learners. Default: 3 of five nodes, else 2. */
  fewestVoters: v.optional(v.picklist([1, 2], '1 or 2')),
}

/** The symbolic target of a fault. It becomes nodes and links only when the fault begins. */
export interface Target extends Fields<typeof targetFields> {}
export const targetSchema: Schema<Target> = object(targetFields)

/** The nodes and links that a target stood for in a run. */
export interface ResolvedTarget {
  readonly nodes: readonly NodeId[]
  readonly links: readonly Link[]
  /** For the report: `n3 (the leader) from all other nodes`. */
  readonly text: string
}
