/** Finds the function that each recorded name stands for, and the records that are no operations. */

import type { ReadOptions } from '../../../base/history/history.ts'
import { plural } from '../../../base/text/plural.ts'
import { isTxnFunction, modelsKnowing, plainName, storeFunction, takesNothing } from '../../events/functions.ts'
import { functionIn } from '../names/conditions.ts'
import { type Entries, statedAs } from '../names/entries.ts'
import { isNothing } from '../names/shapes.ts'
import { eventTypeIn } from '../names/statuses.ts'
import { type Cell, type Column, comparable, type Table } from '../table/table.ts'
import type { Columns } from './fields.ts'

export interface MappedFunction {
  /** As recorded. */
  readonly name: string
  /** The name that the models or `functionIn` know. */
  readonly f: string
  /** Whether the only value of such an operation is its response. */
  readonly takesNothing: boolean
  readonly isTxn: boolean
}

/** Programs in Go often number their functions. In Porcupine's first example, `op` is true for a read. */
const numbered: Readonly<Record<string, string>> = { true: 'read', 0: 'read', false: 'write', 1: 'write', 2: 'append' }

export function mappedFunction(name: string, f: string): MappedFunction {
  return { name, f, takesNothing: takesNothing(f) || takesNothing(plainName(f)), isTxn: isTxnFunction(f) }
}

/** The function for each cell that has a name. */
export function functionsOf(columns: Columns, options: ReadOptions): ReadonlyMap<Cell | undefined, MappedFunction> {
  const cells = columns.f?.values ?? []
  const numbers = cells.filter((cell) => typeof cell === 'number' && statedAs('f', nameIn(cell), options) === undefined)
  const areUsual = numbers.every((number) => isUsualNumber(number, columns))
  const functions = new Map<Cell | undefined, MappedFunction>()
  for (const cell of cells) {
    const name = nameIn(cell)
    const usual = typeof cell === 'string' ? name : cell === 2 && columns.to !== undefined ? 'cas' : numbered[name]
    const meaning = statedAs('f', name, options) ?? (areUsual || !numbers.includes(cell) ? usual : undefined)
    if (meaning) functions.set(cell, mappedFunction(name, storeFunction(meaning)))
  }
  return functions
}

/** Another number, or a change that never has a value, shows that the program has its own numbering. */
function isUsualNumber(number: Cell, { f, value, to = value }: Columns): boolean {
  if (number !== 1 && number !== 2) return number === 0
  const hasValue = (column: Column | undefined) =>
    column?.some((cell, row) => f?.cell(row) === number && !isNothing(comparable(cell)))
  return value === undefined || Boolean(hasValue(value) || hasValue(to))
}

/**
 * Removes the records of the functions that the user has mapped to `skip`. Older Jepsen tests also log their own steps,
 * such as `:start-capture`, as an `:info` of a client. Those are removed if no model knows the function and nothing invokes it.
 */
export function removeSkipped(table: Table, options: ReadOptions, { f, type }: Columns): Entries {
  const isStep = (cell: Cell) =>
    typeof cell === 'string' &&
    table.every((row) => f?.cell(row) !== cell || eventTypeIn(type?.cell(row)) === 'info') &&
    functionIn(nameIn(cell)) === undefined &&
    modelsKnowing([nameIn(cell)]).length === 0
  const entries: Record<string, string> = {}
  for (const cell of f?.values ?? []) {
    const stated = statedAs('f', nameIn(cell), options)
    if (stated === undefined ? type === undefined || !isStep(cell) : stated !== 'skip') continue
    const count = table.remove((row) => f?.cell(row) === cell)
    const reason = stated === undefined ? ', as it is only logged as info, and never invoked' : ''
    table.notes.push(`${plural(count, 'record')} of ${nameIn(cell)} left out${reason}`)
    entries[`f:${nameIn(cell)}`] = 'skip'
  }
  return entries
}

export function nameIn(cell: Cell): string {
  return String(cell).replace(/^:/, '')
}
