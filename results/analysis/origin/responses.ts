/** What is known about a node at the time of one response. */

import { killsNodes } from '../../../cluster/interfaces/fault.ts'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { traitsOf } from '../../../nemesis/registry.ts'
import type { Cut, Election, Fact, LastReport, Loss, NamedFault, NearEvent, Response } from '../../store/origin.ts'
import { nearUs, type Records } from '../records/records.ts'
import { cutOff, isolationAt, lastChanges } from '../timeline/isolations.ts'
import { isUnpolled } from '../timeline/leaderships.ts'
import { claimantsAt, electionsOf, hasLedAt, isNewer, leadersAt, type Reign, shareTerm } from '../timeline/reigns.ts'
import { byBeginning, ofNode, wasDead } from '../timeline/timeline.ts'
import { deathsIn, incidentsOf } from './incidents.ts'

/** A wrong change of members shows only after the next election. */
const changeNearUs = 5_000_000

/** An election of the node that was recorded just after its response, and may have come before it. */
function lateElection({ node, timeUs }: Response, { reigns, lagUs }: Records): Election | undefined {
  const untilUs = timeUs + lagUs
  return electionsOf(reigns).find((each) => each.node === node && timeUs < each.timeUs && each.timeUs <= untilUs)
}

/** Whether a node without a reign is known not to have led at its response. */
function isElectionRuledOut(response: Response, records: Records): boolean {
  return records.reigns.length > 0 && !lateElection(response, records) && !isUnpolled(records.events, response)
}

/** A node that was cut off, or a leader that another one had replaced, may not have known the newest writes. */
export function outdated(response: Response, records: Records): Fact | undefined {
  const { lagUs, reigns } = records
  const { node, timeUs, isMissed } = response
  const stopped = isMissed ? stoppedAt(records, node, timeUs) : undefined
  if (stopped !== undefined) return { type: 'stopped', response, ...stopped }
  const { own, other = own && pastSuccessor(own, reigns, response) } = leadersAt(reigns, response)
  // Neither of two leaders of one term has replaced the other.
  const isShared = own !== undefined && reigns.some((each) => each.fromUs < timeUs && shareTerm(each, own))
  const open = cutOff(records, node, timeUs)
  const hasLed =
    own !== undefined ||
    ofNode(reigns, node).some((each) => each.fromUs < timeUs && each.toUs >= (open?.sinceUs ?? timeUs))
  const isRival = own !== undefined && other !== undefined && shareTerm(own, other)
  const successor = hasLed && !isRival ? other?.election : undefined
  if (open === undefined && (successor === undefined || own === undefined)) return undefined
  const cut = open ?? healedCut(records, node, timeUs)
  const isObserved = own === undefined ? isElectionRuledOut(response, records) : timeUs <= own.observedUs
  // A former leader may have stepped down unnoticed, and forwarded this write.
  if (cut === undefined && !response.isRead && !isObserved) return undefined
  const isLeader = own !== undefined && !isShared && hasLedAt(own, timeUs, lagUs)
  const cutWithHolds = records.blocked.length > 0 ? isolationAt(records, node, timeUs) : undefined
  return {
    type: 'outdated',
    response,
    isLeader,
    ...(own !== undefined && !isLeader && { wasLeader: true }),
    ...(!isObserved && { isRoleUnknown: true }),
    ...(cut && { cut }),
    ...(cutWithHolds && { cutWithHolds }),
    ...(successor && { successor }),
  }
}

/**
 * A leader can miss the writes of a successor that has died or stepped down since. A write that it acknowledges is not
 * blamed on that: it may still have had a majority, and then the election of the successor was wrong.
 */
function pastSuccessor(own: Reign, reigns: readonly Reign[], { isRead, timeUs }: Response): Reign | undefined {
  if (!isRead) return undefined
  const later = reigns.filter(
    ({ fromUs, node, shard }) => node !== own.node && shard === own.shard && own.fromUs < fromUs && fromUs < timeUs,
  )
  return later.findLast((each) => isNewer(each, own))
}

