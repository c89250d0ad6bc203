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
import { exactNumber } from './exact-number.ts'
import { Scanner } from './scanner.ts'
import { hasAt, sharedSlice } from './text.ts'

const [blank, quote, comma, point, zero, nine] = [0x20, 0x22, 0x2c, 0x2e, 0x30, 0x39]
const [colon, backslash, letterF, letterT] = [0x3a, 0x5c, 0x66, 0x74]
const [openingBracket, closingBracket, openingBrace, closingBrace] = [0x5b, 0x5d, 0x7b, 0x7d]
const fraction = /\.\d+/y
const longCount = /[1-9]\d{16,19}(?=[ ,}])/y
/** EDN has no such numbers, but Clojure reads them. */
const hexadecimal = /^([+-]?)(0[xX][\da-fA-F]+)N?$/
const ratio = /^[+-]?\d+\/0*[1-9]\d*$/
const characters: Readonly<Record<string, string>> = {
  newline: '\n',
  space: ' ',
  tab: '\t',
  return: '\r',
  formfeed: '\f',
  backspace: '\b',
}

/** A value that has no counterpart in JSON, such as a decimal with too many digits. It is an error only if it is needed. */
export class Unreadable {
  readonly text: string
  readonly throw: () => never

  constructor(text: string, fail: () => never) {
    this.text = text
    this.throw = fail
  }
}

/** A value as it was recorded. An integer beyond 53 bits is a bigint. */
export type Cell = KvValue | bigint | Unreadable | readonly Cell[] | Cells
export type Cells = { readonly [name: string]: Cell }

export function isCells(cell: Cell | undefined): cell is Cells {
  return typeof cell === 'object' && cell !== null && !Array.isArray(cell) && !(cell instanceof Unreadable)
}

interface Name {
  readonly name: string
  /** The characters of its text, up to the value. Numbers are faster to compare than the characters of a string. */
  readonly codes: readonly number[]
  /** The first few names that came after it. */
  readonly following: Name[]
}

const maxFollowing = 4

export class ValueReader extends Scanner {
  /** Whether a value without a counterpart in JSON is an error at once. */
  #needsJson = false
  /** The name of the last field. */
  #name: Name = { name: '', codes: [], following: [] }
  readonly #names = new Map<string, Name>()

