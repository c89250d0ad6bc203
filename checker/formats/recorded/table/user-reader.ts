/** Applies the user's function to each record of a file, for shapes that no mapping can describe. */

import type { Json } from '../../../base/data/json.ts'
import type { RecordReader } from '../../../base/history/history.ts'
import { plainName } from '../../events/functions.ts'
import { FormatError, piecesIn, positionIn, startOf, type Text, withLineFeeds } from '../../text/text.ts'
import { ValueReader } from '../../text/value-reader.ts'
import { forEachRow } from './csv-rows.ts'
import { listOfMaps, wrappers } from './records.ts'
import { comparable } from './table.ts'

type Visit = (record: Json, line: number) => void

/** Returns JSON in which each converted record has the line of its source, so that explanations name that line. */
export function converted(given: Text, format: string | undefined, reader: RecordReader): readonly string[] {
  const text = withLineFeeds(given)
  const pieces: string[] = []
  let [piece, current, count] = ['', 1, 0]
  const visit: Visit = (record, line) => {
    if (line > current) piece += '\n'.repeat(line - current)
    if (line > current && piece.length > pieceLength) {
      pieces.push(piece)
      piece = ''
    }
    current = line
    for (const each of resultsOf(reader, record, line)) {
      piece += JSON.stringify(each, (_, value) => (typeof value === 'bigint' ? String(value) : value))
      count++
    }
  }
  const start = startOf(text, 1000).trimStart()
  if (format === 'csv') forEachCells(text, visit)
  else if (/^[[\s]*\{\s*"|^\[\s*\[/.test(start) && format !== 'jepsen')
    forEachValue(new ValueReader(text, 'json'), visit)
  else if (/^[[(\s]*\{\s*:/.test(start) || format === 'jepsen') forEachValue(new ValueReader(text, 'edn'), visit)
  else forEachLine(text, visit)
  if (count === 0) throw new FormatError('the reader has returned no operation for any record', 1, 1)
  return [...pieces, piece]
}

const pieceLength = 1_000_000

function resultsOf(reader: RecordReader, record: Json, line: number): readonly object[] {
  let result: unknown
  try {
    result = reader(record, { line })
  } catch (cause) {
    throw new FormatError(`the reader threw ${String(cause)}`, line, 1, { cause })
  }
  const all: readonly unknown[] = [result ?? []].flat()
  const objects = all.filter((each) => typeof each === 'object' && each !== null && !(each instanceof Promise))
  if (objects.length === all.length) return objects as readonly object[]
  throw new FormatError(
    `the reader should return an operation, a list of them or undefined, not ${String(result)}`,
    line,
    1,
  )
}

/** The items of a list are records, also inside an object such as `{ "history": […] }`. */
function forEachValue(reader: ValueReader, visit: Visit): void {
  const readOne = () => {
    reader.skipTags()
    const line = reader.line()
    visit(comparable(reader.valueOrUnreadable()), line)
    reader.forget()
  }
  const readList = () => {
    const closing = reader.peek() === '(' ? ')' : ']'
    for (const start = reader.at++; reader.hasMore(closing, start); ) readOne()
  }
  const isAtList = (name: string) => wrappers.test(plainName(name)) && listOfMaps.test(reader.next(200))
  const readWrapper = () => {
    const start = reader.at++
    let hasList = false
    while (reader.hasMore('}', start)) {
      const isList = isAtList(reader.name(start))
      hasList ||= isList
      if (isList) readList()
      else reader.ignore()
    }
    if (!hasList) reader.at = start
  }
  if (/^[[(][\s,]*[[({#]/.test(reader.peek() + reader.next(1000).slice(1))) readList()
  else if (reader.peek() === '{' && isOnlyValue(reader)) readWrapper()
  while (!reader.isAtEnd) readOne()
}

function isOnlyValue(reader: ValueReader): boolean {
  const start = reader.at
  reader.ignore()
  const { isAtEnd } = reader
  reader.at = start
  return isAtEnd
}

function forEachCells(text: Text, visit: Visit): void {
  const [first = ''] = startOf(text, 100_000).split('\n')
  const separator = [',', ';', '\t', '|'].reduce((a, b) => (first.split(b).length > first.split(a).length ? b : a))
  const fail = (message: string, at: number) => {
    throw new FormatError(message, ...positionIn(text, at))
  }
  let names: readonly string[] | undefined
  forEachRow(text, { separator, start: 0, fail }, (cells, _, linesBefore) => {
    if (names === undefined) names = cells.map((cell) => String(cell).trim())
    else if (cells.some((cell) => cell !== ''))
      visit(Object.fromEntries(names.map((name, place) => [name, String(cells[place] ?? '')])), linesBefore + 1)
  })
}

function forEachLine(text: Text, visit: Visit): void {
  let line = 1
  for (const piece of piecesIn(text)) {
    const lines = piece.split('\n')
    for (const [place, each] of lines.entries()) if (each.trim() !== '') visit(each, line + place)
    line += lines.length - 1
  }
}
