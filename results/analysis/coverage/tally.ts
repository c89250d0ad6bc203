/** Counts the workloads, faults and scenarios that really ran. One run and a whole campaign have the same counts. */

import { messageRules } from '../../../cluster/interfaces/audit-settings.ts'
import { isHold } from '../../../nemesis/faults/hold-fault.ts'
import { noDataText } from '../../../nemesis/faults/node-faults.ts'
import { parseFaultId, scenarioOf } from '../../../nemesis/plan/fault-id.ts'
import { isOfLivenessCheck } from '../../../nemesis/plan/liveness-check.ts'
import { effectiveKinds, type FaultEvidence, type Plan, tookEffect } from '../../../nemesis/plan/plan.ts'
import type { BeginStep, PlannedScenario } from '../../../nemesis/plan/scenario.ts'
import { diskHarmOf, linkFaults, nameIn, usesControl } from '../../../nemesis/registry.ts'
import { type Amounts, amountsOf } from '../../store/counts.ts'
import { faultCounts } from '../../store/fault-counts.ts'
import { type AuditCoverage, type Outcome, outcomes, type Reason } from '../../store/outcome.ts'
import { missedAimText, scenarioAims } from './scenario-aims.ts'
import { timedOutText } from './timed-out-plays.ts'
import { vainWaitsIn } from './vain-waits.ts'

/** The faults that each scenario needs, by its name. */
export type KnownScenarios = Readonly<Record<string, { readonly needs: readonly string[] }>>

export interface Tally {
  readonly runs: number
  /** Absent if there were none. */
  readonly singleNodeRuns?: number
  /** A run has failed, which may have ended it before its faults. */
  readonly hasFailure?: true
  /** The successful operations of the histories that the checker has decided. */
  readonly operations: number
  /** Absent if one of the runs has not counted them. */
  readonly amounts?: Amounts
  readonly workloads: Counts
  /** By `NAME:TARGET`. */
  readonly faults: Counts
  readonly scenarios: Counts
  /** Absent if there were none. */
  readonly examinations?: number
  /** The kinds of faults that took effect in them. `faults` does not count those. */
  readonly examinationFaults?: readonly string[]
  /** How often each of these kinds took effect. */
  readonly checkFaults?: Readonly<Record<string, number>>
  /** The messages that the audit has read as those of Raft. Absent if no run was audited. */
  readonly understood?: number
  /** The rules that it has checked. Absent like `understood`. */
  readonly checkedRules?: readonly string[]
  readonly diskSteps?: FaultEvidence['diskSteps']
  /** A power cut has kept data that may not have been synced. */
  readonly hasSparedFiles?: true
  /** A liveness check has watched the leader under load. Sums leave it out. */
  readonly hasWatchedLeader?: true
}

type Counts = Readonly<Record<string, Count>>

export interface Count {
  /** The attempts. Stored campaigns fix the name of this field. */
  readonly tries: number
  /** The attempts that took effect. */
  readonly effects: number
  /** Why one of the other attempts did not. */
  readonly why?: string
  /** A fault of links met nodes that sent no messages. The run shows that they work without links. */
  readonly isNeedless?: true
  /** A power cut has met no data. */
  readonly hasNoData?: true
  /** A scenario has written all that it may, and has met no snapshot. */
  readonly lacksSnapshot?: true
  /** The callers of the store give up before the late response at which a scenario aims can arrive. */
  readonly isTooLate?: true
  /** The effects of a scenario whose situation could not be looked for in the messages. Absent if there were none. */
  readonly unconfirmed?: number
}

export const emptyTally: Tally = {
  runs: 0,
  operations: 0,
  amounts: { faults: 0, operations: 0 },
  workloads: {},
  faults: {},
  scenarios: {},
}

export interface CountedRun {
  readonly plan: Plan
  readonly outcome: Pick<Outcome, 'outcome' | 'verdict' | 'counts' | 'messages' | 'examinations' | 'audited'> &
    Partial<Pick<Reason, 'cause'>>
  readonly evidence: readonly FaultEvidence[]
}

