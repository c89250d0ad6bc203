/**
 * Makes the files that nodes and commands have written fit to be shared. It masks secrets in them, and removes sockets and
 * FIFOs, which archivers refuse or wait for. Symbolic links are never followed.
 */

import { spawn } from 'node:child_process'
import {
  chmodSync,
  copyFileSync,
  lstatSync,
  readdirSync,
  readlinkSync,
  readSync,
  renameSync,
  rmSync,
  type Stats,
  writeSync,
} from 'node:fs'
import { basename, isAbsolute, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { openedFile } from '../../cluster/base/open-file.ts'
import { knownSecrets, maskedBytes, watchSecrets } from '../../cluster/base/secrets.ts'
import { reasonOf } from './disk.ts'

const chunkBytes = 4 << 20
/** Chunks overlap by this much, so that each secret lies within one of them. */
const overlapBytes = 64 << 10

/** Cleans `logs/` and `nodes/` of a run whose nodes have stopped. Returns a sentence for each file that it could not clean. */
export function cleanRun(dir: string): string[] {
  return [...cleanDirectory(join(dir, 'logs')), ...cleanDirectory(join(dir, 'nodes'))]
}

/** Nodes may still append to the files. */
export function cleanDirectory(path: string): string[] {
  try {
    const found = lstatSync(path)
    if (found.isDirectory()) return readdirSync(path).flatMap((name) => cleanDirectory(join(path, name)))
    if (found.isFile()) maskFile(path, found)
    else if (!found.isSymbolicLink() || isProjectFile(path)) rmSync(path)
    return []
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return []
    return [`${path} may still contain secrets or sockets: ${reasonOf(error)}`]
  }
}

/**
 * Starts a process that cleans the run if this one dies. Returns a function that dismisses it. A shell does the waiting, as
 * it needs little memory.
 */
export function cleanAfterDeath(dir: string): () => void {
  const cleaner = fileURLToPath(new URL('./cleaner.ts', import.meta.url))
  // Each line has all secrets so far, and an empty one dismisses it. The nodes die with the tester, and are gone after the pause.
  const script = 'while read -r line; do [ "$line" ] || exit; FAULTLINE_SECRETS=$line; done; sleep 0.5; exec "$@"'
  const child = spawn('/bin/sh', ['-c', script, 'faultline-cleaner', process.execPath, cleaner, dir], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    env: { ...process.env, FAULTLINE_SECRETS: JSON.stringify(knownSecrets()) },
  })
  for (const source of [child, child.stdin]) source.on('error', () => undefined) // The tester usually cleans the run itself.
  child.unref()
  const unwatch = watchSecrets(() => child.stdin.write(`${JSON.stringify(knownSecrets())}\n`))
  return () => {
    unwatch()
    child.stdin.end('\n')
  }
}

/** Whether a link has the form of those to the project's files, such as `.env`. An archiver would store their content. */
function isProjectFile(link: string): boolean {
  const target = readlinkSync(link)
  return isAbsolute(target) && basename(target) === basename(link)
}

/** Without known secrets, only logs and small files are searched for passwords in URLs. */
function maskFile(path: string, { mode, nlink, size }: Stats): void {
  if (size > chunkBytes && knownSecrets().length === 0 && !path.endsWith('.log')) return
  let isOwnCopy = nlink === 1
  const buffer = Buffer.allocUnsafe(Math.min(size, chunkBytes + overlapBytes))
  for (let at = 0; at < size; at += chunkBytes) {
    const read = buffer.subarray(
      0,
      withFile(path, 'r', (file) => readSync(file, buffer, 0, buffer.length, at)),
    )
    const clean = maskedBytes(read)
    if (clean.equals(read)) continue
    if (!isOwnCopy) {
      // The file's other name may be outside of the run.
      copyFileSync(path, `${path}.masked`)
      renameSync(`${path}.masked`, path)
      isOwnCopy = true
    }
    chmodSync(path, mode | 0o200)
    withFile(path, 'r+', (file) => writeSync(file, clean, 0, clean.length, at))
    chmodSync(path, mode)
  }
}

function withFile(path: string, flags: string, use: (file: number) => number): number {
  using file = openedFile(path, flags)
  return use(file.fd)
}
