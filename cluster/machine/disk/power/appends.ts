/**
 * Follows the sizes of a node's files through its calls, to know how long each one was when it was synced. A look at the
 * file comes too late for that, as the next write follows a sync within microseconds.
 *
 * The trace does not show where `write` writes. So each one counts as an append, which makes the size an upper bound. A file
 * that is overwritten, or grows by other means, does not have that size when the node next stands still. All that was
 * concluded about such a file is then dropped. The same happens when a file gets a hole. A later `write` into the hole would
 * make the count right again, and a memory mapping could fill it unseen.
 *
 * Example: a log has 100 bytes. A write of 20 and a failed sync make the bytes 100 to 120 doubtful. After another write of 20
 * and a sync, they are lost, and the log is synced up to 140. If it has 150 bytes after a write of 10 and a kill, a power cut
 * fills the lost bytes with zeros, and may take the last 10.
 */
import { basename, dirname, join } from 'node:path'
import { statsOf } from '../node-files.ts'
import { decode, stringsIn, targetOf, writeOf } from '../tracer/calls.ts'

export interface Range {
  readonly from: number
  readonly to: number
}

/** What a power cut may take from a file. */
export interface Appended {
  /** The bytes after this size were appended since the last sync. Absent if that is not known. */
  readonly syncedSize?: number
  /** Appended bytes whose sync has failed, after which the same process has synced the file again. */
  readonly lost: readonly Range[]
}

interface Tracked {
  size: number
  /** Where `size` comes from: a certain moment, that and later calls of `write`, or a look while the node was running. */
  source: 'certain' | 'counted' | 'look'
  /** The bytes of the writes that have not returned. */
  pendingBytes: number
  syncedSize: number
  syncedMs: number
  /** Whether it has lost data since its last sync. It then has not merely grown. */
  hasShrunk: boolean
  failed: FailedSync[]
}

interface FailedSync {
  from: number
  to: number
  /** Empty if the node had only one. */
  readonly thread: string
  isRetried: boolean
}

/** Takes a whole call, with its result if it has one. */
export type CallEnd = (call: string) => void

const ignore: CallEnd = () => undefined

export class Appends {
  /** By absolute path. */
  readonly #files = new Map<string, Tracked>()
  readonly #prefix: string
  /** The directory as `strace` prints it. Most writes go to sockets, and need not be parsed. */
  readonly #hexPrefix: string
  readonly #writtenAfterMs: number

  /** `directory` is the real path of the node's directory. Linux writes data by itself after `writtenAfterMs`. */
  constructor(directory: string, writtenAfterMs: number) {
    this.#prefix = `${directory}/`
    this.#hexPrefix = Buffer.from(this.#prefix).toString('hex').replace(/../g, '\\x$&')
    this.#writtenAfterMs = writtenAfterMs
  }

  /** Takes a call as far as `strace` prints it when it begins. The calls must come from one tracer, in their order. */
  begin(call: string, thread: string): CallEnd {
    const name = call.slice(0, call.indexOf('('))
    if (name.startsWith('rename')) return this.#rename(call)
    if (name.startsWith('open')) return /\bO_(TRUNC|EXCL)\b/.test(call) ? (whole) => this.#open(whole) : ignore
    if (name === 'truncate' || name.startsWith('unlink')) return () => this.#forgetNames(stringsIn(call))
    if (/^(sendfile|splice|copy_file_range)$/.test(name)) return () => this.forget(targetOf(call)?.path ?? '')
    const path = this.#pathIn(call)
    if (path === undefined) return ignore
    if (name === 'fsync' || name === 'fdatasync') return this.#sync(path, thread)
    if (name.includes('write') && !/\bRWF_/.test(call)) return this.#write(path, call)
    if (name === 'lseek') return (whole) => this.#seek(path, resultOf(whole) ?? 0)
    if (name === 'ftruncate') return (whole) => this.#resize(path, Number(/, (\d+).* = 0/.exec(whole)?.[1]))
    return /read|dup|fcntl|mmap/.test(name) ? ignore : () => this.forget(path)
  }

  /** The file may have been changed or synced without a line. Without a path, that holds for all files. */
  forget(path?: string): void {
    if (path === undefined) this.#files.clear()
    else this.#files.delete(path)
  }

