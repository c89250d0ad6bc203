/**
 * The ways in which a correct system can serve no write although a majority is connected. A liveness check waits with silent
 * clients and for a generous time, so split votes, backlogs, slow leaders and slow elections need no exemption.
 */
import type { Matched } from 'porcupine-ts/formats'
import type { NodeId } from '../../../../cluster/interfaces/system.ts'
import { promisedProgress, type SystemKind } from '../../../../cluster/interfaces/system-kind.ts'
import { majorityOf } from '../../../../cluster/messages/audit/rules/elections.ts'
import type { Absence, Exemption, Majority } from '../../../../nemesis/plan/liveness-check.ts'

export type Promising = Pick<SystemKind, 'protocol' | 'promises' | 'audit'>

/** What a run has shown so far. */
export interface Known {
  readonly kind: Promising
  /** The nodes that have exchanged messages of Raft. Empty if the messages do not show the members. */
  readonly members: readonly NodeId[]
  /** The nodes that have asked for a vote or granted one. Empty if the messages are not understood. */
  readonly voters: readonly NodeId[]
  /** The nodes that were running during an election. Default: none. */
  readonly witnesses?: readonly NodeId[]
  /** The messages are understood, but show no election. Default: false. */
  readonly lacksElection?: boolean
  /** The nodes that have stood for election, or led. */
  readonly candidates: readonly NodeId[]
  /** The definition promotes learners, and a node has joined, but no list has ever marked one. Default: false. */
  readonly mayHideLearners?: boolean
  /** The members have changed, and the majority may not know that yet. */
  readonly mayMissChange: boolean
  /** The writes of the ordinary clients. Present only if the liveness check cannot send its own. */
  readonly clientWrites?: readonly Matched[]
}

export function exemptionFor(absence: Absence, known: Known): Exemption | undefined {
  const text =
    whyUnpromised(absence, known.kind) ??
    lacksMembers(absence, known) ??
    hasLearners(absence, known) ??
    blamesClients(absence, known)
  return text === undefined ? (unequalLogs(absence, known) ?? unknownVoters(absence, known)) : { text }
}

export function whyUnpromised({ isPartial }: Pick<Majority, 'isPartial'>, kind: Promising): string | undefined {
  const needed = isPartial ? 'partial-partitions' : 'clean-partitions'
  const promised = promisedProgress(kind)
  if (promised === needed || promised === 'partial-partitions') return undefined
  return `the definition has no \`promises: { progress: ${needed} }\``
}

/** A node may run without ever joining the cluster. */
function lacksMembers({ nodes }: Majority, { members }: Known): string | undefined {
  const strangers = nodes.filter((node) => !members.includes(node))
  if (members.length === 0 || strangers.length === 0 || haveMajority(nodes, members)) return undefined
  const [they, them] = strangers.length === 1 ? ['it may be no member', 'it'] : ['they may be no members', 'them']
  return `${strangers.join(', ')} never exchanged a message of Raft, so ${they}. To run without ${them}, write \`vary: { nodes: [${members.length}] }\``
}

/** A node that has run during an election without a vote is a learner, so it does not count toward the majority. */
function hasLearners({ nodes }: Majority, known: Known): string | undefined {
  const { candidates, lacksElection, voters, witnesses = [] } = known
  const learners = witnesses.filter((node) => !voters.includes(node) && !candidates.includes(node))
  const others = nodes.filter((node) => !learners.includes(node))
  if (lacksElection || others.length === nodes.length) return undefined
  return haveMajority(others, [...new Set([...voters, ...candidates, ...others])])
    ? undefined
    : 'some of these nodes never voted, and may be learners'
}

/**
 * Only an election shows which members are learners. Without one, as under a founder that leads the first term, the
 * cluster is taken to have at least three voters, so it must survive the loss of one member.
 */
function unknownVoters({ absent, nodes }: Majority, known: Known): Exemption | undefined {
  const { candidates, kind, lacksElection, mayHideLearners, members, voters } = known
  if (mayHideLearners)
    return {
      text: 'a new member may still be a learner, as no list has marked one',
      remedy: 'Check `members.list.isLearner` in the definition',
    }
  const lacksVoters = voters.length > 0 && !haveMajority(nodes, [...new Set([...voters, ...candidates])])
  if (lacksVoters && !lacksElection)
    return {
      text: 'some of these nodes did not run during any election, and may be learners',
      remedy: 'Add `parallel: true` to the definition, so that all nodes start before the first election',
    }
  const lost = absent.filter((node) => members.includes(node))
  if (!lacksElection || (lost.length <= 1 && !lacksVoters) || kind.promises?.progress) return undefined
  return {
    text: 'no election has shown which nodes are voters',
    remedy:
      'If all nodes vote, add `promises: { progress: clean-partitions }` to the definition. If some are learners, add `promises: { progress: false }`',
  }
}

function haveMajority(nodes: readonly NodeId[], all: readonly NodeId[]): boolean {
  return all.filter((node) => nodes.includes(node)).length >= majorityOf(all.length)
}

/** Other operations, such as transactions, may wait for a lock of a client at a lost node. */
const plainWrites = ['write', 'cas', 'delete', 'append', 'add', 'put', 'send']
/** A leader may wait this long for a lost follower before it responds. */
const longTimeoutUs = 4_000_000

/** The ordinary clients may hang at an absent node, wait for locks, or give up on a slow leader. */
function blamesClients({ fromUs, leader, nodes, toUs }: Absence, { clientWrites, kind }: Known): string | undefined {
  if (clientWrites === undefined) return undefined
  const lateUs = toUs - (toUs - fromUs) / 4
  const late = clientWrites.filter(
    ({ invocation, completion }) => invocation.timeUs > fromUs && (completion?.timeUs ?? 0) > lateUs,
  )
  const at = (node: NodeId): Matched[] => late.filter(({ invocation }) => invocation.node === node)
  const unasked = nodes.find((node) => at(node).length === 0)
  if (unasked !== undefined) return `no client sent a write to ${unasked} in the end`
  if (!kind.promises?.progress && !late.every(({ invocation }) => plainWrites.includes(invocation.f)))
    return 'these operations may have waited for locks, and the definition has no `promises: { progress: clean-partitions }`'
  const isSlow = (node: NodeId): boolean => {
    const waitsUs = at(node).flatMap(({ invocation, completion }) =>
      completion?.type === 'info' ? completion.timeUs - invocation.timeUs : [],
    )
    return waitsUs.length > 0 && waitsUs.every((us) => us < longTimeoutUs)
  }
  const slow = (leader !== undefined && nodes.includes(leader) ? [leader] : nodes).find(isSlow)
  return slow && `${slow} may only have been slower than the timeout of its clients`
}

/**
 * A voter that never stands for election blocks the others if it has the longest log. That cannot happen if all logs are
 * equal, or the leader stays. A definition that promises progress explicitly rules it out too.
 */
function unequalLogs({ isCalm, leader, nodes }: Majority, known: Known): Exemption | undefined {
  if (isCalm) return undefined
  if (known.mayMissChange) return { text: 'some of these nodes may not have known the newest members', needsCalm: true }
  const passive = nodes.filter((node) => !known.candidates.includes(node))
  if (passive.length === 0 || nodes.includes(leader ?? '') || known.kind.promises?.progress) return undefined
  return { text: `${passive.join(', ')} never stood for election, and may have had the longest log`, needsCalm: true }
}
