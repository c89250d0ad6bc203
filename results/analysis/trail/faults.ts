/** Lists the faults that had hit the nodes of a failure by its end. */
import { type FaultEvidence, isStillActive } from '../../../nemesis/plan/plan.ts'
import { diskHarmOf, traitsOf, usesControl } from '../../../nemesis/registry.ts'
import type { FaultList, ListedFault, Subject, Trail } from '../../store/trail.ts'
import type { Records } from '../records/records.ts'
import { repairedUs } from '../timeline/repairs.ts'
import { printable } from './evidence/quote.ts'
import { concernedIn, endOf } from './lives.ts'

export const faultsAtMost = 10
const lastingAtMost = 4

/**
 * If there are too many, the last ones whose damage outlasts them come first. Then come those that were active at a row of
 * the trail, and then the latest.
 */
export function faultListOf(trail: Trail, records: Records): FaultList | undefined {
  const toUs = endOf(records)
  const latestFirst = faultsBehind(trail[0], records).reverse()
  if (trail.length === 0 || latestFirst.length === 0) return undefined
  const timesUs = trail.flatMap((view) => [
    ...view.rows.flatMap(({ timeUs, type }) => (type === 'event' ? [] : timeUs)),
    ...(view.type === 'value' ? [view.write.timeUs] : []),
  ])
  const active = latestFirst.filter(({ beganUs = 0, endedUs = Infinity }) =>
    [...timesUs, toUs].some((us) => beganUs <= us && us <= endedUs),
  )
  const ranked = new Set([...latestFirst.filter(isLasting).slice(0, lastingAtMost), ...active, ...latestFirst])
  const chosen = [...ranked].slice(0, faultsAtMost)
  return {
    toUs,
    total: latestFirst.length,
    faults: latestFirst.flatMap((fault) => (chosen.includes(fault) ? listed(fault, records, toUs) : [])).reverse(),
  }
}

/** In order of time. `first` is the first view of the trail. */
export function faultsBehind(first: Subject | undefined, records: Records): FaultEvidence[] {
  const [toUs, nodes] = [endOf(records), concernedIn(first, records)]
  return records.faults
    .filter((fault) => (fault.beganUs ?? Infinity) <= toUs && mayHaveHit(fault, nodes))
    .sort((a, b) => (a.beganUs ?? 0) - (b.beganUs ?? 0))
}

/** The proof of an effect often comes only with the end of a fault. A change of members concerns all nodes. */
function mayHaveHit(fault: FaultEvidence, nodes: readonly string[]): boolean {
  const { effect, planned, resolved, unconfirmed } = fault
  if (resolved === undefined) return false
  if (usesControl(planned.fault, 'members')) return true
  const targets = [...resolved.nodes, ...resolved.links.flatMap(({ from, to }) => [from, to])]
  return ((effect ?? unconfirmed) !== undefined || isStillActive(fault)) && targets.some((node) => nodes.includes(node))
}

function isLasting({ planned }: FaultEvidence): boolean {
  const changesMembers = usesControl(planned.fault, 'members') || usesControl(planned.fault, 'wipe')
  return changesMembers || planned.target.failpoint !== undefined || (diskHarmOf(planned) ?? 'delay') !== 'delay'
}

function listed(evidence: FaultEvidence, records: Records, toUs: number): ListedFault {
  const { beganUs = 0, isOwn, loss, planned, resolved, unconfirmed } = evidence
  const endedUs = (records.isSeenLate ? repairedUs(evidence, records.faults, records) : evidence.endedUs) ?? Infinity
  // The effect of an outage only repeats its target, unless it counts the lost bytes.
  const isPlain = traitsOf(planned.fault, isOwn).isOutage && loss === undefined
  const effect = isPlain ? undefined : evidence.effect
  return {
    name: planned.fault,
    fromUs: beganUs,
    ...(endedUs <= toUs && { toUs: endedUs }),
    target: printable(resolved?.text ?? '', 200),
    ...(effect !== undefined && { effect: printable(effect, 200) }),
    ...(unconfirmed !== undefined && { unconfirmed: printable(unconfirmed, 200) }),
  }
}
