/** The symbolic target of a fault, as plans and scenarios store it. */

import type { Link } from './controls.ts'
import type { aimedCalls } from './disk.ts'
import type { Failpoint } from './failpoints.ts'
import type { HoldExtent } from './hold.ts'
import type { NodeId } from './system.ts'

/** The nodes that a fault can hit if its pick says only what happens to them. */
export const places = ['leader', 'one', 'minority', 'all', 'follower'] as const

export type Place = (typeof places)[number]

export const directions = ['outgoing', 'incoming'] as const
export type Direction = (typeof directions)[number]

/** The symbolic target of a fault. It becomes nodes and links only when the fault begins. */
export interface Target {
  /** The nodes to hit or the kind of damage: `leader`, `halves`, `slow` … `Fault.picks` lists the possible values. */
  readonly pick: string
  /** The nodes to hit, for faults whose pick says only what happens to them: the leader, or other nodes. */
  readonly at?: Place
  /**
   * A random number, drawn with the plan. It decides which nodes `one`, `minority` or `halves` are, and how strong the
   * fault is. Equal numbers choose the same node in every fault.
   */
  readonly draw: number
  /**
   * Nodes by name, in place of those that `pick` or `at` would choose. The pick `these` needs them. `bridge` makes them
   * the bridge, `majorities-ring` begins its ring with them, and `weather` acts on their links.
   */
  readonly nodes?: readonly NodeId[]
  /** The nodes from which a partition separates `nodes`, or from which a hold keeps their messages. Default: all others. */
  readonly from?: readonly NodeId[]
  /** Only for `partition:one-way`: the links of the nodes that are cut. Default: `outgoing` if `draw` is even. */
  readonly direction?: Direction
  /** Only for `partition`: the heal resets the connections, so the blocked data is lost. Default: it arrives late. */
  readonly isLossy?: true
  /** Only for `hold`. Default: `first`. */
  readonly extent?: HoldExtent
  /**
   * Counted from 1. For `disk-step`: the only step with a death, by default each distinct step. For `disk`: the call that
   * it strikes, by default the first. With a `failpoint`, only the calls of one node at that place count.
   */
  readonly nth?: number
  /** The kind of call that stalls (default: `sync`), or the only one that fails in `disk:error` (default: all calls fail). */
  readonly call?: (typeof aimedCalls)[number]
  /** Only for `disk` and `disk-step` in the simulation of programs: the fault strikes the first of its nodes that gets there. */
  readonly failpoint?: Failpoint
  /** Only for `disk-step` with a `failpoint`: the node dies when the call has taken effect. Default: before it does. */
  readonly isAfterCall?: true
  /** Only for a fault of `disk` that strikes one call: it waits for a call on another file than the log. */
  readonly sparesLog?: true
  /** Only for `disk:slow` in the simulation of Node.js programs: it slows only syncs. Default: all operations. */
  readonly isOfSyncs?: true
  /** Only for `membership`: it may leave so few voters. One needs a system with learners. Default: 3 of five nodes, else 2. */
  readonly fewestVoters?: 1 | 2
}

/** The nodes and links that a target stood for in a run. */
export interface ResolvedTarget {
  readonly nodes: readonly NodeId[]
  readonly links: readonly Link[]
  /** For the report: `n3 (the leader) from all other nodes`. */
  readonly text: string
}
