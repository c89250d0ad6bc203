/** The nodes that a failure points to, the most likely first. */
import { isKind } from '../../store/anomaly-kinds.ts'
import { type Fact, isAtWrongNode, type Response } from '../../store/origin.ts'
import { isAboutLiveness } from '../../store/problems.ts'
import { nearUs, type Records, type Suspect } from '../records/records.ts'
import { unacknowledgedWriteOf } from '../records/values.ts'
import { isolationsOf } from '../timeline/isolations.ts'
import { joined, ofNode, spansAt } from '../timeline/timeline.ts'
import type { Seen } from './clues/clues.ts'

export function suspectsOf(facts: readonly Fact[], records: Records): Suspect[] {
  const { type, kind, example, timesUs, crashed, invariant, invariants = [] } = records
  const [timeUs] = timesUs
  // The settings explain these anomalies, whatever happened to the nodes.
  if (facts.some((fact) => fact.type === 'isolation-level' || fact.type === 'other-key')) return []
  if (type === 'recovery') return stuckNodes(facts, records)
  const broken = [invariant ?? [], invariants].flat().map(({ node, term, timeUs }): Suspect => {
    // A message of a reign that has ended comes late. The reason is what kept the node from learning of its successor.
    const deposedUs = ofNode(records.reigns, node).findLast(({ election }) => election.term === term)?.toUs ?? Infinity
    return { node, timeUs, act: 'broke-rule', ...(deposedUs < timeUs && { deposedUs }) }
  })
  if (type === 'anomaly' && !isAboutLiveness(kind)) {
    // Replicas may have diverged at a write long before the reads that show it.
    const hasDiverged =
      isKind(kind, 'replicas that differ') && example.length > 1 && example.every(({ f }) => f === 'read')
    const responders = isKind(kind, 'value of a failed write', 'aborted read')
      ? writerOf(records, 'fail')
      : [...(hasDiverged ? writerOf(records, 'info') : []), ...respondersOf(facts, records)]
    const earlier = broken.slice(0, 1).filter((first) => responders.some((each) => first.timeUs <= each.timeUs))
    return [...earlier, ...responders]
  }
  if (timeUs === undefined) return []
  if (type === 'rule') return broken.filter((each) => each.timeUs === timeUs)
  if (crashed !== undefined) {
    const isRunaway = records.events.some(
      (event) => event.type === 'node-dead' && event.cause === 'runaway' && event.timeUs === timeUs,
    )
    return [{ node: crashed, timeUs, act: isRunaway ? 'ran-wild' : 'crashed' }]
  }
  if (kind === 'needless election') return lastAbsent(records, timeUs)
  if (kind !== 'no progress') return []
  const sinceUs = facts.find((fact) => fact.type === 'stalled-since')?.lastOkUs
  return sinceUs === undefined
    ? spansAt(records.reigns, timeUs - 1).map(({ node }) => ({ node, timeUs }))
    : spansAt(records.reigns, sinceUs).map(({ node }) => ({ node, timeUs: sinceUs + nearUs }))
}

/** The follower of a standstill or else its leader, and a node that voted for two leaders. */
export function suspectsIn({ standstill, votes, messages }: Seen, { lastUs }: Records): Suspect[] {
  const voters = votes?.leaders.flatMap((leader) => (leader.isLate ? [] : leader.voters)) ?? []
  const twice = messages.findLast(({ from }) => voters.indexOf(from) !== voters.lastIndexOf(from))
  if (twice) return [{ node: twice.from, timeUs: Math.min(twice.sentUs, lastUs), act: 'broke-rule' }]
  if (standstill === undefined) return []
  const { senders, receivers, fromUs } = standstill
  const isOfElections = standstill.type === 'loop' ? standstill.name.endsWith('vote') : senders.length > 1
  const isOfLeader = receivers.length > 1 || (standstill.type === 'replication' && standstill.isStuck)
  const [node] = isOfElections ? [] : isOfLeader ? senders : receivers
  // Flows are counted by the second.
  const timeUs = fromUs + nearUs
  // The entries that a follower asks for may be gone with the leader's last snapshot.
  const isRefused = standstill.type === 'loop' && standstill.name === 'append' && standstill.answer === 'no'
  const leaders = (isRefused && !isOfLeader ? senders : []).map(
    (each): Suspect => ({ node: each, timeUs, act: 'stalled', only: 'snapshot-taken' }),
  )
  return node === undefined ? [] : [{ node, timeUs, act: 'stalled' }, ...leaders]
}

