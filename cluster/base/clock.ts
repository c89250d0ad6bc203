/** The interface of a clock, real or simulated, and time limits on it. */

/** Cancels a timer. Calling it again, or after the timer has run, does nothing. */
export type Cancel = () => void

/** Time in whole microseconds. */
export interface Clock {
  /** Time since a fixed moment; never decreases. */
  monotonicUs(): number
  /** Time since 1970; may jump. */
  wallUs(): number
  /** Runs `run` once, `us` microseconds from now or a little later. */
  after(us: number, run: () => void): Cancel
}

const stepUs = 100_000

/**
 * Calls `expire` after `limitUs`, not counting the time by which this process ran late: if the tester has to wait for a
 * core, so do the nodes on the same machine. The limit is divided into a fixed number of short steps. A step whose
 * timer runs late still counts only with its planned length.
 */
export function setDeadline(clock: Clock, limitUs: number, expire: () => void): Cancel {
  let cancel = clock.after(Math.min(limitUs, stepUs), () => {
    if (limitUs <= stepUs) expire()
    else cancel = setDeadline(clock, limitUs - stepUs, expire)
  })
  return () => cancel()
}
