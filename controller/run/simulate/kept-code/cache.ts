/**
 * Keeps archives of source code on this machine. They may contain secrets, so they stay outside the results, which users
 * upload and share. A run has only the hash of its archive.
 */
import { createHash, randomUUID } from 'node:crypto'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { makeDirectory } from '../../../../cluster/base/make-directory.ts'
import { userDirectory } from '../../../../cluster/base/user-directories.ts'
import { type Archive, packed, unpacked } from './archive.ts'

/** Beyond this size, the archives that were used least recently are removed. */
const cacheBytes = 200_000_000

/** Returns the hash of the archive, or `undefined` if this user has no cache that can be written. */
export function keep(archive: Archive, mostBytes = cacheBytes): string | undefined {
  const bytes = packed(archive)
  const hash = hashOf(bytes)
  try {
    makeDirectory(directory(), 0o700)
    const draft = join(directory(), randomUUID())
    fs.writeFileSync(draft, bytes, { mode: 0o600 })
    fs.renameSync(draft, fileOf(hash))
    trim(mostBytes)
    return hash
  } catch {
    return undefined
  }
}

export function isKept(hash: string | undefined): boolean {
  return bytesOf(hash) !== undefined
}

export function keptAs(hash: string | undefined): Archive | undefined {
  const bytes = bytesOf(hash)
  try {
    return bytes && unpacked(bytes)
  } catch {
    return undefined // The file is no archive.
  }
}

/** The hash comes from a run, which anyone may have written. */
function bytesOf(hash = ''): Buffer | undefined {
  if (!/^[\da-f]{64}$/.test(hash)) return undefined
  try {
    const bytes = fs.readFileSync(fileOf(hash))
    fs.utimesSync(fileOf(hash), new Date(), new Date())
    return hashOf(bytes) === hash ? bytes : undefined
  } catch {
    return undefined
  }
}

/** Another process may remove files at the same time. */
function trim(mostBytes: number): void {
  const files = fs.readdirSync(directory()).flatMap((name) => {
    const path = join(directory(), name)
    const stats = fs.statSync(path, { throwIfNoEntry: false })
    return stats ? { path, size: stats.size, usedMs: stats.mtimeMs } : []
  })
  let bytes = 0
  for (const { path, size } of files.sort((a, b) => b.usedMs - a.usedMs)) {
    bytes += size
    if (bytes > mostBytes) fs.rmSync(path, { force: true })
  }
}

/** Throws if the user has no cache. */
function directory(): string {
  const cache = userDirectory('XDG_CACHE_HOME')
  if (cache === undefined) throw new Error('the user has no home directory')
  return join(cache, 'code')
}

function fileOf(hash: string): string {
  return join(directory(), `${hash}.json.gz`)
}

function hashOf(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}
