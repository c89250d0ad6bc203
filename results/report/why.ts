/**
 * The cause in the headline of an illegal run. It joins recorded facts about the nodes that gave the responses of
 * the anomaly: whether they were isolated, who led, and what happened just before or after. It never guesses.
 */

import { crashesIn } from '../../cluster/system/crashes.ts'
import type { BrokenInvariant, SystemEvent } from '../../cluster/system/system.ts'
import type { FaultEvidence } from '../../nemesis/plan.ts'
import type { ShownOperation } from '../store/operations.ts'
import type { Outcome } from '../store/outcome.ts'
import { type Leadership, leaderships } from '../store/statistics.ts'
import type { Trait } from '../store/traits.ts'
import { count, duration, moment } from './figures.ts'
import { statesOf } from './lane-states.ts'
import { lastChanges } from './members.ts'
import { versionsAt } from './versions.ts'

export interface Situation {
  readonly events: readonly SystemEvent[]
  readonly faults: readonly FaultEvidence[]
  /** The operations of the anomaly. */
  readonly operations: readonly ShownOperation[]
  /** The names of the operations that change nothing. Default: `read`. */
  readonly reads?: readonly string[]
  /** The kind of the anomaly, such as `stale read`. */
  readonly kind?: string | undefined
  /** The isolation level that was set, for transactions. */
  readonly isolation?: string | undefined
  /** The first invariant that broke inside the nodes. */
  readonly invariant?: BrokenInvariant | undefined
}

/** The sentence with its traits and the answer that it explains. All are absent if nothing is known. */
export type Explanation = Pick<Outcome, 'why' | 'traits' | 'explained'>

/** Something that is known about a node or the run. */
interface Fact {
  readonly text: string
  readonly trait?: Trait | undefined
}

interface Answer {
  readonly node: string
  readonly timeUs: number
  readonly isRead: boolean
  /** Another node acknowledged the write, and this one lacks it for good. */
  readonly isMissed?: boolean
  /** The example names no other response of this node, so the node alone says which one is meant. */
  readonly isClear?: boolean
  /** How `text` tells the operation from the others. */
  readonly namedBy: 'operation' | 'time' | 'transaction'
  /** `n3 served this read` */
  readonly text: string
}

/** Only events within this time before or after an answer are related to it. */
export const nearUs = 1_000_000
/** A wrong change of members shows only after the next election. */
const changeNearUs = 5_000_000
/** Third-party systems are asked every 200 ms who leads, so the end of a leadership is recorded late. */
const pollUs = 250_000

const missedChanges = ['lost update', 'non-repeatable read', 'read skew', 'long fork', 'G-nonadjacent', 'write skew']