export function tallyOf(run: CountedRun, known: KnownScenarios): Tally {
  const { outcome, cause, verdict, counts, audited } = run.outcome
  const hasTested = !['vacuous', 'harness', 'unknown'].includes(outcome)
  // The faults of liveness checks are no substitute for those that the campaign was meant to test.
  const planned = run.evidence.filter((each) => !isOfLivenessCheck(each))
  const ofChecks = run.evidence.filter((each) => isOfLivenessCheck(each) && tookEffect(each))
  const hasFailure = outcomes[outcome].exitCode === outcomes.illegal.exitCode
  // A failure may end a run early. A fault or play that was cut off by it is no attempt.
  const tried = planned.filter(({ effect, endedUs }) => !hasFailure || effect !== undefined || endedUs !== undefined)
  const plays = scenarioCounts(run, known).filter(([, { effects }]) => !hasFailure || effects > 0)
  return {
    runs: 1,
    ...(run.plan.system.nodes === 1 && { singleNodeRuns: 1 }),
    ...(hasFailure && { hasFailure }),
    operations: verdict === 'valid' || verdict === 'illegal' ? counts.ok : 0,
    amounts: amountsOf({ counts, faults: faultCounts(run.evidence) }),
    workloads: { [run.plan.workload.name]: oneTry(hasTested, cause) },
    faults: sumByName(tried.map((each) => faultCount(each, run))),
    scenarios: sumByName(plays),
    ...livenessCheckCount(run.outcome.examinations?.length),
    ...checkFaultKinds(effectiveKinds(ofChecks)),
    ...checkFaults(ofChecks.map(({ planned }) => [planned.fault, 1])),
    ...(audited && { understood: audited.understood, checkedRules: checkedRulesOf(audited) }),
    ...allDiskSteps(run.evidence),
    ...(run.evidence.some(({ loss }) => loss?.hasSparedFiles) && { hasSparedFiles: true }),
    ...(run.outcome.examinations?.some(({ busy }) => busy) && { hasWatchedLeader: true }),
  }
}

/** The sum does not depend on the order of the runs. */
export function withTally(sum: Tally, run: Tally = emptyTally): Tally {
  const both = (kind: 'workloads' | 'faults' | 'scenarios'): Counts =>
    sumByName([...Object.entries(sum[kind]), ...Object.entries(run[kind])])
  const singleNodeRuns = (sum.singleNodeRuns ?? 0) + (run.singleNodeRuns ?? 0)
  return {
    runs: sum.runs + run.runs,
    ...(singleNodeRuns > 0 && { singleNodeRuns }),
    ...((sum.hasFailure || run.hasFailure) && { hasFailure: true }),
    operations: sum.operations + run.operations,
    ...(sum.amounts &&
      run.amounts && {
        amounts: {
          faults: sum.amounts.faults + run.amounts.faults,
          operations: sum.amounts.operations + run.amounts.operations,
        },
      }),
    workloads: both('workloads'),
    faults: both('faults'),
    scenarios: both('scenarios'),
    ...livenessCheckCount((sum.examinations ?? 0) + (run.examinations ?? 0)),
    ...checkFaultKinds([sum, run].flatMap((each) => each.examinationFaults ?? [])),
    ...checkFaults([sum, run].flatMap((each) => Object.entries(each.checkFaults ?? {}))),
    ...((sum.understood ?? run.understood) !== undefined && {
      understood: (sum.understood ?? 0) + (run.understood ?? 0),
    }),
    ...((sum.checkedRules ?? run.checkedRules) && {
      checkedRules: [...new Set([sum, run].flatMap((each) => each.checkedRules ?? []))].sort(),
    }),
    ...allDiskSteps([sum, run]),
    ...((sum.hasSparedFiles || run.hasSparedFiles) && { hasSparedFiles: true }),
  }
}

function checkedRulesOf({ understood, uncheckedRules }: AuditCoverage): string[] {
  return understood === 0 ? [] : messageRules.filter((rule) => !uncheckedRules.includes(rule)).sort()
}

