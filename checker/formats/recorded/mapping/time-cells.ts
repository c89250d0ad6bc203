/** Reads one time in any notation, as whole nanoseconds. */

import { Unreadable } from '../../text/value-reader.ts'
import type { Cell } from '../table/table.ts'

const decimal = /^(-?)(\d+)(?:\.(\d*))?$/
export const isoDate = /^(\d{4}-\d\d-\d\d)[T _](\d\d:\d\d:\d\d)(?:[.,](\d+))? ?(?:Z|UTC|([+-]\d\d)(?::?(\d\d))?)?$/
/** The largest int64, rounded to a double. It means that an operation never returned. */
const endOfTime = 2 ** 63

/** How JSON's dialects, Go, Python and Clojure print infinity. */
export const infinite = /^(?:\+|##)?inf(?:inity)?$/i

export function isTime(value: Cell | bigint): boolean {
  if (typeof value === 'number' || typeof value === 'bigint') return true
  const text = timeText(value)
  return !Number.isNaN(secondsOf(text)) || infinite.test(text) || (text !== '' && !Number.isNaN(Number(text)))
}

/** In nanoseconds. Returns `undefined` for no time and for the end of time, and `null` for an infinite number. */
export function exactTime(value: Cell | bigint | undefined, places: number): bigint | undefined | null {
  if (value === undefined || value === null) return undefined
  if (typeof value === 'bigint' && places === 0) return Number(value) < endOfTime ? value : undefined
  const text = timeText(value)
  const seconds = secondsOf(text)
  if (!Number.isNaN(seconds)) return BigInt(seconds) * 10n ** 9n + toWhole('0', isoDate.exec(text)?.[3] ?? '', 9)
  if (Number(text) >= endOfTime && Number(text) !== Number.POSITIVE_INFINITY) return undefined
  if (!Number.isFinite(Number(text))) return null
  const [, , whole, part = ''] = decimal.exec(text) ?? decimal.exec(Number(text).toFixed(9)) ?? []
  return whole === undefined ? null : toWhole((text.startsWith('-') ? '-' : '') + whole, part, places)
}

/** The whole seconds from 1970 to a date; NaN for other strings, and for dates such as one in month 13. */
function secondsOf(text: string): number {
  const [, day, clock, , hours = '+00', minutes = '00'] = isoDate.exec(text) ?? []
  return day === undefined ? Number.NaN : Date.parse(`${day}T${clock}${hours}:${minutes}`) / 1000
}

/** The number `whole.fraction`, times ten to the power of `places`. */
function toWhole(whole: string, fraction: string, places: number): bigint {
  return BigInt(whole + fraction.slice(0, places).padEnd(places, '0'))
}

export function timeText(value: Cell | bigint | undefined): string {
  if (value instanceof Unreadable) return value.text
  // The readers accept 17 digits if a double has exactly these, but `String` prints 36028797018964008 as 36028797018964010.
  if (typeof value === 'number' && Number.isInteger(value) && Math.abs(value) < 1e17) return value.toFixed(0)
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'bigint' ? String(value) : ''
}
