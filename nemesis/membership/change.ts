/** One occurrence of the fault `membership`: chooses nodes, and sends requests until they succeed or its time is over. */
import type { Cancel, Clock } from '../../cluster/base/clock.ts'
import { seededRandom } from '../../cluster/base/random.ts'
import type { MemberChange } from '../../cluster/interfaces/fault.ts'
import type { ChangeReply, MemberState } from '../../cluster/interfaces/members.ts'
import type { NodeId } from '../../cluster/interfaces/system.ts'
import type { Movement, Roster } from './roster.ts'

export interface ChangeOptions {
  readonly change: MemberChange
  readonly draw: number
  /** The nodes that are removed first. */
  readonly subjects: readonly NodeId[]
  readonly roster: Roster
  readonly clock: Clock
  /** The node for the next request. */
  receiver(): NodeId
  onFailure(node: NodeId): void
  /** The number of voters below which no member is removed. */
  fewestVoters(): number
  /** Whether the files of a node are damaged for good. */
  hasDamage(): boolean
}

/** Code that yields the time for which it waits, in ms. */
type Pausing<Result = void> = Generator<number, Result>

const stepMs = 10
const retryMs = 50
/** A node that is replaced keeps running with its data for up to this time. */
const lingerMs = 500
/** `remove-several` sends the next request after this time, also if the last one is still open. */
const inRowMs = 30
const unshown = 'the request succeeded, but no list of members showed the change'

export class Change {
  /** Whether it has done all that it wanted. */
  isDone = false
  /** The requests that were sent, with their latest errors. */
  readonly #errors = new Map<string, string>()
  /** The requests that need no repetition, because a response or a list has confirmed them. */
  readonly #confirmed = new Set<string>()
  /** For each request, whether a list has shown its effect. */
  readonly #isShown = new Map<string, () => boolean>()
  readonly #options: ChangeOptions
  readonly #script: Pausing
  readonly #allowPromotions: Cancel
  #cancel: Cancel = () => {}

  constructor(options: ChangeOptions) {
    this.#options = options
    this.#allowPromotions = options.change === 'add-learner' ? options.roster.deferPromotions() : () => {}
    this.#script = this.#steps()
    this.#resume()
  }

  /** Sends no further request. Those that were sent may still take effect. */
  end(): void {
    this.#cancel()
    this.#allowPromotions()
  }

