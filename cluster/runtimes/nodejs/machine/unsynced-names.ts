/**
 * The creations, renames and removals that a power cut can undo. POSIX makes such a change durable only when its directory
 * is synced. The changes reach the disk in their order, as in a journal, so a cut leaves names that once existed together.
 */
import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import type { Directory, SavedName } from './files.ts'

interface Change {
  /** For the report, such as `rename of log.new`. */
  readonly text: string
  readonly timeUs: number
  readonly names: readonly SavedName[]
}

/** ext4 commits its journal at this interval. */
const committedAfterUs = 5_000_000

export class UnsyncedNames {
  readonly #clock: Clock
  readonly #random: Random
  /** The oldest comes first. */
  #changes: Change[] = []

  constructor(clock: Clock, random: Random) {
    this.#clock = clock
    this.#random = random
  }

  /** `names` were saved before the change. */
  record(text: string, names: readonly SavedName[]): void {
    this.#commitOld()
    this.#changes.push({ text, names, timeUs: this.#clock.monotonicUs() })
  }

  synced(directory: Directory): void {
    const last = this.#changes.findLastIndex(({ names }) => names.some((name) => name.directory === directory))
    this.#changes.splice(0, last + 1)
  }

  commitAll(): void {
    this.#changes = []
  }

  /** Undoes a random number of the latest changes, and returns their texts in the order in which they were made. */
  undo(): string[] {
    this.#commitOld()
    const undone = this.#changes.slice(this.#random.below(Math.max(1, this.#changes.length)))
    for (const name of undone.flatMap(({ names }) => names).reverse()) name.restore()
    this.commitAll()
    return undone.map(({ text }) => text)
  }

  #commitOld(): void {
    const limitUs = this.#clock.monotonicUs() - committedAfterUs
    while ((this.#changes[0]?.timeUs ?? Infinity) <= limitUs) this.#changes.shift()
  }
}
