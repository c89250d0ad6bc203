/** What the simulating thread shares with the thread of its watchdog. */

/** Each array has one element. */
export interface Shared {
  /** Changes with each event and each callback of a program. It is 0 between simulations, and in a debugger. */
  readonly event: Int32Array
  readonly simulatedMs: Int32Array
  /** The tester has asked to end the current run. */
  readonly isStopAsked: Int32Array
  /** A long callback is probably endless, so the samples of its stack begin early. */
  readonly hasSuspicion: Int32Array
  /** The memory that one callback may allocate. */
  readonly limitMb: Int32Array
}

/** Why a callback is interrupted. With `sample`, it is only slow so far. */
export type Alarm = 'sample' | 'limit' | 'memory' | 'stop'

export interface WatchdogData {
  readonly state: Shared
  readonly limitS: number
  /** A socket to the tester. The thread writes the simulated seconds to it, and any byte from it stops the run. */
  readonly fd: number
  /** Names the function that is called in the main thread, on top of the loop. */
  readonly interrupt: string
}

export function sharedState(): Shared {
  const cell = (): Int32Array => new Int32Array(new SharedArrayBuffer(4))
  return { event: cell(), simulatedMs: cell(), isStopAsked: cell(), hasSuspicion: cell(), limitMb: cell() }
}
