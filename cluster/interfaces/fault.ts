/**
 * The interface of a fault: how it is drawn, which nodes and links it hits, what it does to them, and its evidence. Pure
 * functions find the nodes of symbolic targets, such as `leader` or `minority`.
 */

import { type Random, seededRandom, weighted } from '../base/random.ts'
import type { ClockError, CrashPoint, Link, LinkWeather } from './controls.ts'
import type { DiskImpairment } from './disk.ts'
import type { FaultCode } from './fault-code.ts'
import type { Place, ResolvedTarget, Target } from './fault-target.ts'
import type { Hold } from './hold.ts'
import type { NodeId } from './system.ts'
import type { SystemEvent } from './system-event.ts'

/** The state of the system when a fault begins. A symbolic target is resolved against it. */
export interface ClusterView {
  /** The members. */
  readonly nodes: readonly NodeId[]
  /** All nodes, also those that are no members now. A target may name them. Default: `nodes`. */
  readonly pool?: readonly NodeId[]
  /** The number of voters if all requested removals have happened, and no promotion. Default: that of `nodes`. */
  readonly fewestVoters?: number
  /** The links that can be cut: between nodes, or from and to the clients. */
  readonly links: readonly Link[]
  /** The newest known leader. */
  readonly leader: NodeId | undefined
  /** Former leaders. While no leader is known, one of the other nodes stands in for it. */
  readonly steppedDown?: readonly NodeId[] | undefined
  /** The nodes that are dead. Only own faults avoid them. */
  readonly dead?: readonly NodeId[]
}

/** What a fault does to its nodes or links until it ends, named after the control of the system that it uses. */
export type Action =
  /** `crash`, `stop`, `wipe` and `power` keep nodes dead. */
  | { readonly control: 'crash' | 'stop' | 'wipe' | 'pause' }
  | { readonly control: 'links'; readonly isLossy?: boolean }
  | { readonly control: 'power'; readonly undoesNames?: boolean }
  | { readonly control: 'weather'; readonly weather: LinkWeather }
  | { readonly control: 'holds'; readonly hold: Hold }
  | { readonly control: 'clock'; readonly error: ClockError }
  | { readonly control: 'disk'; readonly damage: DiskDamage }
  /** Kills a node the next time it passes this point, and keeps it dead. */
  | { readonly control: 'crashPoint'; readonly point: CrashPoint }
  /** Kills nodes at the steps of their disk work, and restarts them at once. */
  | { readonly control: 'diskSteps'; readonly death: StepDeath }
  /** Transfers the leadership from the first node to the second. */
  | { readonly control: 'leadership' }
  /** Its changes remain when the fault ends. */
  | { readonly control: 'members'; readonly change: MemberChange }

/** A means of breaking a system. `upgrade` starts the second version of a node, and only faults with code use it. */
export type Control = Action['control'] | 'upgrade'

/** A control, or a use of it that some runtimes lack although they have the control. */
export type Need =
  | Control
  | `crashPoint:${CrashPoint}`
  | `disk:${'flip' | 'truncate' | 'stall' | 'sync'}`
  | `diskSteps:${StepDeath}`
  | 'clock:rate'
  | 'weather:duplicates'
  | 'weather:reorders'

/** `add-learner` adds a node, but promotes no learner while the fault lasts. */
export type MemberChange =
  'remove' | 'remove-leader' | 'add' | 'add-learner' | 'replace' | 'remove-several' | 'even' | 'grow'

/** `power`: by kills and by power cuts. `names`: these cuts also undo changes of names in unsynced directories. */
export type StepDeath = 'kill' | 'power' | 'names'

export type DiskDamage = 'flip' | 'truncate' | DiskImpairment

/** Made by `defineFault`. `Client` is what `connect` of the system's definition returns. */
export type Fault<Client = unknown> = ControlFault | OwnFault<Client>

