/**
 * Reads values of JSON, or of EDN (github.com/edn-format/edn), the notation of Jepsen's histories. Errors have a line and
 * a column, and a number that a double cannot represent is an error instead of being rounded.
 *
 * EDN becomes JSON: keywords are strings with their colon (`:a` is ":a"), tags are dropped, sets become sorted lists,
 * characters become strings, and a ratio becomes a string such as "1/3". Numbers are compared by value, so 1, 1N and 1.0
 * are equal.
 */
import type { Json } from '../../base/data/json.ts'
import type { KvValue } from '../../base/history/kv-operations.ts'
import { extended, FormatError, hasAt, piecesIn, positionIn, sharedSlice, type Text } from './text.ts'

const maximumDepth = 200
const endOfText = -1
const [newline, blank, hash, comma, zero, nine, semicolon] = [0x0a, 0x20, 0x23, 0x2c, 0x30, 0x39, 0x3b]
const [quote, colon, backslash, closingBracket, closingBrace] = [0x22, 0x3a, 0x5c, 0x5d, 0x7d]
const longCount = /[1-9]\d{17,19}(?=[ ,}])/y
/** How the two notations differ. */
const notations = {
  json: {
    isEdn: false,
    nil: 'null',
    space: /[\s,\ufeff]*/y,
    token: /[^\s,:()[\]{}"]+|:/y,
    number: /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?$/,
    /** Unlike EDN, JSON allows no control characters in a string. */
    // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what it looks for
    escaped: /[\\\u0000-\u001f]/,
  },
  edn: {
    isEdn: true,
    nil: 'nil',
    space: /(?:[\s,\ufeff]+|;[^\n]*)*/y,
    token: /\\[\s\S][^\s,()[\]{}";]*|[^\s,()[\]{}";]+/y,
    number: /^[+-]?(?:0|[1-9]\d*)(?:\.\d*)?(?:[eE][+-]?\d+)?[NM]?$/,
    escaped: /\\/,
  },
}
/** EDN has no such numbers, but Clojure reads them. */
const hexadecimal = /^([+-]?)(0[xX][\da-fA-F]+)N?$/
const ratio = /^[+-]?\d+\/0*[1-9]\d*$/
const closingOf: Readonly<Record<string, string>> = { '(': ')', '[': ']', '{': '}' }
const characters: Readonly<Record<string, string>> = {
  newline: '\n',
  space: ' ',
  tab: '\t',
  return: '\r',
  formfeed: '\f',
  backspace: '\b',
}

/** A value that has no counterpart in JSON, such as a number with too many digits. It is an error only if it is needed. */
export class Unreadable {
  readonly text: string
  readonly throw: () => never
  /** If its only flaws are whole numbers with too many digits: the value with these numbers as strings. */
  readonly withDigits: Json | undefined

  constructor(text: string, fail: () => never, withDigits?: Json) {
    this.withDigits = withDigits
    this.text = text
    this.throw = fail
  }
}

interface Name {
  readonly name: string
  /** Its text up to the value. */
  readonly written: string
  /** The first few names that came after it. */
  readonly following: Name[]
}

const maxFollowing = 4

export class ValueReader {
  readonly #source: Text
  readonly #pieces: Iterator<string>
  /** The part of the source that is in memory. It ends with a whole line, so no token is cut off. */
  #text = ''
  /** The offset of `#text` in the source. */
  #base = 0
  readonly #notation: (typeof notations)['edn']
  /** The text before this offset is no longer needed. */
  #forgotten = 0
  /** The nesting depth of the current value. */
  #depth = 0
  /** Why the current value has no counterpart in JSON. */
  #flaw: { readonly message: string; readonly at: number; isOnlyLong: boolean } | undefined
  /** The name of the last field. */
  #name: Name = { name: '', written: '', following: [] }
  readonly #names = new Map<string, Name>()
  #line = 1
  /** The offset of the line break that ends `#line`, or else of the end of the text that was searched for it. */
  #lineEnd = 0
  /** Offset of the next character. */
  at = 0

  constructor(text: Text, notation: keyof typeof notations) {
    this.#source = text
    this.#pieces = piecesIn(text)[Symbol.iterator]()
    this.#notation = notations[notation]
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
      const from = this.#lineEnd - this.#base
      if (this.#text.charCodeAt(from) === newline) this.#line++
      const end = this.#text.indexOf('\n', from + 1)
      this.#lineEnd = this.#base + (end === -1 ? Math.max(this.#text.length, from + 1) : end)
    }
    return this.#line
  }

  /**
   * Fast path for most values: null, a string without escape sequences, or a whole number of up to 53 bits. Returns
   * `undefined` if anything else is at the position.
   */
  simpleValue(): string | number | null | undefined {
    const text = this.#text
    const start = this.at - this.#base
    const first = text.charCodeAt(start)
    let end = start + 1
    if (first === quote) {
      let code = text.charCodeAt(end)
      if (code === colon) return undefined
      for (; code !== quote; code = text.charCodeAt(++end)) if (!(code >= blank) || code === backslash) return undefined
      this.at = this.#base + end + 1
      return sharedSlice(text, start + 1, end)
    }
    let value: number | null = null
    if (first >= zero && first <= nine) {
      let count = first - zero
      for (let code = text.charCodeAt(end); code >= zero && code <= nine; code = text.charCodeAt(++end))
        count = 10 * count + (code - zero)
      if (first === zero ? end - start > 1 : count > Number.MAX_SAFE_INTEGER) return undefined
      value = count
    } else if (hasAt(text, start, this.#notation.nil)) end = start + this.#notation.nil.length
    else return undefined
    const next = text.charCodeAt(end)
    if (next !== comma && next !== closingBrace && next !== closingBracket && next !== blank) return undefined
    this.at = this.#base + end
    return value
  }

  /** Reads a whole number of about 64 bits, such as nanoseconds since 1970; `undefined` if there is none. */
  longValue(): bigint | undefined {
    const start = this.at - this.#base
    if (this.#text.charCodeAt(start) > nine) return undefined
    longCount.lastIndex = start
    if (!longCount.test(this.#text)) return undefined
    this.at = this.#base + longCount.lastIndex
    return BigInt(this.#text.slice(start, longCount.lastIndex))
  }

  get isAtEnd(): boolean {
    return this.peek() === ''
  }

  /** The next character that is not white space; '' at the end. */
  peek(): string {
    this.#skipSpace()
    return this.#text[this.at - this.#base] ?? ''
  }

  /** The next characters. The position stays the same. */
  next(length: number): string {
    while (this.at + length > this.#base + this.#text.length && this.#readMore());
    return this.#slice(this.at, this.at + length)
  }

  /** Returns the text up to the end of the line. The position stays the same. */
  restOfLine(): string {
    const end = this.#text.indexOf('\n', this.at - this.#base)
    return this.#text.slice(this.at - this.#base, end === -1 ? this.#text.length : end)
  }

  /** Reads one value. Throws a `FormatError` if it is damaged or has no counterpart in JSON. */
  value(): Json {
    const value = this.valueOrUnreadable()
    return value instanceof Unreadable ? value.throw() : value
  }

  /** Reads one value. Throws a `FormatError` only if it is damaged. */
  valueOrUnreadable(): Json | Unreadable {
    this.#skipSpace()
    const start = this.at
    const value = this.#value()
    if (this.#flaw === undefined) return value
    const { message, at, isOnlyLong } = this.#flaw
    this.#flaw = undefined
    return new Unreadable(this.#slice(start, this.at), () => this.fail(message, at), isOnlyLong ? value : undefined)
  }

  /** Skips one value without checking it, and returns its text. */
  ignore(): string {
    this.#skipSpace()
    const start = this.at
    const open: string[] = []
    // Values that EDN discards inside this one are skipped by a nested call.
    this.#enter()
    while (this.#skipPart(open) || open.length > 0);
    this.#depth--
    return this.#slice(start, this.at)
  }

  /**
   * Begins a list or map, or continues it: `for (const start = reader.at++; reader.hasMore(']', start); ) …` reads all
   * items. Skips the closing bracket and returns false if it comes next.
   */
  hasMore(closing: string, start: number): boolean {
    const code = this.#skipSpace()
    if (code === endOfText) this.fail(`${'([{'[')]}'.indexOf(closing)]} is never closed`, start)
    if (code !== closing.charCodeAt(0)) return true
    this.at++
    return false
  }

  /** Reads the name of a field in an object or map. */
  name(start: number): string {
    this.#name = this.#usualName() ?? this.#readName()
    if (this.#skipSpace() === closingBrace) this.fail('a map has a key without a value', start)
    return this.#name.name
  }

  /** Fast path: in most records, the names follow each other as in an earlier one. */
  #usualName(): Name | undefined {
    const { following } = this.#name
    for (let place = 0; place < following.length; place++) {
      const usual = following[place]
      if (usual === undefined || !hasAt(this.#text, this.at - this.#base, usual.written)) continue
      this.at += usual.written.length
      return usual
    }
    return undefined
  }

  #readName(): Name {
    const { following } = this.#name
    const { isEdn } = this.#notation
    if (!isEdn && this.peek() !== '"') this.fail('a name in quotes was expected here')
    const { at } = this
    const key = this.#value()
    const name = typeof key === 'string' ? key : JSON.stringify(key)
    // In EDN, only a blank shows that this is not the beginning of a longer name.
    const isClosed = isEdn ? this.#text[this.at - this.#base] === ' ' : this.peek() === ':'
    if (isClosed) this.at++
    const written = sharedSlice(this.#text, at - this.#base, this.at - this.#base)
    const found = this.#names.get(written) ?? { name, written, following: [] }
    this.#names.set(written, found)
    if (isClosed && this.#flaw === undefined && following.length < maxFollowing) following.push(found)
    return found
  }

  /** Skips tags such as `#jepsen.history.Op`, which do not change the value that follows. */
  skipTags(): void {
    while (this.peek() === '#' && !this.#startsWith('#{') && !this.#startsWith('##')) this.#token()
  }

  /** Throws a `FormatError` with the line and column of `offset`. */
  fail(message: string, offset: number = this.at): never {
    throw new FormatError(message, ...positionIn(this.#source, offset))
  }

  /** Returns false at the end of the source. */
  #readMore(): boolean {
    // Mostly only a line break is left. Without it, the next piece needs no copy.
    if (this.at === this.#forgotten + 1 && this.#slice(this.#forgotten, this.at + 1) === '\n') this.forget()
    const text = extended(this.#slice(this.#forgotten, Number.POSITIVE_INFINITY), this.#pieces)
    if (text === undefined) return false
    this.#text = text
    this.#base = this.#forgotten
    return true
  }

  #slice(start: number, end: number): string {
    return this.#text.slice(start - this.#base, end - this.#base)
  }

  /** Notes why the current value has no counterpart in JSON. Returns its text. */
  #refuse(message: string, at: number, text = this.#slice(at, this.at)): string {
    const [, digits] = /^\+?(-?[1-9]\d{15,})N?$/.exec(text) ?? []
    this.#flaw ??= { message, at, isOnlyLong: true }
    if (digits === undefined) this.#flaw.isOnlyLong = false
    return digits ?? text
  }

  #enter(): void {
    if (++this.#depth > maximumDepth) this.fail(`values are nested deeper than ${maximumDepth}`)
  }

  /** Skips everything before the next value or bracket. Returns the code of its first character. */
  #skipSpace(): number {
    const text = this.#text
    for (let at = this.at - this.#base; at < text.length; at++) {
      const code = text.charCodeAt(at)
      if (code === comma || code === blank || code === newline) continue
      if (code < blank || code > 127 || code === semicolon || code === hash) break
      this.at = this.#base + at
      return code
    }
    this.#skipDiscarded()
    return this.#text.codePointAt(this.at - this.#base) ?? endOfText
  }

  /** Skips white space, comments and discarded values: `#_ #_ a b` discards both a and b. */
  #skipDiscarded(): void {
    for (let discarded = 0; ; discarded--) {
      while (this.#skipBlanks() === hash && this.#startsWith('#_')) {
        this.at += 2
        discarded++
      }
      if (discarded === 0) return
      this.ignore()
    }
  }

  /** Skips white space and comments. Returns the code of the next character. */
  #skipBlanks(): number {
    const { space } = this.#notation
    do {
      space.lastIndex = this.at - this.#base
      space.test(this.#text)
      this.at = this.#base + space.lastIndex
    } while (space.lastIndex === this.#text.length && this.#readMore())
    return this.#text.charCodeAt(this.at - this.#base)
  }

  #value(): Json {
    this.#enter()
    this.#skipSpace()
    const simple = this.simpleValue()
    const value = simple === undefined ? this.#valueAt(this.peek()) : simple
    this.#depth--
    return value
  }

  #valueAt(char: string): Json {
    switch (char) {
      case '(':
      case '[':
        return this.#items(closingOf[char])
      case '{':
        return this.#map()
      case '"':
        return this.#string()
      case ')':
      case ']':
      case '}':
        return this.fail(`${char} has no opening bracket`)
      case '':
        return this.fail('the text ends where a value was expected')
      case '\\':
      case '^':
      case '#':
        return this.#notation.isEdn ? this.#marked(char) : this.#word()
      case ':':
        return this.#notation.isEdn ? this.#keyword() : this.#word()
      default:
        return this.#word()
    }
  }

  #items(closing = '}'): readonly Json[] {
    const items: Json[] = []
    for (const start = this.at++; this.hasMore(closing, start); ) items.push(this.#value())
    return items.slice() // A list that has grown has room for at least 17 items.
  }

  #map(): Json {
    let fields: Record<string, Json> = {}
    for (const start = this.at++; this.hasMore('}', start); ) {
      const { at } = this
      const name = this.name(start)
      if (Object.hasOwn(fields, name))
        this.#refuse(`${this.#notation.isEdn ? name : JSON.stringify(name)} appears twice`, at)
      // An assignment to __proto__ would not create a field.
      if (name === '__proto__') fields = { ...fields, [name]: this.#value() }
      else fields[name] = this.#value()
    }
    return fields
  }

  /** Reads a value of EDN that begins with one of the characters `\\`, `^` and `#`. */
  #marked(char: string): Json {
    if (char === '\\') return this.#character()
    if (char === '^') {
      // Metadata does not change the value that follows.
      this.at++
      this.ignore()
      return this.#value()
    }
    if (this.#startsWith('##')) return this.#token()
    if (this.#startsWith('#{')) return this.#set()
    this.skipTags()
    return this.#value()
  }

  #set(): Json {
    const start = this.at++
    const items = this.#items()
    const texts = new Map(items.map((item) => [JSON.stringify(item), item]))
    if (texts.size < items.length) this.#refuse('a set has a value twice', start)
    return [...texts].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, item]) => item)
  }

  #string(): string {
    const start = this.at
    this.#skipString()
    const literal = this.#slice(start, this.at)
    const plain = this.#notation.escaped.test(literal) ? this.#unescaped(literal, start) : literal.slice(1, -1)
    // In EDN, a string that begins with a colon keeps its quotes: without them it would equal a keyword. A string that
    // begins with a quote also keeps them: without them it could equal such a string.
    return this.#notation.isEdn && /^[:"]/.test(plain) ? JSON.stringify(plain) : plain
  }

  #unescaped(literal: string, start: number): string {
    const text = literal.replaceAll('\n', '\\n').replaceAll('\r', '\\r').replaceAll('\t', '\\t')
    try {
      return String(JSON.parse(this.#notation.isEdn ? text : literal))
    } catch {
      return this.#refuse('a string has a control character or an unknown escape sequence', start)
    }
  }

  #character(): string {
    const start = this.at
    const name = this.#token().slice(1)
    if (name === '') this.fail('a character is missing', start)
    if (name.length === 1) return name
    if (/^u[0-9a-fA-F]{4}$/.test(name)) return String.fromCharCode(Number.parseInt(name.slice(1), 16))
    return characters[name] ?? this.#refuse(`\\${name} is not a character`, start)
  }

  #keyword(): string {
    const token = this.#token()
    return sharedSlice(token, 0, token.length)
  }

  /** Reads a number, a symbol or a constant. */
  #word(): Json {
    const start = this.at
    const word = this.#token()
    const { isEdn, nil, number } = this.#notation
    if (word === nil) return null
    if (word === 'true' || word === 'false') return word === 'true'
    if (number.test(word)) {
      // A decimal such as 1.0000000000000001M has any number of digits. Its text differs from all numbers.
      const other = () => this.#refuse(`${word} cannot be represented exactly as a double`, start)
      return exactNumber(word.replace(/[NM]$/, '')) ?? (word.endsWith('M') ? word : other())
    }
    if (!isEdn) return this.#refuse('a JSON value was expected here', start)
    const [, sign, hex] = hexadecimal.exec(word) ?? []
    if (hex !== undefined) {
      const digits = String(sign === '-' ? -BigInt(hex) : BigInt(hex))
      return exactNumber(digits) ?? this.#refuse(`${word} cannot be represented exactly as a double`, start, digits)
    }
    if (word === '...') return this.#refuse('Clojure has shortened this value; print it without *print-length*', start)
    return /^[+-]?\d/.test(word) && !ratio.test(word) ? this.#refuse(`${word} is not a number`, start) : word
  }

  /** Skips a bracket, a string or a token. Returns true if that was only a tag, so that the value itself follows. */
  #skipPart(open: string[]): boolean {
    const char = this.peek()
    if (char === '') this.fail('the text ends where a value was expected')
    if (char === '"') {
      this.#skipString()
      return false
    }
    if (!/[()[\]{}]/.test(char)) {
      const token = this.#token()
      if (token === '^') this.ignore()
      return /^(?:\^|#(?!#))/.test(token)
    }
    if (char === open.at(-1)) open.pop()
    else open.push(closingOf[char] ?? this.fail(`${char} has no opening bracket`))
    this.at++
    return false
  }

  #skipString(): void {
    const start = this.at
    do {
      let end = this.#text.indexOf('"', start + 1 - this.#base)
      while (this.#isEscaped(end)) end = this.#text.indexOf('"', end + 1)
      this.at = this.#base + end + 1
      if (end !== -1) return
    } while (this.#readMore())
    this.fail('a string is never closed', start)
  }

  #isEscaped(offset: number): boolean {
    let first = offset
    while (this.#text[first - 1] === '\\') first--
    return (offset - first) % 2 === 1
  }

  /** Reads the characters up to white space, a bracket or a quote. */
  #token(): string {
    const start = this.at
    const { token } = this.#notation
    token.lastIndex = start - this.#base
    token.test(this.#text)
    this.at = this.#base + token.lastIndex
    return this.#slice(start, this.at)
  }

  #startsWith(start: string): boolean {
    return this.#notation.isEdn && this.#text.startsWith(start, this.at - this.#base)
  }
}

/**
 * Returns `undefined` if a double cannot represent the number. If two different values became equal, a wrong read would
 * look correct.
 */
function exactNumber(token: string): number | undefined {
  const value = Number(token)
  if (String(value) === token && !Number.isInteger(value)) return value
  const digits = digitsOf(token)
  // The number is so small that a double rounds it to zero.
  if (!Number.isFinite(value) || (value === 0 && digits !== '')) return undefined
  // Numbers with up to 15 significant digits are all different doubles, and every double can be written with 17.
  if (digits.length <= 15) return value
  return digits.length <= 17 && digitsOf(value.toPrecision(digits.length)) === digits ? value : undefined
}

function digitsOf(number: string): string {
  return number.replace(/[eE].*|[^\d]/g, '').replace(/^0+/, '')
}

/**
 * Reads a JSON value that was typed on the command line, such as the initial value of all keys. Throws a `FormatError`
 * for invalid JSON, a list, an object, or a number that a double cannot represent.
 */
export function readScalar(text: string): KvValue {
  const reader = new ValueReader(text, 'json')
  const value = reader.value()
  const isScalar = value === null || typeof value !== 'object'
  if (!isScalar || !reader.isAtEnd)
    return reader.fail('null, a number, a string in quotes, true or false was expected', 0)
  return value
}
