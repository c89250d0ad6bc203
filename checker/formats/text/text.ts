/**
 * The text of a history, whole or in pieces, and how it is decoded from bytes. Invalid UTF-8 is an error, because a
 * decoder would replace it by other characters.
 */

/**
 * A string, or the pieces of a text that may be too long for one (512 MB). Each piece but the last ends with a line
 * break. Readers may iterate over the pieces more than once.
 */
export type Text = string | Iterable<string>

/** Thrown if a history cannot be read. Such a history never gets a verdict. */
export class FormatError extends Error {
  /** The message without line and column. */
  readonly problem: string
  /** From 1. */
  readonly line: number
  /** From 1. */
  readonly column: number

  constructor(message: string, line: number, column: number, options?: ErrorOptions) {
    super(`line ${line}, column ${column}: ${message}`, options)
    this.name = 'FormatError'
    this.problem = message
    this.line = line
    this.column = column
  }
}

/** Throws a `TypeError` for pieces that break the rules of `Text`, since a reader would miss a part of them. */
export function* piecesIn(text: Text): Iterable<string> {
  if (typeof text === 'string') return yield text
  if ('next' in text) {
    throw new TypeError(
      'the pieces of a history are read more than once; pass an array or an iterable, not an iterator',
    )
  }
  let isWholeLine = true
  for (const piece of text) {
    if (typeof piece !== 'string') throw new TypeError('a history must be a string or strings; textOf decodes bytes')
    if (piece === '') continue
    if (!isWholeLine) throw new TypeError('each piece of a history except the last must end with a line break')
    isWholeLine = piece.endsWith('\n')
    yield piece
  }
}

/** Returns the first characters of a text; fewer only if it is shorter. */
export function startOf(text: Text, length: number): string {
  let start = ''
  for (const piece of piecesIn(text)) {
    start += piece.slice(0, length - start.length)
    if (start.length === length) break
  }
  return start
}

/** Returns the text without a byte order mark, and with a line feed for each line break. */
export function withLineFeeds(text: Text): Text {
  return {
    *[Symbol.iterator]() {
      let isFirst = true
      for (const piece of piecesIn(text)) {
        const lines = isFirst ? piece.replace(/^\ufeff/, '') : piece
        yield lines.includes('\r') ? lines.replace(/\r\n?/g, '\n') : lines
        isFirst = false
      }
    },
  }
}

/** Joins the pieces. Throws a `FormatError` if they are too long for one string. */
export function wholeOf(text: Text): string {
  let whole = ''
  for (const piece of piecesIn(text)) whole = joined(whole, piece)
  return whole
}

/**
 * Appends the next pieces to the text that a reader still needs. That text is at least doubled, so a value over many lines
 * takes linear time. Returns `undefined` after the last piece.
 */
export function extended(kept: string, pieces: Iterator<string>): string | undefined {
  let more = ''
  while (more.length <= kept.length) {
    const { done, value } = pieces.next()
    if (done) break
    more = joined(more, value)
  }
  return more === '' ? undefined : joined(kept, more)
}

/** Throws a `FormatError` if the result is too long for one string. */
function joined(first: string, second: string): string {
  try {
    return first + second
  } catch (cause) {
    throw new FormatError(tooLong, 1, 1, { cause })
  }
}

/** Returns the line and the column of a character, both from 1. */
export function positionIn(text: Text, offset: number): readonly [line: number, column: number] {
  let [line, left] = [1, offset]
  for (const piece of piecesIn(text)) {
    const before = piece.slice(0, left)
    line += lineBreaksIn(before)
    left -= before.length
    if (left === 0 || !piece.endsWith('\n')) return [line, before.length - before.lastIndexOf('\n')]
  }
  return [line, 1]
}

export function lineBreaksIn(text: string): number {
  let count = 0
  for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) count++
  return count
}

const sharedSlots = 1 << 16
const maxSharedLength = 64
const shared = new Array<string>(sharedSlots).fill('')

/** Like `slice`, but equal strings mostly get one copy. Most strings of a history are a few functions, keys and outcomes. */
export function sharedSlice(text: string, start: number, end: number): string {
  const length = end - start
  if (length > maxSharedLength) return text.slice(start, end)
  let slot = 0
  for (let at = start; at < end; at++) slot = (31 * slot + text.charCodeAt(at)) & (sharedSlots - 1)
  const known = shared[slot] ?? ''
  if (known.length === length && hasAt(text, start, known)) return known
  // In V8, a slice of 13 characters or more keeps the whole text in memory, but a joined string does not.
  const copy = length < 13 ? text.slice(start, end) : [text[start], text.slice(start + 1, end)].join('')
  shared[slot] = copy
  return copy
}

