/** A reproducer as `verify` needs it: the plan, what counts as its failure and as a pass, and how often it failed. */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { UsageError } from '../../cluster/base/usage.ts'
import type { Mode } from '../../cluster/system/runtime.ts'
import { effectiveKinds, type Plan } from '../../nemesis/plan/plan.ts'
import { causeOf, causesOf, findingNamed } from '../../results/findings/causes.ts'
import { failuresOf } from '../../results/findings/failures.ts'
import type { Example, Finding, Rate, Sighting } from '../../results/findings/finding.ts'
import { hasRecurred } from '../../results/findings/reproducers.ts'
import { findingGiven, resolveRunOrFinding } from '../../results/findings/resolve.ts'
import { readFindings } from '../../results/findings/store.ts'
import { shows, type Wanted } from '../../results/findings/wanted.ts'
import { headlineOf } from '../../results/report/headline/headline.ts'
import { StoreError } from '../../results/store/disk.ts'
import type { BranchFacts } from '../../results/store/experiments.ts'
import type { Fields } from '../../results/store/fields.ts'
import { files, type RunWithoutHistory } from '../../results/store/run.ts'
import { readWithoutHistory, writeAtomically } from '../../results/store/store.ts'
import { requireObjects } from '../plan/parts.ts'
import { relocated } from '../plan/relocate.ts'
import { soughtIn } from '../shrink/example.ts'
import { aimsAtRule } from '../shrink/focus.ts'

export interface Reproducer {
  readonly finding: Wanted
  readonly title: string
  readonly mode: Mode
  readonly plan: Plan
  /** The file of the plan, if its run is stored. */
  readonly planFile?: string
  /** Whether its tries keep the seed of the plan. They must be drawn in the same way as those of its rate. */
  readonly keepsSeed: boolean
  /** What the search has measured. */
  readonly rate?: Rate
  /** The seeds of the simulated tries that failed then. */
  readonly failedSeeds?: readonly string[] | undefined
  /** How often it failed from the last branch of its plan. */
  readonly branch?: BranchFacts
  /** Present if its tries vary only what follows that branch: the fingerprint that they must have before it. */
  readonly keptFingerprint?: string
  /** Whether a try ends at the first broken rule, even if its plan does not say so. */
  readonly aimsAtRule?: boolean
  /** The signatures of the failures in its rates. Absent if that is unknown. */
  readonly counted?: readonly string[] | undefined
  /** The other bugs that are known to have existed while this one still showed. */
  readonly older?: readonly Wanted[]
  /** The kinds of faults that must take effect in a pass. */
  readonly faults: readonly string[]
  /** How many operations succeeded in the failed run. Absent if that is unknown. */
  readonly operations?: number
  /** The rule that the messages of the failed run broke. A pass must have checked it. */
  readonly rule?: string
  /** The rules that the failed run checked only in part. Absent if that is unknown. */
  readonly weakenedRules?: readonly string[]
  /** A node of the failed run already ignored uncaught errors. */
  readonly ignoresErrors?: boolean
  /** It is a regression test. Each failure of the system then counts, and the tries of earlier calls do not. */
  readonly isFromFile?: boolean
  /** The run that was named, if this reproducer was made from it. */
  readonly unshrunk?: Reproducer
  /** Its tries ask only whether the cause in the finding's name is gone. */
  readonly isByCauseAlone?: boolean
  /** The simulated seconds in one second of processor time, if its run has measured them. */
  readonly speed?: number | undefined
}

/** Throws a `UsageError` unless a finding with a plan or a failed run has this name. */
export function reproducerGiven(root: string, given: string): Reproducer {
  const finding = findingGiven(root, given)
  const reproducer = finding && reproducerOfFinding(root, finding)
  if (reproducer) return reproducer
  const own = reproducerOfRun(root, readWithoutHistory(resolveRunOrFinding(root, given).dir))
  const shrunk = shrunkFrom(own, root)
  return shrunk ? { ...shrunk, unshrunk: own } : own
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
  const [name] = causesOf(finding.signature).flatMap((cause) => shrunk[cause] ?? [])
  if (!planFile || typeof name !== 'string') return undefined
  const dir = [root, dirname(dirname(planFile))]
    .map((parent) => join(parent, basename(name)))
    .find((each) => existsSync(join(each, files.plan)))
  const run = dir === undefined ? undefined : relocated(readWithoutHistory(dir))
  const failures =
    run?.outcome && resolve(run.plan.system.name) === resolve(plan.system.name)
      ? failuresOf(plan.system.name, run.outcome)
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
  const { branch, mode, plan: kept, rate, run: name, title = finding.signature } = finding.example
  if (kept === undefined) return undefined
  const { plan } = relocated({ plan: kept })
  const run = name && existsSync(join(root, name, files.plan)) ? readWithoutHistory(join(root, name)) : undefined
  const sought = run?.outcome && soughtIn(plan, run.outcome, root, finding)
  return {
    finding: { ...sought?.finding, ...finding },
    title,
    mode,
    plan,
    ...(run && { planFile: join(run.dir, files.plan), speed: run.environment.speed }),
    ...measuredAs(mode, rate),
    ...(branch && { branch }),
    ...(run && sought && { aimsAtRule: aimsAtRule(run, sought) }),
    counted: run?.outcome?.reproducer?.counted,
    failedSeeds: run?.outcome?.reproducer?.failedSeeds,
    older: olderThan(finding, run, root),
    ...(run ? needsOf(run) : { faults: [] }),
  }
}

