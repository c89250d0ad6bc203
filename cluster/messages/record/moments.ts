/** The moments of a run whose surrounding messages are worth keeping. */

/** At equal distance, a message near a moment of ten times the weight is worth ten times as much. */
const weights = { event: 1, violation: 10, failure: 100 } as const

/** `event`: an election, or the start or end of a fault. `failure`: a moment that the report is about. */
export type MomentKind = keyof typeof weights

/** Earlier messages explain more, so a later one counts as this many times farther away. */
const afterWeight = 4
/** All messages within this time of a moment are about equally near. */
const resolutionUs = 20_000
const momentsAtMost = 5_000

export class Moments {
  /** Ascending. */
  readonly #timesUs: Record<MomentKind, number[]> = { event: [], violation: [], failure: [] }

  add(kind: MomentKind, timeUs: number): void {
    const times = this.#timesUs[kind]
    const at = firstFrom(times, timeUs - resolutionUs)
    if ((times[at] ?? Number.POSITIVE_INFINITY) <= timeUs + resolutionUs) return
    times.splice(at, 0, timeUs)
    if (times.length > momentsAtMost) this.#timesUs[kind] = times.filter((_us, place) => place % 2 === 0)
  }

  /** The weighted distance to the nearest moment. `nowUs` counts as a violation, because one may be about to happen. */
  distanceOf(timeUs: number, nowUs: number): number {
    const { event, violation, failure } = this.#timesUs
    return Math.min(
      distanceTo(event, timeUs) / weights.event,
      distanceTo(violation, timeUs) / weights.violation,
      distanceTo(failure, timeUs) / weights.failure,
      (nowUs - timeUs + resolutionUs) / weights.violation,
    )
  }
}

function distanceTo(timesUs: readonly number[], timeUs: number): number {
  const at = firstFrom(timesUs, timeUs)
  const [earlierUs, laterUs] = [timesUs[at - 1] ?? Number.NEGATIVE_INFINITY, timesUs[at] ?? Number.POSITIVE_INFINITY]
  return resolutionUs + Math.min(laterUs - timeUs, (timeUs - earlierUs) * afterWeight)
}

function firstFrom(ascending: readonly number[], least: number): number {
  let [low, high] = [0, ascending.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((ascending[middle] ?? least) < least) low = middle + 1
    else high = middle
  }
  return low
}
