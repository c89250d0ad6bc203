/** Reads times in any notation and unit, as whole nanoseconds. */
import type { Json } from '../../base/data/json.ts'
import { Unreadable } from '../text/value-reader.ts'

const decimal = /^(-?)(\d+)(?:\.(\d*))?$/
const date = /^(\d{4}-\d\d-\d\d)[T _](\d\d:\d\d:\d\d)(?:[.,](\d+))? ?(?:Z|UTC|([+-]\d\d)(?::?(\d\d))?)?$/
/** The largest int64, rounded to a double. It means that an operation never returned. */
const endOfTime = 2 ** 63

export function isTime(value: Json | Unreadable): boolean {
  if (typeof value === 'number') return true
  const text = textOf(value)
  return !Number.isNaN(secondsOf(text)) || (text !== '' && !Number.isNaN(Number(text)))
}

/** How many decimal places each unit is above a nanosecond. */
export const units: Readonly<Record<string, number>> = {
  s: 9,
  sec: 9,
  secs: 9,
  seconds: 9,
  ms: 6,
  millis: 6,
  milliseconds: 6,
  us: 3,
  micros: 3,
  microseconds: 3,
  ns: 0,
  nanos: 0,
  nanoseconds: 0,
}

/**
 * Returns a function that converts times in this unit. It returns `undefined` for no time and for the end of time, and
 * `null` for an infinite number.
 */
export function clockOf(places: number): (value: Json | Unreadable | undefined) => Time {
  const unit = 10n ** BigInt(places)
  return (value) => {
    if (value === undefined || value === null) return undefined
    // Fast path for most histories.
    if (Number.isSafeInteger(value)) return BigInt(Number(value)) * unit
    const text = textOf(value)
    const seconds = secondsOf(text)
    if (!Number.isNaN(seconds)) return BigInt(seconds) * 10n ** 9n + toWhole('0', date.exec(text)?.[3] ?? '', 9)
    if (Number(text) >= endOfTime && Number(text) !== Number.POSITIVE_INFINITY) return undefined
    if (!Number.isFinite(Number(text))) return null
    const [, , whole, part = ''] = decimal.exec(text) ?? decimal.exec(Number(text).toFixed(9)) ?? []
    return whole === undefined ? null : toWhole((text.startsWith('-') ? '-' : '') + whole, part, places)
  }
}

/** The whole seconds from 1970 to a date; NaN for other strings, and for dates such as one in month 13. */
function secondsOf(text: string): number {
  const [, day, clock, , hours = '+00', minutes = '00'] = date.exec(text) ?? []
  return day === undefined ? Number.NaN : Date.parse(`${day}T${clock}${hours}:${minutes}`) / 1000
}

export type Time = bigint | undefined | null

/** Whether a time shows its unit: dates do, and seconds since 1970 with a fraction. */
export function showsUnit(time: Json | Unreadable): boolean {
  return isDate(time) || /^\d{10}\.\d/.test(textOf(time))
}

export function isDate(time: Json | Unreadable): boolean {
  return date.test(textOf(time))
}

/** The number `whole.fraction`, times ten to the power of `places`. */
function toWhole(whole: string, fraction: string, places: number): bigint {
  return BigInt(whole + fraction.slice(0, places).padEnd(places, '0'))
}

export function textOf(value: Json | Unreadable): string {
  if (value instanceof Unreadable) return value.text
  return typeof value === 'string' || typeof value === 'number' ? String(value) : ''
}
