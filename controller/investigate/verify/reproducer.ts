/** A reproducer as `verify` needs it: the plan, what counts as its failure and as a pass, and how often it failed. */

import { existsSync, readFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { UsageError } from '../../../cluster/base/usage.ts'
import { historyTimeUs, planTimeUs } from '../../../nemesis/plan/liveness-check.ts'
import { effectiveKinds, type Plan } from '../../../nemesis/plan/plan.ts'
import { causeOf, findingNamed } from '../../../results/findings/causes.ts'
import { crashSignature, failuresOf, focusedOn, kindsOf, withProblemNamed } from '../../../results/findings/failures.ts'
import type { Example, Finding, Sighting } from '../../../results/findings/finding.ts'
import { isSame, isStaleRead, type Layer, namesOf } from '../../../results/findings/relation.ts'
import { hasRecurred } from '../../../results/findings/reproducers.ts'
import { findingGiven, resolveRunOrFinding } from '../../../results/findings/resolve.ts'
import { failureNamed, labelOf } from '../../../results/findings/signatures.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { type Sought, shows, type Wanted, wantedNamed } from '../../../results/findings/wanted.ts'
import { headlineOf } from '../../../results/headline/headline.ts'
import { StoreError } from '../../../results/store/disk.ts'
import type { Fields } from '../../../results/store/fields.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import { files, type RunWithoutHistory } from '../../../results/store/run.ts'
import { readWithoutHistory, writeAtomically } from '../../../results/store/store.ts'
import type { FieldHashes } from '../../planning/inputs/field-hashes.ts'
import { requireObjects } from '../../planning/inputs/parts.ts'
import { relocated, requireDefinition } from '../../planning/inputs/relocate.ts'
import { idOf, type RatedPlan, ratedPlanOf } from '../ledger/rated-plan.ts'
import { aimsAtRule, shownMs } from '../shrink/focus.ts'
import { originalOf } from '../shrink/original.ts'
import { soughtIn } from '../shrink/sought.ts'
import { usualOverheadMs } from '../try-plans.ts'

export interface Reproducer extends Needs, RatedPlan {
  /** That of the failure in its run. The finding has a layer only if the failure needs faults. See `layerOf`. */
  readonly layer?: Layer | undefined
  readonly title: string
  /** The file of the plan, if its run is stored. */
  readonly planFile?: string
  /** Whether a try ends at the first broken rule, even if its plan does not say so. */
  readonly aimsAtRule?: boolean
  /** The definition with which it occurred last. */
  readonly definition?: FieldHashes | undefined
  /** The fingerprint of the code in its run. */
  readonly codeFingerprint?: string | undefined
  /** The plans of other runs: the one from which it was made, and those of the other failures of its finding. */
  readonly otherPlans?: readonly Plan[]
  /** The processor time of a simulated pass, if its run has measured the speed. */
  readonly passMs?: number
}

/** What the failed run had. A try without it is no pass. */
interface Needs {
  /** The kinds of faults that took effect before the failure. */
  readonly faults: readonly string[]
  /** How many operations succeeded. */
  readonly operations?: number
  /** When the failure first showed, on the clock of the plan. */
  readonly shownMs?: number
  /** The rule that the messages broke, and the rules that were checked only in part. */
  readonly rule?: string
  readonly weakenedRules?: readonly string[]
}

/** A handler of uncaught errors ends the crashes, but not the error that caused them. So beside a crash, this is a failure. */
export const ignoredError = 'an ignored uncaught error'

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
  const shrunk = shrunkFrom(own, root)
  return shrunk
    ? {
        ...shrunk,
        seenAt: own.seenAt,
        older: [shrunk.older ?? [], own.older ?? []].flat(),
        otherPlans: distinct([shrunk.otherPlans ?? [], own.plan, own.otherPlans ?? []].flat(), shrunk.plan),
      }
    : own
}

