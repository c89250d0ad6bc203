/**
 * The check of `--availability`: a share of the requests of the main phase must succeed. A request does not count if the
 * tester had made its node unreachable, so a system is blamed only for what a running node failed to do.
 */
import type { Matched } from 'porcupine-ts/formats'
import type { Link } from '../../../cluster/interfaces/controls.ts'
import type { NodeId } from '../../../cluster/interfaces/system.ts'
import type { FaultEvidence, Plan } from '../../../nemesis/plan/plan.ts'
import { overlap, type Period, type Timeline, timelineOf } from '../../../results/analysis/timeline/timeline.ts'
import { count, moment, plural, share, shortened } from '../../../results/format/figures.ts'
import { outcomeOf, shownOperation } from '../../../results/store/operations.ts'
import type { Anomaly } from '../../../results/store/outcome.ts'
import { damageOf } from '../../../workloads/checking/op.ts'
import { mainEndUs, type SessionResult } from './session-result.ts'

export interface Availability {
  /** Present if too few requests succeeded. */
  readonly anomaly?: Anomaly
  /** When the requests of the anomaly failed. */
  readonly timesUs?: readonly number[]
  /** Why the run does not show whether the system is available. */
  readonly untested?: string
  readonly notes?: readonly string[]
}

type Recorded = Pick<SessionResult, 'events' | 'evidence' | 'livenessResults' | 'isInterrupted' | 'shortened'>

interface Outage extends Period {
  readonly node: NodeId
}

/** An outage is widened by this time. Its begin is not known exactly, and a node that is back has a backlog. */
const marginUs = 500_000
/** On a busy machine, the death of a node may be reported this long after the end of a short fault. */
const latestReportUs = 2_000_000
/** A definition begins an error with this if the interface of its system cannot express the request. */
const unsupported = 'unsupported:'
const maxNamed = 3
const maxShown = 10

export function availabilityOf(plan: Plan, result: Recorded, recorded: readonly Matched[]): Availability {
  const { availability: required } = plan
  if (required === undefined || result.isInterrupted) return {}
  const endUs = mainEndUs(plan, result)
  const sent = recorded.filter(
    ({ invocation, completion }) => invocation.timeUs < endUs && !completion?.error?.startsWith(unsupported),
  )
  const timeline = timelineOf(result.events)
  const counted = withoutExempt(sent, outagesOf(timeline, result.evidence))
  if (counted.length === 0) return { untested: 'availability was not tested: no request went to a running node' }
  const failed = counted.filter((op) => outcomeOf(op) !== 'ok')
  const succeeded = counted.length - failed.length
  const wanted = required === 1 ? 'all' : `at least ${Number((required * 100).toPrecision(12))} %`
  const figures = `${count(failed.length)} of ${plural(counted.length, 'request')} failed (${share(failed.length, counted.length)})`
  const exempt = sent.length - counted.length
  const notes =
    exempt === 0
      ? []
      : [
          `availability leaves out ${plural(exempt, 'request')} to nodes that were down or unreachable because of a fault`,
        ]
  if (succeeded / counted.length >= required) {
    const untested = whyUntested(sent, timeline, endUs)
    return {
      notes: [`availability: ${figures}, and ${wanted} had to succeed`, ...notes],
      ...(untested && { untested }),
    }
  }
  const first = failed.slice(0, maxNamed).map((op) => describeFailure(op, result.evidence))
  const anomaly: Anomaly = {
    key: '',
    class: 'unavailable',
    sentence: `${wanted} of the requests to running nodes had to succeed. ${first.join(' ')}`,
    damage: damageOf(failed.length, counted.length, 'requests failed'),
    core: failed.slice(0, maxShown).map(shownOperation),
    guarantee: `${wanted} of the requests to running nodes succeed`,
    confirmed: false,
  }
  return { anomaly, timesUs: failed.map(({ invocation, completion = invocation }) => completion.timeUs), notes }
}

/**
 * Leaves out the requests that overlap an outage of their node, whether they succeeded or not. Also leaves out the first
 * request of each client after an outage, which may use a connection that broke meanwhile.
 */
function withoutExempt(sent: readonly Matched[], outages: readonly Outage[]): Matched[] {
  const byNode = Map.groupBy(outages, ({ node }) => node)
  const previousUs = new Map<string, number>()
  return sent.filter((op) => {
    const { client, node = '', timeUs } = op.invocation
    const sinceUs = previousUs.get(`${client} ${node}`) ?? timeUs
    previousUs.set(`${client} ${node}`, timeUs)
    return !byNode
      .get(node)
      ?.some(
        ({ fromUs, toUs }) =>
          overlap(periodOf(op), { fromUs: fromUs - marginUs, toUs: toUs + marginUs }) ||
          (sinceUs <= toUs && toUs <= timeUs),
      )
  })
}

