/** Hashes files of a store's code, and remembers each path that it has looked at, so that a later check is cheap. */
import { createHash } from 'node:crypto'
import * as fs from 'node:fs'
import { basename, dirname } from 'node:path'
import { type FileFacts, listProjectFiles, statsOf } from '../../definitions/project/files/list-files.ts'

export const scripts = /\.([cm]?[jt]sx?|py|rb|php|p[lm]|lua|clj[cs]?|exs?)$/
export const compiledSources = /\.(go|rs|[ch](c|pp)?|zig|java|kts?|scala|cs|[eh]rl|hs)$/
export const compiled = /\.(jar|class|wasm|node|dll|so(\.[\d.]+)?)$/
export const configuration = /\.(ya?ml|toml|conf|cfg|ini|properties)$|(^|\.)env(\.|$)|(conf|setting).*\.json$/

/** File systems have coarse clocks, so a file that has changed this recently may change again without a new time. */
const racyMs = 50

/** A large binary is read once for each process. */
const knownHashes = new Map<string, { readonly stamp: string; readonly hash: string }>()

export class CodeFiles {
  /** The stamp of each path that was looked at, also of missing ones. */
  readonly #stamps = new Map<string, string>()
  /** By real path. */
  readonly hashes = new Map<string, string>()

  isFile(path: string): boolean {
    return this.#look(path)?.isFile() ?? false
  }

  isDirectory(path: string): boolean {
    return this.#look(path)?.isDirectory() ?? false
  }

  add(path: string): void {
    if (this.isFile(path)) this.hashes.set(fs.realpathSync.native(path), hashOf(path, this.#stamps.get(path) ?? ''))
  }

  /** The paths below a directory with a `wanted` name. */
  below(directory: string, wanted: RegExp): string[] {
    const paths = this.isDirectory(directory) ? [...listProjectFiles(directory).keys()] : []
    return paths.filter((path) => wanted.test(path) && this.isDirectory(dirname(path)))
  }

  /** Whether a new search would find the same. */
  isCurrent(): boolean {
    for (const [path, stamp] of this.#stamps) if (stampOf(statsOf(path)) !== stamp) return false
    return true
  }

  #look(path: string): fs.Stats | undefined {
    const stats = statsOf(path)
    if (!this.#stamps.has(path)) this.#stamps.set(path, stampOf(stats))
    return stats
  }
}

export function isSource(path: string): boolean {
  return scripts.test(path) || compiledSources.test(path)
}

/** Depends on the names and contents of the files, but not on their directories, nor on the name of `unnamed`. */
export function digestOf(hashes: ReadonlyMap<string, string>, unnamed?: string): string {
  const lines = Array.from(hashes, ([path, hash]) => `${path === unnamed ? '' : basename(path)} ${hash}`)
  return createHash('sha256').update(lines.sort().join('\n')).digest('hex')
}

/** The first bytes of a file, which tell a binary from a script. */
export function headOf(path: string, bytes = 256): string {
  for (const piece of piecesOf(path, bytes)) return piece.toString('latin1')
  return ''
}

export function stampOf(stats: FileFacts | undefined): string {
  if (stats === undefined) return ''
  const isRacy = Math.abs(Date.now() - stats.ctimeMs) < racyMs
  return `${stats.ino} ${stats.size} ${stats.ctimeMs} ${isRacy ? performance.now() : ''}`
}

export function hashOf(path: string, stamp: string): string {
  const known = knownHashes.get(path)
  if (known?.stamp === stamp) return known.hash
  const sum = createHash('sha256')
  for (const piece of piecesOf(path, 65_536)) sum.update(piece)
  const hash = sum.digest('hex')
  knownHashes.set(path, { stamp, hash })
  return hash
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
