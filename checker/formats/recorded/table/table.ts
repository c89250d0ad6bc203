/**
 * The records of a file in any notation, as a table: a row for each event or operation, and a column for each field.
 * Questions about a field then need only one array, and no record needs an object.
 */

import type { Json } from '../../../base/data/json.ts'
import { plural } from '../../../base/text/plural.ts'
import { visible } from '../../../base/text/visible.ts'
import { FormatError, piecesIn, positionIn, type Text } from '../../text/text.ts'
import { Unreadable } from '../../text/value-reader.ts'
import { hasParts } from '../names/shapes.ts'

export type Cell = Json | Unreadable

/** Throws a `FormatError` with the line and column of the record in this row. */
export type Fail = (message: string, row: number) => never

export class Column {
  /** The plain name. */
  readonly name: string
  readonly written: string
  /** By row. A whole number of 64 bits may be a bigint, which is much smaller than an `Unreadable`. */
  cells: (Cell | bigint | undefined)[] = []
  /** Whether its values are only compared. Numbers of 64 bits can then be strings. */
  isOpaque = false
  readonly #fail: Fail
  #values: readonly Cell[] | undefined
  #areWhole: boolean | undefined

  constructor(name: string, written: string, fail: Fail) {
    this.name = name
    this.written = written
    this.#fail = fail
  }

  /** `undefined` if the record does not have the field. */
  cell(row: number): Cell | undefined {
    const cell = this.cells[row]
    return typeof cell === 'bigint' ? this.#unreadable(String(cell), row) : cell
  }

  /** Like `cell`, but fails if the value cannot be represented. */
  value(row: number): Json | undefined {
    const cell = this.cells[row]
    return typeof cell === 'object' || typeof cell === 'bigint' ? this.#readable(this.cell(row)) : cell
  }

  #readable(cell: Cell | undefined): Json | undefined {
    if (!(cell instanceof Unreadable)) return cell
    // Transactions only compare their values, so 64-bit ids can be strings. They may be inside `[key value]`.
    const { withDigits } = cell
    if (this.isOpaque && withDigits !== undefined) return withDigits
    return hasParts(withDigits) || (Array.isArray(withDigits) && hasParts(withDigits[1])) ? withDigits : cell.throw()
  }

  has(row: number): boolean {
    return (this.cells[row] ?? null) !== null
  }

  /** The first row whose cell is not null and passes the test. */
  find(test: (cell: Cell, row: number) => boolean = () => true): number | undefined {
    for (let row = 0; row < this.cells.length; row++) {
      const cell = this.cell(row) ?? null
      if (cell !== null && test(cell, row)) return row
    }
    return undefined
  }

  some(test?: (cell: Cell, row: number) => boolean): boolean {
    return this.find(test) !== undefined
  }

  /** The different cells apart from null, in the order of their first rows. */
  get values(): readonly Cell[] {
    this.#values ??= distinct(this.cells).flatMap((cell): Cell[] =>
      cell === null || cell === undefined ? [] : [typeof cell === 'bigint' ? String(cell) : cell],
    )
    return this.#values
  }

  /** Whether all cells are whole numbers, as most times and clients are. Other questions then need no pass over them. */
  get areWhole(): boolean {
    this.#areWhole ??= areWhole(this.cells)
    return this.#areWhole
  }

  /** Replaces each cell, or each that is no number. */
  convert(convert: (text: string, row: number) => Cell | bigint, keepsNumbers: boolean): void {
    if (keepsNumbers && this.areWhole) return
    const { cells } = this
    for (let row = 0; row < cells.length; row++)
      if (!keepsNumbers || typeof cells[row] !== 'number') cells[row] = convert(String(cells[row]), row)
    this.#values = this.#areWhole = undefined
  }

  /** Changes a cell after the table was read. */
  replace(row: number, cell: Cell | undefined): void {
    this.cells[row] = cell
    this.#values = this.#areWhole = undefined
  }

  /** Keeps these rows. */
  keep(rows: readonly number[]): void {
    this.cells = rows.map((row) => this.cells[row])
    this.#values = this.#areWhole = undefined
  }

  #unreadable(digits: string, row: number): Unreadable {
    return new Unreadable(digits, () => this.#fail(`${digits} cannot be represented exactly as a double`, row), digits)
  }
}

const maxQuoted = 200

