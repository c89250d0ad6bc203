/** Finds the units of the columns with times, and converts them to nanoseconds. */

import { largestExactNs } from '../../events/order.ts'
import { optionFor } from '../names/entries.ts'
import { choicesFor, type OpenItems } from '../names/open-items.ts'
import type { Role } from '../names/roles.ts'
import type { Column, Table } from '../table/table.ts'
import type { Columns, FoundFields } from './fields.ts'
import { exactTime, infinite, isoDate, timeText } from './time-cells.ts'

export interface Times {
  /** For each row, the time of an event or the beginning of an operation, in nanoseconds. NaN if there is none. */
  readonly begins: Float64Array
  /** Empty for events. */
  readonly ends: Float64Array
  /** The unit of each role that was read. */
  readonly units: ReadonlyMap<Role, number>
}

/** Large times count from the earliest one, so that a double holds them exactly. */
export function timesOf(table: Table, found: FoundFields, { isLog, open }: { isLog: boolean; open: OpenItems }): Times {
  const { columns } = found
  const first = isLog ? 'time' : 'begin'
  const units = unitsOf(found, isLog ? [first] : [first, 'end', 'duration'], open)
  const read = (role: Role, origin: bigint) =>
    nanosecondsIn(table, columns[role], { places: units.get(role) ?? 0, origin, isEnd: role !== first })
  const sample =
    exactTime(
      columns[first]?.cells.find((cell = null) => cell !== null),
      units.get(first) ?? 0,
    ) ?? 0n
  const begins = read(first, sample)
  const ends = isLog
    ? new Float64Array()
    : columns.end === undefined
      ? read('duration', 0n).map((length, row) => length + (begins[row] ?? 0))
      : read('end', sample)
  const [earliest, latest] = rangeOf(begins)
  // Programs mark an operation that never returned with an end such as -1, 0 or their largest number.
  const { cells = [] } = columns.end ?? columns.duration ?? {}
  for (let row = 0; row < ends.length; row++) {
    const length = (ends[row] as number) - (begins[row] as number)
    if (length < 0 ? /^(?:-1$|0$|0001-01-01)/.test(timeText(cells[row])) : length > largestExactNs)
      ends[row] = Number.NaN
  }
  // The margin leaves room for the ends.
  const isLarge = [earliest, latest].some((time) => Math.abs(Number(sample) + time) > 0.99 * largestExactNs)
  for (const times of [begins, ends]) shift(times, isLarge ? -earliest : Number(sample))
  if (!found.units.has(first) && units.get(first) === 0)
    table.notes.push(...aboutEpoch(columns, [...units.keys()], Number(sample) + earliest))
  return { begins, ends, units }
}

/** The range includes 0. */
function rangeOf(times: Float64Array): readonly [earliest: number, latest: number] {
  let earliest = 0
  let latest = 0
  for (let row = 0; row < times.length; row++) {
    const time = times[row] as number
    if (time < earliest) earliest = time
    if (time > latest) latest = time
  }
  return [earliest, latest]
}

function shift(times: Float64Array, by: number): void {
  for (let row = 0; row < times.length; row++) times[row] = (times[row] ?? 0) + by
}

/** Without a unit, times are seconds if any has a fraction, and else nanoseconds. */
function unitsOf({ columns, units }: FoundFields, wanted: readonly Role[], open: OpenItems): Times['units'] {
  const present = wanted.filter((role) => columns[role] !== undefined)
  // Whole numbers show no unit.
  const has = (role: Role, pattern: RegExp) =>
    !columns[role]?.areWhole &&
    columns[role]?.cells.some(
      (time) => !Number.isInteger(time) && typeof time !== 'bigint' && pattern.test(timeText(time)),
    )
  const hasDates = (role: Role) =>
    !columns[role]?.areWhole && columns[role]?.cells.some((time) => typeof time === 'string' && isoDate.test(time))
  // Dates show their unit, and so do seconds since 1970 with a fraction.
  const unclear = present.filter((role) => !units.has(role) && !hasDates(role) && !has(role, /^\d{10}\.\d/))
  const isKnown = present.some((role) => units.has(role) || hasDates(role))
  // A clock and a duration often have different units. Only small whole numbers are taken for steps of one counter.
  const isCounted = () =>
    [columns.begin, columns.duration].every((each) => each?.cells.every((time) => /^\d{0,9}$/.test(timeText(time))))
  if (unclear.length > 0 && (isKnown || (unclear.includes('duration') && !isCounted()))) {
    for (const role of unclear) {
      const subject = `field:${columns[role]?.written}`
      const choices = choicesFor(subject, { [`${role}_ms`]: 'it counts milliseconds; otherwise write _s, _us or _ns' })
      open.add({ subject, row: 0, choices, problem: `the unit of ${columns[role]?.written} is unknown` })
    }
  }
  const hasFractions = present.some((role) => has(role, /^-?\d+\.\d*[1-9]/))
  return new Map(present.map((role) => [role, units.get(role) ?? (hasFractions ? 9 : 0)]))
}

/** Advises a unit if the first time would then be a date between 2017 and 2049. */
function aboutEpoch(columns: Columns, present: readonly Role[], time: number): readonly string[] {
  const [unit] = Object.entries({ ms: 1e12, us: 1e15 }).find(([, size]) => time > 1.5 * size && time < 2.5 * size) ?? []
  if (unit === undefined) return []
  return [
    `times without a unit count as nanoseconds; if these are ${unit} since 1970, pass ${withUnit(columns, present, unit)}`,
  ]
}

function withUnit(columns: Columns, present: readonly Role[], unit: string): string {
  return optionFor(Object.fromEntries(present.map((role) => [`${role}_${unit}`, columns[role]?.name ?? ''])))
}

/** The nanoseconds from `origin` to the time of each row. */
function nanosecondsIn(
  table: Table,
  column: Column | undefined,
  { places, origin, isEnd }: { places: number; origin: bigint; isEnd: boolean },
): Float64Array {
  const times = new Float64Array(table.length).fill(Number.NaN)
  const unit = Number(`1e${places}`)
  const [whole, rest] = [Number(origin / BigInt(unit)), Number(origin % BigInt(unit))]
  column?.cells.forEach((cell, row) => {
    // Fast path for most histories.
    if (typeof cell === 'number' && Number.isSafeInteger(cell) && Number.isSafeInteger(whole)) {
      times[row] = (cell - whole) * unit - rest
      return
    }
    // Such a number is printed without an exponent.
    if (typeof cell === 'number' && cell >= 1e-6 && cell < 2 ** 52 && Number.isSafeInteger(whole)) {
      times[row] = (Math.floor(cell) - whole) * unit - rest + decimalsOf(cell, places)
      return
    }
    if (isEnd && typeof cell !== 'bigint' && infinite.test(timeText(cell))) return
    const time = exactTime(cell, places)
    if (time === null) table.fail(`the time ${column.name} should be a finite number`, row)
    if (time !== undefined) times[row] = Number(time - origin)
  })
  return times
}

/** The first digits after the point, as a whole number. A multiplication would add the rounding error of the double. */
function decimalsOf(time: number, places: number): number {
  const text = String(time)
  const first = text.indexOf('.') + 1
  let digits = 0
  for (let at = first; at < first + places; at++)
    digits = 10 * digits + (at < text.length ? text.charCodeAt(at) - 0x30 : 0)
  return digits
}
