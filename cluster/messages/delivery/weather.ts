/** The weather on a link: what it does with each frame, in both worlds. */
import type { Random } from '../../base/random.ts'
import type { LinkWeather } from '../../interfaces/controls.ts'

/** How many frames the weather has dropped, duplicated, and delayed or reordered. */
export interface WeatherCounts {
  readonly dropped: number
  readonly duplicated: number
  readonly delayed: number
}

/**
 * What the weather does with one frame. `delay`: the frame is held, and later ones wait behind it. `reorder`: it is
 * held while later ones pass. `duplicate`: it passes, and a copy follows `ms` later.
 */
export type FrameAction =
  | { readonly do: 'pass' }
  | { readonly do: 'drop' }
  | { readonly do: 'delay'; readonly ms: number }
  | { readonly do: 'reorder'; readonly ms: number }
  | { readonly do: 'duplicate'; readonly ms: number }

/** How much longer than the longest delay a reordered frame, or the copy of a duplicated one, may take. */
const maxLagMs = 20

/** Draws equally many random values for every frame, so that changing one condition does not affect the others. */
export function drawAction(weather: LinkWeather, random: Random): FrameAction {
  const { lossPercent, duplicatePercent, reorderPercent, delayMs } = weather
  const isLost = random.chance(lossPercent / 100)
  const isReordered = random.chance(reorderPercent / 100)
  const isDuplicated = random.chance(duplicatePercent / 100)
  const heldMs = random.between(delayMs[0], delayMs[1])
  const lagMs = random.between(1, maxLagMs)
  if (isLost) return { do: 'drop' }
  if (isReordered) return { do: 'reorder', ms: delayMs[1] + lagMs }
  if (isDuplicated) return { do: 'duplicate', ms: delayMs[1] + lagMs }
  return heldMs > 0 ? { do: 'delay', ms: heldMs } : pass
}

const pass: FrameAction = { do: 'pass' }
