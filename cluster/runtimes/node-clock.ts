/**
 * The clock of one machine, real or simulated. It differs from true time by a rate and an offset. The rate applies to
 * monotonic and to wall time. Monotonic time never decreases; wall time jumps when the clock is set.
 */
import type { Cancel, Clock } from '../base/clock.ts'
import type { ClockError } from '../interfaces/controls.ts'

export class MachineClock implements Clock {
  #trueClock: Clock
  /** True time and this machine's monotonic time when the clock was last set. */
  #sinceUs = 0
  #localUs = 0
  #ratePpm = 0
  #offsetUs = 0

  constructor(trueClock: Clock) {
    this.#trueClock = trueClock
    this.#localUs = this.#sinceUs = trueClock.monotonicUs()
  }

  monotonicUs(): number {
    const elapsedUs = this.#trueClock.monotonicUs() - this.#sinceUs
    if (this.#ratePpm === 0) return this.#localUs + elapsedUs
    return this.#localUs + Math.floor((elapsedUs * (1_000_000 + this.#ratePpm)) / 1_000_000)
  }

  wallUs(): number {
    return this.#trueClock.wallUs() + this.#driftUs() + this.#offsetUs
  }

  after(us: number, run: () => void): Cancel {
    const dueUs = this.monotonicUs() + Math.max(0, us)
    let isCancelled = false
    const fire = (): void => {
      if (isCancelled) return
      const earlyUs = dueUs - this.monotonicUs() // The clock may have been slowed down since.
      if (earlyUs > 0) this.#trueClock.after(this.trueUs(earlyUs), fire)
      else run()
    }
    const cancel = this.#trueClock.after(this.trueUs(us), fire)
    return () => {
      isCancelled = true
      cancel()
    }
  }

  set({ offsetUs, ratePpm }: ClockError): void {
    if (!(ratePpm > -1_000_000)) throw new RangeError(`the rate of a clock must be above -1000000 ppm, not ${ratePpm}`)
    this.#localUs = this.monotonicUs()
    this.#sinceUs = this.#trueClock.monotonicUs()
    this.#ratePpm = ratePpm
    this.#offsetUs = offsetUs
  }

  /** Sets the clock to true time, as a time server would. Returns by how much wall time jumped. */
  reset(): number {
    const before = this.wallUs()
    this.set({ offsetUs: 0, ratePpm: 0 })
    this.#offsetUs = -this.#driftUs()
    return this.wallUs() - before
  }

  /** How far this machine's monotonic time is ahead of true time. */
  #driftUs(): number {
    return this.monotonicUs() - this.#trueClock.monotonicUs()
  }

  /** The true time that passes while `us` pass on this machine. */
  trueUs(us: number): number {
    return this.#ratePpm === 0 ? us : Math.ceil((us * 1_000_000) / (1_000_000 + this.#ratePpm))
  }
}