  /** The node is frozen or dead, and all its calls were read. `sizes` are those of its files, by absolute path. */
  settle(sizes: ReadonlyMap<string, number>): void {
    for (const path of this.#files.keys()) if (!sizes.has(path)) this.#files.delete(path)
    for (const [path, size] of sizes) {
      const file = this.#files.get(path)
      if (file === undefined || size < file.size || size > file.size + file.pendingBytes) this.#track(path, size)
      else Object.assign(file, { size, source: 'certain', pendingBytes: 0 })
    }
  }

  /** A sync by the next process saves the data of a failed one: see `docs/disks.md`. */
  processExited(): void {
    for (const file of this.#files.values()) file.failed = file.failed.filter(({ isRetried }) => isRetried)
  }

  /** Must be called after `settle`. The paths are relative to the directory. Afterwards, all data counts as synced. */
  losePower(): Map<string, Appended> {
    const files = Array.from(this.#files, ([path, file]): [string, Appended] => {
      const lost = file.failed.filter(({ from, to }) => from < to).map(({ from, to }) => ({ from, to }))
      const isKnown = this.#isRecent(file) && !file.hasShrunk
      return [path.slice(this.#prefix.length), { lost, ...(isKnown && { syncedSize: file.syncedSize }) }]
    })
    this.#files.clear()
    return new Map(files)
  }

  #write(path: string, call: string): CallEnd {
    const [file, write] = [this.#files.get(path), writeOf(call)]
    if (file === undefined || write === undefined || (write.offset ?? 0) > file.size) return () => this.forget(path)
    const { bytes, offset } = write
    // Data that the program writes again is safe.
    if (offset !== undefined) file.failed = file.failed.filter(({ from, to }) => offset >= to || offset + bytes <= from)
    if (offset !== undefined) dropGuesses(file)
    else if (file.source === 'certain') file.source = 'counted'
    file.pendingBytes += bytes
    return (whole) => {
      const written = resultOf(whole)
      if (written === undefined) return
      file.pendingBytes -= bytes
      if (written > 0) file.size = Math.max(file.size, (offset ?? file.size) + written)
    }
  }

  /** A sync covers the writes that had returned when it began. */
  #sync(path: string, thread: string): CallEnd {
    const present = statsOf(path)?.size
    const tracked = this.#files.get(path)
    // A look at the file gives another upper bound.
    const known =
      present !== undefined && present < (tracked?.size ?? Infinity) ? this.#track(path, present, 'look') : tracked
    if (known === undefined) return ignore
    const { size } = known
    const earlier = [...known.failed]
    return (whole) => {
      if (resultOf(whole) === -1) {
        if (known.source !== 'look' && this.#isRecent(known))
          known.failed.push({ from: known.syncedSize, to: size, thread, isRetried: false })
      } else if (resultOf(whole) === 0) {
        // A supervisor within the node may have replaced the process.
        known.failed = known.failed.filter((each) => each.isRetried || statsOf(`/proc/${each.thread}`))
        for (const each of known.failed) {
          if (earlier.includes(each)) each.isRetried = true
          else each.from = Math.max(each.from, size)
        }
        Object.assign(known, {
          syncedSize: Math.max(size, known.syncedSize),
          syncedMs: performance.now(),
          hasShrunk: false,
        })
      }
    }
  }

  #open(call: string): void {
    const path = this.#pathIn(call.slice(call.lastIndexOf(' = ')))
    if (path !== undefined) this.#track(path, 0).hasShrunk = true
  }

  #seek(path: string, position: number): void {
    if (position > (this.#files.get(path)?.size ?? 0)) this.forget(path)
  }

  /** `size` is not a number if the call has failed or has not returned. */
  #resize(path: string, size: number): void {
    const file = this.#files.get(path)
    if (file === undefined || Number.isNaN(size) || size > file.size) return this.forget(path)
    dropGuesses(file)
    file.hasShrunk ||= size < file.syncedSize
    file.size = size
    file.syncedSize = Math.min(file.syncedSize, size)
    for (const each of file.failed) each.to = Math.min(each.to, size)
  }

  /** The arguments may be relative to an unknown directory, so only a file that stays in its folder is followed. */
  #rename(call: string): CallEnd {
    const [from = '', to = ''] = stringsIn(call)
    this.#forgetNames([to])
    return (whole) => {
      if (resultOf(whole) === -1) return
      // The target is known again if another thread has synced the file under its new name.
      const names = [basename(from), basename(to)]
      const [moved, ...others] = [...this.#files].filter(([path]) => names.includes(basename(path)))
      this.#forgetNames([from, to])
      const isPlain = resultOf(whole) === 0 && dirname(from) === dirname(to) && !whole.includes('RENAME_EXCHANGE')
      if (moved && moved[1].source !== 'look' && others.length === 0 && isPlain)
        this.#files.set(join(dirname(moved[0]), basename(to)), moved[1])
    }
  }

  #forgetNames(paths: readonly string[]): void {
    const names = paths.map((path) => basename(path))
    for (const path of this.#files.keys()) {
      if (path.split('/').some((part) => names.includes(part))) this.#files.delete(path)
    }
  }

  /** All that the file has now counts as synced. */
  #track(path: string, size: number, source: Tracked['source'] = 'certain'): Tracked {
    const file = {
      size,
      source,
      pendingBytes: 0,
      syncedSize: size,
      syncedMs: performance.now(),
      hasShrunk: false,
      failed: [],
    }
    this.#files.set(path, file)
    return file
  }

  #isRecent({ syncedMs }: Tracked): boolean {
    return performance.now() - syncedMs < this.#writtenAfterMs
  }

  /** The path of the first descriptor, if it is a file of the node that still has its name. */
  #pathIn(text: string): string | undefined {
    const at = text.indexOf('<') + 1
    if (!text.startsWith(this.#hexPrefix, at)) return undefined
    const end = text.indexOf('>', at)
    return text.startsWith('>(deleted)', end) ? undefined : decode(text.slice(at, end))
  }
}

/** A call with a position can make a wrong count right again, and so hide that a `write` has replaced failed data. */
function dropGuesses(file: Tracked): void {
  if (file.source === 'counted') Object.assign(file, { source: 'look', failed: [] })
}

function resultOf(call: string): number | undefined {
  const [, result] = / = (-?\d+)/.exec(call) ?? []
  return result === undefined ? undefined : Number(result)
}
