/**
 * Finds the writes that are also syncs, because their descriptor was opened with `O_SYNC` or `O_DSYNC`. It may err only
 * towards a sync.
 *
 * The trace has the number and the path of a descriptor, but not its process. So descriptors are told apart by their number
 * and the last component of their path. Once a file was opened with such a flag, each write to it counts as a sync, unless
 * its descriptor is known to lack the flag.
 *
 * Example: a program opens `log` with `O_DSYNC` as descriptor 3, closes it, and opens it again as 3 without the flag. The
 * second `open` could also be that of another process. So `/proc` is asked whether any process still has the first one.
 */
import { basename } from 'node:path'
import { type Descriptor, descriptorsIn, stringsIn, targetOf } from '../tracer/calls.ts'
import type { OpenFile } from '../tracer/proc-files.ts'
import type { CallEnd } from './appends.ts'
import { hasSynchronousDescriptor } from './open-files.ts'

interface Opening {
  readonly isSynchronous: boolean
  readonly thread: string
}

interface KnownFile {
  wasSynchronous: boolean
  /** Whether a descriptor without the flag has written since the last `fsync`. Linux would not sync those bytes. */
  hasPlainWrites: boolean
  /** The latest opening of each descriptor. */
  readonly openings: Map<number, Opening>
}

/** Bounds the memory. Above it, the files that never had the flag are forgotten. */
const maxNames = 10_000

/** `\x2f` begins an absolute path. */
const changeOfFile = /^(p?write|sendfile|splice|copy_file_range|ftruncate|fallocate|f(data)?sync).*<\\x2f/

const ignore: CallEnd = () => undefined

export class Descriptors {
  /** By the last component of the path. */
  readonly #files = new Map<string, KnownFile>()
  readonly #onSync: (path: string) => void
  #hasSynchronous = false

  /** `onSync` gets the path of a file that may have been synced until now. */
  constructor(onSync: (path: string, file: Pick<KnownFile, 'hasPlainWrites'>) => void) {
    this.#onSync = (path) => onSync(path, this.#fileOf(path))
  }

  /** Whether the node has ever opened a file with one of the flags. */
  get hasSynchronous(): boolean {
    return this.#hasSynchronous
  }

  /** Takes a call as far as `strace` prints it when it begins. */
  begin(call: string, thread: string): CallEnd {
    if (call.startsWith('open')) {
      const isSynchronous = /\bO_D?SYNC\b/.test(call)
      return call.includes('O_RDONLY') ? ignore : (whole) => this.#returned(whole, { isSynchronous, thread })
    }
    if (/^(dup\d?\(|fcntl\w*\(.*F_DUPFD)/.test(call)) {
      const isSynchronous = this.#isSynchronous(descriptorsIn(call)[0])
      return (whole) => this.#returned(whole, { isSynchronous, thread })
    }
    // Another thread can write under the new name before the call has returned.
    if (/^(rename|link)/.test(call)) this.#renamed(call)
    // Most writes go to sockets, and need not be parsed.
    if (!changeOfFile.test(call)) return ignore
    const target = targetOf(call)
    if (target === undefined) return ignore
    const isSync = /^f(data)?sync/.test(call)
    if (isSync || !this.#isSynchronous(target)) {
      const file = this.#files.get(basename(target.path))
      if (file) file.hasPlainWrites = !isSync
      return ignore
    }
    const path = target.isDeleted ? `${target.path} (deleted)` : target.path
    return (whole) => (whole.includes(' = -1 ') ? undefined : this.#onSync(path))
  }

  /** Takes a descriptor that a process has now. The trace may have missed its `open`, and so its writes. */
  found(file: OpenFile): void {
    const opening = this.#files.get(basename(file.path))?.openings.get(file.fd)
    if (opening?.isSynchronous === file.isSynchronous) return
    if (file.isSynchronous) this.#onSync(file.path)
    this.#opened(file, { isSynchronous: file.isSynchronous, thread: 'unknown' })
  }

  #isSynchronous(descriptor: Descriptor | undefined): boolean {
    if (descriptor === undefined) return false
    const file = this.#files.get(basename(descriptor.path))
    return file?.wasSynchronous === true && file.openings.get(descriptor.fd)?.isSynchronous !== false
  }

  #returned(call: string, opening: Opening): void {
    const [result] = descriptorsIn(/ = \d.*/.exec(call)?.[0] ?? '')
    if (result?.path.startsWith('/')) this.#opened(result, opening)
  }

  #opened({ fd, path }: Descriptor | OpenFile, opening: Opening): void {
    const file = this.#fileOf(path)
    const earlier = file.openings.get(fd)
    if (earlier?.isSynchronous && !opening.isSynchronous) {
      if (hasSynchronousDescriptor(fd, path)) return
      // Another process may have written and closed since this line was printed.
      if (earlier.thread !== opening.thread) this.#onSync(path)
    }
    file.openings.set(fd, opening)
    file.wasSynchronous ||= opening.isSynchronous
    this.#hasSynchronous ||= opening.isSynchronous
  }

  #renamed(call: string): void {
    const [from, to] = stringsIn(call)
    if (from === undefined || to === undefined) return
    this.#share(from, to)
    if (call.includes('RENAME_EXCHANGE')) this.#share(to, from)
  }

  #share(from: string, to: string): void {
    const source = this.#files.get(basename(from))
    if (source === undefined) return
    const target = this.#fileOf(to)
    target.wasSynchronous ||= source.wasSynchronous
    target.hasPlainWrites ||= source.hasPlainWrites
    for (const [fd, opening] of source.openings) {
      if (!target.openings.get(fd)?.isSynchronous) target.openings.set(fd, opening)
    }
  }

  #fileOf(path: string): KnownFile {
    if (this.#files.size === maxNames) {
      for (const [name, { wasSynchronous }] of this.#files) if (!wasSynchronous) this.#files.delete(name)
    }
    return this.#files.getOrInsertComputed(basename(path), () => ({
      wasSynchronous: false,
      hasPlainWrites: false,
      openings: new Map(),
    }))
  }
}
