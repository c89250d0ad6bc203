/** One simulated node: starts its programs, waits until they are ready, and lets faults hit them. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Clock } from '../../base/clock.ts'
import type { Random } from '../../base/random.ts'
import { eventsInLine } from '../../clients/node-monitor.ts'
import { checksOf, commandsOf } from '../../definitions/check-definition.ts'
import type { CommandLine, DefinedNode, ReadyCheck, SystemDefinition } from '../../definitions/definition.ts'
import { prepareDirectory } from '../../definitions/nodes.ts'
import { MachineClock } from '../../faults/clock.ts'
import { lineSplitter } from '../../processes/program-output.ts'
import type { CrashPoint } from '../../system/controls.ts'
import { type Death, isListed } from '../../system/crashes.ts'
import type { StepObserver } from '../../system/disk-steps.ts'
import type { EventWithoutTime } from '../../system/events.ts'
import type { Observers } from '../../system/runtime.ts'
import { lastWordsIn } from '../local/last-words.ts'
import { isReady, type LineRouter } from '../third-party/process.ts'
import { programOf } from './command.ts'
import { standardInput } from './guest/globals.ts'
import type { Loop } from './guest/loop.ts'
import type { Process } from './guest/process.ts'
import type { Log } from './log.ts'
import { Disk, type DiskFault } from './machine/disk.ts'
import type { Machine } from './machine/machine.ts'
import { UnsyncedNames } from './machine/unsynced-names.ts'

/** What runs on the nodes. */
export interface Programs {
  readonly definition: SystemDefinition
  /** Carries the lines that the nodes print, in place of the network. */
  readonly router?: LineRouter
  /** The working directory of all nodes. Default: each has its own. */
  readonly workingDirectory?: string
  /** May replace the error of a failed start. */
  explainStart?(error: Error): Error
}

export interface NodeOptions extends Programs, Pick<Machine, 'files' | 'network'> {
  readonly view: DefinedNode
  readonly loop: Loop
  /** Runs the functions of the definition. */
  readonly tester: Process
  readonly random: Random
  readonly log: Log
  readonly onTrace: Observers['onTrace']
  emit(event: EventWithoutTime): void
}

/** The time from a start of the node to its death. */
interface Life {
  readonly processes: Process[]
  /** The number of lines in the log before it. */
  readonly firstLine: number
  isReady: boolean
  isPaused: boolean
  hasDiskFailed: boolean
}

const readyPollMs = 50
/** The time after which a node that has crashed as expected is started again. */
const restartDelayUs = 1_000_000

export class SimulatedNode implements Machine {
  readonly id: string
  readonly clock: MachineClock
  readonly disk: Disk
  readonly files: Machine['files']
  readonly network: Machine['network']
  watch: Machine['watch']
  /** Why its last check for readiness failed. */
  problem = ''
  readonly #options: NodeOptions
  readonly #trueClock: Clock
  #life: Life | undefined
  #starts = 0
  #armed: CrashPoint | undefined
  #cancelRestart = (): void => undefined