export function sumOf(counts: readonly Count[]): Count {
  const [why] = counts.flatMap((each) => each.why ?? []).sort()
  const unconfirmed = counts.reduce((sum, each) => sum + (each.unconfirmed ?? 0), 0)
  return {
    tries: counts.reduce((sum, { tries }) => sum + tries, 0),
    effects: counts.reduce((sum, { effects }) => sum + effects, 0),
    ...(why !== undefined && { why }),
    ...(counts.some(({ isNeedless }) => isNeedless) && { isNeedless: true }),
    ...(counts.some(({ hasNoData }) => hasNoData) && { hasNoData: true }),
    ...(counts.some(({ lacksSnapshot }) => lacksSnapshot) && { lacksSnapshot: true }),
    ...(counts.some(({ isTooLate }) => isTooLate) && { isTooLate: true }),
    ...(unconfirmed > 0 && { unconfirmed }),
  }
}

export function livenessCheckCount(livenessChecks = 0): Pick<Tally, 'examinations'> {
  return livenessChecks === 0 ? {} : { examinations: livenessChecks }
}

function checkFaultKinds(kinds: readonly string[]): Pick<Tally, 'examinationFaults'> {
  return kinds.length === 0 ? {} : { examinationFaults: [...new Set(kinds)].sort() }
}

