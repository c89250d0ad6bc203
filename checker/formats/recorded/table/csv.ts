/**
 * Reads a table as records: CSV (RFC 4180) as programs and spreadsheets save it, with commas, semicolons, tabs or bars.
 * The header names the fields, whose roles are found as for any other notation.
 */

import type { ReadOptions } from '../../../base/history/history.ts'
import { plural } from '../../../base/text/plural.ts'
import { plainName } from '../../events/functions.ts'
import {
  extended,
  FormatError,
  lineBreaksIn,
  piecesIn,
  positionIn,
  sharedSlice,
  startOf,
  type Text,
  wholeOf,
  withLineFeeds,
} from '../../text/text.ts'
import { isId, isSkipped, likelyRole } from '../names/roles.ts'
import { convertCells, isNoValue } from './csv-cells.ts'
import { Column, removeNemesis, Table } from './table.ts'

interface Row {
  /** Offset in the text. */
  readonly at: number
  /** The number of line breaks between the start of the rows and this one. */
  readonly linesBefore: number
  /** A whole number without any other character may already be a number. */
  readonly cells: readonly (string | number)[]
}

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

type FailAtOffset = (message: string, at: number) => never

export function readCsv(given: Text, options: ReadOptions): Table {
  const text = withLineFeeds(given)
  const fail: FailAtOffset = (message, at) => {
    throw new FormatError(message, ...positionIn(text, at))
  }
  const start = startOf(text, maxCharactersAbove)
  const header = headerOf(start, options) ?? fail(noHeader, 0)
  const firstLine = 1 + lineBreaksIn(start.slice(0, header.end))
  const width = 1 + header.cells.findLastIndex((name) => !isBlank(name))
  const table = new Table(text)
  const columns: (string | number)[][] = header.cells.map(() => [])
  for (const { at, linesBefore, cells } of rowsIn(text, header.separator, header.end, fail)) {
    const isHeader = cells[0] === header.cells[0] && cells.join() === header.cells.join()
    if (isHeader || cells.every(isBlank)) continue
    if (cells.length < width)
      fail(`this row has only ${plural(cells.length, 'cell')}, fewer than the header; it may be cut off`, at)
    if (cells.length > columns.length) {
      const further = cells.findIndex((cell, place) => place >= columns.length && !isBlank(cell))
      if (further !== -1) fail(unnamed(further), at)
    }
    for (let place = 0; place < columns.length; place++) columns[place]?.push(cells[place] ?? '')
    table.addRow(at, firstLine + linesBefore)
  }
  for (const [place, cells] of columns.entries()) {
    const written = header.cells[place]?.trim() ?? ''
    if (table.columns.has(nameOf(written))) fail(`the header has two columns called ${written}`, header.at)
    if (nameOf(written) === '') refuseUnnamed(cells, place, table)
    else addColumn(table, written, cells, options)
  }
  // If the header has a blank after each separator, so have the rows.
  const isPadded = header.cells.some((name) => name !== name.trim())
  const typed = Array.from(table.columns.values(), (column) => ({ column, role: likelyRole(column.name, options) }))
  convertCells({ columns: typed, separator: header.separator, isPadded, fail: table.fail })
  const preamble = start.slice(0, header.at).replace(/^sep=.\n/, '')
  if (/[\p{L}\d]/u.test(preamble))
    table.notes.push(`the lines above the header were left out (${preamble.trimEnd().split('\n').length})`)
  removeNemesis(table)
  return table
}

function addColumn(table: Table, written: string, cells: (string | number)[], options: ReadOptions): void {
  const name = nameOf(written)
  const textOf = (cell: string | number) => (isNoValue(String(cell).trim()) ? undefined : String(cell).trim())
  if (!isSkipped(name, options)) table.column(name, written).cells = cells
  else if (cells.some(textOf)) table.skipped.add(written)
  if (isId(name, options))
    table.ids.push(Object.assign(new Column(name, written, table.fail), { cells: cells.map(textOf) }))
}

function refuseUnnamed(cells: Row['cells'], place: number, { fail }: Table): void {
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
/** A title or comments may come before the header. */
const maxLinesAbove = 30
const maxCharactersAbove = 1_000_000
/** The width of a sheet in Excel. A longer row is damaged, and its cells could fill the memory. */
const maxCells = 16_384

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

/** Splits a possible header. Unlike `rowsIn`, it accepts stray quotes, because the line may be a title. */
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

/** Splits the text from `start` into rows and cells. In quotes, a cell can have separators, line breaks and `""`. */
export function* rowsIn(text: Text, separator: string, start: number, fail: FailAtOffset): Generator<Row> {
  const cell = new RegExp(` *"([^"]*(?:""[^"]*)*)" *(?=[${separator}\\n]|$)|(?! *")[^${separator}\\n]*`, 'y')
  const pieces = piecesIn(text)[Symbol.iterator]()
  /** The lines that are in memory, and their offset. */
  let [lines, base] = ['', 0]
  /** Drops the text before `at`, and adds further lines. Returns false at the end of the text. */
  const readMore = (at: number): boolean => {
    const dropped = Math.min(at - base, lines.length)
    const more = extended(lines.slice(dropped), pieces)
    if (more !== undefined) [lines, base] = [more, base + dropped]
    return more !== undefined
  }
  for (let at = start, linesBefore = 0; ; linesBefore++) {
    while (at >= base + lines.length) if (!readMore(at)) return
    const end = lines.indexOf('\n', at - base)
    const cells = end !== -1 && end - (at - base) < maxCells ? unquotedCells(lines, at - base, separator) : undefined
    if (cells !== undefined) {
      yield { at, linesBefore, cells }
      at = base + end + 1
      continue
    }
    const row = { at, linesBefore, cells: [] as string[] }
    do {
      cell.lastIndex = at - base
      let match = cell.exec(lines)
      // The cell may go on in the next piece.
      for (; match === null; match = cell.exec(lines)) {
        if (!readMore(at)) return fail('the quotes of this cell do not end with the cell', at)
        cell.lastIndex = at - base
      }
      if (row.cells.length === maxCells) fail(`this row has more than ${maxCells} cells`, row.at)
      row.cells.push(match[1]?.replaceAll('""', '"') ?? match[0])
      linesBefore += lineBreaksIn(match[0])
      at = base + cell.lastIndex + 1
    } while (lines[cell.lastIndex] === separator)
    yield row
  }
}

const [newline, quote, zero] = [0x0a, 0x22, 0x30]

/** Fast path for a line that ends with a line break. Returns `undefined` if it has quotes. */
function unquotedCells(lines: string, start: number, separator: string): Row['cells'] | undefined {
  const between = separator.charCodeAt(0)
  const cells: (string | number)[] = []
  for (let at = start, first = start, count = 0; ; at++) {
    const code = lines.charCodeAt(at)
    if (code === quote) return undefined
    if (code !== between && code !== newline) {
      count = count >= 0 && code >= zero && code <= zero + 9 ? 10 * count + (code - zero) : -1
      continue
    }
    const isNumber =
      count >= 0 &&
      count <= Number.MAX_SAFE_INTEGER &&
      at > first &&
      (at === first + 1 || lines.charCodeAt(first) !== zero)
    cells.push(isNumber ? count : sharedSlice(lines, first, at))
    if (code === newline) return cells
    first = at + 1
    count = 0
  }
}

function isBlank(cell: string | number): boolean {
  return typeof cell === 'string' && cell.trim() === ''
}
