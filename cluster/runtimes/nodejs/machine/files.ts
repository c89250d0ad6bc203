/**
 * The file system of a simulation. It shows the real files, but keeps every change in memory. So each run starts from the
 * same state, and no program changes the user's disk. All machines share it, as the nodes of a real run do.
 */
import { basename, dirname, join } from 'node:path'
import type { WriteSpace } from '../../../machine/disk/disk-faults.ts'
import { SharedFiles } from './shared-files.ts'

/** Read-only access to the real file system. It follows symbolic links. */
export interface RealFiles {
  kindOf(path: string): 'file' | 'directory' | undefined
  read(path: string): Buffer
  list(path: string): readonly string[]
}

/** A failed system call, with a code such as `ENOENT`. */
export class FileError extends Error {
  readonly code: string
  /** Set if the call has failed on an open file. Its error then names no path. */
  readonly syscall: string | undefined

  constructor(code: string, syscall?: string) {
    super(code)
    this.syscall = syscall
    this.code = code
  }
}

class Inode {
  /** Set while the entry only mirrors a real one. */
  realPath: string | undefined
  /** 0 until the entry gets a name in the simulation. */
  number = 0
  /** Its latest name, for reports. */
  path = ''
  /** The number of its names. */
  links = 0
  createdUs = 0
  accessedUs = 0
  modifiedUs = 0
  changedUs = 0
  permissions = 0o755
}

const pageBytes = 4096

export class File extends Inode {
  size = 0
  /** Called after each change of a range, while a program has mapped the file into its memory. */
  watchers: ((from: number, to: number) => void)[] | undefined
  /** All bytes after `size` are 0. */
  #bytes: Buffer = Buffer.alloc(0)
  /** The ranges of whole pages that the file has skipped when it grew, in order. They have no space on the disk yet. */
  #holes: readonly { readonly from: number; readonly to: number }[] = []

  /** Valid until the next change. */
  get content(): Buffer {
    return this.#bytes.subarray(0, this.size)
  }

  write(bytes: Uint8Array, at: number): void {
    this.resize(Math.max(this.size, at + bytes.length))
    this.#bytes.set(bytes, at)
    if (bytes.length > 0) this.removeHoles(at - (at % pageBytes), pageEnd(at + bytes.length))
    for (const watcher of this.watchers ?? []) watcher(at, at + bytes.length)
  }

