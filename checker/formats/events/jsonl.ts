/**
 * faultline's own format: JSON Lines, written during the run. The first line is a header, each other line is one event.
 * Every line is a JSON object that ends with its checksum: `{"index":0,"timeUs":12,...,"sum":"0a1b2c3d"}`. So each line
 * can be read alone, by a person or by `jq`, and a line that was cut off by a crash is detected.
 */

import type { Header, History, HistoryEvent, ReadOptions } from '../../base/history/history.ts'
import { isModelName, isObjectName } from '../../models/index.ts'
import { FormatError, type Text, withLineFeeds } from '../text/text.ts'
import { ValueReader } from '../text/value-reader.ts'
import { Unchecked } from './unchecked.ts'

/** Return one line, including the line break. */
export const encodeHeader: (header: Header) => string = encodeLine
export const encodeEvent: (event: HistoryEvent) => string = encodeLine

export interface DecodedHistory {
  readonly header: Header
  readonly events: readonly HistoryEvent[]
  readonly notes: readonly string[]
}

/**
 * Reads a history piece by piece. An incomplete last line is left out with a note, so the operation that it would have
 * completed stays open. Any other damage throws a `FormatError` with line and column.
 */
export class Decoder {
  #rest = ''
  #line = 0
  #nextIndex = 0
  #header: Header | undefined

  /** The header, once its line has been read. */
  get header(): Header | undefined {
    return this.#header
  }