/** Like `startsWith`, but faster for a short part. */
export function hasAt(text: string, start: number, part: string): boolean {
  if (start + part.length > text.length) return false
  for (let at = 0; at < part.length; at++) if (text.charCodeAt(start + at) !== part.charCodeAt(at)) return false
  return true
}

export const notUtf8 = 'this is not valid UTF-8'
export const tooLong = 'this is too long to be read as one string; write each record on its own line'
const newline = 0x0a
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
const replacing = new TextDecoder('utf-8', { ignoreBOM: true })

/** Returns the text without a byte order mark. Throws a `FormatError`. */
export function textOf(bytes: Uint8Array): string {
  return decoded(withoutMark(bytes), 1, 'fail')
}

/** Throws a `FormatError` if the first bytes show another encoding. */
function withoutMark(bytes: Uint8Array): Uint8Array {
  if (bytes[0] === 0x1f && bytes[1] === 0x8b) {
    throw new FormatError('this is compressed with gzip; unpack it first', 1, 1)
  }
  if ((bytes[0] === 0xff && bytes[1] === 0xfe) || (bytes[0] === 0xfe && bytes[1] === 0xff)) {
    throw new FormatError('this is UTF-16; UTF-8 was expected', 1, 1)
  }
  const hasMark = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf
  return hasMark ? bytes.subarray(3) : bytes
}

/**
 * What to do with bytes that are not UTF-8. `mark` replaces them by a lone surrogate, which valid bytes never decode to.
 * The reader must then refuse each `invalidByteIn` the text that it needs.
 */
export type IfInvalid = 'fail' | 'mark'

/** The offset of the first byte that was marked as not UTF-8. */
export function invalidByteIn(text: string): number | undefined {
  return /\ud800/u.exec(text)?.index
}

/** Like `textOf`, for a file that is read in chunks of any length. Returns pieces of whole lines. */
export function* decodeChunks(chunks: Iterable<Uint8Array>, ifInvalid: IfInvalid = 'fail'): Iterable<string> {
  let line = 1
  for (const bytes of wholeLines(chunks)) {
    const piece = decoded(line === 1 ? withoutMark(bytes) : bytes, line, ifInvalid)
    line += lineBreaksIn(piece)
    yield piece
  }
}

/** Cuts after line breaks. In UTF-8, their byte is never part of another character. */
function* wholeLines(chunks: Iterable<Uint8Array>): Iterable<Uint8Array> {
  let unfinished: Uint8Array[] = []
  for (const chunk of chunks) {
    const end = chunk.lastIndexOf(newline) + 1
    if (end > 0) {
      yield concatenated([...unfinished, chunk.subarray(0, end)])
      unfinished = []
    }
    if (end < chunk.length) unfinished.push(chunk.subarray(end))
  }
  if (unfinished.length > 0) yield concatenated(unfinished)
}

function concatenated(parts: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const part of parts) {
    whole.set(part, at)
    at += part.length
  }
  return whole
}

/** `line` is the number of the first line, for messages. */
function decoded(bytes: Uint8Array, line: number, ifInvalid: IfInvalid): string {
  try {
    return decoder.decode(bytes)
  } catch (error) {
    if (error instanceof TypeError) {
      return ifInvalid === 'fail' ? fail(bytes, line) : replacing.decode(bytes).replaceAll('\ufffd', '\ud800')
    }
    const isTooLong = error instanceof Error && 'code' in error && error.code === 'ERR_STRING_TOO_LONG'
    throw isTooLong ? new FormatError(tooLong, line, 1, { cause: error }) : error
  }
}

/** Finds the first byte that a decoder would replace by another character. */
function fail(bytes: Uint8Array, firstLine: number): never {
  const read = new TextEncoder().encode(replacing.decode(bytes))
  const valid = bytes.subarray(
    0,
    bytes.findIndex((byte, place) => byte !== read[place]),
  )
  // `stream` leaves out an incomplete character at the end.
  const before = new TextDecoder('utf-8', { ignoreBOM: true }).decode(valid, { stream: true })
  const [line, column] = positionIn(before, before.length)
  throw new FormatError(notUtf8, firstLine - 1 + line, column)
}
