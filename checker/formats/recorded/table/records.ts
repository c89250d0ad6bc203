/**
 * Reads the records of a history in any notation: maps or tuples in EDN or JSON, or lines of a log. A record is an event
 * or a whole operation. What its fields mean is decided in `mapping/`.
 */

import { partIn } from '../../../engines/transactions/codec.ts'
import { isStoreFunction, plainName, storeFunction } from '../../events/functions.ts'
import { piecesIn, type Text, withLineFeeds } from '../../text/text.ts'
import { Unreadable, ValueReader } from '../../text/value-reader.ts'
import { Column, comparable, removeNemesis, Table } from './table.ts'

export type Notation = 'edn' | 'json' | 'lines'

/** Which fields are not read, so that they can have any value, and which of these are ids. Both take plain names. */
interface Skipping {
  isSkipped(name: string): boolean
  /** The plain names of the ignored paths, such as that of `request.ttl`. */
  readonly paths?: readonly string[]
  isId(name: string): boolean
  /** Whether a request stays one field. By default its fields count as fields of the record. */
  readonly keepsRequests?: boolean
  /** Whether an error is read like any value. By default only its text is kept. */
  readonly keepsErrors?: boolean
  /** Whether the text joins several files, each of which may be a list. */
  readonly isJoined?: boolean
}

export function readRecords(text: Text, notation: Notation, skipping: Skipping): Table {
  const reader = new ValueReader(withLineFeeds(text), notation === 'json' ? 'json' : 'edn')
  const table = new Table(withLineFeeds(text))
  table.isEdn = notation !== 'json'
  const all = new RecordReader(reader, table, skipping)
  if (notation === 'lines') all.readLines(hasLoggedEvent(text))
  else all.readAll()
  table.noteRemarks()
  removeNemesis(table)
  return table
}

export const twoTests = 'this log holds two tests or more, and the second begins here; check each test in its own file'

/** Whether a text is Jepsen's log. Its first event comes after the options of the test and the set-up of the nodes. */
export function hasLoggedEvent(text: Text): boolean {
  for (const piece of piecesIn(text)) if (loggedEvent.test(piece)) return true
  return false
}

