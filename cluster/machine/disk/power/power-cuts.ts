/**
 * The disk of a third-party program: what a power cut takes from its files, and what damages them.
 *
 * | file in `disk/`    | job                                                                      |
 * |--------------------|--------------------------------------------------------------------------|
 * | `strace.ts`        | starts the program under `strace`, and turns its lines into events       |
 * | `open-files.ts`    | finds out what the program has opened during a gap in the trace          |
 * | `descriptors.ts`   | knows which writes are syncs, because of `O_SYNC` or `O_DSYNC`           |
 * | `appends.ts`       | knows how long each file was when it was synced, or when a sync failed   |
 * | `sync-ledger.ts`   | knows from the events when each file was last synced                     |
 * | `unsynced-data.ts` | keeps a later state of each file, and says why a disk could hold it      |
 * | `file-copy.ts`     | copies a file, and rolls it back                                         |
 * | `worker.ts`        | runs the last three in a thread                                          |
 * | `call-tape.ts`     | keeps the writes and syncs, for the trail of a failure                   |
 *
 * In a run that also has disk faults or crash points, the lines come from their `strace`: see `../tracer/traced-disk.ts`.
 */
import { createHash } from 'node:crypto'
import { readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import type { DiskHit } from '../../../interfaces/disk.ts'
import { damageFile, noLoss, type PowerLoss, type VulnerableFiles } from '../damage.ts'
import { entriesIn, filesIn, identityOf, type NodeEntry, withFile } from '../node-files.ts'
import { sharedMappingsOf, writableFilesOf } from '../tracer/proc-files.ts'
import type { SyncWatcher, Trace } from '../tracer/traced-disk.ts'
import { Appends, type CallEnd } from './appends.ts'
import { CallTape } from './call-tape.ts'
import { Descriptors } from './descriptors.ts'
import { whyUntraceable } from './open-files.ts'
import { calls, type FileEvent, TraceReader } from './strace.ts'
import { defaultLimits } from './unsynced-data.ts'
import { DiskWorker } from './worker.ts'

export { tracer, whyNoPower } from './strace.ts'

/** Only some of a program's files matter during a run: those that it has changed last. */
const newestCount = 5
/** How long a power cut waits for the last lines of the tracers. */
const lastLinesUs = 5_000_000
/** A directory of this size is taken to hold data, which saves reading it. */
const comparedBytes = 2 ** 20

export class ProgramDisk implements VulnerableFiles, SyncWatcher {
  readonly calls = calls
  readonly tape: CallTape
  /** Called when the node asks for io_uring, which it does not get, and when it has synced a file. */
  onCall: (call: 'io_uring_setup' | 'sync') => void = () => undefined
  readonly #directory: string
  readonly #clock: Clock
  readonly #random: Random
  /** Exists only in runs with power cuts. */
  #worker: DiskWorker | undefined
  #appends: Appends | undefined
  readonly #descriptors = new Descriptors((path, { hasPlainWrites }) => {
    if (hasPlainWrites) this.tape.gap()
    else this.tape.syncedByWrite(path)
    this.#record({ type: 'synced', path, ...(hasPlainWrites && { whyAssumed: 'up to its last write with O_DSYNC' }) })
  })
  /** The real path of the directory, once there is a worker. */
  #top = ''
  /** Whether the node has ever synced in a way that a filtered trace hides: by a call that names no file, or asynchronously. */
  #mayHideSyncs = false
  /** Each resolves after the last line of a tracer. */
  readonly #openTraces = new Set<Promise<void>>()
  #begun: Promise<unknown> | undefined
  #isStopped = false
  /** Whether the node has not been ready since it was wiped. */
  #isBootstrapping = false
  #undo = (): void => undefined
  /**
   * Whether the node has ever changed its directory while it was ready. A lock file or a configuration is written earlier.
   * `undefined` until the node has exited.
   */
  #hasData: boolean | undefined
  /** The hash of the directory when the running node became ready. */
  #hashWhenReady: string | undefined

  /** `directory` contains the files of the node. */
  constructor(directory: string, clock: Clock, random: Random) {
    this.#directory = directory
    this.#clock = clock
    this.#random = random
    this.tape = new CallTape(directory, clock)
  }

  /**
   * The system is ready. All that the node has written so far counts as synced, because hardly any machine fails in its
   * first seconds. Resolves when the files have been copied.
   */
  async begin(): Promise<void> {
    if (this.#begun === undefined) this.#appends?.forget()
    this.#begun ??= this.#startWorker()?.run('begin')
    await this.#begun
  }

  /** The files of the node were deleted. Neither a power cut nor a repair may bring their data back. */
  wiped(): void {
    this.#undo = () => undefined
    this.#isBootstrapping = true
    this.#record({ type: 'synced' })
  }

  /** As in `begin`, all that a wiped node writes until it is ready counts as synced. */
  nodeReady(): void {
    if (this.#isBootstrapping) this.#record({ type: 'synced' })
    this.#isBootstrapping = false
    if (this.#hasData) return
    this.#hashWhenReady = hashOf(this.#directory)
    if (this.#hashWhenReady === undefined) this.#hasData = true
  }

  nodeExited(): void {
    this.#appends?.processExited()
    if (this.#hashWhenReady !== undefined) this.#hasData = hashOf(this.#directory) !== this.#hashWhenReady
    this.#hashWhenReady = undefined
  }

  /** Must be called for each `strace` that follows processes of the node. */
  trace(only?: readonly NodeEntry[]): Trace {
    this.#startWorker()
    const reader = new TraceReader(
      (event) => this.#onTraced(event),
      (call, thread) => this.#beginCall(call, thread),
    )
    let onEnd = (): void => undefined
    const ended = new Promise<void>((resolve) => {
      onEnd = resolve
    })
    this.#openTraces.add(ended)
    const beganUs = this.#clock.monotonicUs()
    return {
      read: (line) => reader.read(this.tape.untimed(line)),
      end: (pids = []) => {
        reader.end({ isAlive: pids.length > 0 })
        this.#openTraces.delete(ended)
        if (only && this.#recordHidden(only)) this.tape.gap(beganUs)
        for (const pid of pids) this.#lookAt(pid)
        if (this.#openTraces.size === 0) this.#settle()
        if (pids.length === 0) this.#appends?.processExited()
        onEnd()
      },
    }
  }

  #beginCall(call: string, thread: string): CallEnd {
    if (call.startsWith('io_uring_setup(')) this.onCall('io_uring_setup')
    // The order of the lines of two tracers is not known.
    const endAppend = this.#openTraces.size === 1 ? this.#appends?.begin(call, thread) : this.#appends?.forget()
    const endUse = this.#descriptors.begin(call, thread)
    return (whole) => {
      this.tape.returned(whole)
      endAppend?.(whole)
      endUse(whole)
    }
  }

  /** Finds what a process has opened unseen. */
  #lookAt(pid: number): void {
    const why = whyUntraceable(pid)
    if (why !== undefined) return this.#onTraced({ type: 'untraceable', why })
    for (const file of writableFilesOf(pid)) this.#descriptors.found(file)
    for (const { path } of sharedMappingsOf(pid)) this.#worker?.record({ type: 'mapped', path })
  }

  #onTraced(event: FileEvent): void {
    this.tape.record(event)
    if (event.type === 'synced') this.onCall('sync')
    const isOfAll = event.type === 'mapping-synced' || (event.type === 'synced' && event.path === undefined)
    this.#mayHideSyncs ||= isOfAll || event.type === 'untraceable'
    if (isOfAll || event.type === 'untraceable') this.#record(event)
    else this.#worker?.record(event)
  }

  /** For events that `Appends` does not get from the calls themselves. */
  #record(event: FileEvent): void {
    this.#appends?.forget('path' in event ? event.path : undefined)
    this.#worker?.record(event)
  }

  /**
   * A filtered trace has shown all syncs of the files that had their names from its beginning. Others may be synced. Returns
   * whether it may have hidden any.
   */
  #recordHidden(shown: readonly NodeEntry[]): boolean {
    const assumed = { type: 'synced', whyAssumed: 'up to the end of a fault that hid its syncs' } as const
    // The filter compares the path in `open` as it is written, so it can hide the flags of a descriptor.
    if (this.#mayHideSyncs || this.#descriptors.hasSynchronous) {
      this.#record(assumed)
      return true
    }
    const identities = new Map(shown.map((file) => [file.name, identityOf(file)]))
    const hidden = entriesIn(this.#directory).filter((file) => identities.get(file.name) !== identityOf(file))
    for (const { name } of hidden) this.#record({ ...assumed, path: join(this.#top, name) })
    return hidden.length > 0
  }

  #settle(): void {
    const sizes = filesIn(this.#directory).map(({ name, stats }) => [join(this.#top, name), stats.size] as const)
    this.#appends?.settle(new Map(sizes))
  }

  endGap(pids: readonly number[]): void {
    this.#startWorker()
    this.tape.gap()
    // The gap ends afterwards, so it covers the descriptors that are closed during the look.
    for (const pid of pids) this.#lookAt(pid)
    this.#record({
      type: 'gap',
      ...(pids.length === 0 && { whyUntraced: 'another fault had interrupted the trace' }),
    })
  }

  /** The tester itself has written this file, so a power cut must keep it. `name` is relative to the directory. */
  keep(name: string): void {
    this.#record({ type: 'synced', path: join(this.#top, name) })
  }

  async losePower(report: (hit: DiskHit) => void = () => undefined): Promise<PowerLoss> {
    if (this.#worker === undefined || this.#begun === undefined) return noLoss
    if (!(await this.#tracesEnd())) this.#record(linesMissing)
    if (this.#isBootstrapping) this.#record({ type: 'synced' })
    const { hits = [], ...loss } = await this.#worker.run(this.#appends?.losePower() ?? new Map())
    for (const hit of hits) report(hit)
    this.#settle()
    return { ...loss, ...(this.#hasData === false && { hasNoData: true }) }
  }

  /** Damages one of the files that the program changed last. */
  damage(how: 'flip' | 'truncate'): ReturnType<VulnerableFiles['damage']> {
    const newest = filesIn(this.#directory).sort((a, b) => b.stats.mtimeMs - a.stats.mtimeMs)
    for (const file of this.#random.shuffle(newest.slice(0, newestCount))) {
      const damage = damageFile(this.#directory, file, { endOf: endOfData, how, random: this.#random })
      if (damage === undefined) continue
      this.keep(file.name)
      this.#undo = () => {
        damage.undo()
        this.keep(file.name)
      }
      return { file: file.name, offset: damage.at }
    }
    return undefined
  }

  repair(): void {
    this.#undo()
  }

  stop(): void {
    this.#isStopped = true
    this.#worker?.stop()
  }

  #startWorker(): DiskWorker | undefined {
    if (!this.#isStopped && this.#worker === undefined) {
      this.#worker = new DiskWorker({ directory: this.#directory, seed: this.#random.uint32() })
      this.#top = realpathSync(this.#directory)
      this.#appends = new Appends(this.#top, defaultLimits.writtenAfterMs)
    }
    return this.#worker
  }

  /** Resolves with whether all tracers have ended in time. */
  #tracesEnd(): Promise<boolean> {
    return new Promise((resolve) => {
      const cancel = this.#clock.after(lastLinesUs, () => resolve(false))
      void Promise.all(this.#openTraces).then(() => {
        cancel()
        resolve(true)
      })
    })
  }
}

const linesMissing: FileEvent = { type: 'untraceable', why: 'the last lines of strace did not arrive' }

/** Covers the contents, because a write through `mmap` need not change a file's time. `undefined` for a large directory. */
function hashOf(directory: string): string | undefined {
  const files = entriesIn(directory).filter(({ stats }) => stats.isFile())
  if (files.reduce((sum, { stats }) => sum + stats.size, 0) >= comparedBytes) return undefined
  const hash = createHash('sha256')
  for (const file of files)
    hash.update(`${file.name} ${file.stats.mtimeMs} `).update(withFile(directory, file, 'read', readFileSync) ?? '')
  return hash.digest('hex')
}

/** Many programs reserve space at the end of their files. */
function endOfData(content: Buffer): number {
  const step = 65_536
  let end = content.length
  while (end > step && content.subarray(end - step, end).equals(Buffer.alloc(step))) end -= step
  return content.subarray(0, end).findLastIndex((byte) => byte !== 0) + 1
}
