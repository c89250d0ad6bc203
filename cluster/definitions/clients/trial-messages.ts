/** The messages of the trial before a run. They quote the response, and show the line of YAML that would read it rightly. */
import { isObject } from '../../base/schema.ts'
import type { Written } from '../../interfaces/system-kind.ts'
import { readable } from '../../machine/processes/program-output.ts'
import { advice, hasClient, operationOf, resultPathOf } from './advice.ts'
import { type Call, isRefusal, responsesOf, resultIn, type Sent } from './calls.ts'
import { plainPath } from './conditions.ts'
import { exchangeOf } from './trial-refusals.ts'
import { acknowledgedCondition, conditionOn, otherProtocolAdvice, pathTo, refusalCondition } from './yaml-advice.ts'

/** A line with the last response, beginning with a newline. It is empty if the client has noted no response of a node. */
export function quoted({ request, response }: Sent): string {
  const text = response?.last && response.texts?.at(-1)
  return text === undefined ? '' : `\n    ${request.f} ← ${readable(text).trim()}`
}

export function missingValue(
  written: unknown,
  afterMs: number,
  { change, read }: { readonly change: Sent | undefined; readonly read: Sent },
): { readonly text: string; readonly remedy: string } {
  const what = `${JSON.stringify(written)} was written, but ${afterMs / 1000} s later a read still finds nothing.`
  const responses = [change, read].map((each) => (each ? quoted(each) : '')).join('')
  const last = read.response?.last
  const [plain, encoded] = [written, String(written)].map((value) => last && pathTo(last, value))
  const path = plain ?? (encoded && `${encoded}|unjson`)
  if (path !== undefined && valuePath(path, read) !== resultPathOf(read))
    return { text: `${what}${responses}`, remedy: advice.valuePath(read, valuePath(path, read)) }
  const remedy =
    'Check that `read` uses the right path to the value, that a value does not count as absent, and that a refusal does not count as a success. The store may also be at fault'
  return { text: `${what}${responses}`, remedy }
}

/** `read` has returned a value for a key that was never written. Every run writes `values` there. */
export function unwrittenValue(read: Sent, values: readonly number[] = []): string {
  const isLeftOver = values.some((value) => String(value) === String(resultIn(read)))
  const leftOver = 'An earlier run wrote this value, so the store keeps data outside its node. Give it {dir} in `start`'
  const remedy =
    (isLeftOver ? leftOver : undefined) ??
    unwrittenAdvice([read]) ??
    `If this stands for an absent key, return null for it. In YAML, give operations.${read.request.f} a condition in \`absent:\``
  return (
    `read returned ${JSON.stringify(resultIn(read))} for a key that was never written. It must return null, and each run must ` +
    `begin with an empty store${quoted(read)}\n  ${remedy}`
  )
}

/**
 * The lines with which a definition would read all these responses rightly. `unwritten` are reads of keys that were never
 * written, and `served` are successful operations of any kind, which no refusal may match.
 */
export function unwrittenAdvice(unwritten: readonly Sent[], served: readonly Sent[] = []): string | undefined {
  const reads = unwritten.filter(({ reply, response }) => reply.type === 'ok' && response?.last)
  const [read] = reads
  if (read === undefined) return undefined
  const refusals = reads.filter((each) => isRefusal(each) && resultIn(each) !== null)
  const absences = reads.filter((each) => !refusals.includes(each))
  const absent = absentConditions(absences)
  const absentLine = absent && `stand for an absent key. ${advice.absent(read, absent)}`
  if (refusals.length === 0) return absentLine && `This seems to ${absentLine}`
  // Each advice for a list of names has the whole list, so a second one would undo the first.
  const lines = absentLine && !hasClient(read) ? [`The response of a serving node seems to ${absentLine}`] : []
  const refusal = refusalCondition(responsesOf(refusals), responsesOf([...absences, ...served]))
  if (refusal !== undefined)
    return [`Some of these are refusals. ${advice.refusedRead(read, refusal)}`, ...lines].join('\n  ')
  const success = acknowledgedCondition(responsesOf(absences), responsesOf(refusals))
  if (success === undefined) return 'This seems to be a refusal, which must not count as a success (in YAML: `ok`)'
  return [`This seems to be a refusal. ${advice.success(read, success)}`, ...lines].join('\n  ')
}

/** Follows the last errors of all nodes, none of which has completed the trial within `limitMs`. */
export function failuresAdvice(failures: readonly Call[], limitMs: number): string {
  const isWaiting = failures.every(({ response }) => response?.isSurelyFailed && response.last)
  const waiting = `\n  All of these count as surely failed. If they are refusals, check the peers that each node was given. If the first election takes longer than ${limitMs / 1000} s, raise defaults.recoveryMs`
  return `${refusedRequest(failures)}${isWaiting ? waiting : ''}`
}

