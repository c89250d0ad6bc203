/** How the time of real runs was spent, in seconds. */
import { count } from '../../format/figures.ts'

export interface TimeSpent {
  /** Until the clients begin. */
  readonly start: number
  /** The main phase, without its liveness checks. */
  readonly faults: number
  /** Liveness checks, and the sweep. */
  readonly checks: number
  /** The wait after the last fault, and the final reads. */
  readonly recovery: number
  /** Stopping the nodes, checking the history, and writing the report. */
  readonly report: number
}

const titles: Readonly<Record<keyof TimeSpent, string>> = {
  faults: 'faults',
  checks: 'liveness checks',
  recovery: 'recovery and final reads',
  start: 'starts',
  report: 'checking and reports',
}

const parts = Object.keys(titles) as (keyof TimeSpent)[]

/** Returns `undefined` for no runs. Each part is rounded to milliseconds. */
export function totalTime(runs: readonly TimeSpent[]): TimeSpent | undefined {
  if (runs.length === 0) return undefined
  const sum = (part: keyof TimeSpent): number => Math.round(1000 * runs.reduce((all, run) => all + run[part], 0)) / 1000
  return {
    start: sum('start'),
    faults: sum('faults'),
    checks: sum('checks'),
    recovery: sum('recovery'),
    report: sum('report'),
  }
}

/** `4.2 clusters at once: faults 61 %, liveness checks 20 % …`. `seconds` is the time in which any of them ran. */
export function timeSpentText(spent: TimeSpent, seconds: number): string {
  const total = parts.reduce((sum, part) => sum + spent[part], 0)
  const clusters = total / seconds < 1.05 ? 'one cluster at a time' : `${(total / seconds).toFixed(1)} clusters at once`
  const shares = parts.map((part) => `${titles[part]} ${Math.round((100 * spent[part]) / total)} %`)
  return `${count(Math.round(seconds))} s, with ${clusters}: ${shares.join(', ')}`
}
