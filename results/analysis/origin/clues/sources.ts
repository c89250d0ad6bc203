/**
 * Finds the places in the user's code for annotations, lists of findings and the debugger. Each is the stack of one event of
 * the failure: the crash, the repeated message, the message that broke a rule, or the wrong response.
 */
import type { NodeMessage } from '../../../../cluster/interfaces/system.ts'
import { isKind, lostWrites } from '../../../store/anomaly-kinds.ts'
import type { Source } from '../../../store/clues.ts'
import { shownOperation } from '../../../store/operations.ts'
import { type Fact, isAtWrongNode, type Response, requestViewOf } from '../../../store/origin.ts'
import type { Trail } from '../../../store/trail.ts'
import { brokenBefore, type Records, responsesOf } from '../../records/records.ts'
import { writesOf } from '../../trail/evidence/finder.ts'
import type { Seen } from './clues.ts'
import { decisionIn, type Sent } from './decision.ts'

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
  const looping = ['loop', 'oversize'].includes(seen.standstill?.type ?? '') ? seen.messages.flatMap(ofMessage) : []
  const wrong = wrongResponseOf(facts, records)
  const [rule, response] = [ofRule(records), wrong ? ofResponse(wrong, trail, records) : []]
  const acts = [looping, ...(facts.some(isAtWrongNode) ? [response, rule] : [rule, response])].flat()
  const sent = acts.length === 0 ? [] : sentIn(records)
  const decided = acts.map((source) => {
    const decision = decisionIn(source.stack, sent)
    return decision === undefined ? source : { ...source, decision }
  })
  return [...crash, ...decided]
}

/** Reads and writes may share the line that decides their result, so responses are only successes or refusals. */
function sentIn({ operations, stacks, tape }: Records): Sent[] {
  const responses = operations.flatMap((operation) => {
    const { node, returnUs } = shownOperation(operation)
    const type = operation.completion?.type
    if (node === undefined || returnUs === undefined || (type !== 'ok' && type !== 'fail')) return []
    return { kind: `response ${type}`, stack: stacks?.ofResponse(node, returnUs) }
  })
  return [...(tape?.().messages ?? []).map(({ type, stack }) => ({ kind: type, stack })), ...responses]
}

/** If a write was lost, or refused and yet applied, its response was wrong, and not that of the read which shows this. */
export function wrongResponseOf(facts: readonly Fact[], records: Records): Response | undefined {
  const { core, focus, kind, reads, responses } = records
  const [wrong, source] = [focus?.wrong, focus?.source].map((at = -1) => responsesOf(core.slice(at, at + 1), reads)[0])
  const write = source?.isRead ? undefined : source
  const refusal = isKind(kind, 'value of a failed write', 'aborted read') && (write ?? refusalOf(records))
  if (refusal) return refusal
  const outdated = facts.filter((fact) => fact.type === 'outdated').find(isAtWrongNode)
  return outdated?.response ?? (isKind(kind, ...lostWrites) ? write : undefined) ?? wrong ?? responses.at(-1)
}

/** The core of a key's anomaly has no failed operation, so the value that was read identifies it. */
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

function ofRule(records: Records): Source[] {
  const { lines = [], node } = brokenBefore(records) ?? {}
  const { messageId } = lines.findLast((line) => line.node === node) ?? {}
  return messageId === undefined ? [] : ofMessage(records.traffic?.find(({ id }) => id === messageId)[0])
}

/** The result of a request that was passed on comes from the reply to the forwarder. */
function ofResponse(response: Response, trail: Trail, { stacks }: Records): Source[] {
  const view = requestViewOf(response, trail)
  if (view?.forwarder !== undefined) {
    const { node, forwarder: to, toUs: timeUs, rows } = view
    const { stack } = rows.findLast((row) => row.type === 'sent' && row.peer === to && row.timeUs === timeUs) ?? {}
    return stack ? [{ type: 'message', node, to, timeUs, stack }] : []
  }
  const { f, node, timeUs } = response
  const stack = stacks?.ofResponse(node, timeUs)
  return stack ? [{ type: 'response', node, timeUs, f, stack }] : []
}
