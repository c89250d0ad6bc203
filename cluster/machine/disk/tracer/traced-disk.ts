/**
 * The disk of a third-party node, as one `strace` sees and breaks it without root. It delays the node's calls on the files
 * in its directory or makes them fail, kills it at a crash point or a step, and reports its syncs for power cuts.
 *
 * A process can have only one tracer, and `strace` cannot change its options. So each change of the faults replaces it. As
 * it slows all system calls down, it is attached only while it has a job.
 */
import { realpathSync } from 'node:fs'
import type { CrashPoint } from '../../../interfaces/controls.ts'
import type { FileCall, StepObserver } from '../../../interfaces/disk-steps.ts'
import type { NodeId } from '../../../interfaces/system.ts'
import { signalTo } from '../../processes/process-tree.ts'
import { Attachment } from './attachment.ts'
import { type Call, filesOf } from './calls.ts'
import { brokenCalls, type DiskInjection, heldCalls, isFiltered, straceOptions, type TracerJob } from './options.ts'
import { KnownPaths } from './paths.ts'
import { stepOf } from './steps.ts'

export { whyNoTracing } from './attachment.ts'
export type { DiskInjection }

/** A system event about this disk, without the name of its node and its time. */
export type DiskEvent =
  | { readonly type: 'disk-broken'; readonly how: 'slow' | 'eio' | 'enospc' }
  | { readonly type: 'disk-healed'; readonly slowed: number; readonly failed: number }
  /** strace does not work. */
  | { readonly type: 'harness'; readonly what: string }

/** A node was killed because it had reached a crash point. */
export interface CrashPointDeath {
  /** Absent if the kill came too late to stop the node there. */
  readonly name?: string
  readonly isStillArmed: boolean
}

/** The disk of a node, which the tester can break. */
export interface BreakableDisk {
  break(injection: DiskInjection): void
  heal(): void
  /** Without a point, disarms the node. */
  arm(point: CrashPoint | undefined): void
  /** The disk of a restarted node is as broken as before. */
  nodeStarted(): void
  /** Calls `done` with whether the disk had failed since the node was started, which may be why it died. */
  nodeDied(done: (hasFailed: boolean) => void): void
  /** The crash point at which the node has died, if its death was a SIGKILL that the tester did not ask for. */
  readonly crashPoint: CrashPointDeath | undefined
}

/** Takes the output of one `strace`. */
export interface Trace {
  /** Returns false if the line is an error message. */
  read(line: string): boolean
  /** Must be called after the last line. */
  end(): void
}

/** Follows what a node syncs, for power cuts. */
export interface SyncWatcher {
  /** The calls that it must see. */
  readonly calls: readonly string[]
  trace(): Trace
  /** The node has run without a complete trace until now. `pids` are its processes, which are all traced again, if any. */
  endGap(pids: readonly number[]): void
}

export interface TracedDiskOptions {
  readonly node: NodeId
  /** Contains the files of the node. */
  readonly directory: string
  /** Exists if the run also has power cuts. Each process of the node must then wait for `whenTraced` at its start. */
  readonly watcher?: SyncWatcher | undefined
  /** The living processes of the node. */
  pids(): readonly number[]
  /** Kills all processes of the node. */
  kill(): void
  emit(event: DiskEvent): void
}

/** How long the node's other threads run while a call is held back, so that they can acknowledge what it should store. */
const holdMs = 100
/** A process can exit while `strace` attaches to it, so a single failure means nothing. */
const maxFailures = 3

