/**
 * A simulated process: the event loop of one start of a program, in virtual time. All processes share this thread. Each
 * callback ends with empty queues of ticks and promise jobs, so one variable tells whose code runs.
 */
import { AsyncResource } from 'node:async_hooks'
import { constants } from 'node:os'
import { inspect } from 'node:util'
import type { Cancel } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import type { Refusal, SimulationRefused } from '../../../interfaces/runtime.ts'
import type { SourceLine } from '../../../interfaces/stacks.ts'
import type { Waiting } from '../../../interfaces/waiting.ts'
import type { Machine } from '../machine/machine.ts'
import { endIfIdle, handleUncaught } from './endings.ts'
import { drain, priorityQueue, resetAsyncContext } from './internals.ts'
import type { Cause, Meter, Runaway } from './meter.ts'

/** A Go program that was built for the simulation. */
export interface GoProgram {
  /** The path of its WebAssembly. */
  readonly file: string
  readonly name: string
  /** The directories of the store's own packages. */
  readonly ownDirectories: readonly string[]
}

/** What a command asks Node.js to run. */
export interface Program {
  /** If it exists, it runs in place of the script. */
  readonly go?: GoProgram
  readonly script: string
  readonly args: readonly string[]
  /** Changes to the tester's environment. `null` removes a variable. */
  readonly env: Readonly<Record<string, string | null>>
  /** The files of `--env-file` and `--env-file-if-exists`. */
  readonly envFiles?: readonly { readonly path: string; readonly isOptional: boolean }[]
  /** The modules of `--require` and `--import`. */
  readonly preloads: readonly string[]
  /** The launcher that compiles its TypeScript. Default: Node.js strips the types. */
  readonly launcher?: 'tsx' | 'ts-node'
}

/** What a process needs from the loop of the whole simulation. */
export interface Host {
  /** Whether an event of the scheduler runs. Only then can a process drain its promise jobs. */
  readonly isInEvent: boolean
  /** The ids of the processes that are alive. */
  readonly pids: ReadonlySet<number>
  /** Makes this process the current one. */
  enter(process: Process): void
  /** Lets the real event loop turn as this process, before the next event of the simulation. */
  turnFor(process: Process): void
  /** Ends the simulation, because a program has left it. */
  refuse(why: string, remedy?: string): void
  /** Returns a reason if the simulation itself has made this process fail. */
  refusalForExit(process: Process, error: unknown): Refusal | undefined
  /** Called after a step in which a program has loaded code. */
  afterLoading(process: Process): void
  /** Absent if the work is not limited. */
  readonly budget: Meter<Process> | undefined
  /** Called within a callback that may never return. Ends the run there, if it was stopped or a node has run away. */
  abandon(note: string | undefined): void
}

export interface ProcessOptions {
  readonly host: Host
  readonly machine: Machine
  /** Absent for the tester, whose modules are loaded already. */
  readonly program?: Program
  readonly cwd: string
  readonly pid: number
  readonly random: Random
  onOutput(fd: number, bytes: Uint8Array): void
  /** The process has exited by itself, or by a signal that it did not handle. `error` is what it did not catch. */
  onExit(end: number | NodeJS.Signals, error?: unknown): void
  /** The process goes on after an uncaught error, because it has a handler for them. */
  onIgnoredError?(error: unknown): void
  /** The process has exceeded the budget of the run, and must be killed. */
  onRunaway?(runaway: Runaway): void
}

/** A timer, socket or request that may keep its process alive. */
export interface Resource {
  hasRef(): boolean
  /** Called when the process dies. */
  release?(): void
}

export interface Task {
  /** `undefined` once it was cancelled. */
  run: (() => void) | undefined
  readonly dueUs: number
  readonly sequence: number
  /** Its position in the heap of timers, or 0. */
  position: number
  /** Absent if it is an origin of work. */
  readonly causes?: Cause[] | undefined
  /** The number of jobs of the thread pool in a row that have led to it. */
  readonly jobs?: number
}

/** Unwinds the stack of a process that has exited or was killed in the middle of a callback. */
export const exited = new Error('the process has exited')

/** Code takes no virtual time, so loops that wait for the clock must be made to consume some. */
const freeClockReads = 100_000
const freeImmediates = 1000
const immediateUs = 100
/** A longer chain of jobs in the thread pool is a program's way to poll a file, and stands for a timer. */
const jobsPerCause = 30
/** Timers run up to this much late. Otherwise nodes with equal timeouts would stay in step for ever. */
const maxLatenessUs = 500

