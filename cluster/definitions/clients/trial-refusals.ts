/**
 * Tells the requests that a store will never accept from those that it refuses while it elects a leader. A status alone
 * proves nothing, because some stores send a bare 400 or 404 until they have a leader.
 */
import type { Request } from '../../interfaces/operation.ts'
import { readable } from '../../machine/processes/program-output.ts'
import { advice, withClientType } from './advice.ts'
import { type Call, responsesOf, type Sent } from './calls.ts'
import { absentCondition, refusalCondition } from './yaml-advice.ts'

const aboutNode =
  /leader|primary|master|follower|candidate|elect|quorum|ready|starting|initiali[sz]|bootstrap|sealed|unavailable|retry|again|time.?.?out|ECONNREFUSED/i
/** The words with which decoders and validators describe a request. */
const aboutRequest =
  /unmarshal|deseriali[sz]|decod|pars(e|ing)|malformed|(invalid|not valid|bad) (json|(request )?body)|missing (\w+ )?(field|param|argument|key|value)|(field|param\w*|key|value)\W+(is )?required|must be an? (string|number|object)|unknown field/i
/** A node without a leader may fail to parse the address to which it would forward, or the response from there. */
const aboutForwarding = /url|https?:|address|host|port\b|dial|connect|forward|proxy|upstream|response/i

/** Whether the error may come from the role or state of the node, so that more time may help. */
export function isAboutNode(call: Sent): boolean {
  const status = String(call.response?.last?.status)
  return /^(3\d\d|409|421|429|503|UNAVAILABLE|FAILED_PRECONDITION)$/.test(status) || aboutNode.test(wordsOf(call))
}

/** Whether the node seems to object to the request itself. */
export function isBadRequest(call: Sent): boolean {
  const status = String(call.response?.last?.status)
  return /^(4(00|01|04|05|06|11|13|14|15|22)|INVALID_ARGUMENT|UNIMPLEMENTED)$/.test(status) && !isAboutNode(call)
}

/** Whether the node says that it cannot read the request. No election changes that. */
export function isUnreadable(call: Sent): boolean {
  const status = String(call.response?.last?.status)
  const mayExplain =
    /^(400|422|INVALID_ARGUMENT)$/.test(status) &&
    aboutRequest.test(wordsOf(call)) &&
    !aboutForwarding.test(wordsOf(call))
  return isBadRequest(call) && (mayExplain || /^41[1345]$/.test(status))
}

/** The request and its response, on lines that begin with a newline. */
export function exchangeOf({ node, reply, request, response }: Call): string {
  const sent = response?.sent ?? JSON.stringify(request)
  const received = (response?.last && response.texts?.at(-1)) ?? (reply.type === 'ok' ? 'ok' : reply.error)
  return `\n    ${request.f} at ${node} → ${readable(sent)}\n    ${request.f} at ${node} ← ${readable(received).trim()}`
}

/**
 * The order in which an experiment sends its two kinds of requests. A store that refuses requests at random matches it at most once in
 * 65,536 tries, and one that ends its election in between never does.
 */
const probes = [...'ssnnsnsnnssnsnns'].map((each) => each === 's')

/** Repeats a refused write with its number as a string. Returns the message for a store that accepts only strings. */
export async function whyOnlyStrings(
  refused: Call,
  send: (request: Request) => Promise<Call>,
): Promise<string | undefined> {
  const { f, key, value } = refused.request
  if (f !== 'write' || typeof value !== 'number' || isAboutNode(refused)) return undefined
  const isExplained = isUnreadable(refused)
  // A node without a leader decodes the string, and then refuses it for another reason.
  const isDecoded = (call: Call): boolean =>
    call.reply.type === 'ok' || (isExplained && !isBadRequest(call) && !aboutRequest.test(wordsOf(call)))
  let last = refused
  for (const [at, isString] of (isExplained ? [true] : probes).entries()) {
    last = await send({ f, key: `${key}-${at}`, value: isString ? String(value) : value })
    if (isString ? !isDecoded(last) : last.reply.type === 'ok' || isAboutNode(last)) return undefined
  }
  const exchanges = `${exchangeOf(refused)}${exchangeOf(last)}`
  return `the store refuses a number as a value, but not a string:${exchanges}\n  ${advice.encodedValues(refused)}`
}

/**
 * Writes the key whose read has failed, and then reads it in turn with unused keys. Returns the message for a store that
 * fails only the reads of absent keys.
 */
export async function whyOnlyWritten(
  refused: Call,
  write: Request,
  send: (request: Request) => Promise<Call>,
): Promise<string | undefined> {
  const { reply, request, response } = refused
  if (reply.type === 'ok' || reply.contact === 'timed-out' || write.key !== request.key) return undefined
  const written = await send(write)
  if (written.reply.type !== 'ok') return whyOnlyStrings(written, send)
  const failures = [refused]
  let served = refused
  for (const [at, isWritten] of probes.entries()) {
    const read = await send(isWritten ? request : { ...request, key: `${request.key}-${at}` })
    const isAsBefore = read.reply.type !== 'ok' && read.response?.last?.status === response?.last?.status
    if (isWritten ? read.reply.type !== 'ok' : !isAsBefore) return undefined
    if (isWritten) served = read
    else failures.push(read)
  }
  const exchanges = [refused, written, served].map(exchangeOf).join('')
  const what = `writes succeed, and a written key can be read, but each read of an absent key fails:${exchanges}`
  const failure = response?.last
  const condition = failure && (absentCondition(failure) ?? narrowCondition(failures, served))
  if (!condition) return `${what}\n  Such a read must succeed, and return null`
  return (
    `${what}\n  This response seems to stand for an absent key. ${advice.absent(refused, withClientType(refused, failure, condition))}\n` +
    '  A real failure with the same response would then look like an absent key too, and give a false anomaly. If you can, let the store tell them apart'
  )
}

/** Has the status, and also the reason if all these failures give the same. Fewer real failures then match it. */
function narrowCondition(failures: readonly Call[], served: Call): string | undefined {
  const condition = refusalCondition(responsesOf(failures), responsesOf([served]))
  const status = failures[0]?.response?.last?.status
  if (status === served.response?.last?.status || condition?.startsWith('{ $status:')) return condition
  return `{ $status: ${status}${condition ? `,${condition.slice(1)}` : ' }'}`
}

/** The error alone would contain the remarks of the tester. */
function wordsOf({ reply, response }: Sent): string {
  return response?.last ? JSON.stringify(response.last.body ?? '') : reply.type === 'ok' ? '' : reply.error
}
