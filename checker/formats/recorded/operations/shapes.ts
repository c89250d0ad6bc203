/** Finds the model of a history, and takes apart the values that hold more than an argument or a result. */

import { isPosition } from '../../../engines/logs/operations.ts'
import { isStoreName } from '../../../models/index.ts'
import { impliedModel, isStoreFunction, plainName } from '../../events/functions.ts'
import { type Cell, isCells } from '../../text/value-reader.ts'
import type { Layout } from '../mapping/layout.ts'
import { emptied, isNothing } from '../rows/table.ts'
import { splitKeys, splitVersions } from './jepsen-values.ts'
import { settleCells } from './spellings.ts'
import type { Call, Steps } from './steps.ts'
import { readTransactions } from './transactions.ts'

export interface Shapes {
  readonly model: string
  /** The different functions. */
  readonly functions: readonly Call[]
  /** Whether a register stores objects or lists. It only compares them, so each becomes its text. */
  readonly hasComposites: boolean
  /** True for each row whose response was an object. */
  readonly hasResponse: readonly (boolean | undefined)[]
}

export function shapesOf(layout: Layout, steps: Steps): Shapes {
  const { value, answer, to } = layout.columns
  const hasObjects = [value, answer, to].some((column) => column?.hasObjects)
  if (hasObjects || layout.options.independent) splitKeys(layout, steps)
  if (hasObjects) {
    readTransactions(layout, steps)
    splitVersions(layout, steps)
  }
  const functions = [...new Set(steps.calls)]
  const model = modelOf(layout, steps, [...new Set(functions.map(({ f }) => f))])
  for (const call of functions) {
    call.isOfStore &&= isStoreName(model)
    // Unlike the poll of a queue, that of a log has an argument.
    call.takesNothing &&= model !== 'log'
  }
  const stored = hasObjects ? storedShapes(layout, steps) : new Set<string>()
  const hasResponse = hasObjects || answer ? openEnvelopes(layout, steps, { model, stored }) : []
  if (layout.table.notation === 'csv') settleCells(layout, steps, model)
  return { model, functions, hasResponse, hasComposites: stored.size > 0 && !layout.options.keepsAllFields }
}

function modelOf({ columns }: Layout, { calls, types }: Steps, functions: readonly string[]): string {
  if (functions.every(isStoreFunction) && !functions.includes('append') && functions.some((f) => f !== 'read'))
    return 'cas-register'
  const resultsOf = (...some: readonly string[]) =>
    calls.flatMap(({ f }, row) => {
      const result = columns.answer?.cells[row] ?? columns.value?.cells[row]
      return some.includes(f) && (types[row] ?? 'ok') === 'ok' && !isNothing(result) ? [result] : []
    })
  const ofLog = functions.includes('watch') ? ['write', 'delete', 'watch'] : ['send', 'poll']
  if (
    functions.every((f) => ofLog.includes(f)) &&
    isOfLog(
      resultsOf('poll', 'watch'),
      columns.value?.some(
        (_, row) =>
          /^(?:poll|watch)$/.test(calls[row]?.f ?? '') &&
          (types[row] === 'invoke' || !isNothing(columns.answer?.cells[row])),
      ),
    )
  )
    return 'log'
  // What reads return tells a set from a counter.
  const reads = resultsOf('read').map((result) => (isCells(result) ? (result.value ?? result.Value ?? result) : result))
  return impliedModel(functions, reads.length === 0 ? undefined : reads.some(Array.isArray) ? [] : 0)
}

/** A queue also has `send` and `poll`. If no poll names its start, only the form of the entries shows a log. */
function isOfLog(polled: readonly Cell[], hasStart = false): boolean {
  const hasList = (result: Cell) => (isCells(result) ? Object.values(result) : [result]).some(Array.isArray)
  const hasPositions = (result: Cell) =>
    isCells(result)
      ? 'removedBefore' in result
      : Array.isArray(result) && result.every((each) => Array.isArray(each) && isPosition(each[0]))
  return polled.some(hasList) && (hasStart || polled.every(hasPositions))
}