function writerOf({ example, operations }: Records, type: 'fail' | 'info'): Suspect[] {
  const write = unacknowledgedWriteOf(example, operations, type)
  if (write?.completion === undefined) return []
  const { node = write.invocation.node, f, timeUs } = write.completion
  return node === undefined
    ? []
    : [{ node, timeUs, sinceUs: write.invocation.timeUs, act: type === 'fail' ? 'refused' : 'left-open', f }]
}

/** A leader that was deposed during its request, and the nodes that the facts blame, or else the last one to respond. */
function respondersOf(facts: readonly Fact[], records: Records): Suspect[] {
  const responses = records.responses.toSorted((a, b) => b.timeUs - a.timeUs)
  const blamed = [...facts.filter(isAtWrongNode), ...facts].flatMap((fact) => {
    if (fact.type === 'loss') return fact.isLater ? [] : { ...responder(fact.lacked), sinceUs: fact.had.timeUs }
    return 'response' in fact ? responder(fact.response) : []
  })
  // A value that no read ever showed may have been acknowledged wrongly.
  const writers = facts.flatMap((fact) =>
    fact.type === 'loss' && !fact.had.isRead && !fact.isUnconfirmed ? responder(fact.had) : [],
  )
  const deposed = responses.filter(({ node, callUs, timeUs }) =>
    joined(ofNode(records.reigns, node)).some(({ toUs }) => callUs < toUs && toUs <= timeUs),
  )
  const others = blamed.length > 0 ? [...blamed, ...writers] : responses.slice(0, 1).map(responder)
  return [...deposed.map(responder), ...others]
}

function responder({ node, timeUs, callUs, f, isRead, isMissed }: Response): Suspect {
  return { node, timeUs, sinceUs: callUs, ...(!isMissed && { act: isRead ? 'served' : 'acknowledged', f }) }
}

/** The nodes that are missing or behind. If the whole cluster serves nothing, its first and last leader since then come first. */
function stuckNodes(facts: readonly Fact[], { down, lastUs, recovery, reigns, statuses = [] }: Records): Suspect[] {
  const behind = statuses
    .filter(({ applied, group }) => statuses.some((other) => other.group === group && other.applied > applied))
    .sort((a, b) => a.applied - b.applied)
  const isServing = recovery?.servedMs !== undefined
  const nodes = [
    ...(isServing ? [] : reigns.slice(-1).map(({ node }) => node)),
    ...(recovery?.absent?.nodes ?? []),
    ...(recovery?.hung?.nodes ?? []),
    ...down.flatMap(({ node, toUs }) => (toUs === Infinity ? node : [])),
    ...(isServing ? behind.slice(0, recovery.behind.length).map(({ node }) => node) : []),
  ]
  const lastOkUs = facts.find((fact) => fact.type === 'outage')?.lastOkUs ?? Infinity
  const first = reigns.slice(0, -1).find(({ fromUs }) => fromUs > lastOkUs)
  return [
    ...(first ? [{ node: first.node, timeUs: first.fromUs }] : []),
    ...nodes.map((node) => ({ node, timeUs: lastUs, sinceUs: 0 })),
  ]
}

/** The node that was last cut off, paused or down before this time. */
function lastAbsent(records: Records, timeUs: number): Suspect[] {
  const isolations = records.nodes.flatMap((node) => isolationsOf(records, node).map((each) => ({ ...each, node })))
  return [...isolations, ...records.paused, ...records.down]
    .filter(({ toUs }) => toUs <= timeUs)
    .sort((a, b) => a.toUs - b.toUs)
    .slice(-1)
    .map(({ node }) => ({ node, timeUs }))
}
