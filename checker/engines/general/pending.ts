/** The pending operations of the general search: which ones a configuration has used, and which ones it can use. */
import type { History, Trail } from './configuration.ts'
import type { Item } from './item.ts'

/** Equal pending operations. They take effect in the order of their calls. */
interface Group {
  /** Places in `History.pending`. */
  readonly members: number[]
  /** The number of members in the selected list. */
  used: number
}

/**
 * A configuration has only a linked list of the operations that it used. `select` turns such a list into a count for each
 * group, in time proportional to its difference from the list selected before.
 */
export class Pending {
  readonly #items: readonly Item[]
  /** By place: the group, and the place of its next member. */
  readonly #places: { readonly group: Group; nextPlace: number }[] = []
  /** By the index of an operation: its place. */
  readonly #placeOf: Int32Array
  /** By the number of returns passed: how many operations are called before the next return. */
  readonly #called: Int32Array
  /** The selected list, from its first operation on. */
  readonly #path: Trail[] = []

  constructor({ pending, byReturn, size }: History) {
    this.#items = pending
    this.#placeOf = new Int32Array(size)
    const groups = new Map<number, Group>()
    pending.forEach((item, place) => {
      const group = groups.get(item.class) ?? { members: [], used: 0 }
      const previous = group.members.length === 0 ? undefined : this.#places[group.members.at(-1) ?? 0]
      if (previous !== undefined) previous.nextPlace = place
      groups.set(item.class, group)
      group.members.push(place)
      this.#places.push({ group, nextPlace: pending.length })
      this.#placeOf[item.index] = place
    })
    let called = 0
    this.#called = new Int32Array(byReturn.length)
    byReturn.forEach((due, passed) => {
      while (called < pending.length && (pending[called] as Item).call <= due.return) called++
      this.#called[passed] = called
    })
  }

  /** The number of pending operations that are called before the next return. They have the first places. */
  calledAt(passed: number): number {
    return this.#called[passed] ?? 0
  }

  select(used: Trail | undefined): void {
    const path = this.#path
    let shared = used
    while (shared !== undefined && !this.#isOnPath(shared)) shared = shared.before
    while (path.length > (shared?.length ?? 0)) this.#groupOf(path.pop() as Trail).used--
    if (used === undefined || used === shared) return
    while (path.length < used.length) path.push(used)
    for (let at: Trail | undefined = used; at !== undefined && at !== shared; at = at.before) {
      path[at.length - 1] = at
      this.#groupOf(at).used++
    }
  }

  /** Whether the selected list contains all these operations. */
  includes(used: Trail | undefined): boolean {
    for (let at = used; at !== undefined && !this.#isOnPath(at); at = at.before) {
      const { members, used: count } = this.#groupOf(at)
      if (count < members.length && (members[count] as number) <= (this.#placeOf[at.item.index] ?? 0)) return false
    }
    return true
  }

  /**
   * The first unused operation in the group of the operation at `place`, if it is called. So that each group is offered
   * once, only its latest called member stands for it.
   */
  offerAt(place: number, called: number): Item | undefined {
    const at = this.#places[place]
    if (at === undefined || at.nextPlace < called) return undefined
    const { members, used } = at.group
    const first = used < members.length ? (members[used] as number) : called
    return first < called ? this.#items[first] : undefined
  }

  #isOnPath(used: Trail): boolean {
    return used.length <= this.#path.length && this.#path[used.length - 1] === used
  }

  #groupOf({ item }: Trail): Group {
    const at = this.#places[this.#placeOf[item.index] ?? 0]
    if (at === undefined) throw new RangeError(`operation ${item.index} is not pending`)
    return at.group
  }
}
