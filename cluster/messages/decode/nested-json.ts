/** Unpacks the JSON that a body has in strings or bytes, such as `{ "type": "vote", "payload": "{\"term\":1}" }`. */
import { isObject } from '../../base/schema.ts'
import { isSecretName, knownSecrets, masked } from '../../base/secrets.ts'
import { parsedJson, textOf } from './reading/values.ts'

/** The start of an object, or of a list of objects or strings. JSON has bytes in Base64. */
const jsonStart = /^(?:\{\s*"|\[\s*[{"\]])/
const base64Start = /^(?:eyJ|W3si|W10=$)/
/** The fields beside the data of a snapshot. That is the user's state, in which any name may occur. */
const ofSnapshots = /snap|^last|offset|chunk/i
const maxDepth = 8

/** Changes the objects and lists of the body in place. */
export function withNestedJson(body: unknown, depth = 0): unknown {
  const value = typeof body === 'string' ? (jsonIn(body) ?? body) : body
  if (typeof value !== 'object' || value === null || depth === maxDepth) return value
  const fields = value as Record<string, unknown>
  const names = Object.keys(fields)
  let isSnapshot: boolean | undefined
  for (const name of names) {
    const item = fields[name]
    const isPacked = typeof item === 'string' && (jsonStart.test(item) || base64Start.test(item)) && !isSecretName(name)
    if (!isPacked && (typeof item !== 'object' || item === null)) continue
    isSnapshot ??= names.some((each) => showsSnapshot(each, fields[each]))
    if (!isSnapshot || /entries/i.test(name)) fields[name] = withNestedJson(item, depth + 1)
  }
  return value
}

/** An envelope may have an unset field for each kind of message. */
function showsSnapshot(name: string, value: unknown): boolean {
  if (ofSnapshots.test(name)) return value !== null
  return /^meta/i.test(name) && isObject(value) && Object.keys(value).some((each) => ofSnapshots.test(each))
}

/** Masks first, because a secret that is itself JSON or Base64 would not be recognized in its parts. */
function jsonIn(text: string): unknown {
  if (jsonStart.test(text)) return parsedJson(masked(text))
  if (!base64Start.test(text) || /[^\w+/=-]/.test(text)) return undefined
  if (knownSecrets().some(([secret]) => text.startsWith(secret))) return undefined
  return parsedJson(masked(textOf(Buffer.from(text, 'base64')) ?? ''))
}