/** Returns one or two sentences about the answers that are to blame. */
export function whyOf(situation: Situation): Explanation {
  const { events, faults, operations, reads = ['read'], kind = '', isolation, invariant } = situation
  const all = answersOf(operations, reads)
  if (all.length === 0) return whyBroken(situation)
  const lastUs = Math.max(...all.map(({ timeUs }) => timeUs))
  // The isolation level decides whether transactions miss changes of others that run at the same time.
  const isAboutLevel = isolation !== undefined && missedChanges.includes(kind)
  const answers = isAboutLevel ? [] : marked(suspects(all, kind))
  /** The last few answers about which `tell` knows something. */
  const told = (tell: (answer: Answer) => Fact | undefined, most: number) =>
    answers
      .flatMap((answer) => {
        const fact = tell(answer)
        return fact === undefined ? [] : [{ answer, ...fact }]
      })
      .slice(-most)
  const isBroken = invariant !== undefined && invariant.timeUs <= lastUs
  const builtIn = faults.filter(({ isOwn }) => !isOwn)
  let known = told((answer) => outdated(answer, events), 1)
  if (known.length === 0 && !isBroken)
    known = told((answer) => nearest(answer, events), 2).filter(
      // Two writes of one node before the same event say the same thing.
      ({ answer }, place, [, next]) =>
        place > 0 || answer.node !== next?.answer.node || answer.isRead || next.answer.isRead,
    )
  if (known.length === 0 && !isBroken) known = told((answer) => underFault(answer, builtIn), 1)
  const [first] = known
  const calm = withoutFaults(faults, lastUs)
  const traits = [...new Set([...known, ...calm].flatMap(({ trait }) => trait ?? []))]
  const sentences = [
    ...(isAboutLevel ? [`The isolation level was set to '${isolation}'`] : []),
    ...known.map(({ text }) => text),
    ...(isAboutLevel ? [] : changeOfMembers(first?.answer ?? answers.at(-1), events)),
    ...nearestOwnFault(first?.answer ?? answers.at(-1), faults, lastUs),
    ...versionsAt(events, lastUs, 'the anomaly showed'),
    ...(isBroken ? [`The first Raft invariant broke at ${moment(invariant.timeUs)}: ${invariant.sentence}`] : []),
    ...calm.map(({ text }) => text),
  ]
  return {
    ...(sentences.length === 0 ? {} : { why: `${sentences.join('. ')}.` }),
    ...(traits.length === 0 ? {} : { traits }),
    ...(first === undefined ? {} : { explained: { timeUs: first.answer.timeUs, what: first.answer.text } }),
  }
}

function withoutFaults(faults: readonly FaultEvidence[], untilUs: number): Fact[] {
  if (faults.length === 0) return [{ text: 'The run had no faults', trait: 'no-faults' }]
  const hasBegun = faults.some(({ beganUs = untilUs }) => beganUs < untilUs)
  return hasBegun ? [] : [{ text: 'No fault had begun yet', trait: 'before-faults' }]
}

/** Names the last change of members before the first crash or the broken invariant, and the versions at that crash. */
function whyBroken({ events, invariant }: Situation): Explanation {
  const [crash] = crashesIn(events)
  const sentences = [
    ...changeOfMembers(crash ?? invariant, events),
    ...(crash === undefined ? [] : versionsAt(events, crash.timeUs, `${crash.node} crashed`)),
  ]
  return sentences.length === 0 ? {} : { why: `${sentences.join('. ')}.` }
}

function answersOf(operations: readonly ShownOperation[], reads: readonly string[]): Answer[] {
  const answered = operations.filter(({ node, returnUs }) => node !== undefined && returnUs !== undefined)
  return answered.map(({ f, node = '', returnUs = 0, transaction }) => {
    const name = f === 'cas' ? 'compare-and-set' : f
    const isOnly = answered.filter((other) => other.f === f).length === 1
    const isRead = transaction?.isReadOnly ?? reads.includes(f)
    const which = transaction?.name ?? (isOnly ? `this ${name}` : `the ${name} at ${moment(returnUs)}`)
    const namedBy = transaction ? 'transaction' : isOnly ? 'operation' : 'time'
    return { node, timeUs: returnUs, isRead, namedBy, text: `${node} ${isRead ? 'served' : 'acknowledged'} ${which}` }
  })
}

function marked(answers: readonly Answer[]): Answer[] {
  return answers.map((answer) => {
    const isAlone = answers.every((other) => other === answer || other.node !== answer.node)
    // The sentences about transactions name no nodes.
    return { ...answer, isClear: isAlone && !answer.isMissed && answer.namedBy !== 'transaction' }
  })
}

/** The subject of a sentence about the state of a node at its response. */
function subjectOf({ isClear, node, text }: Answer): string {
  return isClear ? node : `When ${text}, it`
}