export class TracedDisk implements BreakableDisk {
  readonly #options: TracedDiskOptions
  readonly #paths: KnownPaths
  /** The active fault of the disk; `undefined` if it works. */
  #injection: DiskInjection | undefined
  #point: CrashPoint | undefined
  #observer: StepObserver | undefined
  /** Whether the end of the fault is still to be reported. */
  #isBroken = false
  /** The last fault whose beginning was reported. */
  #reported: DiskInjection | undefined
  #counts = { slowed: 0, failed: 0 }
  /** Whether a call of the node has failed since the node was started. */
  #hasFailed = false
  #attachment: Attachment | undefined
  #failures = 0
  /** Whether the node may have made calls that the watcher has not seen or been told about. */
  #hasGap = false
  /** The call at which the node is being killed. */
  #held: { readonly call: Call; readonly point: string; readonly isStep?: true; hasReturned: boolean } | undefined
  #killTimer: NodeJS.Timeout | undefined
  #isAlive = false
  #isReady = false
  readonly #onTraced: (() => void)[] = []
  readonly #onDetached: (() => void)[] = []

  constructor(options: TracedDiskOptions) {
    this.#options = options
    this.#paths = new KnownPaths(options.directory)
  }

  get isAttached(): boolean {
    return this.#attachment !== undefined
  }

