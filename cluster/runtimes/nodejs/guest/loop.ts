/** Drives the scheduler of a simulation from the real event loop, and starts its processes. */
import { type Refusal, SimulationRefused } from '../../../interfaces/runtime.ts'
import { Scheduler } from '../../sim/scheduler.ts'
import { missedAddon } from './addons.ts'
import { FunctionCoverage } from './coverage.ts'
import type { Meter } from './meter.ts'
import { runProgram } from './modules.ts'
import { type Host, Process, type ProcessOptions } from './process.ts'
import { SharedObjects, showPropertiesOf } from './properties.ts'
import { refuseUnknownResources } from './refusals.ts'
import { outside } from './replace.ts'

/** A native write can plan another one. */
const turnsPerStep = 2
/** The real event loop turns after this many events, so that Node.js can free memory. */
const eventsPerTurn = 5000

/** Limits a run, and ends it early. */
export interface Limits {
  readonly budget: Meter<Process>
  beforeEvent(): void
  afterEvents(): void
  /** See `Host`. */
  abandon(note: string | undefined): void
}

let loops = 0

export class Loop implements Host {
  readonly clock = new Scheduler()
  readonly pids = new Set<number>()
  isInEvent = false
  limits: Limits | undefined
  readonly #shared = new SharedObjects()
  /** Each failure is repeated as the first run of a process, so that run makes the slower checks. */
  readonly #isFirst = loops++ === 0
  readonly #waiting: Process[] = []
  #refusal: Refusal | undefined

  /** Its program begins after `bootUs`. */
  spawn(options: Omit<ProcessOptions, 'host'>, bootUs = 0, run = runProgram): Process {
    const self = new Process({ ...options, host: this })
    const { pid, program } = options
    this.pids.add(pid)
    self.onDeath(() => this.pids.delete(pid))
    if (program) self.inPool(() => run(self, program), bootUs)
    return self
  }

  /** Returns the number of events so far. Rejects with `SimulationRefused` if a program leaves the simulation. */
  async runUntil(isOver: () => boolean): Promise<number> {
    const endChecks = this.#isFirst ? refuseUnknownResources() : undefined
    Process.host = this
    try {
      await new Promise<void>((resolve, reject) => this.#continue(isOver, { resolve, reject }))
      // Pending native callbacks must run while `refuseStrayCall` still stops them.
      for (let turn = 0; turn < turnsPerStep; turn++) await new Promise((resolve) => setImmediate(resolve))
    } finally {
      Process.host = undefined
      showPropertiesOf(undefined)
      endChecks?.()
      this.limits?.afterEvents()
    }
    const changed = this.#shared.firstChange()
    if (changed) this.refuse(`a node replaces ${changed} after its start, and all simulated nodes share that`)
    if (this.#refusal !== undefined) throw new SimulationRefused(this.#refusal.why, this.#refusal)
    return this.clock.events
  }

  enter(process: Process): void {
    showPropertiesOf(process)
    Process.current = process
  }

  turnFor(process: Process): void {
    if (!this.#waiting.includes(process)) this.#waiting.push(process)
  }

  refuse(why: string, remedy?: string): void {
    this.#refusal ??= { why, remedy }
  }

  refusalForExit(process: Process, error: unknown): Refusal | undefined {
    return missedAddon(process, error)
  }

  get budget(): Meter<Process> | undefined {
    return this.limits?.budget
  }

  abandon(note: string | undefined): void {
    if (this.#refusal === undefined) this.limits?.abandon(note)
  }

  afterLoading(): void {
    this.#shared.separate()
  }

  /** Events run in an immediate, because inside a promise job V8 runs no other promise jobs. */
  #continue(isOver: () => boolean, end: { resolve(): void; reject(error: unknown): void }): void {
    const run = (): void => {
      this.isInEvent = true
      try {
        for (let left = eventsPerTurn; left > 0 && this.#waiting.length === 0; left--) {
          this.limits?.beforeEvent()
          FunctionCoverage.active?.beforeEvent()
          if (this.#refusal !== undefined || isOver()) return end.resolve()
          if (!this.clock.step()) throw new Error('the simulation has no event left')
        }
        this.#continue(isOver, end)
      } catch (error) {
        Process.current = undefined
        end.reject(error)
      } finally {
        this.isInEvent = false
      }
    }
    const self = this.#waiting.shift()
    if (self === undefined) setImmediate(run)
    else turnAs(self, turnsPerStep, run)
  }
}

/** Runs turns of the real event loop. Callbacks from native code then belong to this simulated process. */
function turnAs(self: Process, turns: number, done: () => void): void {
  outside(() =>
    setImmediate(() => {
      if (turns > 1) return turnAs(self, turns - 1, done)
      Process.current = undefined
      self.afterTurn()
      done()
    }),
  )
  self.options.host.enter(self)
}
