/** A reproducer as `verify` needs it: the plan, what counts as its failure and as a pass, and how often it failed. */

import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { UsageError } from '../../../cluster/base/usage.ts'
import { scenarioOf } from '../../../nemesis/plan/fault-id.ts'
import { isOfLivenessCheck } from '../../../nemesis/plan/liveness-check.ts'
import { effectiveKinds, type FaultEvidence, type Plan } from '../../../nemesis/plan/plan.ts'
import { allScenarios } from '../../../nemesis/scenarios/scenarios.ts'
import { type CountedRun, tallyOf } from '../../../results/analysis/coverage/tally.ts'
import { causeOf, findingNamed } from '../../../results/findings/causes.ts'
import { failureIdOf } from '../../../results/findings/failures.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { isSame, isStaleRead, type Layer } from '../../../results/findings/relation.ts'
import { findingGiven, resolveRunOrFinding } from '../../../results/findings/resolve.ts'
import { failureNamed } from '../../../results/findings/signatures.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { type Sought, type Wanted, wantedNamed } from '../../../results/findings/wanted.ts'
import { headlineOf } from '../../../results/headline/headline.ts'
import { explainedAt } from '../../../results/headline/moments.ts'
import { ruleBehind } from '../../../results/store/failure.ts'
import { type Outcome, outcomes } from '../../../results/store/outcome.ts'
import { files, type RunWithoutHistory } from '../../../results/store/run.ts'
import { readWithoutHistory } from '../../../results/store/store.ts'
import type { FieldHashes } from '../../planning/inputs/field-hashes.ts'
import { requireObjects } from '../../planning/inputs/parts.ts'
import { relocated, requireDefinition } from '../../planning/inputs/relocate.ts'
import { idOf, type RatedPlan, ratedPlanOf } from '../ledger/rated-plan.ts'
import { aimsAtRule } from '../shrink/focus.ts'
import { originalOf } from '../shrink/original.ts'
import { soughtIn } from '../shrink/sought.ts'

export interface Reproducer extends Needs, RatedPlan {
  /** The layer of the failure in its run. The finding has a layer only if the failure needs faults. See `layerOf`. */
  readonly layer?: Layer | undefined
  readonly title: string
  /** The file of the plan, if its run is stored. */
  readonly planFile?: string
  /** Whether a try ends at the first broken rule, even if its plan does not say so. */
  readonly aimsAtRule?: boolean
  /** The definition with which it occurred last. */
  readonly definition?: FieldHashes | undefined
  /** The plans of other runs: the one from which it was made, and those of the other failures of its finding. */
  readonly otherPlans?: readonly Plan[]
}

/** What the failed run had. A try without it is no pass. */
interface Needs {
  /** The kinds of faults that took effect before the failure. */
  readonly faults: readonly string[]
  /** In a plan of tests: the scenario that was in progress, if the run has reached its aim. */
  readonly aim?: string
  /** In a plan of tests: how many faults its scenarios had begun before the failure. */
  readonly begunFaults?: number
  /** How many operations succeeded. */
  readonly operations?: number
  /** The rule that the messages broke, and the rules that were checked only in part. */
  readonly rule?: string
  readonly weakenedRules?: readonly string[]
}

/** Throws a `UsageError` unless a finding with a plan, a failure beside a finding, or a failed run has this name. */
export function reproducerGiven(root: string, given: string): Reproducer {
  const found = findingGiven(root, given)
  const reproducer = found && !found.isListed && reproducerOfFinding(root, found.finding)
  if (reproducer) {
    requireDefinition(reproducer.plan, found.finding, root)
    return reproducer
  }
  const own = reproducerOfRun(root, readWithoutHistory(resolveRunOrFinding(root, given).dir), found?.named)
  requireDefinition(own.plan, found?.finding, root)
  return own
}

/** Returns `undefined` if the finding has no plan, as when its run could not be stored. */
export function reproducerOfFinding(root: string, stored: Finding): Reproducer | undefined {
  const finding = { ...stored, signature: stored.originalSignature ?? stored.signature }
  const { plan: kept, run: name, title = finding.signature } = finding.example
  if (kept === undefined) return undefined
  const { plan } = relocated({ plan: kept }, root)
  const run = name && existsSync(join(root, name, files.plan)) ? readWithoutHistory(join(root, name)) : undefined
  const sought = run?.outcome && soughtIn(plan, run.outcome, root, finding)
  return {
    ...ratedPlanOf({ ...finding.example, finding, plan }, run?.outcome?.reproducer),
    finding: { ...sought?.finding, ...finding },
    title: run?.outcome && sought ? titleOf(plan, run.outcome, finding) : title,
    ...(run && sought ? factsOf(run, sought) : { faults: [] }),
    definition: finding.definition ?? run?.environment.definition,
    otherPlans: distinct([...originalIn(run && { ...run, plan }), ...otherPlansOf(stored, root)], plan),
  }
}

/** Each costs a whole run. */
const mostOtherPlans = 2

/** The newest failure comes first. Two bugs can have one name, and the reproducer may show only the one that is fixed. */
function otherPlansOf({ example, otherRuns = {}, recent: [newest] = [] }: Finding, root: string): Plan[] {
  const later = newest?.run === undefined || newest.run === example.run ? [] : [newest.run]
  const dirs = [...new Set([...later, ...Object.values(otherRuns)])].map((name) => join(root, name))
  const runs = dirs.filter((dir) => existsSync(join(dir, files.plan))).map((dir) => relocated(readWithoutHistory(dir)))
  return runs
    .flatMap(({ environment, plan }) => (environment.mode === example.mode ? plan : []))
    .slice(0, mostOtherPlans + later.length)
}

