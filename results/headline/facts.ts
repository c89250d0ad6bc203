/** Writes the sentences for the certain facts about the origin of a failure. A role may have changed before it was observed. */

import type { Recovery } from '../../nemesis/plan/plan.ts'
import { duration, list, moment } from '../format/figures.ts'
import { isMembershipRule } from '../store/failure.ts'
import { type Cut, type Fact, type Loss, type Response, requestViewOf } from '../store/origin.ts'
import type { Explanation } from '../store/outcome.ts'
import type { Trail } from '../store/trail.ts'
import { reportSentences } from './last-reports.ts'
import { upgradeText, versionsText } from './versions.ts'

/** The first response that a fact is about. */
export function explainedIn(facts: readonly Fact[]): Explanation['explained'] {
  const [first] = facts.flatMap((fact) => {
    if (fact.type === 'loss')
      return fact.isLater ? [] : { timeUs: fact.lacked.timeUs, what: 'the value was first missing' }
    if (fact.type === 'stalled-since') return { timeUs: fact.lastOkUs, what: 'the last write succeeded' }
    return 'response' in fact ? { timeUs: fact.response.timeUs, what: responseText(fact.response) } : []
  })
  const loss = facts.filter((fact) => fact.type === 'loss').find(({ isLater }) => !isLater)
  return first && { ...first, ...(loss && { period: { fromUs: loss.had.callUs, toUs: loss.lacked.timeUs } }) }
}

export function sentencesOf(fact: Fact, trail?: Trail): string[] {
  switch (fact.type) {
    case 'isolation-level':
      return [`The isolation level was set to '${fact.level}'`]
    case 'other-key':
      return [`The value ${fact.value} had been sent to another key, ${fact.key}, at ${moment(fact.timeUs)}`]
    case 'two-leaders': {
      // A poll shows an election late.
      const [first, second] = [fact.first, fact.second].map(({ node, timeUs }) => `${node} by ${moment(timeUs)}`)
      return [`Term ${fact.first.term} had two leaders, ${first} and ${second}`]
    }
    case 'outdated':
      return outdatedSentences(fact)
    case 'loss':
      return [lossSentence(fact), ...deathSentences(fact)]
    case 'returned':
      return [`The value that the later response lacked was seen again ${viaText(fact.shown)}`]
    case 'stopped':
      return [`${subjectOf(fact.response)} had been ${fact.state} for ${duration(fact.response.timeUs - fact.sinceUs)}`]
    case 'follower':
      return followerSentences(fact, trail)
    case 'deposed':
      return [
        `${responseText(fact.response)}, although it had stepped down by ${moment(fact.timeUs)}, while that request was open`,
      ]
    case 'member-change': {
      const { node, what, timeUs } = fact.change
      return what === 'removed' ? [`${node} had been removed ${duration(fact.atUs - timeUs)} earlier`] : []
    }
    case 'claims':
      return [`${list.format(fact.nodes)} ${fact.nodes.length > 2 ? 'all' : 'both'} claimed to lead`]
    case 'versions': {
      const { upgrade, atUs, crashed } = fact
      if (atUs === undefined) return [`Nodes had been upgraded ${upgradeText(upgrade)}`]
      const event = crashed === undefined ? 'the anomaly showed' : `${crashed} crashed`
      return [`When ${event}, ${versionsText(upgrade, atUs)}`]
    }
    case 'invariant': {
      const { name, sentence, timeUs } = fact.invariant
      const which = isMembershipRule(name) ? 'A membership' : 'The first Raft'
      return [`${which} invariant broke at ${moment(timeUs)}: ${sentence}`]
    }
    case 'no-fault':
      return [
        fact.hasLaterFaults ? 'No fault had begun yet' : 'The run had no faults',
        ...(fact.hasCutSegments
          ? ['The network split or merged TCP segments, so a read need not be one whole message']
          : []),
      ]
    case 'only-fault':
      return [`No fault other than ${fact.fault} had begun${fact.effect ? ` (its first effect: ${fact.effect})` : ''}`]
    case 'outage': {
      const { lastOkUs, endUs } = fact
      if (lastOkUs === undefined) return ['No operation ever succeeded']
      // The final reads follow the check of the recovery, which may also write.
      if (endUs - lastOkUs < 100_000) return [`Some other requests still succeeded at ${moment(lastOkUs)}`]
      return [`No operation succeeded after ${moment(lastOkUs)}, for the last ${duration(endUs - lastOkUs)} of the run`]
    }
    case 'stalled-since':
      return [`The last write before this stall succeeded at ${moment(fact.lastOkUs)}`]
    case 'halted': {
      const errors = fact.errors.map(({ node, timeUs }) => `${node} at ${moment(timeUs)}`)
      const nodes = list.format(fact.errors.map(({ node }) => node))
      return [`${nodes} kept running after a disk error (${errors.join(', ')}), but stopped serving`]
    }
    case 'last-reports':
      return reportSentences(fact)
    // These events were only near in time. They may name a finding, but explain nothing.
    case 'near':
    case 'fault':
      return []
    default:
      return fact satisfies never
  }
}

