/**
 * Reads the records of a history in any notation: maps or tuples in EDN or JSON, or lines of a log. A record is an event
 * or a whole operation. What its fields mean is decided in `roles.ts`.
 */
import type { Json } from '../../base/data/json.ts'
import { plural } from '../../base/text/plural.ts'
import { partIn } from '../../engines/transactions/codec.ts'
import { isStoreFunction, plainName, storeFunction } from '../events/functions.ts'
import { invalidByteIn, lineFinder, notUtf8, piecesIn, type Text, withLineFeeds } from '../text/text.ts'
import { Unreadable, ValueReader } from '../text/value-reader.ts'

export interface RawRecord {
  /** Offset in the text. */
  readonly at: number
  /** Position in the history. */
  readonly place: number
  /** By plain name. */
  readonly fields: { readonly [name: string]: Json | Unreadable | undefined }
}

interface MutableFields {
  [name: string]: Json | Unreadable
}

export interface Records {
  readonly records: readonly RawRecord[]
  /** The field names as written, by plain name. */
  readonly names: ReadonlyMap<string, string>
  /** The text of each field for which `isId` holds, by its name as written and the offset of its record. */
  readonly ids: ReadonlyMap<string, ReadonlyMap<number, string>>
  /** The names, as written, of the skipped fields that have a value. */
  readonly skipped: ReadonlySet<string>
  readonly notes: readonly string[]
  readonly fail: (message: string, at: number) => never
  readonly lineOf: (at: number) => number
}

export type Notation = 'edn' | 'json' | 'lines'

/** Which fields are not read, so that they can have any value, and which of these are ids. Both take plain names. */
interface Skipping {
  isSkipped(name: string): boolean
  isId(name: string): boolean
  /** Whether a request stays one field. By default its fields count as fields of the record. */
  readonly keepsRequests?: boolean
}

export function readRecords(text: Text, notation: Notation, skipping: Skipping): Records {
  const reader = new ValueReader(withLineFeeds(text), notation === 'json' ? 'json' : 'edn')
  const all = new RecordReader(reader, skipping)
  if (notation === 'lines') all.readLines(hasLoggedEvent(text))
  else all.readAll()
  const left = all.place - all.records.length
  if (left > 0) all.notes.push(`${plural(left, 'event')} of the nemesis left out`)
  // `fail` is needed for longer than the records, so it must not refer to them.
  const { records, names, ids, skipped, notes } = all
  return {
    records,
    names,
    ids,
    skipped,
    notes,
    fail: reader.fail.bind(reader),
    lineOf: lineFinder(withLineFeeds(text)),
  }
}

export const twoTests = 'this log holds two tests or more, and the second begins here; check each test in its own file'

/** An event of Jepsen's nemesis is no operation of the system. */
export function isNemesis({ fields: { process } }: RawRecord): boolean {
  return typeof process === 'string' && /^:?nemesis/.test(process)
}

/** Whether a text is Jepsen's log. Its first event comes after the options of the test and the set-up of the nodes. */
export function hasLoggedEvent(text: Text): boolean {
  for (const piece of piecesIn(text)) if (loggedEvent.test(piece)) return true
  return false
}

