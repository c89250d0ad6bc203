/**
 * The disk of a third-party node, as one `strace` sees and breaks it without root. It delays the node's calls on the files
 * in its directory or makes them fail, kills it at a crash point or a step, and reports its syncs for power cuts.
 *
 * A process can have only one tracer, and `strace` cannot change its options. So each change of the faults replaces it. If
 * no call may pass unseen in between, the node is frozen for that moment. As `strace` slows all system calls down, it is
 * attached only while it has a job.
 */
import { realpathSync } from 'node:fs'
import type { CrashPoint } from '../../../interfaces/controls.ts'
import {
  type DiskCounts,
  type DiskFault,
  type DiskHit,
  type DiskImpairment,
  faultOf,
} from '../../../interfaces/disk.ts'
import { type FileCall, fileBelow, type StepObserver } from '../../../interfaces/disk-steps.ts'
import type { NodeId } from '../../../interfaces/system.ts'
import { signalTo } from '../../processes/process-tree.ts'
import { LogFiles } from '../log-files.ts'
import type { NodeEntry } from '../node-files.ts'
import { Attachment } from './attachment.ts'
import { type Call, filesOf } from './calls.ts'
import { Freeze } from './freeze.ts'
import { Impairment, type Reaction } from './impairment.ts'
import { heldCalls, isFiltered, kindOf, straceOptions, type TracerJob } from './options.ts'
import { KnownPaths } from './paths.ts'
import { stepOf } from './steps.ts'
import { isDying } from './threads.ts'

export { whyNoTracing } from './attachment.ts'

/** A system event about this disk, without the name of its node and its time. */
export type DiskEvent =
  | { readonly type: 'disk-broken'; readonly how: DiskFault }
  | ({ readonly type: 'disk-hit' } & DiskHit)
  | ({ readonly type: 'disk-healed' } & Readonly<DiskCounts>)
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
  break(fault: DiskImpairment): void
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
  /** Must be called after the last line. `pids` are the frozen processes that have outlived the tracer. */
  end(pids?: readonly number[]): void
}

/** Follows what a node syncs, for power cuts. */
export interface SyncWatcher {
  /** The calls that it must see. */
  readonly calls: readonly string[]
  /** `only` exists if the trace shows just the calls on these files. */
  trace(only?: readonly NodeEntry[]): Trace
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
  /** Whether a fault has paused the node, so that it must stay stopped after a freeze. */
  isPaused(): boolean
  emit(event: DiskEvent): void
}

/** How long the node's other threads run while a call is held back, so that they can acknowledge what it should store. */
const holdMs = 100
/** A process can exit while `strace` attaches to it, so a single failure means nothing. */
const maxFailures = 3
/** How often the tester looks whether a stalled thread was killed. */
const stallPollMs = 20
/** How often a fault looks for what its `strace` cannot see. */
const reviewMs = 200

export class TracedDisk implements BreakableDisk {
  readonly #options: TracedDiskOptions
  readonly #paths: KnownPaths
  readonly #log = new LogFiles()
  /** The active fault of the disk; `undefined` if it works. */
  #impairment: Impairment | undefined
  #point: CrashPoint | undefined
  #observer: StepObserver | undefined
  /** Whether the end of a fault is still to be reported. */
  #isHealing = false
  /** The active fault, until its beginning is reported. */
  #unreported: DiskFault | undefined
  /** The hits that the frozen node has not noticed yet. A scenario that waits for one would go on too early. */
  readonly #hits: DiskHit[] = []
  #counts: DiskCounts = { slowed: 0, failed: 0 }
  /** Whether a call of the node has failed or stalled since the node was started. */
  #hasFailed = false
  #attachment: Attachment | undefined
  /** Takes its lines, in runs with power cuts. */
  #trace: Trace | undefined
  /** Whether the present `strace` is being ended. */
  #isReplacing = false
  /** Whether it serves a fault that aims at one call, so that the next one must follow without a gap. */
  #isAiming = false
  /** Exists until the next `strace` is attached. */
  #freeze: Freeze | undefined
  /** Exists while a call is stalled. */
  #stallTimer: NodeJS.Timeout | undefined
  #reviewTimer: NodeJS.Timeout | undefined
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

  /** Whether the node must not get SIGCONT now. It gets it at the end of the freeze, unless it is paused then. */
  get isFrozen(): boolean {
    return this.#freeze !== undefined
  }

