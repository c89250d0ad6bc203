/** Judges what a cluster did while it had neither faults nor requests. Without a promise, that gives only hints. */
import type { Idleness } from '../../../../nemesis/plan/liveness-check.ts'
import { electionsOf } from '../../../../results/analysis/timeline/reigns.ts'
import { duration, moment } from '../../../../results/format/figures.ts'
import { noticeableLagMs, type Problem, type Warning } from '../../../../results/store/outcome.ts'
import { anomalyProblem } from '../../../../results/store/problems.ts'
import type { Promising } from './exemptions.ts'
import type { RunPeriods } from './periods.ts'

/** One election may have been under way when the faults ended, and its loser may start another. */
const manyElections = 3

export function judgeIdleLag({ idle }: RunPeriods, { promises = {} }: Promising): (Problem | Warning)[] {
  const lagging = idle.find(({ wiped }) => wiped) ?? idle.find(({ behind }) => behind.length > 0)
  if (lagging === undefined) return []
  const { behind, wiped } = lagging
  const who = wiped === undefined ? 'some nodes' : `${wiped}, which had returned without its data,`
  const sentence = `${idleText(lagging)}, and ${who} had still not caught up (${behind.join('; ')}).`
  if (!promises.catchesUpIdle && wiped === undefined)
    return [{ kind: 'idle-lag', sentence, excuse: 'the definition has no `promises: { catchesUpIdle: true }`' }]
  const guarantee = `${wiped === undefined ? 'all members catch' : 'an empty member catches'} up without further requests`
  return [
    anomalyProblem({ key: '', class: 'idle lag', sentence, core: [], guarantee, confirmed: false }, [lagging.toUs]),
  ]
}

export function judgeIdleElections(
  { idle, lagMs = 0, reigns }: RunPeriods,
  { promises = {}, protocol }: Promising,
): (Problem | Warning)[] {
  if (!(promises.stableLeader ?? protocol === 'raft')) return []
  const timesIn = ({ fromUs, toUs }: Idleness): number[] =>
    electionsOf(reigns).flatMap(({ timeUs }) => (fromUs < timeUs && timeUs < toUs ? timeUs : []))
  const restless = idle.find((each) => timesIn(each).length >= manyElections)
  if (restless === undefined) return []
  const timesUs = timesIn(restless)
  const sentence = `${idleText(restless)}, and elected a leader ${timesUs.length} times. The usual cause is a leader that sends no heartbeats.`
  const warning = (exemption: string): Warning[] => [{ kind: 'needless-election', sentence, excuse: exemption }]
  if (!promises.stableLeader) return warning('the definition has no `promises: { stableLeader: true }`')
  if (lagMs >= noticeableLagMs) return warning('a busy machine may have delayed the leader')
  const guarantee = 'a leader stays while it reaches a majority'
  return [
    anomalyProblem({ key: '', class: 'needless election', sentence, core: [], guarantee, confirmed: false }, timesUs),
  ]
}

function idleText({ fromUs, toUs }: Idleness): string {
  return `The cluster was idle for ${duration(toUs - fromUs)} from ${moment(fromUs)} on`
}
