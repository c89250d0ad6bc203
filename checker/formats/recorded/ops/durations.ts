/** Notes on the times of whole operations. */

import { plural } from '../../../base/text/plural.ts'
import { statusIn } from '../names/statuses.ts'
import { type Column, comparable } from '../table/table.ts'
import type { Reading } from './op.ts'

/** Names the durations that contradict an end, and the successful operations without an end. */
export function aboutEnds(reading: Reading): readonly string[] {
  const { table, columns, further, taken, times } = reading
  const notes = (further.duration ?? []).flatMap((duration) => {
    const [first, ...others] = otherDurations(duration, reading)
    if (first === undefined) return []
    const pair = [columns.end ?? columns.duration, duration].map((each) => JSON.stringify(each?.written)).join(' and ')
    const more = others.length === 0 ? '' : ` and ${others.length} more`
    return `${pair} contradict each other in line ${table.lineOf(first)}${more}; pass --ignore-field NAME for the one that is wrong`
  })
  const status = columns.outcome ?? taken?.status
  const saysOk = (row: number) => statusIn(comparable(status?.cell(row))) === 'ok' || columns.done?.cell(row) === true
  const endless = table.rows((row) => Number.isNaN(times.ends[row]) && saysOk(row))
  if (endless[0] === undefined) return notes
  const some = `${plural(endless.length, 'successful operation')} had no end, first in line ${table.lineOf(endless[0])}`
  return [...notes, `${some}; such an operation may take effect at any later time`]
}

/** The rows whose duration is far from the time between their beginning and their end, in the unit that fits most rows. */
function otherDurations(duration: Column, { table, times }: Reading): readonly number[] {
  const tick = 10 ** (times.units.get('begin') ?? 0)
  const differs = (row: number, unit: number, rounding = 0) => {
    const length = (times.ends[row] ?? 0) - (times.begins[row] ?? 0)
    const given = Number(duration.cells[row] ?? Number.NaN) * unit
    return Math.abs(length - given) > Math.min(length, given) / 2 + rounding
  }
  const rows = table.rows()
  const counted = [1, 1e3, 1e6, 1e9, 1e-3, 1e-6].map((unit) => ({
    unit,
    count: rows.reduce((sum, row) => sum + Number(differs(row, unit)), 0),
  }))
  const { unit } = counted.reduce((best, each) => (each.count < best.count ? each : best))
  return rows.filter((row) => differs(row, unit, Math.min(tick, 1e6) + unit))
}
