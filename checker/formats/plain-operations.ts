/**
 * A fast path for Porcupine's own form of long histories: whole operations on keys in JSON, with the fields of
 * Porcupine's `Operation`, in any order and with any capitals.
 *
 *     {"ClientId":1,"Input":{"f":"cas","key":"x","value":[1,2]},"Call":10,"Output":{"swapped":true},"Return":20}
 *
 * `recorded.ts` must keep all records until it knows what their fields and values mean. Here one regular expression
 * accepts only records whose meaning does not depend on the others, so each becomes its events at once. At the first
 * other text it gives up, and `recorded.ts` reads the history from its start. A test compares the results of both.
 */

import { isFields, type Json } from '../base/data/json.ts'
import type { History, ReadOptions } from '../base/history/history.ts'
import { impliedModel } from './events/functions.ts'
import { normalized } from './events/normalize.ts'
import { type Draft, inOrderOfTime } from './events/order.ts'
import { mappingOf } from './recorded/mapping/mapping.ts'
import { withSharedTimes } from './recorded/ops/split-transactions.ts'
import { sampleSize as sampledValues, valuesLike } from './recorded/outcomes/dialect.ts'
import { readRecords } from './recorded/table/records.ts'
import { isConstant } from './recorded/values/conventions.ts'
import { lineBreaksIn, piecesIn, startOf, type Text, withLineFeeds } from './text/text.ts'

/** Returns `undefined` if the history has another form, or if an option changes how its fields are read. */
export function readPlainOperations(text: Text, options: ReadOptions): History | undefined {
  const { fields = {}, ignoredFields = [], keyField, independent, nilReadsMatchAnything = false } = options
  const hasFields = Object.keys(fields).length + ignoredFields.length > 0 || keyField !== undefined
  if (hasFields || independent === true || nilReadsMatchAnything || options.files) return undefined
  const layout = layoutOf(startOf(text, sampleSize))
  if (layout === undefined) return undefined
  const reader = new PlainReader(layout)
  const history = reader.read(text) ? reader.history() : undefined
  // The general reader refuses such a history with the line of the operation.
  return history && !options.separateOperations && withSharedTimes(history.events) ? undefined : history
}