/** The periods in which a node was killed, paused or no full member, or in which its links to the clients were broken. */
function outagesOf({ down, members, paused }: Timeline, evidence: readonly FaultEvidence[]): Outage[] {
  const stopped = [...paused, ...down.filter(({ wanted }) => wanted)].map((span) => ({
    ...span,
    fromUs: goneSinceUs(span, evidence),
  }))
  const cutFromClients = evidence.flatMap((fault) => {
    const period = activeIn(fault)
    return period === undefined
      ? []
      : (fault.resolved?.links ?? []).flatMap(servingEnd).map((node) => ({ node, ...period }))
  })
  return [...stopped, ...members.filter(({ state }) => state !== 'member'), ...cutFromClients]
}

/**
 * The earliest time at which a node may have gone away that is reported as killed or paused at `timeUs`. A signal, a
 * shutdown or a command is reported only when it has finished, so the planned begin of each possible cause counts.
 */
function goneSinceUs({ node, timeUs }: { node: NodeId; timeUs: number }, evidence: readonly FaultEvidence[]): number {
  const lately = { fromUs: timeUs - latestReportUs, toUs: timeUs + marginUs }
  const begins = evidence.flatMap((fault) => {
    const { planned, resolved } = fault
    const period = activeIn(fault)
    if (!period || !overlap(period, lately) || !resolved?.nodes.includes(node) || resolved.links.length > 0) return []
    return Math.min(period.fromUs, 'atMs' in planned.begin ? planned.begin.atMs * 1000 : Infinity)
  })
  return Math.min(timeUs, ...begins)
}

/** The node of a link between a node and the clients. */
function servingEnd({ from, to }: Link): NodeId[] {
  return from === 'clients' ? [to] : to === 'clients' ? [from] : []
}

/** A run must have asked each node that lost links to its peers, at a time when they were cut. */
function whyUntested(sent: readonly Matched[], timeline: Timeline, endUs: number): string | undefined {
  const ends = timeline.cuts
    .filter(({ fromUs, link, toUs }) => fromUs < endUs && toUs < Infinity && servingEnd(link).length === 0)
    .flatMap((cut) => [cut.link.from, cut.link.to].map((node) => ({ ...cut, node })))
  const cuts = Map.groupBy(ends, ({ node }) => node)
  const isAsked = ([node, periods]: [NodeId, Period[]]): boolean =>
    sent.some((op) => op.invocation.node === node && periods.some((period) => overlap(periodOf(op), period)))
  const missed = [...cuts].filter((each) => !isAsked(each)).map(([node]) => node)
  if (missed.length === 0) return undefined
  return `availability was not tested on ${missed.sort().join(', ')}, because no request arrived during a partition. Use more --clients, or a higher --with rate`
}

/** `The write on n2 at 3.120 s failed (timeout) during f1 partition (n2 from all other nodes).` */
function describeFailure(op: Matched, evidence: readonly FaultEvidence[]): string {
  const { f, node, timeUs } = op.invocation
  const named = ({ planned, resolved }: FaultEvidence): string =>
    `${planned.id} ${planned.fault}${resolved === undefined ? '' : ` (${resolved.text})`}`
  const active = evidence.filter((fault) => {
    const period = activeIn(fault)
    return period !== undefined && overlap(period, periodOf(op))
  })
  const [ended] = evidence
    .filter(({ endedUs = Infinity }) => endedUs < timeUs)
    .toSorted((a, b) => (b.endedUs ?? 0) - (a.endedUs ?? 0))
  const otherwise = ended === undefined ? 'before any fault' : `after ${named(ended)}`
  const when = active.length > 0 ? `during ${active.map(named).join(' and ')}` : otherwise
  return `The ${f} on ${node} at ${moment(timeUs)} failed (${shortened(op.completion?.error ?? 'no response', 60)}) ${when}.`
}

function activeIn({ beganUs, endedUs = Infinity }: FaultEvidence): Period | undefined {
  return beganUs === undefined ? undefined : { fromUs: beganUs, toUs: endedUs }
}

/** From the request until the response, or until the client gave up. */
function periodOf({ invocation, completion }: Matched): Period {
  return { fromUs: invocation.timeUs, toUs: completion?.timeUs ?? Infinity }
}
