/** Looks for a reproducer that needs fewer passes, with the kept code or with today's code and the reproducer's own options. */
import { join } from 'node:path'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { findingNamed } from '../../../results/findings/causes.ts'
import type { RunFailure } from '../../../results/findings/failures.ts'
import type { Example } from '../../../results/findings/finding.ts'
import { isSame } from '../../../results/findings/relation.ts'
import { failsOften, hasRecurred } from '../../../results/findings/reproducers.ts'
import { readFindings } from '../../../results/findings/store.ts'
import type { Sought } from '../../../results/findings/wanted.ts'
import type { RunWithoutHistory } from '../../../results/store/run.ts'
import { readWithoutHistory } from '../../../results/store/store.ts'
import { systemNamed } from '../../planning/inputs/parts.ts'
import { type FinishedRun, finishedRun } from '../../run/parallel/finished-run.ts'
import type { OldCode } from '../../run/simulate/old-code.ts'
import { Interrupted } from '../../run/simulate/simulate.ts'
import { realExample, simulatedExample } from '../shrink/example.ts'
import { focusedPlans } from '../shrink/focus.ts'
import { originalOf } from '../shrink/original.ts'
import type { ShrinkSearch } from '../shrink/shrink.ts'
import { soughtIn } from '../shrink/sought.ts'
import { nowOf, showing, tryPlans, withSeed, withTimeLimit } from '../try-plans.ts'
import { runnablePlan } from './options.ts'
import { noteShrunk, type Reproducer, reproducerOfFinding, reproducerOfRun, runOf, shrunkFrom } from './reproducer.ts'

export interface BetterSearch extends ShrinkSearch {
  readonly oldCode: OldCode | undefined
  /** A try of today's code that is known to fail. */
  readonly hit: FinishedRun | undefined
  /** The signatures that do not count as this bug. */
  readonly others: readonly string[]
  /** Only the named failure counts, and no other form of the bug. Default: false. */
  readonly isNarrowed?: boolean
  /** Receives the result, so that the finding can keep it. */
  readonly onExample: (failed: { finished: FinishedRun; failure: RunFailure }, example: Example) => void
}

export interface Better {
  /** Absent if no reproducer with a measured rate was found. */
  readonly reproducer?: Reproducer
  /** A try that showed the bug with today's code. */
  readonly hit?: FinishedRun
}

/** Fixed code passes all plans, so only the most promising ones are tried. */
const mostPlans = 20

export async function betterThan(given: Reproducer, search: BetterSearch): Promise<Better> {
  const { oldCode, others, trials } = search
  const endMs = nowOf(trials) + search.forMs
  const run = runOf(given)
  const failure = run?.outcome && soughtIn(run.plan, run.outcome, trials.root, given.finding)?.failure
  if (run?.outcome === undefined || failure === undefined) return {}
  const { finding, mode } = given
  const otherCauses = [...(finding.otherCauses ?? []), ...others]
  const { isForProof = false, isNarrowed = false } = search
  // A broken rule is the same failure whether or not clients notice it.
  const aim = isForProof && failure.layer === 'rule' ? { ...failure, outcome: 'invariant' as const } : failure
  const sought = { failure: aim, finding: { ...finding, otherCauses, countsAsSymptom: isForProof, isNarrowed } }
  const { name: id, plan, outcome } = run
  const hit = oldCode ? undefined : (search.hit ?? (await failingTry(run, sought, search)))
  const finished = oldCode ? finishedRun({ id, mode, group: plan.workload.name, plan }, outcome, { seconds: 0 }) : hit
  if (finished === undefined) return {}
  const left = { ...search, forMs: endMs - nowOf(trials), runsToEnd: others.length > 0 }
  const example = await (finished.run.dir === undefined
    ? simulatedExample({ plan: finished.plan, original: originalOf(run) ?? plan, repeat: undefined, oldCode }, sought, {
        ...left,
        signal: withTimeLimit(trials.signal, left.forMs),
      }).catch((error: unknown): undefined => {
        if (!(error instanceof Interrupted)) throw error
      })
    : realExample(readWithoutHistory(finished.run.dir), sought, left))
  if (example?.run === undefined || !hasRecurred(example)) return { ...(hit && { hit }) }
  search.onExample({ finished, failure }, example)
  noteShrunk(run.dir, finding, example)
  const found = reproducerOfRun(trials.root, readWithoutHistory(join(trials.root, example.run)), finding)
  return { ...(hit && { hit }), reproducer: { ...found, finding } }
}

/** The results of earlier searches, for a reproducer that rarely fails. */
export function knownBetter(given: Reproducer, root: string): Reproducer[] {
  const run = failsOften(given) ? undefined : runOf(given)
  if (run === undefined) return []
  const { finding, plan } = given
  const findings = readFindings(root)
  // One failure can have several names, so a campaign may have listed the run under another one.
  const listing = findings.find(
    ({ otherRuns = {}, signature }) =>
      Object.values(otherRuns).includes(run.name) && isSame(signature, finding.signature),
  )
  const stored = findingNamed(findings, finding.signature) ?? listing
  // An earlier reproducer of the finding may show a bug that was fixed before this run.
  const later = stored && (stored.example.run ?? '') > run.name ? reproducerOfFinding(root, stored) : undefined
  const better = shrunkFrom(given, root) ?? (later && failsOften(later) && isSameProgram(plan, later.plan) && later)
  return better && better.mode === given.mode ? [{ ...better, finding }] : []
}

/** Options that campaigns do not draw may choose the program under test. */
function isSameProgram({ system }: Plan, { system: other }: Plan): boolean {
  const { isBlackBox, vary } = systemNamed(system.name)
  const chosen = Object.keys(system.options).filter((name) => isBlackBox && vary?.options?.[name] === undefined)
  const isSame = (name: string): boolean => system.options[name] === other.options[name]
  return system.name === other.name && system.bug === other.bug && chosen.every(isSame)
}

async function failingTry(
  run: RunWithoutHistory,
  sought: Sought,
  search: ShrinkSearch,
): Promise<FinishedRun | undefined> {
  const plan = runnablePlan(run.plan, search.trials.mode, {})
  const focused = focusedPlans({ ...run, plan }, sought).map((each, at) => withSeed(each, `focused-${at + 1}`))
  const { hits } = await tryPlans([plan, ...focused.slice(0, mostPlans)], search.trials, {
    forMs: search.forMs / 2,
    isHit: showing(sought.finding),
    isOver: (tried) => tried.hits.length > 0,
    keepsHit: () => true,
  })
  return hits[0]
}
