/** Quotes a message in one line. */
import { isSecretName, masked } from '../../base/secrets.ts'
import type { WireMessage } from '../../messages/wire.ts'
import type { QuotedLine } from '../../system/system.ts'

const maxItems = 2
const maxString = 40
const maxLine = 400

export function quoteOf({ body, from, id, path, sentUs, status, to }: WireMessage): QuotedLine {
  const parts = [
    path ?? [],
    status === undefined || status === 200 ? [] : `status ${status}`,
    JSON.stringify(body, brief) ?? [],
  ]
  return { timeUs: sentUs, node: from, to, messageId: id, text: cut(parts.flat().join(' '), maxLine) }
}

/** Entries and snapshots are long, and the fields after them matter more. */
function brief(key: string, value: unknown): unknown {
  if (typeof value === 'string') return value !== '' && isSecretName(key) ? 'PASSWORD' : cut(value, maxString)
  if (!Array.isArray(value) || value.length <= maxItems) return value
  return [value[0], `… ${value.length - 1} more`]
}

/** Masks first, as a secret that is cut in two would not be found. */
function cut(text: string, length: number): string {
  const safe = masked(text)
  return safe.length <= length ? safe : `${safe.slice(0, length - 1)}…`
}
