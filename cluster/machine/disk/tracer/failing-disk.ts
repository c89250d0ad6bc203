/**
 * Which calls fail on real processes while the whole disk fails.
 *
 * No single `strace` can fail them all. Without its filter of paths, a failing `read` or `write` would also hit sockets. But
 * the filter misses `msync`, which names no file, files that are created later, and unusual spellings of a path. So the two
 * kinds of `strace` take turns, and each is replaced when it may have let a call succeed. Under the one without a filter,
 * `write` reaches the page cache and the sync fails, as on a failing device of Linux.
 */
import { failingCalls } from '../../../interfaces/disk.ts'
import { entriesIn, statsOf } from '../node-files.ts'
import type { FileUse } from './calls.ts'
import { callsOf, type Injection, otherChanges, socketCalls, streams } from './options.ts'
import { mapsFileIn } from './proc-files.ts'

const allCalls = [...failingCalls.eio.flatMap((kind) => callsOf[kind]), ...streams, ...otherChanges]
/** Programs also read their own code. */
const filteredCalls = [...socketCalls, ...callsOf.read]

export class FailingDisk {
  readonly #directory: string
  /** `undefined` before the first turn. */
  #isFiltered: boolean | undefined
  /** Whether the present `strace` has no filter, and has seen a call on a file of the node that it does not fail. */
  #hasMissed = false
  /** See `#folderTimes`. From the beginning of the present `strace`. */
  #times = ''

  constructor(directory: string) {
    this.#directory = directory
  }

  injection(pids: readonly number[]): Injection {
    this.#isFiltered ??= !mapsFileIn(this.#directory, pids)
    this.#hasMissed = false
    this.#times = this.#folderTimes()
    if (this.#isFiltered) return { calls: allCalls, error: 'eio', isFiltered: true }
    const calls = allCalls.filter((name) => !filteredCalls.includes(name))
    return { calls, error: 'eio', seen: filteredCalls, isFiltered: false }
  }

  /** Takes each call that begins. */
  see({ call, file }: FileUse): void {
    this.#hasMissed ||= filteredCalls.includes(call.name) && !file.startsWith('/')
  }

  /** Returns whether the turn of the present `strace` is over. */
  endTurn(pids: readonly number[]): boolean {
    const isOver = this.#isFiltered
      ? this.#folderTimes() !== this.#times || mapsFileIn(this.#directory, pids)
      : this.#hasMissed
    if (isOver) this.#isFiltered = !this.#isFiltered
    return isOver
  }

  /** Changes when a file is created, renamed or removed. */
  #folderTimes(): string {
    const folders = entriesIn(this.#directory).filter(({ stats }) => stats.isDirectory())
    return [statsOf(this.#directory), ...folders.map(({ stats }) => stats)].map((stats) => stats?.mtimeMs).join()
  }
}