const phases = ['timers', 'events', 'immediates'] as const

export class Process {
  /** The process whose code runs now. */
  static current: Process | undefined
  /** The simulation that runs now. */
  static host: Host | undefined
  /** Set while a debugger waits for its moment. */
  static beforeCallback: ((process: Process) => void) | undefined

  readonly options: ProcessOptions
  /** Changes only after its death. See `after-death.ts`. */
  machine: Machine
  /** The numbers that the program sees. */
  readonly random: Random
  readonly resources = new Set<Resource>()
  /** Its values of the properties that each program has for itself. */
  readonly slots = new Map<symbol, unknown>()
  cwd: string
  umask = 0o022
  isDead = false
  /** Native HTTP/2 sessions write only when the real event loop turns. */
  needsRealLoop = false
  hasLoadedCode = false
  /** The number of callbacks so far, and the causes of the current one. */
  callbacks = 0
  causes: Cause[] = []
  /** Set by `process.setUncaughtExceptionCaptureCallback`. */
  capture: ((error: unknown) => void) | null = null
  /** The callbacks of `process.addUncaughtExceptionCaptureCallback`, latest first. */
  readonly addedCaptures: ((error: unknown) => unknown)[] = []
  /** While one of these exists, it gets the refusals of this process, and the simulation goes on. */
  readonly guards = new Set<(refusal: SimulationRefused) => void>()
  /** Exists in a Go program: the store's own frames in the goroutine that runs now, innermost first. */
  ownFrames?: () => SourceLine[]
  /** Exists in a Go program: the same for a goroutine that the watchdog has interrupted, with the first line of each function. */
  interruptedFrames?: () => SourceLine[]
  /** Exists in a Go program. */
  goroutines?: () => Waiting[]
  /** Exists in a Go program, which gets its signals here. */
  onSignal?: (name: NodeJS.Signals) => void
  readonly #cleanups: (() => void)[] = []
  readonly #timing: Random
  readonly #startUs: number
  readonly #timers = priorityQueue<Task>(
    (a, b) => a.dueUs - b.dueUs || a.sequence - b.sequence,
    (task, position) => {
      task.position = position
    },
  )
  #sequence = 0
  #events: Task[] = []
  #immediates: Task[] = []
  /** The remaining tasks of the current phase, last first. */
  #batch: Task[] = []
  #phase = 0
  #isPaused = false
  /** The uptime until which a blocking call holds the process. */
  #blockedUntilUs = 0
  /** Exists while a blocking call hangs. It has the actions that followed that call. */
  #afterHang: (() => void)[] | undefined
  #clockReads = 0
  #immediateRounds = 0
  #jobs = 0
  #wake: { readonly dueUs: number; readonly cancel: Cancel } | undefined

  constructor(options: ProcessOptions) {
    this.options = options
    this.machine = options.machine
    this.cwd = options.cwd
    this.random = options.random.fork('program')
    this.#timing = options.random.fork('timing')
    this.#startUs = this.machine.clock.monotonicUs()
  }

  /** Absent for the tester, whose work is not limited. */
  get budget(): Meter<Process> | undefined {
    return this.options.program && this.options.host.budget
  }

  get uptimeUs(): number {
    return Math.max(this.#machineUs, this.#blockedUntilUs)
  }

  /** How far blocking calls have taken this process ahead of its machine. */
  get aheadUs(): number {
    return this.uptimeUs - this.#machineUs
  }

  /** Like `aheadUs`, but counts as a reading of the clock. */
  readAheadUs(): number {
    if (++this.#clockReads > freeClockReads) this.block(1)
    return this.aheadUs
  }

  /** Lets time pass within a callback. */
  block(us: number): void {
    if (us > 0) this.#blockedUntilUs = this.uptimeUs + us
  }

  /** Blocks until the returned function is called. The callback runs to its end, but other machines see nothing of it. */
  hang(): () => void {
    const actions: (() => void)[] = []
    this.#afterHang = actions
    return () => {
      this.#afterHang = undefined
      for (const action of actions) this.act(action)
      this.#sleep()
    }
  }

  /** Does something that other machines can see, once the blocking calls before it have taken their time. */
  act(action: () => void): void {
    if (this.#afterHang) return void this.#afterHang.push(action)
    const aheadUs = this.#blockedUntilUs - this.#machineUs
    try {
      if (aheadUs > 0) this.machine.clock.after(aheadUs, () => this.isDead || action())
      else if (!this.isDead) action()
    } catch (error) {
      this.failInternally(inspect(error))
    }
  }

  /** Runs a callback at this uptime. */
  at(dueUs: number, run: () => void): Task {
    const task = { run, dueUs, sequence: this.#sequence++, position: 0 }
    this.#timers.insert(task)
    this.budget?.onScheduled(this)
    if (Process.current !== this) this.#sleep()
    return task
  }

  cancel(task: Task): void {
    if (task.position > 0) this.#timers.removeAt(task.position)
    task.position = 0
    task.run = undefined
  }

  immediate(run: () => void): void {
    // A long chain of immediates is a program's way to poll, and stands for a timer.
    const causes = this.#immediateRounds > freeImmediates ? undefined : this.causes
    this.#immediates.push({ run, dueUs: 0, sequence: 0, position: 0, causes })
    this.budget?.onScheduled(this)
    if (Process.current !== this) this.#sleep()
  }

  /** Delivers an I/O event. Called by the scheduler, it runs at once if the process can run. */
  post(run: () => void, causes?: Cause[], jobs = 0): void {
    if (this.isDead) return
    this.#events.push({ run, dueUs: 0, sequence: 0, position: 0, causes, jobs })
    if (Process.current === undefined && this.options.host.isInEvent) this.step()
    else if (Process.current !== this) this.#sleep()
  }

  /** Work of the thread pool, which completes after `us`. Default: a short random time. `stall` may delay it further. */
  inPool(complete: () => void, us = this.#timing.between(20, 300), stall?: (done: () => void) => void): void {
    const context = new AsyncResource('SimulatedWork')
    const work = { hasRef: () => true }
    // A loop of failed calls keeps its origin, which counts the failures.
    const isPolling = this.#jobs >= jobsPerCause && this.causes.every(({ origin }) => origin.failures === 0)
    const [causes, jobs] = isPolling ? [undefined, 0] : [this.causes, this.#jobs + 1]
    const deliver = (): void =>
      this.post(
        () => {
          this.resources.delete(work)
          context.runInAsyncScope(complete)
        },
        causes,
        jobs,
      )
    this.resources.add(work)
    this.budget?.onScheduled(this)
    if (us === 0) deliver()
    else this.machine.clock.after(this.uptimeUs - this.#machineUs + us, stall ? () => stall(deliver) : deliver)
  }

  pause(): void {
    this.#isPaused = true
  }

  /** A process that continues may see its timers or its sockets first. */
  resume(): void {
    this.#isPaused = false
    if (this.#batch.length === 0) this.#phase = this.#timing.pick([0, 2])
    this.#sleep()
  }

  kill(): void {
    if (this.isDead) return
    this.isDead = true
    this.#wake?.cancel()
    for (const resource of this.resources) resource.release?.()
    this.resources.clear()
    for (const cleanup of this.#cleanups.splice(0)) cleanup()
  }

  onDeath(cleanup: () => void): void {
    if (this.isDead) this.machine.clock.after(0, cleanup)
    else this.#cleanups.push(cleanup)
  }

  /** Lets the program handle a signal. Without a listener, the signal ends it at once. */
  signal(name: NodeJS.Signals): void {
    if (this.onSignal) return this.onSignal(name)
    const events: NodeJS.EventEmitter = process
    this.post(() => events.emit(name, name, constants.signals[name]) || this.dieOf(name))
  }

  /** The default action of a signal. It calls no listener of `exit`. Node.js starts its debugger on SIGUSR1 instead. */
  dieOf(name: NodeJS.Signals): void {
    if (this.isDead || name === 'SIGUSR1') return
    this.kill()
    this.options.onExit(name)
  }

  /** Ends the whole simulation, without a finding. */
  refuse(why: string, remedy?: string): void {
    this.options.host.refuse(why, remedy)
    this.kill()
  }

  failInternally(stack: string): void {
    if (!this.isDead) this.refuse(`${this.machine.id} hits an internal error of Node.js or of the simulator: ${stack}`)
  }

  /** Ends the process at once. The listeners of `exit` have run, if they do at all. */
  exit(exitCode: number, error?: unknown): void {
    if (this.isDead) return
    const refusal = exitCode === 0 ? undefined : this.options.host.refusalForExit(this, error)
    if (refusal !== undefined) return this.refuse(refusal.why, refusal.remedy)
    this.kill()
    this.options.onExit(exitCode & 255, error)
  }

  /** Handles an uncaught exception as Node.js does. Must be called as this process. */
  fail(error: unknown, origin: NodeJS.UncaughtExceptionOrigin = 'uncaughtException'): void {
    if (this.isDead) return
    if (this.options.program === undefined) return this.options.onExit(1, error)
    handleUncaught(this, error, origin)
  }

  /** Runs the callbacks that are ready. */
  step(): void {
    if (this.#isPaused || this.isDead) return
    const { host, program } = this.options
    host.enter(this)
    this.#clockReads = 0
    if (this.budget) this.budget.runAs(this, this.#runTasks)
    else this.#runTasks()
    if (program && !this.needsRealLoop && this.#isIdle()) this.#run(() => this.#exitIfIdle())
    if (this.hasLoadedCode && program) host.afterLoading(this)
    this.hasLoadedCode = false
    Process.current = undefined
    if (this.needsRealLoop) host.turnFor(this)
    this.#sleep()
  }

  readonly #runTasks = (): void => {
    while (!this.isDead && !this.#afterHang && this.#blockedUntilUs <= this.#machineUs) {
      const task = this.#nextTask()
      if (task === undefined) break
      this.callbacks++
      Process.beforeCallback?.(this)
      this.budget?.onCallback()
      this.causes = task.causes ?? []
      this.#jobs = task.jobs ?? 0
      if (task.run) this.#run(task.run)
      if (this.needsRealLoop) break
    }
  }

  /** Called after the real event loop has turned as this process, which may have planned callbacks. */
  afterTurn(): void {
    if (this.options.program && this.#isIdle()) this.immediate(() => this.#exitIfIdle())
    this.#sleep()
  }

  get #machineUs(): number {
    return this.machine.clock.monotonicUs() - this.#startUs
  }

  get #isReady(): boolean {
    return this.#batch.length + this.#events.length + this.#immediates.length > 0
  }

  /** Goes through the phases of libuv's loop. */
  #nextTask(): Task | undefined {
    for (let tried = 0; tried < phases.length && this.#batch.length === 0; tried++) {
      this.#phase = (this.#phase + 1) % phases.length
      const phase = phases[this.#phase]
      if (phase === 'timers') this.#takeTimers()
      else if (phase === 'events' && this.#events.length > 0)
        [this.#batch, this.#events] = [this.#events.reverse(), this.#batch]
      else if (phase === 'immediates') this.#takeImmediates()
    }
    if (this.#batch.length === 0) this.#phase = 0
    return this.#batch.pop()
  }

  #takeTimers(): void {
    const nowUs = this.#machineUs
    for (let task = this.#timers.peek(); task !== undefined && task.dueUs <= nowUs; task = this.#timers.peek()) {
      this.#timers.removeAt(task.position)
      task.position = 0
      this.#batch.push(task)
    }
    this.#batch.reverse()
  }

  #takeImmediates(): void {
    this.#immediateRounds = this.#immediates.length === 0 ? 0 : this.#immediateRounds + 1
    if (this.#immediateRounds === 0) return
    if (this.#immediateRounds > freeImmediates) this.block(immediateUs)
    ;[this.#batch, this.#immediates] = [this.#immediates.reverse(), this.#batch]
  }

  #run(callback: () => void): void {
    for (let run: (() => void) | undefined = callback; ; run = undefined) {
      try {
        run?.()
        return drain()
      } catch (error) {
        resetAsyncContext()
        this.fail(error)
      }
    }
  }

  #isIdle(): boolean {
    if (this.isDead || this.#isReady) return false
    for (const resource of this.resources) if (resource.hasRef()) return false
    return true
  }

  #exitIfIdle(): void {
    endIfIdle(this, () => this.#isIdle())
  }

  /** Plans the next step, unless an earlier one is planned. */
  #sleep(): void {
    const firstUs = this.#isReady ? 0 : this.#timers.peek()?.dueUs
    if (firstUs === undefined || this.isDead || this.#isPaused || this.#afterHang) return
    const dueUs = Math.max(firstUs, this.uptimeUs)
    if (this.#wake !== undefined && this.#wake.dueUs <= dueUs) return
    this.#wake?.cancel()
    const latenessUs = this.#isReady ? 0 : this.#timing.below(maxLatenessUs)
    const cancel = this.machine.clock.after(dueUs - this.#machineUs + latenessUs, () => {
      this.#wake = undefined
      this.step()
    })
    this.#wake = { dueUs: dueUs + latenessUs, cancel }
  }
}