/** A leader that steps down must not answer its open requests from its old state. That holds for a lost write and a wrong read. */
export function deposedMeanwhile(records: Records & { readonly loss?: Loss }): Fact | undefined {
  const { loss, responses } = records
  const suspected = loss && !loss.isLater ? [loss.had].filter(({ isRead }) => !isRead) : []
  const [fact] = [...suspected, ...responses.filter(({ isRead }) => isRead).slice(-1)].flatMap((response) =>
    incidentsOf(response.node, records)
      .filter(({ type, timeUs }) => type === 'deposed' && response.callUs < timeUs && timeUs <= response.timeUs)
      .map(({ timeUs }): Fact => ({ type: 'deposed', response, timeUs })),
  )
  return fact
}

/** Whether a node was down or paused at this time. */
export function stoppedAt({ dead, down, paused }: Records, node: string, timeUs: number): LastReport['stopped'] {
  const found = ofNode([...paused, ...down.filter((each) => !wasDead(dead, each))], node)
    .sort(byBeginning)
    .findLast(({ fromUs, toUs }) => fromUs < timeUs && timeUs <= toUs)
  return found && { state: found.type === 'node-dead' ? 'dead' : 'paused', sinceUs: found.fromUs }
}

/** A leader learns of its successor only some time after the heal, so a partition that has just ended is still the cause. */
/** Real links are cut and healed one by one, within about this time. */
const oneByOneUs = 50_000

function healedCut(records: Records, node: string, timeUs: number): Cut | undefined {
  const healsUs = records.cuts
    .flatMap(({ link, toUs }) => (link.from === node || link.to === node ? toUs : []))
    .filter((us) => us <= timeUs && timeUs - us <= nearUs)
  const ends = healsUs
    .sort((a, b) => a - b)
    .flatMap((healedUs) => {
      const cut = cutOff(records, node, healedUs - 1)
      return cut === undefined ? [] : [{ ...cut, healedUs }]
    })
  // Links heal one by one, and only the first heal of a partition sees all of it.
  const { sinceUs = 0, healedUs = 0 } = ends.at(-1) ?? {}
  return ends.find((each) => each.sinceUs >= sinceUs && healedUs - each.healedUs <= oneByOneUs)
}

/** A write that a follower acknowledges says nothing, as followers of many systems forward writes to the leader. */
export function follower(response: Response, records: Records): Fact | undefined {
  const { own, other } = leadersAt(records.reigns, response)
  if (!response.isRead || own !== undefined || other === undefined || !isElectionRuledOut(response, records))
    return undefined
  return { type: 'follower', response, leader: other.election }
}

/** What happened to the node shortly before it served a read, or shortly after it acknowledged a write. */
export function near(response: Response, records: Records): Fact | undefined {
  const event = response.isRead ? beforeRead(response, records) : afterWrite(response, records)
  return event && { type: 'near', response, event }
}

function beforeRead(response: Response, records: Records): NearEvent | undefined {
  const late = lateElection(response, records)
  if (late !== undefined) return { type: 'elected', timeUs: late.timeUs }
  return incidentsOf(response.node, records)
    .flatMap((each): NearEvent[] => {
      if (each.type === 'died') return [{ type: 'started', timeUs: each.readyUs ?? Infinity }]
      if (each.type === 'paused') return [{ type: 'resumed', timeUs: each.endedUs ?? Infinity }]
      return each.type === 'elected' ? [{ type: 'elected', timeUs: each.timeUs }] : []
    })
    .filter(({ timeUs }) => timeUs <= response.timeUs && response.timeUs - timeUs <= nearUs)
    .toSorted((a, b) => b.timeUs - a.timeUs)[0]
}

function afterWrite({ node, timeUs: fromUs }: Response, records: Records): NearEvent | undefined {
  const { lastUs } = records
  for (const each of incidentsOf(node, records)) {
    const { type, timeUs } = each
    if (timeUs < fromUs || timeUs > Math.min(fromUs + nearUs, lastUs)) continue
    if (type === 'paused' || (type === 'cut' && cutOff(records, node, timeUs))) return { type, timeUs }
    if (type !== 'died') continue
    const together = deathsIn(records, { fromUs, toUs: lastUs }).find(({ nodes }) => nodes.includes(node))
    return { type, timeUs, deaths: together?.areAll ? together : each.deaths }
  }
  return undefined
}