  get evidence(): { readonly effect: string } | { readonly unconfirmed: string } {
    const proven = [...this.#confirmed].filter((what) => this.#isShown.get(what)?.())
    const others = [...this.#errors]
      .filter(([what]) => !proven.includes(what))
      .map(([what, error]) => `not ${what}: ${this.#confirmed.has(what) ? unshown : error}`)
    if (proven.length > 0) return { effect: [...proven, ...others].join('; ') }
    if (others.length > 0) return { unconfirmed: others.join('; ') }
    if (this.isDone) return { unconfirmed: 'there was nothing to change' }
    return {
      unconfirmed: this.#options.roster.hasListed ? 'no node could be added or removed' : 'no node listed the members',
    }
  }

  #resume(): void {
    const { done = false, value } = this.#script.next()
    this.isDone = done
    if (value !== undefined) this.#cancel = this.#options.clock.after(value * 1000, () => this.#resume())
  }

  *#steps(): Pausing {
    const { change, roster } = this.#options
    while (!roster.hasListed) yield stepMs
    const hasSpare = (): boolean => roster.in('removed', 'wiped', 'joining').length > 0
    switch (change) {
      case 'remove':
      case 'remove-leader':
        return yield* this.#mayShrink() ? this.#remove() : this.#add()
      case 'add':
      case 'add-learner':
        return yield* hasSpare() ? this.#add() : this.#replace()
      case 'replace':
        return yield* this.#replace()
      case 'remove-several':
        return yield* this.#removeSeveral()
      case 'even':
        if (this.#voters().length % 2 === 1) yield* this.#mayShrink() ? this.#remove() : this.#add()
        return
      case 'grow':
        while (hasSpare() && this.#mayGrow()) yield* this.#add()
        return
      default:
        change satisfies never
    }
  }

  *#replace(): Pausing {
    if (this.#mayShrink()) {
      yield* this.#remove()
      yield seededRandom(this.#options.draw).fork('linger').between(0, lingerMs)
    }
    yield* this.#add()
  }

  *#remove(): Pausing {
    const { receiver, roster } = this.#options
    const [node] = this.#options.change === 'remove-leader' ? [receiver()] : this.#removable()
    if (node === undefined) return
    const isNeeded = (): boolean => this.#voters().includes(node) && !roster.isStillListed(node)
    while (isNeeded()) {
      // An overlapping occurrence may have removed another node meanwhile.
      if (!this.#mayShrink()) return
      yield* this.#send(this.#watch('removed', node), (to, done) => roster.remove(to, node, done), isNeeded)
    }
    if (this.#errors.has(`removed ${node}`)) this.#confirmed.add(`removed ${node}`)
  }

  /** Asks one node to remove all others. A correct leader accepts no second change before the first has committed. */
  *#removeSeveral(): Pausing {
    const { hasDamage, receiver, roster } = this.#options
    if (hasDamage() || !this.#mayShrink()) return yield* this.#mayShrink() ? this.#remove() : this.#add()
    const to = receiver()
    for (const node of this.#removable().filter((each) => each !== to)) {
      const hasShrunk = this.#confirmed.size > 0
      if (hasShrunk && !this.#mayShrink()) return
      if (!this.#voters().includes(node)) continue
      this.#errors.set(this.#watch('removed', node), `${to} did not respond`)
      roster.remove(to, node, (reply) => this.#record(`removed ${node}`, to, reply))
      yield inRowMs
    }
  }

  *#add(): Pausing {
    const { roster, subjects } = this.#options
    while (roster.in('leaving').some((each) => roster.isStillListed(each))) yield stepMs
    const named = subjects.find((each) => roster.in('removed', 'wiped').includes(each))
    const node = roster.in('joining')[0] ?? named ?? roster.in('wiped')[0] ?? this.#shuffled(roster.in('removed'))[0]
    if (node === undefined) return
    const is = (...states: MemberState[]): boolean => roster.in(...states).includes(node)
    for (; is('removed') || roster.isStillListed(node); yield stepMs) roster.wipe(node)
    const isOutside = (): boolean => is('wiped', 'joining')
    if (roster.joinsByItself && isOutside()) {
      this.#errors.set(this.#watch('added', node), 'it has not joined yet')
      for (; isOutside(); yield stepMs) roster.letJoin(node)
    }
    while (isOutside() && !this.#confirmed.has(`added ${node}`)) {
      if (!this.#mayGrow()) return
      yield* this.#send(this.#watch('added', node), (to, done) => roster.add(to, node, done), isOutside)
    }
    if (this.#errors.has(`added ${node}`)) this.#confirmed.add(`added ${node}`)
    const awaitsPromotion = this.#options.change !== 'add-learner'
    while (is('joining') || (is('learner') && awaitsPromotion)) yield stepMs
  }

  /** Sends one request. Waits for its response, or until a list has shown that it is no longer `needed`. */
  *#send(what: string, send: (to: NodeId, done: (reply: ChangeReply) => void) => void, needed: () => boolean): Pausing {
    const to = this.#options.receiver()
    let isOpen = true
    this.#errors.getOrInsert(what, `${to} did not respond`)
    send(to, (reply) => {
      isOpen = false
      this.#record(what, to, reply)
    })
    while (isOpen && needed()) yield stepMs
    if (needed()) yield retryMs
  }

  /** Must be called before a request. Returns its name. */
  #watch(movement: Movement, node: NodeId): string {
    const what = `${movement} ${node}`
    if (!this.#isShown.has(what)) this.#isShown.set(what, this.#options.roster.watch(node, movement))
    return what
  }

  #record(what: string, to: NodeId, reply: ChangeReply): void {
    if (reply.type === 'ok') return void this.#confirmed.add(what)
    this.#errors.set(what, `${to}: ${reply.error}`)
    this.#options.onFailure(to)
  }

  /** The voters in the order in which they are removed. A removal with an unknown outcome is repeated before others. */
  #removable(): readonly NodeId[] {
    const { receiver, roster, subjects } = this.#options
    const leader = receiver()
    const order = [...roster.in('leaving'), ...this.#shuffled(roster.in('member'))].filter((node) => node !== leader)
    return [...new Set([...subjects, ...order])].filter((node) => this.#voters().includes(node))
  }

  #voters(): readonly NodeId[] {
    return this.#options.roster.in('member', 'leaving')
  }

  #mayShrink(): boolean {
    return this.#voters().length > this.#options.fewestVoters()
  }

  /** Two voters need each other, and the second is started only after a list, which needs a quorum. */
  #mayGrow(): boolean {
    return this.#voters().length > 1 || this.#options.roster.hasLearners
  }

  #shuffled(nodes: readonly NodeId[]): readonly NodeId[] {
    return seededRandom(this.#options.draw).fork('membership').shuffle(nodes)
  }
}
