/** Writes the sentences for each fact about the origin of a failure. */

import type { Recovery } from '../../nemesis/plan/plan.ts'
import { count, duration, moment } from '../format/figures.ts'
import {
  type Cut,
  type Deaths,
  decisiveDeaths,
  type Election,
  type Fact,
  type Loss,
  type NearEvent,
  type Response,
  suspectedFaults,
} from '../store/origin.ts'
import type { Outcome } from '../store/outcome.ts'
import { isMembershipRule } from '../store/problems.ts'
import { deathText, lostText, memberTexts, ofTerm, operationName } from './incidents.ts'
import { reportSentences } from './last-reports.ts'
import { upgradeText, versionsText } from './versions.ts'

/** The first response that a fact is about, or the event that most likely lost a value. */
export function explainedIn(facts: readonly Fact[]): Outcome['explained'] {
  const [first] = facts.flatMap((fact) => {
    if (fact.type === 'loss') return fact.isLater ? [] : turningPoint(fact)
    if (fact.type === 'stalled-since') return { timeUs: fact.lastOkUs, what: 'the last write succeeded' }
    return 'response' in fact ? { timeUs: fact.response.timeUs, what: responseText(fact.response) } : []
  })
  const loss = facts.filter((fact) => fact.type === 'loss').find(({ isLater }) => !isLater)
  return first && { ...first, ...(loss && { period: { fromUs: loss.had.callUs, toUs: loss.lacked.timeUs } }) }
}

function turningPoint(loss: Loss): { timeUs: number; what: string } {
  const { lacked, elections } = loss
  const deaths = decisiveDeaths(loss)
  const election = deaths?.hadUnsyncedData ? undefined : elections.at(-1)
  if (election !== undefined) return { timeUs: election.timeUs, what: `${election.node} became leader` }
  // Nodes that die together do so one after another, and this is the time of the first.
  if (deaths !== undefined)
    return { timeUs: deaths.timeUs, what: `${deaths.nodes.length > 1 ? 'the first of ' : ''}${deathsText(deaths)}` }
  return { timeUs: lacked.timeUs, what: `the value was first missing on ${lacked.node}` }
}

export function sentencesOf(fact: Fact): string[] {
  switch (fact.type) {
    case 'isolation-level':
      return [`The isolation level was set to '${fact.level}'`]
    case 'other-key':
      return [`The value ${fact.value} had been sent to another key, ${fact.key}, at ${moment(fact.timeUs)}`]
    case 'two-leaders': {
      const [first, second] = [fact.first, fact.second].map(({ node, timeUs }) => `${node} from ${moment(timeUs)}`)
      return [`Term ${fact.first.term} had two leaders, ${first} and ${second}`]
    }
    case 'outdated':
      return outdatedSentences(fact)
    case 'loss':
      return lossSentences(fact)
    case 'returned':
      return [`The newer value was seen again on ${fact.shown.node} at ${moment(fact.shown.timeUs)}`]
    case 'stopped':
      return [`${subjectOf(fact.response)} had been ${fact.state} for ${duration(fact.response.timeUs - fact.sinceUs)}`]
    case 'follower':
      return followerSentences(fact)
    case 'deposed':
      return [
        `${responseText(fact.response)}, although it had stepped down at ${moment(fact.timeUs)}, while that request was open`,
      ]
    case 'near': {
      const { response, event } = fact
      const comma = response.transaction === undefined && !response.isOnlyOfFunction && !response.isMissed ? ',' : ''
      const seenUs = event.timeUs - response.timeUs
      if (response.isRead && seenUs > 0)
        return [`${responseText(response)}${comma} ${away(seenUs)} before it was first seen as leader`]
      const when = `${away(Math.abs(seenUs))} ${response.isRead ? 'after' : 'before'}`
      return [`${responseText(response)}${comma} ${when} ${eventText(event)}`]
    }
    case 'fault':
      return [faultSentence(fact)]
    case 'member-change': {
      const { node, what, timeUs } = fact.change
      const change = what === 'leaving' ? `The removal of ${node} had been requested` : `${node} had been ${what}`
      return [`${change} ${duration(fact.atUs - timeUs)} earlier`]
    }
    case 'claims':
      return [`${list.format(fact.nodes)} ${fact.nodes.length > 2 ? 'all' : 'both'} claimed to lead`]
    case 'changes-before-stall': {
      const changes = fact.changes.map(
        ({ node, state, timeUs }) => `${node} ${memberTexts[state]} at ${moment(timeUs)}`,
      )
      return [`The members were changing when the writes stopped: ${changes.join(', ')}`]
    }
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
    case 'outage': {
      const { lastOkUs, endUs } = fact
      if (lastOkUs === undefined) return ['No operation ever succeeded']
      // The final reads follow the check of the recovery, which may also write.
      if (endUs - lastOkUs < 100_000) return [`Some other requests still succeeded at ${moment(lastOkUs)}`]
      return [`No operation succeeded after ${moment(lastOkUs)}, for the last ${duration(endUs - lastOkUs)} of the run`]
    }
    case 'stalled-since':
      return [
        `The writes had already stopped at ${moment(fact.lastOkUs)}, before faultline took nodes away to check that`,
      ]
    case 'last-reports':
      return reportSentences(fact)
    default:
      return fact satisfies never
  }
}