/** An object with one of these fields is a request, as `--convert` writes it. */
const conditions = /^(?:ifmatch|expectedversion|ifnonematch|ifabsent|ifexists)$/

/** The names of the fields of each object that a change stores. A list has the shape `[]`. */
function storedShapes({ columns }: Layout, { calls, types }: Steps): ReadonlySet<string> {
  const shapes = new Set<string>()
  function add(stored: Cell | undefined): void {
    if (typeof stored !== 'object' || stored === null) return
    const isRequest = isCells(stored) && Object.keys(stored).some((name) => conditions.test(plainName(name)))
    if (!isRequest && (isCells(stored) || Array.isArray(stored))) shapes.add(shapeOf(stored))
  }
  for (const column of [columns.value, columns.to]) {
    const { cells = [] } = column ?? {}
    for (let row = 0; row < cells.length; row++) {
      const cell = cells[row]
      if (typeof cell !== 'object') continue
      const { f, takesNothing } = calls[row] as Call
      if (takesNothing || f === 'txn' || f === 'delete' || (types[row] ?? 'invoke') !== 'invoke') continue
      const isPair = f === 'cas' && column === columns.value && isNothing(columns.from?.cells[row])
      if (!isPair) add(cell)
      else if (Array.isArray(cell)) for (let place = 1; place < cell.length; place++) add(cell[place])
    }
  }
  return shapes
}

function shapeOf(cell: Cell): string {
  return isCells(cell) ? Object.keys(cell).sort().join() : '[]'
}

/** An object is a request or a response, unless it has the shape of a stored value or the model takes it whole. */
function openEnvelopes(
  layout: Layout,
  { calls, types }: Steps,
  { model, stored }: { model: string; stored: ReadonlySet<string> },
): Shapes['hasResponse'] {
  const { columns, options, format } = layout
  const hasChanges = calls.some(({ f }) => f !== 'read')
  const isWhole = options.keepsAllFields || /^(?:bank|transactions)$/.test(model)
  const isEnvelope = (cell: Cell, row: number, isAnswer: boolean) => {
    const { f, isOfStore } = calls[row] as Call
    if (cell === emptied || (stored.size > 0 && stored.has(shapeOf(cell)))) return false
    // No register of plain values returns a list, so it holds a status beside the value.
    if (!isCells(cell))
      return (
        Array.isArray(cell) &&
        f === 'read' &&
        model === 'cas-register' &&
        hasChanges &&
        format !== 'jepsen' &&
        !isWhole &&
        types[row] !== 'invoke'
      )
    if (!isOfStore) return isAnswer && !isWhole && !(model === 'log' && /^(?:poll|watch)$/.test(f))
    // Without changes, an object such as the balances of a bank may be what a read returns.
    return (
      hasChanges ||
      Object.keys(cell).some((name) => /^(?:value|version)?$/.test(plainName(name))) ||
      Object.keys(cell).length === 0
    )
  }
  const { answer } = columns
  // The layout has already taken apart the responses whose fields the user has named.
  const inner = [...layout.table.columns.values()].filter(({ parent }) => parent !== undefined && parent === answer)
  const hasResponse = answer?.hasObjects ? answer.cells.map(isCells) : []
  for (const { cells } of inner)
    cells.forEach((cell, row) => {
      if (cell !== undefined) hasResponse[row] = true
    })
  // A response may be inside another one, as in {"Ok": {"value": 1}}.
  for (let depth = 0, mayHaveMore = true; depth < 3 && mayHaveMore; depth++) {
    mayHaveMore = false
    for (const [column, isAnswer] of [
      [columns.value, false],
      [columns.answer, true],
    ] as const) {
      const test = (cell: Cell, row: number) => isEnvelope(cell, row, isAnswer)
      if (column?.findObject(test) === undefined) continue
      layout.open(column, test)
      mayHaveMore = true
    }
  }
  for (const cells of [columns.value?.cells ?? [], columns.answer?.cells ?? []]) {
    for (let row = cells.indexOf(emptied); row !== -1 && row < cells.length; row++)
      if (cells[row] === emptied) cells[row] = undefined
  }
  return hasResponse
}
