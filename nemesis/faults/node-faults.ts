/** The faults of nodes and their machines: processes, power, and clocks. */

import { seededRandom } from '../../cluster/base/random.ts'
import { defineFault } from '../../cluster/definitions/define-fault.ts'
import type { ClockError, CrashPoint } from '../../cluster/interfaces/controls.ts'
import { knownPick, resolveAt, resolveNodes } from '../../cluster/interfaces/fault.ts'
import type { Place, Target } from '../../cluster/interfaces/fault-target.ts'
import type { NodeId } from '../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import { type FaultEvidence, tookEffect } from '../plan/plan.ts'

export const kill = defineFault({
  name: 'kill',
  summary: 'kill nodes with SIGKILL, then restart them with the data on their disks',
  noun: 'a kill',
  title: 'process kills',
  harm: 'death',
  isOutage: true,
  isInTimeline: true,
  // A pause keeps the memory that a kill removes.
  isRestart: true,
  milder: 'pause',
  picks: { leader: 50, one: 15, minority: 10, majority: 10, all: 15, follower: 0 },
  takesNodes: true,
  resolve: resolveNodes,
  action: () => ({ control: 'crash' }),
  effect: ({ nodes }, events) => proofOf(nodes, deathsIn(events), 'died'),
})

/** A frozen node keeps its connections and still believes that it leads, but runs no code. */
export const pause = defineFault({
  name: 'pause',
  summary: 'pause nodes with SIGSTOP, then resume them',
  noun: 'a pause',
  title: 'process pauses',
  harm: 'separation',
  isOutage: true,
  isInTimeline: true,
  picks: { leader: 55, one: 20, minority: 15, majority: 5, all: 5, follower: 0 },
  takesNodes: true,
  resolve: resolveNodes,
  action: () => ({ control: 'pause' }),
  effect({ nodes }, events) {
    const frozen = events.filter((event) => event.type === 'node-paused')
    return proofOf(nodes, frozen, 'froze')
  },
})

export const power = defineFault({
  name: 'power',
  summary: 'cut the power of nodes, which may lose unsynced writes, then restart them',
  noun: 'a power cut',
  title: 'power cuts',
  harm: 'power loss',
  isOutage: true,
  isInTimeline: true,
  // A kill keeps the unsynced data that a power cut removes.
  milder: 'kill',
  // A lost write is noticed only if a majority of nodes has lost it, so most power cuts hit several nodes at once.
  picks: { all: 25, majority: 25, leader: 25, minority: 10, one: 8, follower: 7 },
  takesNodes: true,
  resolve: resolveNodes,
  action: () => ({ control: 'power' }),
  effect({ nodes }, events) {
    const deaths = deathsIn(events).filter(({ node }) => nodes.includes(node))
    // A cut also removes the unsynced data of a node that is already dead.
    const hit = proofOf(nodes, deaths, 'lost power')
    if (hit === undefined) return undefined
    // The simulation does not count lost bytes.
    const cuts = deaths.filter(({ lostBytes }) => lostBytes !== undefined)
    const lost = cuts.flatMap(({ node, lostBytes }) =>
      lostBytes ? `${node} lost ${lostBytes.toLocaleString('en-US')} unsynced bytes` : [],
    )
    const spared = cuts.flatMap(({ node, spared }) => (spared === undefined ? [] : `${node} ${keptAnyway} ${spared}`))
    return [hit, ...(cuts.length > 0 && lost.length === 0 ? ['the cut found no unsynced data'] : lost), ...spared].join(
      '; ',
    )
  },
})

const keptAnyway = 'kept, whether synced or not,'

/** What a power cut leaves untested, unless it is one of `disk-step:names`. */
export const keptNamesText =
  'No power cut undid the creation or rename of a file, so a missing sync of a directory would pass.'

/** What all power cuts leave to chance. */
export const unsyncedLoadText =
  'No power cut was aimed at a node that had just restarted, so a missing sync of the data that it loads may pass.'

/** Why power cuts with `hasNoData` had no effect, and what changes that. */
export const noDataReason =
  'the nodes wrote nothing in their directories while they served, so the power cuts tested no more than `kill`'
export const noDataAdvice =
  "Keep each node's data in its directory, which is its working directory and {dir} in `start`"
export const noDataText = `${noDataReason}. ${noDataAdvice}`

/** Empty if no death of these nodes has a count of lost bytes. */
export function powerLossOf(
  nodes: readonly NodeId[],
  events: readonly SystemEvent[],
  { isInMemory = false }: { readonly isInMemory?: boolean | undefined },
): Pick<FaultEvidence, 'loss' | 'hasNoData'> {
  const cuts = deathsIn(events).filter(({ node, lostBytes }) => nodes.includes(node) && lostBytes !== undefined)
  if (cuts.length === 0) return {}
  const loss = {
    bytes: cuts.reduce((sum, { lostBytes = 0 }) => sum + lostBytes, 0),
    hasSparedFiles: cuts.some(({ spared }) => spared !== undefined),
  }
  return { loss, ...(!isInMemory && cuts.every(({ hasNoData }) => hasNoData) && { hasNoData: true }) }
}

/**
 * Says how many faults took effect. If no power cut found unsynced data, the cuts tested no more than kills do, so the text
 * adds `including 2 power cuts that found no unsynced data`. `wording` gives the words for the count of all.
 */