  constructor(options: NodeOptions) {
    this.#options = options
    this.#trueClock = options.loop.clock
    this.id = options.view.id
    this.clock = new MachineClock(this.#trueClock)
    this.disk = new Disk(this.#trueClock, options.random.fork('disk'))
    this.files = options.files
    this.network = options.network
  }

  get isReady(): boolean {
    return this.#life?.isReady ?? false
  }

  start(): void {
    this.#armed = undefined
    if (this.#life) return
    const { emit, log, tester } = this.#options
    const life = { processes: [], firstLine: log.count, isReady: false, isPaused: false, hasDiskFailed: false }
    this.#life = life
    emit({ type: 'node-started', node: this.id })
    tester.post(() => void this.#startAll(life))
  }

  kill(): void {
    this.#die({ wanted: true, how: 'SIGKILL', cause: 'kill' })
  }

  /** As for real processes, a node that is dead already is reported dead again. */
  cutPower(undoesNames = false): void {
    this.#end()
    const lostBytes = this.disk.losePower()
    if (!undoesNames) this.watch?.names.commitAll()
    const undoneNames = this.watch?.names.undo() ?? []
    this.#options.emit({
      type: 'node-dead',
      node: this.id,
      wanted: true,
      how: 'power cut',
      cause: 'power-cut',
      lostBytes,
      ...(undoneNames.length > 0 && { undoneNames }),
    })
  }

  arm(point: CrashPoint): void {
    this.#armed = point
  }

  pass(point: CrashPoint): void {
    if (this.#armed !== point) return
    this.#armed = undefined
    this.#dieAt(point)
  }

  watchSteps(observer: StepObserver | undefined): void {
    const { random, view } = this.#options
    this.watch = observer && {
      directory: view.dir,
      names: new UnsyncedNames(this.#trueClock, random.fork(`names ${this.#starts}`)),
      pass: (call) => {
        const step = observer(call)
        if (step !== undefined) this.#dieAt(step)
      },
    }
  }

  #dieAt(point: string): void {
    this.#die({ wanted: true, how: `crash point ${point}`, cause: 'crash-point', crashPoint: point })
  }

  setPaused(isPaused: boolean): void {
    const life = this.#life
    if (life === undefined || life.isPaused === isPaused) return
    life.isPaused = isPaused
    for (const each of life.processes) each[isPaused ? 'pause' : 'resume']()
    this.#options.emit({ type: isPaused ? 'node-paused' : 'node-resumed', node: this.id })
  }

  breakDisk(fault: DiskFault): void {
    this.disk.fault = fault
    this.#options.emit({ type: 'disk-broken', node: this.id, how: 'fails' in fault ? fault.fails : 'slow' })
  }

  healDisk(): void {
    const { counts, fault } = this.disk
    if (fault === undefined) return
    if (this.#life && counts.failed > 0) this.#life.hasDiskFailed = true
    this.disk.fault = undefined
    this.disk.counts = { slowed: 0, failed: 0 }
    this.#options.emit({ type: 'disk-healed', node: this.id, ...counts })
  }

  /** Starts each process once the one before it is ready. */
  async #startAll(life: Life): Promise<void> {
    const { definition, emit, view } = this.#options
    prepareDirectory(definition, view)
    for (const [name, command] of Object.entries(commandsOf(definition.start(view)))) {
      if (this.#life !== life) return
      const bootUs = this.#options.random.between(30_000, 90_000)
      this.#spawn(life, { name, command, bootUs })
      await sleep(bootUs / 1000 + 5)
      for (const check of checksOf(definition, name))
        while (this.#life === life && !(await this.#passes(check))) await sleep(readyPollMs)
    }
    if (this.#life !== life) return
    life.isReady = true
    emit({ type: 'node-ready', node: this.id })
  }

  async #passes(check: ReadyCheck): Promise<boolean> {
    const { view } = this.#options
    if ('port' in check) {
      this.problem = `it does not listen on ${view.listen[check.port]}`
      return this.network.isListening(this.id, view.port[check.port] ?? 0)
    }
    this.problem = 'its check `ready` does not pass'
    return isReady(check, view).catch((error: unknown) => {
      this.problem = `its check \`ready\` fails with ${error}`
      return false
    })
  }

  #spawn(life: Life, { name, command, bootUs }: { name: string; command: CommandLine; bootUs: number }): void {
    const { definition, emit, log, loop, random, router, view, workingDirectory: cwd = view.dir } = this.#options
    const report = (line: string): void => {
      for (const event of eventsInLine(line, definition.logEvents ?? {}, definition.group !== undefined))
        emit({ type: 'trace', node: this.id, event })
    }
    const send = (line: string): void => self.act(() => this.#options.tester.post(() => router?.receive(this.id, line)))
    const [stdout, stderr] = [router ? lineSplitter(send) : log.writer(report), log.writer(report)]
    log.add(`$ ${command.join(' ')}`)
    const self = loop.spawn(
      {
        machine: this,
        cwd,
        pid: 1000 * (view.index + 1) + ++this.#starts,
        program: programOf(command, cwd),
        random: random.fork(`start ${this.#starts}`),
        onOutput: (fd, bytes) => (fd === 1 ? stdout : stderr)(bytes),
        onExit: (exitCode) => this.#onExit(life, { exitCode, how: `exit ${exitCode}${name && ` of ${name}`}` }),
      },
      bootUs,
    )
    if (life.isPaused) self.pause()
    life.processes.push(self)
    router?.attach(this.id, (line, done) => {
      this.#options.onTrace?.(this.#trueClock.monotonicUs(), this.id, line)
      self.post(() => standardInput(self).write(`${line}\n`))
      done()
    })
  }

  #onExit(life: Life, exit: { readonly exitCode: number; readonly how: string }): void {
    const { definition, log } = this.#options
    if (life.hasDiskFailed || this.disk.counts.failed > 0)
      return this.#die({ ...exit, wanted: true, how: `disk: ${exit.how}`, cause: 'disk' })
    const death = { ...exit, ...lastWordsIn(log.since(life.firstLine), exit) }
    const isExpected = isListed(death, definition.expectedCrashes ?? [])
    this.#die({ ...death, cause: 'itself', wanted: isExpected, ...(isExpected && { isExpected }) })
    if (isExpected) this.#cancelRestart = this.#trueClock.after(restartDelayUs, () => this.start())
  }

  #die(death: Omit<Death, 'type' | 'node' | 'timeUs'>): void {
    if (this.#end()) this.#options.emit({ type: 'node-dead', node: this.id, ...death })
  }

  /** Returns whether the node was alive. */
  #end(): boolean {
    const life = this.#life
    this.#cancelRestart()
    this.#life = undefined
    for (const each of life?.processes ?? []) each.kill()
    if (life) this.#options.router?.detach(this.id)
    return life !== undefined
  }
}
