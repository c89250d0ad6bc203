/**
 * Reads a table as records: CSV (RFC 4180) as programs and spreadsheets save it, with commas, semicolons, tabs or bars.
 * The header names the fields, whose roles are found as for any other notation.
 */

import type { ReadOptions } from '../../../base/history/history.ts'
import { plural } from '../../../base/text/plural.ts'
import { plainName } from '../../events/functions.ts'
import {
  FormatError,
  lineBreaksIn,
  piecesIn,
  positionIn,
  startOf,
  type Text,
  wholeOf,
  withLineFeeds,
} from '../../text/text.ts'
import { OpenItems } from '../names/open-items.ts'
import { isId, isSkipped, likelyRole } from '../names/roles.ts'
import { convertCells, isNoValue } from './csv-cells.ts'
import { type FailAtOffset, forEachRow, maxCells, type RawCell } from './csv-rows.ts'
import { Column, removeNemesis, Table } from './table.ts'

interface Header {
  readonly at: number
  readonly cells: readonly string[]
  readonly separator: string
  /** The offset of the next line. */
  readonly end: number
}

/** Whether the beginning of a text has a header with several known names. */
export function isTable(start: string, options: ReadOptions): boolean {
  return headerOf(wholeOf(withLineFeeds(start)), options) !== undefined
}

export function readCsv(given: Text, options: ReadOptions, open = new OpenItems(options)): Table {
  const text = withLineFeeds(given)
  const fail: FailAtOffset = (message, at) => {
    throw new FormatError(message, ...positionIn(text, at))
  }
  const start = startOf(text, maxCharactersAbove)
  const header = headerOf(start, options) ?? fail(noHeader, 0)
  const firstLine = 1 + lineBreaksIn(start.slice(0, header.end))
  const width = 1 + header.cells.findLastIndex((name) => !isBlank(name))
  const table = new Table(text)
  // A column that grew row by row would be copied many times.
  const room = Math.min(linesIn(text), Math.floor(maxReservedCells / header.cells.length))
  const columns = header.cells.map(() => new Array<RawCell>(room))
  forEachRow(text, { separator: header.separator, start: header.end, fail }, (cells, at, linesBefore) => {
    const isHeader =
      typeof cells[0] === 'string' && cells[0] === header.cells[0] && cells.join() === header.cells.join()
    if (isHeader || (isBlank(cells[0] ?? '') && cells.every(isBlank))) return
    if (cells.length === 1 && remark.test(String(cells[0]))) {
      table.remarks++
      return
    }
    if (cells.length < width)
      fail(`this row has only ${plural(cells.length, 'cell')}, fewer than the header; it may be cut off`, at)
    if (cells.length > columns.length) {
      const further = cells.findIndex((cell, place) => place >= columns.length && !isBlank(cell))
      if (further !== -1) fail(unnamed(further), at)
    }
    for (let place = 0; place < columns.length; place++)
      (columns[place] as RawCell[])[table.length] = cells[place] ?? ''
    table.addRow(at, firstLine + linesBefore)
  })
  for (const [place, cells] of columns.entries()) {
    cells.length = table.length
    const written = header.cells[place]?.trim() ?? ''
    if (table.columns.has(nameOf(written))) fail(`the header has two columns called ${written}`, header.at)
    if (nameOf(written) === '') refuseUnnamed(cells, place, table)
    else addColumn(table, written, cells, options)
  }
  // If the header has a blank after each separator, so have the rows.
  const isPadded = header.cells.some((name) => name !== name.trim())
  const typed = Array.from(table.columns.values(), (column) => ({ column, role: likelyRole(column.name, options) }))
  convertCells({ columns: typed, separator: header.separator, isPadded, fail: table.fail, table, options, open })
  const preamble = start.slice(0, header.at).replace(/^sep=.\n/, '')
  if (/[\p{L}\d]/u.test(preamble))
    table.notes.push(`the lines above the header were left out (${preamble.trimEnd().split('\n').length})`)
  table.noteRemarks()
  removeNemesis(table)
  return table
}

function addColumn(table: Table, written: string, cells: RawCell[], options: ReadOptions): void {
  const name = nameOf(written)
  const textOf = (cell: RawCell) => (isNoValue(String(cell).trim()) ? undefined : String(cell).trim())
  if (!isSkipped(name, options)) table.column(name, written).cells = cells
  else if (cells.some(textOf)) table.skipped.add(written)
  if (isId(name, options))
    table.ids.push(Object.assign(new Column(name, written, table.fail), { cells: cells.map(textOf) }))
}

function refuseUnnamed(cells: readonly RawCell[], place: number, { fail }: Table): void {
  const filled = cells.findIndex((cell) => !isBlank(cell))
  // pandas and R put the numbers of the rows into a first column without a name.
  const isRowNumber = place === 0 && cells.every((cell) => /^\s*\d+\s*$/.test(String(cell)))
  if (filled !== -1 && !isRowNumber) fail(unnamed(place), filled)
}

function unnamed(place: number): string {
  return `column ${place + 1} has no name in the header; a cell that contains the separator needs quotes`
}

const noHeader =
  'no line is a header such as client,op,key,value,start,end; add one, or name the columns with --fields ROLE=NAME'
const separators = [',', ';', '\t', '|']
/** A comment or a Markdown fence. With a separator, the line is a row that begins with a cell such as `#general`. */
const remark = /^ *(?:\/\/|```|~~~|#)[^,;|\t\n]*$/
/** A title or comments may come before the header. */
const maxLinesAbove = 30
const maxCharactersAbove = 1_000_000
const maxReservedCells = 20_000_000

/** The first line that names columns for at least three roles. */
function headerOf(text: string, options: ReadOptions): Header | undefined {
  const lines = text.split('\n', maxLinesAbove + 1)
  let at = 0
  for (const line of lines) {
    // JSON and EDN have such names, too.
    for (const separator of /[{}]/.test(line) ? [] : separators) {
      const cells = namesIn(line, separator)
      const roles = new Set(cells.flatMap((cell) => likelyRole(nameOf(cell), options) ?? []))
      if (roles.size >= 3) return { at, cells, separator, end: at + line.length + 1 }
    }
    at += line.length + 1
  }
  return undefined
}

/** Splits a possible header. Unlike `forEachRow`, it accepts stray quotes, because the line may be a title. */
function namesIn(line: string, separator: string): readonly string[] {
  const cell = new RegExp(`[${separator}](?: *"([^"]*(?:""[^"]*)*)" *(?=[${separator}]|$)|([^${separator}]*))`, 'g')
  const names: string[] = []
  for (const [, quoted, plain = ''] of `${separator}${line}`.matchAll(cell)) {
    if (names.push(quoted ?? plain) === maxCells) break
  }
  return names
}

function nameOf(cell: string): string {
  return plainName(cell.replace('µ', 'u'))
}

function isBlank(cell: RawCell): boolean {
  return typeof cell === 'string' && cell.trim() === ''
}

function linesIn(text: Text): number {
  let count = 0
  for (const piece of piecesIn(text)) count += lineBreaksIn(piece)
  return count
}
