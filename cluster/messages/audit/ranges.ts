/** A set of indexes in bounded memory. It may come to contain more than was added, but never less. */

const maxRanges = 32

export class Ranges {
  /** Ascending, and apart from each other. */
  #ranges: { from: number; to: number }[] = []

  add(from: number, to: number): void {
    const last = this.#ranges.at(-1)
    if (last !== undefined && last.from <= from && from <= last.to + 1) {
      last.to = Math.max(last.to, to)
      return
    }
    const before = this.#ranges.filter((range) => range.to + 1 < from)
    const after = this.#ranges.filter((range) => range.from > to + 1)
    const touched = this.#ranges.slice(before.length, this.#ranges.length - after.length)
    const joined = { from: Math.min(from, touched[0]?.from ?? from), to: Math.max(to, touched.at(-1)?.to ?? to) }
    this.#ranges = [...before, joined, ...after]
    const [first, second] = this.#ranges
    if (this.#ranges.length > maxRanges && first && second)
      this.#ranges.splice(0, 2, { from: first.from, to: second.to })
  }

  has(index: number): boolean {
    return this.#ranges.findLast(({ from, to }) => from <= index && index <= to) !== undefined
  }
}