  /** Where a write of so many bytes at this position would fall. */
  spaceAt(at: number, length: number): WriteSpace {
    const end = Math.min(this.size, this.#holes.find(({ to }) => to > at)?.from ?? Infinity)
    return { allocatedBytes: Math.max(0, Math.min(length, end - at)), isExtending: at + length > this.size }
  }

  resize(size: number): void {
    if (size > this.#bytes.length) {
      const larger = Buffer.alloc(Math.max(size, 2 * this.#bytes.length))
      larger.set(this.content)
      this.#bytes = larger
    } else if (size < this.size) this.#bytes.fill(0, size, this.size)
    const [from, to] = [pageEnd(this.size), pageEnd(size)]
    if (to > from) this.#holes = [...this.#holes, { from, to }]
    else this.removeHoles(to, Infinity)
    const before = this.size
    this.size = size
    if (size < before) for (const watcher of this.watchers ?? []) watcher(size, before)
  }

  removeHoles(start: number, end: number): void {
    if (this.#holes.length === 0) return
    this.#holes = this.#holes
      .flatMap(({ from, to }) => [
        { from, to: Math.min(to, start) },
        { from: Math.max(from, end), to },
      ])
      .filter(({ from, to }) => from < to)
  }
}

/** The name of a Unix socket. */
export class SocketFile extends File {}

export class Directory extends Inode {
  /** `undefined` hides a real entry that was removed. */
  readonly entries = new Map<string, Entry | undefined>()
}

export type Entry = File | Directory

/** What a name in a directory led to, if anything. */
export interface SavedName {
  readonly directory: Directory
  restore(): void
}

/** All paths are absolute and normalized. The methods throw a `FileError`. */
export class FileTree {
  readonly shared = new SharedFiles()
  /** The real files that programs have opened. */
  readonly opened = new Set<string>()
  readonly #real: RealFiles
  readonly #root = Object.assign(new Directory(), { realPath: '/' })
  #inodes = 0

  constructor(real: RealFiles) {
    this.#real = real
  }

  /** Whether this path is read from the real file system. A directory may still have simulated entries. */
  isReal(path: string): boolean {
    let entry: Entry | undefined = this.#root
    for (const name of namesIn(path)) {
      if (!(entry instanceof Directory) || !entry.entries.has(name)) break
      entry = entry.entries.get(name)
    }
    return entry?.realPath !== undefined
  }

  find(path: string): Entry | undefined {
    let entry: Entry | undefined = this.#root
    for (const name of namesIn(path)) entry = entry instanceof Directory ? this.#child(entry, name) : undefined
    return entry
  }

  get(path: string): Entry {
    const entry = this.find(path)
    if (entry !== undefined) return entry
    throw new FileError(this.get(dirname(path)) instanceof File ? 'ENOTDIR' : 'ENOENT')
  }

  /** The names in a directory, sorted. */
  list(path: string): string[] {
    const { entries, realPath } = this.#directory(path)
    const names = new Set([...entries.keys(), ...(realPath === undefined ? [] : this.#real.list(realPath))])
    return [...names].filter((name) => !entries.has(name) || entries.get(name) !== undefined).sort()
  }

  add<Added extends Entry>(path: string, entry: Added): Added {
    if (this.find(path) !== undefined) throw new FileError('EEXIST')
    this.#put(path, entry)
    return entry
  }

  /** Puts a copy of a real file at this path, unless the path exists. No time passes, and no fault hits the copy. */
  provide(path: string, source: string): void {
    if (this.find(path) !== undefined) return
    let directory = '/'
    for (const name of namesIn(dirname(path))) {
      directory = join(directory, name)
      if (this.find(directory) === undefined) this.add(directory, new Directory())
    }
    this.add(path, new File()).write(this.#real.read(source), 0)
  }

  /** Removes a file, or a directory with all its entries. */
  remove(path: string): void {
    this.get(path).links--
    const { entries, realPath } = this.#directory(dirname(path))
    if (realPath === undefined) entries.delete(basename(path))
    else entries.set(basename(path), undefined)
  }

  rename(from: string, to: string): void {
    const [entry, replaced] = [this.get(from), this.find(to)]
    if (entry === replaced) return
    if (entry instanceof Directory && entry.realPath !== undefined) throw new FileError('EXDEV')
    if (to.startsWith(`${from}/`)) throw new FileError('EINVAL')
    if (entry instanceof File && replaced instanceof Directory) throw new FileError('EISDIR')
    if (entry instanceof Directory && replaced && this.list(to).length > 0) throw new FileError('ENOTEMPTY')
    this.#put(to, entry)
    this.remove(from)
    if (replaced) replaced.links--
  }

  /** Returns `undefined` if the path has no directory. */
  save(path: string): SavedName | undefined {
    const [directory, name, entry] = [this.find(dirname(path)), basename(path), this.find(path)]
    if (!(directory instanceof Directory)) return undefined
    const restore = (): void => {
      const present = directory.entries.get(name)
      if (present) present.links--
      if (entry) entry.links++
      directory.entries.set(name, entry)
    }
    return { directory, restore }
  }

  /** Returns an independent tree with the same contents. `copyOf` also works for open files that have no name. */
  copy(): { readonly tree: FileTree; copyOf(entry: Entry): Entry } {
    const tree = new FileTree(this.#real)
    const copies = new Map<Entry, Entry>()
    const copyOf = (entry: Entry, copy = entry instanceof File ? new File() : new Directory()): Entry => {
      const known = copies.get(entry)
      if (known) return known
      copies.set(entry, copy)
      const { realPath, number, links, permissions } = entry
      if (entry instanceof File && copy instanceof File) copy.write(entry.content, 0)
      if (entry instanceof Directory && copy instanceof Directory)
        for (const [name, child] of entry.entries) copy.entries.set(name, child && copyOf(child))
      return Object.assign(copy, { realPath, number, links, permissions })
    }
    copyOf(this.#root, tree.#root)
    tree.#inodes = this.#inodes
    return { tree, copyOf }
  }

  /** Makes a real file one of the simulation, so that it can be changed. */
  adopt(entry: Entry): void {
    entry.realPath = undefined
    entry.number ||= ++this.#inodes
  }

  #put(path: string, entry: Entry): void {
    this.#directory(dirname(path)).entries.set(basename(path), entry)
    entry.links++
    entry.path = path
    this.adopt(entry)
  }

  #directory(path: string): Directory {
    const entry = this.get(path)
    if (entry instanceof File) throw new FileError('ENOTDIR')
    return entry
  }

  #child({ entries, realPath: parent }: Directory, name: string): Entry | undefined {
    if (parent === undefined || entries.has(name)) return entries.get(name)
    const realPath = join(parent, name)
    const kind = this.#real.kindOf(realPath)
    if (kind === undefined) return undefined
    const entry = Object.assign(kind === 'file' ? new File() : new Directory(), { realPath, path: realPath, links: 1 })
    if (entry instanceof File) {
      entry.write(this.#real.read(realPath), 0)
      this.opened.add(realPath)
    }
    entries.set(name, entry)
    return entry
  }
}

function pageEnd(position: number): number {
  return Math.ceil(position / pageBytes) * pageBytes
}

function namesIn(path: string): string[] {
  return path === '/' ? [] : path.slice(1).split('/')
}
