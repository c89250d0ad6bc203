/** Applies the mapping to records that are events: `invoke`, `ok`, `fail` or `info`. */

import type { Json } from '../../../base/data/json.ts'
import { remembered } from '../../events/functions.ts'
import { missing } from '../mapping/fields.ts'
import type { MappedFunction } from '../mapping/functions.ts'
import { statedTypeIn } from '../names/statuses.ts'
import { twoTests } from '../table/records.ts'
import type { Cell, Fail } from '../table/table.ts'
import type { Op, Reading } from './op.ts'
import { pairedByIds, type Step } from './paired-ids.ts'
import { addRivals, answerReader, argumentAt, errorOf, functionAt, withPosition } from './row.ts'

export function eventsIn(reading: Reading): readonly Op[] {
  const { table, columns, times, processOf, fail } = reading
  const answerAt = answerReader(reading)
  const typeOf = remembered((cell: Cell | undefined) => statedTypeIn(cell, reading.options))
  const functions = new Map<number, MappedFunction>()
  const arguments_ = new Map<number, Json | undefined>()
  const aboutType = (row: number) =>
    columns.type?.has(row)
      ? `the type ${JSON.stringify(columns.type.value(row))} is unknown; pass --fields status:NAME=invoke, ok, fail, info or skip`
      : missing('type', columns)
  const typeAt = (row: number) =>
    columns.type === undefined ? 'ok' : (typeOf(columns.type.value(row)) ?? fail(aboutType(row), row))
  const stepAt = (row: number): Step => ({ row, type: typeAt(row), process: processOf(row) })
  const steps = table.ids.length === 0 ? undefined : pairedByIds(table.rows().map(stepAt), table.ids)
  const ops = table.rows().map((row): Op => {
    const { type, process, client } = steps?.[row] ?? stepAt(row)
    const begun = type === 'invoke' || columns.f?.has(row) ? undefined : functions.get(process)
    const mapped = begun ?? functionAt(reading, row)
    const { f, name } = mapped
    functions.set(process, mapped)
    const value = columns.value?.value(row)
    // Old versions of Jepsen put the error into the value.
    const holdsError = (type === 'fail' || type === 'info') && typeof value === 'string' && value.startsWith(':')
    const index = columns.index?.value(row) ?? table.placeOf(row)
    if (typeof index !== 'number' || !Number.isSafeInteger(index) || index < 0)
      return fail('index should be a whole number', row)
    const answer = answerAt(row)
    const given = type === 'invoke' ? argumentAt(reading, row, f) : (columns.answer?.value(row) ?? value)
    if (type === 'invoke') arguments_.set(process, given)
    const argument = arguments_.get(process)
    if (type === 'ok') addRivals(reading, row, f, [given, argument])
    const op = {
      row,
      index,
      type,
      status: undefined,
      process,
      client,
      time: times.begins[row] ?? Number.NaN,
      f,
      name,
      key: columns.key?.value(row) ?? null,
      value: given ?? null,
      answer,
      error: holdsError ? value.slice(1) : errorOf(answer),
      facts: undefined,
      isValueApart: type === 'ok' && given !== value && Array.isArray(value),
    }
    return withPosition(reading, op, argument)
  })
  if (columns.index !== undefined) refuseSecondTest(ops, fail)
  return ops
}

/**
 * Where the histories of two tests were joined, the index goes back for a process that has been active, to a range that
 * is already used. The joined files of single clients or keys have other processes, or other indexes.
 */
function refuseSecondTest(ops: readonly Op[], fail: Fail): void {
  const restart = ops.findIndex(({ index }, place) => index < (ops[place - 1]?.index ?? 0))
  const [first, second] = [ops.slice(0, Math.max(restart, 0)), ops[restart]]
  if (second?.type !== 'invoke' || !first.some(({ index }) => index === second.index)) return
  if (first.some(({ process, index }) => process === second.process && index > second.index)) fail(twoTests, second.row)
}
