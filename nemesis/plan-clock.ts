/**
 * The time of a plan. It stands still while commands begin or end a fault, so a slow command shortens neither a fault
 * nor the calm time after it, and faults overlap as planned. If it is never held, it is the tester's clock.
 */
import type { Cancel, Clock } from '../cluster/base/clock.ts'

interface Timer {
  readonly dueUs: number
  readonly run: () => void
  cancel: Cancel
}

export class PlanClock {
  readonly #clock: Clock
  readonly #timers = new Set<Timer>()
  /** How far this clock is behind the tester's. */
  #behindUs = 0
  #holds = 0
  #heldAtUs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  nowUs(): number {
    return this.#holds > 0 ? this.#heldAtUs : this.#clock.monotonicUs() - this.#behindUs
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
      if (--this.#holds > 0) return
      this.#behindUs = this.#clock.monotonicUs() - this.#heldAtUs
      for (const timer of this.#timers) this.#arm(timer, Math.max(0, timer.dueUs - this.#heldAtUs))
    }
  }

  #arm(timer: Timer, delayUs: number): void {
    timer.cancel = this.#clock.after(delayUs, () => {
      this.#timers.delete(timer)
      timer.run()
    })
  }
}
