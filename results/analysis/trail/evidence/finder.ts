/**
 * Recognizes one written value in messages and files, whose formats are unknown.
 *
 * A value such as 400503 identifies itself, and so does an appended piece with its space, such as `2.52 `. The value 7003
 * does so if the nodes use no numbers near it, which a counter would pass. A value such as 3 may also be a term, so it
 * counts only behind the characters that precede the other values of the run, such as `"value":`, and with its own key.
 */
import type { Json, Matched } from 'porcupine-ts/formats'
import { writtenBy } from '../../records/values.ts'
import { type RunData, writesOn } from './messages.ts'

export interface Finder {
  countIn(content: string | Uint8Array | undefined): number
  /** The value is recognized in any surroundings, such as those of a snapshot. */
  readonly isDistinct: boolean
  /** Other values of the run can be read in the messages, or in the files. Only then does the lack of this one mean anything. */
  readonly readsMessages: boolean
  readonly readsFiles: boolean
}

export interface Written {
  readonly operation: Matched
  readonly key: string
  readonly value: Json
}

/** The parts of one command are at most this many characters apart. */
const commandLength = 60
const distinctLength = 6
const rareLength = 4
const neighbourhood = 100
const leadLength = 6
const samplesAtMost = 5

/** Returns `undefined` for a value that cannot be told from others. */
export function finderOf(own: Written, data: RunData): Finder | undefined {
  const word = wordOf(own.value)
  const others = writesOf(data.operations).filter(({ operation }) => operation !== own.operation)
  const equal = others.filter(({ value }) => wordOf(value) === word)
  if (word === '' || equal.some(({ key }) => key === own.key)) return undefined
  const samples = samplesFor(own, others).map((sample) => leadsOf(sample, data))
  // A single sample may equal an index by chance.
  const leads = samples
    .flatMap(({ inFiles, inMessages }) => [...new Set([...inMessages, ...inFiles])])
    .filter((lead, at, all) => all.indexOf(lead) !== at)
  const isDistinct =
    equal.length === 0 && (word.length >= distinctLength || isPiece(own.value) || isLonely(own, others, data))
  if (!isDistinct && leads.length === 0) return undefined
  const keys = [...new Set([own.key, ...others.map(({ key }) => key)])]
  const isOwn = (text: string, at: number): boolean =>
    isDistinct
      ? !isPiece(own.value) || [' ', '%20', '+'].some((space) => text.startsWith(space, at + word.length))
      : leads.some((lead) => text.endsWith(lead, at)) && nearestOf(keys, text, at)?.word === own.key
  const successors = others.flatMap((each) =>
    each.key === own.key && expects(each, own.value) ? wordOf(each.value) : [],
  )
  // An empty payload lacks its number. A long one puts the two values of a compare-and-set too far apart.
  const { payloads } = data
  if (payloads && (payloads.empty.get(own.key) === own.value || successors.length > 0)) return undefined
  const countInText = (text: string): number => {
    const places = new Set(placesOf(word, text).filter((at) => isOwn(text, at)))
    if (places.size === 0 || !isDistinct) return places.size
    // A compare-and-set repeats the value that it expects, beside its new one.
    for (const at of successors.flatMap((next) => placesOf(next, text)))
      places.delete(nearestOf([word], text, at)?.at ?? -1)
    return places.size
  }
  return {
    countIn: (content) => readingsOf(content).reduce((sum, text) => sum + countInText(text), 0),
    isDistinct,
    readsMessages: samples.filter(({ inMessages }) => inMessages.length > 0).length > 1,
    readsFiles: samples.filter(({ inFiles }) => inFiles.length > 0).length > 1,
  }
}

export function writesOf(operations: readonly Matched[]): Written[] {
  return operations.flatMap((operation) => writtenBy(operation).map((each) => ({ operation, ...each })))
}

/** Whether the content has this key or value as a whole word. */
export function mentions(content: string | undefined, value: Json): boolean {
  return readingsOf(content).some((text) => placesOf(wordOf(value), text).length > 0)
}

export function wordOf(value: Json): string {
  return typeof value === 'string' || typeof value === 'number' ? String(value).trim() : ''
}

function isPiece(value: Json): boolean {
  return typeof value === 'string' && /^\d+\.\d+ $/.test(value)
}