/** Passing a read on takes a message in each direction. */
function followerSentences({ response, leader }: Extract<Fact, { type: 'follower' }>, trail?: Trail): string[] {
  const { sent, received } = requestViewOf(response, trail)?.traffic ?? {}
  return [
    `${subjectOf(response)} was not the leader`,
    `${leader.node} had been leader for at least ${duration(response.timeUs - leader.timeUs)}`,
    ...(sent === 0 || received === 0 ? [] : [`It is unknown whether ${response.node} passed the read on`]),
  ]
}

function outdatedSentences(fact: Extract<Fact, { type: 'outdated' }>): string[] {
  const { response, isLeader, wasLeader, successor, cutWithHolds: cut = fact.cut } = fact
  const before = (us: number): string => duration(response.timeUs - us)
  const cutText = ({ sinceUs, ...each }: Cut): string =>
    response.timeUs - sinceUs < 1000
      ? `was ${cutState(each)} just as it responded`
      : `had been ${cutState(each)} for ${before(sinceUs)}`
  const role = isLeader
    ? ['still acted as leader']
    : wasLeader && successor === undefined
      ? ['had last been seen as leader']
      : []
  const states = [...(cut === undefined || cut.healedUs !== undefined ? [] : [cutText(cut)]), ...role]
  const state = `${subjectOf(response)} ${states.join(' and ')}`
  if (successor === undefined) return [state]
  const { node, timeUs } = successor
  if (states.length === 0)
    return [`${responseText(response)} at least ${before(timeUs)} after ${node} had taken over as leader`]
  return [state, `${node} had taken over at least ${before(timeUs)} earlier`]
}

/** The clients asked these nodes, which may have passed the requests on. */
function lossSentence({ had, isLater, lacked }: Loss): string {
  if (isLater) return `The value was seen again ${viaText(had)}, but went missing ${viaText(lacked)}`
  const last = had.isRead ? 'last read' : had.f === 'cas' || had.transaction ? 'last seen' : 'acknowledged'
  return `The value was ${last} ${viaText(had)}, and first missing ${viaText(lacked)}`
}

const viaText = ({ node, timeUs }: Response): string => `via ${node} at ${moment(timeUs)}`

/** The deaths in the period of a loss, one sentence for all. A list of findings shows it without the trail. */
function deathSentences({ had, isLater, outages }: Loss): string[] {
  const died = outages.flatMap(({ alreadyDead, nodes }) => nodes.filter((node) => !alreadyDead?.includes(node)))
  if (isLater || died.length === 0) return []
  const nodes = [...new Set(died)].sort()
  const ways = [...new Set(outages.map(({ how }) => how))]
  const when = outages.every(({ timeUs }) => timeUs >= had.timeUs) ? 'In between' : 'During or between these operations'
  return [`${when}, ${list.format(nodes)} died (${ways.slice(0, 2).join('; ')}${ways.length > 2 ? '; …' : ''})`]
}

export function operationName(f: string): string {
  return f === 'cas' ? 'compare-and-set' : f
}

export function stillServedText({ functions, nodes, others = [] }: NonNullable<Recovery['stillServed']>): string {
  const rest = others.length === 0 ? '' : `, but ${others.join(', ')} served nothing`
  return `${nodes.join(', ')} still served other operations (${functions.join(', ')})${rest}`
}

/** `n3 served this read` */
function responseText({ node, timeUs, f, isRead, transaction, isOnlyOfFunction, isMissed }: Response): string {
  if (isMissed) return `${node} missed this add`
  const name = operationName(f)
  const which = transaction ?? (isOnlyOfFunction ? `this ${name}` : `the ${name} at ${moment(timeUs)}`)
  return `${node} ${isRead ? 'served' : 'acknowledged'} ${which}`
}

/** The subject of a sentence about the state of a node at its response. The example names no nodes of transactions. */
function subjectOf(response: Response): string {
  const { node, isOnlyOfNode, isMissed, transaction } = response
  return isOnlyOfNode && !isMissed && transaction === undefined ? node : `When ${responseText(response)}, it`
}

function cutState({ isIsolated, peers }: Pick<Cut, 'isIsolated' | 'peers'>): string {
  return isIsolated ? 'isolated' : `partitioned from ${peers.join(', ')}`
}
