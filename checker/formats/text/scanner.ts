/** Moves through a text of JSON or EDN that comes in pieces: its white space, tokens and brackets. `value-reader.ts` makes values of them. */
import { extended, FormatError, piecesIn, positionIn, type Text } from './text.ts'

const maximumDepth = 200
const endOfText = -1
const [newline, blank, hash, comma, semicolon] = [0x0a, 0x20, 0x23, 0x2c, 0x3b]
/** How the two notations differ. */
const notations = {
  json: {
    isEdn: false,
    nil: 'null',
    space: /[\s,]*/y,
    token: /[^\s,:()[\]{}"]+|:/y,
    number: /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?$/,
    /** Unlike EDN, JSON allows no control characters in a string. */
    // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what it looks for
    escaped: /[\\\u0000-\u001f]/,
  },
  edn: {
    isEdn: true,
    nil: 'nil',
    space: /(?:[\s,]+|;[^\n]*)*/y,
    token: /\\[\s\S][^\s,()[\]{}";]*|[^\s,()[\]{}";]+/y,
    number: /^[+-]?(?:0|[1-9]\d*)(?:\.\d*)?(?:[eE][+-]?\d+)?[NM]?$/,
    escaped: /\\/,
  },
}
const closingOf: Readonly<Record<string, string>> = { '(': ')', '[': ']', '{': '}' }

export class Scanner {
  readonly #source: Text
  readonly #pieces: Iterator<string>
  /** The part of the source that is in memory. It ends with a whole line, so no token is cut off. */
  protected text = ''
  /** The offset of `text` in the source. */
  protected base = 0
  protected readonly notation: (typeof notations)['edn']
  /** The text before this offset is no longer needed. */
  #forgotten = 0
  /** The nesting depth of the current value. */
  protected depth = 0
  #line = 1
  /** The offset of the line break that ends `#line`, or else of the end of the text that was searched for it. */
  #lineEnd = 0
  /** Offset of the next character. */
  at = 0

  constructor(text: Text, notation: keyof typeof notations) {
    this.#source = text
    this.#pieces = piecesIn(text)[Symbol.iterator]()
    this.notation = notations[notation]
    this.#readMore()
  }

  /** Frees the text before the position. Call it between two records. */
  forget(): void {
    this.line()
    this.#forgotten = this.at
  }

  /** The line of the position, from 1. The position must not have gone back since the last call. */
  line(): number {
    while (this.#lineEnd < this.at) {
      const from = this.#lineEnd - this.base
      if (this.text.charCodeAt(from) === newline) this.#line++
      const end = this.text.indexOf('\n', from + 1)
      this.#lineEnd = this.base + (end === -1 ? Math.max(this.text.length, from + 1) : end)
    }
    return this.#line
  }

  get isAtEnd(): boolean {
    return this.peek() === ''
  }

  /** The next character that is not white space; '' at the end. */
  peek(): string {
    this.skipSpace()
    return this.text[this.at - this.base] ?? ''
  }

  /** The next characters. The position stays the same. */
  next(length: number): string {
    while (this.at + length > this.base + this.text.length && this.#readMore());
    return this.slice(this.at, this.at + length)
  }

  /** Returns the text up to the end of the line. The position stays the same. */
  restOfLine(): string {
    const end = this.text.indexOf('\n', this.at - this.base)
    return this.text.slice(this.at - this.base, end === -1 ? this.text.length : end)
  }

  /** Skips one value without checking it, and returns its text. */
  ignore(): string {
    this.skipSpace()
    const start = this.at
    const open: string[] = []
    // Values that EDN discards inside this one are skipped by a nested call.
    this.enter()
    while (this.#skipPart(open) || open.length > 0);
    this.depth--
    return this.slice(start, this.at)
  }

  /**
   * Begins a list or map, or continues it: `for (const start = reader.at++; reader.hasMore(']', start); ) …` reads all
   * items. Skips the closing bracket and returns false if it comes next.
   */
  hasMore(closing: string, start: number): boolean {
    const code = this.skipSpace()
    if (code === endOfText) this.fail(`${'([{'[')]}'.indexOf(closing)]} is never closed`, start)
    if (code !== closing.charCodeAt(0)) return true
    this.at++
    return false
  }

  /** Skips tags such as `#jepsen.history.Op`, which do not change the value that follows. */
  skipTags(): void {
    while (this.peek() === '#' && !this.startsWith('#{') && !this.startsWith('##')) this.token()
  }

  /** Throws a `FormatError` with the line and column of `offset`. */
  fail(message: string, offset: number = this.at): never {
    throw new FormatError(message, ...positionIn(this.#source, offset))
  }

  /** Returns false at the end of the source. */
  #readMore(): boolean {
    // Mostly only a line break is left. Without it, the next piece needs no copy.
    if (this.at === this.#forgotten + 1 && this.slice(this.#forgotten, this.at + 1) === '\n') this.forget()
    const text = extended(this.slice(this.#forgotten, Number.POSITIVE_INFINITY), this.#pieces)
    if (text === undefined) return false
    this.text = text
    this.base = this.#forgotten
    return true
  }

  protected slice(start: number, end: number): string {
    return this.text.slice(start - this.base, end - this.base)
  }

  protected enter(): void {
    if (++this.depth > maximumDepth) this.fail(`values are nested deeper than ${maximumDepth}`)
  }

  /** Skips everything before the next value or bracket. Returns the code of its first character. */
  protected skipSpace(): number {
    const text = this.text
    for (let at = this.at - this.base; at < text.length; at++) {
      const code = text.charCodeAt(at)
      if (code === comma || code === blank || code === newline) continue
      if (code < blank || code > 127 || code === semicolon || code === hash) break
      this.at = this.base + at
      return code
    }
    this.#skipDiscarded()
    return this.text.codePointAt(this.at - this.base) ?? endOfText
  }

  /** Skips white space, comments and discarded values: `#_ #_ a b` discards both a and b. */
  #skipDiscarded(): void {
    for (let discarded = 0; ; discarded--) {
      while (this.#skipBlanks() === hash && this.startsWith('#_')) {
        this.at += 2
        discarded++
      }
      if (discarded === 0) return
      this.ignore()
    }
  }

  /** Skips white space and comments. Returns the code of the next character. */
  #skipBlanks(): number {
    const { space } = this.notation
    do {
      space.lastIndex = this.at - this.base
      space.test(this.text)
      this.at = this.base + space.lastIndex
    } while (space.lastIndex === this.text.length && this.#readMore())
    return this.text.charCodeAt(this.at - this.base)
  }

  /** Skips a bracket, a string or a token. Returns true if that was only a tag, so that the value itself follows. */
  #skipPart(open: string[]): boolean {
    const char = this.peek()
    if (char === '') this.fail('the text ends where a value was expected')
    if (char === '"') {
      this.skipString()
      return false
    }
    if (!/[()[\]{}]/.test(char)) {
      const token = this.token()
      if (token === '^') this.ignore()
      return /^(?:\^|#(?!#))/.test(token)
    }
    if (char === open.at(-1)) open.pop()
    else open.push(closingOf[char] ?? this.fail(`${char} has no opening bracket`))
    this.at++
    return false
  }

  protected skipString(): void {
    const start = this.at
    do {
      let end = this.text.indexOf('"', start + 1 - this.base)
      while (this.#isEscaped(end)) end = this.text.indexOf('"', end + 1)
      this.at = this.base + end + 1
      if (end !== -1) return
    } while (this.#readMore())
    this.fail('a string is never closed', start)
  }

  #isEscaped(offset: number): boolean {
    let first = offset
    while (this.text[first - 1] === '\\') first--
    return (offset - first) % 2 === 1
  }

  /** Reads the characters up to white space, a bracket or a quote. */
  protected token(): string {
    const start = this.at
    const { token } = this.notation
    token.lastIndex = start - this.base
    token.test(this.text)
    this.at = this.base + token.lastIndex
    return this.slice(start, this.at)
  }

  protected startsWith(start: string): boolean {
    return this.notation.isEdn && this.text.startsWith(start, this.at - this.base)
  }
}
