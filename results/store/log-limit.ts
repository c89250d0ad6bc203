/**
 * Limits the logs of a run. A long log keeps its beginning, which shows how the node started, and its end, which shows
 * a crash. Nodes write to their logs directly, so that a busy tester never blocks them. While they run, the middle of a
 * long log therefore becomes a hole in the file, which cannot lose a concurrent write. Afterwards it is cut out.
 */

import { appendFileSync, lstatSync, readdirSync, readSync, truncateSync } from 'node:fs'
import { basename, join } from 'node:path'
import { execa } from '../../cluster/base/lazy-packages.ts'
import { openedFile } from '../../cluster/base/open-file.ts'
import { maskedBytes } from '../../cluster/base/secrets.ts'
import { orphanGuard } from '../../cluster/machine/processes/children.ts'
import { reasonOf } from './disk.ts'

export interface LogLimit {
  readonly headBytes: number
  readonly tailBytes: number
}

interface LongLog {
  readonly path: string
  readonly bytes: number
}

const logLimit: LogLimit = { headBytes: 20e6, tailBytes: 80e6 }
/** This much is read beyond each cut, because a secret that is cut in two would not be masked. */
const marginBytes = 64 << 10
const pollMs = 250

/**
 * Frees the disk space of the middle of each long log in `dir`, until the returned function is called. If `fallocate`
 * is missing or the file system has no holes, only `cutLogs` frees it.
 */
export function limitLogs(dir: string, limit = logLimit): () => Promise<void> {
  const lastBytes = new Map<string, number>()
  let freeing: Promise<unknown> | undefined
  const free = ({ path, bytes }: LongLog): Promise<unknown> => {
    lastBytes.set(path, bytes)
    const offset = limit.headBytes + marginBytes
    const length = bytes - limit.tailBytes - marginBytes - offset
    const [file = '', ...args] = [...orphanGuard(), 'fallocate', '-p', '-o', `${offset}`, '-l', `${length}`, path]
    return execa(file, args, { reject: false, stdio: 'ignore' })
  }
  const timer = setInterval(() => {
    if (freeing !== undefined) return
    const grown = longLogs(dir, limit).filter(({ path, bytes }) => bytes !== lastBytes.get(path))
    freeing = Promise.all(grown.map(free)).finally(() => {
      freeing = undefined
    })
  }, pollMs).unref()
  return async () => {
    clearInterval(timer)
    await freeing
  }
}

/** A note for each log that exceeds the limit and has not been cut yet. */
export function longLogNotes(dir: string, limit = logLimit): string[] {
  return longLogs(dir, limit).map((log) => noteOf(log, limit))
}

/** Cuts out the middle of each long log, and returns a note for each. No process may still write to them. */
export function cutLogs(dir: string, limit = logLimit): string[] {
  return longLogs(dir, limit).map((log) => {
    try {
      cut(log, limit)
      return noteOf(log, limit)
    } catch (error) {
      return `${log.path} grew to ${megabytes(log.bytes)}, and could not be shortened: ${reasonOf(error)}`
    }
  })
}

/** Leaves out links, which could lead outside of the run, and treats a directory that cannot be read as empty. */
function longLogs(dir: string, { headBytes, tailBytes }: LogLimit): LongLog[] {
  try {
    return readdirSync(dir).flatMap((name) => {
      const path = join(dir, name)
      const found = name.endsWith('.log') ? lstatSync(path, { throwIfNoEntry: false }) : undefined
      const bytes = found?.isFile() ? found.size : 0
      return bytes > headBytes + tailBytes + 2 * marginBytes ? [{ path, bytes }] : []
    })
  } catch {
    return []
  }
}

/** Changes the file in place and truncates it first, so that this also works on a full disk. */
function cut({ path, bytes }: LongLog, { headBytes, tailBytes }: LogLimit): void {
  const [headEnd, tailStart] = [headBytes, bytes - tailBytes]
  const keptBytes = Math.max(0, headEnd - marginBytes)
  const beforeCut = maskedRange(path, keptBytes, headEnd + marginBytes).subarray(0, headEnd - keptBytes)
  const afterCut = maskedRange(path, tailStart - marginBytes, bytes).subarray(marginBytes)
  truncateSync(path, keptBytes)
  appendFileSync(path, beforeCut)
  appendFileSync(path, `\nfaultline: ${megabytes(tailStart - headEnd)} of this log were left out here\n`)
  appendFileSync(path, afterCut)
}

function maskedRange(path: string, start: number, end: number): Buffer {
  const buffer = Buffer.alloc(end - start)
  using file = openedFile(path)
  readSync(file.fd, buffer, 0, buffer.length, start)
  // `cleanRun` masks all that does not touch a cut.
  maskedBytes(buffer.subarray(0, 2 * marginBytes)).copy(buffer)
  return buffer
}

function noteOf({ path, bytes }: LongLog, { headBytes, tailBytes }: LogLimit): string {
  const kept = `its first ${megabytes(headBytes)} and its last ${megabytes(tailBytes)}`
  return `the log ${basename(path)} grew to ${megabytes(bytes)}, so only ${kept} were kept`
}

function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toLocaleString('en-US', { maximumFractionDigits: 1 })} MB`
}
