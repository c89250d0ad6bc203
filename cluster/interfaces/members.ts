/**
 * Membership changes over a fixed pool of nodes. All nodes are members at first. A node whose removal is proven is wiped,
 * and may then join again as a new member.
 */
import type { NodeId } from './operation.ts'

export interface Member {
  /** The system's own identifier. Removals name it, so that a late request cannot hit a replacement. */
  readonly id: string
  readonly node: NodeId
  /** The member receives data, but does not vote yet. */
  readonly isLearner?: boolean
}

/** The members as one node has listed them. */
export interface MemberList {
  readonly node: NodeId
  readonly members: readonly Member[]
}

/** A list that contradicts an earlier one about `member`, or the first list that agrees with the earlier one again. */
export interface OddList extends MemberList {
  readonly member: Member
  /** `missing`: its removal was not requested. `returned`: it was removed, and its addition was not requested. */
  readonly finding: 'missing' | 'returned' | 'corrected'
  /** The last list before the contradiction, which arrived `agoUs` before this one. */
  readonly earlier: MemberList & { readonly agoUs: number }
}

/** `fail`: the request surely changed nothing. `info`: it may have changed the members, or may still change them. */
export type ChangeReply = { readonly type: 'ok' } | { readonly type: 'fail' | 'info'; readonly error: string }

/** The node that gets a request, and the time after which the request counts as timed out. */
export interface Via {
  readonly node: NodeId
  readonly timeoutMs: number
}

/** Requests to one node. Each calls `done` exactly once, never synchronously. Operating errors are replies. */
export interface MemberRequests {
  /** Must be linearizable, because nodes are wiped if they are missing in it. `undefined` if the request failed. */
  list(via: Via, done: (members: readonly Member[] | undefined, error?: string) => void): void
  /** Adds a wiped node, which does not run yet. Absent if running nodes join by themselves, also after their removal. */
  add?(via: Via, node: NodeId, done: (reply: ChangeReply) => void): void
  remove(via: Via, member: Member, done: (reply: ChangeReply) => void): void
  /** Makes a learner a voter. Repeated until the list shows that. Absent if the system does it by itself. */
  promote?(via: Via, member: Member, done: (reply: ChangeReply) => void): void
}

/**
 * What the tester knows of a node: `member`, `leaving`, `removed`, `wiped`, `joining`, perhaps `learner`, and
 * `member` again.
 *
 * - `leaving`: its removal was requested, and may have happened. It may exit. A confirmed removal is in doubt again while
 *   lists still name the node.
 * - `removed`: its removal is proven. It still has its data, and may run or exit.
 * - `wiped`: it does not run, and has no data.
 * - `joining`: its addition was requested, and may have happened. It is started once a list shows it. A node that joins by
 *   itself runs already.
 * - `learner`: it runs and is listed, but does not vote yet.
 */
export type MemberState = 'member' | 'leaving' | 'removed' | 'wiped' | 'joining' | 'learner'

export interface MembersControl extends MemberRequests {
  /** Kills the node and deletes its data, then calls `done`. `crash.restart` does not start it before `join`. */
  wipe(node: NodeId, done: () => void): void
  /** Like `wipe`, but the node keeps its data. Exists if `add` does not. */
  retire?(node: NodeId, done: () => void): void
  /** Lets a wiped or retired node join these members. `crash.restart` then starts it. */
  join(node: NodeId, members: readonly Member[]): void
  /** The nodes whose files are damaged until they are wiped. Absent if all damage is repaired. */
  damagedNodes?(): readonly NodeId[]
  /** Records the state of a node as an event `member`. */
  mark(node: NodeId, state: MemberState, why: string): void
  /** Records a list as an event `member-list`. */
  report(list: OddList): void
}

export function isMember(state: MemberState = 'member'): boolean {
  return state === 'member' || state === 'leaving' || state === 'learner'
}

/** Whether the node has no data of the cluster, and takes no requests. */
export function isEmpty(state: MemberState = 'member'): boolean {
  return state === 'wiped' || state === 'joining'
}
