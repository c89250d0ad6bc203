/** The origin of a failure: the typed facts from which its cause is worded. `results/analysis/origin/` finds them, and `results/headline/why.ts` writes the sentences. */

import type { BrokenInvariant, NodeStatus } from '../../cluster/interfaces/system.ts'
import { traitsOf } from '../../nemesis/registry.ts'
import type { Clues } from './clues.ts'
import type { Trail, View } from './trail.ts'

export interface Origin {
  readonly kind: OriginKind
  /** The most telling fact comes first. */
  readonly facts: readonly Fact[]
  /** The node that crashed, broke the rule or gave the wrong response. */
  readonly actor?: string
  /** Absent if the run has not recorded its messages, or they show nothing. */
  readonly clues?: Clues
}

/**
 * The class of a cause, which does not depend on nodes or times.
 *
 * - `two-leaders`: one term had two leaders.
 * - `outdated-node`: the responding node was partitioned from the majority, or another leader had replaced it.
 * - `power-cut`, `election`, `restart`: a value vanished, and this is the first of the three that happened meanwhile.
 * - `follower`: the node that served a read was not the leader.
 * - `new-leader`, `restarted-node`: the node that served a read had just been elected, or restarted or resumed.
 * - `member-change`: the members had just changed, or the responding node had been removed.
 * - `own-fault`: a fault of the user or of the definition came before.
 * - `no-fault`: no fault had begun.
 */
export type OriginKind =
  | 'isolation-level'
  | 'other-key'
  | 'two-leaders'
  | 'outdated-node'
  | 'power-cut'
  | 'election'
  | 'restart'
  | 'follower'
  | 'new-leader'
  | 'restarted-node'
  | 'member-change'
  | 'own-fault'
  | 'no-fault'
  | 'unknown'

export type Fact =
  /** Transactions missed each other's changes, which depends on this setting. */
  | { readonly type: 'isolation-level'; readonly level: string }
  /** A phantom value was sent to another key. */
  | { readonly type: 'other-key'; readonly key: string; readonly value: string; readonly timeUs: number }
  | { readonly type: 'two-leaders'; readonly first: Election; readonly second: Election }
  | Outdated
  | Loss
  /** A later operation showed the value that a read had lacked, and no operation lacked it after that. */
  | { readonly type: 'returned'; readonly shown: Response }
  /** The node was down or paused when another one acknowledged an element. */
  | { readonly type: 'stopped'; readonly response: Response; readonly state: string; readonly sinceUs: number }
  | { readonly type: 'follower'; readonly response: Response; readonly leader: Election }
  /** The node stepped down at `timeUs`, between the request and this response. */
  | { readonly type: 'deposed'; readonly response: Response; readonly timeUs: number }
  /** What happened to a node shortly before it served a read, or shortly after it acknowledged a write. */
  | { readonly type: 'near'; readonly response: Response; readonly event: NearEvent }
  /** The fault nearest to a response. A built-in one is only named if it was active, and nothing else is known. */
  | { readonly type: 'fault'; readonly response: Response; readonly fault: NamedFault; readonly isOwn: boolean }
  | { readonly type: 'member-change'; readonly change: MemberChange; readonly atUs: number }
  /** These nodes all said that they led when one of them gave the blamed response, or at the end of a stuck run. */
  | { readonly type: 'claims'; readonly nodes: readonly string[] }
  | { readonly type: 'versions'; readonly upgrade: Upgrade; readonly atUs?: number; readonly crashed?: string }
  | { readonly type: 'invariant'; readonly invariant: BrokenInvariant }
  | { readonly type: 'no-fault'; readonly hasLaterFaults: boolean; readonly hasCutSegments?: true }
  /** All faults that had begun were this one of the user. No trail shows it, so `effect` has its first evidence. */
  | { readonly type: 'only-fault'; readonly fault: string; readonly effect?: string }
  /** No operation succeeded from `lastOkUs` to the end of the run. It is absent if none ever succeeded. */
  | { readonly type: 'outage'; readonly lastOkUs?: number; readonly endUs: number }
  /** The last write succeeded well before the liveness check that proved the stall. Earlier faults may explain that. */
  | { readonly type: 'stalled-since'; readonly lastOkUs: number }
  /** Each node got this error of its disk, kept running, and served no later request. */
  | { readonly type: 'halted'; readonly errors: readonly { readonly node: string; readonly timeUs: number }[] }
  /** `leaderlessUs`: when the last reign ended. Absent if a node led at the end, or if none was ever seen to lead. */
  | { readonly type: 'last-reports'; readonly nodes: readonly LastReport[]; readonly leaderlessUs?: number }

/** The response to one operation. */
export interface Response {
  readonly node: string
  readonly callUs: number
  readonly timeUs: number
  readonly f: string
  readonly isRead: boolean
  /** The name of a transaction, such as `T12`. */
  readonly transaction?: string
  /** The example has no other operation of this function. */
  readonly isOnlyOfFunction?: boolean
  /** The example has no other response of this node. */
  readonly isOnlyOfNode?: boolean
  /** Another node acknowledged the write, and this one lacks it for good. */
  readonly isMissed?: boolean
}

/** The view of the trail that has the node's side of this response. */
export function requestViewOf(
  { callUs, f, node, timeUs }: Response,
  trail: Trail = [],
): Extract<View, { type: 'request' }> | undefined {
  return trail
    .filter((view) => view.type === 'request')
    .find(
      (view) => view.f === f && (view.forwarder ?? view.node) === node && callUs <= view.fromUs && view.toUs <= timeUs,
    )
}

