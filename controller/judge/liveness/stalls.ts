/**
 * Finds the faults during which a connected majority acknowledged no write for many failover times.
 *
 * No finite run proves that a system would never have served. So a stall must last until its fault changes, and it counts
 * as proof only if the run rules out each way in which a correct system can look stalled.
 */
import type { Matched } from 'porcupine-ts/formats'
import { majorityOf } from '../../../cluster/audit/elections.ts'
import type { NodeId } from '../../../cluster/system/system.ts'
import { areAllConnected, areConnected, type Phase, peersOf, reaches } from '../../../results/store/phases.ts'
import { overlap, type Period } from '../../../results/store/timeline.ts'
import type { Scene } from './scene.ts'

export interface Stall extends Period {
  /** A majority whose nodes all reach each other. */
  readonly nodes: readonly NodeId[]
  /** Some of them also have a link to or from a node outside. */
  readonly isPartial: boolean
  /** The last failed write at each node that could have led. */
  readonly failed: readonly Matched[]
  /** How a correct system could have shown it, as a clause. */
  readonly excuse: string | undefined
}

const allowedFailovers = 8
const shortestStallUs = 5_000_000
/** The nodes share the machine with the tester, and an election takes several turns of each. */
const lagFactor = 10

export function stallsIn(scene: Scene): Stall[] {
  const { failoverUs, lagMs = 0, phases } = scene
  const boundUs = Math.max(shortestStallUs, allowedFailovers * failoverUs) + lagFactor * lagMs * 1000
  return phases
    .filter((phase) => phase.toUs - phase.fromUs > boundUs && !areAllConnected(phase))
    .flatMap((phase) => stallIn(phase, scene, boundUs) ?? [])
}

function stallIn(phase: Phase, scene: Scene, boundUs: number): Stall | undefined {
  const { changes, disturbances, majority, writes } = scene
  const { toUs } = phase
  const servedUs = writes.reduce((us, write) => (write.toUs <= toUs ? Math.max(us, write.toUs) : us), -Infinity)
  const period = { fromUs: Math.max(phase.fromUs, servedUs), toUs }
  if (servedUs === -Infinity || toUs - period.fromUs <= boundUs) return undefined
  if (disturbances.some((each) => overlap(each, period))) return undefined
  const all = [...phase.nodes.keys()]
  const electable = all.filter((node) => peersOf(phase, node).length >= majority)
  const nodes = largestClique(phase, electable)
  if (nodes.length < majority || !electable.every((node) => areConnected(phase, 'clients', node))) return undefined
  // Silent or hung clients show nothing, so each possible leader must have failed a write late in the stall.
  const late = changes.filter(
    ({ invocation, completion }) =>
      invocation.timeUs > period.fromUs &&
      completion &&
      completion.timeUs <= toUs &&
      completion.timeUs > period.fromUs + 0.75 * boundUs,
  )
  const failed = electable.flatMap((node) => late.findLast(({ invocation }) => invocation.node === node) ?? [])
  if (failed.length < electable.length) return undefined
  const isPartial = all.some(
    (other) =>
      !nodes.includes(other) && nodes.some((node) => reaches(phase, node, other) || reaches(phase, other, node)),
  )
  const stall = { ...period, nodes, isPartial, failed }
  const excuse =
    lacksVoters(stall, scene) ??
    stillRecovers(stall, scene) ??
    splitVote(stall, scene, boundUs) ??
    backlog(stall, scene, boundUs) ??
    slowLeader({ electable, late, toUs }, scene, boundUs)
  return { ...stall, excuse }
}

type Stalled = Pick<Stall, 'fromUs' | 'toUs' | 'nodes'>

function largestClique(phase: Phase, nodes: readonly NodeId[]): readonly NodeId[] {
  const loose = nodes.find((node) => nodes.some((other) => !areConnected(phase, node, other)))
  if (loose === undefined) return nodes
  const among = (isKept: (node: NodeId) => boolean) => largestClique(phase, nodes.filter(isKept))
  const [withIt, without] = [among((node) => areConnected(phase, loose, node)), among((node) => node !== loose)]
  return withIt.length >= without.length ? withIt : without
}

function lacksVoters({ nodes }: Stalled, { messages }: Scene): string | undefined {
  const { voters = [] } = messages ?? {}
  const hasMajority = voters.filter((node) => nodes.includes(node)).length >= majorityOf(voters.length)
  return voters.length === 0 || hasMajority ? undefined : 'some of these nodes never voted, and may be learners'
}

/** After an earlier fault, nodes may wait to reconnect, catch up or work off a backlog. The plan bounds that time. */
function stillRecovers({ nodes, toUs }: Stalled, { disturbances, phases, plan }: Scene): string | undefined {
  const earlier = [...disturbances, ...phases.filter((phase) => !areAllConnected(phase, nodes))]
  const isRecent = earlier.some((each) => each.fromUs < toUs && each.toUs > toUs - plan.recoveryMs * 1000)
  return isRecent ? 'they may still have been recovering from an earlier fault' : undefined
}

/** Raft bounds the number of split votes only by chance. */
function splitVote({ nodes, toUs }: Stalled, { candidacies }: Scene, boundUs: number): string | undefined {
  const recent = candidacies.filter(
    ({ node, timeUs }) => nodes.includes(node) && toUs - boundUs < timeUs && timeUs < toUs,
  )
  const isSplit = recent.some((one) => recent.some((other) => one.term === other.term && one.node !== other.node))
  return isSplit ? 'their votes were split' : undefined
}

/** An overloaded leader makes progress, although each of its clients times out. */
function backlog({ toUs }: Stalled, { messages }: Scene, boundUs: number): string | undefined {
  const hasCommitted = messages?.commitTimesUs?.some((timeUs) => toUs - boundUs / 2 < timeUs && timeUs < toUs)
  return hasCommitted ? 'a leader still committed entries, and may have been overloaded' : undefined
}

/** A leader that waits for the timeout of a lost follower serves, but only patient clients see that. */
function slowLeader(
  { electable, late, toUs }: { electable: readonly NodeId[]; late: readonly Matched[]; toUs: number },
  { reigns }: Scene,
  boundUs: number,
): string | undefined {
  const mayLead = (node: NodeId): boolean =>
    reigns.length === 0 || reigns.some((reign) => reign.node === node && reign.fromUs < toUs && toUs <= reign.toUs)
  const isSlow = (node: NodeId): boolean => {
    const waitsUs = late.flatMap(({ invocation, completion }) =>
      invocation.node === node && completion?.type === 'info' ? completion.timeUs - invocation.timeUs : [],
    )
    return waitsUs.length > 0 && waitsUs.every((us) => us < boundUs / 2)
  }
  const slow = electable.find((node) => mayLead(node) && isSlow(node))
  return slow && `${slow} may only have been slower than the timeout of its clients`
}