const list = new Intl.ListFormat('en-GB')

/** A read that took this long has probably waited for another node. */
const waitedUs = 20_000

function followerSentences({ response, leader }: Extract<Fact, { type: 'follower' }>): string[] {
  const tookUs = response.timeUs - response.callUs
  const doubt = tookUs < waitedUs ? '' : `, but took ${duration(tookUs)}, so it may have passed the read on`
  return [
    `${subjectOf(response)} was not the leader${doubt}`,
    `${leader.node} had been leader for ${duration(response.timeUs - leader.timeUs)}`,
  ]
}

function outdatedSentences(fact: Extract<Fact, { type: 'outdated' }>): string[] {
  const { response, isLeader, wasLeader, successor, cutWithHolds: cut = fact.cut } = fact
  const before = (us: number): string => duration(response.timeUs - us)
  // A hold is seen only from its first message on.
  const atLeast = cut?.sinceUs === fact.cut?.sinceUs ? '' : 'at least '
  const cutText = ({ sinceUs, healedUs, ...each }: Cut): string => {
    const isInstant = response.timeUs - (healedUs ?? sinceUs) < 1000
    if (healedUs !== undefined)
      return `was ${cutState(each)} until ${isInstant ? 'just before' : `${before(healedUs)} earlier`}`
    return isInstant
      ? `was ${cutState(each)} just as it responded`
      : `had been ${cutState(each)} for ${atLeast}${before(sinceUs)}`
  }
  const role = isLeader
    ? ['still acted as leader']
    : wasLeader && successor === undefined
      ? ['had last been seen as leader']
      : []
  const states = [...(cut === undefined ? [] : [cutText(cut)]), ...role]
  const state = `${subjectOf(response)} ${states.join(' and ')}`
  if (successor === undefined) return [state]
  const { node, timeUs } = successor
  if (states.length === 0) return [`${responseText(response)} ${before(timeUs)} after ${node} had taken over as leader`]
  return [state, `${node} had taken over ${before(timeUs)} earlier`]
}

/** The deaths and the election that most likely lost a value. */
export function namedInLoss(loss: Loss): { deaths: Deaths | undefined; election: Election | undefined } {
  return { deaths: decisiveDeaths(loss), election: loss.isLater ? undefined : loss.elections.at(-1) }
}

/** Names a fault only if no other one can have lost the value. The period begins with the request, but the sentence with its response. */
function lossSentences(loss: Loss): string[] {
  const { had, lacked, elections, faults } = loss
  const at = ({ node, timeUs }: Response): string => `on ${node} at ${moment(timeUs)}`
  if (loss.isLater) return [`The value was seen again ${at(had)}, but went missing ${at(lacked)}`]
  const last = had.isRead ? 'last read' : had.f === 'cas' || had.transaction ? 'last seen' : 'acknowledged'
  const period = `The value was ${last} ${at(had)}, and first missing ${at(lacked)}`
  const { deaths, election } = namedInLoss(loss)
  const ofElections = elections.length > 1 ? ` (the last of ${count(elections.length)} elections)` : ''
  const events = [
    ...(deaths ? [{ timeUs: deaths.timeUs, text: outageText(deaths) }] : []),
    ...(election ? [{ timeUs: election.timeUs, text: `${electionText(election, loss)}${ofElections}` }] : []),
  ].sort((a, b) => a.timeUs - b.timeUs)
  const between = (fromUs: number, toUs: number): string[] =>
    events.flatMap(({ timeUs, text }) => (fromUs <= timeUs && timeUs < toUs ? text : []))
  const suspects = suspectedFaults(loss)
  const ofData = loss.outages.some(({ hadUnsyncedData }) => hadUnsyncedData) ? ', and not all data had been synced' : ''
  // No incident shows what a fault of the user did.
  const own = faults.flatMap(({ fault, target, effect }) =>
    effect === undefined || suspects > 1 ? [] : `the fault ${fault} on ${target} (${effect}) was active`,
  )
  const sentence = (start: string, clauses: readonly string[]): string[] =>
    clauses.length === 0 ? [] : [`${start}${clauses.join(', and ')}`]
  return [
    period,
    ...sentence(
      `While that ${had.isRead ? 'read' : 'operation'} on ${had.node} was open, `,
      between(-Infinity, had.timeUs),
    ),
    ...sentence('In that time, ', [...between(had.timeUs, lacked.timeUs + 1), ...own]),
    ...(isAmbiguous(loss)
      ? [`${suspects === 2 ? 'Either' : 'Any'} of ${count(suspects)} faults in that period may have lost it${ofData}`]
      : []),
    ...between(lacked.timeUs + 1, Infinity),
  ]
}

