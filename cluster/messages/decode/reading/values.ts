/** Converts what decoders return into values that `JSON.parse` could return. */
import { isUtf8 } from 'node:buffer'
import { Undecodable } from './input.ts'

export function plainValue(value: unknown, depth = 0): unknown {
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : String(value)
  if (typeof value === 'number') return Number.isFinite(value) ? value : String(value)
  if (typeof value === 'string' || typeof value === 'boolean') return value
  if (typeof value !== 'object' || value === null) return null
  if (depth > 100) throw new Error('the body contains a cycle')
  if (value instanceof Uint8Array) return stringOf(Buffer.from(value.buffer, value.byteOffset, value.length))
  if (value instanceof Date) return value.toJSON()
  if (Array.isArray(value) || value instanceof Set) return [...value].map((item) => plainValue(item, depth + 1))
  const fields = value instanceof Map ? [...value] : Object.entries(value)
  return Object.fromEntries(
    fields.filter(([, item]) => item !== undefined).map(([name, item]) => [name, plainValue(item, depth + 1)]),
  )
}

/** Printable bytes become text, and others Base64. Secrets are recognized in both. */
export function stringOf(bytes: Buffer): string {
  return textOf(bytes) ?? bytes.toString('base64')
}

/** The name of a field for the key of a map. Keys within keys double their escapes, so the length is limited. */
export function keyOf(key: unknown): string {
  if (typeof key === 'string') return key
  const json = JSON.stringify(key)
  if (json.length > 1000) throw new Undecodable('the key of a map is too long', 'too-large')
  return json
}

/** Undefined if the bytes are not printable text. */
export function textOf(bytes: Buffer): string | undefined {
  if (!isUtf8(bytes)) return undefined
  const text = bytes.toString()
  return /[^\t\n\r -\uffff]/.test(text) ? undefined : text
}

/** Undefined if the string is not JSON. An integer that a number cannot hold exactly becomes a string. */
export function parsedJson(text: string): unknown {
  try {
    return /[:,[] ?-?\d{16}/.test(text) ? JSON.parse(text, keepingDigits) : JSON.parse(text)
  } catch {
    return undefined
  }
}

function keepingDigits(_name: string, value: unknown, context?: { source?: string }): unknown {
  const isRounded = typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d+$/.test(context?.source ?? '')
  return isRounded ? context?.source : value
}