  get crashPoint(): CrashPointDeath | undefined {
    if (this.#held === undefined) return undefined
    const { hasReturned, isStep, point } = this.#held
    return { ...(!hasReturned && { name: point }), isStillArmed: isStep ?? this.#point !== undefined }
  }

  break(fault: DiskImpairment): void {
    const { directory, watcher } = this.#options
    this.#impairment = new Impairment(fault, {
      directory,
      log: this.#log,
      isWatched: watcher !== undefined,
      count: (effect) => {
        this.#reportBroken()
        this.#counts[effect] = (this.#counts[effect] ?? 0) + 1
        if (!('slowUs' in fault) && effect !== 'fitted') this.#hasFailed = true
      },
      report: (hit) => {
        this.#hits.push(hit)
        if (!this.#isAiming || hit.effect === 'stall') this.#reportHits()
      },
      onStray: () => {
        this.#hasFailed = true
      },
    })
    this.#unreported = faultOf(fault)
    this.#endStall()
  }

  heal(): void {
    if (this.#impairment === undefined) return
    this.#isHealing = true
    this.#impairment = this.#unreported = undefined
    this.#endStall()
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
    this.#endStall()
  }

  /** Ends the present `strace`, after which this is called again, or starts the next one. `caller` is a thread that must not get ahead. */
  #update(caller?: number): void {
    if (this.#attachment) {
      // A held or stalled call would continue.
      const mustStay = (this.#held && this.#isAlive) || this.#stallTimer
      if (!mustStay && !this.#isReplacing) void this.#replace(this.#attachment, caller)
      return
    }
    if (!this.#isAlive || this.#isHealing) this.#reportHits()
    if (this.#isHealing) {
      const counts = this.#counts
      this.#isHealing = false
      this.#counts = { slowed: 0, failed: 0 }
      this.#options.emit({ type: 'disk-healed', ...counts })
    }
    for (const done of this.#onDetached.splice(0)) done()
    if (this.#isAlive && !this.#held && !this.#attachment && this.#failures < maxFailures) this.#attach()
    if (!this.#attachment) this.#thaw()
  }

  async #replace(attachment: Attachment, caller: number | undefined): Promise<void> {
    const { pids, watcher } = this.#options
    this.#isReplacing = true
    if (this.#isAlive && (watcher || this.#isAiming || this.#impairment?.isLasting)) this.#freeze ??= new Freeze(pids)
    const freeze = this.#isAlive ? this.#freeze : undefined
    const isStill = (await freeze?.begin(attachment.pid ?? 0, caller)) ?? false
    const afterCalls = isStill ? this.#impairment?.release() : undefined
    attachment.detach()
    const problem = await attachment.ended
    if (freeze && !((await freeze.holds()) && isStill)) this.#hasGap = true
    afterCalls?.()
    this.#onEnded(problem)
  }

  #thaw(): void {
    if (!this.#options.isPaused()) this.#freeze?.end()
    this.#freeze = undefined
    this.#reportHits()
  }

  /** Does nothing if no `strace` is needed. */
  #attach(): void {
    const { directory, watcher } = this.#options
    const pids = (): readonly number[] => this.#freeze?.pids() ?? this.#options.pids()
    const impairment = this.#impairment
    const point = this.#isReady ? this.#point : undefined
    const first = impairment || point || watcher ? pids() : []
    if (first.length === 0) return
    const injection = impairment?.injection(first)
    if (!injection && !point && !watcher) return
    const job: TracerJob = { injection, point, hasSteps: this.#observer !== undefined, watched: watcher?.calls }
    const filter = isFiltered(job) ? this.#paths.filter(injection, first) : undefined
    this.#trace = watcher?.trace(filter?.files)
    this.#isAiming = impairment?.isAiming ?? false
    if (filter && (point === 'before-write' || impairment?.followsNames)) {
      this.#paths.watch(() => {
        impairment?.searchAgain()
        this.#update()
      })
    }
    const tops = [realpathSync(directory), directory]
    const fileOf = (call: Call): string => {
      const paths = filesOf(call, first[0])
      return paths.flatMap((path) => tops.flatMap((top) => fileBelow(top, path) ?? []))[0] ?? paths[0] ?? ''
    }
    const isHeld = (call: Call): boolean =>
      ((point && heldCalls[point]) ?? []).some((name) => name.replace('?', '') === call.name) &&
      (filter !== undefined || !fileOf(call).startsWith('/'))
    const stepAt = (call: Call) => (job.hasSteps ? stepOf(call, tops, first[0]) : undefined)
    const observe = impairment?.observer(injection)
    const attachment: Attachment = new Attachment(first, {
      options: [...straceOptions(job), ...(filter?.options ?? [])],
      directory,
      pids,
      line: (line) => this.#trace?.read(line),
      began: (call) => {
        if (this.#held?.isStep && this.#held.call.thread === call.thread) this.#held.hasReturned = true
        if (!call.name.startsWith('open')) this.#passStep(call, stepAt(call))
        if (point && point !== 'after-sync' && isHeld(call)) this.#hold(attachment, call, point)
        if (kindOf(call.name) === 'sync' && !fileOf(call).startsWith('/')) this.#log.countSyncs(fileOf(call))
        const thread = call.thread || String(first[0])
        if (observe) this.#react(observe({ call, thread, file: fileOf(call) }), Number(thread))
      },
      returned: (call, hasFailed) => {
        if (this.#held?.call === call) this.#held.hasReturned = true
        if (call.name.startsWith('open') && !hasFailed) this.#passStep(call, stepAt(call))
        if (point === 'after-sync' && !hasFailed && isHeld(call)) this.#hold(attachment, call, point)
      },
      attached: () => {
        const traced = pids()
        if (this.#isReplacing || traced.length === 0) return
        this.#failures = 0
        this.#endGap(traced)
        // The filter hides whether a new process sets up io_uring, and how it opens its files.
        this.#hasGap = filter !== undefined && this.#onTraced.length > 0
        this.#thaw()
        this.#reportBroken()
        for (const proceed of this.#onTraced.splice(0)) proceed()
        if (impairment?.isLasting) this.#reviewRegularly(impairment, traced)
      },
      missed: () => this.#update(),
    })
    this.#attachment = attachment
    void attachment.ended.then((problem) => this.#isReplacing || this.#onEnded(problem))
  }

  #reviewRegularly(impairment: Impairment, pids: readonly number[]): void {
    this.#reviewTimer = setTimeout(() => {
      if (this.#isReplacing) return
      if (impairment.review(pids)) this.#update()
      else this.#reviewRegularly(impairment, pids)
    }, reviewMs)
  }

  #onEnded(problem: string | undefined): void {
    const { emit, node, pids } = this.#options
    // A node that is killed before this `strace` could attach has made no call since the last one.
    const hasStayedFrozen = this.#freeze !== undefined && !this.#isReplacing
    this.#attachment = undefined
    this.#isReplacing = false
    this.#trace?.end(this.#freeze?.pids())
    this.#paths.stopWatching()
    clearTimeout(this.#reviewTimer)
    if (problem !== undefined) {
      this.#hasGap ||= !hasStayedFrozen
      if (this.#held) this.#held.hasReturned = true
      if (pids().length > 0 && ++this.#failures === maxFailures)
        emit({ type: 'harness', what: `strace could not attach to ${node}: ${problem}` })
    }
    this.#endStall()
  }

  #react(reaction: Reaction, thread: number): void {
    if (reaction === 'replace') this.#update(thread)
    if (reaction !== 'stall' || this.#isReplacing) return
    // `strace` would keep a killed thread, and so its process, until the stall is over.
    this.#stallTimer ??= setInterval(() => isDying(thread) && this.#endStall(), stallPollMs)
  }

  #endStall(): void {
    clearInterval(this.#stallTimer)
    this.#stallTimer = undefined
    this.#update()
  }

  #endGap(pids: readonly number[]): void {
    if (this.#hasGap) this.#options.watcher?.endGap(pids)
    this.#hasGap = false
  }

  #reportHits(): void {
    for (const hit of this.#hits.splice(0)) this.#options.emit({ type: 'disk-hit', ...hit })
  }

  #reportBroken(): void {
    if (this.#unreported) this.#options.emit({ type: 'disk-broken', how: this.#unreported })
    this.#unreported = undefined
  }

  #hold(attachment: Attachment, call: Call, point: CrashPoint): void {
    if (this.#held || this.#isReplacing) return
    this.#held = { call, point, hasReturned: false }
    this.#killTimer = setTimeout(() => this.#kill(attachment), holdMs)
  }

  #passStep(call: Call, step: FileCall | undefined): void {
    if (step === undefined || this.#held || this.#isReplacing) return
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