/** The file in a run that names the reproducers which were made from it, by their cause. */
const shrunkFile = 'shrunk.json'

/** Notes in a run that a search has made this reproducer from it. A run that is read-only stays as it is. */
export function noteShrunk(dir: string, { signature }: Wanted, example: Example): void {
  if (example.run === undefined || example.run === basename(dir) || !hasRecurred(example)) return
  try {
    writeAtomically(dir, shrunkFile, `${JSON.stringify({ ...shrunkRuns(dir), [causeOf(signature)]: example.run })}\n`)
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
  }
}

/** The reproducer that a search has made from this one, if it is still stored. */
export function shrunkFrom({ finding, plan, planFile }: Reproducer, root: string): Reproducer | undefined {
  const shrunk = planFile === undefined ? {} : shrunkRuns(dirname(planFile))
  const [name] = namesOf(finding.signature).own.flatMap((cause) => shrunk[cause] ?? [])
  if (!planFile || typeof name !== 'string') return undefined
  const dir = [root, dirname(dirname(planFile))]
    .map((parent) => join(parent, basename(name)))
    .find((each) => existsSync(join(each, files.plan)))
  const run = dir === undefined ? undefined : relocated(readWithoutHistory(dir))
  const failures =
    run?.outcome && resolve(run.plan.system.name) === resolve(plan.system.name)
      ? failuresOf(labelOf(plan), run.outcome)
      : []
  return run && failures.some((each) => shows(each, finding))
    ? { ...reproducerOfRun(root, run, finding), finding }
    : undefined
}

function shrunkRuns(dir: string): Fields {
  try {
    return { ...JSON.parse(readFileSync(join(dir, shrunkFile), 'utf8')) }
  } catch {
    return {}
  }
}

/** Returns `undefined` if the finding has no plan, as when its run could not be stored. */
export function reproducerOfFinding(root: string, stored: Finding): Reproducer | undefined {
  const finding = { ...stored, signature: stored.originalSignature ?? stored.signature }
  const { plan: kept, run: name, title = finding.signature } = finding.example
  if (kept === undefined) return undefined
  const { plan } = relocated({ plan: kept }, root)
  const run = name && existsSync(join(root, name, files.plan)) ? readWithoutHistory(join(root, name)) : undefined
  const sought = run?.outcome && soughtIn(plan, run.outcome, root, finding)
  const seenAt = finding.sightings.findLast((each) => showsCause(each) && each.startedAt)?.startedAt
  return {
    ...ratedPlanOf({ ...finding.example, finding, plan }, run?.outcome?.reproducer),
    finding: { ...sought?.finding, ...finding },
    title: run?.outcome && sought ? titleOf(plan, run.outcome, finding) : title,
    ...(run && sought ? factsOf(run, sought) : { faults: [] }),
    older: olderThan(finding, run, root, seenAt),
    seenAt,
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
export function distinct(plans: readonly Plan[], own: Plan): Plan[] {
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
      given: `the run ${name}, which ${outcome === undefined ? 'has no outcome' : `is ${outcome.outcome}`}`,
      expected: 'a finding, or a run that failed',
      type: 'npx faultline runs --outcome illegal,stuck',
    })
  }
  const finding = askedAbout(sought, named)
  const own = { finding, title: titleOf(plan, outcome, finding), mode: environment.mode, plan }
  const tracked = findingNamed(readFindings(root), finding.signature)
  const known = tracked && reproducerOfFinding(root, tracked)
  if (known && idOf(known) === idOf({ ...own, keepsSeed: known.keepsSeed })) return known
  // The run of a search may have had the old code.
  const seenAt = outcome.reproducer ? undefined : environment.startedAt
  const { branch, hits = 0, tries = 0 } = outcome.reproducer ?? {}
  const totals = { rate: { hits, tries }, ...(branch && { branch }) }
  return {
    ...own,
    ...factsOf(run, sought),
    ...ratedPlanOf({ ...own, ...totals }, outcome.reproducer),
    older: olderThan({ ...finding, sightings: sought.finding.sightings }, run, root, seenAt),
    seenAt,
    definition: tracked?.definition ?? environment.definition,
    otherPlans: originalIn(run),
  }
}

