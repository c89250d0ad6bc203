/** Reads the durations of command lines, such as `500ms` or `10m`. */

const unitsMs = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }

/** What a number without a unit means for one flag. */
export interface BareDuration {
  readonly unit: 'ms' | 's'
  /** Fewer milliseconds than this were probably meant as seconds, and more seconds as milliseconds. */
  readonly plausible: number
}

export interface Duration {
  /** In the unit of a bare number, or else in milliseconds. It is finite, but may be 0 or negative. */
  readonly value: number
  /** Present for an implausible bare number. It continues a sentence that begins with the flag. */
  readonly hint?: string
}

/** Returns `undefined` if the string is no duration. Without `bare`, it needs a unit. */
export function readDuration(text: string, bare?: BareDuration): Duration | undefined {
  const [, digits, name] = /^(-?\d*\.?\d+(?:e[+-]?\d+)?)([a-z]+)$/.exec(text) ?? []
  const [, unitMs] = Object.entries(unitsMs).find(([unit]) => unit === name) ?? []
  if (unitMs !== undefined) {
    // Rounding makes `2.007s` exactly 2007 ms.
    const value = Number(((Number(digits) * unitMs) / unitsMs[bare?.unit ?? 'ms']).toPrecision(15))
    return Number.isFinite(value) ? { value } : undefined
  }
  const value = Number(text)
  if (bare === undefined || text.trim() === '' || !Number.isFinite(value * unitsMs[bare.unit])) return undefined
  if (bare.unit === 'ms' && value < bare.plausible)
    return { value, hint: `${text} means ${value} milliseconds. For seconds, write ${value}s` }
  if (bare.unit === 's' && value > bare.plausible)
    return { value, hint: `${text} means ${value} seconds. For milliseconds, write ${value}ms` }
  return { value }
}
