/**
 * The records of a file in any notation, as a table: a row for each event or operation, and a column for each field.
 * A question about a field then needs only one array, and no record needs an object.
 */

import type { Json } from '../../../base/data/json.ts'
import { plural } from '../../../base/text/plural.ts'
import { visible } from '../../../base/text/visible.ts'
import { plainName } from '../../events/functions.ts'
import { FormatError, piecesIn, positionIn, type Text } from '../../text/text.ts'
import { type Cell, type Cells, isCells, textOf, Unreadable } from '../../text/value-reader.ts'

/** `lines` are those of Jepsen's `history.txt` and `jepsen.log`. `reader` means that the user's function made the rows. */
export type Notation = 'edn' | 'json' | 'lines' | 'csv' | 'reader'

/** Throws a `FormatError` with the line and column of the record in this row. */
export type Fail = (message: string, row: number) => never

export class Column {
  /** As written, such as `detail.value`. */
  readonly path: string
  /** The plain name at the end of the path. */
  readonly name: string
  /** The column whose objects or lists had this field. */
  readonly parent: Column | undefined
  /** By row; `undefined` if the record lacks the field. */
  cells: (Cell | undefined)[] = []
  /** In a table, the cells as they were written. */
  texts: (Cell | undefined)[] | undefined

  constructor(written: string, parent?: Column) {
    const own = written.replace(/^:/, '')
    this.path = parent === undefined ? own : `${parent.path}.${own}`
    this.name = plainName(own.replace('µ', 'u'))
    this.parent = parent
  }

  /** The first row whose cell is neither missing, null nor "", and passes the test. */
  find(test?: (cell: Cell, row: number) => boolean): number | undefined {
    const { cells } = this
    for (let row = 0; row < cells.length; row++) {
      const cell = cells[row]
      if (!isNothing(cell) && (test === undefined || test(cell, row))) return row
    }
    return undefined
  }

  /** Whether some cell is an object or a list. Most columns have none, which saves several slower passes. */
  get hasObjects(): boolean {
    return this.findObject() !== undefined
  }

  /** Like `find` for objects and lists. It is faster, because it does not call the test for other cells. */
  findObject(test?: (cell: Cell, row: number) => boolean): number | undefined {
    const { cells } = this
    for (let row = 0; row < cells.length; row++) {
      const cell = cells[row]
      if (typeof cell === 'object' && cell !== null && (test === undefined || test(cell, row))) return row
    }
    return undefined
  }

  some(test?: (cell: Cell, row: number) => boolean): boolean {
    return this.find(test) !== undefined
  }

  every(test: (cell: Cell, row: number) => boolean): boolean {
    return !this.some((cell, row) => !test(cell, row))
  }

  /** In a table, turns the cells that pass the test back into the strings that they were. Empty and damaged cells stay. */
  restoreTexts(test: (cell: Cell) => boolean = () => true): void {
    const { texts } = this
    if (texts === undefined) return
    this.cells = this.cells.map((cell = null, row) =>
      cell instanceof Unreadable || texts[row] === '' || !test(cell) ? cell : String(texts[row]),
    )
  }

  /** The first few different cells that `find` considers. */
  values(limit = Number.POSITIVE_INFINITY): readonly Cell[] {
    const found = new Set<Cell>()
    const { cells } = this
    // Most such columns have one or two words in nearly all rows.
    let last: Cell | undefined
    let before: Cell | undefined
    for (let row = 0; row < cells.length && found.size < limit; row++) {
      const cell = cells[row]
      if (cell === last || cell === before || isNothing(cell)) continue
      found.add(cell)
      before = last
      last = cell
    }
    return [...found]
  }
}

export function isNothing(cell: Cell | undefined): cell is undefined | null | '' {
  // V8 is slow to compare a cell of any type with a string.
  return typeof cell === 'string' ? cell.length === 0 : cell === undefined || cell === null
}

/** A recorded word without the colon of a keyword. */
export function wordOf(cell: Cell | undefined): string {
  return typeof cell === 'object' && cell !== null ? textOf(cell) : String(cell).replace(/^:/, '').trim()
}

/** `undefined` unless the value is true or false, in one of the usual spellings. */
export function flagIn(value: Cell | undefined): boolean | undefined {
  if (typeof value === 'boolean') return value
  if (typeof value !== 'string' && value !== 0 && value !== 1) return undefined
  const text = String(value).trim()
  return /^(?:1|t|true|y|yes)$/i.test(text) ? true : /^(?:0|f|false|n|no)$/i.test(text) ? false : undefined
}

/** A large integer becomes its digits, which can still be compared. Throws a `FormatError` for an unreadable value. */
export function jsonOf(cell: Cell): Json {
  if (typeof cell === 'bigint') return String(cell)
  if (typeof cell !== 'object' || isJson(cell)) return cell
  if (cell instanceof Unreadable) return cell.throw()
  return isCells(cell)
    ? Object.fromEntries(Object.entries(cell).map(([name, each]) => [name, jsonOf(each)]))
    : (cell as readonly Cell[]).map(jsonOf)
}

function isJson(cell: Cell): cell is Json {
  if (typeof cell !== 'object' || cell === null) return typeof cell !== 'bigint'
  return !(cell instanceof Unreadable) && (Array.isArray(cell) ? cell : Object.values(cell)).every(isJson)
}

