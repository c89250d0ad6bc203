/**
 * JSON in which integers keep all their digits, as they do in Go and Java. `JSON.parse` rounds those above 2^53. The built-in
 * functions are several times faster than lossless-json, so they handle the values without such an integer.
 */
import { isInteger, parse, stringify } from 'lossless-json'

/** Like `JSON.parse`, but an integer that a number cannot hold exactly becomes a bigint. */
export function parseExact(text: string): unknown {
  if (!/\d{16}/.test(text)) return JSON.parse(text)
  return parse(text, null, {
    parseNumber: (digits) => (isInteger(digits) && !Number.isSafeInteger(Number(digits)) ? BigInt : Number)(digits),
    onDuplicateKey: ({ newValue }) => newValue,
  })
}

/** Like `JSON.stringify`, but writes a bigint as an integer. */
export function stringifyExact(value: unknown): string {
  try {
    return JSON.stringify(value ?? null) // Throws for a bigint.
  } catch {
    return stringify(value) ?? 'null'
  }
}

/** Returns a copy of a parsed value in which `convert` has replaced each number and bigint. */
export function withNumbers(value: unknown, convert: (number: number | bigint) => unknown): unknown {
  if (typeof value === 'number' || typeof value === 'bigint') return convert(value)
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((each) => withNumbers(each, convert))
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, withNumbers(each, convert)]))
}
