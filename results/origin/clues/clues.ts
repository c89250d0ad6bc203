/** Looks for the cause of a failure in the messages and logs of the nodes. */
import { quoteOf } from '../../../cluster/audit/messages/quote.ts'
import type { NodeMessage, QuotedLine } from '../../../cluster/system/system.ts'
import type { Clues } from '../../store/clues.ts'
import type { Fact } from '../../store/origin.ts'
import { brokenBefore, type Records } from '../records.ts'
import { repeatedLine } from './log-lines.ts'
import { stallOf } from './stalls.ts'
import { standstillOf } from './standstill.ts'

/** The clues before they are stored, with whole messages. */
export interface Seen extends Omit<Clues, 'quoted' | 'sources'> {
  readonly messages: readonly NodeMessage[]
}

const quotedAtMost = 4

export function seenIn(facts: readonly Fact[], records: Records): Seen {
  return stalled(records) ?? handled(records) ?? voted(facts, records) ?? { messages: [] }
}

export function quotesOf({ messages }: Seen): QuotedLine[] {
  return messages.slice(-quotedAtMost).map(({ id = 0, body, ...message }) => quoteOf({ ...message, id, body }))
}

function stalled(records: Records): Seen | undefined {
  const { traffic, logLines, faults } = records
  const stall = traffic && stallOf(records)
  if (stall === undefined) return undefined
  const healthy = { fromUs: 0, toUs: Math.min(stall.fromUs, ...faults.map(({ beganUs = Infinity }) => beganUs)) }
  const shown = standstillOf(traffic?.flows() ?? [], stall, healthy)
  if (shown === undefined) return undefined
  const { standstill, exchange } = shown
  const nodes = [...standstill.senders, ...standstill.receivers]
  const fromUs = Math.max(stall.fromUs, standstill.fromUs)
  const logged = repeatedLine(logLines?.() ?? [], { nodes, healthy, fromUs, toUs: stall.toUs })
  return { standstill, messages: exchange, ...(logged && { logged }) }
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
  const { reigns, traffic } = records
  const broken = brokenBefore(records)
  if (broken?.lines !== undefined && broken.rule !== 'two-leaders') return undefined
  const term =
    broken?.rule === 'two-leaders' ? broken.term : facts.find((fact) => fact.type === 'two-leaders')?.first.term
  if (term === undefined) return undefined
  const leaders = new Set([
    ...reigns.flatMap(({ node, election }) => (election.term === term ? node : [])),
    ...(broken?.lines ?? []).map(({ node }) => node),
  ])
  const grants = traffic?.find(
    (each) =>
      each.term === term && each.raft?.kind === 'vote-reply' && each.raft.isYes === true && leaders.has(each.to),
  )
  const messages = [...Map.groupBy(grants ?? [], ({ from, to }) => `${from} ${to}`).values()].flatMap(
    (same) => same.find(({ receivedUs }) => receivedUs !== undefined) ?? [],
  )
  if (messages.length === 0) return undefined
  const votersOf = (node: string): string[] => messages.flatMap(({ from, to }) => (to === node ? from : [])).sort()
  return { votes: { term, leaders: [...leaders].map((node) => ({ node, voters: votersOf(node) })) }, messages }
}