/** The headline of a run may be a symptom of the named failure, or another one. */
function titleOf(plan: Plan, outcome: Outcome, { signature }: Pick<Wanted, 'signature'>): string {
  return headlineOf(withProblemNamed(labelOf(plan), outcome, signature)).title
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
): Needs & Pick<Reproducer, 'aimsAtRule' | 'codeFingerprint' | 'layer' | 'planFile' | 'passMs'> {
  const { plan, outcome, evidence } = run
  // A node that ran wild has taken most of the run's time, and a pass has no such node.
  const speed = sought.failure.outcome === 'runaway' ? undefined : run.environment.speed
  const lengthMs = historyTimeUs(plan.durationMs * 1000, outcome?.examinations) / 1000
  const focused =
    outcome && focusedOn(labelOf(plan), outcome, ({ signature }) => signature === sought.failure.signature)
  return {
    planFile: join(run.dir, files.plan),
    codeFingerprint: run.environment.codeFingerprint,
    layer: sought.failure.layer,
    ...(speed && { passMs: (lengthMs + usualOverheadMs) / speed }),
    aimsAtRule: aimsAtRule(run, sought),
    shownMs: planTimeUs(shownMs(run, sought) * 1000, outcome?.examinations) / 1000,
    ...needsOf({ evidence, ...(focused && { outcome: focused }) }),
  }
}

/**
 * Nothing records when a bug was fixed, and a finding that is stored by now may be an effect of the fix. So this lists only
 * the failures of the run and its search, and those that were seen beside this bug, or before it was last seen.
 */
function olderThan({ sightings }: Wanted, run: RunWithoutHistory | undefined, root: string, seenAt = ''): string[] {
  // Only the names of campaigns and of `verify` tell their calls apart.
  const unfixed = sightings.filter((each) => showsCause(each) && (!each.isFromCommand || each.startedAt))
  const isOlder = ({ campaign, startedAt = seenAt }: Sighting): boolean =>
    startedAt < seenAt || unfixed.some((each) => each.campaign === campaign)
  const stored = readFindings(root).flatMap(({ signature, sightings: all }) => {
    const older = all.slice(all.findLastIndex(({ status }) => status === 'gone') + 1).filter(isOlder)
    return older.flatMap(({ others = {} }) => [signature, ...Object.keys(others)])
  })
  const { counted = [], others = [] } = run?.outcome?.reproducer ?? {}
  const kinds = run?.outcome ? kindsOf(failuresOf(labelOf(run.plan), run.outcome)) : []
  const tolerated = (run?.outcome?.expectedCrashes ?? []).map((name) =>
    crashSignature(run ? labelOf(run.plan) : '', name),
  )
  const seen = [...kinds.map(({ signature }) => signature), ...tolerated, ...counted, ...others]
  return [...new Set([...stored, ...seen, ...(run?.outcome?.ignoredError ? [ignoredError] : [])])]
}

function showsCause({ hasOnlyJoined, hits }: Sighting): boolean {
  return hits > 0 && !hasOnlyJoined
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
export function needsOf({ evidence, outcome }: Pick<RunWithoutHistory, 'evidence' | 'outcome'>): Needs {
  const untilUs = outcome?.explained?.timeUs ?? Number.POSITIVE_INFINITY
  return {
    faults: effectiveKinds(evidence.filter(({ beganUs = 0 }) => beganUs <= untilUs)),
    ...(outcome && { operations: outcome.counts.ok }),
    ...(outcome?.invariant?.lines && outcome.invariant.rule !== undefined && { rule: outcome.invariant.rule }),
    ...(outcome?.audited?.weakenedRules && { weakenedRules: outcome.audited.weakenedRules }),
  }
}