/** Quotes one request for each operation and status that has a response. Begins with a newline. */
export function refusedRequest(failures: readonly Call[]): string {
  const answered = failures.filter(({ response }) => response?.last)
  // The templates of `init` have these operations, which many stores lack.
  const lacking = answered.find(
    ({ request, response }) =>
      ['cas', 'delete'].includes(request.f) && [404, 405, 501].includes(Number(response?.last?.status)),
  )
  const removal = lacking ? `\n  If the store has no ${lacking.request.f}, remove it from operations` : ''
  const kinds = new Map(answered.map((call) => [`${call.request.f} ${call.response?.last?.status}`, exchangeOf(call)]))
  return kinds.size === 0 ? '' : `\n  Check the requests that were refused:${[...kinds.values()].join('')}${removal}`
}

export function changedValue(read: unknown, written: unknown, sent: Sent): string {
  const isOtherType = String(read) === String(written)
  const shown = (value: unknown): string => `${JSON.stringify(value)}${isOtherType ? ` (a ${typeof value})` : ''}`
  const pattern = typeof read === 'string' ? patternAround(String(written), read, sent) : undefined
  const remedy =
    isOtherType && typeof read === 'string'
      ? advice.decodedValue(sent)
      : pattern !== undefined
        ? advice.embeddedValue(sent, pattern)
        : 'A read must return exactly what was written, or the checker would report a false anomaly'
  return `read returned ${shown(read)} after ${shown(written)} was written.${quoted(sent)}\n  ${remedy}`
}

/** Follows the message about a result that has the wrong type. */
export function wrongForm(sent: Sent): string {
  const { request, response } = sent
  if (response?.last === undefined) return ''
  if (request.f === 'cas')
    return `${quoted(sent)}\n  In YAML, give operations.cas the path to true or false in \`value\`, or the conditions \`ok\` and \`mismatch\``
  return `${quoted(sent)}${isObject(response.last.body) ? '\n  In YAML, `value` is the path to the result in the response' : ''}`
}

export function otherProtocol(error: string): string | undefined {
  return error.includes('does not match the HTTP/1.1 protocol') ? otherProtocolAdvice : undefined
}

export function wrongRole(role: unknown, { format }: Written): string {
  const what = readable(`leads returned ${JSON.stringify(role)}, not true, false or { term }`)
  if (format === 'TypeScript') return what
  return `${what}. In YAML, replace its \`value\` by a condition, as in when: { role: LEADER } or when: { leaderId: '{id}' }`
}

/**
 * The conditions for all these reads of absent keys, or `undefined` if none has returned a value. `absent` replaces its
 * default, so a first one must also cover the reads that returned null.
 */
function absentConditions(reads: readonly Sent[]): string | undefined {
  const valued = reads.filter((read) => resultIn(read) !== null)
  const conditions = valued.map((read) => {
    const last = read.response?.last
    const condition = encodingsOf(resultIn(read))
      .map((value) => last && conditionOn(last, value, { preferred: plainPath(resultPathOf(read)) }))
      .findLast(Boolean)
    return condition?.replace(/^\{ (\S*faultline\S*):/, (_all, path) => `{ '${valuePath(path, read)}':`)
  })
  const [first] = conditions
  if (first === undefined || conditions.includes(undefined)) return undefined
  const empty = responsesOf(reads.filter((read) => !valued.includes(read) && !operationOf(read).absent)).map(
    ({ status }) =>
      status === 404 || status === 'NOT_FOUND' ? `{ $status: ${status} }` : first.replace(/: .*/s, ': null }'),
  )
  const all = [...new Set([...conditions, ...empty])]
  return all.length === 1 ? first : `[${all.join(', ')}]`
}

/** A condition sees the response before `unjson`, which a definition may apply twice. */
function encodingsOf(value: unknown): unknown[] {
  const once = JSON.stringify(value)
  return [...(typeof value === 'string' ? [value, once] : [once, value]), JSON.stringify(once)]
}

/** For `973` in `Value: 973`, the pattern `Value: *` of the filter `match`. Absent if the text has a sign of that filter. */
function patternAround(value: string, text: string, { request }: Sent): string | undefined {
  const parts = text.replaceAll(request.key, '{key}').split(value)
  return parts.length === 2 && !/[*|]/.test(text) ? parts.join('*') : undefined
}

/** The path as a definition writes it, so that it fits the responses for other keys too. */
function valuePath(path: string, { request }: Sent): string {
  return path.replace('$body', '').replace(request.key, (key) => (key.startsWith('faultline') ? '{key}' : key))
}