/** Throws a `UsageError` if the run did not fail. A try of a finding's reproducer stands for that reproducer. */
export function reproducerOfRun(root: string, run: RunWithoutHistory, named?: Wanted): Reproducer {
  const { plan, outcome, environment, dir, name } = relocated(run)
  const planFile = join(dir, files.plan)
  requireObjects(plan, {}, planFile)
  const sought = outcome && soughtIn(plan, outcome, root, named)
  if (outcome === undefined || sought === undefined) {
    throw new UsageError({
      given: `the run ${name}, which ${outcome === undefined ? 'has no outcome' : `is ${outcome.outcome}`}`,
      expected: 'a finding, or a run that failed',
      type: 'npx faultline runs --outcome illegal,stuck',
    })
  }
  const { mode, speed } = environment
  const own = { finding: sought.finding, title: headlineOf(outcome).title, mode, plan, planFile, speed }
  const finding = findingNamed(readFindings(root), sought.finding.signature)
  const known = finding && reproducerOfFinding(root, finding)
  if (known && idOf(known) === idOf({ ...own, keepsSeed: known.keepsSeed })) return known
  const { branch, counted, failedSeeds, hits = 0, tries = 0 } = outcome.reproducer ?? {}
  return {
    ...own,
    ...measuredAs(mode, { hits, tries }),
    ...(branch && { branch }),
    aimsAtRule: aimsAtRule(run, sought),
    counted,
    failedSeeds,
    older: olderThan(sought.finding, run, root),
    ...needsOf(run),
  }
}

/**
 * Nothing records when a bug was fixed, and a finding that is stored by now may be an effect of the fix. So this lists only
 * the failures of the run and its search, the findings with an earlier run, and those of a campaign that saw this bug.
 */
function olderThan({ sightings }: Wanted, run: RunWithoutHistory | undefined, root: string): Wanted[] {
  const unfixed = sightings.flatMap(({ campaign, hits, isFromCommand }) => (hits > 0 && !isFromCommand ? campaign : []))
  const isOpen = ({ status }: Sighting): boolean => status !== 'gone'
  const findings = readFindings(root)
  const stored = findings.filter((other) => {
    const sinceGone = other.sightings.slice(other.sightings.findLastIndex((each) => !isOpen(each)) + 1)
    // The name of a run begins with its time.
    const hasEarlierRun = run !== undefined && (other.example.run ?? run.name) < run.name
    return (
      sinceGone.some(({ campaign }) => unfixed.includes(campaign)) || (hasEarlierRun && other.sightings.every(isOpen))
    )
  })
  const ofRun = run?.outcome ? failuresOf(run.plan.system.name, run.outcome).map(({ signature }) => signature) : []
  const seen = [...ofRun, ...(run?.outcome?.reproducer?.others ?? [])]
  const wasFixed = (signature: string): boolean => findingNamed(findings, signature)?.sightings.every(isOpen) === false
  return [...stored, ...seen.filter((signature) => !wasFixed(signature)).map(wantedNamed)]
}

/** Returns `undefined` if the reproducer has only a plan. */
export function runOf({ planFile }: Reproducer): RunWithoutHistory | undefined {
  return planFile === undefined ? undefined : relocated(readWithoutHistory(dirname(planFile)))
}

export function wantedNamed(signature: string): Wanted {
  return { signature, sightings: [], isByCause: true }
}

/** The search measures with new seeds. Otherwise a real run keeps the operations that are known to show the bug. */
function measuredAs(mode: Mode, rate: Rate | undefined): Pick<Reproducer, 'keepsSeed' | 'rate'> {
  return rate?.tries ? { keepsSeed: false, rate } : { keepsSeed: mode === 'real' }
}

/** Faults that began after the failure had shown cannot have caused it. */
export function needsOf({
  evidence,
  outcome,
}: Pick<RunWithoutHistory, 'evidence' | 'outcome'>): Pick<
  Reproducer,
  'faults' | 'operations' | 'rule' | 'weakenedRules' | 'ignoresErrors'
> {
  const untilUs = outcome?.explained?.timeUs ?? Number.POSITIVE_INFINITY
  return {
    faults: effectiveKinds(evidence.filter(({ beganUs = 0 }) => beganUs <= untilUs)),
    ...(outcome && { operations: outcome.counts.ok }),
    ...(outcome?.invariant?.lines && outcome.invariant.rule !== undefined && { rule: outcome.invariant.rule }),
    ...(outcome?.ignoredError && { ignoresErrors: true }),
    ...(outcome?.audited?.weakenedRules && { weakenedRules: outcome.audited.weakenedRules }),
  }
}

/** The name under which the tries are stored. It stays the same if the definition of the system is moved. */
export function idOf(
  reproducer: Pick<Reproducer, 'finding' | 'mode' | 'plan' | 'keepsSeed' | 'keptFingerprint' | 'isByCauseAlone'>,
): string {
  const { finding, mode, plan, keepsSeed, keptFingerprint, isByCauseAlone } = reproducer
  const {
    seed,
    endsAtViolation: _ends,
    rotation,
    world: { seed: _worldSeed, branches: _branches, ...world } = {},
    ...settings
  } = plan
  const same = {
    ...settings,
    keptFingerprint,
    isByCauseAlone,
    ...(rotation !== undefined && { rotates: true }),
    world,
    system: { ...plan.system, name: '' },
    ...(keepsSeed && { seed }),
  }
  const text = JSON.stringify([causeOf(finding.signature), mode, same], withSortedFields)
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}

function withSortedFields(_field: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
}