/** The fields of tuples and lines. */
const tuple = ['process', 'type', 'f', 'value'] as const
/** Objects whose fields count as fields of the record. */
const requests = /^(?:input|args|arguments|request|params|op|operation|kind|command|action|invocation)$/
export const isRequestName = (name: string): boolean => requests.test(name)
const noRecord = 'an op should have the form {:process 0, :type :invoke, :f :read, :value nil}'
/** A list that is empty or begins with a record. The tuple of an old version of Jepsen begins with its process instead. */
const listOfRecords = /^.(?:[\s,]|;[^\n]*\n)*[[({#\])]/
const listOfMaps = /^[[(](?:[\s,]|#[\w.]+)*\{/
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

class RecordReader {
  readonly records: RawRecord[] = []
  readonly names = new Map<string, string>()
  readonly ids = new Map<string, Map<number, string>>()
  readonly skipped = new Set<string>()
  readonly notes: string[] = []
  /** The position of the next record, counting those of the nemesis. */
  place = 0
  readonly #reader: ValueReader
  readonly #skipping: Skipping
  /** The offset of the current record. */
  #at = 0
  /** Plain names by names as written, since finding them is slow. Fields that are skipped have `null`. */
  readonly #plain = new Map<string, string | null>()

  constructor(reader: ValueReader, skipping: Skipping) {
    this.#reader = reader
    this.#skipping = skipping
  }

  readAll(): void {
    const reader = this.#reader
    if (isList(reader.peek()) && listOfRecords.test(reader.next(1000))) {
      this.#readList()
      if (!reader.isAtEnd) reader.fail('there is more text after the list of operations')
    } else while (!reader.isAtEnd) this.#readOne()
  }

  #readList(): void {
    const reader = this.#reader
    const closing = reader.peek() === '(' ? ')' : ']'
    for (const start = reader.at++; reader.hasMore(closing, start); ) this.#readOne()
  }

  #readOne(): void {
    const reader = this.#reader
    reader.skipTags()
    const char = reader.peek()
    const at = reader.at++
    this.#at = at
    const fields: MutableFields = {}
    if (isList(char)) {
      let item = 0
      while (reader.hasMore(char === '(' ? ')' : ']', at)) {
        this.#readField(fields, tuple[item++] ?? reader.fail(noRecord, at))
      }
      if (item < 3) reader.fail(noRecord, at)
    } else if (char === '{') {
      const before = this.place
      while (reader.hasMore('}', at)) {
        const name = reader.name(at)
        if (before > 0 || !this.#readWrapped(name)) this.#readField(fields, name)
      }
      // The object was only the wrapper of a list of records.
      if (this.place > before) return this.#noteOthers(fields)
    } else reader.fail(noRecord, at)
    this.#add({ at, place: this.place, fields })
  }

  /** A further list beside the operations may have more of them, and an initial value changes their meaning. */
  #noteOthers(fields: MutableFields): void {
    const hasRecords = (value: unknown) => Array.isArray(value) && value.some((each) => typeof each === 'object')
    const names = Object.keys(fields).filter((name) => hasRecords(fields[name]) || name.startsWith('init'))
    const written = names.map((name) => JSON.stringify(this.names.get(name)))
    if (names.length > 0) this.notes.push(`beside the list of operations, ${written.join(', ')} was left out`)
  }

  #add(record: RawRecord): void {
    if (!isNemesis(record)) this.records.push(record)
    this.place++
    this.#reader.forget()
  }

  /** Some tools write one object with the list of operations and facts about the whole test. */
  #readWrapped(name: string): boolean {
    const reader = this.#reader
    reader.peek()
    if (!wrappers.test(plainName(name)) || !listOfMaps.test(reader.next(200)) || this.#isAtParts()) return false
    this.#readList()
    return true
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
  #readFields(fields: MutableFields, request: string): void {
    const reader = this.#reader
    for (const start = reader.at++; reader.hasMore('}', start); ) this.#readField(fields, reader.name(start), request)
  }

  #readField(fields: MutableFields, name: string, request?: string): void {
    const reader = this.#reader
    const known = this.#plainName(name)
    if (known === null) {
      const text = reader.ignore()
      if (/^(?:nil|null|"")$/.test(text)) return
      this.skipped.add(name)
      this.ids.get(name)?.set(this.#at, text)
      return
    }
    if (reader.peek() === '{' && requests.test(known) && !this.#skipping.keepsRequests)
      return this.#readFields(fields, known)
    // Rust writes an enum as {"Put": {"key": "x", "value": 1}} or {"Write": 1}.
    if (request !== undefined && isStoreFunction(storeFunction(name))) {
      this.names.set(request, request)
      fields[request] = name
      return reader.peek() === '{' ? this.#readFields(fields, request) : this.#readField(fields, 'value')
    }
    // A request names the version that it replaces, an answer the current one.
    const plain = request !== undefined && known === 'version' ? 'requestversion' : known
    if (Object.hasOwn(fields, plain)) reader.fail(`it has two fields called ${plain}`)
    if (!this.names.has(plain)) this.names.set(plain, name.replace(/^:/, ''))
    fields[plain] = plain === 'error' || plain === 'exception' ? errorIn(reader.ignore()) : reader.valueOrUnreadable()
  }

  #plainName(name: string): string | null {
    const known = this.#plain.get(name)
    if (known !== undefined) return known
    const plain = plainName(name)
    const found = this.#skipping.isSkipped(plain) ? null : plain
    if (this.#skipping.isId(plain)) this.ids.set(name, new Map())
    this.#plain.set(name, found)
    return found
  }

  /** Reads one event from each line: its process, type, function and value, and optionally an error in any form. */
  readLines(hasLogger: boolean): void {
    const reader = this.#reader
    let others = 0
    let hasTestEnded = false
    for (; !reader.isAtEnd; reader.at += reader.restOfLine().length) {
      const line = reader.restOfLine()
      const mayBeEvent = !hasLogger || mayBeLogged.test(line)
      const invalidAt = reader.at + (invalidByteIn(line) ?? Number.POSITIVE_INFINITY)
      const prefix = mayBeEvent ? eventLine.exec(line) : null
      if (prefix === null) {
        // Logs also have other lines. A damaged event must not be skipped like them.
        if (mayBeEvent && /\s:(?:invoke|ok|fail)\s/.test(line)) reader.fail('this line is not a valid event')
        if (mayBeEvent && Number.isFinite(invalidAt)) reader.fail(notUtf8, invalidAt)
        hasTestEnded ||= this.records.length > 0 && betweenTests.test(line)
        others++
        reader.forget()
        continue
      }
      const end = reader.at + line.length
      reader.at += prefix[0].length
      const { at } = reader
      const fields: MutableFields = {}
      // The values of the nemesis need not be EDN.
      const isOfNemesis = /^:?nemesis/.test(line.slice(prefix[0].length))
      if (hasTestEnded && !isOfNemesis) reader.fail(twoTests, at)
      for (const name of isOfNemesis ? ['process'] : tuple) this.#readField(fields, name)
      if (reader.at > end) reader.fail('the line ends before the value of its op', at)
      // The error after the value may be in the code page of the machine.
      if (invalidAt < reader.at) reader.fail(notUtf8, invalidAt)
      const error = reader.restOfLine().trim().toWellFormed()
      if (error !== '') fields.error = errorIn(error)
      this.#add({ at, place: this.place, fields })
    }
    if (others > 0 && this.place === 0) reader.fail('no line is an event', 0)
    if (others > 0)
      this.notes.push(
        others === 1 ? '1 line that is not an event was left out' : `${others} lines that are not events were left out`,
      )
  }
}

const wrappers = /^(?:\w*(?:ops|operations|history|events|records|calls|log))$/

function isList(char: string): boolean {
  return char === '[' || char === '('
}

/** Errors can have any form, so their text is kept as it was written. */
function errorIn(text: string): string | null {
  return text === 'nil' || text === 'null' ? null : text.replace(/^"(.*)"$/s, '$1').replace(/^:/, '')
}