  /**
   * Fast path for most values: null, a flag, a string without escape sequences, or a plain number of up to 53 bits.
   * `first` is the character at the position. Returns `undefined` if anything else is there.
   */
  #simpleValue(first: number): string | number | boolean | null | undefined {
    const text = this.text
    const start = this.at - this.base
    let end = start + 1
    if (first === quote) {
      let code = text.charCodeAt(end)
      if (code === colon) return undefined
      for (; code !== quote; code = text.charCodeAt(++end)) if (!(code >= blank) || code === backslash) return undefined
      this.at = this.base + end + 1
      return sharedSlice(text, start + 1, end)
    }
    let value: number | boolean | null | undefined
    if (first >= zero && first <= nine) {
      let count = first - zero
      for (let code = text.charCodeAt(end); code >= zero && code <= nine; code = text.charCodeAt(++end))
        count = 10 * count + (code - zero)
      if (first === zero ? end - start > 1 : count > Number.MAX_SAFE_INTEGER) return undefined
      value = count
      if (text.charCodeAt(end) === point) {
        fraction.lastIndex = end
        if (!fraction.test(text)) return undefined
        end = fraction.lastIndex
        value = exactNumber(text.slice(start, end))
        if (value === undefined) return undefined
      }
    } else {
      value = first === letterT ? true : first === letterF ? false : null
      const word = value === null ? this.notation.nil : value ? 'true' : 'false'
      if (!hasAt(text, start, word)) return undefined
      end = start + word.length
    }
    const next = text.charCodeAt(end)
    if (next !== comma && next !== closingBrace && next !== closingBracket && next !== blank) return undefined
    this.at = this.base + end
    return value
  }

  /** Fast path for an integer of about 64 bits, such as nanoseconds since 1970; `undefined` if there is none. */
  #longValue(): bigint | undefined {
    if (this.#needsJson) return undefined
    const start = this.at - this.base
    if (this.text.charCodeAt(start) > nine) return undefined
    longCount.lastIndex = start
    if (!longCount.test(this.text)) return undefined
    this.at = this.base + longCount.lastIndex
    return BigInt(this.text.slice(start, longCount.lastIndex))
  }

  /** Reads one value. Throws a `FormatError` if it is damaged or has no counterpart in JSON. */
  value(): Json {
    this.#needsJson = true
    const value = this.cell()
    this.#needsJson = false
    return value as Json
  }

  /** Reads one value. Throws a `FormatError` only if it is damaged. */
  cell(): Cell {
    const first = this.skipSpace()
    const simple = first === openingBrace || first === openingBracket ? undefined : this.#simpleValue(first)
    if (simple !== undefined) return simple
    this.enter()
    const value =
      first === openingBrace
        ? this.#map()
        : first === openingBracket
          ? this.#items(']')
          : (this.#longValue() ?? this.#valueAt(this.peek()))
    this.depth--
    return value
  }

  /** Reads the name of a field in an object or map. */
  name(start: number): string {
    this.#name = this.#usualName() ?? this.#readName()
    if (this.skipSpace() === closingBrace) this.fail('a map has a key without a value', start)
    return this.#name.name
  }

  /** Fast path: in most records, the names follow each other as in an earlier one. */
  #usualName(): Name | undefined {
    const { following } = this.#name
    const { text } = this
    const start = this.at - this.base
    for (let place = 0; place < following.length; place++) {
      const usual = following[place] as Name
      const { codes } = usual
      if (start + codes.length > text.length) continue
      let same = 0
      while (same < codes.length && text.charCodeAt(start + same) === codes[same]) same++
      if (same < codes.length) continue
      this.at += same
      return usual
    }
    return undefined
  }

  #readName(): Name {
    const { following } = this.#name
    const { isEdn } = this.notation
    if (!isEdn && this.peek() !== '"') this.fail('a name in quotes was expected here')
    const { at } = this
    const key = this.cell()
    const name = typeof key === 'string' ? key : typeof key === 'bigint' ? String(key) : textOf(key)
    // In EDN, only a blank shows that this is not the beginning of a longer name.
    const isClosed = isEdn ? this.text[this.at - this.base] === ' ' : this.peek() === ':'
    if (isClosed) this.at++
    const written = sharedSlice(this.text, at - this.base, this.at - this.base)
    const found = this.#names.get(written) ?? {
      name,
      codes: written.split('').map((char) => char.charCodeAt(0)),
      following: [],
    }
    this.#names.set(written, found)
    if (isClosed && following.length < maxFollowing) following.push(found)
    return found
  }

  #refuse(message: string, at: number): Unreadable {
    const fail = () => this.fail(message, at)
    return this.#needsJson ? fail() : new Unreadable(this.slice(at, this.at), fail)
  }

  /** Returns `undefined` for a decimal with too many digits. */
  #number(text: string): number | bigint | undefined {
    const isLong = !this.#needsJson && /^[+-]?\d+$/.test(text) && !Number.isSafeInteger(Number(text))
    return isLong ? BigInt(text) : exactNumber(text)
  }

  #valueAt(char: string): Cell {
    switch (char) {
      case '(':
        return this.#items(')')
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
        return this.notation.isEdn ? this.#marked(char) : this.#word()
      case ':':
        return this.notation.isEdn ? this.#keyword() : this.#word()
      default:
        return this.#word()
    }
  }

  #items(closing = '}'): readonly Cell[] {
    const items: Cell[] = []
    for (const start = this.at++; this.hasMore(closing, start);) items.push(this.cell())
    return items.slice() // A list that has grown has room for at least 17 items.
  }

  #map(): Cell {
    let fields: Record<string, Cell> = {}
    let repeated: Unreadable | undefined
    for (const start = this.at++; this.hasMore('}', start);) {
      const { at } = this
      const name = this.name(start)
      if (Object.hasOwn(fields, name))
        repeated = this.#refuse(`${this.notation.isEdn ? name : JSON.stringify(name)} appears twice`, at)
      // An assignment to __proto__ would not create a field.
      if (name === '__proto__') fields = { ...fields, [name]: this.cell() }
      else fields[name] = this.cell()
    }
    return repeated ?? fields
  }

  /** Reads a value of EDN that begins with one of the characters `\\`, `^` and `#`. */
  #marked(char: string): Cell {
    if (char === '\\') return this.#character()
    if (char === '^') {
      // Metadata does not change the value that follows.
      this.at++
      this.ignore()
      return this.cell()
    }
    if (this.startsWith('##')) return this.token()
    if (this.startsWith('#{')) return this.#set()
    this.skipTags()
    return this.cell()
  }

  #set(): Cell {
    const start = this.at++
    const items = this.#items()
    const texts = new Map(items.map((item) => [textOf(item), item]))
    if (texts.size < items.length) return this.#refuse('a set has a value twice', start)
    return [...texts].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, item]) => item)
  }

  #string(): Cell {
    const start = this.at
    this.skipString()
    const literal = this.slice(start, this.at)
    const plain = this.notation.escaped.test(literal) ? this.#unescaped(literal, start) : literal.slice(1, -1)
    // In EDN, a string that begins with a colon keeps its quotes: without them it would equal a keyword. A string that
    // begins with a quote also keeps them: without them it could equal such a string.
    return this.notation.isEdn && typeof plain === 'string' && /^[:"]/.test(plain) ? JSON.stringify(plain) : plain
  }

  #unescaped(literal: string, start: number): string | Unreadable {
    const text = literal.replaceAll('\n', '\\n').replaceAll('\r', '\\r').replaceAll('\t', '\\t')
    try {
      return String(JSON.parse(this.notation.isEdn ? text : literal))
    } catch {
      return this.#refuse('a string has a control character or an unknown escape sequence', start)
    }
  }

  #character(): Cell {
    const start = this.at
    const name = this.token().slice(1)
    if (name === '') this.fail('a character is missing', start)
    if (name.length === 1) return name
    if (/^u[0-9a-fA-F]{4}$/.test(name)) return String.fromCharCode(Number.parseInt(name.slice(1), 16))
    return characters[name] ?? this.#refuse(`\\${name} is not a character`, start)
  }

  #keyword(): string {
    const token = this.token()
    return sharedSlice(token, 0, token.length)
  }

  /** Reads a number, a symbol or a constant. */
  #word(): Cell {
    const start = this.at
    const word = this.token()
    const { isEdn, nil, number } = this.notation
    if (word === nil) return null
    if (word === 'true' || word === 'false') return word === 'true'
    if (number.test(word)) {
      // A decimal such as 1.0000000000000001M has any number of digits. Its text differs from all numbers.
      const other = () => this.#refuse(`${word} cannot be represented exactly as a double`, start)
      return this.#number(word.replace(/[NM]$/, '')) ?? (word.endsWith('M') ? word : other())
    }
    if (!isEdn) return this.#refuse('a JSON value was expected here', start)
    const [, sign, hex] = hexadecimal.exec(word) ?? []
    if (hex !== undefined) {
      const digits = String(sign === '-' ? -BigInt(hex) : BigInt(hex))
      return this.#number(digits) ?? this.#refuse(`${word} cannot be represented exactly as a double`, start)
    }
    if (word === '...') return this.#refuse('Clojure has shortened this value; print it without *print-length*', start)
    return /^[+-]?\d/.test(word) && !ratio.test(word) ? this.#refuse(`${word} is not a number`, start) : word
  }
}

/** One text for equal values: JSON, with the fields of each object in one order. */
export function textOf(value: Cell): string {
  return JSON.stringify(value, (_, each: Cell) => {
    if (typeof each === 'bigint') return String(each)
    if (each instanceof Unreadable) return each.text
    return isCells(each) ? Object.fromEntries(Object.entries(each).sort(([a], [b]) => (a < b ? -1 : 1))) : each
  })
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
