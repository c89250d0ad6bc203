/** Quotes a message in one line. */
import { isSecretName, masked } from '../../base/secrets.ts'
import type { QuotedLine } from '../../interfaces/system.ts'
import type { WireMessage } from '../../interfaces/wire.ts'
import type { RaftMessage } from '../../messages/raft/reader.ts'

const maxItems = 2
const maxString = 40
const maxLine = 400

/** Quotes the entries at these indexes instead of the first one. */
export function quoteEntries(
  { fields: { entries = [], prevIndex = 0 }, wire }: RaftMessage,
  indexes: readonly number[],
): QuotedLine {
  const places = [...new Set(indexes)].map((index) => index - prevIndex - 1).filter((at) => at in entries)
  if (places.length === 0) return quoteOf(wire)
  const shown: unknown[] = []
  let next = 0
  for (const at of [...places.sort((a, b) => a - b), entries.length]) {
    if (at > next) shown.push(`… ${at - next} more`)
    shown.push(...entries.slice(at, at + 1))
    next = at + 1
  }
  // An entry that is an array may have its term at any position.
  const isShownArray = (value: unknown): boolean => Array.isArray(value) && shown.includes(value)
  return quoteOf(wire, (key, value) => (value === entries ? shown : isShownArray(value) ? value : brief(key, value)))
}

export function quoteOf(
  { body, from, id, path, sentUs, status, to }: Omit<WireMessage, 'openedUs'>,
  shorten = brief,
): QuotedLine {
  const parts = [
    path ?? [],
    status === undefined || status === 200 ? [] : `status ${status}`,
    JSON.stringify(body, shorten) ?? [],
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
