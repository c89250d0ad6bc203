/** Sorts the begins and ends of transactions by the dependencies between them, or finds a short cycle. */
import type { Rules } from '../spec/levels.ts'
import type { Dependency } from './dependency.ts'

/** Transaction 3 begins at point 6. Even points above those of the transactions are junctions. */
export type Point = number

/** With snapshots, transaction 3 ends at point 7. Otherwise it takes effect at a single point. */
export function endOf(transaction: number, reads: Rules['reads']): Point {
  return reads === 'snapshot' ? 2 * transaction + 1 : 2 * transaction
}

/** One point must come before another one. */
export interface Link {
  readonly from: Point
  readonly to: Point
}

export interface GraphOptions<D> {
  /** The number of transactions. */
  readonly transactions: number
  /** The number of transactions and junctions. */
  readonly size: number
  readonly dependencies: readonly D[]
  link(dependency: D): Link
}

/** How many links the search for the shortest cycle follows. It then returns the shortest one that it found. */
const maxFollowed = 2_000_000
const unsorted = -1
/** The place of a point whose predecessors are being sorted. */
const open = -2

/** The links are in typed arrays, since a long history has millions. */
export class Graph<D extends Dependency> {
  readonly #transactions: number
  readonly #dependencies: readonly D[]
  /** The links to point `p` are those from `#first[p]` up to `#first[p + 1]`. */
  readonly #first: Int32Array
  /** For each link, the points where it begins and ends. */
  readonly #from: Int32Array
  readonly #to: Int32Array
  /** For each link, the index of its dependency. Higher numbers link the begin of a transaction to its end. */
  readonly #cause: Int32Array
  /** For each point, its place in the order. */
  readonly #places: Int32Array

  constructor({ transactions, size, dependencies, link }: GraphOptions<D>) {
    this.#transactions = transactions
    this.#dependencies = dependencies
    const from = new Int32Array(dependencies.length + transactions)
    const to = new Int32Array(from.length)
    const first = new Int32Array(2 * size + 2)
    const add = (index: number, { from: begin, to: end }: Link) => {
      from[index] = begin
      to[index] = end
      first[end + 2] = (first[end + 2] ?? 0) + 1
    }
    for (const [index, dependency] of dependencies.entries()) add(index, link(dependency))
    // These links are the last ones, so that `sort` puts the two points next to each other if it can.
    for (let each = 0; each < transactions; each++)
      add(dependencies.length + each, { from: 2 * each, to: 2 * each + 1 })
    for (let point = 2; point < first.length; point++) first[point] = (first[point] ?? 0) + (first[point - 1] ?? 0)
    this.#from = new Int32Array(from.length)
    this.#to = new Int32Array(from.length)
    this.#cause = new Int32Array(from.length)
    // `first[p + 1]` is where the next link to `p` goes. In the end it is where the links to `p + 1` begin.
    for (const [index, point] of to.entries()) {
      const place = first[point + 1] ?? 0
      first[point + 1] = place + 1
      this.#from[place] = from[index] ?? 0
      this.#to[place] = point
      this.#cause[place] = index
    }
    this.#first = first
    this.#places = new Int32Array(2 * size).fill(unsorted)
  }

  /**
   * Sorts the given points and all that must come before them, by depth-first search. The given points stay in their
   * order where that is possible. If there is a cycle, returns only its points.
   */
  sort(points: readonly Point[]): { readonly order: readonly Point[]; readonly cycle: readonly Point[] } {
    const order: Point[] = []
    const path: Point[] = []
    const next = this.#first.slice()
    const places = this.#places
    for (const each of points) {
      if (places[each] === unsorted) path.push(each)
      for (let point = path.at(-1); point !== undefined; point = path.at(-1)) {
        places[point] = open
        const link = next[point] ?? 0
        if (link === this.#first[point + 1]) {
          places[point] = order.push(point) - 1
          path.pop()
          continue
        }
        next[point] = link + 1
        const before = this.#from[link] ?? 0
        if (places[before] === unsorted) path.push(before)
        else if (places[before] === open) return { order: [], cycle: path.slice(path.indexOf(before)) }
      }
    }
    return { order, cycle: [] }
  }

  /**
   * Returns the cycle with the fewest transactions through the begin of one of these, by breadth-first searches against
   * the direction of the links. Its dependencies lead from transaction to transaction.
   */
  shortestCycle(transactions: readonly number[]): readonly D[] {
    let shortest: readonly D[] = []
    let followed = 0
    /** For each point, the start of the search that was there last, and the link through which it came. */
    const visitors = new Int32Array(this.#places.length).fill(-1)
    const onward = new Int32Array(this.#places.length)
    for (const start of new Set(transactions.map((each) => 2 * each))) {
      // No cycle has fewer than two transactions.
      if (shortest.length === 2 || (followed > maxFollowed && shortest.length > 0)) break
      const longest = shortest.length === 0 ? Number.POSITIVE_INFINITY : shortest.length - 1
      let near: number[] = []
      let far: number[] = []
      const addLinksTo = (point: Point) => {
        for (let link = this.#first[point] ?? 0; link < (this.#first[point + 1] ?? 0); link++) {
          if (this.#dependencyAt(link) === undefined) near.push(link)
          else far.push(link)
        }
      }
      addLinksTo(start)
      for (let length = 1; length <= longest && far.length > 0 && visitors[start] !== start; length++) {
        near = far
        far = []
        // `near` grows meanwhile, because only dependencies between transactions make the cycle longer.
        for (const link of near) {
          const from = this.#from[link] ?? 0
          if (visitors[from] === start) continue
          visitors[from] = start
          onward[from] = link
          followed++
          addLinksTo(from)
        }
      }
      if (visitors[start] === start) shortest = this.#cycleFrom(start, onward)
    }
    return shortest
  }

  /** Follows the links around the cycle, and leaves out the junctions. */
  #cycleFrom(start: Point, onward: Int32Array): readonly D[] {
    const cycle: D[] = []
    let point = start
    let from = start >> 1
    do {
      const link = onward[point] ?? 0
      point = this.#to[link] ?? 0
      const dependency = this.#dependencyAt(link)
      if (dependency === undefined) continue
      cycle.push({ ...dependency, from, to: point >> 1 })
      from = point >> 1
    } while (point !== start)
    return cycle
  }

  /** The dependency that leads to a transaction through this link, if it is one. */
  #dependencyAt(link: number): D | undefined {
    const isTransaction = (this.#to[link] ?? 0) < 2 * this.#transactions
    return isTransaction ? this.#dependencies[this.#cause[link] ?? 0] : undefined
  }
}
