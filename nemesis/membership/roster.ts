/**
 * What the tester knows about the members of a cluster, and what follows from it for their processes. A request with an
 * unknown outcome may still commit, so only a list of members decides that a node is wiped or started. Uses callbacks,
 * never promises.
 *
 * In some systems a running node joins by itself, also right after its removal. Such a node is killed first, and wiped only
 * if a later list still lacks it. Otherwise it could lose entries that it has acknowledged as a member.
 */
import type { Cancel, Clock } from '../../cluster/base/clock.ts'
import type { ChangeReply, Member, MemberState, MembersControl, Via } from '../../cluster/interfaces/members.ts'
import type { NodeId } from '../../cluster/interfaces/system.ts'
import { OddLists } from './odd-lists.ts'

export interface RosterOptions {
  readonly nodes: readonly NodeId[]
  readonly control: MembersControl
  readonly clock: Clock
  /** Chooses the node for the next list. */
  receiver(): NodeId
  /** The receiver has failed, so another node should be tried. */
  onFailure(node: NodeId): void
  /** Starts a node, unless another fault keeps it dead. */
  start(node: NodeId): void
}

export type Movement = 'removed' | 'added'

interface Seat {
  state: MemberState
  /** The member that the node's data belongs to. Unknown before the first list, and after a wipe. */
  id: string | undefined
  /** Requests about the node that are open, or whose outcome is unknown. */
  unresolvedRequests: number
  /** Counts confirmed removals and wipes. A list that was already on its way may not show them. */
  version: number
  /** A list has shown that the removed member is gone. Its data may be deleted, and after that its successor may join by itself. */
  isGone: boolean
  isBeingWiped: boolean
  /** A node that joins by itself was killed for its wipe. */
  isRetired: boolean
  /** A response or a list has confirmed the removal of `id`. A stale list may still name the member. */
  wasRemoved: boolean
  /** Since when it is `leaving` only because lists still name it. */
  stillListedSinceUs?: number | undefined
  /** How often the lists have shown that it has left, and that it has joined. */
  shown: Readonly<Record<Movement, number>>
  /** The id before the last wipe, and since when a list has shown it as a learner again. */
  former?: { readonly id: string | undefined; sinceUs?: number } | undefined
}

const pollUs = 100_000
/** The interval while no change is expected. A request that has timed out may commit at any time. */
const slowPollUs = 500_000
/** A learner with the id of its predecessor is removed after this time. */
const staleLearnerUs = 5_000_000
/** Lists may show a removed member for this long, before it counts as a member again. */
const laggingListUs = 3_000_000
const listTimeoutMs = 1000
const changeTimeoutMs = 2000

interface Listing {
  readonly members: readonly Member[]
  /** The node that has listed them. */
  readonly receiver: NodeId
  onPromotion(reply: ChangeReply): void
}

export class Roster {
  /** Whether a list has ever shown a learner. Such a system can grow from a single voter without losing its quorum. */
  hasLearners = false
  /** Whether a list has shown the ids of the members. */
  hasListed = false
  readonly #options: RosterOptions
  readonly #seats: ReadonlyMap<NodeId, Seat>
  readonly #oddLists: OddLists
  readonly #deferrals = new Set<symbol>()
  #lastListed: readonly Member[] = []
  #isListing = false
  #waiting: (() => void)[] = []
  #isStopped = false
  #cancel: Cancel = () => {}

  constructor(options: RosterOptions) {
    this.#options = options
    this.#oddLists = new OddLists(options.clock, (list) => options.control.report(list), this.joinsByItself)
    const founder = {
      state: 'member',
      id: undefined,
      unresolvedRequests: 0,
      version: 0,
      isGone: false,
      isBeingWiped: false,
      isRetired: false,
      wasRemoved: false,
      shown: { removed: 0, added: 0 },
    } as const
    this.#seats = new Map(options.nodes.map((node) => [node, { ...founder }]))
    this.#listAfter(0)
  }

  /** Whether nodes join without a request, as soon as they run. */
  get joinsByItself(): boolean {
    return this.#options.control.add === undefined
  }

  /** Whether the last list contradicts an earlier one. */
  get hasContradiction(): boolean {
    return this.#oddLists.hasContradiction
  }

  /** The nodes that are in one of these states, in the order of the pool. */
  in(...states: readonly MemberState[]): readonly NodeId[] {
    return this.#options.nodes.filter((node) => states.includes(this.#seat(node).state))
  }

  /** Whether lists still name a node whose removal was confirmed, and may only lag. */
  isStillListed(node: NodeId): boolean {
    return this.#seat(node).stillListedSinceUs !== undefined
  }

  /** Returns a function that says whether a list has shown this change since the call. A response is no proof of it. */
  watch(node: NodeId, movement: Movement): () => boolean {
    const seat = this.#seat(node)
    const before = seat.shown[movement]
    return () => seat.shown[movement] > before
  }

  /** Requests a new list as soon as possible, and calls `done` after one has arrived. */
  refresh(done = (): void => {}): void {
    this.#waiting.push(done)
    this.#listAfter(0)
  }

