/**
 * Compares and hashes plain data: primitives, arrays and plain objects. Other objects are compared by identity. If two
 * different values counted as the same, a verdict could be wrong. Equal values that count as different only cost time.
 */

export function isSameData(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return Object.is(a, b)
  if (Array.isArray(a)) {
    if (!Array.isArray(b) || a.length !== b.length) return false
    for (let i = 0; i < a.length; i++) if (a[i] !== b[i] && !isSameData(a[i], b[i])) return false
    return true
  }
  if (!isPlainObject(a) || !isPlainObject(b)) return false
  const names = Object.keys(a)
  for (const name of names) if (!Object.hasOwn(b, name) || !isSameData(a[name], b[name])) return false
  return names.length === Object.keys(b).length
}

/** A 32-bit integer that is equal for the same data. */
export function hashOfData(value: unknown): number {
  if (typeof value === 'number') return (value | 0) === value ? value | 0 : hashOfFloat(value)
  if (typeof value === 'string') return hashOfString(value)
  if (typeof value === 'function') return identityOf(value)
  if (typeof value === 'boolean') return value ? 0x2545f491 : 0x1b873593
  if (value === null || value === undefined) return 0x27d4eb2f
  if (typeof value !== 'object') return hashOfString(String(value))
  if (Array.isArray(value)) {
    let hash = value.length
    for (let i = 0; i < value.length; i++) {
      const item: unknown = value[i]
      // Fast path: V8 needs long to compile the recursive call, and most lists hold small integers.
      hash = mixed(hash, typeof item === 'number' && (item | 0) === item ? item | 0 : hashOfData(item))
    }
    return hash
  }
  if (!isPlainObject(value)) return identityOf(value)
  // A sum does not depend on the order of the fields.
  let sum = 0
  for (const name in value) sum = (sum + mixed(hashOfString(name), hashOfData(value[name]))) | 0
  return sum
}

/** Adds a 32-bit integer to a hash. */
export function mixed(hash: number, value: number): number {
  const product = Math.imul((Math.imul(hash, 0x85ebca6b) + value + 1) | 0, 0x9e3779b1)
  return product ^ (product >>> 15)
}

export function isPlainObject(value: object): value is Readonly<Record<string, unknown>> {
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === Object.prototype || prototype === null
}

function hashOfString(text: string): number {
  let hash = text.length
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
  return hash
}

const float = new DataView(new ArrayBuffer(8))

function hashOfFloat(value: number): number {
  // NaN has many bit patterns.
  if (Number.isNaN(value)) return 0
  float.setFloat64(0, value)
  return mixed(float.getInt32(0), float.getInt32(4))
}

const identities = new WeakMap<object, number>()
let nextIdentity = 0

function identityOf(value: object): number {
  const known = identities.get(value)
  if (known !== undefined) return known
  nextIdentity = (nextIdentity + 1) | 0
  identities.set(value, nextIdentity)
  return nextIdentity
}
