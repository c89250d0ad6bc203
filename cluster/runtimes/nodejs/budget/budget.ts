/**
 * The budget of work of one simulated run. A node that exceeds it is stopped, and the run ends with that failure. This file
 * counts the callbacks, and connects the other parts to the loop. `watchdog.ts` notices a callback that never returns.
 */
import type { Clock } from '../../../base/clock.ts'
import type { Link } from '../../../interfaces/controls.ts'
import type { Cutoff } from '../../../interfaces/runtime.ts'
import type { FailedCall, Meter } from '../guest/meter.ts'
import { callerText } from '../guest/own-code.ts'
import type { Process } from '../guest/process.ts'
import type { Socket } from '../machine/socket.ts'
import { Calm } from './calm.ts'
import { figure } from './figure.ts'
import { MemoryBudget } from './memory.ts'
import { MessageBudget } from './messages.ts'
import { Retries } from './retries.ts'
import { nextCallback } from './watchdog.ts'

export interface BudgetOptions {
  readonly nodes: number
  /** Multiplies all limits. */
  readonly scale: number
  readonly cutoff?: Cutoff | undefined
}

/** A program that polls with `setImmediate` schedules 10,000 callbacks in a second. */
const callbacksPerSecond = 200_000
const callbacksPerOperationAndNode = 200
/** Node.js repeats an interval without the program's code. So many further callbacks get the chance to show a line. */
const callbacksForLine = 1000

export class Budget implements Meter<Process> {
  readonly #messages: MessageBudget
  readonly memory: MemoryBudget
  readonly calm: Calm
  readonly #retries = new Retries()
  readonly #clock: Clock
  readonly #options: BudgetOptions
  #second = { endUs: 0, allowed: 0, callbacks: 0 }

  constructor(clock: Clock, options: BudgetOptions) {
    this.#clock = clock
    this.#options = options
    this.calm = new Calm(clock)
    this.#messages = new MessageBudget(clock, { ...options, calm: this.calm })
    this.memory = new MemoryBudget(options)
  }

  /** The loops for which the simulation has let time pass. */
  notes(): string[] {
    return [...this.#retries.notes.values(), this.#messages.note ?? []].flat()
  }

  /** A client begins an operation. The nodes may work more for each. */
  onOperation(isWrite: boolean): void {
    const { nodes, scale } = this.#options
    this.#messages.onOperation(isWrite)
    this.memory.onOperation()
    this.#currentSecond().allowed += callbacksPerOperationAndNode * nodes * scale
  }

  onScheduled(self: Process): void {
    if (self.isDead) return
    const second = this.#currentSecond()
    const excess = ++second.callbacks - second.allowed
    if (excess <= 0) return
    const caller = callerText('at')
    if (caller === '' && excess < callbacksForLine) return
    const what = `kept scheduling callbacks${caller}. The nodes scheduled over ${figure(second.allowed)} within a second.`
    second.callbacks = 0
    self.options.onRunaway?.({ kind: 'callback storm', what })
  }

  onCallback(): void {
    nextCallback()
  }

  onConnect(self: Process, link: Link): void {
    this.#messages.onConnect(self, link)
  }

  onRead(self: Process, socket: Socket, bytes: number): void {
    this.#messages.onRead(self, socket, bytes)
  }

  onWrite(self: Process, socket: Socket, bytes: Buffer): number {
    return this.#messages.onWrite(self, socket, bytes)
  }

  onHttp2Request(self: Process, path: string): void {
    this.#messages.onHttp2Request(self, path)
  }

  spares(self: Process, call: FailedCall): boolean {
    return this.#retries.spares(self, call)
  }

  runAs(self: Process, run: () => void): void {
    this.memory.runAs(self, run)
  }

  failureUs(self: Process, call: FailedCall): number {
    return this.#retries.delayUs(self, this.#messages.causeOf(self).origin, call)
  }

  #currentSecond(): { allowed: number; callbacks: number } {
    const nowUs = this.#clock.monotonicUs()
    if (nowUs >= this.#second.endUs)
      this.#second = { endUs: nowUs + 1e6, allowed: callbacksPerSecond * this.#options.scale, callbacks: 0 }
    return this.#second
  }
}
