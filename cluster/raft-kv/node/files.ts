/**
 * The files of a node: the records of its log, which hold term, vote and entries, and its snapshots. A snapshot begins
 * with a record of its position and configuration, followed by one record for each chunk. It is written to a temporary file chunk by chunk,
 * so that the node serves requests meanwhile.
 */
import type { Disk, Done } from '../../interfaces/program/env.ts'
import { frame, type Parsed } from '../../machine/disk/records.ts'
import type { Entry, HardState, NodeId, Snapshot, SnapshotChunk, SnapshotHead } from '../raft/message.ts'
import { latestVersion, newerVersion, versionOfChunk } from './format.ts'

export function encodeWalRecord(record: HardState | Entry): string {
  if (!('index' in record)) return JSON.stringify([record.term, record.vote ?? null])
  return JSON.stringify([record.index, record.term, record.kind, record.payload])
}

export function decodeWalRecord(text: string): HardState | Entry {
  // Written by `encodeWalRecord` and checked by checksum.
  const row = JSON.parse(text) as [number, NodeId | null] | [number, number, Entry['kind'], string]
  if (row.length === 2) return { term: row[0], vote: row[1] ?? undefined }
  return { index: row[0], term: row[1], kind: row[2], payload: row[3] }
}

/** Encodes hard state and entries as consecutive records. A `version` above 1 is stated in a record before them. */
export function frameRecords(hardState: HardState | undefined, entries: readonly Entry[], version = 1): Uint8Array {
  const records = [...(hardState ? [hardState] : []), ...entries].map(encodeWalRecord)
  return frame(version > 1 ? [`log version ${version}`, ...records] : records)
}

/** Decodes all records of a log. Returns an error if the log has a later version, or a record that is not understood. */
export function parseWal(texts: readonly string[], file: string): Wal | Error {
  const records: (HardState | Entry)[] = []
  let version = 1
  for (const [at, text] of texts.entries()) {
    const stated = /^log version (\d+)/.exec(text)?.[1]
    if (stated !== undefined) {
      version = Math.max(version, Number(stated))
      if (version > latestVersion) return newerVersion(file, version)
      continue
    }
    if (!walRecord.test(text)) return new Error(`${file}: record ${at + 1} has an unknown format: ${text.slice(0, 40)}`)
    records.push(decodeWalRecord(text))
  }
  return { version, records }
}

interface Wal {
  readonly version: number
  readonly records: readonly (HardState | Entry)[]
}

/** The beginning of `[term, vote]` or `[index, term, kind, payload]`. */
const walRecord = /^\[\d+,(null\]|"|\d+,"(noop|command|configuration)",")/

export class SnapshotWriter {
  readonly #disk: Disk
  readonly #file: string
  #chunks: string[] = []

  /** Writes to the file `name`, whose content no longer matters. */
  constructor(disk: Disk, name: string) {
    this.#disk = disk
    this.#file = name
  }

  /** Writes and syncs a chunk. Offset 0 begins a new snapshot. The last chunk puts it in place of the file `snapshot`. */
  write(chunk: SnapshotChunk, done: (error?: Error, snapshot?: Snapshot) => void): void {
    const { offset, data, done: isLast, ...position } = chunk
    const file = this.#file
    if (offset === 0) this.#chunks = []
    this.#chunks.push(data)
    const snapshot = { ...position, chunks: this.#chunks }
    const { index, term, configuration } = position
    const head = offset === 0 ? [JSON.stringify({ version: versionOfChunk(chunk), index, term, configuration })] : []
    const steps: ((next: Done) => void)[] = [
      (next) => this.#disk.append(file, frame([...head, data]), next),
      (next) => this.#disk.sync({ file }, next),
    ]
    if (offset === 0) steps.unshift((next) => this.#disk.remove(file, next))
    if (isLast) {
      steps.push((next) => this.#disk.rename(file, 'snapshot', next))
      steps.push((next) => this.#disk.sync('directory', next))
    }
    runInOrder(steps, (error) => (error ? done(error) : done(undefined, isLast ? snapshot : undefined)))
  }
}

/** Reads the records of the file `snapshot`. It was synced before it got this name, so a crash cannot have torn it. */
export function parseSnapshot({ records, validBytes }: Parsed, bytes: number): Snapshot | Error {
  const [head, ...chunks] = records
  if (head === undefined || validBytes < bytes) return new Error('snapshot: the file is damaged')
  const { version: found = 0, payload, ...position }: Head = JSON.parse(head) // Written above and checked by checksum.
  if (found > latestVersion) return newerVersion('snapshot', found)
  if (payload !== undefined) chunks.push(payload)
  return chunks.length === 0 ? new Error('snapshot: the file is damaged') : { ...position, chunks }
}

/** Files of version 0 do not say their version. In the oldest, the first record also holds the state, as `payload`. */
interface Head extends SnapshotHead {
  readonly version?: number
  readonly payload?: string
}

/** Runs steps one after another and stops at the first error. */
export function runInOrder(steps: readonly ((next: Done) => void)[], done: Done): void {
  const run = (at: number): void => {
    const step = steps[at]
    if (!step) return done()
    step((error) => (error ? done(error) : run(at + 1)))
  }
  run(0)
}
