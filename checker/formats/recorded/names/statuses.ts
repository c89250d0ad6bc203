/** What a word, an HTTP status, or the error of a store, proves about an operation. */

import type { Json } from '../../../base/data/json.ts'
import type { HistoryEvent, ReadOptions } from '../../../base/history/history.ts'
import { plainName, remembered } from '../../events/functions.ts'
import type { Unreadable } from '../../text/value-reader.ts'
import { meanings, statedAs } from './entries.ts'

/**
 * - `missing`: the key was absent.
 * - `mismatch`: the condition did not hold.
 * - `exists`: the key existed, so a create was refused.
 * - `unchanged`: the key had the tag that a read named.
 * - `conflict`: S3 also says so if a concurrent request got in the way, and a cluster of CouchDB may keep such a write.
 *   So it proves neither a mismatch nor a failure.
 */
export type Status = 'ok' | 'fail' | 'info' | 'missing' | 'mismatch' | 'exists' | 'unchanged' | 'conflict'

export function isStatus(word: string | undefined): word is Status {
  return meanings.status.includes(word ?? '') && word !== 'value' && word !== 'invoke' && word !== 'skip'
}

/** The number of a status such as 200, "200", "200 OK" or "HTTP/1.1 200 OK". Clients record 0 if there was no response. */
export function codeIn(value: Json | undefined): number | undefined {
  if (typeof value === 'number') return (value >= 100 && value < 600) || value === 0 || value === -1 ? value : undefined
  if (typeof value !== 'string') return undefined
  const [, code] = /^(?:HTTP\S* )?([1-5]\d\d|0|-1)(?:$|:? \D)/.exec(value) ?? []
  return code === undefined ? undefined : Number(code)
}

/** `undefined` if the value is neither a status nor a known word. */
export function statusIn(value: Json | undefined): Status | undefined {
  return typeof value === 'string' || typeof value === 'number' ? statusOfScalar(value) : undefined
}

const statusOfScalar = remembered((value: string | number): Status | undefined => {
  const code = codeIn(value)
  if (code !== undefined) return codes[code] ?? 'info'
  if (typeof value !== 'string') return undefined
  const outcome = outcomeIn(value)
  return (
    errorIn(value) ?? (outcome === 'invoke' ? undefined : outcome) ?? (isSuccess.test(bare(value)) ? 'ok' : undefined)
  )
})

/** What an error says about the key; `undefined` for all other errors. */
export function errorIn(value: Json | undefined): Status | undefined {
  return typeof value === 'string' ? statusOfError(value) : undefined
}

const statusOfError = remembered((text: string) => {
  const word = bare(text)
  return errors.find(([pattern]) => pattern.test(word))?.[1]
})

/** Whether an error may say that the key was absent. `ENOENT` may also be about a socket, and "not found" about a leader. */
export const mayMeanAbsent = remembered(
  (error: string): boolean =>
    /(?<!\be)not.?found|no.?such|enoent|n.?t.?exist|no.?(?:key|node)\b|missing|absent|\b404\b/i.test(error) &&
    (/\bkey\b/i.test(error) || !/no such host|leader/i.test(error)),
)

/** Whether a returned string looks like a word for nothing, such as `nil`, `<empty>` or `NOT_FOUND`. */
export function mayBeNothing(text: string): boolean {
  const word =
    /^[\W_]*(?:nil|null|none|nothing|empty|undefined|unset|miss|void|n\/?a|no.?value|deleted|)[\W_]*$|^<.*>$/i
  return text.length < 40 && (word.test(text) || mayMeanAbsent(text))
}

/** Whether a returned string looks like the error of its request. */
export function mayBeFailure(text: string): boolean {
  return (outcomeIn(text) ?? 'ok') !== 'ok' || isAboutTransport(text)
}

/** Whether an error is about the network or the cluster. An error that this misses only raises a question. */
export const isAboutTransport = remembered((error: string): boolean =>
  /timed?.?out|deadline|conn|socket|network|reset|refused|closed|pipe|\beof\b|\benotfound|host|reach|unavail|leader|quorum|cancel|abort|crash|shut.?down|overload|throttl|internal|partition|fetch failed|\b5\d\d\b/i.test(
    error,
  ),
)

/** Without a reason, these words say no more than `ok: false`. */
export function isBareFailure(word: string): boolean {
  return /^(?:error|fail|reject|refus)/i.test(word)
}

/** Some stores acknowledge each write with a status such as 202, and others only promise to try. */
export function mayBeAcknowledgement(value: Json | undefined): boolean {
  return isInconclusive(value) && /^2(?!06)/.test(String(codeIn(value)))
}

/** Whether this is a status below 400 that proves nothing, such as 202, 206 or 307. */
export function isInconclusive(value: Json | undefined): boolean {
  const code = codeIn(value) ?? 0
  return code >= 100 && code < 400 && codes[code] === undefined
}

/** The server rejects these requests before it executes them. After 202, 408, 499 or 5xx, it may still do so. */
const rejections = [400, 401, 403, 405, 406, 411, 413, 414, 415, 422, 423, 428, 429, 431]

