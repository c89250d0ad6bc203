/** Writes the cause in the headline of a run from the facts of its origin. */

import type { Recovery } from '../../../nemesis/plan/plan.ts'
import {
  type Cut,
  type Deaths,
  type Election,
  type Fact,
  type Incident,
  type Loss,
  type NearEvent,
  type NodeIncidents,
  type Response,
  togetherUs,
} from '../../store/origin.ts'
import type { Outcome } from '../../store/outcome.ts'
import { isAboutLiveness, isMembershipRule, type Problem } from '../../store/problems.ts'
import { traitsOf } from '../../store/traits.ts'
import { upgradeText, versionsText } from '../panels/versions.ts'
import { count, duration, moment, plural } from '../wording/figures.ts'
import { asSentence } from './headline.ts'
import { deathText, incidentSentences, lostText, memberTexts, ofTerm, operationName } from './incidents.ts'
import { reportSentences } from './last-reports.ts'

/** The sentences, their traits, and the moment that they explain. */
export type Explanation = Pick<Outcome, 'why' | 'traits' | 'explained'>

/** Crashes, broken rules and unavailability name their own reasons. Other anomalies say if their cause is unknown. */
export function explain({ type, origin, anomaly }: Pick<Problem, 'type' | 'origin' | 'anomaly'>): Explanation {
  if (origin === undefined) return {}
  const { kind, facts, stories: suspects = [] } = origin
  const needsCause = type === 'anomaly' && suspects.length === 0 && !isAboutLiveness(anomaly?.class)
  const isUnknown = needsCause && kind === 'unknown' && !facts.some((fact) => fact.type === 'invariant')
  const told = suspects.length === 0 ? facts : facts.flatMap((fact) => beside(suspects, fact))
  const untold = suspects.map((suspect) => ({
    ...suspect,
    incidents: suspect.incidents.filter((incident) => !told.some((fact) => tells(fact, suspect.node, incident))),
  }))
  const followsTime = told.at(-1)?.type === 'invariant'
  const sentences = [
    ...(isUnknown ? ['The cause is unknown'] : []),
    ...told.flatMap((fact) => [...sentencesOf(fact), ...(suspects.length === 0 ? calmSentences(fact) : [])]),
    ...untold.flatMap((suspect, at) =>
      incidentSentences(suspect, at === 0 && suspect.act === 'broke-rule' && followsTime),
    ),
  ]
  const explained = explainedIn(facts)
  return {
    ...(sentences.length > 0 && { why: [...new Set(sentences.map(asSentence))].join(' ') }),
    traits: traitsOf(origin),
    ...(explained && { explained }),
  }
}

/** Leaves out what merely happened at the same time. */
function beside(suspects: readonly NodeIncidents[], fact: Fact): Fact[] {
  // Any node would have shown a write that was wrongly refused.
  if (['follower', 'near'].includes(fact.type) && suspects.some(({ act }) => act === 'refused')) return []
  if (fact.type === 'fault' && !fact.isOwn) return []
  if (fact.type !== 'loss' || !fact.isUnconfirmed) return [fact]
  // A read that may be stale depends on the other nodes only if its own node had taken over.
  if (fact.elections.at(-1)?.node === fact.lacked.node) return [fact]
  return [{ ...fact, outages: fact.outages.filter(({ hadUnsyncedData }) => hadUnsyncedData), elections: [] }]
}

/** Whether the sentences of a fact already name this incident. */
function tells(fact: Fact, node: string, { type, timeUs, endedUs = Infinity }: Incident): boolean {
  const isAmong = (wanted: Incident['type'], named: readonly { node: string; timeUs: number }[]): boolean =>
    type === wanted && named.some((each) => each.node === node && each.timeUs === timeUs)
  switch (fact.type) {
    case 'outdated': {
      const { sinceUs = -Infinity } = fact.cutWithHolds ?? fact.cut ?? {}
      return type === 'cut' && fact.response.node === node && timeUs <= sinceUs && sinceUs <= endedUs
    }
    case 'stopped':
      return fact.response.node === node && fact.sinceUs === timeUs
    case 'last-reports':
      return type === 'paused' && fact.nodes.some((each) => each.node === node && each.stopped?.sinceUs === timeUs)
    case 'member-change':
      return isAmong('member', [fact.change])
    case 'changes-before-stall':
      return isAmong('member', fact.changes)
    case 'two-leaders':
      return isAmong('elected', [fact.first, fact.second])
    case 'near':
      return fact.response.node === node && fact.event.type === type && fact.event.timeUs === timeUs
    case 'loss': {
      const isDeath = (each: Deaths): boolean =>
        type === 'died' && each.nodes.includes(node) && each.timeUs <= timeUs && timeUs < each.timeUs + togetherUs
      const elections = fact.elections.slice(0, electionsAtMost)
      return fact.outages.slice(0, namedAtMost).some(isDeath) || isAmong('elected', elections)
    }
    default:
      return false
  }
}

/** The first response that a fact is about, or the event that most likely lost a value. */
function explainedIn(facts: readonly Fact[]): Outcome['explained'] {
  const [first] = facts.flatMap((fact) => {
    if (fact.type === 'loss') return turningPoint(fact)
    return 'response' in fact ? { timeUs: fact.response.timeUs, what: responseText(fact.response) } : []
  })
  const loss = facts.find((fact) => fact.type === 'loss')
  return first && { ...first, ...(loss && { period: { fromUs: loss.had.callUs, toUs: loss.lacked.timeUs } }) }
}