/** The first report of a node that it leads a term. A restart in the same term is no election. */
export interface Election {
  readonly node: string
  /** Absent if the system does not report terms that can be compared. */
  readonly term?: number
  readonly timeUs: number
}

/** The responding node may not have known the newest writes. It has a `cut`, a `successor`, or both. */
export interface Outdated {
  readonly type: 'outdated'
  readonly response: Response
  readonly cut?: Cut
  /** The same with the links that holds had blocked, if the run had any. Findings are grouped by `cut` alone. */
  readonly cutWithHolds?: Cut
  readonly isLeader: boolean
  /** Its last known role was leader, but it may have stepped down since. Absent if `isLeader` is true. */
  readonly wasLeader?: true
  /** A change of its role would not have been reported by then. */
  readonly isRoleUnknown?: true
  /** Absent for a node that had not led since its partition began. */
  readonly successor?: Election
  /** The history suggests a lost write, but only reads at outdated nodes lacked its value. */
  readonly isOnlyWitness?: true
}

export function isOnlyStale(origin: Origin | undefined): boolean {
  return origin?.facts.some((fact) => fact.type === 'outdated' && fact.isOnlyWitness) ?? false
}

/** Whether a fact alone explains a wrong response: a read away from the leader, or a write that no majority can have seen. */
export function isAtWrongNode(fact: Fact): boolean {
  if (fact.type !== 'outdated') return fact.type === 'follower'
  const { cut, response } = fact
  return response.isRead || (cut !== undefined && cut.healedUs === undefined && cut.sinceUs < response.callUs)
}

/** Cut links that left no majority on the side of a node. */
export interface Cut {
  readonly peers: readonly string[]
  /** The peers are all other members. */
  readonly isIsolated: boolean
  readonly sinceUs: number
  /** Present if the partition had just ended. */
  readonly healedUs?: number
}

/** A value vanished between the request of `had` and the response of `lacked`. The lists are about that period. */
export interface Loss {
  readonly type: 'loss'
  /** The last operation that showed the value, which is its write if no read did. */
  readonly had: Response
  /** The first later operation that lacked it. */
  readonly lacked: Response
  /** The reads that prove the loss may have been stale. */
  readonly isUnconfirmed?: boolean
  /** The value returned after the example, and vanished only later. The period then says nothing about the example. */
  readonly isLater?: true
  /** Power cuts that removed data come first. */
  readonly outages: readonly Deaths[]
  /** The election of the node of `lacked` may have been recorded just after the period, because roles are polled. */
  readonly elections: readonly Election[]
  /** The other faults that were active and took effect. */
  readonly faults: readonly NamedFault[]
}

/**
 * The number of faults that could have lost a value. A single outage that removed data or hit all nodes explains the loss
 * by itself, also during a partition.
 */
export function suspectedFaults({ faults, isLater, outages }: Loss): number {
  if (isLater) return 0
  const [first] = outages
  if (outages.length === 1 && (first?.hadUnsyncedData || first?.areAll)) return 1
  // Slow links and disks lose nothing, and the outages already count the faults that kill.
  const others = faults.filter(({ fault, effect }) => effect !== undefined || traitsOf(fault).harm === 'separation')
  return outages.length + others.length
}

/** Nodes that died together and in the same way. */
export interface Deaths {
  readonly nodes: readonly string[]
  /** Those of `nodes` that were dead when their power was cut. */
  readonly alreadyDead?: readonly string[]
  readonly areAll: boolean
  readonly timeUs: number
  readonly how: string
  readonly hadUnsyncedData: boolean
}

export type NearEvent = { readonly timeUs: number } & (
  | { readonly type: 'started' | 'resumed' | 'elected' | 'paused' | 'cut' }
  | { readonly type: 'died'; readonly deaths: Deaths }
)

export interface NamedFault {
  readonly fault: string
  /** The evidence of a user's fault. Absent if that fault is unconfirmed, and for built-in faults. */
  readonly effect?: string
}

export interface MemberChange {
  readonly node: string
  readonly timeUs: number
  /** `leaving`: the removal was requested, but not proven. */
  readonly what: 'added' | 'leaving' | 'removed'
}

/** The nodes ran `from` at the start. Those that were upgraded have run `to` since their time, on the history's clock. */
export interface Upgrade {
  readonly from: string
  readonly to: string
  readonly upgraded: readonly { readonly node: string; readonly timeUs: number }[]
  readonly notUpgraded: readonly string[]
}

/** What is last known of a node. Each part is absent if there was no such report. */
export interface LastReport {
  readonly node: string
  readonly stopped?: { readonly state: string; readonly sinceUs: number }
  /** Its response to the status request at the end of the run. */
  readonly status?: Pick<NodeStatus, 'role' | 'term' | 'applied'> & { readonly commit?: number }
  /** Its last change of role, if it gave no status. */
  readonly role?: { readonly role: string; readonly term?: number; readonly timeUs: number }
  /** The reported role was leader, but the node was not observed to keep it. */
  readonly isRoleOutdated?: true
  /** The result of the last operation that was sent to it. `error` is absent if that succeeded. */
  readonly operation?: { readonly error?: string; readonly timeUs: number }
}
