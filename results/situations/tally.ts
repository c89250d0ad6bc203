/** Counts the workloads, faults and scenarios that really ran. One run and a whole campaign have the same counts. */
import { parseFaultId, scenarioOf } from '../../nemesis/fault-id.ts'
import type { FaultEvidence, Plan } from '../../nemesis/plan.ts'
import type { PlannedScenario } from '../../nemesis/scenario.ts'
import type { Outcome } from '../store/outcome.ts'

export interface Tally {
  readonly runs: number
  /** The successful operations of the histories that the checker has decided. */
  readonly operations: number
  readonly workloads: Counts
  /** By `NAME:TARGET`. */
  readonly faults: Counts
  readonly scenarios: Counts
  readonly diskSteps?: FaultEvidence['diskSteps']
}

type Counts = Readonly<Record<string, Count>>

export interface Count {
  readonly tries: number
  /** The tries that took effect. */
  readonly effects: number
  /** Why one of the other tries did not. */
  readonly why?: string
  /** A fault of links met nodes that sent no messages. The run shows that they work without links. */
  readonly isNeedless?: true
}

export const emptyTally: Tally = { runs: 0, operations: 0, workloads: {}, faults: {}, scenarios: {} }

export interface CountedRun {
  readonly plan: Plan
  readonly outcome: Pick<Outcome, 'outcome' | 'cause' | 'verdict' | 'counts' | 'messages'>
  readonly evidence: readonly FaultEvidence[]
}

export function tallyOf(run: CountedRun): Tally {
  const { outcome, cause, verdict, counts } = run.outcome
  const hasTested = !['vacuous', 'harness', 'unknown'].includes(outcome)
  return {
    runs: 1,
    operations: verdict === 'valid' || verdict === 'illegal' ? counts.ok : 0,
    workloads: { [run.plan.workload.name]: oneTry(hasTested, cause) },
    faults: sumByName(run.evidence.map((each) => faultCount(each, run))),
    scenarios: sumByName(scenarioCounts(run)),
    ...allDiskSteps(run.evidence),
  }
}

/** The sum does not depend on the order of the runs. */
export function withTally(sum: Tally, run: Tally = emptyTally): Tally {
  const both = (kind: 'workloads' | 'faults' | 'scenarios'): Counts =>
    sumByName([...Object.entries(sum[kind]), ...Object.entries(run[kind])])
  return {
    runs: sum.runs + run.runs,
    operations: sum.operations + run.operations,
    workloads: both('workloads'),
    faults: both('faults'),
    scenarios: both('scenarios'),
    ...allDiskSteps([sum, run]),
  }
}

export function sumOf(counts: readonly Count[]): Count {
  const [why] = counts.flatMap((each) => each.why ?? []).sort()
  return {
    tries: counts.reduce((sum, { tries }) => sum + tries, 0),
    effects: counts.reduce((sum, { effects }) => sum + effects, 0),
    ...(why !== undefined && { why }),
    ...(counts.some(({ isNeedless }) => isNeedless) && { isNeedless: true }),
  }
}

function allDiskSteps(parts: readonly Pick<Tally, 'diskSteps'>[]): Pick<Tally, 'diskSteps'> {
  const union = (list: 'seen' | 'hit') => [...new Set(parts.flatMap(({ diskSteps }) => diskSteps?.[list] ?? []))].sort()
  const seen = union('seen')
  return seen.length === 0 ? {} : { diskSteps: { seen, hit: union('hit') } }
}

type Named = readonly [name: string, count: Count]

function sumByName(counts: readonly Named[]): Counts {
  const groups = [...Map.groupBy(counts, ([name]) => name)]
  return Object.fromEntries(groups.map(([name, group]) => [name, sumOf(group.map(([, count]) => count))]))
}

function oneTry(hasEffect: boolean, why: string | undefined): Count {
  return { tries: 1, effects: Number(hasEffect), ...(!hasEffect && why !== undefined && { why }) }
}

function faultCount(evidence: FaultEvidence, { outcome, plan }: CountedRun): Named {
  const { beganUs, effect, planned, refuted, skipped, unconfirmed } = evidence
  const name = `${planned.fault}:${planned.target.pick}`
  const isSilent = plan.system.nodes > 1 && outcome.messages?.betweenNodes === 0
  if (effect === undefined && beganUs !== undefined && isSilent && ['partition', 'weather'].includes(planned.fault))
    return [name, { tries: 1, effects: 0, isNeedless: true }]
  return [name, oneTry(effect !== undefined, refuted ?? unconfirmed ?? skipped)]
}

/** A scenario took effect if it got to its last fault, one of its faults took effect, and an awaited message came. */
function scenarioCounts({ evidence, plan }: CountedRun): Named[] {
  const plays = Map.groupBy(evidence, ({ planned }) => parseFaultId(planned.id).play)
  const list = plan.scenarios?.list ?? []
  return [...plays].flatMap(([play, faults]): Named[] => {
    const scenario = scenarioOf(list, play)
    if (scenario === undefined) return []
    const why = whyIneffective(scenario, faults)
    return [[scenario.name, oneTry(why === undefined, why)]]
  })
}

/** `faults` are those of one play, in the order of their steps. */
function whyIneffective({ steps }: PlannedScenario, faults: readonly FaultEvidence[]): string | undefined {
  const labels = steps.flatMap((step) => (step.step === 'begin' ? step.as : []))
  if (faults.length !== labels.length) return 'a failover did not happen in time, or the main phase ended'
  const effective = labels.filter((_, at) => faults[at]?.effect !== undefined)
  if (effective.length === 0) return 'its faults had no effect'
  const awaited = steps.flatMap((step) => (step.step === 'held' ? step.fault : []))
  const isMissing = awaited.length > 0 && !awaited.some((label) => effective.includes(label))
  return isMissing ? 'the message that it waits for was not sent' : undefined
}
