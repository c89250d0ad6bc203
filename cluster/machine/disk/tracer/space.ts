/** Finds out whether a write to a real file needs space on the disk. */

import { readSync, type Stats, statfsSync, statSync } from 'node:fs'
import { openedFile } from '../../../base/open-file.ts'
import { type Call, descriptorsIn, writeOf } from './calls.ts'
import { type OpenFile, openFileOf } from './proc-files.ts'
import { unlessGone } from './threads.ts'

/** A write that `strace` holds back. */
export interface HeldWrite {
  readonly thread: string
  readonly file: OpenFile
  /** Leads to the file, also after a rename. */
  readonly path: string
  readonly offset: number
  /** Absent for `sendfile` and `splice`, whose lengths are not known before they return. */
  readonly bytes?: number
}

/** XFS reserves space behind each growing file by itself, which no program can rely on. */
const xfs = 0x58465342
const sectorBytes = 512

/** Returns `undefined` if the thread is gone, or its line is incomplete. */
export function heldWriteOf({ name, text }: Call, thread: string): HeldWrite | undefined {
  const write = writeOf(`${name}(${text}`) ?? copyOf({ name, text }, thread)
  const file = write && openFileOf(Number(thread), write.fd)
  const path = `/proc/${thread}/fd/${write?.fd}`
  const size = file && sizeOf(path)
  if (write === undefined || file === undefined || size === undefined) return undefined
  return { ...write, thread, file, path, offset: file.isAppending ? size : (write.offset ?? file.position) }
}

/** Whether the write extends its file beyond any reserved space, or fills a hole. */
export function needsSpace({ bytes = 1, offset, path }: HeldWrite): boolean {
  const stats = unlessGone(() => statSync(path))
  if (stats === undefined || bytes === 0) return false
  if (offset + bytes > stats.size) return offset + bytes > reservedEnd(path, stats)
  if (!isSparse(stats)) return false
  // Node.js cannot ask where the holes are, but they read as zeros.
  for (let at = offset - (offset % stats.blksize); at < offset + bytes; at += stats.blksize) {
    if (hasOnlyZeros(path, { at, bytes: stats.blksize })) return true
  }
  return false
}

/** Whether the write certainly needs no space. Its thread may be gone by now, and its length may be unknown. */
export function isInAllocatedSpace(write: HeldWrite): boolean {
  return Boolean(write.bytes) && !needsSpace(write) && sizeOf(write.path) !== undefined
}

/** Whether the writes between two looks at a file needed space. A file that has only reserved more space does not count. */
export function hasTakenSpace(path: string, before: Stats, now: Stats): boolean {
  if (now.ino !== before.ino) return false
  if (now.size <= before.size) return isSparse(before) && now.blocks > before.blocks
  const end = { at: Math.max(0, now.size - sectorBytes), bytes: sectorBytes }
  return reservedEnd(path, now) === now.size && !hasOnlyZeros(path, end)
}

/** The size of a file, or more after `fallocate` with `FALLOC_FL_KEEP_SIZE`. */
export function reservedEnd(path: string, { blksize, blocks, size }: Stats): number {
  const allocatedBytes = blocks * sectorBytes
  // The count includes the rest of the last block, and the blocks that say where the data is.
  const overheadBytes = size === 0 ? 0 : 2 * blksize + size / 100
  const isReserved = allocatedBytes > size + overheadBytes && unlessGone(() => statfsSync(path).type) !== xfs
  return isReserved ? allocatedBytes : size
}

export function sizeOf(path: string): number | undefined {
  return unlessGone(() => statSync(path).size)
}

export function isSparse({ blocks, size }: Stats): boolean {
  return blocks * sectorBytes < size
}

function hasOnlyZeros(path: string, { at, bytes }: { readonly at: number; readonly bytes: number }): boolean {
  using file = unlessGone(() => openedFile(path))
  if (file === undefined) return false
  const content = Buffer.alloc(bytes)
  readSync(file.fd, content, 0, bytes, at)
  return content.every((byte) => byte === 0)
}

/** Reads `sendfile(TARGET, …` and `copy_file_range(SOURCE, OFFSET, TARGET, OFFSET, COUNT`. `splice` has the second form. */
function copyOf(
  { name, text }: Pick<Call, 'name' | 'text'>,
  thread: string,
): { readonly fd: number; readonly offset?: number; readonly bytes?: number } | undefined {
  const [source, target] = descriptorsIn(text)
  if (source === undefined || target === undefined) return undefined
  if (name === 'sendfile') return { fd: source.fd }
  const [, from, , to, count] = text.split(', ').map((word) => Number.parseInt(word.replace('[', ''), 10))
  const place = { fd: target.fd, ...(to !== undefined && !Number.isNaN(to) && { offset: to }) }
  if (name === 'splice') return place
  const start = Number.isNaN(from) ? openFileOf(Number(thread), source.fd)?.position : from
  const leftBytes = (sizeOf(`/proc/${thread}/fd/${source.fd}`) ?? 0) - (start ?? 0)
  return { ...place, bytes: Math.max(0, Math.min(count ?? 0, leftBytes)) }
}