/** If a write was lost, the cause lies around its acknowledgement. The reads that miss it came much later. */
function suspects(answers: readonly Answer[], kind: string): readonly Answer[] {
  const writes = answers.filter(({ isRead }) => !isRead)
  const [write] = writes
  if (write === undefined) return answers
  if (['lost acknowledged write', 'lost write', 'lost update', 'split-brain CAS'].includes(kind)) return writes
  // These entries exist, or their write was not acknowledged.
  if (['skipped entry', 'aborted read'].includes(kind)) return answers.filter(({ isRead }) => isRead)
  if (kind !== 'lost element') return answers
  // Other nodes may show the element.
  const lacking = answers.filter(({ isRead, node }) => isRead && node !== write.node)
  return [
    write,
    ...lacking.map(({ node }) => ({
      ...write,
      node,
      isMissed: true,
      namedBy: 'operation' as const,
      text: `${node} missed this add`,
    })),
  ]
}

/** A node that was cut off, or a leader that another one had replaced, may not have known the newest writes. */
function outdated(answer: Answer, events: readonly SystemEvent[]): Fact | undefined {
  const { node, timeUs, isMissed, text } = answer
  const stopped = isMissed
    ? statesOf(events, [], timeUs).find((each) => each.node === node && each.fromUs < timeUs && each.toUs >= timeUs)
    : undefined
  if (stopped !== undefined)
    return { text: `${subjectOf(answer)} had been ${stopped.state} for ${duration(timeUs - stopped.fromUs)}` }
  const { own, successor } = leadersAt(timeUs, node, events)
  const cut = cutOff(node, timeUs, events)
  if (cut === undefined && (successor === undefined || own === undefined)) return undefined
  const isLeader = own !== undefined && own.toUs > timeUs + (hasCandidates(events) ? 0 : pollUs)
  const cuts =
    cut === undefined
      ? healedCut(node, timeUs, events)
      : [`had been ${cut.state} for ${duration(timeUs - cut.sinceUs)}`]
  const trait = cuts.length === 0 ? undefined : 'partitioned'
  const facts = [...cuts, ...(isLeader ? ['still acted as leader'] : [])]
  if (successor === undefined) return { text: `${subjectOf(answer)} ${facts.join(' and ')}`, trait }
  const ledFor = duration(timeUs - successor.fromUs)
  if (facts.length === 0) return { text: `${text} ${ledFor} after ${successor.node} had taken over as leader` }
  return {
    text: `${subjectOf(answer)} ${facts.join(' and ')}. ${successor.node} had taken over ${ledFor} earlier`,
    trait,
  }
}

/** A leader learns of its successor only some time after the heal, so a partition that has just ended is still the cause. */
function healedCut(node: string, timeUs: number, events: readonly SystemEvent[]): string[] {
  const ends = events.flatMap(({ type, timeUs: healedUs }) => {
    const isNear = type === 'link-healed' && healedUs <= timeUs && timeUs - healedUs <= nearUs
    const cut = isNear ? cutOff(node, healedUs - 1, events) : undefined
    return cut === undefined ? [] : [{ ...cut, healedUs }]
  })
  // Links heal one by one, and only the first heal of a partition sees all of it.
  const end = ends.find(({ sinceUs }) => sinceUs >= (ends.at(-1)?.sinceUs ?? 0))
  return end === undefined ? [] : [`was ${end.state} until ${duration(timeUs - end.healedUs)} earlier`]
}

/** Whether the node believed that it led, and the newest leader if that was another node. */
function leadersAt(
  timeUs: number,
  node: string,
  events: readonly SystemEvent[],
): { readonly own: Leadership | undefined; readonly successor: Leadership | undefined } {
  // The leader of another shard is no successor. The shard of a node is known only if it has led.
  const groups = new Map(
    events.flatMap((each) =>
      each.type === 'trace' && each.event.type === 'role' ? [[each.node, each.event.group]] : [],
    ),
  )
  const leaders = leaderships(events, Number.POSITIVE_INFINITY)
    .filter((leader) => groups.get(leader.node) === groups.get(node))
    .filter(({ fromUs, toUs }) => fromUs < timeUs && timeUs <= toUs)
    .toSorted((a, b) => b.term - a.term || b.fromUs - a.fromUs)
  return {
    own: leaders.find((leader) => leader.node === node),
    successor: leaders[0]?.node === node ? undefined : leaders[0],
  }
}