/** What verdicts and reports must know about a built-in fault. Without a field, they take the reading that accuses least. */
export interface FaultTraits {
  /** One such fault in a sentence: `a power cut`. Default: `the fault NAME`. */
  readonly noun?: string
  /** Its label in a campaign's summary: `power cuts`. Default: its name. */
  readonly title?: string
  /** The labels of those picks that a summary names apart. */
  readonly pickTitles?: Readonly<Record<string, string>>
  /**
   * The worst that it does. `verify` adds a fault to its search only if that is no worse than those of the failure.
   *
   * - `delay`: it slows the nodes down. No store may need its absence for its safety.
   * - `separation`: the same, but for so long that nodes miss writes. It can therefore be the cause of a lost value.
   * - `death`: it ends processes. A cause names these deaths instead of the fault.
   * - `power loss`: the same, and it removes what the processes have not synced.
   */
  readonly harm?: 'delay' | 'separation' | 'death' | 'power loss'
  /** The fault takes its nodes away from the cluster from its begin to its end, so the others must serve without them. */
  readonly isOutage?: boolean
  /** The states of nodes and links in the timeline show all that it does. Otherwise no stall counts while it lasts. */
  readonly isInTimeline?: boolean
  /** The fault strikes when a node uses its disk, and not when it begins, so it disturbs the steps of other scenarios. */
  readonly followsDiskWork?: boolean
  /** The fault kills and restarts its nodes again and again while it lasts. */
  readonly killsRepeatedly?: boolean
  /** The fault only stops nodes and starts them again with all their data, so an outage after it is due to that restart. */
  readonly isRestart?: boolean
  /** The name of a fault that does only a part of what this one does. `shrink` tries it instead. */
  readonly milder?: string
  /** The name of a fault without which plans do not draw this one, unless `vary.faults` lists it. */
  readonly drawnWith?: string
  /**
   * Its tests in the suite, as `NAME` or `NAME:TARGET`, each with the scenario that plays it. In `single`, it occurs alone.
   * Default: one such test, with a drawn target.
   */
  readonly tests?: Readonly<Record<string, string>>
}

/** How a fault is named and drawn, and which nodes and links it hits. */
interface FaultTargets extends FaultTraits {
  readonly name: string
  readonly summary: string
  /** All values that `Target.pick` may have, with their weights. Those of weight 0 occur only if they are chosen. */
  readonly picks: Readonly<Record<string, number>>
  /** The targets that often have no effect. The first fault of each name is not drawn with one of them. Default: none. */
  readonly rarePicks?: readonly string[]
  /** If a pick says only what happens: the values that `Target.at` may have, each equally likely. */
  readonly places?: readonly Place[]
  /** Whether a target may list nodes by name, in `Target.nodes`. Default: false. */
  readonly takesNodes?: boolean
  /** The smallest cluster in which it works. Default: 1. */
  readonly minNodes?: number
  /** Whether a plan with fixed times has it only once. Default: false. */
  readonly isOnce?: boolean
  resolve(target: Target, view: ClusterView): ResolvedTarget
}

/** A fault with code of a user or a definition. */
export interface OwnFault<Client = unknown> extends FaultTargets {
  readonly code: FaultCode<Client>
  /** The control without which a built-in fault cannot run. */
  readonly needs?: Control
}

/** A fault that uses one control of the system. It is synchronous, so simulations can repeat it. */
export interface ControlFault extends FaultTargets {
  action(target: Target): Action
  /**
   * Returns the proof that the fault took effect, or `undefined` if there is none. `events` are those between its begin
   * and shortly after its end. Not used for a fault that commands cause: `System.commands` observes that.
   */
  effect(resolved: ResolvedTarget, events: readonly SystemEvent[], target: Target): string | undefined
}

/** What a runtime must offer for one pick of a fault, or else for the fault as a whole. */
export function needOf(fault: Fault, pick?: string): Need | undefined {
  if ('code' in fault) return fault.needs
  const picks = pick !== undefined && Object.hasOwn(fault.picks, pick) ? [pick] : Object.keys(fault.picks)
  const [first, ...others] = picks.map((each) => needOfAction(fault.action({ pick: each, draw: 0 })))
  return first === undefined || others.every((need) => need === first) ? first : controlIn(first)
}

export function killsNodes({ harm }: FaultTraits): boolean {
  return harm === 'death' || harm === 'power loss'
}

export function controlIn(need: Need): Control {
  return need.split(':', 1)[0] as Control
}

/** The controls that a fault may use. The code of a user can kill, pause and isolate its nodes. */
export function controlsOf(fault: Fault): readonly Control[] {
  if ('code' in fault) return fault.needs === undefined ? ['crash', 'pause', 'links'] : [fault.needs]
  return [...new Set(Object.keys(fault.picks).map((pick) => fault.action({ pick, draw: 0 }).control))]
}

