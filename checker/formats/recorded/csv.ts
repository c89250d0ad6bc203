/**
 * Reads a table as records: CSV (RFC 4180) as programs and spreadsheets save it, with commas, semicolons, tabs or bars.
 * The header names the fields, whose roles `roles.ts` finds as for any other notation.
 */

import type { ReadOptions } from '../../base/history/history.ts'
import { plural } from '../../base/text/plural.ts'
import { plainName } from '../events/functions.ts'
import {
  extended,
  FormatError,
  lineFinder,
  piecesIn,
  positionIn,
  sharedStrings,
  startOf,
  type Text,
  wholeOf,
  withLineFeeds,
} from '../text/text.ts'
import { cellValues, isNoValue, type Row } from './csv-cells.ts'
import { isNemesis, type RawRecord, type Records } from './records.ts'
import { isId, isSkipped, likelyRole } from './roles.ts'

interface Header extends Row {
  readonly separator: string
  /** The offset of the next line. */
  readonly end: number
}

/** Whether the beginning of a text has a header with several known names. */
export function isTable(start: string, options: ReadOptions): boolean {
  return headerOf(wholeOf(withLineFeeds(start)), options) !== undefined
}

export function readTable(given: Text, options: ReadOptions): Records {
  const text = withLineFeeds(given)
  const fail = failureIn(text)
  const start = startOf(text, maxCharactersAbove)
  const header = headerOf(start, options) ?? fail(noHeader, 0)
  const rows: Row[] = []
  const shared = sharedStrings()
  for (const row of rowsIn(text, header.separator, header.end, fail)) {
    const isHeader = row.cells[0] === header.cells[0] && row.cells.join() === header.cells.join()
    // Unlike a list that has grown, the result of `map` has no spare room.
    if (!row.cells.every(isBlank) && !isHeader) rows.push({ at: row.at, cells: row.cells.map(shared) })
  }
  const short = rows.find(({ cells }) => cells.length <= header.cells.findLastIndex((name) => !isBlank(name)))
  if (short !== undefined) {
    fail(`this row has only ${plural(short.cells.length, 'cell')}, fewer than the header; it may be cut off`, short.at)
  }
  const names = namesOf(header, rows, options, fail)
  const columns = [...names].map(([name, { column }]) => ({ name, column, role: likelyRole(name, options) }))
  // If the header has a blank after each separator, so have the rows.
  const isPadded = header.cells.some((name) => name !== name.trim())
  const valuesIn = cellValues({ rows, columns, separator: header.separator, isPadded, fail })
  const all = rows.map((row, place): RawRecord => ({ at: row.at, place, fields: valuesIn(row) }))
  const records = all.filter((record) => !isNemesis(record))
  const preamble = start.slice(0, header.at).replace(/^sep=.\n/, '')
  const notes = [
    ...(/[\p{L}\d]/u.test(preamble)
      ? [`the lines above the header were left out (${preamble.trimEnd().split('\n').length})`]
      : []),
    ...(records.length < all.length ? [`${plural(all.length - records.length, 'event')} of the nemesis left out`] : []),
  ]
  const written = new Map([...names].map(([name, { written }]) => [name, written]))
  const hasValue = (column: number) => rows.some(({ cells }) => !isNoValue(cells[column]?.trim() ?? ''))
  const skipped = new Set(header.cells.filter((name, column) => isSkipped(nameOf(name), options) && hasValue(column)))
  return { records, names: written, ids: idsIn(header, rows, options), skipped, notes, fail, lineOf: lineFinder(text) }
}

/** The result is needed for longer than the rows. As a closure of `readTable`, it would keep them in memory. */
function failureIn(text: Text): Records['fail'] {
  return (message, at) => {
    throw new FormatError(message, ...positionIn(text, at))
  }
}

function idsIn(header: Header, rows: readonly Row[], options: ReadOptions): Records['ids'] {
  const columns = [...header.cells.entries()].filter(([, name]) => isId(nameOf(name), options))
  const idsOf = (column: number) =>
    rows.map(({ at, cells }) => [at, cells[column]?.trim() ?? ''] as const).filter(([, id]) => !isNoValue(id))
  return new Map(columns.map(([column, name]) => [name.trim(), new Map(idsOf(column))]))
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
      const cells = line.split(separator, maxCells).map((cell) => cell.replace(/^\s*"(.*)"\s*$/, '$1'))
      const roles = new Set(cells.flatMap((cell) => likelyRole(nameOf(cell), options) ?? []))
      if (roles.size >= 3) return { at, cells, separator, end: at + line.length + 1 }
    }
    at += line.length + 1
  }
  return undefined
}

/** The columns that are read, by their plain names. */
function namesOf(header: Header, rows: readonly Row[], options: ReadOptions, fail: Records['fail']) {
  const names = new Map<string, { readonly written: string; readonly column: number }>()
  const width = rows.reduce((most, { cells }) => Math.max(most, cells.length), header.cells.length)
  for (let column = 0; column < width; column++) {
    const written = header.cells[column]?.trim() ?? ''
    const name = nameOf(written)
    if (names.has(name)) fail(`the header has two columns called ${written}`, header.at)
    if (name !== '') {
      if (!isSkipped(name, options)) names.set(name, { written, column })
      continue
    }
    const filled = rows.find(({ cells }) => !isBlank(cells[column]))
    // pandas and R put the numbers of the rows into a first column without a name.
    const isRowNumber = column === 0 && rows.every(({ cells }) => /^\s*\d+\s*$/.test(cells[0] ?? ''))
    if (filled !== undefined && !isRowNumber) {
      fail(`column ${column + 1} has no name in the header; a cell that contains the separator needs quotes`, filled.at)
    }
  }
  return names
}

function nameOf(cell: string): string {
  return plainName(cell.replace('µ', 'u'))
}

/** Splits the text from `start` into rows and cells. In quotes, a cell can have separators, line breaks and `""`. */
export function* rowsIn(text: Text, separator: string, start: number, fail: Records['fail']): Generator<Row> {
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
  for (let at = start; ; ) {
    while (at >= base + lines.length) if (!readMore(at)) return
    // Fast path: most lines have no quotes.
    const end = lines.indexOf('\n', at - base)
    const line = lines.slice(at - base, end)
    if (end !== -1 && line.length < maxCells && !line.includes('"')) {
      yield { at, cells: line.split(separator) }
      at = base + end + 1
      continue
    }
    const row = { at, cells: [] as string[] }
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
      at = base + cell.lastIndex + 1
    } while (lines[cell.lastIndex] === separator)
    yield row
  }
}

function isBlank(cell = ''): boolean {
  return cell.trim() === ''
}
