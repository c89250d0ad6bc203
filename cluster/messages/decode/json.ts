/** Reads streams of JSON values: as lines, concatenated, or each after its length. */
import type { Direction } from './reading/frame.ts'
import { checkSize, type Input, type Reading, Undecodable } from './reading/input.ts'

export function* readJson({ input, emit, boundary }: Direction): Reading {
  for (;;) {
    while (input.length === 0) yield
    const first = input.peek(1)[0]
    if (isSeparator(first)) {
      input.skip(1)
      boundary()
      continue
    }
    if (!opensValue(first)) throw new Undecodable('a stream of JSON values contains other data')
    const scanner = new JsonScanner()
    let length = scanner.endIn(input.peek())
    for (; length === undefined; length = scanner.endIn(input.peek())) {
      checkSize(input.length)
      yield
    }
    emit({ transport: 'tcp', payload: yield* input.take(length), readableAt: input.offset })
    // The line break belongs to the message. If it has not arrived yet, a second boundary follows.
    while (input.length > 0 && isSeparator(input.peek(1)[0])) input.skip(1)
    boundary()
  }
}

/** Finds the end of an object or array, and looks at each byte only once. */
export class JsonScanner {
  #at = 0
  #depth = 0
  #isInString = false

  /** `bytes` starts with the value, and grows from call to call. */
  endIn(bytes: Buffer): number | undefined {
    let [at, depth, isInString] = [this.#at, this.#depth, this.#isInString]
    for (const { length } = bytes; at < length; at++) {
      const byte = bytes[at]
      if (isInString) {
        if (byte === 0x5c) at++
        else if (byte === 0x22) isInString = false
      } else if (byte === 0x22) isInString = true
      else if (opensValue(byte)) depth++
      else if ((byte === 0x7d || byte === 0x5d) && --depth === 0) return at + 1
    }
    this.#at = at
    this.#depth = depth
    this.#isInString = isInString
    return undefined
  }
}

export function opensValue(byte: number | undefined): boolean {
  return byte === 0x7b || byte === 0x5b
}

/** White space, or the zero byte or record separator that some programs put between values. */
export function isSeparator(byte: number | undefined): boolean {
  return byte === 0x0a || byte === 0x0d || byte === 0x20 || byte === 0x09 || byte === 0 || byte === 0x1e
}

/** A way to write the length before each value. */
export interface LengthPrefix {
  /** Matches the start of such a stream, read as Latin-1. */
  readonly start: RegExp
  read(input: Input): Reading<number>
}

/** The first message must be shorter than 16 MB, so that the highest byte of its length is zero. */
export const lengthPrefixes: readonly LengthPrefix[] = [
  binary(/^\0{5}...[{[]/s, 8, (bytes) => Number(bytes.readBigUInt64BE())),
  binary(/^...\0{5}[{[]/s, 8, (bytes) => Number(bytes.readBigUInt64LE())),
  binary(/^\0(?!.\0\0)...[{[]/s, 4, (bytes) => bytes.readUInt32BE()),
  binary(/^...\0[{[]/s, 4, (bytes) => bytes.readUInt32LE()),
  { start: /^\d{1,10}(?:[#: \n]|\r\n)?[{[]/, read: readDecimal },
  binary(/^[^{[].\{"/s, 2, (bytes) => bytes.readUInt16BE()),
]

export function* readLengthPrefixed({ input, emit, boundary }: Direction, prefix: LengthPrefix): Reading {
  for (;;) {
    const payload = yield* input.take(yield* prefix.read(input))
    if (payload.length > 0) emit({ transport: 'tcp', payload, readableAt: input.offset })
    boundary()
  }
}

function binary(start: RegExp, width: number, lengthOf: (bytes: Buffer) => number): LengthPrefix {
  return {
    start,
    *read(input) {
      return lengthOf(yield* input.take(width))
    },
  }
}

/** Reads `12#`, `12:` or `12` and a line break. A netstring's comma may precede it. */
function* readDecimal(input: Input): Reading<number> {
  for (; ; yield) {
    const [prefix, digits] = /^[,\s]*(\d+)(?:[#: \n]|\r\n|(?=[{[]))/.exec(input.peek(16).toString('latin1')) ?? []
    if (prefix !== undefined) {
      input.skip(prefix.length)
      return Number(digits)
    }
    if (input.length >= 16) throw new Undecodable('a message does not start with its length')
  }
}
