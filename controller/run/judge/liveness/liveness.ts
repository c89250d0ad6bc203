/** Judges what a system did while its faults lasted. A broken promise is a failure, and anything less is a warning. */
import { moment } from '../../../../results/format/figures.ts'
import { anomalyFailure } from '../../../../results/store/failure.ts'
import { type Failure, noticeableLagMs, type Warning } from '../../../../results/store/outcome.ts'
import type { Promising } from './exemptions.ts'
import { judgeIdleLag } from './idleness.ts'
import { type NeedlessElection, needlessElectionsIn } from './needless-elections.ts'
import { isSharded, type LivenessRun, periodsOfRun, type RunPeriods } from './periods.ts'
import { judgeProgress, undecidedProgress } from './progress.ts'
import { judgeStableLeader } from './stable-leader.ts'

export interface Liveness {
  readonly failures: readonly Failure[]
  /** The causes of the outcome `unknown`. */
  readonly undecided: readonly string[]
  readonly warnings: readonly Warning[]
}

export function livenessOf(run: LivenessRun, kind: Promising): Liveness {
  const periods = periodsOfRun(run)
  if (isSharded(periods.reigns)) return { failures: [], undecided: [], warnings: [] }
  // A run has one result about elections, and a failure comes before a warning.
  const elections = [...judgeStableLeader(periods, kind), ...judgeElections(periods, kind)]
  const election = elections.find((each) => 'type' in each) ?? elections[0] ?? []
  const found = [judgeProgress(periods, kind), judgeIdleLag(periods, kind), election].flat()
  return {
    failures: found.filter((each) => 'type' in each),
    undecided: undecidedProgress(periods),
    warnings: found.filter((each) => 'kind' in each),
  }
}

function judgeElections(periods: RunPeriods, { promises = {}, protocol }: Promising): (Failure | Warning)[] {
  const all = (promises.stableLeader ?? protocol === 'raft') ? needlessElectionsIn(periods) : []
  const elections = all.filter(({ isByAbsentNode }) => isByAbsentNode)
  // On real processes, the other elections say more about the machine than about the system.
  const [first] = elections.length > 0 || periods.lagMs !== undefined ? elections : all
  if (first === undefined) return []
  const sentence = electionText(first)
  const warning = (exemption: string): Warning[] => [{ kind: 'needless-election', sentence, excuse: exemption }]
  if (!first.isByAbsentNode) return warning('load may have delayed the leader')
  if (!promises.stableLeader) return warning('the definition has no `promises: { stableLeader: true }`')
  if (periods.lagMs !== undefined && (elections.length === 1 || periods.lagMs >= noticeableLagMs))
    return warning('a busy machine may have delayed the leader')
  const guarantee = 'a leader stays while it reaches a majority'
  const timesUs = elections.map(({ elected }) => elected.timeUs)
  return [
    anomalyFailure({ key: '', class: 'needless election', sentence, core: [], guarantee, confirmed: false }, timesUs),
  ]
}

function electionText({ deposed, elected, isByAbsentNode }: NeedlessElection): string {
  const [verb, leader] =
    elected.node === deposed.node ? ['had to be elected again', 'it'] : ['was elected', deposed.node]
  return (
    `${elected.node} ${verb} in term ${elected.term} at ${moment(elected.timeUs)}, although ${leader} led term ${deposed.term} and still reached a majority.` +
    (isByAbsentNode ? ' The usual cause is a node that raises its term without a pre-vote.' : '')
  )
}
