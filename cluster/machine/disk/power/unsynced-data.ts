/**
 * Keeps an earlier state of each file of a node, its baseline, and rolls the files back to these states at a power cut.
 *
 * A disk must hold what a file contained when its last completed sync began. Of all later changes it may hold any part, as
 * the kernel writes the size and each page at a time of its own choice. So a disk may hold a state if its size and each of
 * its blocks were observed after the last sync had returned. A cut produces only such states:
 *
 * 1. A baseline has a time, and its size and blocks are read after that time. The exception is the baseline of a new file,
 *    which is empty and has a time before the file's creation.
 * 2. The ledger dates each sync by the arrival of its line, which is after its return. A late line, or one that may be
 *    about another file, only makes the last sync seem later.
 * 3. A cut uses a baseline only if it is later than the file's last sync in the ledger. It decides that after the last line
 *    of every tracer, so the ledger has all syncs whose return the program can have seen. A sync that was still running
 *    has promised nothing.
 * 4. A baseline belongs to an inode and its time of birth, so a file never gets the content of another one.
 * 5. A gap in the trace counts as a sync of every file at its end. It ends when the node is dead, or when all its threads
 *    are traced again and `open-files.ts` has reported what can sync later without a line.
 * 6. A disk may also lack all that was appended since the last sync, and what a failed sync should have written.
 *    `appends.ts` knows these bytes for files that have only grown.
 *
 * Nothing here depends on how the data was written, so it includes memory mappings. Baselines and ledger outlive a plain
 * kill, as the page cache does. Names are never rolled back: each creation, rename and removal stays.
 */
import { closeSync, fstatSync, realpathSync, type Stats } from 'node:fs'
import { join, relative } from 'node:path'
import type { Random } from '../../../base/random.ts'
import type { DiskHit } from '../../../interfaces/disk.ts'
import type { PowerLoss } from '../damage.ts'
import { birthOf, entriesIn, identityOf, type NodeEntry, openFile, statsOf, withFile } from '../node-files.ts'
import type { Appended } from './appends.ts'
import { copyFile, erase, type FileCopy, rollBack } from './file-copy.ts'
import type { FileEvent } from './strace.ts'
import { SyncLedger } from './sync-ledger.ts'

export interface Limits {
  /** The memory for copies. While a scan replaces old copies with new ones, they may take twice as much. */
  readonly copyBytes: number
  /** Larger files are not copied, even if they are nearly empty. */
  readonly fileBytes: number
  /** Linux writes data to the disk by itself when it is this old: see `vm.dirty_expire_centisecs`. */
  readonly writtenAfterMs: number
}

export const defaultLimits: Limits = { copyBytes: 128 * 2 ** 20, fileBytes: 512 * 2 ** 20, writtenAfterMs: 30_000 }

/** The longest tick of the clock that dates files, with a margin. */
const clockTickMs = 20

/** A routine scan copies a larger file only if it was not synced for 4 ms per further megabyte. */
const smallBytes = 4 * 2 ** 20
const waitBytesPerMs = 2 ** 18

interface Baseline {
  readonly timeMs: number
  readonly size: number
  /** The file's time of modification when the baseline was made. */
  readonly modifiedMs: number
  /** Needed to undo overwrites. Without it, a power cut removes only appended bytes. */
  copy?: FileCopy
  isTooLarge?: boolean
}

/** `record` may be called at any time. The other methods must not overlap. */
export class UnsyncedData {
  readonly #directory: string
  readonly #random: Random
  readonly #limits: Limits
  #ledger: SyncLedger
  /** By `identityOf` the file. */
  #baselines = new Map<string, Baseline>()
  /** When the last scan began. */
  #scannedMs = -Infinity
  /** When all files were last known to be synced, on the wall clock. */
  #cleanMs = 0