  /** Takes the next piece of text, of any length, and returns the events of all lines that are now complete. */
  push(text: string): readonly HistoryEvent[] {
    const lines = (this.#rest + text).split('\n')
    this.#rest = lines.pop() ?? ''
    const events: HistoryEvent[] = []
    for (const line of lines) {
      const event = this.#read(line)
      if (event !== undefined) events.push(event)
    }
    return events
  }

  /** Called after the last piece. Returns the event of a last line without line break, and notes on lost data. */
  end(): { readonly events: readonly HistoryEvent[]; readonly notes: readonly string[] } {
    const last = this.#rest
    this.#rest = ''
    const events: HistoryEvent[] = []
    const notes: string[] = []
    if (last !== '' && isComplete(last)) {
      const event = this.#read(last)
      if (event !== undefined) events.push(event)
    } else if (last !== '') {
      notes.push(`line ${this.#line + 1} is incomplete and was left out`)
    }
    if (this.#header === undefined) throw new FormatError('the header of the history is missing', this.#line + 1, 1)
    return { events, notes }
  }

  #read(line: string): HistoryEvent | undefined {
    this.#line++
    const value = decodeLine(line, this.#line)
    if (this.#header === undefined) {
      this.#header = toHeader(value, this.#line)
      return undefined
    }
    const event = toEvent(value, this.#line)
    if (event.index !== this.#nextIndex) {
      throw new FormatError(`this is event ${event.index}, but event ${this.#nextIndex} was expected`, this.#line, 1)
    }
    this.#nextIndex++
    return event
  }
}

/** Reads a whole history. The pieces of its text may end anywhere. */
export function decode(text: Text): DecodedHistory {
  const decoder = new Decoder()
  const events: HistoryEvent[] = []
  for (const piece of typeof text === 'string' ? [text] : text)
    for (const event of decoder.push(piece)) events.push(event)
  const end = decoder.end()
  events.push(...end.events)
  // `end` throws if there is no header.
  return { header: decoder.header as Header, events, notes: end.notes }
}

export function readJsonl(text: Text, { otherModels = [] }: ReadOptions = {}): History {
  const { header, events, notes } = decode(withLineFeeds(text))
  const { model } = header
  if (!isModelName(model) && !isObjectName(model) && !otherModels.includes(model)) {
    const advice =
      'if this is a run of faultline, type npx faultline check, which knows the guarantees of its workloads'
    throw new FormatError(`no model is called ${JSON.stringify(model)}; ${advice}`, 1, 1)
  }
  const unchecked = new Unchecked()
  /** The last known name at each place. Comparing names is faster than looking them up. */
  const usual: string[] = []
  for (const event of events) {
    if (event.type !== 'ok') continue
    let place = 0
    for (const name in event) {
      if (name === usual[place] || eventFields.has(name)) usual[place++] = name
      else unchecked.add(name, event.f)
    }
  }
  return { events, model, initial: header.initial ?? null, notes: [...notes, ...unchecked.notes()], header }
}

const eventFields = new Set('index timeUs process type f key value output error client node sum'.split(' '))

/**
 * A line without its checksum, and the checksum. Some programs convert all line breaks to CRLF. Without the flag `s`, the
 * dot would not match U+2028 and U+2029, which JSON does not escape.
 */
const withSum = /^(.*),"sum":"([0-9a-f]{8})"\}\r?$/s

function encodeLine(value: object): string {
  const body = JSON.stringify(value)
  return `${body.slice(0, -1)},"sum":"${crc32(body)}"}\n`
}

function isComplete(line: string): boolean {
  const [, fields, sum] = withSum.exec(line) ?? []
  return sum !== undefined && sum === crc32(`${fields}}`)
}

function decodeLine(line: string, number: number): unknown {
  const [, fields, stored] = withSum.exec(line) ?? []
  const body = stored === undefined ? line.replace(/\r$/, '') : `${fields}}`
  const value = parseJson(body, number)
  if (stored === undefined) throw new FormatError('the line has no checksum at its end', number, body.length + 1)
  const sum = crc32(body)
  if (sum !== stored) {
    const message = `the checksum is ${stored}, but the text has ${sum}: the line was changed or damaged`
    throw new FormatError(message, number, line.lastIndexOf(stored) + 1)
  }
  if (longNumber.test(body) && JSON.stringify(value) !== body) refuseInexact(body, number)
  return value
}

/** A number that may not fit into a double, because it has many digits or a large exponent. */
const longNumber = /(?<!\d)\d{16}|\d[eE][+-]?\d{3}/

/** Throws if a number in the line does not fit into a double. `JSON.parse` rounds such numbers without an error. */
function refuseInexact(body: string, line: number): void {
  const reader = new ValueReader(body, 'json')
  try {
    reader.value()
  } catch (cause) {
    if (!(cause instanceof FormatError)) throw cause
    throw new FormatError(cause.problem, line, cause.column, { cause })
  }
}

function parseJson(text: string, line: number): unknown {
  try {
    return JSON.parse(text)
  } catch (cause) {
    const at = /position (\d+)/.exec(cause instanceof Error ? cause.message : '')
    const column = at === null ? text.length + 1 : Number(at[1]) + 1
    throw new FormatError('this line is not valid JSON', line, column, { cause })
  }
}

function isObject(value: unknown): value is { readonly [field: string]: unknown } {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function toHeader(value: unknown, line: number): Header {
  if (!isObject(value) || !('faultline-history' in value)) {
    throw new FormatError('a history begins with its header: {"faultline-history":1,...}', line, 1)
  }
  const version = value['faultline-history']
  if (version !== 1) throw new FormatError(`version ${version} of the format is not supported, only version 1`, line, 1)
  if (isHeader(value)) return value
  const expected = 'a workload and a model, and its initial value should be a string, a number, true, false or null'
  throw new FormatError(`the header needs ${expected}`, line, 1)
}

/** Whether an object has the required fields of a header. Other fields are allowed. */
function isHeader(value: { readonly [field: string]: unknown }): value is Header {
  const { initial = null, workload, model } = value
  const isInitial = initial === null || ['string', 'number', 'boolean'].includes(typeof initial)
  return typeof workload === 'string' && typeof model === 'string' && isInitial
}

function toEvent(value: unknown, line: number): HistoryEvent {
  if (isObject(value) && isEvent(value)) return value
  throw new FormatError('an event needs index, timeUs, process, type (invoke, ok, fail or info) and f', line, 1)
}

function isEvent(value: object): value is HistoryEvent {
  const { index, timeUs, process, type, f, key = '' }: { readonly [field in keyof HistoryEvent]?: unknown } = value
  const areNumbers = Number.isSafeInteger(index) && Number.isFinite(timeUs) && Number.isSafeInteger(process)
  const isType = type === 'invoke' || type === 'ok' || type === 'fail' || type === 'info'
  return areNumbers && isType && typeof f === 'string' && typeof key === 'string'
}

/** The entry for each byte, as in the CRC-32 of IEEE 802.3, reflected. */
const crcTable = Int32Array.from({ length: 256 }, (_, byte) => {
  let rest = byte
  for (let bit = 0; bit < 8; bit++) rest = rest & 1 ? (rest >>> 1) ^ 0xedb88320 : rest >>> 1
  return rest
})
const encoder = new TextEncoder()
let bytes = new Uint8Array(4096)

/** The CRC-32 of the UTF-8 bytes of a text, as eight hexadecimal digits. Without `node:zlib`, which browsers lack. */
export function crc32(text: string): string {
  // A UTF-16 code unit takes at most three bytes in UTF-8.
  if (text.length * 3 > bytes.length) bytes = new Uint8Array(text.length * 6)
  const { written } = encoder.encodeInto(text, bytes)
  let sum = -1
  for (let i = 0; i < written; i++) sum = (crcTable[(sum ^ (bytes[i] ?? 0)) & 0xff] ?? 0) ^ (sum >>> 8)
  return (~sum >>> 0).toString(16).padStart(8, '0')
}
