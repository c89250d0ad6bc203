/** Reads one time in any notation, as whole nanoseconds. */

import { type Cell, Unreadable } from '../../text/value-reader.ts'

/** How JSON's dialects, Go, Python and Clojure print infinity. */
export const infinite: RegExp = /^(?:\+|##)?inf(?:inity)?$/i

const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec']
const dateAndClock =
  /^(.{6,}?),?[T _](\d\d?):(\d\d):(\d\d)(?:[.,](\d+))? ?([AP]M)? ?(?:Z|UTC|GMT|([+-]\d\d)(?::?(\d\d))?(?: [A-Z]{3,5})?)?$/i
/** A day such as 3/1/2024, whose month may come first or second. */
const shortDay = /^(\d\d?)[-/](\d\d?)[-/](\d{4}|\d\d)\b/

export function isTime(cell: Cell): boolean {
  return (
    typeof cell === 'number' ||
    /^-?[\d.,]+(?:E\+\d+)?$/.test(timeText(cell)) ||
    infinite.test(timeText(cell)) ||
    isDate(cell)
  )
}

/** Also for a date that cannot be read, such as one without seconds. */
export function isDate(cell: Cell): boolean {
  return typeof cell === 'string' && /\d[-/. ]\w+[-/., ]+\d.*\d:\d\d|^\w{3,9} \d\d?, \d{4}.*\d:\d\d/.test(cell)
}

export function timeText(cell: Cell | undefined): string {
  if (cell instanceof Unreadable) return cell.text
  return typeof cell === 'object' || cell === undefined ? '' : String(cell).trim()
}

/**
 * Returns a function that rewrites a time such as `1,5` or `1,234,567.5` as a plain number. That function returns `undefined`
 * if the decimal mark is unknown. `odd` are the times of the file that are not integers.
 */
export function numberReader(
  odd: readonly string[],
  separator: string,
  areAllOdd: boolean,
): (text: string) => string | undefined {
  const mark = decimalMarkOf(odd, separator, areAllOdd)
  const form = mark === ',' ? /^-?(?:\d+|\d{1,3}(?:\.\d{3})+)(?:,\d+)?$/ : /^-?(?:\d+|\d{1,3}(?:,\d{3})+)(?:\.\d+)?$/
  return (text) => {
    if (/^-?\d+$/.test(text)) return text
    if (mark === undefined || !form.test(text)) return undefined
    return mark === ',' ? text.replaceAll('.', '').replace(',', '.') : text.replaceAll(',', '')
  }
}

/**
 * `1,234` is ambiguous, because its comma may be decimal or may group digits. A time such as `1,5` or `1,234.5` decides that
 * for the whole file. Without one, the mark is taken as decimal only if no time is an integer.
 */
function decimalMarkOf(odd: readonly string[], separator: string, areAllOdd: boolean): string | undefined {
  const ambiguous = separator === ',' ? /^-?[1-9]\d{0,2},\d{3}$/ : /^-?[1-9]\d{0,2}[.,]\d{3}$/
  const clear = odd.filter((text) => /^-?\d+(?:[.,]\d+)+$/.test(text) && !ambiguous.test(text))
  if (clear.length === 0) return areAllOdd ? odd[0]?.match(/[.,]/)?.[0] : undefined
  // The last mark of a number is decimal, unless the same mark comes before it.
  const marks = new Set(clear.map((text) => (/(?:^-?|,)\d+\.\d+$|,\d+,\d+$/.test(text) ? '.' : ',')))
  return marks.size === 1 ? [...marks][0] : undefined
}

/** Whether the day comes before the month in dates such as 3/1/2024; `undefined` if these dates do not show it. */
export function isDayFirstIn(dates: readonly string[]): boolean | undefined {
  const days = [...new Set(dates.flatMap((date) => shortDay.exec(date)?.[0] ?? []))].map((day) =>
    day.split(/\D/).map(Number),
  )
  if (days.some(([first = 0]) => first > 12)) return true
  // Within one day, the order does not matter.
  return days.length <= 1 || days.some(([, second = 0]) => second > 12) ? false : undefined
}

/** The nanoseconds since 1970; `undefined` if this is no date with seconds. */
export function dateIn(text: string, isDayFirst: boolean): bigint | undefined {
  const [, date, hour = '', minute, second, fraction = '', half, hours = '+00', minutes = '00'] =
    dateAndClock.exec(text) ?? []
  const [year = '', month = '', day = ''] = partsOf(date ?? '', isDayFirst)
  const number = /\d/.test(month) ? month : String(months.indexOf(month.slice(0, 3).toLowerCase()) + 1)
  const clock = half === undefined ? hour : String((Number(hour) % 12) + (/p/i.test(half) ? 12 : 0))
  const [mm, dd, hh] = [number, day, clock].map((each) => each.padStart(2, '0'))
  const timeMs = Date.parse(`${year.padStart(4, '20')}-${mm}-${dd}T${hh}:${minute}:${second}${hours}:${minutes}`)
  return Number.isNaN(timeMs) ? undefined : BigInt(timeMs) * 1_000_000n + scaled(`0.${fraction}`, 9)
}

/** The year, the month and the day. */
function partsOf(date: string, isDayFirst: boolean): readonly (string | undefined)[] {
  const [first = '', second, third, ...others] = date.split(/[-/., ]+/)
  if (others.length > 0) return []
  if (/^\d{4}$/.test(first)) return [first, second, third]
  const isMonthFirst = !/\d/.test(first) || (shortDay.test(date) && !isDayFirst)
  return isMonthFirst ? [third, first, second] : [third, second, first]
}

/** A decimal number, times ten to the power of `places`. */
export function scaled(text: string, places: number): bigint {
  const [whole = '', fraction = ''] = text.split('.')
  return BigInt(whole + fraction.slice(0, places).padEnd(places, '0'))
}