/** Whether a cause that named one of the faults would be a guess. */
export function isAmbiguous(loss: Loss): boolean {
  const canBeNamed = loss.outages.length > 0 || loss.faults.some(({ effect }) => effect !== undefined)
  return canBeNamed && suspectedFaults(loss) > 1
}

const listedAtMost = 10

/** Any event of the period may have lost the value, so the page lists those that `lossSentences` has only counted. */
export function otherLossSentences(loss: Loss): string[] {
  if (loss.isLater) return []
  const { deaths, election } = namedInLoss(loss)
  return [
    ...loss.outages.filter((each) => each !== deaths).map((each) => ({ ...each, text: outageText(each) })),
    ...loss.elections.filter((each) => each !== election).map((each) => ({ ...each, text: electionText(each, loss) })),
  ]
    .sort((a, b) => a.timeUs - b.timeUs)
    .slice(-listedAtMost)
    .map(({ text }) => text)
}

function outageText(deaths: Deaths): string {
  return `${deathsText(deaths)} at ${moment(deaths.timeUs)}${lostText(deaths)}`
}

function electionText({ node, term, timeUs }: Election, { had, lacked, lagUs = 0 }: Loss): string {
  const seen = `${node} was first seen as leader${ofTerm(term)}`
  if (timeUs > lacked.timeUs) return `${seen} just afterwards, at ${moment(timeUs)}`
  const mayBeEarlier = had.timeUs <= timeUs && timeUs - lagUs < had.timeUs
  return mayBeEarlier
    ? `${seen} at ${moment(timeUs)}, but may have been elected before ${moment(had.timeUs)}`
    : `${node} became leader${ofTerm(term)} at ${moment(timeUs)}`
}

export function calmSentences(fact: Fact): string[] {
  const isCalm =
    fact.type === 'loss' && !fact.isLater && fact.elections.length + fact.faults.length + fact.outages.length === 0
  return isCalm ? ['In that time, no election was seen and no fault took effect'] : []
}

function deathsText(deaths: Deaths, subject = deaths.nodes.join(', ')): string {
  return `${deaths.areAll ? 'all nodes' : subject} ${deathText(deaths)}`
}

function eventText(event: NearEvent): string {
  if (event.type === 'cut') return `it was ${cutState(event.cut)}`
  return event.type === 'died' ? `${deathsText(event.deaths, 'it')}${lostText(event.deaths)}` : nearTexts[event.type]
}

const nearTexts = {
  started: 'it had started',
  resumed: 'it had been resumed from a pause',
  elected: 'it had become the leader',
  paused: 'it was paused',
} as const

function faultSentence({ response, fault: named, isOwn }: Extract<Fact, { type: 'fault' }>): string {
  const { fault, target, beganUs, endedUs = Number.POSITIVE_INFINITY, effect = 'unconfirmed' } = named
  const { timeUs } = response
  if (!isOwn) return `${responseText(response)} during the fault ${fault} (${target})`
  const earlier = endedUs < timeUs ? `had ended ${away(timeUs - endedUs)} before` : 'was active when'
  const when = beganUs > timeUs ? `began ${away(beganUs - timeUs)} after` : earlier
  return `The fault ${fault} on ${target} ${when} ${responseText(response)} (${effect})`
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

function away(us: number): string {
  return us < 1000 ? 'just' : duration(us)
}