function originalIn(run: RunWithoutHistory | undefined): Plan[] {
  return [(run && originalOf(run)) ?? []].flat()
}

/** Each of these plans once, apart from the reproducer's own one. */
function distinct(plans: readonly Plan[], own: Plan): Plan[] {
  return plans.filter((plan, at) => ![own, ...plans.slice(0, at)].some((other) => isDeepStrictEqual(plan, other)))
}

/** Throws a `UsageError` if the run did not fail. A try of a finding's reproducer stands for that reproducer. */
export function reproducerOfRun(root: string, stored: RunWithoutHistory, named?: Wanted): Reproducer {
  const run = relocated(stored)
  const { plan, outcome, environment, dir, name } = run
  requireObjects(plan, {}, join(dir, files.plan))
  const sought = outcome && soughtIn(plan, outcome, root, named)
  if (outcome === undefined || sought === undefined) {
    throw new UsageError({
      given: `the run ${name}, which has no ${outcome === undefined ? 'outcome' : 'failure'}`,
      expected: 'a finding, or a run that failed',
      type: 'npx faultline runs --outcome illegal,stuck',
    })
  }
  const finding = askedAbout(sought, named)
  const own = { finding, title: titleOf(plan, outcome, finding), mode: environment.mode, plan }
  const tracked = findingNamed(readFindings(root), finding.signature)
  const known = tracked && reproducerOfFinding(root, tracked)
  if (known && idOf(known) === idOf({ ...own, keepsSeed: known.keepsSeed })) return known
  const { hits = 0, tries = 0 } = outcome.reproducer ?? {}
  return {
    ...own,
    ...factsOf(run, sought),
    ...ratedPlanOf({ ...own, rate: { hits, tries } }, outcome.reproducer),
    definition: tracked?.definition ?? environment.definition,
    otherPlans: originalIn(run),
  }
}

/** The headline of a run may be a symptom of the named failure, or another one. */
function titleOf(plan: Plan, outcome: Outcome, { signature }: Pick<Wanted, 'signature'>): string {
  return headlineOf(outcome, failureIdOf(signature, { outcome, plan })).title
}

/** The answer is about the failure that was named, even if a campaign has listed it under another finding. */
function askedAbout({ failure, finding }: Sought, named: Wanted | undefined): Wanted {
  const { signature } = named ?? (isSame(failure, finding) ? finding : failure)
  if (isSame(signature, finding.signature)) return finding
  const otherCauses = [...(finding.otherCauses ?? []), causeOf(finding.signature)]
  const layer = isSame(failure.signature, signature) ? failure.layer : undefined
  return { ...(named ?? wantedNamed(signature)), otherCauses, ...(layer && { layer }) }
}

function factsOf(
  run: RunWithoutHistory,
  sought: Sought,
): Needs & Pick<Reproducer, 'aimsAtRule' | 'codeFingerprint' | 'layer' | 'planFile'> {
  return {
    planFile: join(run.dir, files.plan),
    codeFingerprint: run.environment.codeFingerprint,
    layer: sought.failure.layer,
    aimsAtRule: aimsAtRule(run, sought),
    ...needsOf(run, sought.failure.id),
  }
}

/** The fingerprints of the code with which the failure has occurred. `undefined` for a failure of the setup, which can end without an edit. */
export function failedCodesOf({ codeFingerprint, finding }: Reproducer): string[] | undefined {
  if (outcomes[failureNamed(finding).outcome].exitCode !== 1) return undefined
  return [codeFingerprint, ...finding.sightings.map(({ failedCode }) => failedCode)].flatMap((code) => code ?? [])
}

/** A saved reproducer has only the name of its failure, which may not tell the layer. */
export function layerOf({ finding, layer }: Reproducer): Layer | undefined {
  return finding.layer ?? layer ?? (isStaleRead(failureNamed(finding)) ? 'read' : undefined)
}

/** Returns `undefined` if the reproducer has only a plan. */
export function runOf({ planFile }: Reproducer): RunWithoutHistory | undefined {
  return planFile === undefined ? undefined : relocated(readWithoutHistory(dirname(planFile)))
}

/** Faults that began after the failure had shown cannot have caused it. */
export function needsOf(
  { evidence, outcome, plan }: Pick<RunWithoutHistory, 'evidence' | 'outcome' | 'plan'>,
  id?: string,
): Needs {
  const { lines, rule } = ruleBehind(outcome, id) ?? {}
  const untilUs = explainedAt(outcome, id)?.timeUs ?? Number.POSITIVE_INFINITY
  const before = evidence.filter(({ beganUs = 0 }) => beganUs <= untilUs)
  return {
    faults: effectiveKinds(before),
    ...(outcome && plan.scenarios?.endsMain && reachedIn({ evidence, outcome, plan }, before)),
    ...(outcome && { operations: outcome.counts.ok }),
    ...(lines && rule !== undefined && { rule }),
    ...(outcome?.audited?.weakenedRules && { weakenedRules: outcome.audited.weakenedRules }),
  }
}

/**
 * How far a test had got. Each try must reach its aim, unless the failure came first. The rest of the scenario cannot have
 * caused such a failure, and may be out of reach: a store that crashes at each restart need not have any snapshots.
 */
function reachedIn(run: CountedRun, before: readonly FaultEvidence[]): Pick<Needs, 'aim' | 'begunFaults'> {
  const begun = before.filter((each) => each.beganUs !== undefined && !isOfLivenessCheck(each))
  const name = scenarioOf(run.plan.scenarios?.list ?? [], begun.at(-1)?.planned.id ?? '')?.name
  return name && tallyOf(run, allScenarios).scenarios[name]?.effects ? { aim: name } : { begunFaults: begun.length }
}
