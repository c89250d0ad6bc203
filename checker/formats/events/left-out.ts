/** Counts the operations that a check leaves out as failed. */

import type { Json } from '../../base/data/json.ts'
import type { HistoryEvent } from '../../base/history/history.ts'
import { plural } from '../../base/text/plural.ts'

const maxReasons = 8
const maxLength = 80

/** A read without a response shows nothing, so it is left out like an operation that surely failed. */
export function aboutFailures(events: readonly HistoryEvent[]): readonly string[] {
  const counts = new Map<string, number>()
  let total = 0
  for (const { type, f, key, error } of events) {
    const isLeftOut = type === 'invoke' ? error !== undefined : type === 'fail' || (type === 'info' && f === 'read')
    if (!isLeftOut) continue
    const text = error && JSON.stringify(errorPattern(error, key).slice(0, maxLength))
    const reason = `${f} ${text ? `with ${text}` : 'without a reason'}`
    counts.set(reason, (counts.get(reason) ?? 0) + 1)
    total++
  }
  const reasons = [...counts].sort(([, a], [, b]) => b - a).map(([reason, count]) => `${reason} (${count})`)
  const more = reasons.length > maxReasons ? `, and ${plural(reasons.length - maxReasons, 'other reason')}` : ''
  return total === 0
    ? []
    : [`${plural(total, 'operation')} left out as failed: ${reasons.slice(0, maxReasons).join(', ')}${more}`]
}

/** Errors that differ only in their key or in ids are one kind, such as `key * not found`. Numbers of up to three digits may be codes, and so may those after the word `error` or `code`. */
export function errorPattern(error: string, key: Json | undefined): string {
  const name = String(key ?? '')
  const pattern = (/\W/.test(name) ? error.replaceAll(name, '*') : error).replace(
    /(?:(?:err(?:or|no)?|code|sqlstate)\W+(?=\w{4,5}\b))?\w+/gi,
    (word) => (word === name || (/^\w{4,}$/.test(word) && /\d/.test(word)) ? '*' : word),
  )
  return /\p{L}/u.test(pattern) ? pattern : error
}