function turningPoint({ lacked, outages: [deaths], elections }: Loss): { timeUs: number; what: string } {
  const election = deaths?.hadUnsyncedData ? undefined : elections.at(-1)
  if (election !== undefined) return { timeUs: election.timeUs, what: `${election.node} became leader` }
  // Nodes that die together do so one after another, and this is the time of the first.
  if (deaths !== undefined)
    return { timeUs: deaths.timeUs, what: `${deaths.nodes.length > 1 ? 'the first of ' : ''}${deathsText(deaths)}` }
  return { timeUs: lacked.timeUs, what: `the value was first missing on ${lacked.node}` }
}

function sentencesOf(fact: Fact): string[] {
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
      return [
        `${subjectOf(fact.response)} was not the leader`,
        `${fact.leader.node} had been leader for ${duration(fact.response.timeUs - fact.leader.timeUs)}`,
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
      return [fact.hasLaterFaults ? 'No fault had begun yet' : 'The run had no faults']
    case 'outage': {
      const { lastOkUs, endUs } = fact
      if (lastOkUs === undefined) return ['No operation ever succeeded']
      // The final reads follow the check of the recovery, which may also write.
      if (endUs - lastOkUs < 100_000) return [`Some other requests still succeeded at ${moment(lastOkUs)}`]
      return [`No operation succeeded after ${moment(lastOkUs)}, for the last ${duration(endUs - lastOkUs)} of the run`]
    }
    case 'last-reports':
      return reportSentences(fact)
    default:
      return fact satisfies never
  }
}

const list = new Intl.ListFormat('en-GB')

function outdatedSentences(fact: Extract<Fact, { type: 'outdated' }>): string[] {
  const { response, isLeader, successor, cutWithHolds: cut = fact.cut } = fact
  const before = (us: number): string => duration(response.timeUs - us)
  const cutText = ({ sinceUs, healedUs, ...each }: Cut): string => {
    const isInstant = response.timeUs - (healedUs ?? sinceUs) < 1000
    if (healedUs !== undefined)
      return `was ${cutState(each)} until ${isInstant ? 'just before' : `${before(healedUs)} earlier`}`
    return isInstant
      ? `was ${cutState(each)} just as it responded`
      : `had been ${cutState(each)} for ${before(sinceUs)}`
  }
  const states = [...(cut === undefined ? [] : [cutText(cut)]), ...(isLeader ? ['still acted as leader'] : [])]
  const state = `${subjectOf(response)} ${states.join(' and ')}`
  if (successor === undefined) return [state]
  const { node, timeUs } = successor
  if (states.length === 0) return [`${responseText(response)} ${before(timeUs)} after ${node} had taken over as leader`]
  return [state, `${node} had taken over ${before(timeUs)} earlier`]
}

/** Of each list in the period of a loss, this many entries are named. */
const namedAtMost = 3
const electionsAtMost = 10

function lossSentences({ had, lacked, outages, elections, faults }: Loss): string[] {
  const at = ({ node, timeUs }: Response): string => `on ${node} at ${moment(timeUs)}`
  const last = had.isRead ? 'last read' : had.f === 'cas' || had.transaction ? 'last seen' : 'acknowledged'
  const period = `The value was ${last} ${at(had)}, and first missing ${at(lacked)}`
  const deaths = (each: Deaths): string => `${deathsText(each)} at ${moment(each.timeUs)}${lostText(each)}`
  const isLate = ({ timeUs }: Election): boolean => timeUs > lacked.timeUs
  const elected = elections.filter((each) => !isLate(each))
  // A power cut that removed data comes first. The other events follow in order of time.
  const events = [
    ...outages
      .slice(0, namedAtMost)
      .map((each) => ({ timeUs: each.hadUnsyncedData ? -Infinity : each.timeUs, text: deaths(each) })),
    ...electionSentences(elected).map((text, at) => ({ timeUs: elected[at]?.timeUs ?? 0, text })),
  ]
    .sort((a, b) => (a.timeUs === b.timeUs ? 0 : a.timeUs - b.timeUs))
    .map(({ text }) => text)
  // No incident shows what the faults of the user did.
  const own = faults.flatMap(({ fault, target, effect }) =>
    effect === undefined ? [] : `${fault} on ${target} (${effect})`,
  )
  const distinct = [...new Set(own)].slice(0, namedAtMost)
  const unnamed = outages.length - namedAtMost
  const [first, ...others] = [
    ...events,
    ...(distinct.length === 1 ? [`the fault ${distinct[0]} was active`] : []),
    ...(distinct.length > 1 ? [`these faults were active: ${distinct.join(', ')}`] : []),
    ...(unnamed > 0 ? [`another ${plural(unnamed, 'fault')} took effect`] : []),
  ]
  const late = elections
    .filter(isLate)
    .map(
      ({ node, term, timeUs }) =>
        `${node} was first seen as leader${ofTerm(term)} just afterwards, at ${moment(timeUs)}`,
    )
  return [period, ...(first === undefined ? [] : [`In that time, ${first}`]), ...others, ...late]
}

function calmSentences(fact: Fact): string[] {
  const isCalm = fact.type === 'loss' && fact.elections.length + fact.faults.length + fact.outages.length === 0
  return isCalm ? ['In that time, no election was seen and no fault took effect'] : []
}

/** Any election of the period may have lost the value, so many of them are listed in a shorter form. */
function electionSentences(all: readonly Election[]): string[] {
  if (all.length <= namedAtMost)
    return all.map(({ node, term, timeUs }) => `${node} became leader${ofTerm(term)} at ${moment(timeUs)}`)
  const listed = all
    .slice(0, electionsAtMost)
    .map(({ node, term, timeUs }) => `${node} at ${moment(timeUs)}${term === undefined ? '' : ` (term ${term})`}`)
  return [
    `there were ${count(all.length)} elections${all.length > electionsAtMost ? ', first' : ''}: ${listed.join(', ')}`,
  ]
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