/** Whether a text begins like a history that this reader accepts. */
export function seemsPlain(text: Text): boolean {
  const start = startOf(text, sampleSize)
  return layoutOf(start)?.record.test(start.replace(/^\[/, '')) === true
}

const sampleSize = 10_000
const functions = ['read', 'write', 'cas', 'delete', 'append']

/** Not empty, as "" can stand for an absent key, and without escape sequences. */
const string = String.raw`"[^"\\\x00-\x1f]+"`
/** Few enough digits that a double is exact. */
const count = String.raw`(?:0|[1-9]\d{0,14})`
const scalar = `(?:${count}|${string}|null)`
const time = String.raw`(0|[1-9]\d{0,18})`
const field = (name: string, value: string) => `"${name}": ?${value}`
const further = (name: string, value: string) => `(?:, ?${field(name, value)})?`

/** The value of each field, and the names of its groups in their order. */
const values = {
  client: [String.raw`(0|[1-9]\d{0,5})`, 'client'],
  input: [
    String.raw`\{${field('f', '"([a-z]+)"')}, ?${field('key', `(${string})`)}` +
      String.raw`${further('value', String.raw`(?:(${scalar})|\[(${scalar}), ?(${scalar})\])`)}\}`,
    ...['f', 'key', 'value', 'from', 'to'],
  ],
  output: [
    String.raw`(?:null|(\{)(?:(?:${field('value', `(${scalar})`)}|${field('swapped', '(true|false)')})(?:, ?(?="))?)?` +
      String.raw`(?:(?<=[{, ])${field('version', `(${count})`)})?\})`,
    ...['output', 'seen', 'swapped', 'version'],
  ],
  call: [time, 'call'],
  return: [time, 'return'],
} as const

type Field = keyof typeof values
type Group =
  | 'client'
  | 'f'
  | 'key'
  | 'value'
  | 'from'
  | 'to'
  | 'output'
  | 'seen'
  | 'swapped'
  | 'version'
  | 'call'
  | 'return'

interface Layout {
  /** Matches one record and the white space before it. */
  readonly record: RegExp
  /** The numbers of its groups. Named groups would create an object for each record. */
  readonly groups: Readonly<Record<Group, number>>
}

/** Takes the names and the order of the fields from the first line that has all of them. */
function layoutOf(sample: string): Layout | undefined {
  const names = sample
    .split('\n')
    .map((line) => line.match(/(?<=")(?:process|client|client_?id|input|output|call|return)(?=":)/gi) ?? [])
    .map((all) => all.slice(0, Object.keys(values).length))
    .find((all) => new Set(all.map(fieldNamed)).size === Object.keys(values).length)
  if (names === undefined) return undefined
  const parts = names.map((name, place) => {
    const [value] = values[fieldNamed(name)]
    if (place === 0) return field(name, value)
    return /output|return/i.test(name) ? further(name, value) : `, ?${field(name, value)}`
  })
  const groups = names.flatMap((name) => values[fieldNamed(name)].slice(1)).map((name, place) => [name, place + 1])
  return { record: new RegExp(String.raw`[ \r\n,]*\{${parts.join('')}\}`, 'y'), groups: Object.fromEntries(groups) }
}

function fieldNamed(name: string): Field {
  const plain = name.toLowerCase()
  return plain === 'input' || plain === 'output' || plain === 'call' || plain === 'return' ? plain : 'client'
}

/** The largest int64 means that an operation never returned. */
const endOfTime = '9223372036854775807'
/** Within this many nanoseconds, a time can be converted to microseconds and back without a change. */
const longestSpan = 2 ** 50
const [written, swapped, refused] = [{}, { swapped: true }, { swapped: false }]

class PlainReader {
  readonly #layout: Layout
  /** The first record of each function, with and without a response. These decide the mapping. */
  readonly #samples = new Map<number, string>()
  /** Each completion follows its invocation. Times count from `#origin`. */
  readonly #events: Draft[] = []
  /** One string for all operations on a key. */
  readonly #keys = new Map<string, string>()
  /** The values for which `mayBeWord` holds. */
  readonly #written = new Set<Json | undefined>()
  readonly #returned = new Set<Json | undefined>()
  /** The first time, if times are too large for a double, as nanoseconds since 1970 are. Otherwise 0. */
  #origin: bigint | undefined
  /** In nanoseconds. */
  #earliest = Number.POSITIVE_INFINITY
  #latest = Number.NEGATIVE_INFINITY

  constructor(layout: Layout) {
    this.#layout = layout
  }

  /** Returns false at the first text that is not plain. The records may stand in a list. */
  read(text: Text): boolean {
    const { record } = this.#layout
    /** The text outside of the records. */
    let around: string | undefined
    let line = 1
    for (const piece of piecesIn(withLineFeeds(text))) {
      let at = around === undefined && piece.startsWith('[') ? 1 : 0
      around ??= piece.slice(0, at)
      record.lastIndex = at
      for (let match = record.exec(piece); match !== null; match = record.exec(piece)) {
        for (; piece[at] !== '{'; at++) if (piece[at] === '\n') line++
        if (around === '[]' || !this.#add(match, line)) return false
        at = record.lastIndex
      }
      line += lineBreaksIn(piece.slice(at))
      const rest = /^[ \r\n,]*(\]?)[ \r\n]*$/.exec(piece.slice(at))
      around += rest?.[1] ?? 'other'
      if (around !== '' && around !== '[' && around !== '[]') return false
    }
    return around !== '['
  }

  history(): History | undefined {
    const events = this.#events
    // A response to a read rules out that the model is another one than that of a key-value store.
    const isStore = events.some(({ type, f }) => type === 'ok' && f === 'read')
    if (!isStore || !(this.#latest - this.#earliest <= longestSpan)) return undefined
    // A word that nobody wrote may stand for an absent key or a timeout (`results.ts`).
    if ([...this.#returned].some((word) => !this.#written.has(word))) return undefined
    const isValue = valuesLike(events.slice(0, sampledValues).map(({ value }) => value))
    const isOdd = (seen: Json | undefined) => typeof seen === 'string' && !isValue(seen) && !mayBeWord(seen)
    if (events.some(({ output }) => isFields(output) && isOdd(output.value))) return undefined
    // A version that never changes is open (`conventions.ts`).
    if (isConstant(events, 'version')) return undefined
    // As in `inOrder`, large times count from the earliest one.
    const start = this.#earliest
    if (start < 0) for (const event of events) event.timeUs = (Math.round(event.timeUs * 1000) - start) / 1000
    const table = readRecords([...this.#samples.values()].join(''), 'json', {
      isSkipped: () => false,
      isId: () => false,
    })
    const { entries: mapping, functions: mapped } = mappingOf(table, {}, false)
    const { notes } = table
    const model = impliedModel(
      Array.from(mapped.values(), ({ f }) => f),
      0,
    )
    return { model, initial: null, events: normalized(inOrderOfTime(events), notes), notes, mapping }
  }

  /** Returns false if the argument or the response does not have the plain form for the function. */
  #add(match: RegExpExecArray, line: number): boolean {
    const { groups } = this.#layout
    const f = functions[functions.indexOf(match[groups.f] ?? '')]
    const from = match[groups.from]
    const value = from === undefined ? scalarOf(match[groups.value]) : [scalarOf(from), scalarOf(match[groups.to])]
    if (f === undefined || !takes(f, value)) return false
    const stored = Array.isArray(value) ? value[1] : value
    if (mayBeWord(stored)) this.#written.add(stored)
    const form = 4 * functions.indexOf(f) + (match[groups.output] ? 2 : 0) + (match[groups.return] ? 1 : 0)
    if (!this.#samples.has(form)) this.#samples.set(form, match[0])
    const process = numberIn(match[groups.client] ?? '')
    const key = this.#keyOf(match[groups.key] ?? '')
    const timeUs = this.#timeOf(match[groups.call] ?? '')
    // An object that gets all its fields at once needs the least memory.
    const type = 'invoke'
    this.#events.push(
      value === null
        ? { index: 0, timeUs, process, type, f, key, client: process, line }
        : { index: 0, timeUs, process, type, f, key, value, client: process, line },
    )
    const returned = match[groups.return] ?? endOfTime
    if (match[groups.output] === undefined) return returned === endOfTime
    const [end, output] = [this.#timeOf(returned), outputOf(f, match, groups)]
    if (end < timeUs || output === undefined) return false
    const seen = isFields(output) ? output.value : undefined
    if (mayBeWord(seen)) this.#returned.add(seen)
    this.#events.push({ index: 0, timeUs: end, process, type: 'ok', f, key, output, client: process, line })
    return true
  }

  #keyOf(quoted: string): string {
    const known = this.#keys.get(quoted)
    if (known !== undefined) return known
    const key = String(scalarOf(quoted))
    this.#keys.set(`"${key}"`, key)
    return key
  }

  /** In microseconds. NaN if large and small times are mixed, or for a time near the end of time. Then `history` gives up. */
  #timeOf(digits: string): number {
    this.#origin ??= digits.length > 16 ? BigInt(digits) : 0n
    let time = numberIn(digits)
    if (this.#origin !== 0n) time = time < 9e18 ? Number(BigInt(digits) - this.#origin) : Number.NaN
    else if (digits.length > 15) time = Number.NaN
    this.#earliest = Math.min(this.#earliest, time)
    this.#latest = Math.max(this.#latest, time)
    return time / 1000
  }
}

function mayBeWord(value: Json | undefined): boolean {
  return value === 0 || (typeof value === 'string' && !/\d/.test(value))
}

function takes(f: string, value: Json): boolean {
  if (f === 'read' || f === 'delete') return value === null
  return value !== null && Array.isArray(value) === (f === 'cas')
}

function outputOf(f: string, match: RegExpExecArray, groups: Layout['groups']): Json | undefined {
  const [seen, flag, version] = [match[groups.seen], match[groups.swapped], match[groups.version]]
  if ((seen !== undefined) !== (f === 'read') || (flag !== undefined) !== (f === 'cas')) return undefined
  const output = f === 'read' ? { value: scalarOf(seen) } : f !== 'cas' ? written : flag === 'true' ? swapped : refused
  return version === undefined ? output : { version: Number(version), ...output }
}

/** A slice would keep the whole piece of the text in memory, so strings are parsed. */
function scalarOf(text = 'null'): string | number | null {
  if (text === 'null') return null
  return text.startsWith('"') ? String(JSON.parse(text)) : numberIn(text)
}

/** Exact up to 15 digits. Unlike `Number`, it needs no call into the runtime. */
function numberIn(digits: string): number {
  let number = 0
  for (let at = 0; at < digits.length; at++) number = 10 * number + (digits.charCodeAt(at) - 0x30)
  return number
}