function needOfAction(action: Action): Need {
  switch (action.control) {
    case 'crashPoint':
      return `crashPoint:${action.point}`
    case 'disk': {
      const { damage } = action
      if (typeof damage === 'string') return `disk:${damage}`
      if ('stalls' in damage) return 'disk:stall'
      return 'fails' in damage && damage.aim?.call === 'sync' ? 'disk:sync' : 'disk'
    }
    case 'diskSteps':
      return `diskSteps:${action.death}`
    case 'clock':
      return action.error.ratePpm === 0 ? 'clock' : 'clock:rate'
    case 'weather': {
      // A mixture still has an effect if a runtime cannot imitate one of its parts.
      const { duplicatePercent, lossPercent, reorderPercent } = action.weather
      if (lossPercent > 0 || duplicatePercent > 0 === reorderPercent > 0) return 'weather'
      return duplicatePercent > 0 ? 'weather:duplicates' : 'weather:reorders'
    }
    default:
      return action.control
  }
}

export function drawTarget({ picks, places }: Pick<Fault, 'picks' | 'places'>, random: Random): Target {
  const weights = Object.entries(picks).map(([item, weight]) => ({ item, weight }))
  const target = { pick: weighted(random, weights), draw: random.uint32() }
  return places === undefined ? target : { ...target, at: placeOf(target, places) }
}

/** Returns the nodes to hit. If the target of a plan does not say it, the draw decides. */
export function placeOf({ at, draw }: Target, places: readonly Place[]): Place {
  return at ?? places[draw % places.length] ?? 'one'
}

/** Returns the pick of a target. Throws an error for an unknown one, as in a plan written by hand. */
export function knownPick<Pick extends string>(picks: Readonly<Record<Pick, unknown>>, given: string): Pick {
  if (Object.hasOwn(picks, given)) return given as Pick
  throw new RangeError(`unknown target '${given}'; expected one of ${Object.keys(picks).join(', ')}`)
}

/** The picks of faults that hit nodes, and how many of all nodes each chooses. */
const sizes = {
  one: () => 1,
  minority: (nodes: number) => Math.max(1, Math.floor((nodes - 1) / 2)),
  majority: (nodes: number) => Math.floor(nodes / 2) + 1,
  all: (nodes: number) => nodes,
  leader: () => 1,
  /** A random node that is not the leader. */
  follower: () => 1,
}

export type NodePick = keyof typeof sizes

export const nodePicks = Object.keys(sizes) as readonly NodePick[]

/** Returns the nodes of a target, in the order of the cluster. */
export function resolveNodes(target: Target, view: ClusterView): ResolvedTarget {
  if (target.pick === 'leader' && target.nodes === undefined) {
    const { node, text } = leaderOf(target, view)
    return { nodes: [node], links: [], text }
  }
  const nodes = namedNodes(target, view) ?? drawnNodes(target, view)
  return { nodes, links: [], text: nodes.join(', ') }
}

/** Chooses the nodes for a pick that says only what happens to them, such as `slow` for disks. */
export function resolveAt(target: Target, view: ClusterView, places: readonly Place[]): ResolvedTarget {
  return resolveNodes({ ...target, pick: placeOf(target, places) }, view)
}

/** Returns the nodes that a plan lists by name, in the order of the cluster. They replace those that a pick would choose. */
export function namedNodes({ pick, nodes }: Target, view: ClusterView): readonly NodeId[] | undefined {
  if (nodes === undefined && pick !== 'these') return undefined
  return (view.pool ?? view.nodes).filter((node) => nodes?.includes(node))
}

export function leaderOf(target: Target, view: ClusterView): { readonly node: NodeId; readonly text: string } {
  if (view.leader !== undefined) return { node: view.leader, text: `${view.leader} (the leader)` }
  const order = shuffled(target, view.nodes)
  const node = order.find((each) => !view.steppedDown?.includes(each)) ?? order[0]
  if (node === undefined) throw new RangeError('the system has no nodes')
  return { node, text: `${node} (chosen at random, as no leader was known)` }
}

/** All nodes in the random order of this target. */
export function shuffled({ draw }: Target, nodes: readonly NodeId[]): readonly NodeId[] {
  return seededRandom(draw).shuffle(nodes)
}

function drawnNodes(target: Target, { nodes, leader, fewestVoters = nodes.length }: ClusterView): readonly NodeId[] {
  const pick = knownPick(sizes, target.pick)
  const order = shuffled(target, nodes)
  const followersFirst = [...order.filter((node) => node !== leader), ...order]
  const size = sizes[pick](pick === 'minority' ? fewestVoters : nodes.length)
  const chosen = (pick === 'follower' ? followersFirst : order).slice(0, size)
  return nodes.filter((node) => chosen.includes(node))
}