  get crashPoint(): CrashPointDeath | undefined {
    if (this.#held === undefined) return undefined
    const { hasReturned, isStep, point } = this.#held
    return { ...(!hasReturned && { name: point }), isStillArmed: isStep ?? this.#point !== undefined }
  }

  break(injection: DiskInjection): void {
    this.#injection = injection
    this.#isBroken = true
    this.#update()
  }

  heal(): void {
    if (!this.#isBroken) return
    this.#injection = undefined
    this.#update()
  }

  arm(point: CrashPoint | undefined): void {
    if (point === this.#point) return
    this.#point = point
    if (this.#isReady) this.#update()
  }

  watchSteps(observer: StepObserver | undefined): void {
    this.#observer = observer
    this.#update()
  }

  nodeStarted(): void {
    this.#isAlive = true
    this.#held = undefined
    if (this.#options.watcher === undefined) this.#update()
  }

  /**
   * A crash point applies from now on. Earlier, it would kill a restarted node before any client has reached it. On its
   * own host, a node also has no process yet when it is started.
   */
  nodeReady(): void {
    this.#isReady = true
    if (this.#point || this.#options.watcher === undefined) this.#update()
  }

  /** Attaches `strace` to a new process of the node, which waits until `proceed` is called. */
  whenTraced(proceed: () => void): void {
    this.#onTraced.push(proceed)
    this.#update()
  }

  nodeDied(done: (hasFailed: boolean) => void): void {
    clearTimeout(this.#killTimer)
    this.#isAlive = this.#isReady = false
    this.#onTraced.length = 0
    this.#onDetached.push(() => {
      const hasFailed = this.#hasFailed
      this.#hasFailed = false
      this.#endGap([])
      done(hasFailed)
    })
    this.#update()
  }

  /** Ends the present `strace`, after which this is called again, or starts the next one. */
  #update(): void {
    if (this.#attachment) {
      if (this.#held && this.#isAlive) return // The held call would continue.
      if (this.#isAlive) this.#hasGap = true
      this.#attachment.detach()
      return
    }
    if (this.#isBroken && this.#injection === undefined) {
      const counts = this.#counts
      this.#isBroken = false
      this.#counts = { slowed: 0, failed: 0 }
      this.#options.emit({ type: 'disk-healed', ...counts })
    }
    for (const done of this.#onDetached.splice(0)) done()
    if (!this.#isAlive || this.#held || this.#attachment || this.#failures >= maxFailures) return
    const point = this.#isReady ? this.#point : undefined
    const hasSteps = this.#observer !== undefined
    const job = { injection: this.#injection, point, hasSteps, watched: this.#options.watcher?.calls }
    if (job.injection || job.point || job.watched) this.#attach(job)
  }

  #attach(job: TracerJob): void {
    const { directory, pids, watcher } = this.#options
    const first = pids()
    if (first.length === 0) return
    const trace = isFiltered(job) ? undefined : watcher?.trace()
    if (trace === undefined) this.#hasGap = true
    if (job.point === 'before-write') this.#paths.watch(() => this.#update())
    const top = realpathSync(directory)
    const isOwn = (call: Call, names: readonly string[] = []): boolean =>
      (names.includes(call.name) || names.includes(`?${call.name}`)) &&
      (isFiltered(job) ||
        filesOf(call, first[0]).some((path) => [top, directory].some((own) => `${path}/`.startsWith(`${own}/`))))
    const { injection, point } = job
    const broken = brokenCalls(job)
    const stepAt = (call: Call) => (job.hasSteps ? stepOf(call, [top, directory], first[0]) : undefined)
    const attachment: Attachment = new Attachment(first, {
      options: [...straceOptions(job), ...(isFiltered(job) ? this.#paths.options() : [])],
      directory,
      pids,
      line: (line) => trace?.read(line),
      began: (call) => {
        if (this.#held?.isStep && this.#held.call.thread === call.thread) this.#held.hasReturned = true
        if (!call.name.startsWith('open')) this.#passStep(attachment, call, stepAt(call))
        if (injection && isOwn(call, broken)) this.#count(injection)
        if (point && point !== 'after-sync' && isOwn(call, heldCalls[point])) this.#hold(attachment, call, point)
      },
      returned: (call, hasFailed) => {
        if (this.#held?.call === call) this.#held.hasReturned = true
        if (call.name.startsWith('open') && !hasFailed) this.#passStep(attachment, call, stepAt(call))
        if (point === 'after-sync' && !hasFailed && isOwn(call, heldCalls[point])) this.#hold(attachment, call, point)
      },
      attached: () => {
        this.#failures = 0
        if (trace) this.#endGap(pids())
        if (injection) this.#report(injection)
        for (const proceed of this.#onTraced.splice(0)) proceed()
      },
      missed: () => this.#update(),
      ended: (problem) => {
        trace?.end()
        this.#onEnded(problem)
      },
    })
    this.#attachment = attachment
  }

  #onEnded(problem: string | undefined): void {
    const { emit, node, pids } = this.#options
    this.#attachment = undefined
    this.#paths.stopWatching()
    if (problem !== undefined) {
      this.#hasGap = true
      if (this.#held) this.#held.hasReturned = true
      if (pids().length > 0 && ++this.#failures === maxFailures)
        emit({ type: 'harness', what: `strace could not attach to ${node}: ${problem}` })
    }
    this.#update()
  }

  #endGap(pids: readonly number[]): void {
    if (this.#hasGap) this.#options.watcher?.endGap(pids)
    this.#hasGap = false
  }

  #count(injection: DiskInjection): void {
    this.#report(injection)
    this.#counts['fails' in injection ? 'failed' : 'slowed']++
    if ('fails' in injection) this.#hasFailed = true
  }

  #report(injection: DiskInjection): void {
    if (this.#reported === injection) return
    this.#reported = injection
    this.#options.emit({ type: 'disk-broken', how: 'fails' in injection ? injection.fails : 'slow' })
  }

  #hold(attachment: Attachment, call: Call, point: CrashPoint): void {
    if (this.#held || attachment.isDetaching) return
    this.#held = { call, point, hasReturned: false }
    this.#killTimer = setTimeout(() => this.#kill(attachment), holdMs)
  }

  #passStep(attachment: Attachment, call: Call, step: FileCall | undefined): void {
    if (step === undefined || this.#held || attachment.isDetaching) return
    const point = this.#observer?.(step)
    if (point === undefined) return
    this.#held = { call, point, isStep: true, hasReturned: false }
    // Listing all processes takes longer than the step waits. A signal to a thread kills its whole process.
    if (call.thread !== '') signalTo(Number(call.thread), 'SIGKILL')
    this.#options.kill()
  }

  /**
   * `strace` would keep the killed thread until its delay is over, so it is killed too. That leaves no gap and does not let
   * the call run, because each process has got SIGKILL before.
   */
  #kill(attachment: Attachment): void {
    const { kill, pids } = this.#options
    const killed = new Set<number>()
    for (let rest = pids(); rest.length > 0; rest = pids().filter((pid) => !killed.has(pid))) {
      for (const pid of rest) {
        signalTo(pid, 'SIGKILL')
        killed.add(pid)
      }
    }
    kill()
    attachment.kill()
  }
}
