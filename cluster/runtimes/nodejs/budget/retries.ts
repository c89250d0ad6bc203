/**
 * Lets time pass in loops that repeat a failed call without a pause. Such a loop only waits for the end of a fault, which
 * is no bug. But code takes no virtual time, so it would wait for ever, or use most of the run's processor time. Each remedy
 * gives a run that real machines could have: a call fails slowly, or the disk works again for a moment.
 */

import type { FailedCall, Origin } from '../guest/meter.ts'
import type { Process } from '../guest/process.ts'
import { callerText } from '../guest/user-frames.ts'

/** An origin with more failures than this is a loop. */
const freePerOrigin = 100
/** So many failures of loops keep their timing in each run. */
const freePerRun = 5000
const delayStepUs = 1000
const maxDelayUs = 250_000
/** A callback that blocks gets a working disk after so many failures, or after it has waited this long. */
const failuresPerCallback = 1000
const waitUs = 2_000_000
/** The time that those failures take. */
const blockedUs = 100_000

export class Retries {
  /** By node and kind of loop. */
  readonly notes = new Map<string, string>()
  #repeated = 0
  /** The failures of the blocking calls in the latest callback that had one. */
  #blocking = { callback: '', calls: 0, failures: 0, sinceUs: 0 }

  /** See `failureUs` in `Meter`. */
  delayUs(self: Process, origin: Origin, call: FailedCall): number {
    // `spares` takes care of a loop within one callback.
    if (this.#blocking.calls > 1 && this.#blocking.callback === callbackOf(self)) return 0
    origin.failures += weightOf(call)
    if (origin.failures <= freePerOrigin) return 0
    this.#repeated += weightOf(call)
    if (this.#repeated <= freePerRun) return 0
    this.#note(self, call.what, 'so the simulation let each further try take more time')
    return Math.min(maxDelayUs, (origin.failures - freePerOrigin) * delayStepUs)
  }

  /** See `Meter`. */
  spares(self: Process, call: FailedCall): boolean {
    const callback = callbackOf(self)
    if (this.#blocking.callback !== callback)
      this.#blocking = { callback, calls: 0, failures: 0, sinceUs: self.uptimeUs }
    const before = this.#blocking.failures
    const failures = before + weightOf(call)
    Object.assign(this.#blocking, { failures, calls: this.#blocking.calls + 1 })
    if (before < failuresPerCallback && failures >= failuresPerCallback) self.block(blockedUs)
    if (failures < failuresPerCallback && self.uptimeUs - this.#blocking.sinceUs < waitUs) return false
    this.#note(self, call.what, 'so the simulation let time pass, and then let that try succeed')
    return true
  }

  #note(self: Process, what: string, remedy: string): void {
    const key = `${what} ${remedy}`
    if (!this.notes.has(key))
      this.notes.set(key, `${self.machine.id} repeated ${what} in a loop${callerText()}, ${remedy}`)
  }
}

/** A store that saves its whole state encodes it again for each attempt, so a large write counts as up to 50 failures. */
function weightOf({ bytes }: FailedCall): number {
  return Math.min(50, 1 + Math.floor(bytes / 8192))
}

function callbackOf({ options, callbacks }: Process): string {
  return `${options.pid} ${callbacks}`
}
