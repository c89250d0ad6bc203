/** The clock of the real machine, for nodes and for the controller. */
import type { Cancel, Clock } from '../env.ts'

interface Timer {
  readonly dueUs: number
  readonly run: () => void
}

/**
 * Timers never run early. They run in the order in which they are due, and those due at the same time in the order of
 * their calls. Node's own timers do not guarantee this, as they count from a cached time.
 */
export function realClock(): Clock {
  const timers: Timer[] = []
  let alarm: NodeJS.Timeout | undefined

  /** Waits for the first timer. */
  function arm(): void {
    clearTimeout(alarm)
    const [first] = timers
    if (first !== undefined) alarm = setTimeout(ring, Math.max(1, Math.ceil((first.dueUs - monotonicUs()) / 1000)))
  }

  function ring(): void {
    const nowUs = monotonicUs()
    try {
      for (let first = timers[0]; first !== undefined && first.dueUs <= nowUs; first = timers[0]) {
        timers.shift()
        first.run()
      }
    } finally {
      arm()
    }
  }

  function after(us: number, run: () => void): Cancel {
    const timer = { dueUs: monotonicUs() + Math.max(0, us), run }
    timers.push(timer)
    timers.sort((a, b) => a.dueUs - b.dueUs)
    arm()
    return () => {
      const at = timers.indexOf(timer)
      if (at < 0) return
      timers.splice(at, 1)
      arm()
    }
  }

  return { monotonicUs, wallUs: () => Date.now() * 1000, after }
}

function monotonicUs(): number {
  const [seconds, nanoseconds] = process.hrtime()
  return seconds * 1_000_000 + Math.floor(nanoseconds / 1000)
}
