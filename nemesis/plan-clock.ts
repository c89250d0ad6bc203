/**
 * The time of a plan. It stands still while commands begin or end a fault, so a slow command shortens neither a fault
 * nor the calm time after it, and faults overlap as planned. It also stands still during liveness checks, and may run slower
 * for a slow system. Otherwise it is the tester's clock.
 */
import assert from 'node:assert/strict'
import type { Cancel, Clock } from '../cluster/base/clock.ts'

interface Timer {
  readonly dueUs: number
  readonly run: () => void
  cancel: Cancel
}

export class PlanClock {
  readonly #clock: Clock
  readonly #timers = new Set<Timer>()
  #holds = 0
  /** When it was last held, and the tester's time when it went on. */
  #heldAtUs = 0
  #releasedUs = 0
  #pace = 1

  constructor(clock: Clock) {
    this.#clock = clock
  }

  nowUs(): number {
    const runningUs = this.#holds > 0 ? 0 : this.#clock.monotonicUs() - this.#releasedUs
    return this.#heldAtUs + Math.floor(runningUs / this.#pace)
  }

  after(delayUs: number, run: () => void): Cancel {
    const timer: Timer = { dueUs: this.nowUs() + delayUs, run, cancel: () => {} }
    this.#timers.add(timer)
    if (this.#holds === 0) this.#arm(timer, delayUs)
    return () => {
      timer.cancel()
      this.#timers.delete(timer)
    }
  }

  /** Stops the time until the returned function is called, which must happen once. */
  hold(): () => void {
    this.#heldAtUs = this.nowUs()
    this.#holds++
    for (const timer of this.#timers) timer.cancel()
    return () => {
      assert(this.#holds > 0, 'the clock of the plan was released twice')
      if (--this.#holds > 0) return
      this.#releasedUs = this.#clock.monotonicUs()
      for (const timer of this.#timers) this.#arm(timer, Math.max(0, timer.dueUs - this.#heldAtUs))
    }
  }

  /** From now on, each of its seconds lasts `pace` seconds. */
  setPace(pace: number): void {
    const release = this.hold()
    this.#pace = pace
    release()
  }

  #arm(timer: Timer, delayUs: number): void {
    timer.cancel = this.#clock.after(delayUs * this.#pace, () => {
      assert(this.#holds === 0, 'a timer of the plan has fired while its clock stood still')
      this.#timers.delete(timer)
      timer.run()
    })
  }
}