  constructor(directory: string, random: Random, limits: Partial<Limits> = {}) {
    this.#directory = realpathSync(directory)
    this.#random = random
    this.#limits = { ...defaultLimits, ...limits }
    this.#ledger = new SyncLedger(this.#directory, performance.now())
  }

  record(event: FileEvent): void {
    this.#ledger.record(event, performance.now())
    if (event.type === 'synced' && (event.path ?? event.whyAssumed) === undefined) this.#cleanMs = Date.now()
    if (event.type === 'gap') this.#renewBaselines() // A crash point can follow at once.
    if (event.type !== 'synced' || !event.path?.startsWith(`${this.#directory}/`)) return
    // The next scan would be too late for a program that syncs many times a second.
    const timeMs = performance.now()
    const stats = statsOf(event.path)
    const name = relative(this.#directory, event.path)
    if (stats?.isFile()) this.#baselines.set(identityOf({ name, stats }), baselineOf(stats, timeMs))
  }

  /**
   * Renews outdated baselines and copies their files. The files that changed last get the memory first. A routine scan
   * leaves out a large file that was just synced, because the next sync would probably outdate the copy before it is done.
   */
  async scan({ isRoutine = false } = {}): Promise<void> {
    let freeBytes = this.#limits.copyBytes
    for (const file of this.#renewBaselines().sort((a, b) => b.stats.mtimeMs - a.stats.mtimeMs)) {
      const baseline = this.#baselines.get(identityOf(file))
      if (baseline === undefined || baseline.isTooLarge) continue
      const isFresh = performance.now() - baseline.timeMs < (baseline.size - smallBytes) / waitBytesPerMs
      if (isRoutine && isFresh && baseline.copy === undefined) continue
      const copy = baseline.copy ?? (await this.#copy(file, baseline, freeBytes))
      if (copy === undefined) continue
      if (copy === 'too large' || copy.bytes > freeBytes) {
        baseline.isTooLarge = true
        delete baseline.copy
      } else {
        baseline.copy = copy
        freeBytes -= copy.bytes
      }
    }
  }

  /** The node must have no process, and all lines of its tracers must have been recorded. */
  losePower(appended: ReadonlyMap<string, Appended> = new Map(), report?: (hit: DiskHit) => void): PowerLoss {
    let lostBytes = 0
    const spared: { readonly name: string; readonly why: string }[] = []
    for (const file of this.#renewBaselines()) {
      const { name, stats } = file
      const { timeMs, whyUntraced } = this.#ledger.lastSync(name)
      // A file that has not changed had nothing to lose. Its time may be a tick behind.
      const mayHaveChanged = timeMs === Infinity || stats.mtimeMs > this.#cleanMs - clockTickMs
      if (whyUntraced !== undefined && mayHaveChanged) spared.push({ name, why: whyUntraced })
      else if (this.#ledger.isSyncedByMapping(name)) spared.push({ name, why: 'up to the last msync of any file' })
      const baseline = this.#baselines.get(identityOf(file))
      if (baseline === undefined) continue
      const { syncedSize = Infinity, lost: ranges = [] } = appended.get(name) ?? {}
      const earlier = { ...baseline, size: Math.min(baseline.size, syncedSize) }
      const lost = withFile(this.#directory, file, 'write', (fd) => {
        const hits = [rollBack(fd, earlier, this.#random), ...ranges.map((range) => erase(fd, range))]
        const losses = hits.filter(({ askedBytes, keptBytes }) => keptBytes < askedBytes)
        for (const hit of losses) report?.({ ...hit, file: name })
        return losses.reduce((sum, { askedBytes, keptBytes }) => sum + askedBytes - keptBytes, 0)
      })
      lostBytes += lost ?? 0
      if (stats.mtimeMs === baseline.modifiedMs) continue
      if (lost === undefined) spared.push({ name, why: 'faultline cannot write to it' })
      else if (baseline.isTooLarge) spared.push({ name, why: 'too large to copy, so only appended data can be lost' })
      else if (baseline.copy === undefined && mayBeOverwritten(baseline, stats))
        spared.push({ name, why: 'not copied since its last sync, so only appended data can be lost' })
    }
    // Start again: the data that survived the cut counts as synced, and the dead node has no open files.
    this.#ledger = new SyncLedger(this.#directory, performance.now())
    this.#baselines.clear()
    this.#cleanMs = Date.now()
    return spared.length === 0 ? { lostBytes } : { lostBytes, spared: listOf(spared) }
  }

  /** Returns all files. Afterwards, those that can lose data have a baseline that is later than their last sync. */
  #renewBaselines(): NodeEntry[] {
    const timeMs = performance.now()
    const files = entriesIn(this.#directory).filter(({ stats }) => stats.isFile())
    const earlier = this.#baselines
    this.#baselines = new Map()
    for (const file of files) {
      const { name, stats } = file
      // Such a file could be synced under its other name, even after that was removed.
      if (stats.nlink > 1) this.record({ type: 'untraceable', path: join(this.#directory, name), why: 'hard link' })
      const syncedMs = this.#ledger.lastSync(name).timeMs
      if (syncedMs === Infinity) continue
      const known = earlier.get(identityOf(file)) ?? this.#emptyBaseline(stats)
      const isUsable =
        known.timeMs > Math.max(syncedMs, timeMs - this.#limits.writtenAfterMs) &&
        (known.copy !== undefined || known.size <= stats.size)
      this.#baselines.set(identityOf(file), isUsable ? known : baselineOf(stats, timeMs))
    }
    this.#scannedMs = timeMs
    return files
  }

  /**
   * The baseline of a file that the last scan has not seen. That scan may have missed it during a rename, and the time of
   * birth is wrong if the wall clock was set, so the earlier of both times counts.
   */
  #emptyBaseline(stats: Stats): Baseline {
    const bornMs = performance.now() - (Date.now() + 1 - birthOf(stats))
    return { timeMs: Math.min(bornMs, this.#scannedMs), size: 0, modifiedMs: 0 }
  }

  async #copy(file: NodeEntry, baseline: Baseline, maxBytes: number): ReturnType<typeof copyFile> {
    if (baseline.size > this.#limits.fileBytes) return 'too large'
    // Within one tick of the kernel's clock, the next file with this inode could still get the same time of birth.
    if (Math.abs(Date.now() - birthOf(file.stats)) < clockTickMs) return undefined
    const fd = openFile(this.#directory, file, 'read')
    if (fd === undefined) return undefined
    const identity = identityOf(file)
    const isWanted = (): boolean => this.#baselines.get(identity) === baseline
    try {
      // The file may have been replaced since the scan began, by one that got its inode.
      if (identityOf({ name: file.name, stats: fstatSync(fd) }) !== identity) return undefined
      return await copyFile(fd, { size: baseline.size, maxBytes, isWanted })
    } finally {
      closeSync(fd)
    }
  }
}

/** For a changed file. A small one that has grown is soon copied, so another power cut would undo its overwrites. */
function mayBeOverwritten(baseline: Baseline, { size }: Stats): boolean {
  return baseline.size > smallBytes || (baseline.size > 0 && size === baseline.size)
}

function baselineOf({ size, mtimeMs }: Stats, timeMs: number): Baseline {
  return { timeMs, size, modifiedMs: mtimeMs }
}

/** For example `a, b, c and 2 more (written with asynchronous I/O)`. */
function listOf(spared: readonly { readonly name: string; readonly why: string }[]): string {
  const groups = Array.from(
    Map.groupBy(spared, ({ why }) => why),
    ([why, files]) => {
      const names = files.map(({ name }) => name).sort()
      return `${names.slice(0, 3).join(', ')}${names.length > 3 ? ` and ${names.length - 3} more` : ''} (${why})`
    },
  )
  return groups.join(', ')
}