const codes: Readonly<Record<number, Status>> = {
  200: 'ok',
  201: 'ok',
  204: 'ok',
  304: 'unchanged',
  404: 'missing',
  409: 'conflict',
  410: 'missing',
  412: 'mismatch',
  ...Object.fromEntries(rejections.map((code) => [code, 'fail'])),
}

const isSuccess = /^(?:created|nocontent|applied|stored|updated|written|deleted|removed)$/

const errors: readonly (readonly [RegExp, Status])[] = [
  [/condition(?:alcheck)?(?:failed|notmet)|^(?:err)?(?:version|etag|tag|revision|cas)?mismatch$/, 'mismatch'],
  [/^(?:bad|wrong|err)version$|^(?:casfailed|versionconflict)$/, 'mismatch'],
  [/^(?:err)?(?:blob|key|node|object|entity)?(?:already)?exists$|^eexist$/, 'exists'],
  [
    /^(?:err)?(?:blob|key|object)?notfound$|^(?:err)?no(?:such)?(?:key|node)$|^(?:missing|absent)$|^nosuchkey/,
    'missing',
  ],
  [/^notmodified$/, 'unchanged'],
  [/^(?:conditionalrequest|documentupdate)?conflict$/, 'conflict'],
]

function bare(value: Json | undefined): string {
  return typeof value === 'string' ? value.replace(/[^a-z]/gi, '').toLowerCase() : ''
}

const words: Readonly<Record<string, HistoryEvent['type']>> = {
  invoke: 'invoke',
  ok: 'ok',
  success: 'ok',
  succeeded: 'ok',
  done: 'ok',
  completed: 'ok',
  value: 'ok',
  nil: 'ok',
  none: 'ok',
  fail: 'fail',
  failed: 'fail',
  failure: 'fail',
  rejected: 'fail',
  refused: 'fail',
  aborted: 'fail',
  committed: 'ok',
  commit: 'ok',
  abort: 'fail',
  rolledback: 'fail',
  rollback: 'fail',
  info: 'info',
  unknown: 'info',
  indeterminate: 'info',
  uncertain: 'info',
  maybe: 'info',
  pending: 'info',
  timeout: 'info',
  timedout: 'info',
  deadlineexceeded: 'info',
  error: 'info',
  cancelled: 'info',
  canceled: 'info',
  crashed: 'info',
  lost: 'info',
  // What a read found.
  found: 'ok',
  notfound: 'ok',
  keynotfound: 'ok',
  nokey: 'ok',
}

/** What a word says of an operation; `undefined` for other values. */
export function outcomeIn(value: Json | Unreadable | undefined): HistoryEvent['type'] | undefined {
  if (value === 'ok') return value
  // Most stored values have a digit. They would only fill the cache.
  return typeof value === 'string' && !/\d[^/]*$/.test(value) ? outcomeOfWord(value) : undefined
}

const outcomeOfWord = remembered((text: string) =>
  Object.hasOwn(words, plainName(text)) ? words[plainName(text)] : undefined,
)

/** Other names for the beginning and the end of an operation. */
const eventWords: typeof words = {
  call: 'invoke',
  start: 'invoke',
  begin: 'invoke',
  request: 'invoke',
  return: 'ok',
  end: 'ok',
  stop: 'ok',
  finish: 'ok',
  response: 'ok',
  complete: 'ok',
}

/** Like `eventTypeIn`, but what the user has stated comes first. */
export function statedTypeIn(
  value: Json | Unreadable | undefined,
  options: ReadOptions,
): ReturnType<typeof eventTypeIn> {
  const stated = statedAs('status', String(value), options)
  if (!isStatus(stated)) return eventTypeIn(value)
  return stated === 'fail' || stated === 'info' ? stated : 'ok'
}

/** The type of an event. */
export function eventTypeIn(value: Json | Unreadable | undefined): HistoryEvent['type'] | undefined {
  return outcomeIn(value) ?? (typeof value === 'string' ? eventWords[plainName(value)] : undefined)
}

export function unknownOutcome(text: string): string {
  return `the outcome ${text} is unknown; write ok, fail if the operation surely had no effect, info if it may have had one, or an HTTP status`
}

/** How Go, Python and others print that there was no error. */
const noError = /^(?:|\[\]|0|ok|success|false|null|none|<?nil>?)$/i

export function isError(error: Json | undefined): boolean {
  return (
    error !== undefined &&
    error !== null &&
    !noError.test(typeof error === 'object' ? JSON.stringify(error) : String(error))
  )
}

/** `undefined` unless the value is true or false, in one of the usual spellings. */
export function flagIn(value: Json | undefined): boolean | undefined {
  if (typeof value === 'boolean') return value
  if (typeof value !== 'string' && value !== 0 && value !== 1) return undefined
  const text = String(value)
  return /^(?:1|t|true|y|yes)$/i.test(text) ? true : /^(?:0|f|false|n|no)$/i.test(text) ? false : undefined
}
