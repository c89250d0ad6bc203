/** Drives the scheduler of a simulation from the real event loop, and starts its processes. */
import type { Socket } from 'node:net'
import { SimulationRefused } from '../../../system/runtime.ts'
import { Scheduler } from '../../sim/scheduler.ts'
import { SharedObjects } from './globals.ts'
import { binding, builtin } from './internals.ts'
import { runProgram } from './modules.ts'
import { type Host, Process, type ProcessOptions } from './process.ts'
import { refuseUnknownResources } from './refusals.ts'
import { type Original, outside, replace } from './replace.ts'
import { progress } from './watchdog.ts'

/** A native write can plan another one. */
const turnsPerStep = 2
/** The real event loop turns after this many events, so that Node.js can free memory. */
const eventsPerTurn = 5000

let loops = 0

export class Loop implements Host {
  readonly clock = new Scheduler()
  isInEvent = false
  readonly #shared = new SharedObjects()
  /** Each failure is repeated as the first run of a process, so that run makes the slower checks. */
  readonly #isFirst = loops++ === 0
  readonly #waiting: Process[] = []
  #refusal: string | undefined

  /** Its program begins after `bootUs`. */
  spawn(options: Omit<ProcessOptions, 'host'>, bootUs = 0): Process {
    const self = new Process({ ...options, host: this })
    const { program } = options
    if (program) self.inPool(() => runProgram(self, program), bootUs)
    return self
  }

  /** Returns the number of events so far. Rejects with `SimulationRefused` if a program leaves the simulation. */
  async runUntil(isOver: () => boolean): Promise<number> {
    const endChecks = this.#isFirst ? refuseUnknownResources() : undefined
    try {
      await new Promise<void>((resolve, reject) => this.#continue(isOver, { resolve, reject }))
    } finally {
      endChecks?.()
      progress[0] = 0
    }
    const changed = this.#shared.firstChange()
    if (changed) this.refuse(`a node replaces ${changed} after its start, and all simulated nodes share that`)
    if (this.#refusal !== undefined) throw new SimulationRefused(this.#refusal)
    return this.clock.events
  }

  turnFor(process: Process): void {
    if (!this.#waiting.includes(process)) this.#waiting.push(process)
  }

  refuse(why: string): void {
    this.#refusal ??= why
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
          if (this.#refusal !== undefined || isOver()) return end.resolve()
          progress[0] = this.clock.events + 1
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
  Process.current = self
}

export function noticeHttp2(): void {
  const http2 = binding<{ Http2Session: new () => object }>('http2')
  http2.Http2Session = new Proxy(http2.Http2Session, {
    construct(Real, given) {
      if (Process.current) Process.current.needsRealLoop = true
      return Reflect.construct(Real, given)
    },
  })
  // A session wraps each socket that is not native. The wrapper reads at once, and would claim to be connected.
  const read: Original = replace(
    builtin<{ prototype: object }>('internal/js_stream_socket').prototype,
    'read',
    function (this: Socket & { readonly stream?: Socket }, _self, ...given: unknown[]) {
      if (this.stream?.connecting && !this.connecting) {
        Reflect.set(this, 'connecting', true)
        this.stream.once('connect', () => Object.assign(this, { connecting: false }).emit('connect'))
      }
      return read.apply(this, given)
    },
  )
}
