/** One snapshot file, and a write-ahead log in segments. Any error of the disk makes the process exit. */
import assert from 'node:assert'
import { createHash } from 'node:crypto'
import fs, { type FileHandle } from 'node:fs/promises'
import type { Entry, HardState, Snapshot } from './messages.ts'
import { directory, hasBug, segmentBytes } from './settings.ts'

/** One line of a segment. It has exactly one of these fields. */
export interface LogRecord {
  readonly state?: HardState
  /** Replaces all earlier entries at or after its index. */
  readonly entry?: Entry
  /** Discards all earlier entries, because a snapshot of the leader has replaced them. */
  readonly reset?: true
}

interface Segment {
  readonly number: number
  highestIndex: number
}

const snapshotPath = `${directory}/snapshot`

export class Disk {
  state: HardState = { term: 0, vote: null }
  snapshot: Snapshot = { index: 0, term: 0, data: [] }
  /** Oldest first. The last one is open. */
  readonly #segments: Segment[] = []
  #open: { readonly segment: Segment; readonly file: FileHandle; bytes: number } | undefined

  /** Loads the state and the snapshot, and returns the entries after the snapshot. */
  async recover(): Promise<Entry[]> {
    const names = (await fs.readdir(directory)).sort()
    if (names.includes('snapshot')) {
      const snapshot = unframe<Snapshot>((await fs.readFile(snapshotPath, 'utf8')).trimEnd())
      assert(snapshot, 'the snapshot is damaged')
      this.snapshot = snapshot
    }
    const entries: Entry[] = []
    for (const name of names) if (name.endsWith('.wal')) await this.#replaySegment(name, entries)
    await this.#openSegment()
    const { index, term } = this.snapshot
    if (entries.some((entry) => entry.index === index && entry.term !== term)) {
      await this.save([{ reset: true }]) // Completes an interrupted installation.
      return []
    }
    const tail = entries.filter((entry) => entry.index > index)
    const isContiguous = tail.every((entry, at) => entry.index === index + 1 + at)
    assert(isContiguous, 'the log has a hole')
    return tail
  }

  /** Appends the records and syncs them. Begins a new segment if they fill the open one. */
  async save(records: readonly LogRecord[]): Promise<void> {
    if (records.length === 0) return
    const open = this.#open
    assert(open, 'the log is not recovered yet')
    for (const record of records) this.#note(record, open.segment)
    const text = records.map(frame).join('')
    await open.file.appendFile(text)
    open.bytes += text.length
    if (open.bytes < segmentBytes) return open.file.datasync()
    if (!hasBug('rollover-skips-sync')) await open.file.datasync()
    await open.file.close()
    await this.#openSegment()
  }

  /** Replaces the snapshot atomically, and deletes the segments that it covers. */
  async saveSnapshot(snapshot: Snapshot, { replacesLog }: { readonly replacesLog: boolean }): Promise<void> {
    await fs.writeFile(`${snapshotPath}.new`, frame(snapshot))
    await syncPath(`${snapshotPath}.new`)
    await fs.rename(`${snapshotPath}.new`, snapshotPath)
    await syncPath(directory)
    this.snapshot = snapshot
    if (replacesLog) await this.save([{ reset: true }])
    for (const { number, highestIndex } of this.#segments.slice(0, -1)) {
      if (highestIndex > snapshot.index) break
      this.#segments.shift()
      await fs.unlink(segmentPath(number))
      await syncPath(directory)
    }
  }

  async #replaySegment(name: string, entries: Entry[]): Promise<void> {
    const path = `${directory}/${name}`
    const segment = { number: Number.parseInt(name, 10), highestIndex: 0 }
    this.#segments.push(segment)
    // A torn last line was never acknowledged. No record follows it, because each start opens a new segment.
    for (const line of (await fs.readFile(path, 'utf8')).split('\n').slice(0, -1)) {
      const record = unframe<LogRecord>(line)
      assert(record, 'a record of the log is damaged')
      this.#note(record, segment)
      if (record.reset && !hasBug('reset-record-ignored')) entries.length = 0
      if (!record.entry) continue
      while ((entries.at(-1)?.index ?? 0) >= record.entry.index) entries.pop()
      entries.push(record.entry)
    }
    await syncPath(path) // A killed process may have left it unsynced.
  }

  #note({ state, entry }: LogRecord, segment: Segment): void {
    if (state) this.state = state
    if (entry) segment.highestIndex = Math.max(segment.highestIndex, entry.index)
  }

  /** Each segment begins with the state, so that older segments can be deleted. */
  async #openSegment(): Promise<void> {
    const segment = { number: (this.#segments.at(-1)?.number ?? 0) + 1, highestIndex: 0 }
    const file = await fs.open(segmentPath(segment.number), 'a')
    this.#segments.push(segment)
    this.#open = { segment, file, bytes: 0 }
    if (!hasBug('new-segment-lacks-state')) await file.appendFile(frame({ state: this.state }))
    await file.datasync()
    await syncPath(directory)
  }
}

function segmentPath(number: number): string {
  return `${directory}/${String(number).padStart(8, '0')}.wal`
}

/** A line has a checksum of eight digits, a space, and JSON. */
function frame(record: LogRecord | Snapshot): string {
  const json = JSON.stringify(record)
  return `${checksum(json)} ${json}\n`
}

function unframe<Parsed>(line: string): Parsed | undefined {
  const json = line.slice(9)
  return checksum(json) === line.slice(0, 8) ? JSON.parse(json) : undefined
}

function checksum(text: string): string {
  return createHash('sha1').update(text).digest('hex').slice(0, 8)
}

async function syncPath(path: string): Promise<void> {
  const file = await fs.open(path, 'r')
  await file.sync()
  await file.close()
}
