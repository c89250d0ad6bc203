/**
 * The budget of work of one simulated run. A node that exceeds it is stopped, and the run ends with that failure. This file
 * counts the callbacks, and connects the other parts to the loop. `watchdog.ts` notices a callback that never returns.
 */
import type { Clock } from '../../../base/clock.ts'
import type { Link } from '../../../interfaces/controls.ts'
import type { Cutoff } from '../../../interfaces/runtime.ts'
import type { FailedCall, Meter } from '../guest/meter.ts'
import type { Process } from '../guest/process.ts'
import { callerText } from '../guest/user-frames.ts'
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
  readonly hasPayloads?: boolean | undefined
  readonly cutoff?: Cutoff | undefined
}

/** For each node. A loop that polls with `setImmediate` schedules 10,000 callbacks in a second, and a node may have several. */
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
  #second = { endUs: 0, allowed: 0, callbacksByNode: new Map<string, number>() }

  constructor(clock: Clock, options: BudgetOptions) {
    this.#clock = clock
    this.#options = options
    this.calm = new Calm(clock)
    this.#messages = new MessageBudget(clock, { ...options, calm: this.calm })
    this.memory = new MemoryBudget(clock, options)
  }

  /** The loops for which the simulation has let time pass. */
  notes(): string[] {
    return [...this.#retries.notes.values(), this.#messages.note ?? []].flat()
  }

  /** A client begins an operation. The nodes may work more for each. */
  onOperation(isWrite: boolean): void {
    const { nodes, scale } = this.#options
    this.#messages.onOperation(isWrite)
    this.memory.onOperation(isWrite)
    this.#currentSecond().allowed += callbacksPerOperationAndNode * nodes * scale
  }

  onScheduled(self: Process): void {
    if (self.isDead) return
    const { allowed, callbacksByNode } = this.#currentSecond()
    const node = self.machine.id
    const callbacks = (callbacksByNode.get(node) ?? 0) + 1
    callbacksByNode.set(node, callbacks)
    const excess = callbacks - allowed
    if (excess <= 0) return
    const caller = callerText()
    if (caller === '' && excess < callbacksForLine) return
    callbacksByNode.delete(node)
    self.options.onRunaway?.({
      kind: 'callback storm',
      what: `kept scheduling callbacks${caller}.`,
      limit: `${figure(allowed)} callbacks of one node in a second`,
    })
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

  #currentSecond(): { allowed: number; readonly callbacksByNode: Map<string, number> } {
    const nowUs = this.#clock.monotonicUs()
    if (nowUs >= this.#second.endUs)
      this.#second = {
        endUs: nowUs + 1e6,
        allowed: callbacksPerSecond * this.#options.scale,
        callbacksByNode: new Map(),
      }
    return this.#second
  }
}
