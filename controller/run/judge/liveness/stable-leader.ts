/**
 * Judges whether a cluster kept its leader while a liveness check watched it, idle or busy.
 *
 * Raft itself promises that if heartbeats arrive well within the election timeout (section 5.6 of the paper). Only a
 * simulation can guarantee such timing, and only until its first fault. Later, a correct leader may wait long before it
 * connects to a follower again, and a follower without pre-votes deposes it meanwhile. All other cases need the promise
 * `stableLeader`, and give a hint without it.
 */
import { electionsOf } from '../../../../results/analysis/timeline/reigns.ts'
import type { Period } from '../../../../results/analysis/timeline/timeline.ts'
import { duration, moment } from '../../../../results/format/figures.ts'
import { anomalyFailure } from '../../../../results/store/failure.ts'
import { type Failure, noticeableLagMs, type Warning } from '../../../../results/store/outcome.ts'
import type { Promising } from './exemptions.ts'
import type { RunPeriods } from './periods.ts'

interface Watched extends Period {
  readonly state: 'idle' | 'serving requests'
  readonly electionsUs: readonly number[]
}

/** One election may have been under way when the period began, and its loser may start another. */
const manyElections = 3
/** A new cluster may use this share of a period to connect its nodes, and to hand the leadership to a preferred one. */
const settlingShare = 2 / 3

const usualCauses =
  'The usual causes are a leader that sends no heartbeats, a follower that does not reset its election timer, and a heartbeat interval too near the election timeout.'
const optOut = 'If the store moves its leadership on purpose, write `promises: { stableLeader: false }`.'

export function judgeStableLeader(periods: RunPeriods, { promises = {}, protocol }: Promising): (Failure | Warning)[] {
  if (!(promises.stableLeader ?? protocol === 'raft')) return []
  const restless = watchedIn(periods).filter(({ electionsUs }) => electionsUs.length >= manyElections)
  const flawless = restless.find((each) => hasFlawlessTiming(each, periods) && !hasSettled(each))
  if (flawless)
    return [
      problemOf(flawless, `No fault had begun. ${electionsText(flawless)} ${optOut}`, 'a leader stays without faults'),
    ]
  const [first] = restless
  if (first === undefined) return []
  const sentence = electionsText(first)
  const warning = (exemption: string): Warning[] => [{ kind: 'needless-election', sentence, excuse: exemption }]
  if (!promises.stableLeader) return warning('the definition has no `promises: { stableLeader: true }`')
  if ((periods.lagMs ?? 0) >= noticeableLagMs) return warning('a busy machine may have delayed the leader')
  return [problemOf(first, sentence, 'a leader stays while it reaches a majority')]
}

function watchedIn({ busy, idle, reigns }: RunPeriods): Watched[] {
  const allUs = electionsOf(reigns).map(({ timeUs }) => timeUs)
  const watched = ({ fromUs, toUs }: Period, state: Watched['state']): Watched => ({
    fromUs,
    toUs,
    state,
    electionsUs: allUs.filter((timeUs) => fromUs < timeUs && timeUs < toUs),
  })
  return [...idle.map((each) => watched(each, 'idle')), ...busy.map((each) => watched(each, 'serving requests'))]
}

/** Whether the cluster was simulated, and nothing had delayed a node or a message yet. A crash ends the first phase. */
function hasFlawlessTiming({ toUs }: Period, { evidence, lagMs, phases, plan }: RunPeriods): boolean {
  const isSimulated = lagMs === undefined
  const isAfterFault = evidence.some(({ beganUs = Infinity }) => beganUs < toUs) || (phases[0]?.toUs ?? 0) < toUs
  return isSimulated && !isAfterFault && !plan.world?.connectionDelayUs
}

function hasSettled({ electionsUs, fromUs, toUs }: Watched): boolean {
  return electionsUs.every((timeUs) => timeUs < fromUs + settlingShare * (toUs - fromUs))
}

function electionsText({ electionsUs, fromUs, state, toUs }: Watched): string {
  const period = `for ${duration(toUs - fromUs)} from ${moment(fromUs)} on`
  return `The cluster was ${state} ${period}, and elected a leader ${electionsUs.length} times. ${usualCauses}`
}

function problemOf({ electionsUs }: Watched, sentence: string, guarantee: string): Failure {
  const anomaly = { key: '', class: 'needless election', sentence, core: [], guarantee, confirmed: false }
  return anomalyFailure(anomaly, electionsUs)
}
