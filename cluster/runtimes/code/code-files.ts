/** Collects the files of a store's code, and remembers each path that it has looked at, so that a later check is cheap. */
import { createHash } from 'node:crypto'
import * as fs from 'node:fs'
import { basename, dirname, join } from 'node:path'

/** The code cannot be known. */
export class UnknownCode extends Error {}

/** A search gives up after so many names, as when a project is a whole home directory. */
const mostEntries = 100_000
/** File systems have coarse clocks, so a file that has changed this recently may change again without a new time. */
const racyMs = 50

/** Hidden folders, installed packages, caches and tests. */
const skipped =
  /^(\.|(node_modules|__pycache__|__tests__|tests?|coverage)$|test_.*\.py$)|([._]test|\.spec|\.fixture|\.d)\.\w+$/

/** A large binary is read once for each process. */
const knownHashes = new Map<string, { readonly stamp: string; readonly hash: string }>()

export class CodeFiles {
  /** The stamp of each path that was looked at, also of missing ones. */
  readonly #stamps = new Map<string, string>()
  /** By real path. */
  readonly #hashes = new Map<string, string>()
  #entries = 0

  isFile(path: string): boolean {
    return this.#look(path)?.isFile() ?? false
  }

  isDirectory(path: string): boolean {
    return this.#look(path)?.isDirectory() ?? false
  }

  /** Returns the real path, or `undefined` if that is no file or was added before. */
  add(path: string): string | undefined {
    const real = this.isFile(path) ? fs.realpathSync.native(path) : undefined
    if (real === undefined || this.#hashes.has(real)) return undefined
    const stamp = this.#stamps.get(path) ?? ''
    const known = knownHashes.get(real)
    const hash = known?.stamp === stamp ? known.hash : hashOf(real)
    knownHashes.set(real, { stamp, hash })
    this.#hashes.set(real, hash)
    return real
  }

  /** The paths below a directory with a `wanted` name, without stored runs and environments of Python. */
  below(directory: string, wanted: RegExp, outputs?: RegExp): string[] {
    const entries = this.isDirectory(directory) ? entriesOf(directory) : []
    this.#entries += entries.length
    if (this.#entries > mostEntries) throw new UnknownCode()
    const has = (name: string): boolean => entries.some((entry) => entry.name === name)
    if (has('pyvenv.cfg') || has('conda-meta') || (has('plan.json') && has('environment.json'))) return []
    return entries.flatMap((entry) => {
      const path = join(directory, entry.name)
      if (skipped.test(entry.name) || /\/results\/(runs|campaigns)$/.test(path)) return []
      if (entry.isDirectory()) return outputs?.test(entry.name) ? [] : this.below(path, wanted, outputs)
      return wanted.test(entry.name) ? path : []
    })
  }

  /** The directories from this one upwards that have one of these files, the nearest first. */
  above(directory: string, names: readonly string[]): string[] {
    const own = names.some((name) => this.isFile(join(directory, name))) ? [directory] : []
    return dirname(directory) === directory ? own : [...own, ...this.above(dirname(directory), names)]
  }

  /** Whether a new search would find the same. */
  isCurrent(): boolean {
    for (const [path, stamp] of this.#stamps) if (stampOf(statsOf(path)) !== stamp) return false
    return true
  }

  /** Depends on the names and contents of the files, but not on their directories. */
  digest(): string {
    const lines = Array.from(this.#hashes, ([path, hash]) => `${basename(path)} ${hash}`)
    return createHash('sha256').update(lines.sort().join('\n')).digest('hex')
  }

  #look(path: string): fs.Stats | undefined {
    const stats = statsOf(path)
    if (!this.#stamps.has(path)) this.#stamps.set(path, stampOf(stats))
    return stats
  }
}

/** The first bytes of a file, which tell a binary from a script. */
export function headOf(path: string): string {
  for (const piece of piecesOf(path, 256)) return piece.toString('latin1')
  return ''
}

function statsOf(path: string): fs.Stats | undefined {
  try {
    return fs.statSync(path, { throwIfNoEntry: false })
  } catch {
    return undefined // A word of a command may be too long for a name, or lead through a file.
  }
}

function entriesOf(directory: string): fs.Dirent[] {
  try {
    return fs.readdirSync(directory, { withFileTypes: true })
  } catch {
    return [] // The nodes cannot list it either.
  }
}

function stampOf(stats: fs.Stats | undefined): string {
  if (stats === undefined) return ''
  const isRacy = Math.abs(Date.now() - stats.ctimeMs) < racyMs
  return `${stats.ino} ${stats.size} ${stats.ctimeMs} ${isRacy ? performance.now() : ''}`
}

function hashOf(path: string): string {
  const hash = createHash('sha256')
  for (const piece of piecesOf(path, 65_536)) hash.update(piece)
  return hash.digest('hex')
}

function* piecesOf(path: string, size: number): Generator<Buffer> {
  const [fd, buffer] = [fs.openSync(path, 'r'), Buffer.allocUnsafe(size)]
  try {
    for (let bytes = fs.readSync(fd, buffer); bytes > 0; bytes = fs.readSync(fd, buffer))
      yield buffer.subarray(0, bytes)
  } finally {
    fs.closeSync(fd)
  }
}
