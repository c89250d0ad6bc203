/** The clock of the real machine, for nodes and for the controller. */
import type { Cancel, Clock } from '../../base/clock.ts'

interface Timer {
  readonly dueUs: number
  readonly run: () => void
  /** Whether it has run or was cancelled. */
  isOver: boolean
}

/**
 * Timers never run early. They run in the order in which they are due, and those due at the same time in the order of
 * their calls. Node's own timers do not guarantee this, as they count from a cached time.
 */
export function realClock(): Clock {
  /** Sorted by time. Each delayed message has a timer, so no step may visit all timers for each of them. */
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
    let count = 0
    try {
      for (let next = timers[0]; next !== undefined && next.dueUs <= nowUs; next = timers[count]) {
        count++
        next.isOver = true
        next.run()
      }
    } finally {
      timers.splice(0, count)
      arm()
    }
  }

  function after(us: number, run: () => void): Cancel {
    const timer = { dueUs: monotonicUs() + Math.max(0, us), run, isOver: false }
    timers.splice(countDue(timers, timer.dueUs), 0, timer)
    arm()
    return () => {
      if (timer.isOver) return
      timer.isOver = true
      timers.splice(timers.indexOf(timer), 1)
      arm()
    }
  }

  return { monotonicUs, wallUs: () => Date.now() * 1000, after }
}

/** Counts the sorted timers that are due at this time, by binary search. */
function countDue(timers: readonly Timer[], timeUs: number): number {
  let [low, high] = [0, timers.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((timers[middle]?.dueUs ?? Infinity) <= timeUs) low = middle + 1
    else high = middle
  }
  return low
}

function monotonicUs(): number {
  const [seconds, nanoseconds] = process.hrtime()
  return seconds * 1_000_000 + Math.floor(nanoseconds / 1000)
}
