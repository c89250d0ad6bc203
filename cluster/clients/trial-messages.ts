/** The messages of the trial before a run. They quote the response, and show the line of YAML that would read it rightly. */
import { isObject } from '../base/schema.ts'
import { readable } from '../processes/program-output.ts'
import type { Received, Reply, Request, Response } from '../system/operation.ts'
import { absentCondition, conditionOn, otherProtocolAdvice, pathTo, yamlAdvice } from './yaml-advice.ts'

/** A request, its reply, and what the node has responded. */
export interface Sent {
  readonly request: Request
  readonly reply: Reply
  readonly response: Response | undefined
}

/** A line with the last response, beginning with a newline. It is empty if the client has noted no response of a node. */
export function quoted({ request, response }: Sent): string {
  const text = response?.last && response.texts?.at(-1)
  return text === undefined ? '' : `\n    ${request.f} ← ${readable(text).trim()}`
}

export function missingValue(
  written: unknown,
  afterMs: number,
  { change, read }: { readonly change: Sent | undefined; readonly read: Sent },
): string {
  const what = `${JSON.stringify(written)} was written, but ${afterMs / 1000} s later a read still finds nothing.`
  const responses = [change, read].map((each) => (each ? quoted(each) : '')).join('')
  const last = read.response?.last
  const path = last && (pathTo(last, written) ?? pathTo(last, String(written)))
  if (path !== undefined)
    return `${what}${responses}\n  ${yamlAdvice(`operations.${read.request.f}`, `value: '${valuePath(path, read)}'`)}`
  return (
    `${what}${responses}\n  Check that \`read\` uses the right path to the value, and that a refusal does not count as ` +
    'success (in YAML: `ok`). The store may also be at fault'
  )
}

export function changedValue(read: unknown, written: unknown, sent: Sent): string {
  const last = sent.response?.last
  const field = `operations.${sent.request.f}`
  if (written === null) {
    const condition =
      last &&
      conditionOn(last, read)?.replace(/^\{ (\S*faultline\S*):/, (_all, path) => `{ '${valuePath(path, sent)}':`)
    const advice = condition
      ? `\n  If this response is a refusal, add ${condition} to surelyFailed. Otherwise it stands for an absent key. ${yamlAdvice(field, `absent: ${condition}`)}`
      : ''
    return (
      `read returned ${JSON.stringify(read)} for a key that was never written. It must return null, and each run must ` +
      `begin with an empty store${quoted(sent)}${advice}`
    )
  }
  const isOtherType = String(read) === String(written)
  const shown = (value: unknown): string => `${JSON.stringify(value)}${isOtherType ? ` (a ${typeof value})` : ''}`
  const path = valuePath((last && pathTo(last, read)) ?? 'value', sent)
  const advice = isOtherType
    ? `${yamlAdvice(field, `value: '${path}|unjson'`)}\n  In TypeScript, write JSON.stringify(value) and return JSON.parse(text)`
    : 'A read must return exactly what was written, or the checker would report a false anomaly'
  return `read returned ${shown(read)} after ${shown(written)} was written.${quoted(sent)}\n  ${advice}`
}

/** Follows the message about a result that has the wrong type. */
export function wrongForm(sent: Sent): string {
  const { request, response } = sent
  if (response?.last === undefined) return ''
  if (request.f === 'cas')
    return `${quoted(sent)}\n  In YAML, give operations.cas the path to true or false in \`value\`, or the conditions \`ok\` and \`mismatch\``
  return `${quoted(sent)}${isObject(response.last.body) ? '\n  In YAML, `value` is the path to the result in the response' : ''}`
}

/** Follows an error that may have another meaning. */
export function unreadError({ reply, request, response }: Sent): string {
  if (reply.type !== 'ok' && reply.error.includes('does not match the HTTP/1.1 protocol'))
    return `\n  ${otherProtocolAdvice}`
  const condition = response?.last && ['read', 'delete'].includes(request.f) && absentCondition(response.last)
  if (!condition) return ''
  return `\n  This may stand for an absent key. ${yamlAdvice(`operations.${request.f}`, `absent: ${condition}`)}`
}

export function wrongRole(role: unknown, response: Received | undefined): string {
  const what = readable(`leads returned ${JSON.stringify(role)}, not true, false or { term }`)
  if (response === undefined) return what
  const isRole = typeof role === 'string' && /^(leader|follower|candidate)$/i.test(role.trim())
  const condition = isRole ? conditionOn(response, role, leaderSpelledLike(role)) : undefined
  if (condition !== undefined) return `${what}. Remove its \`value\`. ${yamlAdvice('leads', `when: ${condition}`)}`
  return `${what}. In YAML, replace its \`value\` by a condition, as in when: { role: LEADER } or when: { leaderId: '{id}' }`
}

/** The path as a definition writes it, so that it fits the responses for other keys too. */
function valuePath(path: string, { request }: Sent): string {
  return path.replace('$body', '').replace(request.key, (key) => (key.startsWith('faultline') ? '{key}' : key))
}

function leaderSpelledLike(role: string): string {
  return role === role.toUpperCase() ? 'LEADER' : role === role.toLowerCase() ? 'leader' : 'Leader'
}