const maxQuoted = 200

export class Table {
  readonly notation: Notation
  /** By the plain names of their paths, such as `detail.value`. */
  readonly columns = new Map<string, Column>()
  /** The fields beside the list of records, in a file that is one object. */
  readonly beside = new Map<string, Cell>()
  readonly notes: string[] = []
  /** What separates the cells of a table. */
  separator = ','
  /** For each row: its offset in the text, its line, and its position before any row was removed. */
  #offsets: number[] = []
  #lines: number[] = []
  #places: readonly number[] | undefined
  readonly #text: Text

  constructor(text: Text, notation: Notation) {
    this.#text = text
    this.notation = notation
  }

  readonly fail: Fail = (message, row) => {
    throw new FormatError(message, ...positionIn(this.#text, this.offsetOf(row)))
  }

  get length(): number {
    return this.#offsets.length
  }

  /** Ends the row whose cells were just set. */
  addRow(offset: number, line: number): void {
    this.#offsets.push(offset)
    this.#lines.push(line)
  }

  /** Adds the column unless it exists. */
  column(written: string, parent?: Column): Column {
    const column = new Column(written, parent)
    const known = this.columns.get(idOf(column)) ?? column
    this.columns.set(idOf(column), known)
    return known
  }

  /** Moves the fields of the cells that pass the test to their own columns, and returns these. Such a cell becomes `{}`. */
  split(column: Column, test: (cell: Cell, row: number) => boolean = isCells): readonly Column[] {
    const inner = new Map<string, Column>()
    const { cells } = column
    for (let row = 0; row < cells.length; row++) {
      const cell = cells[row] ?? null
      if (cell === null || typeof cell !== 'object' || cell instanceof Unreadable || !test(cell, row)) continue
      for (const name in cell) {
        let child = inner.get(name)
        if (child === undefined) {
          child = this.column(name, column)
          child.cells.length = this.length
          inner.set(name, child)
        }
        if (child.cells[row] !== undefined) this.fail(`it has two fields called ${child.name}`, row)
        child.cells[row] = (cell as Cells)[name]
      }
      cells[row] = emptied
    }
    return [...new Set(inner.values())]
  }

  /** The record of a row, until a column is split. */
  recordAt(row: number): Cells {
    const fields = Array.from(this.columns.values(), ({ path, cells }) => [path, cells[row]])
    return Object.fromEntries(fields.filter(([, cell]) => cell !== undefined))
  }

  offsetOf(row: number): number {
    return this.#offsets[row] ?? 0
  }

  lineOf(row: number): number {
    return this.#lines[row] ?? 1
  }

  placeOf(row: number): number {
    return this.#places?.[row] ?? row
  }

  /** The beginning of a record as it was written, on one line. */
  quote(row: number): string {
    const start = this.offsetOf(row)
    const end = Math.min(start + 10 * maxQuoted, this.#offsets.find((each) => each > start) ?? Number.POSITIVE_INFINITY)
    let [text, offset] = ['', 0]
    for (const piece of piecesIn(this.#text)) {
      text += piece.slice(Math.max(0, start - offset), end - offset)
      offset += piece.length
      if (offset >= end) break
    }
    const joined = /^[{[]\s*\n/.test(text) ? text.replace(/\s*\n\s*/g, ' ') : text
    const record = joined.replace(/\n.*/s, '').replace(/(?<=\})[\s,\]]*$/, '')
    return visible(record.length > maxQuoted ? `${record.slice(0, maxQuoted)}…` : record)
  }

  /** The rows that pass the test. */
  rows(test: (row: number) => boolean = () => true): readonly number[] {
    const rows: number[] = []
    for (let row = 0; row < this.length; row++) if (test(row)) rows.push(row)
    return rows
  }

  /** Removes a column of flags, and returns the places of the rows in which it is true. */
  takeMarks(name: string): ReadonlySet<number> {
    const { cells = [] } = this.columns.get(name) ?? {}
    this.columns.delete(name)
    return new Set(cells.flatMap((cell, row) => (cell === true ? this.placeOf(row) : [])))
  }

  /** Removes the rows that pass the test. The note counts them, as in `2 records of ping left out`. */
  remove(test: (row: number) => boolean, noun?: string, about = ''): void {
    const count = this.rows(test).length
    if (count === 0) return
    if (noun !== undefined) this.notes.push(`${plural(count, noun)} of ${about} left out`)
    const kept = this.rows((row) => !test(row))
    for (const column of this.columns.values()) {
      const { cells, texts } = column
      column.cells = kept.map((row) => cells[row])
      column.texts = texts && kept.map((row) => texts[row])
    }
    this.#places = kept.map((row) => this.placeOf(row))
    this.#lines = kept.map((row) => this.lineOf(row))
    this.#offsets = kept.map((row) => this.offsetOf(row))
  }

  noteRemarks(count: number): void {
    if (count > 0) this.notes.push(`${plural(count, 'line')} with a comment or a Markdown fence left out`)
  }
}

/** What `split` leaves of a cell. */
export const emptied: Cells = {}

function idOf({ name, parent }: Column): string {
  return parent === undefined ? name : `${idOf(parent)}.${name}`
}
