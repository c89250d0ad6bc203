/**
 * A node's data on disk: a snapshot and a write-ahead log. A new snapshot is written to a temporary file, chunk by chunk
 * between the writes to the log, and renamed. After that, a new log file with the next generation number replaces the
 * old one. Entries carry absolute indexes, so a crash between these steps leaves a valid state (Raft thesis section 5.1).
 */
import type { Disk, Done } from '../../interfaces/program/env.ts'
import { parse } from '../../machine/disk/records.ts'
import type { Entry, HardState, LogPosition, Snapshot, SnapshotChunk } from '../raft/message.ts'
import type { Ready } from '../raft/ready.ts'
import { frameRecords, parseSnapshot, parseWal, runInOrder, SnapshotWriter } from './files.ts'
import { versionOfChunk, versionOfEntry } from './format.ts'

/** The state that a node reads from its disk when it starts. */
export interface Recovered {
  readonly hardState: HardState
  readonly snapshot: Snapshot | undefined
  /** The entries after the snapshot, without a gap. */
  readonly entries: readonly Entry[]
  /** Length of a torn record that was removed from the end of the log. */
  readonly droppedBytes: number
}

const noHardState: HardState = { term: 0, vote: undefined }

export class Storage {
  #disk: Disk
  #generation = 0
  #hardState = noHardState
  #snapshot: Snapshot | undefined
  /** The snapshots that this node takes itself and those that it receives: both may be under way. */
  #taken: SnapshotWriter
  #received: SnapshotWriter
  /** The entries in the current log file that come after the snapshot. */
  #entries: Entry[] = []
  /** Whether the directory was synced since the current log file was created. */
  #isNameDurable = false
  #logBytes = 0
  /** The version of the format that the log states. It never falls. */
  #version = 1

  constructor(disk: Disk) {
    this.#disk = disk
    this.#taken = new SnapshotWriter(disk, 'taken.tmp')
    this.#received = new SnapshotWriter(disk, 'received.tmp')
  }

  /** The newest durable snapshot. */
  get snapshot(): Snapshot | undefined {
    return this.#snapshot
  }

  /** Whether the log is longer than the snapshot. Otherwise a new snapshot would cost more than it saves. */
  get hasLogOutgrownSnapshot(): boolean {
    return this.#logBytes > sizeOf(this.#snapshot)
  }

  /** Reads snapshot and log, removes a torn record from the log's end, and deletes files left behind by a crash. */
  open(done: (error: Error | undefined, recovered?: Recovered) => void): void {
    this.#disk.list((listError, names) => {
      if (listError) return done(listError)
      const generations = names.flatMap((name) => (/^wal-\d+$/.test(name) ? [Number(name.slice(4))] : []))
      this.#generation = Math.max(0, ...generations)
      let droppedBytes = 0
      runInOrder(
        [
          (next) => (names.includes('snapshot') ? this.#readSnapshot(next) : next()),
          (next) =>
            this.#readWal((error, dropped) => {
              droppedBytes = dropped
              next(error)
            }),
          (next) => this.#cleanUp(names, next),
        ],
        (error) => {
          if (error) return done(error)
          const entries = [...this.#entries]
          done(undefined, { hardState: this.#hardState, snapshot: this.#snapshot, entries, droppedBytes })
        },
      )
    })
  }