/** Only the nodes of this project report candidates, and they report each change of their role at once. */
function hasCandidates(events: readonly SystemEvent[]): boolean {
  return events.some(
    (event) => event.type === 'trace' && event.event.type === 'role' && event.event.role === 'candidate',
  )
}

/**
 * The nodes to or from which the links of this one were cut, if that left no majority on its side. The members are those
 * at the first cut, because a removal that an isolated leader has confirmed since then does not isolate the others.
 */
function cutOff(
  node: string,
  timeUs: number,
  events: readonly SystemEvent[],
): { readonly state: string; readonly sinceUs: number } | undefined {
  const started = startedNodes(events)
  const cuts = new Map<string, number>()
  for (const event of events) {
    if (event.timeUs > timeUs || (event.type !== 'link-cut' && event.type !== 'link-healed')) continue
    const { from, to } = event.link
    const peer = from === node ? to : to === node ? from : undefined
    if (peer === undefined || !started.has(peer)) continue
    if (event.type === 'link-healed') cuts.delete(peer)
    else if (!cuts.has(peer)) cuts.set(peer, event.timeUs)
  }
  const outside = lastChanges(events, Math.min(timeUs, ...cuts.values())).flatMap((change) =>
    change.isOutside && change.node !== node ? change.node : [],
  )
  for (const each of outside) cuts.delete(each)
  const members = started.size - outside.length
  if (cuts.size === 0 || members - cuts.size > members / 2) return undefined
  const state = cuts.size === members - 1 ? 'isolated' : `partitioned from ${[...cuts.keys()].sort().join(', ')}`
  return { state, sinceUs: Math.max(...cuts.values()) }
}

function startedNodes(events: readonly SystemEvent[]): ReadonlySet<string> {
  return new Set(events.flatMap((event) => (event.type === 'node-started' ? event.node : [])))
}

/**
 * What happened to the node shortly before it answered a read, or shortly after it acknowledged a write. A write that a
 * follower acknowledges says nothing, as followers of many systems forward writes to the leader.
 */
function nearest(answer: Answer, events: readonly SystemEvent[]): Fact | undefined {
  const { node, timeUs, isRead, namedBy, text } = answer
  const { own, successor } = leadersAt(timeUs, node, events)
  if (isRead && own === undefined && successor !== undefined) {
    const leader = `${successor.node} had been leader for ${duration(timeUs - successor.fromUs)}`
    return { text: `${subjectOf(answer)} was not the leader. ${leader}`, trait: 'not-leader' }
  }
  const [near] = events
    .flatMap((event) => {
      const awayUs = isRead ? timeUs - event.timeUs : event.timeUs - timeUs
      const what =
        awayUs < 0 || awayUs > nearUs ? undefined : isRead ? beforeRead(event, node) : afterWrite(event, node, events)
      return what === undefined ? [] : [{ awayUs, ...what }]
    })
    .toSorted((a, b) => a.awayUs - b.awayUs)
  if (near === undefined) return undefined
  const away = near.awayUs < 1000 ? 'just' : duration(near.awayUs)
  const when = `${away} ${isRead ? 'after' : 'before'} ${near.text}`
  return { text: `${text}${namedBy === 'time' ? ',' : ''} ${when}`, trait: near.trait }
}

function beforeRead(event: SystemEvent, node: string): Fact | undefined {
  if (!('node' in event) || event.node !== node) return undefined
  if (event.type === 'node-ready') return { text: 'it had started' }
  if (event.type === 'node-resumed') return { text: 'it had been resumed from a pause' }
  const isElected = event.type === 'trace' && event.event.type === 'role' && event.event.role === 'leader'
  return isElected ? { text: 'it had become the leader', trait: 'new-leader' } : undefined
}

