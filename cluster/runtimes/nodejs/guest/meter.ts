/** What simulated processes tell the budget of their run, which `../budget/` implements. */
import type { Link } from '../../../interfaces/controls.ts'
import type { Socket } from '../machine/socket.ts'
import type { Frame } from './own-code.ts'

export interface Meter<Process> {
  /** The process has scheduled a timer, an immediate or other work. */
  onScheduled(self: Process): void
  /** Called before each callback. */
  onCallback(): void
  onConnect(self: Process, link: Link): void
  onRead(self: Process, socket: Socket, bytes: number): void
  /** Returns the additional time that these bytes take on their way. */
  onWrite(self: Process, socket: Socket, bytes: Buffer): number
  onHttp2Request(self: Process, path: string): void
  /** Returns the additional time that a failed call takes. */
  failureUs(self: Process, call: FailedCall): number
  /** Called for a blocking call that a disk fault would fail. Returns whether it succeeds instead. */
  spares(self: Process, call: FailedCall): boolean
  /** Runs callbacks of the process. */
  runAs(self: Process, run: () => void): void
}

export interface FailedCall {
  /** Such as `a refused connection to n2`. */
  readonly what: string
  /** The size of the data that it was given. */
  readonly bytes: number
}

/** What the budget reports about a process that has exceeded it. */
export interface Runaway {
  readonly kind: 'endless loop' | 'message loop' | 'message flood' | 'callback storm' | 'memory leak'
  /** Completes a sentence about the node. Further sentences may follow. */
  readonly what: string
  /** Completes "The limit is". */
  readonly limit: string
  /** How to raise that limit. Default: with `workBudget`. */
  readonly advice?: string | undefined
  /** Becomes part of the failure's name, so it must be the same in each run that shows this bug. */
  readonly frame?: Frame | undefined
}

/**
 * Why a callback runs. A timer or a client's request is an origin. Messages, immediates and file operations pass it on to
 * the callbacks that they trigger, also on other nodes. The budget can then tell a busy store, whose work has many origins,
 * from one that keeps itself busy.
 */
export interface Cause {
  readonly origin: Origin
  /** The number of messages on the way from the origin. */
  readonly hops: number
  /** How often a node has answered a request with another request, on that way. */
  readonly forwards: number
  /** Whether the last message on that way was a request, which here means that it was sent by the side that had connected. */
  readonly isRequest: boolean
}

export interface Origin {
  /** The messages that it has led to. */
  messages: number
  /** The connections that were refused, and the file operations that a disk fault has failed. */
  failures: number
  /** When it began, or last led to a message. */
  lastUs: number
  /** A fault has held its messages back, and has released them together with those of many other origins. */
  isBacklog: boolean
}