  /** Writes and syncs what a Ready changes. Once `done` is called, it survives a loss of power. */
  write({ hardState, entries, chunk }: Pick<Ready, 'hardState' | 'entries' | 'chunk'>, done: Done): void {
    if (hardState) this.#hardState = hardState
    // Entries that follow a new snapshot belong to the log file that begins with it.
    const [now, later] = chunk?.done ? [[], entries] : [entries, []]
    this.#remember(now)
    // The term is written first: after a crash there must be no snapshot with a term higher than the node's own.
    this.#append({ hardState, entries: now, version: versionOf(entries, chunk) }, (error) => {
      if (error || !chunk) return done(error)
      this.#writeChunk(this.#received, chunk, later, done)
    })
  }

  /** Writes a chunk of a snapshot of this node's state machine. The last one replaces the entries that it covers. */
  compact(chunk: SnapshotChunk, done: Done): void {
    this.#append({ hardState: undefined, entries: [], version: versionOfChunk(chunk) }, (error) => {
      if (error) return done(error)
      this.#writeChunk(this.#taken, chunk, [], done)
    })
  }

  /** Also raises the log to `version`. So the log states a version before any file has data that needs it. */
  #append({ hardState, entries, version }: Appended, done: Done): void {
    const isRaised = version > this.#version
    if (!hardState && entries.length === 0 && !isRaised) return done()
    if (isRaised) this.#version = version
    const file = this.#walName(this.#generation)
    const bytes = frameRecords(hardState, entries, isRaised ? version : undefined)
    this.#logBytes += bytes.length
    this.#disk.append(file, bytes, (error) => {
      if (error) return done(error)
      this.#disk.sync({ file }, (syncError) => {
        if (syncError || this.#isNameDurable) return done(syncError)
        this.#isNameDurable = true
        this.#disk.sync('directory', done) // The first write created the file, so its name must be synced too.
      })
    })
  }

  /** Keeps the entries after the snapshot if the log has its last entry; else drops all. Raft figure 13, steps 6, 7. */
  #dropCovered(snapshot: LogPosition): void {
    const at = snapshot.index - (this.#entries[0]?.index ?? 0)
    const agrees = this.#entries[at]?.term === snapshot.term
    this.#entries = agrees ? this.#entries.slice(at + 1) : []
  }

  #remember(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const first = this.#entries[0]
      // A new entry replaces the old one at its index and all later ones.
      if (first) this.#entries.length = Math.min(this.#entries.length, Math.max(0, entry.index - first.index))
      this.#entries.push(entry)
    }
  }

  #writeChunk(writer: SnapshotWriter, chunk: SnapshotChunk, laterEntries: readonly Entry[], done: Done): void {
    writer.write(chunk, (error, snapshot) => {
      if (error || !snapshot) return done(error)
      this.#snapshot = snapshot
      this.#dropCovered(snapshot)
      this.#remember(laterEntries)
      this.#startGeneration(done)
    })
  }

  /** Replaces the log file by one that holds only the current term, vote and entries. */
  #startGeneration(done: Done): void {
    const old = this.#walName(this.#generation)
    this.#generation++
    const file = this.#walName(this.#generation)
    const bytes = frameRecords(this.#hardState, this.#entries, this.#version)
    this.#logBytes = bytes.length
    runInOrder(
      [
        (next) => this.#disk.remove('wal.tmp', next),
        (next) => this.#disk.append('wal.tmp', bytes, next),
        (next) => this.#disk.sync({ file: 'wal.tmp' }, next),
        (next) => this.#disk.rename('wal.tmp', file, next),
        (next) => this.#disk.sync('directory', next),
        (next) => {
          this.#isNameDurable = true
          this.#disk.remove(old, next)
        },
      ],
      done,
    )
  }

  #readSnapshot(done: Done): void {
    this.#readAll('snapshot', (error, bytes) => {
      if (error) return done(error)
      const parsed = parseSafely(bytes, 'snapshot')
      const snapshot = parsed instanceof Error ? parsed : parseSnapshot(parsed, bytes.length)
      if (snapshot instanceof Error) return done(snapshot)
      this.#snapshot = snapshot
      done()
    })
  }

  #readWal(done: (error: Error | undefined, droppedBytes: number) => void): void {
    const file = this.#walName(this.#generation)
    this.#readAll(file, (error, bytes) => {
      if (error) return done(error, 0)
      const parsed = parseSafely(bytes, file)
      if (parsed instanceof Error) return done(parsed, 0)
      const wal = parseWal(parsed.records, file)
      if (wal instanceof Error) return done(wal, 0)
      this.#logBytes = parsed.validBytes
      this.#version = wal.version
      for (const record of wal.records) {
        if ('index' in record) this.#remember([record])
        else this.#hardState = record
      }
      const droppedBytes = bytes.length - parsed.validBytes
      const first = this.#entries[0]
      const covered = this.#snapshot?.index ?? 0
      if (first && first.index > covered + 1) {
        return done(
          new Error(
            `entries are missing: the snapshot ends at index ${covered}, the log begins at index ${first.index}`,
          ),
          0,
        )
      }
      if (this.#snapshot && first && first.index <= covered) {
        // The node died after writing the snapshot and before starting the next log file, so that is done now. New
        // entries may leave a gap to those of the old file and must not be appended to it.
        this.#dropCovered(this.#snapshot)
        return this.#startGeneration((startError) => done(startError, droppedBytes))
      }
      if (droppedBytes === 0) return done(undefined, 0)
      this.#disk.truncate(file, parsed.validBytes, (truncateError) => {
        if (truncateError) return done(truncateError, 0)
        this.#disk.sync({ file }, (syncError) => done(syncError, droppedBytes))
      })
    })
  }

  #readAll(file: string, done: (error: Error | undefined, bytes: Uint8Array) => void): void {
    this.#disk.size(file, (error, length) => {
      if (error) return done(error, new Uint8Array())
      this.#disk.read(file, 0, length, done)
    })
  }

  /**
   * Deletes stale files and syncs the others. The node may have been killed between a write and its sync, so the data
   * that it has just read may not be durable yet, but its next messages will rely on it.
   */
  #cleanUp(names: readonly string[], done: Done): void {
    const file = this.#walName(this.#generation)
    const stale = names.filter((name) => name.endsWith('.tmp') || (/^wal-\d+$/.test(name) && name !== file))
    const steps = stale.map((name) => (next: Done) => this.#disk.remove(name, next))
    if (names.includes(file)) {
      this.#isNameDurable = true
      steps.push((next) => this.#disk.sync({ file }, next))
    }
    if (names.length > 0) steps.push((next) => this.#disk.sync('directory', next))
    runInOrder(steps, done)
  }

  #walName(generation: number): string {
    return `wal-${generation}`
  }
}

interface Appended extends Pick<Ready, 'hardState' | 'entries'> {
  readonly version: number
}

function versionOf(entries: readonly Entry[], chunk: SnapshotChunk | undefined): number {
  return entries.reduce((version, entry) => Math.max(version, versionOfEntry(entry)), chunk ? versionOfChunk(chunk) : 1)
}

function sizeOf(snapshot: Snapshot | undefined): number {
  return snapshot?.chunks.reduce((sum, chunk) => sum + chunk.length, 0) ?? 0
}

function parseSafely(bytes: Uint8Array, file: string): ReturnType<typeof parse> | Error {
  try {
    return parse(bytes, file)
  } catch (error) {
    return error instanceof Error ? error : new Error(String(error))
  }
}
