/** The text of a history, whole or in pieces, and positions in it. */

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
    if (typeof piece !== 'string') throw new TypeError('a history must be a string or strings; decode its bytes first')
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

/** Returns the text with a line feed for each line break, and without the byte order mark that `readFile` leaves in a string. */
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

export const tooLong = 'this is too long to be read as one string; write each record on its own line'

/** Throws a `FormatError` if the result is too long for one string. */
export function joined(first: string, second: string): string {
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
