/**
 * Reports the records in which two fields contradict each other, such as the status 412 beside `ok: true`. The verdict
 * rests on only one of them. Each field makes a claim about its operation, and some claims exclude each other.
 */

import { isFields, type Json } from '../../../base/data/json.ts'
import { plural } from '../../../base/text/plural.ts'
import { remembered } from '../../events/functions.ts'
import { nameIn } from '../mapping/functions.ts'
import { functionIn, kindOf, knownName } from '../names/conditions.ts'
import { answerRoleOf } from '../names/roles.ts'
import { isNothing } from '../names/shapes.ts'
import { codeIn, errorIn, eventTypeIn, flagIn, isError, type Status, statusIn } from '../names/statuses.ts'
import { type Cell, type Column, comparable } from '../table/table.ts'
import type { Reading } from './op.ts'

/** `ok` is about the request, and `applied` about its change: a request can succeed and report a refused change. */
type Claim = Status | 'applied' | 'unapplied' | 'present' | 'error'

const excluded: { readonly [claim in Claim]?: readonly Claim[] } = {
  ok: ['fail', 'info', 'error', 'mismatch', 'exists', 'conflict'],
  applied: ['fail', 'info', 'error', 'mismatch', 'exists', 'conflict', 'unapplied', 'missing'],
  present: ['missing'],
  fail: ['info'],
}

type Claims = (readonly [field: string, Claim])[]

/** One note for each pair of fields, with the first line. */
export function contradictionsIn(reading: Reading): readonly string[] {
  const { table, columns, further, taken, functions, isLog } = reading
  const sources = [
    ...(['outcome', 'error', 'unknown', 'failed', 'done', 'exists'] as const).flatMap((role) =>
      columns[role] ? [{ column: columns[role], role }] : [],
    ),
    ...(further.error ?? []).map((column) => ({ column, role: 'error' })),
    ...Array.from(taken?.names ?? [], ([name, passed]) => ({ column: table.column(name), role: kindOf(passed) })),
  ]
  const roleOf = remembered((name: string) => kindOf(knownName(name, reading.options)) ?? answerRoleOf(name))
  let stored: ReadonlySet<Cell | undefined> | undefined
  // The body of an error may be any other text.
  const isStored = (value: Json) => {
    stored ??= new Set(
      table
        .rows()
        .flatMap((row) => (functionOf(row) === 'read' ? [] : [columns.value?.cell(row), columns.to?.cell(row)])),
    )
    return stored.has(value)
  }
  const functionOf = (row: number) => functionIn(functions.get(columns.f?.cell(row))?.f ?? '')?.[0]

  function claimsAt(row: number): Claims {
    const f = functionOf(row)
    const claims: Claims = []
    const add = (field: string, role: string | undefined, value: Json) => {
      const claim = isNothing(value) ? undefined : claimOf({ field, role, value }, f)
      const isBody = role === 'value' && claim === 'present' && hasCode(row) && !isStored(value)
      if (claim !== undefined && !isBody) claims.push([field, claim])
    }
    for (const { column, role } of sources) add(column.written, role, comparable(column.cell(row)))
    const column = columns.answer?.has(row) || !(isLog || f === 'read') ? columns.answer : columns.value
    const response = f === undefined ? null : comparable(column?.cell(row))
    if (isFields(response))
      for (const name in response) add(`${column?.written}.${nameIn(name)}`, roleOf(name), response[name] ?? null)
    else if (column === columns.answer || f === 'read') add(column?.written ?? '', 'value', response)
    // Jepsen gives many reasons for a fail, so the type is only compared with a change that was applied.
    const type = eventTypeIn(columns.type?.cell(row))
    if (type === 'fail') claims.push([columns.type?.written ?? '', 'unapplied'])
    return type === 'invoke' ? [] : claims
  }
  const hasCode = (row: number) => codeIn(comparable(taken?.status?.cell(row))) !== undefined

  /** Fast path: in most records, no field but the response says more than that all went well. */
  function isPlain(row: number): boolean {
    const response = columns.answer?.cells[row] ?? (isLog ? columns.value?.cells[row] : undefined)
    let count = 0
    if (typeof response === 'object' && !Array.isArray(response)) for (const _ in response) count++
    if (sources.length === 0) return count < 2
    if (count > 0 || typeof columns.answer?.cells[row] === 'string') return false
    for (let place = 0; place < sources.length; place++) {
      const cell = sources[place]?.column.cells[row] ?? ''
      const isDone = cell === true && sources[place]?.role === 'done' && !isLog && response !== false
      if (!isDone && cell !== 'ok' && cell !== 200 && cell !== '') return false
    }
    return true
  }

  const rows = new Map<string, number[]>()
  const report = (row: number, ...fields: readonly string[]) => {
    const pair = fields.map((each) => JSON.stringify(each)).join(' and ')
    const known = rows.get(pair) ?? []
    known.push(row)
    rows.set(pair, known)
  }
  const endless: number[] = []
  const hasEnd = (row: number) => isLog || !Number.isNaN(reading.times.ends[row])
  for (const row of table.rows((each) => !hasEnd(each) || !isPlain(each))) {
    if (!hasEnd(row) && claimsAt(row).some(([, claim]) => claim === 'ok' || claim === 'applied')) endless.push(row)
    if (isPlain(row)) continue
    const claims = claimsAt(row)
    for (const [field, claim] of claims) {
      // A read has no effect, whether it failed or timed out.
      if (claim === 'fail' && functionOf(row) === 'read') continue
      for (const [other, against] of claims) if (excluded[claim]?.includes(against)) report(row, field, other)
    }
  }
  for (const duration of isLog ? [] : (further.duration ?? [])) {
    for (const row of otherDurations(duration, reading))
      report(row, (columns.end ?? columns.duration)?.written ?? '', duration.written)
  }
  const notes = Array.from(rows, ([pair, [first = 0, ...others]]) => {
    const more = others.length === 0 ? '' : ` and ${others.length} more`
    return `${pair} contradict each other in line ${table.lineOf(first)}${more}; pass --ignore-field NAME for the one that is wrong`
  })
  if (endless[0] === undefined) return notes
  const some = `${plural(endless.length, 'successful operation')} had no end, first in line ${table.lineOf(endless[0])}`
  return [...notes, `${some}; such an operation may take effect at any later time`]
}