export function effectsText(evidence: readonly FaultEvidence[], wording: (count: number) => string): string {
  const proven = evidence.filter(tookEffect)
  const cuts = proven.flatMap(({ loss }) => loss ?? [])
  const count = ({ length }: readonly unknown[]): string => `${length} power ${length === 1 ? 'cut' : 'cuts'}`
  const blind = cuts.filter(({ hasSparedFiles }) => hasSparedFiles)
  const caveat = blind.length === 0 ? '' : ` (in ${count(blind)}, it is unknown for some files what was synced)`
  if (cuts.length === 0 || cuts.some(({ bytes }) => bytes > 0)) return wording(proven.length) + caveat
  return `${wording(proven.length)}, including ${count(cuts)} that found no unsynced data${caveat}`
}

/** Notes for the outcome of a run: the files that power cuts have spared, once for each node. */
export function sparedNotes(events: readonly SystemEvent[]): string[] {
  const byNode = new Map(deathsIn(events).flatMap(({ node, spared }) => (spared === undefined ? [] : [[node, spared]])))
  return Array.from(byNode, ([node, spared]) => `in a power cut, ${node} ${keptAnyway} ${spared}`)
}

/** No runtime has all of them. The built-in nodes mark theirs in the code, and a tracer finds those of other programs. */
const crashPoints: Readonly<Record<CrashPoint, number>> = {
  'before-sync': 26,
  'after-sync': 18,
  'before-send': 16,
  'after-send': 26,
  'before-snapshot': 7,
  'after-snapshot': 7,
  'before-write': 45,
  'before-rename': 10,
}

const leaderOrOne: readonly Place[] = ['leader', 'one']

/** A kill at a random time rarely hits such a moment. */
export const crashPoint = defineFault({
  name: 'crash-point',
  summary: 'kill a node right before or after it writes, syncs, renames, sends or takes a snapshot, then restart it',
  noun: 'a crash point',
  title: 'crashes at a write',
  harm: 'death',
  followsDiskWork: true,
  isInTimeline: true,
  picks: crashPoints,
  // Nodes take few snapshots and rename few files, so the fault often ends before the next time.
  rarePicks: ['before-snapshot', 'after-snapshot', 'before-rename'],
  places: leaderOrOne,
  takesNodes: true,
  resolve(target, view) {
    const { nodes, links, text } = resolveAt(target, view, leaderOrOne)
    return { nodes, links, text: `${text}, ${knownPick(crashPoints, target.pick).replace('-', ' its next ')}` }
  },
  action: ({ pick }) => ({ control: 'crashPoint', point: knownPick(crashPoints, pick) }),
  effect({ nodes }, events, { pick }) {
    const dead = deathsIn(events).filter((death) => death.crashPoint === pick)
    return proofOf(nodes, dead, `died at ${pick}`)
  },
})

const clockPicks = { slow: 40, fast: 30, back: 15, ahead: 15 }

export const clock = defineFault({
  name: 'clock',
  summary: "make a node's clock run fast or slow, or its wall clock jump ahead or back, then correct it",
  noun: 'a clock fault',
  title: 'clock skews',
  picks: clockPicks,
  places: leaderOrOne,
  takesNodes: true,
  resolve(target, view) {
    const { nodes, links, text } = resolveAt(target, view, leaderOrOne)
    const { offsetUs, ratePpm } = clockErrorOf(target)
    const what =
      ratePpm === 0
        ? `jumps ${Math.abs(offsetUs) / 1_000_000} s ${offsetUs > 0 ? 'ahead' : 'back'}`
        : `runs at ${(1_000_000 + ratePpm) / 10_000} % of its speed`
    return { nodes, links, text: `the clock of ${text} ${what}` }
  },
  action: (target) => ({ control: 'clock', error: clockErrorOf(target) }),
  effect({ nodes }, events) {
    const set = events.filter((event) => event.type === 'clock-set')
    const hit = nodes.filter((node) => set.some((event) => event.node === node))
    return hit.length === 0 ? undefined : `the clock of ${hit.join(', ')} was wrong`
  },
})

/** The clock error that a target stands for. */
export function clockErrorOf({ pick, draw }: Target): ClockError {
  const known = knownPick(clockPicks, pick)
  const random = seededRandom(draw).fork('clock')
  switch (known) {
    case 'fast':
      return { offsetUs: 0, ratePpm: random.between(1, 30) * 100_000 }
    case 'slow':
      return { offsetUs: 0, ratePpm: -random.between(2, 18) * 50_000 }
    case 'ahead':
      return { offsetUs: random.between(100, 3_600_000) * 1000, ratePpm: 0 }
    case 'back':
      return { offsetUs: -random.between(100, 3_600_000) * 1000, ratePpm: 0 }
    default:
      return known satisfies never
  }
}

/** The deaths that the tester has caused. */
export function deathsIn(events: readonly SystemEvent[]) {
  return events.filter((event) => event.type === 'node-dead').filter(({ wanted }) => wanted)
}

/** The proof that nodes were hit, such as `n1, n3 died`; `undefined` if no event is about one of them. */
function proofOf(
  nodes: readonly NodeId[],
  events: readonly { readonly node: NodeId }[],
  what: string,
): string | undefined {
  const hit = nodes.filter((node) => events.some((event) => event.node === node))
  return hit.length === 0 ? undefined : `${hit.join(', ')} ${what}`
}