/** Whether all numbers near a value that the nodes have sent or written since its call are values of clients. */
function isLonely(own: Written, others: readonly Written[], { lastUs, messages: { tape } }: RunData): boolean {
  const word = wordOf(own.value)
  if (word.length < rareLength || !/^\d+$/.test(word)) return false
  const values = new Set([own, ...others].map(({ value }) => wordOf(value)))
  const isSince = ({ timeUs }: { timeUs: number }): boolean =>
    own.operation.invocation.timeUs <= timeUs && timeUs <= lastUs
  const isNeighbour = (number: string): boolean =>
    Math.abs(Number(number) - Number(word)) <= neighbourhood && !values.has(number)
  const hasNeighbour = (content: string | Uint8Array | undefined): boolean =>
    readingsOf(content).some((text) => text.match(/(?<![\da-f.])\d{3,6}(?![\da-f])/g)?.some(isNeighbour))
  return (
    !tape.messages.some(({ sent, json }) => isSince(sent) && hasNeighbour(json)) &&
    !writesOn(tape).some(({ at, bytes }) => isSince(at) && hasNeighbour(bytes))
  )
}

function expects({ operation: { invocation } }: Written, value: Json): boolean {
  return invocation.f === 'cas' && Array.isArray(invocation.value) && invocation.value[0] === value
}

/** Acknowledged writes of the same function, spread over the run. */
function samplesFor(own: Written, others: readonly Written[]): Written[] {
  const all = others.filter(
    ({ operation: { invocation, completion }, value }) =>
      invocation.f === own.operation.invocation.f &&
      completion?.type === 'ok' &&
      (isPiece(value) || wordOf(value).length >= rareLength),
  )
  return all.filter((_each, at) => at % Math.ceil(all.length / samplesAtMost) === 0)
}

/** The characters before a value in what the nodes sent and wrote while its operation was open. */
function leadsOf(
  { operation, value }: Written,
  { messages: { tape } }: RunData,
): Record<'inMessages' | 'inFiles', string[]> {
  const { invocation, completion = invocation } = operation
  const isOpen = ({ timeUs }: { timeUs: number }): boolean => invocation.timeUs <= timeUs && timeUs <= completion.timeUs
  const leadsIn = (content: string | Uint8Array | undefined): string[] =>
    readingsOf(content).flatMap((text) =>
      placesOf(wordOf(value), text).map((at) => text.slice(Math.max(0, at - leadLength), at) || '\0'),
    )
  // A forwarded request may be readable although the entries are not.
  const hasRaft = tape.messages.some(({ raft }) => raft !== undefined)
  return {
    inMessages: tape.messages.flatMap(({ sent, json, raft }) =>
      isOpen(sent) && (raft || !hasRaft) ? leadsIn(json) : [],
    ),
    inFiles: writesOn(tape).flatMap(({ at, bytes }) => (isOpen(at) ? leadsIn(bytes) : [])),
  }
}

/** The content itself, and what its strings in Base64 decode to. A command in Base64 may hold a value in Base64. */
function readingsOf(content: string | Uint8Array | undefined, depth = 2): string[] {
  if (content === undefined) return []
  const raw = typeof content === 'string' ? content : Buffer.from(content).toString('latin1')
  const text = raw.replace(/\\(?:u00[\da-f]{2}|[bfnrt])/g, '\0')
  const encoded = depth === 0 ? [] : (text.match(/[A-Za-z\d+/]{8,}/g) ?? [])
  if (encoded.length === 0) return [text]
  const decoded = encoded.map((each) => Buffer.from(each, 'base64').toString('latin1'))
  return [text, ...readingsOf(decoded.join('\0'), depth - 1)]
}

/** A word does not count as a part of a longer number, a fraction or a hash. */
function placesOf(word: string, text: string): number[] {
  const places: number[] = []
  if (word === '') return places
  for (let at = text.indexOf(word); at >= 0; at = text.indexOf(word, at + 1)) {
    const isContinued = /^([\da-f]|\.\d)/.test(text.slice(at + word.length, at + word.length + 2))
    const isContinuation = /^\d/.test(word) && /([\da-f]|\d\.)$/.test(text.slice(Math.max(0, at - 2), at))
    if (!isContinued && !isContinuation) places.push(at)
  }
  return places
}

function nearestOf(words: readonly string[], text: string, at: number): { word: string; at: number } | undefined {
  const from = Math.max(0, at - commandLength)
  const part = text.slice(from, at + commandLength)
  return words
    .flatMap((word) => placesOf(word, part).map((place) => ({ word, at: from + place })))
    .sort((a, b) => Math.abs(a.at - at) - Math.abs(b.at - at))[0]
}