export class Table {
  /** By plain name. */
  readonly columns = new Map<string, Column>()
  /** The skipped fields for which `isId` holds. Their cells have the text of each value. */
  readonly ids: Column[] = []
  /** The names, as written, of the skipped fields that have a value. */
  readonly skipped = new Set<string>()
  readonly notes: string[] = []
  /** The number of comments and Markdown fences between the records. */
  remarks = 0
  /** The initial state beside the list of records, and the name of its field. */
  initial: Json | undefined
  initialName = ''
  /** Whether the records are in one of Jepsen's notations. */
  isEdn = false
  readonly fail: Fail
  /** For each row: its offset in the text, its line, and its position before any row was removed. */
  #offsets: number[] = []
  #lines: number[] = []
  #places: readonly number[] | undefined

  readonly #text: Text

  constructor(text: Text) {
    this.#text = text
    this.fail = (message, row) => {
      throw new FormatError(message, ...positionIn(text, this.#offsets[row] ?? 0))
    }
  }

  get length(): number {
    return this.#offsets.length
  }

  noteRemarks(): void {
    if (this.remarks > 0) this.notes.push(`${plural(this.remarks, 'line')} with a comment or a Markdown fence left out`)
  }

  /** Ends the row whose cells were just set. */
  addRow(offset: number, line: number): void {
    this.#offsets.push(offset)
    this.#lines.push(line)
  }

  /** Adds the column unless it exists. */
  column(name: string, written = name): Column {
    const column = this.columns.get(name) ?? new Column(name, written, this.fail)
    this.columns.set(name, column)
    return column
  }

  cell(row: number, name: string): Cell | undefined {
    return this.columns.get(name)?.cell(row)
  }

  lineOf(row: number): number {
    return this.#lines[row] ?? 1
  }

  /** The beginning of a record as it was written, on one line. */
  quote(row: number): string {
    const start = this.#offsets[row] ?? 0
    let [text, offset] = ['', 0]
    for (const piece of piecesIn(this.#text)) {
      text += piece.slice(Math.max(0, start - offset), Math.max(0, start + 10 * maxQuoted - offset))
      offset += piece.length
      if (offset >= start + 10 * maxQuoted) break
    }
    const own = text.slice(0, (this.#offsets[row + 1] ?? Number.POSITIVE_INFINITY) - start)
    const record = (/^[{[]\s*\n/.test(own) ? own.replace(/\s*\n\s*/g, ' ') : own).replace(
      /(?:(?<=\})[\s\]]*|[\s,]*)(?:\n.*)?$/s,
      '',
    )
    return visible(record.length > maxQuoted ? `${record.slice(0, maxQuoted)}…` : record)
  }

  placeOf(row: number): number {
    return this.#places?.[row] ?? row
  }

  /** The first row that passes the test. */
  find(test: (row: number) => boolean): number | undefined {
    for (let row = 0; row < this.length; row++) if (test(row)) return row
    return undefined
  }

  every(test: (row: number) => boolean): boolean {
    return this.find((row) => !test(row)) === undefined
  }

  /** The rows that pass the test. */
  rows(test?: (row: number) => boolean): readonly number[] {
    if (test === undefined) return this.#offsets.map((_, row) => row)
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

  /** Removes the rows that pass the test, and returns their number. */
  remove(test: (row: number) => boolean): number {
    const { length } = this
    if (this.find(test) === undefined) return 0
    const kept = this.rows((row) => !test(row))
    for (const column of new Set([...this.columns.values(), ...this.ids])) column.keep(kept)
    this.#places = kept.map((row) => this.placeOf(row))
    this.#lines = kept.map((row) => this.lineOf(row))
    this.#offsets = kept.map((row) => this.#offsets[row] ?? 0)
    return length - kept.length
  }
}

/** A value that is only compared or shown, such as a tag of 64 bits, can be a string. */
export function comparable(cell: Cell = null): Json {
  return cell instanceof Unreadable ? (cell.withDigits ?? cell.text) : cell
}

/** An event of Jepsen's nemesis is no operation of the system. */
export function removeNemesis(table: Table): void {
  const process = table.columns.get('process')
  const isNemesis = (cell: Cell | undefined) => typeof cell === 'string' && /^:?nemesis/.test(cell)
  const count = process === undefined ? 0 : table.remove((row) => isNemesis(process.cell(row)))
  if (count > 0) table.notes.push(`${plural(count, 'event')} of the nemesis left out`)
}

function areWhole(cells: Column['cells']): boolean {
  for (let row = 0; row < cells.length; row++) if (!Number.isSafeInteger(cells[row])) return false
  return true
}

function distinct(cells: Column['cells']): Column['cells'] {
  const found = new Set(cells.slice(0, 1))
  for (let row = 1; row < cells.length; row++)
    if (cells[row] !== cells[row - 1] && !found.has(cells[row])) found.add(cells[row])
  return [...found]
}