function checkFaults(counts: readonly (readonly [kind: string, times: number])[]): Pick<Tally, 'checkFaults'> {
  const sums = new Map<string, number>()
  for (const [kind, times] of counts.toSorted()) sums.set(kind, (sums.get(kind) ?? 0) + times)
  return sums.size === 0 ? {} : { checkFaults: Object.fromEntries(sums) }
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

function faultCount(evidence: FaultEvidence, run: CountedRun): Named {
  const { effect, hasNoData, planned, refuted, skipped, unconfirmed } = evidence
  const name = `${planned.fault}:${planned.target.pick}`
  if (effect === undefined && isNeedless(evidence, run)) return [name, { tries: 1, effects: 0, isNeedless: true }]
  if (hasNoData) return [name, { ...oneTry(false, noDataText), hasNoData }]
  return [name, oneTry(effect !== undefined, refuted ?? unconfirmed ?? skipped)]
}

/** Whether a fault of links met nodes that sent no messages. */
function isNeedless({ beganUs, planned }: FaultEvidence, { outcome, plan }: CountedRun): boolean {
  const isSilent = plan.system.nodes > 1 && outcome.messages?.betweenNodes === 0
  return beganUs !== undefined && isSilent && linkFaults.includes(planned.fault)
}

const missedSnapshot = 'its disk fault missed the snapshot, or struck a file that the node also writes without one'

/** Faults that belong to no scenario of the plan are left out, and so are scenarios that the plan has cut short. */
function scenarioCounts(run: CountedRun, known: KnownScenarios): Named[] {
  const plays = Map.groupBy(run.evidence, ({ planned }) => parseFaultId(planned.id).play)
  const list = run.plan.scenarios?.list ?? []
  return [...plays].flatMap(([play, faults]): Named[] => {
    const scenario = scenarioOf(list, play)
    if (scenario === undefined || scenario.isCutShort) return []
    const vainWaits = vainWaitsIn(scenario.steps, faults[0]?.vainSteps)
    // The later waits of a user's scenario depend on the first one that failed.
    if (scenario.aim !== undefined && vainWaits.length > 0) return [[scenario.name, oneTry(false, vainWaits[0])]]
    // The strike at a failpoint begins first, and skips other faults on purpose.
    const [strike] = faults
    if (strike?.planned.target.failpoint)
      return [[scenario.name, oneTry(tookEffect(strike), 'no node reached its failpoint, or a similar call')]]
    const lacks = faults[0]?.lacks
    if (lacks === 'writes') return [[scenario.name, oneTry(false, 'the nodes stopped acknowledging its writes')]]
    if (lacks === 'aim') return [[scenario.name, oneTry(false, missedSnapshot)]]
    if (lacks === 'snapshot')
      return [[scenario.name, { ...oneTry(false, 'its writes led to no snapshot'), lacksSnapshot: true }]]
    const why = whyIneffective({ ...scenario, needs: known[scenario.name]?.needs ?? [] }, faults, run)
    const [aim, isShown] = [scenarioAims.get(scenario.name), run.outcome.audited?.plays?.[play]]
    const countFor = (miss: string | undefined): Count => oneTry(miss === undefined, [miss, ...vainWaits].join('; '))
    if (aim === undefined) return [[scenario.name, countFor(why)]]
    const call = run.outcome.audited?.timedOut?.[play]
    if (call) return [[scenario.name, { ...countFor(timedOutText(call)), ...(call.isHopeless && { isTooLate: true }) }]]
    if (isShown !== undefined) return [[scenario.name, countFor(isShown ? undefined : missedAimText(aim))]]
    return [[scenario.name, { ...countFor(why), unconfirmed: Number(why === undefined) }]]
  })
}

/**
 * Unless the messages decide it, a play counts if it got to its last fault, each awaited message was caught, and each of the
 * scenario's own faults took effect. `faults` are those of one play, in the order of their steps.
 */
function whyIneffective(
  scenario: PlannedScenario & { readonly needs: readonly string[] },
  faults: readonly FaultEvidence[],
  run: CountedRun,
): string | undefined {
  const begins = scenario.steps.filter((step) => step.step === 'begin')
  if (faults.length !== begins.length) return 'a failover did not happen in time, or the main phase ended'
  if (faults.every(({ effect }) => effect === undefined)) return 'its faults had no effect'
  // A store need not have each call that a scenario aims at. After a disk error, it need not send any message.
  const errors = faults.filter(({ planned }) => diskHarmOf(planned) === 'errors')
  if (errors.length > 0 && scenario.needs.map(nameIn).includes('disk'))
    return errors.some(tookEffect) ? undefined : 'its disk faults struck no call'
  const idle = begins.flatMap((step, at) => {
    const evidence = faults[at]
    return evidence === undefined || tookEffect(evidence) ? [] : { step, evidence }
  })
  const awaited = scenario.steps.flatMap((step) => (step.step === 'held' ? step.fault : []))
  // A hold without receivers is not waited for, as when `elect` finds that its node leads.
  if (idle.some(({ step, evidence }) => awaited.includes(step.as) && evidence.planned.target.from?.length !== 0))
    return 'the message that it waits for was not sent'
  const own = ownSteps(scenario.needs.map(nameIn), begins)
  const missed = idle.find(
    ({ step, evidence }) => own.includes(step) && !mayBeIdle(step, evidence) && !isNeedless(evidence, run),
  )
  if (missed?.evidence.hasNoData) return noDataText
  return missed && `${missed.step.source ?? `its fault ${missed.step.fault}`} had no effect`
}

/**
 * The faults that make up a scenario: those on nodes that it has chosen, and those of a kind that it needs. The planner has
 * added the others, such as slow links or an overlapping restart.
 */
export function ownSteps(needs: readonly string[], begins: readonly BeginStep[]): readonly BeginStep[] {
  const own = begins.filter(({ fault, on }) => on !== undefined || needs.includes(fault))
  // The only fault of `single` comes after any slow links and syncs.
  return own.length > 0
    ? own
    : begins.filter(({ fault, target }) => !usesControl(fault, 'weather') && !target.isOfSyncs).slice(0, 1)
}

/** Whether a scenario reaches its aim even if this fault, which it does not wait for, has no effect. */
function mayBeIdle({ as, on }: BeginStep, { beganUs, planned }: FaultEvidence): boolean {
  const { from, nodes, pick } = planned.target
  // A small cluster has no node for the step.
  if (nodes?.length === 0 || from?.length === 0) return true
  // The hold bars messages that the nodes may never send.
  if (isHold(planned)) return beganUs !== undefined
  // A transfer may go to a node that is away, or be interrupted.
  if (usesControl(planned.fault, 'leadership') && planned.composite === 'transfer') return beganUs !== undefined
  if (!usesControl(planned.fault, 'members')) return false
  // A chosen node may have no majority, and must then refuse the change.
  if (on !== undefined) return beganUs !== undefined
  // The first change only brings the cluster to a size that it may have already.
  return as === 'membership1' && ['even', 'grow'].includes(pick)
}
