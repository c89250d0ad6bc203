/**
 * Finds the places in the user's code for reports and the debugger. Each is the stack of one event of the failure: the
 * crash, the repeated message, the message that broke a rule, or the wrong response.
 */
import type { Stack } from '../../../../cluster/interfaces/stacks.ts'
import type { NodeMessage } from '../../../../cluster/interfaces/system.ts'
import { isKind, lostWrites } from '../../../store/anomaly-kinds.ts'
import type { Source } from '../../../store/clues.ts'
import { outcomeOf, shownOperation } from '../../../store/operations.ts'
import { type Fact, isAtWrongNode, type Response, requestViewOf } from '../../../store/origin.ts'
import type { Trail } from '../../../store/trail.ts'
import { brokenBefore, type Records, responsesOf } from '../../records/records.ts'
import { writesOf } from '../../trail/evidence/finder.ts'
import type { Seen } from './clues.ts'

interface Explained {
  readonly facts: readonly Fact[]
  readonly seen: Seen
  readonly trail: Trail
}

/** In the order in which the cause names their events. */
export function sourcesOf({ facts, seen, trail }: Explained, records: Records): Source[] {
  const { crashed: node, lastUs: timeUs, stacks } = records
  if (stacks === undefined) return []
  const stack = node === undefined ? undefined : stacks.ofDeath(node, timeUs)?.crash
  const crash: Source[] = node === undefined || stack === undefined ? [] : [{ type: 'crash', node, timeUs, stack }]
  const isLoop = ['loop', 'oversize'].includes(seen.standstill?.type ?? '')
  const looping = isLoop ? seen.messages.flatMap(ofMessage) : []
  const wrong = wrongResponseOf(facts, records)
  const rule = ofMessage(accusedMessage(records))
  const response = wrong ? ofResponse(wrong, { facts, trail }, records) : []
  return [crash, looping, ...(facts.some(isAtWrongNode) ? [response, rule] : [rule, response])].flat()
}

/** If a write was lost, or refused and yet applied, its response was wrong, and not that of the read which shows this. */
export function wrongResponseOf(facts: readonly Fact[], records: Records): Response | undefined {
  const { core, focus, kind, reads, responses } = records
  const [wrong, source] = [focus?.wrong, focus?.source].map((at = -1) => responsesOf(core.slice(at, at + 1), reads)[0])
  const write = source?.isRead ? undefined : source
  const refusal = isAboutRefusal(records) && (write ?? refusalOf(records))
  if (refusal) return refusal
  const outdated = facts.filter((fact) => fact.type === 'outdated').find(isAtWrongNode)
  return outdated?.response ?? (isKind(kind, ...lostWrites) ? write : undefined) ?? wrong ?? responses.at(-1)
}

/**
 * Whether this response is wrong in every state of its node. Other responses may only reveal earlier
 * damage: a correct handler acknowledges a write that an election loses later, and another one finds it absent.
 */
function isWrongInItself(response: Response, { facts, trail }: Omit<Explained, 'seen'>, records: Records): boolean {
  if (isAboutRefusal(records)) return !response.isRead
  const isSame = ({ node, timeUs }: Response): boolean => node === response.node && timeUs === response.timeUs
  if (facts.some((fact) => isAtWrongNode(fact) && 'response' in fact && isSame(fact.response))) return true
  // The cluster still had the value, and the node read its own state without asking another one.
  const isKept = facts.some(({ type }) => type === 'returned') && brokenBefore(records) === undefined
  return response.isRead && isKept && requestViewOf(response, trail)?.traffic?.sent === 0
}

function isAboutRefusal({ kind }: Records): boolean {
  return isKind(kind, 'value of a failed write', 'aborted read')
}

/** If the core lacks the failed operation, as that of a transaction does, the value that was read identifies it. */
function refusalOf({ core, focus, operations, reads }: Records): Response | undefined {
  const key = focus?.key ?? core[focus?.wrong ?? -1]?.key
  const [refused, ...others] = writesOf(operations).filter(
    (each) => each.operation.completion?.type === 'fail' && each.key === key && each.value === focus?.value,
  )
  return refused && others.length === 0 ? responsesOf([shownOperation(refused.operation)], reads)[0] : undefined
}

function ofMessage(message: NodeMessage | undefined): Source[] {
  if (message?.stack === undefined) return []
  const { from: node, to, sentUs: timeUs, stack } = message
  return [{ type: 'message', node, to, timeUs, stack }]
}

function accusedMessage(records: Records): NodeMessage | undefined {
  const { lines = [], node } = brokenBefore(records) ?? {}
  const { messageId } = lines.findLast((line) => line.node === node) ?? {}
  return messageId === undefined ? undefined : records.traffic?.find(({ id }) => id === messageId)[0]
}

/** The result of a request that was passed on comes from the reply to the forwarder. */
function ofResponse(response: Response, explained: Omit<Explained, 'seen'>, records: Records): Source[] {
  const view = requestViewOf(response, explained.trail)
  if (view?.forwarder !== undefined) {
    const { node, forwarder: to, toUs: timeUs, rows } = view
    const row = rows.findLast((each) => each.type === 'sent' && each.peer === to && each.timeUs === timeUs)
    if (row?.type !== 'sent' || row.stack === undefined) return []
    return [{ type: 'message', node, to, timeUs, stack: row.stack }]
  }
  const { f, node, timeUs } = response
  const stack = records.stacks?.ofResponse(node, timeUs)
  if (stack === undefined) return []
  const isHandler = isWrongInItself(response, explained, records) && !sendsOtherResults(stack, records)
  return [{ type: 'response', node, timeUs, f, stack, ...(isHandler && { isHandler }) }]
}

/** In `respond(await handle(request))`, the handler has returned, and one stack sends reads, writes and refusals alike. */
function sendsOtherResults(stack: Stack, { operations, reads, stacks }: Records): boolean {
  const results = operations.flatMap((operation) =>
    responsesOf([shownOperation(operation)], reads)
      .filter(({ node, timeUs }) => stacks?.ofResponse(node, timeUs) === stack)
      .map(({ isRead }) => (outcomeOf(operation) === 'fail' ? 'refusal' : isRead)),
  )
  return new Set(results).size > 1
}
