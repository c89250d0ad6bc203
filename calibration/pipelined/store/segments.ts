/**
 * The log on disk, as a row of segment files. Each has a header with the position before its first entry, and then one
 * line for each entry. The caller runs one change at a time, and can repeat a change that has failed.
 */
import { readdirSync, readFileSync, rmSync, truncateSync } from 'node:fs'
import { type FileHandle, open, rm } from 'node:fs/promises'
import { pathOf, syncDirectory, syncNow } from './files.ts'
import type { Entry, Position } from './messages.ts'
import { directory, hasBug } from './settings.ts'

/** Consecutive entries, and the position before them. */
export interface Batch {
  readonly previous: Position
  readonly entries: Entry[]
}

interface Segment {
  readonly firstIndex: number
  /** The offset at which the header ends, and then that of each entry. */
  readonly ends: number[]
  handle?: FileHandle | undefined
}

/** A segment with this many entries takes no further batch. */
const segmentEntries = 16
const segments: Segment[] = []

/** Reads all segments, and removes a torn record. Returns `undefined` if there is no log. */
export function recoverSegments(): Batch | undefined {
  const firstIndexes = readdirSync(directory).flatMap((name) => (name.startsWith('log-') ? Number(name.slice(4)) : []))
  let log: Batch | undefined
  for (const firstIndex of firstIndexes.sort((a, b) => a - b)) {
    const batch = recoverSegment(firstIndex)
    if (batch === undefined) continue
    log ??= { previous: batch.previous, entries: [] }
    for (const entry of batch.entries) {
      const expected = log.previous.index + log.entries.length + 1
      if (entry.index !== expected) throw new Error(`the log has entry ${entry.index} in the place of ${expected}`)
      log.entries.push(entry)
    }
  }
  return log
}

export async function writeBatch({ previous, entries }: Batch): Promise<void> {
  let tail = segments.at(-1)
  if (tail === undefined || tail.ends.length > segmentEntries) {
    if (tail !== undefined) await closeSegment(tail)
    tail = { firstIndex: previous.index + 1, ends: [] }
    await (await open(fileOf(tail), 'w')).close()
    if (hasBug('segment-without-header-fatal')) await writeRecords(tail, [previous])
    await syncDirectory()
    segments.push(tail)
  }
  await writeRecords(tail, tail.ends.length === 0 ? [previous, ...entries] : entries)
}

/** Removes the entries from `index` on. The last segment goes first, so that a crash leaves a prefix of the log. */
export async function removeSuffix(index: number): Promise<void> {
  const kept = segments.findLast(({ firstIndex }) => firstIndex < index)
  if (hasBug('truncation-leaves-gap') && kept !== undefined) await shorten(kept, index)
  for (const segment of segments.toReversed()) if (segment.firstIndex >= index) await removeSegment(segment)
  if (kept !== undefined) await shorten(kept, index)
}

/** Removes the segments that have no entry above `index`, except for the last segment. */
export async function removePrefix(index: number): Promise<void> {
  while (segments[0] && segments[1] && segments[1].firstIndex <= index + 1) await removeSegment(segments[0])
}

function fileOf({ firstIndex }: Pick<Segment, 'firstIndex'>): string {
  return pathOf(`log-${firstIndex}`)
}

function recoverSegment(firstIndex: number): Batch | undefined {
  const file = fileOf({ firstIndex })
  const text = readFileSync(file, 'utf8')
  const lines = text.split('\n').slice(0, -1)
  if (hasBug('segment-without-header-fatal') && text === '') throw new Error(`${file} has no header`)
  if (lines.length === 0 && !hasBug('empty-segment-fatal')) {
    rmSync(file)
    syncNow(directory)
    return undefined
  }
  let size = 0
  const ends = lines.map((line) => (size += Buffer.byteLength(line) + 1))
  if (!text.endsWith('\n')) truncateSync(file, size)
  // After a kill, the last records may be only in the page cache.
  if (!hasBug('recovered-log-unsynced')) syncNow(file)
  segments.push({ firstIndex, ends })
  const [header = '', ...records] = lines
  return { previous: JSON.parse(header), entries: records.map((record) => JSON.parse(record)) }
}

/** Writes at a fixed offset, so that a repetition overwrites the remains of a failed attempt. */
async function writeRecords(segment: Segment, records: readonly object[]): Promise<void> {
  const lines = records.map((record) => Buffer.from(`${JSON.stringify(record)}\n`))
  const bytes = Buffer.concat(lines)
  let size = segment.ends.at(-1) ?? 0
  segment.handle ??= await open(fileOf(segment), 'r+')
  const { bytesWritten } = await segment.handle.write(bytes, 0, bytes.length, size)
  if (hasBug('short-write-kept') && bytesWritten < bytes.length && size > 0)
    segment.ends.splice(-1, 1, size + bytesWritten)
  if (bytesWritten < bytes.length) throw new Error(`only ${bytesWritten} of ${bytes.length} bytes were written`)
  try {
    await segment.handle.datasync()
  } catch (error) {
    if (!hasBug('failed-sync-repeated')) throw error
    console.log(`cannot sync the log, trying again: ${error}`)
    await segment.handle.datasync()
  }
  if (hasBug('timed-out-write-counted-twice')) size = segment.ends.at(-1) ?? 0
  for (const line of lines) {
    size += line.length
    segment.ends.push(size)
  }
}

async function shorten(segment: Segment, index: number): Promise<void> {
  const keptRecords = index - segment.firstIndex + 1
  if (keptRecords >= segment.ends.length) return
  segment.handle ??= await open(fileOf(segment), 'r+')
  await segment.handle.truncate(segment.ends[keptRecords - 1])
  await segment.handle.sync()
  segment.ends.length = keptRecords
}

async function removeSegment(segment: Segment): Promise<void> {
  await closeSegment(segment)
  await rm(fileOf(segment), { force: true })
  await syncDirectory()
  segments.splice(segments.indexOf(segment), 1)
}

async function closeSegment(segment: Segment): Promise<void> {
  const { handle } = segment
  segment.handle = undefined
  await handle?.close()
}