/** The node said that it led when it was asked, and so did another node. */
export function claims(response: Response, { events }: Records): Fact | undefined {
  const nodes = claimantsAt(events, response)
  return nodes.length > 1 ? { type: 'claims', nodes } : undefined
}

/** The removal of the node, or else its own last change or that of any node shortly before this time. */
export function memberChange({ node, timeUs }: Pick<Response, 'node' | 'timeUs'>, records: Records): Fact | undefined {
  // A member list that breaks a rule is recorded as a change too, and is not its own cause.
  const changes = lastChanges(records, timeUs - 1)
  const recent = changes.filter((each) => timeUs - each.timeUs <= changeNearUs)
  const change =
    changes.find((each) => each.node === node && each.what === 'removed') ??
    recent.find((each) => each.node === node) ??
    recent.at(-1)
  return change && { type: 'member-change', change, atUs: timeUs }
}

/** What happened between the last operation that had a value and the first one that lacked it. */
export function lossBetween({ had, lacked }: Pick<Loss, 'had' | 'lacked'>, records: Records): Loss {
  const { faults, reigns } = records
  const late = lateElection(lacked, records)
  const [fromUs, toUs] = [had.callUs, lacked.timeUs]
  const deaths = deathsIn(records, { fromUs, toUs })
  const hasKilled = ({ beganUs = 0, endedUs = toUs, resolved }: FaultEvidence): boolean =>
    deaths.some(
      ({ nodes, timeUs }) =>
        beganUs <= timeUs && timeUs <= endedUs && nodes.some((node) => resolved?.nodes.includes(node)),
    )
  const active = faults.filter(
    ({ effect, beganUs = toUs, endedUs = toUs }) => effect !== undefined && beganUs < toUs && endedUs >= fromUs,
  )
  return {
    type: 'loss',
    had,
    lacked,
    outages: deaths.toSorted((a, b) => Number(b.hadUnsyncedData) - Number(a.hadUnsyncedData)),
    elections: electionsOf(reigns).filter((each) => each === late || (fromUs <= each.timeUs && each.timeUs <= toUs)),
    faults: active.filter((each) => !(isKiller(each) && hasKilled(each))).map(namedFault),
  }
}

/** The deaths say all about these faults. */
function isKiller({ isOwn, planned }: FaultEvidence): boolean {
  return killsNodes(traitsOf(planned.fault, isOwn))
}

/** No event shows what a fault of the user did to the nodes, so the one nearest to the response is named. */
export function ownFault(response: Response, { faults, lastUs }: Records): Fact | undefined {
  const [nearest] = faults
    .filter(({ isOwn, effect, unconfirmed }) => isOwn && (effect ?? unconfirmed) !== undefined)
    .filter(({ beganUs = lastUs }) => beganUs < lastUs)
    .map((evidence) => {
      const { beganUs = lastUs, endedUs = lastUs, effect } = evidence
      const awayUs = Math.max(0, beganUs - response.timeUs, response.timeUs - endedUs)
      // Faults after a write can lose it, and faults before a read can make it wrong.
      const isOnOtherSide = awayUs > 0 && beganUs > response.timeUs === response.isRead
      return { evidence, awayUs, penalty: 2 * Number(effect === undefined) + Number(isOnOtherSide) }
    })
    .toSorted((a, b) => a.penalty - b.penalty || a.awayUs - b.awayUs)
  return nearest && { type: 'fault', response, fault: namedFault(nearest.evidence), isOwn: true }
}

export function activeFault(response: Response, { faults }: Records): Fact | undefined {
  const { timeUs } = response
  const active = faults.findLast(
    ({ isOwn, effect, beganUs = timeUs, endedUs = timeUs }) =>
      !isOwn && effect !== undefined && beganUs < timeUs && endedUs >= timeUs,
  )
  return active && { type: 'fault', response, fault: namedFault(active), isOwn: false }
}

function namedFault({ planned, effect, isOwn }: FaultEvidence): NamedFault {
  return { fault: planned.fault, ...(isOwn && effect !== undefined && { effect }) }
}
