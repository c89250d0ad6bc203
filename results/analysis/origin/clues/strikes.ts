/** Finds the disk calls that faults struck before a failure, and what their nodes did next. */
import { sourceText } from '../../../../cluster/interfaces/stacks.ts'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import type { Instant } from '../../../../cluster/interfaces/tape.ts'
import type { Acknowledgement, Strike } from '../../../store/clues.ts'
import { describeRequest, outcomeOf, shownOperation } from '../../../store/operations.ts'
import { brokenBefore, type Records, responsesOf } from '../../records/records.ts'
import { printable } from '../../trail/evidence/quote.ts'

type Hit = Extract<SystemEvent, { type: 'disk-hit' }>

const strikesAtMost = 2
/** Each costs a search of the tape. */
const candidatesAtMost = 12

/** The last ones at the node that failed, or else at any node. The most telling comes first. */
export function strikesOf(records: Records): Strike[] {
  const { crashed, events, lastUs, stacks } = records
  const isStrike = (event: SystemEvent): boolean =>
    event.type === 'disk-hit'
      ? event.call !== undefined && !event.isStray
      : event.type === 'node-dead' && event.cause === 'crash-point' && !!stacks?.ofDeath(event.node, event.timeUs)?.call
  const all = events.filter((event) => event.timeUs <= lastUs && isStrike(event))
  const failed = crashed ?? brokenBefore(records)?.node
  const own = all.filter((event) => 'node' in event && event.node === failed)
  const ranked = (own.length > 0 ? own : all)
    .slice(-candidatesAtMost)
    .flatMap((event) => strikeOf(event, records) ?? [])
    .reverse()
    .sort((a, b) => rankOf(a) - rankOf(b))
  const distinct = [...Map.groupBy(ranked, kindOf).values()].flatMap((same) => same.slice(0, 1))
  return distinct.slice(0, strikesAtMost)
}

/** A fault that lasts strikes the same line again and again. */
function kindOf(strike: Strike): string {
  const [frame] = strike.stack ?? []
  if (frame) return `${strike.type} ${sourceText(frame)}`
  return strike.type === 'death' ? strike.crashPoint : `${strike.effect} ${strike.call}`
}

/** First come the failed calls after which a node went on, then those that left a part of their work on the disk. */
function rankOf(strike: Strike): number {
  if (strike.type === 'disk-hit' && strike.next) return strike.effect === 'short-write' ? 0 : 1
  if (strike.type === 'death' || strike.effect === 'short-write') return 2
  return strike.exitUs === undefined && strike.effect !== 'stall' ? 3 : 4
}

function strikeOf(event: SystemEvent, records: Records): Strike | undefined {
  if (event.type === 'disk-hit') return ofHit(event, records)
  if (event.type !== 'node-dead') return undefined
  const { crashPoint = '', node, timeUs } = event
  const next = nextInLife(event, records)
  const isPowerCut = next?.type === 'node-dead' && next.cause === 'power-cut'
  const stack = records.stacks?.ofDeath(node, timeUs)?.call
  return { type: 'death', node, timeUs, stack, crashPoint, ...(isPowerCut && { isPowerCut }) }
}

function ofHit(hit: Hit, records: Records): Strike {
  const strike = { ...hit, file: printable(hit.file, 200), ...(records.isSeenLate && { isSeenLate: true as const }) }
  const call = records.stacks?.ofHit(hit)
  if (call === undefined) return strike
  const { order, ...seen } = call
  if (hit.effect === 'stall') return { ...strike, ...seen }
  const end = nextInLife(hit, records)
  const toUs = Math.min(records.lastUs, end?.timeUs ?? Infinity)
  const next = nextAcknowledgement(hit.node, (at) => at.order > order && at.timeUs <= toUs, records)
  const hasExited = end?.type === 'node-dead' && end.timeUs === toUs && end.cause === 'disk'
  return { ...strike, ...seen, ...(next ? { next } : hasExited && { exitUs: toUs }) }
}

/** The next death or start of the node of this event. */
function nextInLife(event: SystemEvent & { node: string }, { events }: Records): SystemEvent | undefined {
  return events
    .slice(events.indexOf(event) + 1)
    .find((each) => (each.type === 'node-dead' || each.type === 'node-started') && each.node === event.node)
}

/** A reply to a heartbeat promises nothing about the disk. */
function nextAcknowledgement(
  node: string,
  isLater: (at: Instant) => boolean,
  { operations, reads, tape }: Records,
): Acknowledgement | undefined {
  const { exchangeOf, messages = [] } = tape?.() ?? {}
  const toPeers = messages.flatMap(({ from, isHeartbeat, raft, sent, to }) => {
    const request = repliedTo.get(raft?.kind)
    if (from !== node || !request || !raft?.isYes || isHeartbeat) return []
    return { at: sent, what: { type: request, peer: to, timeUs: sent.timeUs } }
  })
  const toClients = operations.flatMap((operation) => {
    const shown = shownOperation(operation)
    const [response] = outcomeOf(operation) === 'ok' && shown.node === node ? responsesOf([shown], reads) : []
    const exchange = response?.isRead === false && exchangeOf?.({ ...response, returnUs: response.timeUs })
    if (!response || !exchange) return []
    const request = printable(describeRequest(operation.invocation), 60)
    const key = shown.key && printable(shown.key, 40)
    const what = { type: 'operation' as const, timeUs: response.timeUs, request, ...(key && { key }) }
    return { at: exchange.responded, what }
  })
  const [first] = [...toPeers, ...toClients].filter(({ at }) => isLater(at)).sort((a, b) => a.at.order - b.at.order)
  return first?.what
}

const repliedTo = new Map<string | undefined, 'append' | 'snapshot' | 'vote'>([
  ['append-reply', 'append'],
  ['snapshot-reply', 'snapshot'],
  ['vote-reply', 'vote'],
])