  /** No learner is promoted until the result is called. */
  deferPromotions(): Cancel {
    const deferral = Symbol()
    this.#deferrals.add(deferral)
    return () => void this.#deferrals.delete(deferral)
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel()
  }

  /** Asks `receiver` to remove a member. */
  remove(receiver: NodeId, node: NodeId, done: (reply: ChangeReply) => void): void {
    const seat = this.#seat(node)
    const { id } = seat
    if (id === undefined) return done({ type: 'fail', error: `${node} never appeared in a member list` })
    this.#request(node, 'leaving', `${receiver} was asked to remove it`)
    const onReply = this.#oddLists.removalRequested({ id, node })
    this.#options.control.remove(via(receiver), { id, node }, (reply) => {
      if (this.#isStopped) return
      onReply(reply)
      if (seat.id === id && seat.state === 'leaving') {
        if (reply.type === 'ok') {
          seat.version++
          seat.wasRemoved = true
          this.#mark(node, 'removed', `${receiver} confirmed its removal`)
        } else if (reply.type === 'fail' && --seat.unresolvedRequests === 0)
          this.#mark(node, 'member', `refused: ${reply.error}`)
      }
      if (reply.type !== 'fail') this.refresh()
      done(reply)
    })
  }

  /** Asks `receiver` to add a node that is `wiped` or `joining`. */
  add(receiver: NodeId, node: NodeId, done: (reply: ChangeReply) => void): void {
    const seat = this.#seat(node)
    this.#request(node, 'joining', `${receiver} was asked to add it`)
    const onReply = this.#oddLists.additionRequested(node)
    this.#options.control.add?.(via(receiver), node, (reply) => {
      if (this.#isStopped) return
      onReply(reply)
      if (seat.state === 'joining' && reply.type === 'fail' && --seat.unresolvedRequests === 0)
        this.#mark(node, 'wiped', `refused: ${reply.error}`)
      if (reply.type !== 'fail') this.refresh()
      done(reply)
    })
  }

  /** Starts a wiped node that joins by itself. Does nothing until a list has shown that its predecessor is gone. */
  letJoin(node: NodeId): void {
    const seat = this.#seat(node)
    if (seat.state !== 'wiped' || !seat.isGone) return
    seat.isGone = false
    this.#mark(node, 'joining', 'it was started, and joins by itself')
    this.#start(node, this.#lastListed)
  }

  /** Wipes a removed node. Does nothing until a list has shown that it is gone. */
  wipe(node: NodeId): void {
    const seat = this.#seat(node)
    if (seat.state !== 'removed' || !seat.isGone || seat.isBeingWiped) return
    seat.isBeingWiped = true
    const { control } = this.#options
    const end = (changes: Partial<Seat>): void =>
      void Object.assign(seat, { isGone: false, isBeingWiped: false, version: seat.version + 1, ...changes })
    if (control.retire && !seat.isRetired) {
      return control.retire(node, () => {
        end({ isRetired: true })
        this.refresh()
      })
    }
    control.wipe(node, () => {
      end({ id: undefined, wasRemoved: false, isRetired: false, former: { id: seat.id } })
      if (this.#isStopped) return
      this.#mark(node, 'wiped', 'its data was deleted')
      this.refresh()
    })
  }

  #request(node: NodeId, state: MemberState, why: string): void {
    const seat = this.#seat(node)
    if (seat.state !== state) this.#mark(node, state, why)
    seat.unresolvedRequests++
  }

  #listAfter(us: number): void {
    if (this.#isListing || this.#isStopped) return
    this.#cancel()
    this.#cancel = this.#options.clock.after(us, () => this.#list())
  }

  #list(): void {
    const { control, nodes, onFailure } = this.#options
    const receiver = this.#options.receiver()
    const versions = nodes.map((node) => this.#seat(node).version)
    this.#isListing = true
    const waiting = this.#waiting.length
    control.list({ node: receiver, timeoutMs: listTimeoutMs }, (members) => {
      this.#isListing = false
      if (this.#isStopped) return
      if (members === undefined) {
        onFailure(receiver)
        return this.#listAfter(pollUs)
      }
      this.#oddLists.observe({ node: receiver, members })
      this.hasListed = true
      this.#lastListed = members
      this.hasLearners ||= members.some(({ isLearner }) => isLearner)
      // A follower may serve the list, and refuse promotions. Several refusals count once, so that no node is skipped.
      let hasRefused = false
      const onPromotion = ({ type }: ChangeReply): void => {
        if (type !== 'ok' && !hasRefused) onFailure(receiver)
        hasRefused ||= type !== 'ok'
      }
      for (const [at, node] of nodes.entries()) {
        const { isBeingWiped, version } = this.#seat(node)
        if (version === versions[at] && !isBeingWiped) this.#learn(node, { members, receiver, onPromotion })
      }
      for (const done of this.#waiting.splice(0, waiting)) done()
      const isBusy =
        this.#waiting.length > 0 ||
        this.in('learner').length > 0 ||
        (this.joinsByItself && this.in('joining').length > 0)
      this.#listAfter(isBusy ? pollUs : slowPollUs)
    })
  }

  /** Draws the conclusions for one node from a list. */
  #learn(node: NodeId, { members, onPromotion, receiver }: Listing): void {
    const { clock, control } = this.#options
    const seat = this.#seat(node)
    const listed = members.filter((member) => member.node === node)
    if (this.joinsByItself && this.#learnOfJoiner(node, listed, receiver)) return
    const isRunning = seat.state !== 'wiped' && seat.state !== 'joining'
    if (isRunning) seat.id ??= listed[0]?.id
    const own = listed.find(({ id }) => id === seat.id)
    const [any] = listed
    if (!isRunning) {
      if (any === undefined) return
      seat.id = any.id
      this.#saw(node, 'added')
      this.#mark(node, any.isLearner ? 'learner' : 'member', `${receiver} listed it`)
      this.#start(node, members)
    } else if (own === undefined) {
      // A member that vanishes without a request is the system's mistake, and must not cost the node its data.
      if (seat.state === 'leaving' || (seat.state !== 'removed' && seat.wasRemoved))
        this.#mark(node, 'removed', `${receiver} no longer listed it`)
      seat.isGone = seat.state === 'removed'
      if (seat.isGone) {
        this.#saw(node, 'removed')
        // A node that joins by itself may now return as a member whose removal was never requested.
        seat.wasRemoved = !this.joinsByItself
      }
      // A late request has added the node again, under a new id.
      if (any !== undefined) this.wipe(node)
    } else if (seat.state === 'removed' && seat.isGone) {
      seat.isGone = false
      this.#mark(node, 'member', `${receiver} listed it after its removal`)
    } else if (seat.state === 'removed') {
      // Either the list lags, or the removal has not happened. No refusal of a later request removes that doubt.
      this.#request(node, 'leaving', `${receiver} listed it after its removal`)
      seat.stillListedSinceUs = clock.monotonicUs()
    } else if (clock.monotonicUs() - (seat.stillListedSinceUs ?? Infinity) >= laggingListUs) {
      this.#mark(node, 'member', `${receiver} still listed it`)
    } else if (own.isLearner) {
      if (this.#deferrals.size === 0) control.promote?.(via(receiver), own, onPromotion)
    } else if (seat.state === 'learner') this.#mark(node, 'member', `${receiver} listed it as a voter`)
  }

  /** Handles what the system has done without a request. Returns false if the list shows nothing of that kind. */
  #learnOfJoiner(node: NodeId, listed: readonly Member[], receiver: NodeId): boolean {
    const seat = this.#seat(node)
    const member = listed.find(({ id }) => id === seat.id) ?? listed[0]
    if (seat.state === 'wiped') {
      seat.isGone = member === undefined
      // The system has added the node again after its death. That entry has no data, and may keep its successor out.
      if (member) this.#options.control.remove(via(receiver), member, this.#oddLists.removalRequested(member))
      return true
    }
    if (member?.isLearner && member.id === seat.id) this.#removeIfFormer(node, receiver)
    const hasNewId = seat.id !== undefined && seat.id !== member?.id
    if (member === undefined || !(seat.state === 'removed' || hasNewId)) return false
    const why = `${receiver} listed it ${hasNewId ? 'with a new id' : 'again'}`
    // Under its old id and as a voter, it has either returned, or the list does not show its removal yet.
    if (hasNewId || member.isLearner) {
      if (seat.state === 'removed' || seat.state === 'leaving') this.#saw(node, 'removed')
      seat.wasRemoved = false
    }
    Object.assign(seat, { id: member.id, isGone: false, isRetired: false })
    this.#mark(node, member.isLearner ? 'learner' : 'member', why)
    this.#start(node, this.#lastListed)
    return true
  }

  /**
   * A late request of the dead predecessor may have added it again. That learner never catches up, and may keep the new node
   * out. If the system reuses ids instead, this is an ordinary removal.
   */
  #removeIfFormer(node: NodeId, receiver: NodeId): void {
    const seat = this.#seat(node)
    const { former } = seat
    if (former === undefined || former.id !== seat.id) return
    const nowUs = this.#options.clock.monotonicUs()
    former.sinceUs ??= nowUs
    if (nowUs - former.sinceUs < staleLearnerUs) return
    former.sinceUs = nowUs
    this.remove(receiver, node, ({ type }) => {
      if (type === 'ok') seat.former = undefined
    })
  }

  #saw(node: NodeId, movement: Movement): void {
    const seat = this.#seat(node)
    seat.shown = { ...seat.shown, [movement]: seat.shown[movement] + 1 }
  }

  #start(node: NodeId, members: readonly Member[]): void {
    this.#options.control.join(node, members)
    this.#options.start(node)
  }

  #mark(node: NodeId, state: MemberState, why: string): void {
    Object.assign(this.#seat(node), { state, unresolvedRequests: 0, stillListedSinceUs: undefined })
    this.#options.control.mark(node, state, why)
  }

  #seat(node: NodeId): Seat {
    const seat = this.#seats.get(node)
    if (seat === undefined) throw new RangeError(`no node ${node}`)
    return seat
  }
}

function via(node: NodeId): Via {
  return { node, timeoutMs: changeTimeoutMs }
}
