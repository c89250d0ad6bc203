/**
 * Which writes a full disk fails on real processes. Linux fails only those that need space, but `strace` picks calls only by
 * their names and files. So a file, and a call that is often used without needing space, fail only on evidence:
 *
 * - A file is empty, is open only for appending, or was seen to need space during the fault.
 * - A write at a position, `sendfile` or `splice` was seen to need space. The last two must never have sent a file elsewhere.
 *
 * Example: a store appends to `log`, and overwrites a record in `vote`. The write to `vote` is held back, needs no space, and
 * goes on. The write to `log` fills the disk. From then on, `log` fails, and `vote` works unless it grows.
 * An overwrite in `log` would fail too. It is reported as a stray hit, after which the run blames the store for nothing.
 */
import { realpathSync, type Stats } from 'node:fs'
import { join } from 'node:path'
import { filesIn, type NodeEntry } from '../node-files.ts'
import { type FileUse, writeOf } from './calls.ts'
import { callsOf, fileWrites, type Injection, streams } from './options.ts'
import { writableFilesOf } from './proc-files.ts'
import { type HeldWrite, hasTakenSpace, isSparse, needsSpace, reservedEnd } from './space.ts'

const doubtfulCalls = [...fileWrites, ...streams]
/** In this time, the tester looks where a failed write would have written. */
const afterFailure = 'delay_exit=20000'

export class FullDisk {
  readonly #top: string
  /** The files with a write that needed no space, and those with one that did. */
  readonly #overwritten = new Set<string>()
  readonly #growing = new Set<string>()
  /** The names of the calls that have needed space, and of those that have sent a file elsewhere. */
  readonly #growingCalls = new Set<string>()
  readonly #sendingCalls = new Set<string>()
  /** The files when the present `strace` began. */
  #before = new Map<string, Stats>()

  constructor(directory: string) {
    this.#top = realpathSync(directory)
  }

  /** The calls to hold back and examine until one fills the disk. That takes long, so a file that is only overwritten is spared. */
  trap(): Pick<Injection, 'calls' | 'spares'> {
    this.#look()
    return {
      calls: [...callsOf.write, ...streams].filter((name) => !this.#sendingCalls.has(name)),
      spares: ({ name }) => this.#overwritten.has(name) && !this.#growing.has(name),
    }
  }

  /** Takes a call in the trap. `write` is absent if it could not be read. */
  examine(use: FileUse, write: HeldWrite | undefined): 'fills' | 'fits' | undefined {
    if (this.#isSending(use) || write === undefined || write.bytes === 0) return undefined
    if (!needsSpace(write)) {
      this.#overwritten.add(use.file)
      return 'fits'
    }
    this.#growing.add(use.file)
    this.#growingCalls.add(use.call.name)
    return 'fills'
  }

  /** The injection once the disk is full. */
  injection(pids: readonly number[]): Injection {
    this.#look()
    const descriptors = Map.groupBy(pids.flatMap(writableFilesOf), ({ path }) => path)
    const hasNoRoom = ({ name, stats }: NodeEntry): boolean => {
      const path = join(this.#top, name)
      const isAppendOnly = descriptors.get(path)?.every(({ isAppending }) => isAppending) ?? false
      return (stats.size === 0 || isAppendOnly) && reservedEnd(path, stats) === stats.size
    }
    return {
      calls: [...callsOf.write, ...streams, 'fallocate'].filter((name) => this.#fails(name)),
      error: 'enospc',
      delay: afterFailure,
      seen: doubtfulCalls,
      isFiltered: true,
      spares: (file) => !this.#growing.has(file.name) && !hasNoRoom(file),
    }
  }

  /** Takes a call under that injection. Returns whether calls of its name must now be treated differently. */
  learn(use: FileUse): boolean {
    const { name, text } = use.call
    const didFail = this.#fails(name)
    const { bytes = 0, offset = Infinity } = writeOf(`${name}(${text}`) ?? {}
    const before = this.#before.get(use.file)
    const isGrowing = before === undefined || offset + bytes > before.size || isSparse(before)
    if (!this.#isSending(use) && isGrowing) this.#growingCalls.add(name)
    return this.#fails(name) !== didFail
  }

  /** Returns whether another file has taken space since the present `strace` began. */
  findGrowth(): boolean {
    const grown = filesIn(this.#top).filter(({ name, stats }) => {
      const before = this.#before.get(name)
      return !this.#growing.has(name) && before !== undefined && hasTakenSpace(join(this.#top, name), before, stats)
    })
    for (const { name } of grown) this.#growing.add(name)
    return grown.length > 0
  }

  #fails(name: string): boolean {
    return !doubtfulCalls.includes(name) || (this.#growingCalls.has(name) && !this.#sendingCalls.has(name))
  }

  /** The filter also matches the source of a copy. */
  #isSending({ call, file }: FileUse): boolean {
    if (file.startsWith('/') && streams.includes(call.name)) this.#sendingCalls.add(call.name)
    return file.startsWith('/')
  }

  #look(): void {
    this.#before = new Map(filesIn(this.#top).map(({ name, stats }) => [name, stats]))
  }
}