function afterWrite(event: SystemEvent, node: string, events: readonly SystemEvent[]): Fact | undefined {
  if (event.type === 'link-cut') {
    const cut = cutOff(node, event.timeUs, events)
    return cut && { text: `it was ${cut.state}` }
  }
  if (!('node' in event) || event.node !== node) return undefined
  if (event.type === 'node-paused') return { text: 'it was paused' }
  if (event.type !== 'node-dead') return undefined
  if (event.stop === 'exited') return { text: `it shut down (${event.how})` }
  const { how, timeUs } = event
  const together = events.flatMap((other) =>
    other.type === 'node-dead' && other.how === how && Math.abs(other.timeUs - timeUs) < nearUs ? other : [],
  )
  const areAll = new Set(together.map(({ node }) => node)).size === startedNodes(events).size
  const lostBytes = (areAll ? together : [event]).reduce((sum, dead) => sum + (dead.lostBytes ?? 0), 0)
  const lost = lostBytes === 0 ? '' : ` and lost ${count(lostBytes)} unsynced bytes`
  return { text: `${areAll ? 'all nodes' : 'it'} died (${how})${lost}` }
}

/** The removal of the answering node, or else its own last change or that of any node shortly before the answer. */
function changeOfMembers(
  answer: Pick<Answer, 'node' | 'timeUs'> | undefined,
  events: readonly SystemEvent[],
): string[] {
  if (answer === undefined) return []
  const changes = lastChanges(events, answer.timeUs)
  const recent = changes.filter(({ timeUs }) => answer.timeUs - timeUs <= changeNearUs)
  const change =
    changes.find(({ node, isOutside }) => node === answer.node && isOutside) ??
    recent.find(({ node }) => node === answer.node) ??
    recent.at(-1)
  return change === undefined ? [] : [`${change.text} ${duration(answer.timeUs - change.timeUs)} earlier`]
}

/** No event shows what a fault of the user did to the nodes, so the one nearest to the answer is named with its evidence. */
function nearestOwnFault(answer: Answer | undefined, faults: readonly FaultEvidence[], lastUs: number): string[] {
  if (answer === undefined) return []
  const [near] = faults
    .filter(({ isOwn, effect, unconfirmed }) => isOwn && (effect ?? unconfirmed) !== undefined)
    .flatMap(({ beganUs = lastUs, endedUs = lastUs, ...fault }) => {
      const awayUs = Math.max(0, beganUs - answer.timeUs, answer.timeUs - endedUs)
      const isLater = beganUs > answer.timeUs
      // Faults after a write can lose it, and faults before a read can make it wrong.
      const isOnOtherSide = awayUs > 0 && isLater === answer.isRead
      const doubt = 2 * Number(fault.effect === undefined) + Number(isOnOtherSide)
      return beganUs < lastUs ? [{ ...fault, awayUs, doubt, isLater }] : []
    })
    .toSorted((a, b) => a.doubt - b.doubt || a.awayUs - b.awayUs)
  if (near === undefined) return []
  const { awayUs, effect = 'unconfirmed', isLater, planned, resolved } = near
  const away = awayUs < 1000 ? 'just' : duration(awayUs)
  const when = awayUs === 0 ? 'was active when' : isLater ? `began ${away} after` : `had ended ${away} before`
  return [`The fault ${planned.fault} on ${resolved?.text ?? planned.target.pick} ${when} ${answer.text} (${effect})`]
}

function underFault({ timeUs, text }: Answer, faults: readonly FaultEvidence[]): Fact | undefined {
  const active = faults.findLast(({ beganUs = timeUs, endedUs = timeUs }) => beganUs < timeUs && endedUs >= timeUs)
  if (active === undefined) return undefined
  const { planned, resolved } = active
  return { text: `${text} during the fault ${planned.fault} (${resolved?.text ?? planned.target.pick})` }
}
