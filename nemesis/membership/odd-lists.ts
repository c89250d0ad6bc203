/**
 * Compares each member list with the earlier ones, and reports those that no request explains. It does not know whether
 * such a list is only stale; `controller/run/judge/rules/member-lists.ts` decides that. Lists must be requested one at a
 * time. It sends no requests and sets no timers, so it does not change a simulated run.
 */
import type { Clock } from '../../cluster/base/clock.ts'
import type { ChangeReply, Member, MemberList, OddList } from '../../cluster/interfaces/members.ts'
import type { NodeId } from '../../cluster/interfaces/system.ts'

/** A member that some list has shown. */
interface Known {
  readonly member: Member
  /** What the next list must show. `unchecked`: both are possible, for example because the system may reuse the id. */
  expected: 'listed' | 'absent' | 'unchecked'
  /** The last list that was as expected. */
  last: MemberList & { readonly timeUs: number }
  /** The nodes that have listed it. */
  readonly listers: Set<NodeId>
  /** Its removals that were not refused. One that has timed out may take effect at any time. */
  removals: number
  isRemovalConfirmed: boolean
  /** When the current contradiction was last reported. Absent if there is none. */
  reportedUs?: number | undefined
}

/** A contradiction that lasts is reported again after this time. */
const reportIntervalUs = 1_000_000

export class OddLists {
  readonly #clock: Clock
  readonly #report: (list: OddList) => void
  readonly #joinsByItself: boolean
  readonly #known: Known[] = []
  /** The additions of each node that are open, or whose outcome is unknown. They may take effect at any time. */
  readonly #additions = new Map<NodeId, number>()

  /** With `joinsByItself`, a removed member may return at any time. */
  constructor(clock: Clock, report: (list: OddList) => void, joinsByItself = false) {
    this.#joinsByItself = joinsByItself
    this.#clock = clock
    this.#report = report
  }

  /** Whether a contradiction was reported, and no list has corrected it yet. */
  get hasContradiction(): boolean {
    return this.#known.some(({ expected, reportedUs }) => expected !== 'unchecked' && reportedUs !== undefined)
  }

  /** Must be called before the request is sent, and the returned function with its reply. */
  removalRequested(member: Member): (reply: ChangeReply) => void {
    const known = this.#find(member)
    if (known === undefined) return () => {}
    const hasReturned = known.expected === 'absent' && known.reportedUs !== undefined
    known.removals++
    return ({ type }) => {
      if (type === 'fail') known.removals--
      if (type !== 'ok') return
      known.isRemovalConfirmed = true
      // The member had returned. If it now disappears, that does not show that those lists were stale.
      if (hasReturned) known.expected = 'unchecked'
    }
  }

  /** Must be called before the request is sent, and the returned function with its reply. */
  additionRequested(node: NodeId): (reply: ChangeReply) => void {
    const count = (change: number): void => void this.#additions.set(node, (this.#additions.get(node) ?? 0) + change)
    count(1)
    return ({ type }) => {
      if (type !== 'info') count(-1)
      if (type !== 'ok') return
      for (const known of this.#known)
        if (known.member.node === node && known.removals > 0) known.expected = 'unchecked'
    }
  }

  observe(list: MemberList): void {
    const last = { ...list, timeUs: this.#clock.monotonicUs() }
    const added = list.members.filter((member) => this.#find(member) === undefined)
    for (const known of this.#known) {
      const isListed = list.members.some((member) => this.#isSame(member, known.member))
      // Some systems give a member its final id only when it has started.
      if (!isListed && added.some(({ node }) => node === known.member.node)) known.expected = 'unchecked'
      if (isListed) known.listers.add(list.node)
      this.#compare(known, isListed, last)
    }
    for (const member of added) {
      const listers = new Set([list.node])
      this.#known.push({ member, expected: 'listed', last, listers, removals: 0, isRemovalConfirmed: false })
    }
  }

  #compare(known: Known, isListed: boolean, list: Known['last']): void {
    if (known.expected === 'unchecked') return
    if (isListed === (known.expected === 'listed')) {
      if (known.reportedUs !== undefined) this.#emit(known, 'corrected', list)
      known.reportedUs = undefined
      known.last = list
    } else if (isListed) {
      if (!this.#joinsByItself && !this.#additions.get(known.member.node)) this.#emit(known, 'returned', list)
    } else if (known.removals === 0) this.#emit(known, 'missing', list)
    // Without either of these, the list may be older than the addition of the member.
    else if (known.isRemovalConfirmed || known.listers.has(list.node))
      Object.assign(known, { expected: 'absent', last: list, reportedUs: undefined })
  }

  #emit(known: Known, finding: OddList['finding'], { timeUs, ...list }: Known['last']): void {
    if (finding !== 'corrected' && timeUs - (known.reportedUs ?? -Infinity) < reportIntervalUs) return
    known.reportedUs = timeUs
    const { timeUs: earlierUs, ...earlier } = known.last
    this.#report({ ...list, member: known.member, finding, earlier: { ...earlier, agoUs: timeUs - earlierUs } })
  }

  #find(member: Member): Known | undefined {
    return this.#known.find((known) => this.#isSame(known.member, member))
  }

  /** A system whose nodes join by themselves may exchange the ids of a node's generations until it has settled on one. */
  #isSame(a: Member, b: Member): boolean {
    return a.node === b.node && (a.id === b.id || this.#joinsByItself)
  }
}
