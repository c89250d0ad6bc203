/** Applies the mapping to records that are whole operations, with the times of their call and return. */

import { isFields, type Json } from '../../../base/data/json.ts'
import { withPlainNames } from '../../events/functions.ts'
import { missing } from '../mapping/fields.ts'
import { isPoll } from '../names/logs.ts'
import { choicesFor } from '../names/open-items.ts'
import { answerRoles } from '../names/roles.ts'
import { hasList, hasParts, isNothing, isTransaction } from '../names/shapes.ts'
import { outcomeIn } from '../names/statuses.ts'
import { comparable, type Fail } from '../table/table.ts'
import type { Op, Ops, Reading } from './op.ts'
import { addRivals, answerReader, argumentAt, errorOf, functionAt, withPosition } from './row.ts'

const noAnswer = {}

/** Has two ops for each operation. The second is an `info` if the record has neither an end nor a response. */
export function operationsIn(reading: Reading): Ops {
  const { table, columns, times, processOf, fail } = reading
  const answerAt = answerReader(reading)
  refuseBlindReads(reading)
  // If responses are recorded apart from requests, the nil of a read in a request is only a placeholder.
  const hasResponses = columns.answer?.some((cell) => hasParts(comparable(cell)))
  // Unlike the poll of a queue, that of a log has an argument.
  const hasEntries = columns.answer?.some(
    (cell, row) => isPoll(functionAt(reading, row).f) && hasList(comparable(cell)),
  )

  // Porcupine's programs use the largest int64 also beside a real response. Other marks, such as -1, deny a response.
  const isMarked = (row: number) =>
    (columns.end ?? columns.duration)?.has(row) && Number(comparable(columns.end?.cell(row))) !== 2 ** 63

  function visit(row: number, test: (op: Op) => boolean): boolean {
    const time = times.begins[row] ?? Number.NaN
    const end = times.ends[row] ?? Number.NaN
    if (Number.isNaN(time)) fail(missing('begin', columns), row)
    const mapped = functionAt(reading, row)
    const { f, name } = mapped
    const argument = argumentAt(reading, row, f)
    // Records often use one field for the value that a write stores and the value that a read returns.
    const isTxn = mapped.isTxn || isTransaction(argument)
    const hasNoArgument = mapped.takesNothing && !isTxn && !(hasEntries && isPoll(f))
    const process = processOf(row)
    const key = columns.key?.value(row) ?? null
    const invocation: Op = {
      row,
      index: 0,
      type: 'invoke',
      status: undefined,
      process,
      client: undefined,
      time,
      f,
      name,
      key,
      value: hasNoArgument ? null : (argument ?? null),
      answer: noAnswer,
      error: undefined,
      facts: undefined,
      isValueApart: false,
    }
    if (test(invocation)) return true

    const answer = answerAt(row)
    const given = columns.replaces === undefined ? columns.answer?.value(row) : versionedAnswer(reading, row, f)
    const isAnswered =
      columns.replaces === undefined
        ? !Number.isNaN(end) || !(isMarked(row) ? isZero : isNothing)(given)
        : given !== undefined
    const type = isAnswered ? 'ok' : 'info'
    const hasValue = isAnswered && (outcomeIn(answer.outcome) ?? 'ok') === 'ok'
    const seen = given === undefined && (mapped.takesNothing || (isTxn && !hasResponses)) ? argument : given
    if (hasValue && f === 'read' && argument !== seen) refuseTwoValues([argument, seen], row, fail)
    if (hasValue && (hasNoArgument || f === 'get')) addRivals(reading, row, f, [seen])
    // A spread of the invocation would be slower.
    const completion: Op = {
      row,
      index: 0,
      type,
      status: undefined,
      process,
      client: undefined,
      time: end,
      f,
      name,
      key,
      value: seen ?? null,
      answer,
      error: errorOf(answer),
      facts: undefined,
      isValueApart: false,
    }
    return test(withPosition(reading, completion, argument))
  }

  return {
    some(test) {
      for (let row = 0; row < table.length; row++) if (visit(row, test)) return true
      return false
    },
    unusual: { some: (test) => unusualRows(reading).some((row) => visit(row, test)) },
  }
}

/** Go writes a response that never arrived with its zero values. */
function isZero(response: Json | undefined): boolean {
  return isFields(response) ? Object.values(response).every((each) => !each) : !response
}

/** The first row of each function, and all that are more than a read or a write of a plain value. */
function unusualRows(reading: Reading): readonly number[] {
  const {
    table,
    columns: { value, answer, from },
  } = reading
  const seen = { read: 0, write: 0 }
  return table.rows((row) => {
    const { f } = functionAt(reading, row)
    const response = answer?.cells[row]
    const isKnown = f === 'read' ? seen.read++ > 0 : f === 'write' && seen.write++ > 0
    return !isKnown || !isPlain(response) || !isScalar(value?.cells[row]) || !isPlain(from?.cells[row])
  })
}

function isScalar(cell: unknown): boolean {
  return typeof cell !== 'object' || cell === null
}

function isPlain(cell: unknown): boolean {
  if (typeof cell !== 'object' || cell === null) return true
  if (Array.isArray(cell)) return false
  for (const name in cell) if (name !== 'value') return false
  return true
}

/** Programs often leave out empty values, but hardly those of all reads. */
function refuseBlindReads(reading: Reading): void {
  const { table, columns, taken, options, open } = reading
  const isRead = (row: number) => functionAt(reading, row).f === 'read'
  const answers = [columns.value, columns.answer, ...answerRoles.map((role) => columns[role])]
  const hasAnswer = (row: number) =>
    answers.some((each) => each?.cell(row) !== undefined) || taken?.fieldsAt(row) !== undefined
  const first = table.find(isRead)
  if (first === undefined || table.find((row) => isRead(row) && hasAnswer(row)) !== undefined) return
  const subject = `status:${functionAt(reading, first).name}:none`
  if (options.fields?.[subject] !== undefined) return
  const choices = choicesFor(subject, { ok: 'a read without a value found nothing' })
  open.add({
    subject,
    row: first,
    choices,
    problem: 'no read says what it returned; if a field does, pass --fields answer=NAME',
  })
}

function refuseTwoValues([argument, seen]: readonly (Json | undefined)[], row: number, fail: Fail): void {
  // Programs in Go also write the value that a read does not use, as 0.
  if (isNothing(argument) || (argument === 0 && !isNothing(seen))) return
  const [one, other] = [argument, seen].map((each) => JSON.stringify(each))
  if (one !== other)
    fail(`a read has the value ${one} and the response ${other}; remove the one that it did not return`, row)
}

/** The answer in the labs of MIT 6.5840; `undefined` if the operation may or may not have taken effect. */
function versionedAnswer({ columns, unchecked }: Reading, row: number, f: string): Json | undefined {
  const given = columns.answer?.value(row)
  if (!isFields(given)) return void (isNothing(given) || unchecked.add(undefined, f))
  const { value = '', version = 0, err = 'OK', ...others } = withPlainNames(given)
  unchecked.addResponse(others, f, undefined)
  const errors = f === 'get' ? ['OK', 'ErrNoKey'] : ['OK', 'ErrVersion', 'ErrNoKey', 'ErrMaybe']
  if (!errors.includes(String(err))) return void unchecked.add('err', f)
  if (f === 'get') {
    if (err === 'ErrNoKey' && version !== 0) unchecked.add('err', f)
    return { value, version }
  }
  if (value !== '') unchecked.add('value', f)
  if (version !== 0) unchecked.add('version', f)
  return { error: err }
}
