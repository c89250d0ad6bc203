/**
 * A graph that keeps its points in topological order. A new link moves only points between its two ends (Pearce & Kelly,
 * "A dynamic topological sort algorithm for directed acyclic graphs", 2006). Removing a link moves none.
 */
import type { Link, Point } from './graph.ts'

export class SortedGraph<L extends Link> {
  readonly order: Int32Array
  /** The number of links that were followed so far. */
  steps = 0
  readonly #places: Int32Array
  /** For each point, the links that lead `to` other points and `from` other points. */
  readonly #links: { readonly to: readonly L[][]; readonly from: readonly L[][] }
  /** For each point, the number of the last search that reached it, and the link through which it did. */
  readonly #visits: Float64Array
  readonly #through: (L | undefined)[]
  #searches = 0

  /** `order` must fit the links. Links to points outside it are left out. */
  constructor(points: number, order: readonly Point[], links: Iterable<L>) {
    this.order = Int32Array.from(order)
    this.#places = new Int32Array(points).fill(-1)
    for (const [place, point] of order.entries()) this.#places[point] = place
    const lists = () => Array.from({ length: points }, (): L[] => [])
    this.#links = { to: lists(), from: lists() }
    this.#visits = new Float64Array(points)
    this.#through = new Array(points).fill(undefined)
    for (const link of links) if (this.#placeOf(link.to) >= 0) this.add(link)
  }

  /** By how many places the order contradicts a link; 0 if it fits. */
  distance({ from, to }: Link): number {
    return Math.max(0, this.#placeOf(from) - this.#placeOf(to))
  }

  /** The other links of a cycle that this link would close, if there is one. */
  cycleWith(link: Link): readonly L[] | undefined {
    if (this.distance(link) === 0 || this.#reach(link, 'to').at(-1) !== link.from) return undefined
    const cycle: L[] = []
    for (let each = this.#through[link.from]; each !== undefined; each = this.#through[each.from]) cycle.push(each)
    return cycle
  }

  /** The link must not close a cycle. */
  add(link: L): void {
    if (this.distance(link) > 0) {
      const byPlace = (a: Point, b: Point) => this.#placeOf(a) - this.#placeOf(b)
      const moved = [...this.#reach(link, 'from').sort(byPlace), ...this.#reach(link, 'to').sort(byPlace)]
      const places = Int32Array.from(moved, (point) => this.#placeOf(point)).sort()
      for (const [index, point] of moved.entries()) {
        const place = places[index] ?? 0
        this.#places[point] = place
        this.order[place] = point
      }
    }
    this.#links.to[link.from]?.push(link)
    this.#links.from[link.to]?.push(link)
  }

  /** Does nothing if the link was removed before. */
  remove(link: L): void {
    for (const links of [this.#links.to[link.from], this.#links.from[link.to]]) {
      const index = links?.lastIndexOf(link) ?? -1
      if (index >= 0) links?.splice(index, 1)
    }
  }

  #placeOf(point: Point): number {
    return this.#places[point] ?? -1
  }

  /**
   * For a link that the order contradicts: its end `way`, and the points between its ends that can be reached from there
   * in that direction. The list stops at the other end, if that is one of them.
   */
  #reach(link: Link, way: 'to' | 'from'): Point[] {
    const [low, high] = [this.#placeOf(link.to), this.#placeOf(link.from)]
    const goal = way === 'to' ? link.from : link.to
    const search = ++this.#searches
    const found = [link[way]]
    this.#through[link[way]] = undefined
    for (const point of found) {
      for (const each of this.#links[way][point] ?? []) {
        const next = way === 'to' ? each.to : each.from
        const place = this.#placeOf(next)
        this.steps++
        if (place < low || place > high || this.#visits[next] === search) continue
        this.#visits[next] = search
        this.#through[next] = each
        found.push(next)
        if (next === goal) return found
      }
    }
    return found
  }
}
