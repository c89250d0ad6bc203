/**
 * Experiments that tell the requests which a store will never accept from those that it refuses while it elects a leader.
 * Neither a status nor a wording proves that, because a store may send any error until it has a leader.
 */
import type { Request } from '../../interfaces/operation.ts'
import { readable } from '../../machine/processes/program-output.ts'
import { advice, withClientType } from './advice.ts'
import { type Call, responsesOf } from './calls.ts'
import { absentCondition, refusalCondition } from './yaml-advice.ts'

/** The request and its response, on lines that begin with a newline. */
export function exchangeOf({ node, reply, request, response }: Call): string {
  const sent = response?.sent ?? JSON.stringify(request)
  const received = (response?.last && response.texts?.at(-1)) ?? (reply.type === 'ok' ? 'ok' : reply.error)
  return `\n    ${request.f} at ${node} → ${readable(sent)}\n    ${request.f} at ${node} ← ${readable(received).trim()}`
}

/**
 * The order in which an experiment sends its two kinds of requests. A store that refuses requests at random matches it at most once in
 * 65,536 attempts, and one that ends its election in between never does.
 */
const probes = [...'ssnnsnsnnssnsnns'].map((each) => each === 's')

/** Repeats a refused write with its number as a string. Returns the message for a store that accepts only strings. */
export async function whyOnlyStrings(
  refused: Call,
  send: (request: Request) => Promise<Call>,
): Promise<string | undefined> {
  const { f, key, value } = refused.request
  if (
    f !== 'write' ||
    typeof value !== 'number' ||
    refused.reply.type === 'ok' ||
    refused.reply.contact === 'timed-out'
  )
    return undefined
  let last = refused
  for (const [at, isString] of probes.entries()) {
    last = await send({ f, key: `${key}-${at}`, value: isString ? String(value) : value })
    if (isString !== (last.reply.type === 'ok')) return undefined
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