function claimOf(
  { field, role, value }: { field: string; role: string | undefined; value: Json },
  f: string | undefined,
): Claim | undefined {
  const flag = flagIn(value)
  switch (role) {
    case 'outcome':
    case 'status':
      return statusIn(value)
    case 'error':
      return isError(value) ? (errorIn(value) ?? (statusIn(value) === 'info' ? 'info' : 'error')) : undefined
    case 'unknown':
      return flag ? 'info' : undefined
    case 'failed':
      return flag ? 'fail' : undefined
    case 'exists':
    case 'found':
      return flag === undefined || (f !== 'read' && f !== 'delete') ? undefined : flag ? 'present' : 'missing'
    case 'done':
      if (/(?:ok|success)$/i.test(field) && flag) return 'ok'
      // In Go, a read of an absent key returns false.
      if (f === 'read' && flag === false && /(?:ok|success)$/i.test(field)) return 'missing'
      return flag === undefined || f === 'read' ? undefined : flag ? 'applied' : 'unapplied'
    case 'changed':
      // A write that overwrites has `created: false`.
      return f !== 'read' && flag ? 'applied' : undefined
    case 'value':
      if (f === 'read')
        return value === 0 || value === false || typeof value === 'object' || statusIn(value) === 'missing'
          ? undefined
          : 'present'
      return typeof value === 'boolean'
        ? value
          ? 'applied'
          : 'unapplied'
        : typeof value === 'string' && codeIn(value) === undefined
          ? statusIn(value)
          : undefined
    default:
      return undefined
  }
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
