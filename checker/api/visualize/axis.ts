/**
 * The time axis of a picture. Operations take microseconds and faults take seconds, so a linear axis often cannot show
 * which of two moments came first. The axis is then compressed: all moments keep their order, and a longer time between
 * two neighbouring moments is never drawn shorter than a shorter one.
 */

export interface Axis {
  readonly first: number
  readonly last: number
  /** All moments at which something begins or ends, in order. */
  readonly times: readonly number[]
  /** Distances are not proportional to time. */
  readonly isCompressed: boolean
  /** The position of one of `times` in percent. Earlier times are at 0, later ones at 100. */
  x(time: number): number
}

/** On a linear axis, neighbouring moments are at least this share of the width apart. */
const leastShare = 0.015
/** On a compressed axis, a time that is 10,000 times as long is drawn 10 times as wide. */
const exponent = 0.25
/** On a compressed axis, the narrowest gap as a share of the widest. */
const narrowest = 0.1
/** The space to the right of the last moment, in percent, if an operation has no response. */
const openSpace = 10

/** The axis covers the moments in `own`, where Infinity stands for a missing response, and those `others` between them. */
export function axisOf({ own, others }: Record<'own' | 'others', readonly number[]>): Axis {
  const finite = own.filter(Number.isFinite)
  const [first, last] = [Math.min(...finite), Math.max(...finite)]
  const times = [...new Set([...finite, ...others.filter((time) => time > first && time < last)])].sort((a, b) => a - b)
  const gaps = times.slice(1).map((time, at) => time - (times[at] ?? time))
  const [shortest, longest] = [Math.min(...gaps), Math.max(...gaps)]
  const isCompressed = shortest < longest && shortest < leastShare * (last - first)
  const widths = isCompressed ? gaps.map((gap) => Math.max(narrowest, (gap / longest) ** exponent)) : gaps
  const scale = (own.every(Number.isFinite) ? 100 : 100 - openSpace) / widths.reduce((sum, width) => sum + width, 0)
  const places = new Map([[first, 0]])
  let place = 0
  for (const [at, width] of widths.entries()) {
    place += width * scale
    places.set(times[at + 1] ?? last, place)
  }
  return { first, last, times, isCompressed, x: (time) => places.get(time) ?? (time < first ? 0 : 100) }
}
