/** Looks for the cause of a failure in the messages and logs of the nodes. */

import type { NodeMessage, QuotedLine } from '../../../../cluster/interfaces/system.ts'
import { quoteOf } from '../../../../cluster/messages/audit/quote.ts'
import type { Clues, Loop } from '../../../store/clues.ts'
import { isMessageStorm } from '../../../store/failure.ts'
import type { Fact } from '../../../store/origin.ts'
import { brokenBefore, nearUs, type Records, runawayKind } from '../../records/records.ts'
import { type Stall, stallOf } from '../../records/stalls.ts'
import { newErrorsOf } from './new-errors.ts'
import { oversizeOf } from './oversize.ts'
import { floodOf, standstillOf } from './standstill.ts'
import { waitsOf } from './waits.ts'

/** The clues before they are stored, with whole messages. */
export interface Seen extends Omit<Clues, 'quoted' | 'sources'> {
  readonly messages: readonly NodeMessage[]
}

const quotedAtMost = 4

export function seenIn(facts: readonly Fact[], records: Records): Seen {
  const seen = stalled(records) ?? flooded(records) ?? handled(records) ?? voted(facts, records) ?? { messages: [] }
  const halted = facts.flatMap((fact) => (fact.type === 'halted' ? fact.errors : []))
  const involved = seen.standstill && [...seen.standstill.senders, ...seen.standstill.receivers]
  const errors = newErrorsOf(records, { halted, involved })
  const waits = waitsOf(records)
  return { ...seen, ...(waits.length > 0 && { waits }), ...(errors.length > 0 && { errors }) }
}

export function quotesOf({ messages }: Seen): QuotedLine[] {
  return messages.slice(-quotedAtMost).map(({ id = 0, body, ...message }) => quoteOf({ ...message, id, body }))
}

function stalled(records: Records): Seen | undefined {
  const { faults, traffic } = records
  const stall = traffic && stallOf(records)
  // The terms and indexes of several shards cannot be compared.
  if (stall === undefined || records.reigns.some(({ shard }) => shard !== undefined)) return undefined
  const healthy = { fromUs: 0, toUs: Math.min(stall.fromUs, ...faults.map(({ beganUs = Infinity }) => beganUs)) }
  const shown = oversizeOf(traffic?.rejections() ?? [], stall) ?? standstillOf(traffic?.flows() ?? [], stall, healthy)
  if (shown === undefined) return undefined
  const { standstill, exchange } = shown
  const isSeen = standstill.type === 'loop' && standstill.answer !== 'none' && standstill.answer !== 'lost'
  if (!isSeen && standstill.type !== 'oversize' && !traffic?.isComplete()) return undefined
  const winners = standstill.type === 'loop' ? silentWinnersOf(standstill, stall, records) : []
  // The votes are not at fault then, so they are not quoted.
  if (standstill.type === 'loop' && winners.length > 0) return { standstill: { ...standstill, winners }, messages: [] }
  return { standstill, messages: exchange }
}

/** A loop of votes is found only if no node has sent an append in the second half of the stall. */
function silentWinnersOf({ isRaft, name, terms }: Loop, { fromUs, toUs, nodes }: Stall, { reigns }: Records): string[] {
  if (!isRaft || !name.endsWith('vote') || terms) return []
  const late = reigns.filter(({ election }) => (fromUs + toUs) / 2 < election.timeUs && election.timeUs < toUs - nearUs)
  return nodes.filter((node) => late.some((reign) => reign.node === node))
}

function flooded(records: Records): Seen | undefined {
  const { crashed, lastUs, traffic } = records
  if (traffic === undefined || crashed === undefined || !isMessageStorm(runawayKind(records))) return undefined
  const shown = floodOf(traffic.flows(), crashed, lastUs)
  return shown && { standstill: shown.standstill, messages: shown.exchange }
}

function handled({ crashed: node, lastUs, stacks, traffic }: Records): Seen | undefined {
  const input = node === undefined ? undefined : stacks?.ofDeath(node, lastUs)?.input
  if (node === undefined || input === undefined) return undefined
  if (input.request !== undefined) return { handling: { node, request: input.request }, messages: [] }
  const messages = traffic?.find(({ id }) => input.messageIds.includes(id)) ?? []
  const from = messages[0]?.from
  return from === undefined
    ? undefined
    : { handling: { node, from, texts: messages.map(({ text }) => text) }, messages }
}

/** Two leaders of one term are explained by their votes, unless a broken rule has named those. */
function voted(facts: readonly Fact[], records: Records): Seen | undefined {
  const { lastUs, reigns, traffic } = records
  const broken = brokenBefore(records)
  if (broken?.lines !== undefined && broken.rule !== 'two-leaders') return undefined
  const term =
    broken?.rule === 'two-leaders' ? broken.term : facts.find((fact) => fact.type === 'two-leaders')?.first.term
  if (term === undefined) return undefined
  const leaders = new Set([
    ...reigns.flatMap(({ node, election }) => (election.term === term ? node : [])),
    ...(broken?.lines ?? []).map(({ node }) => node),
  ])
  // A candidate may count a vote of an earlier election that reaches it late.
  const timeUs = broken?.timeUs ?? lastUs
  const grants = traffic?.find(
    ({ raft, receivedUs = Infinity, term: own = Infinity, to }) =>
      raft?.kind === 'vote-reply' &&
      raft.isYes === true &&
      leaders.has(to) &&
      receivedUs <= timeUs &&
      (own === term || (own < term && receivedUs > timeUs - nearUs)),
  )
  const shown = [...leaders].map((node) => {
    const own = (grants ?? []).filter(({ to }) => to === node)
    const isLate = !own.some((each) => each.term === term)
    const messages = [
      ...new Map(own.filter((each) => isLate || each.term === term).map((each) => [each.from, each])).values(),
    ]
    return { node, voters: messages.map(({ from }) => from).sort(), isLate, messages }
  })
  const messages = shown.flatMap((each) => each.messages).sort((a, b) => a.sentUs - b.sentUs)
  const votes = shown.map(({ node, voters, isLate }) => ({
    node,
    voters,
    ...(isLate && voters.length > 0 && { isLate }),
  }))
  return messages.length === 0 ? undefined : { votes: { term, leaders: votes }, messages }
}