/** The start of a comment or a Markdown fence. In EDN, `#` also begins tags and sets. */
export const remark: RegExp = /^(?:\/\/|```|~~~|#(?![\w./-]+\s*[{[("]|[{_]|#(?:-?Inf|NaN)))/
const notUtf8 = 'this line has bytes that are not UTF-8, or the character that replaces them; save the file as UTF-8'
/** The fields of tuples and lines. */
const tuple = ['process', 'type', 'f', 'value'] as const
/** Objects whose fields count as fields of the record. */
const requests = /^(?:input|args|arguments|request|params|op|operation|kind|command|action|invocation)$/
export const isRequestName = (name: string): boolean => requests.test(name)
const noRecord = 'an op should have the form {:process 0, :type :invoke, :f :read, :value nil}'
/** A list that is empty or begins with a record. The tuple of an old version of Jepsen begins with its process instead. */
const listOfRecords = /^.(?:[\s,]|;[^\n]*\n)*[[({#/\])]/
export const listOfMaps: RegExp = /^[[(](?:[\s,]|#[\w.]+)*\{/
/** The start of an event: its process and its type. */
const eventStart = String.raw`(?=:?[\w.-]+\s+:(?:invoke|ok|fail|info)\s)`
/** The logger that prints the events of Jepsen. It depends on the version. */
const logger = String.raw`\bjepsen\.(?:util|print)\b(?:[ \t]+-|:)?[ \t]+`
/** An event in `jepsen.log`. */
const loggedEvent = new RegExp(logger + eventStart)
const eventLine = new RegExp(`^(?:.*?${logger})?${eventStart}`)
/** In `jepsen.log`, only such lines can be events. Others show the options, errors and results, and may quote ops. */
const mayBeLogged = new RegExp(String.raw`${logger}|\t:(?:invoke|ok|fail)\t`)
/** Jepsen logs these lines before the first event of a test, and after its last one. */
const betweenTests = /\bjepsen\.core\b.*\b(?:Running test|Run complete)/

/** How the values of one name are read. This is decided at its first appearance. */
interface Field {
  readonly written: string
  readonly name: string
  /** `variant`: Rust writes an enum as {"Put": {"key": "x", "value": 1}} or {"Write": 1}. */
  readonly kind: 'plain' | 'skipped' | 'request' | 'variant' | 'error'
  readonly isInRequest: boolean
  column: Column | undefined
  /** The field that came after it the last time. */
  next: Field | undefined
}

class RecordReader {
  readonly #reader: ValueReader
  readonly #table: Table
  readonly #skipping: Skipping
  readonly #fields = { ofRecords: new Map<string, Field>(), ofRequests: new Map<string, Field>() }
  #last: Field | undefined

  constructor(reader: ValueReader, table: Table, skipping: Skipping) {
    this.#reader = reader
    this.#table = table
    this.#skipping = skipping
  }

  readAll(): void {
    const reader = this.#reader
    this.#skipRemarks()
    if (isList(reader.peek()) && listOfRecords.test(reader.next(1000))) {
      this.#readList()
      while (this.#skipping.isJoined && isList(reader.peek())) this.#readList()
      if (!reader.isAtEnd) reader.fail('there is more text after the list of operations')
    } else for (; !reader.isAtEnd; this.#skipRemarks()) this.#readOne()
  }

  /** Skips the comments and Markdown fences before the next record. */
  #skipRemarks(): void {
    const reader = this.#reader
    while (reader.peek() !== '{' && remark.test(reader.next(200))) {
      reader.at += reader.restOfLine().length
      this.#table.remarks++
    }
  }

  #readList(): void {
    const reader = this.#reader
    const closing = reader.peek() === '(' ? ')' : ']'
    const start = reader.at++
    for (this.#skipRemarks(); reader.hasMore(closing, start); this.#skipRemarks()) this.#readOne()
    this.#skipRemarks()
  }

  #readOne(): void {
    const reader = this.#reader
    reader.skipTags()
    const char = reader.peek()
    const line = reader.line()
    const at = reader.at++
    if (isList(char)) {
      let item = 0
      while (reader.hasMore(char === '(' ? ')' : ']', at)) {
        this.#readField(tuple[item++] ?? reader.fail(noRecord, at))
      }
      if (item < 3) reader.fail(noRecord, at)
    } else if (char === '{') {
      while (reader.hasMore('}', at)) {
        const name = reader.name(at)
        if (this.#table.length === 0 && this.#isAtRecords(name)) return this.#readWrapper(at)
        this.#readField(name)
      }
    } else reader.fail(noRecord, at)
    this.#table.addRow(at, line)
    reader.forget()
  }

  /** Some tools write one object with the list of operations and facts about the whole test. */
  #readWrapper(start: number): void {
    const reader = this.#reader
    const { columns, notes, skipped } = this.#table
    const others = new Map(Array.from(columns.values(), ({ written, cells }) => [written, cells.pop()]))
    this.#readList()
    while (reader.hasMore('}', start)) {
      const name = reader.name(start).replace(/^:/, '')
      if (this.#isAtRecords(name)) this.#readList()
      else if (this.#skipping.isSkipped(plainName(name))) this.#readField(name)
      else others.set(name, reader.valueOrUnreadable())
    }
    const initial = [...others.keys()].find((name) =>
      /^(?:init(?:ial)?(?:val|values?|state)?|startvalue)$/.test(plainName(name)),
    )
    if (initial !== undefined) {
      const cell = others.get(initial)
      this.#table.initial = typeof cell === 'bigint' ? String(cell) : comparable(cell)
      this.#table.initialName = initial
      others.delete(initial)
    }
    for (const name of others.keys()) if (!columns.get(plainName(name))?.some()) skipped.add(name)
    // A further list may have more operations, and an initial value changes their meaning.
    const hasRecords = (value: unknown) => Array.isArray(value) && value.some((each) => typeof each === 'object')
    const names = [...others.keys()].filter(
      (name) => hasRecords(others.get(name)) || plainName(name).startsWith('init'),
    )
    if (names.length > 0)
      notes.push(`beside the list of operations, ${names.map((name) => JSON.stringify(name)).join(', ')} was left out`)
  }

  #isAtRecords(name: string): boolean {
    return wrappers.test(plainName(name)) && listOfMaps.test(this.#reader.next(200)) && !this.#isAtParts()
  }

  /** Whether the next list has the parts of one transaction. The position stays the same. */
  #isAtParts(): boolean {
    const reader = this.#reader
    const start = reader.at++
    const first = reader.valueOrUnreadable()
    reader.at = start
    return partIn(first instanceof Unreadable ? first.withDigits : first) !== undefined
  }

  /** Reads the fields of an object inside a record, such as its request, as fields of the record. */
  #readFields(request: string): void {
    const reader = this.#reader
    for (const start = reader.at++; reader.hasMore('}', start); ) this.#readField(reader.name(start), request)
  }

  #readField(written: string, request?: string): void {
    const reader = this.#reader
    const row = this.#table.length
    const field = this.#fieldNamed(written, request !== undefined)
    const { kind, name } = field
    if (kind === 'skipped') return this.#skip(field)
    if (request !== undefined && this.#skipping.paths?.some((path) => path === request + plainName(written)))
      return this.#skip({ ...field, written: `${request}.${plainName(written)}`, column: undefined })
    if (kind === 'request' && reader.peek() === '{') return this.#readFields(name)
    if (kind === 'variant' && request !== undefined) {
      this.#table.column(request).cells[row] = written
      return reader.peek() === '{' ? this.#readFields(request) : this.#readField('value')
    }
    // A request may have a field with the name of an earlier one of its record, such as `kind`.
    const isSecond =
      field.column === undefined &&
      request !== undefined &&
      this.#fields.ofRecords.has(written) &&
      this.#table.cell(row, name) !== undefined
    if (isSecond) field.column = this.#table.column(request + name, `${request}.${written.replace(/^:/, '')}`)
    field.column ??= this.#table.column(name, written.replace(/^:/, ''))
    const { cells } = field.column
    if (cells.length > row) reader.fail(`it has two fields called ${name}`)
    const simple = kind === 'error' ? errorIn(reader.ignore()) : reader.simpleValue()
    cells[row] = simple === undefined ? (reader.longValue() ?? reader.valueOrUnreadable()) : simple
  }

  #skip({ written, column }: Field): void {
    const text = this.#reader.ignore()
    if (text === 'nil' || text === 'null' || text === '""') return
    this.#table.skipped.add(written)
    if (column !== undefined) column.cells[this.#table.length] = text
  }

  #fieldNamed(written: string, isInRequest: boolean): Field {
    let field = this.#last?.next
    if (field === undefined || field.written !== written || field.isInRequest !== isInRequest) {
      const known = isInRequest ? this.#fields.ofRequests : this.#fields.ofRecords
      field = known.get(written) ?? this.#newField(written, isInRequest)
      known.set(written, field)
      if (this.#last !== undefined) this.#last.next = field
    }
    this.#last = field
    return field
  }

  #newField(written: string, isInRequest: boolean): Field {
    const { ids, fail } = this.#table
    const plain = plainName(written)
    if (this.#skipping.isId(plain) && !ids.some((each) => each.written === written))
      ids.push(new Column(plain, written, fail))
    const column = ids.find((each) => each.written === written)
    // A request names the version that it replaces, an answer the current one.
    const name = isInRequest && plain === 'version' ? 'requestversion' : plain
    return { written, name, kind: this.#kindOf(plain, isInRequest), isInRequest, column, next: undefined }
  }

  #kindOf(name: string, isInRequest: boolean): Field['kind'] {
    if (this.#skipping.isSkipped(name)) return 'skipped'
    if (requests.test(name) && !this.#skipping.keepsRequests) return 'request'
    if (isInRequest && isStoreFunction(storeFunction(name))) return 'variant'
    return (name === 'error' || name === 'exception') && !this.#skipping.keepsErrors ? 'error' : 'plain'
  }

  /** Reads one event from each line: its process, type, function and value, and optionally an error in any form. */
  readLines(hasLogger: boolean): void {
    const reader = this.#reader
    const table = this.#table
    let others = 0
    let hasTestBegun = false
    let hasTestEnded = false
    for (; !reader.isAtEnd; reader.at += reader.restOfLine().length) {
      const line = reader.restOfLine()
      const mayBeEvent = !hasLogger || mayBeLogged.test(line)
      // A log may have invalid bytes, which its decoder has replaced. In an operation, they could make two values equal.
      const invalidAt = line.includes('\ufffd') ? reader.at + line.indexOf('\ufffd') : Number.POSITIVE_INFINITY
      const prefix = mayBeEvent ? eventLine.exec(line) : null
      if (prefix === null) {
        // Logs also have other lines. A damaged event must not be skipped like them.
        if (mayBeEvent && /\s:(?:invoke|ok|fail)\s/.test(line) && !remark.test(line))
          reader.fail('this line is not a valid event')
        if (mayBeEvent && Number.isFinite(invalidAt)) reader.fail(notUtf8, invalidAt)
        hasTestEnded ||= hasTestBegun && betweenTests.test(line)
        others++
        reader.forget()
        continue
      }
      const end = reader.at + line.length
      reader.at += prefix[0].length
      const { at } = reader
      // The values of the nemesis need not be EDN.
      const isOfNemesis = /^:?nemesis/.test(line.slice(prefix[0].length))
      hasTestBegun ||= !isOfNemesis
      if (hasTestEnded && !isOfNemesis) reader.fail(twoTests, at)
      for (const name of isOfNemesis ? ['process'] : tuple) this.#readField(name)
      if (reader.at > end) reader.fail('the line ends before the value of its op', at)
      // The error after the value may be in the code page of the machine.
      if (invalidAt < reader.at) reader.fail(notUtf8, invalidAt)
      const error = reader.restOfLine().trim()
      // The type decides the outcome for the built-in models, because this text has no fixed form.
      if (error !== '' && this.#skipping.keepsRequests) table.column('error').cells[table.length] = errorIn(error)
      else if (error !== '') table.skipped.add('error')
      table.addRow(at, reader.line())
      reader.forget()
    }
    if (others > 0 && table.length === 0) reader.fail('no line is an event', 0)
    if (others > 0)
      table.notes.push(
        others === 1 ? '1 line that is not an event was left out' : `${others} lines that are not events were left out`,
      )
  }
}

export const wrappers: RegExp = /^(?:\w*(?:ops|operations|history|events|records|calls|log))$/

function isList(char: string): boolean {
  return char === '[' || char === '('
}

/** Errors can have any form, so their text is kept as it was written. */
function errorIn(text: string): string | null {
  return text === 'nil' || text === 'null' ? null : text.replace(/^"(.*)"$/s, '$1').replace(/^:/, '')
}
