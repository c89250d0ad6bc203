/** Records a definition field by field, so that `verify` can say which fields were edited after a failure. */
import { createHash } from 'node:crypto'
import { isObject } from '../../../cluster/base/schema.ts'

/** By path, such as `start` or `promises.progress`. */
export type FieldHashes = Readonly<Record<string, string>>

/** Runs are shared, and a field may contain a password. So few digits fit countless values, but still show an edit. */
const digits = 4

/** A function counts with its own source, but without the code that it calls. */
export function hashesOf(definition: unknown): FieldHashes {
  const entries = fieldsOf(definition).flatMap(([field, value]) => {
    const inner = fieldsOf(value).map(([name, each]) => [`${field}.${name}`, each] as const)
    return inner.length > 0 ? inner : [[field, value] as const]
  })
  return Object.fromEntries(entries.map(([path, value]) => [path, hashOf(value)]))
}

function fieldsOf(value: unknown): [string, unknown][] {
  const isPlain = isObject(value) && [Object.prototype, null].includes(Object.getPrototypeOf(value))
  return isPlain ? Object.entries(value).filter(([, each]) => each !== undefined) : []
}

export function hashOf(value: unknown): string {
  return createHash('sha256').update(textOf(value, 8)).digest('hex').slice(0, digits)
}

/** Ignores the order of fields, and the layout of source code. The depth is limited, as objects may refer to each other. */
function textOf(value: unknown, depth: number): string {
  if (depth === 0) return ''
  if (Array.isArray(value)) return `[${value.map((each) => textOf(each, depth - 1)).join()}]`
  if (typeof value === 'function') return String(value).replace(/\s+/g, '')
  if (value instanceof RegExp || !isObject(value)) return String(value)
  const fields = fieldsOf(value).map(([name, each]) => `${name}:${textOf(each, depth - 1)}`)
  return `{${fields.sort().join()}}`
}
