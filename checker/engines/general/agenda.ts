/** The entries that the general search will return to, the one with the highest priority first. */

/** A binary heap of limited size. Further entries go on a stack and are taken first, so the search is then depth-first. */
export class Agenda<T extends { priority: number }> {
  readonly #maxPostponed: number
  readonly #stack: T[] = []
  readonly #heap: T[] = []
  /** The priorities of the heap's entries. Comparing them here saves a cache miss for each entry. */
  readonly #priorities: number[] = []

  constructor(maxPostponed: number) {
    this.#maxPostponed = maxPostponed
  }

  get postponed(): number {
    return this.#heap.length
  }

  /** Lowers the priority of the entry by `cost`, and adds it. */
  add(entry: T, cost: number): void {
    const heap = this.#heap
    const priorities = this.#priorities
    if (heap.length >= this.#maxPostponed) return void this.#stack.push(entry)
    entry.priority -= cost
    let place = heap.length
    for (let parent = (place - 1) >> 1; place > 0; parent = (place - 1) >> 1) {
      if ((priorities[parent] as number) > entry.priority) break
      heap[place] = heap[parent] as T
      priorities[place] = priorities[parent] as number
      place = parent
    }
    heap[place] = entry
    priorities[place] = entry.priority
  }

  take(): T | undefined {
    const heap = this.#heap
    const priorities = this.#priorities
    if (this.#stack.length > 0 || heap.length === 0) return this.#stack.pop()
    const best = heap[0]
    const last = heap.pop() as T
    const priority = priorities.pop() as number
    if (heap.length === 0) return best
    let place = 0
    for (let child = 1; child < heap.length; child = 2 * place + 1) {
      if (child + 1 < heap.length && (priorities[child + 1] as number) > (priorities[child] as number)) child++
      if ((priorities[child] as number) <= priority) break
      heap[place] = heap[child] as T
      priorities[place] = priorities[child] as number
      place = child
    }
    heap[place] = last
    priorities[place] = priority
    return best
  }
}
