/**
 * JSON in which integers keep all their digits, as they do in Go and Java. `JSON.parse` rounds those above 2^53, and before
 * Node.js 21 its reviver cannot see their digits. So they pass through it as marked strings, and become bigints.
 */
import { randomUUID } from 'node:crypto'

/** No message of a node contains it. */
const mark = randomUUID()
/** Matches each string and each number, so that digits inside a string or a fraction are never taken for an integer. */
const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g
const marked = new RegExp(`"${mark}(-?\\d+)"`, 'g')

/** Like `JSON.parse`, but an integer that a number cannot hold exactly becomes a bigint. */
export function parseExact(text: string): unknown {
  const plain: unknown = JSON.parse(text) // Also refuses a number in the place of a field's name.
  if (!/\d{16}/.test(text)) return plain
  const isLarge = (token: string): boolean => /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token))
  return JSON.parse(
    text.replace(tokens, (token) => (isLarge(token) ? `"${mark}${token}"` : token)),
    (_name, value) => (typeof value === 'string' && value.startsWith(mark) ? BigInt(value.slice(mark.length)) : value),
  )
}

/** Like `JSON.stringify`, but writes a bigint as an integer. */
export function stringifyExact(value: unknown): string {
  try {
    return JSON.stringify(value ?? null) // Several times faster without a replacer, but throws for a bigint.
  } catch {
    const text = JSON.stringify(value, (_name, part) => (typeof part === 'bigint' ? `${mark}${part}` : part))
    return text.replace(marked, '$1')
  }
}

/** Returns a copy of a parsed value in which `convert` has replaced each number and bigint. */
export function withNumbers(value: unknown, convert: (number: number | bigint) => unknown): unknown {
  if (typeof value === 'number' || typeof value === 'bigint') return convert(value)
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((each) => withNumbers(each, convert))
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, withNumbers(each, convert)]))
}
