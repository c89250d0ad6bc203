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
import { extended, FormatError, piecesIn, positionIn, sharedStrings, type Text } from './text.ts'

const maximumDepth = 200
const [newline, blank, hash, comma, zero, nine, semicolon] = [0x0a, 0x20, 0x23, 0x2c, 0x30, 0x39, 0x3b]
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
  #name = ''
  /** The name that followed each name, and its text up to the value. */
  readonly #following = new Map<string, { readonly name: string; readonly written: string }>()
  readonly #shared = sharedStrings()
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
    this.#forgotten = this.at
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
    const char = this.peek()
    if (char === '')
      this.fail(`${Object.keys(closingOf).find((each) => closingOf[each] === closing)} is never closed`, start)
    if (char !== closing) return true
    this.at++
    return false
  }

  /** Reads the name of a field in an object or map. */
  name(start: number): string {
    // Fast path: in most records, the same name follows as in the record before.
    const usual = this.#following.get(this.#name)
    if (usual !== undefined && this.#text.startsWith(usual.written, this.at - this.#base)) {
      this.at += usual.written.length
      this.#name = usual.name
    } else this.#readName()
    if (this.peek() === '}') this.fail('a map has a key without a value', start)
    return this.#name
  }

  #readName(): void {
    const { isEdn } = this.#notation
    if (!isEdn && this.peek() !== '"') this.fail('a name in quotes was expected here')
    const { at } = this
    const key = this.#value()
    const name = typeof key === 'string' ? key : JSON.stringify(key)
    // In EDN, only a blank shows that this is not the beginning of a longer name.
    if (isEdn ? this.#text[this.at - this.#base] === ' ' : this.peek() === ':') {
      this.at++
      if (this.#flaw === undefined) this.#following.set(this.#name, { name, written: this.#slice(at, this.at) })
    }
    this.#name = name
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

  /** Skips white space, comments and discarded values: `#_ #_ a b` discards both a and b. */
  #skipSpace(): void {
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
    let code = this.#text.charCodeAt(this.at - this.#base)
    while (code === blank || code === comma || code === newline) code = this.#text.charCodeAt(++this.at - this.#base)
    // Fast path: most values begin here, and the regular expression is slower than this test.
    if (code > blank && code < 128 && code !== semicolon) return code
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
    const value = this.#valueAt(this.peek())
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
        return this.#notation.isEdn ? this.#shared(this.#token()) : this.#word()
      default:
        return this.#word()
    }
  }

  #items(closing = '}'): readonly Json[] {
    const items: Json[] = []
    for (const start = this.at++; this.hasMore(closing, start); ) items.push(this.#count() ?? this.#value())
    return items.slice() // A list that has grown has room for at least 17 items.
  }

  #map(): Json {
    const fields = new Map<string, Json>()
    for (const start = this.at++; this.hasMore('}', start); ) {
      const { at } = this
      const name = this.name(start)
      if (fields.has(name)) this.#refuse(`${this.#notation.isEdn ? name : JSON.stringify(name)} appears twice`, at)
      fields.set(name, this.#value())
    }
    // `fromEntries` is safe even if a field is called __proto__.
    return Object.fromEntries(fields)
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
    return this.#notation.isEdn && /^[:"]/.test(plain) ? JSON.stringify(plain) : this.#shared(plain)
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

  /** Fast path for most numbers: whole ones of up to 15 digits before a blank, a comma or a closing bracket. */
  #count(): number | undefined {
    const { at } = this
    const first = this.#text.charCodeAt(at - this.#base)
    let count = 0
    let code = first
    for (; code >= zero && code <= nine; code = this.#text.charCodeAt(++this.at - this.#base))
      count = 10 * count + code - zero
    const digits = this.at - at
    const isCount = digits > 0 && digits <= (first === zero ? 1 : 15)
    if (isCount && (code === blank || code === comma || /[\])}]/.test(this.#text[this.at - this.#base] ?? '')))
      return count
    this.at = at
    return undefined
  }

  /** Reads a number, a symbol or a constant. */
  #word(): Json {
    const count = this.#count()
    if (count !== undefined) return count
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
