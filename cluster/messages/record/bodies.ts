/** The form in which the body of a message is kept: short, and without secrets. */
import { isObject } from '../../base/schema.ts'
import { isSecretName, masked } from '../../base/secrets.ts'

const charactersAtMost = 2_000

/** The body as JSON. In a long one, long lists and strings are cut, with a remark that says how much is missing. */
export function shortJson(body: unknown, whole = wholeJson(body)): { json: string | undefined; isAbridged: boolean } {
  if (body === undefined) return { json: undefined, isAbridged: false }
  if (whole !== undefined && whole.length <= charactersAtMost) return { json: whole, isAbridged: false }
  for (const limits of [
    { items: 6, fields: 40, characters: 120, depth: 8 },
    { items: 2, fields: 20, characters: 40, depth: 4 },
    { items: 2, fields: 20, characters: 20, depth: 1 },
  ]) {
    const json = JSON.stringify(abridged(body, limits))
    if (json.length <= charactersAtMost) return { json, isAbridged: true }
  }
  return { json: '"…"', isAbridged: true }
}

/** Undefined if the body is nested too deeply. */
export function wholeJson(body: unknown): string | undefined {
  try {
    return JSON.stringify(body)
  } catch {
    return undefined
  }
}

interface Limits {
  readonly items: number
  readonly fields: number
  readonly characters: number
  readonly depth: number
}

function abridged(value: unknown, limits: Limits): unknown {
  if (typeof value === 'string') return cut(value, limits.characters)
  if (typeof value !== 'object' || value === null) return value
  if (limits.depth === 0) return '…'
  const inner = (item: unknown): unknown => abridged(item, { ...limits, depth: limits.depth - 1 })
  if (Array.isArray(value)) {
    const missing = value.length - limits.items
    if (missing <= 0) return value.map(inner)
    return [...value.slice(0, limits.items - 1).map(inner), `… ${missing} more items`, inner(value.at(-1))]
  }
  const fields = Object.entries(value)
  const kept = Object.fromEntries(fields.slice(0, limits.fields).map(([name, item]) => [name, inner(item)]))
  return fields.length <= limits.fields ? kept : { ...kept, '…': `${fields.length - limits.fields} more fields` }
}

/** A secret is masked before the cut, because a part of it would not be recognized. */
export function cut(text: string, characters: number): string {
  if (text.length <= characters) return text
  const start = masked(text.slice(0, characters + 4096)).slice(0, characters)
  return `${start.toWellFormed()}… (${text.length} characters)`
}

/** Masks known secrets, and the values of fields with a name such as `token`. It remembers strings, as most repeat. */
export function bodyMasker(): (body: unknown) => unknown {
  const [maskedString, isSecretField] = [remembering(masked), remembering(isSecretName)]
  const mask = (value: unknown): unknown => {
    if (typeof value === 'string') return maskedString(value)
    if (typeof value === 'number' && value > 99_999) {
      const digits = maskedString(String(value))
      return digits === String(value) ? value : digits
    }
    if (Array.isArray(value)) return value.map(mask)
    if (!isObject(value)) return value
    return Object.fromEntries(
      Object.entries(value).map(([name, item]) => [
        maskedString(name),
        typeof item === 'string' && item !== '' && isSecretField(name) ? 'PASSWORD' : mask(item),
      ]),
    )
  }
  return mask
}

function remembering<Result>(compute: (text: string) => Result): (text: string) => Result {
  const known = new Map<string, Result>()
  return (text) => known.getOrInsertComputed(text, compute)
}
