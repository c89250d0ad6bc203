/**
 * The rules of `protocol: raft` that the reported leaders can break.
 *
 * Only reports of leaders count. A follower or candidate may show a term that is not on its disk yet, and lose it in a
 * crash. A leader has stored its term before it counted its own vote (Raft, figure 2).
 */

import type { NodeId } from '../../../../cluster/interfaces/system.ts'
import { isWipe, type SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import { Election, termWentBack } from '../../../../cluster/messages/audit/rules/elections.ts'
import { factsOf } from '../../../../cluster/messages/audit/rules/rules.ts'
import { wholeNumber } from '../../../../cluster/messages/raft/roles.ts'
import type { Suspicion } from './suspicion.ts'

/** A node has reported that it leads a term. It did so at some moment before `timeUs`. */
interface Reign {
  readonly node: NodeId
  readonly timeUs: number
  readonly term: number
  readonly group: string | undefined
  readonly isLogged: boolean
}

export function electionSuspicions(events: readonly SystemEvent[]): Suspicion[] {
  return [...twoLeaders(events), ...termsThatWentBack(events)]
}

export function reportsTerms(events: readonly SystemEvent[]): boolean {
  return events.some((event) => reignIn(event) !== undefined)
}

/**
 * At most one leader is elected in a term. Each group counts its own terms.
 *
 * A wipe deletes a vote. If the node returns under its old id, it may vote again in a term that had begun before.
 */
function twoLeaders(events: readonly SystemEvent[]): Suspicion[] {
  const found: Suspicion[] = []
  const elections = new Map<string, Election>()
  let highestTerm = Number.NEGATIVE_INFINITY
  let wipe: { readonly node: NodeId; readonly term: number } | undefined
  for (const event of events) {
    if (isWipe(event)) wipe = { node: event.node, term: highestTerm }
    const reign = reignIn(event)
    if (reign === undefined) continue
    const { group, node, term, timeUs } = reign
    highestTerm = Math.max(highestTerm, term)
    const key = JSON.stringify([group, term])
    const election = elections.getOrInsertComputed(key, () => new Election(term))
    const broken = election.led(node, undefined)
    if (broken === undefined) continue
    const sentence = `${broken.sentence}${inShard(group)}`
    const exemption = wipe && term <= wipe.term ? `${wipe.node} had been wiped, which deleted its vote` : undefined
    found.push({ name: 'election-safety', node, timeUs, ...factsOf(broken), sentence, exemption })
  }
  return found
}

/**
 * A node's term never decreases, not even by a restart. Raft 5.1. Only a wipe lets it begin again.
 *
 * The polls of one node are sent one at a time, and its log is read in order. A poll may overtake a log line, though, and
 * one node may overtake another. So a report is compared only with those of the same node and source.
 */
function termsThatWentBack(events: readonly SystemEvent[]): Suspicion[] {
  const found: Suspicion[] = []
  const reigns = new Map<NodeId, readonly Reign[]>()
  for (const event of events) {
    if (isWipe(event)) reigns.delete(event.node)
    const reign = reignIn(event)
    if (reign === undefined) continue
    const { group, isLogged, node, term, timeUs } = reign
    const own = reigns.get(node) ?? []
    const last = own.find((each) => each.group === group && each.isLogged === isLogged)
    reigns.set(node, [...own.filter((each) => each !== last), reign])
    const sentence = () =>
      `${node} became leader of term ${term}${inShard(group)}, although it had already led term ${last?.term}`
    const broken = last && termWentBack({ stored: last.term, term }, sentence)
    if (broken) found.push({ name: 'term-went-back', node, timeUs, ...broken })
  }
  return found
}

function reignIn(event: SystemEvent): Reign | undefined {
  if (event.type !== 'trace' || event.event.type !== 'role') return undefined
  const { group, isAmbiguous, isLogged = false, isTermZero, role, term } = event.event
  const isMissing = isLogged && term === 0 && !isTermZero
  // `Number` would turn the `null` of a definition in JavaScript into 0.
  if (role !== 'leader' || isAmbiguous || isMissing || wholeNumber(term) === undefined) return undefined
  // A definition in JavaScript may pass on the term as the string that its node has sent.
  return { node: event.node, timeUs: event.timeUs, term: Number(term), group, isLogged }
}

function inShard(group: string | undefined): string {
  return group === undefined ? '' : ` in shard ${group}`
}
