/** Turns a failed run into the reproducer of a finding: searches for a small plan, and stores a run of it with the facts. */

import { basename } from 'node:path'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { failureIdOf, failuresOf, type RunFailure } from '../../../results/findings/failures.ts'
import type { Example } from '../../../results/findings/finding.ts'
import { isSame } from '../../../results/findings/relation.ts'
import { hasRecurred, secondsAt } from '../../../results/findings/reproducers.ts'
import { sizeOf } from '../../../results/findings/rows.ts'
import { labelOf } from '../../../results/findings/signatures.ts'
import { reproduces, type Sought, shows, soughtOf } from '../../../results/findings/wanted.ts'
import { storedHeadlineOf } from '../../../results/headline/headline.ts'
import { writeOutcome } from '../../../results/headline/outcome-file.ts'
import { writeReport } from '../../../results/html/write-report.ts'
import { failureIn } from '../../../results/store/failure.ts'
import { readWithoutHistory } from '../../../results/store/load.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import type { RunWithoutHistory } from '../../../results/store/run.ts'
import { linkLatest, writeAtomically } from '../../../results/store/store.ts'
import { planFileCommand } from '../../planning/inputs/repeat.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { explain } from '../../run/simulate/explain.ts'
import { runSimulated, type SimulatedRun, type SimulateOptions } from '../../run/simulate/simulate.ts'
import { storeSimulated } from '../../run/simulate/store-simulated.ts'
import { newSeedPrefix, type Rates, storeMeasurement } from '../ledger/rates.ts'
import { isStall } from '../stalls.ts'
import { endingAt, nowOf } from '../try-plans.ts'
import { throughFailedTest } from './loop.ts'
import { originalOf, writeOriginal } from './original.ts'
import type { FailedRun } from './plays.ts'
import { type ShrinkSearch, type Shrunk, shrink } from './shrink.ts'

/** The time to write the report of a real reproducer again. */
const reportMs = 3_000

const unshrunk: Shrunk = { experiments: [], measured: [] }

export interface ExampleSearch extends ShrinkSearch {
  /** Default: `shrink`. */
  readonly find?: typeof shrink
}

/** A plan and the command that runs it. */
export interface FailedPlan {
  readonly plan: Plan
  /** Absent if the command needs the file of a plan, which may be removed. The example has its own plan. */
  readonly repeat: string | undefined
  /** The plan from which it was made. Default: none. */
  readonly original?: Plan | undefined
  /** Its failed run, which spares a simulation. */
  readonly simulated?: SimulatedRun | undefined
  /** The directory of that run, if it is stored. It is the reproducer unless the search finds another. */
  readonly dir?: string | undefined
  /** The records of its stored run. They guide the search, so the plan is repeated only up to its failure. */
  readonly records?: FailedRun | undefined
}

/**
 * Shrinks a plan that failed in simulation, and stores a run of the smallest one. Throws a `StoreError` if it cannot be
 * stored. Returns `undefined` if the plan does not fail again, which is a bug in the simulation.
 * `signal` ends the run before the search, which then rejects with `Interrupted`. The best plan is explained
 * even after the time is over. Only the signal of the trials, such as Ctrl-C, stores it unexplained.
 */
export async function simulatedExample(
  { plan, original, repeat, simulated, dir: storedDir, records }: FailedPlan,
  sought: Sought,
  { signal, ...search }: ExampleSearch & Pick<SimulateOptions, 'signal'>,
): Promise<Example | undefined> {
  const { trials } = search
  const startMs = nowOf(trials)
  const cut = records && (await cutAtFailure(plan, sought, signal))
  const first = cut?.run ?? simulated ?? (await runSimulated(plan, { signal }))
  if (!hasFailure(plan, first.outcome, sought)) return undefined
  const spentMs = nowOf(trials) - startMs
  // Explaining the result takes about as long as the first run.
  const forMs = search.forMs - spentMs - Math.max(spentMs, 1000 * (first.cpuSeconds ?? 0))
  const shrunk: Shrunk =
    forMs > 0 ? await shrinkAgain({ ...(cut ? records : first), plan }, sought, { ...search, forMs }) : unshrunk
  // Hits that cannot be the reproducer may have needed the whole plan.
  const fallback = shrunk.hit || hasRecurred(shrunk) ? undefined : cut
  const smallest = shrunk.hit?.plan ?? fallback?.plan ?? plan
  const failing = shrunk.hit
    ? (shrunk.hit.simulated ?? shrunk.hit)
    : (fallback?.run ?? (cut ? await runSimulated(plan, { signal }) : first))
  const run = await explain(smallest, failing, { signal: trials.signal })
  if (!hasFailure(smallest, run.outcome, sought)) return undefined
  const own = smallest === plan && repeat !== undefined ? { repeat } : {}
  const measured = { finding: sought.finding, mode: 'sim', plan: smallest, keepsSeed: false } as const
  const facts = factsOf(shrunk, storeMeasurement(trials.root, measured, shrunk.measured))
  const outcome = withFacts(run.outcome, facts)
  const place = { root: trials.root, finding: sought.finding, ...own }
  const isStored = storedDir !== undefined && smallest === plan && !shrunk.hit
  const dir = isStored ? storedDir : storeSimulated(smallest, { ...run, outcome }, place).dir
  for (const [file, { plan: tried }] of shrunk.kept ?? [])
    writeAtomically(dir, file, `${JSON.stringify(tried, undefined, 2)}\n`)
  if (smallest !== plan || original)
    writeOriginal(dir, original ?? throughFailedTest({ plan, outcome: first.outcome }, sought.finding))
  return exampleOf({ mode: 'sim', plan: smallest, outcome, dir, ...own }, sought, facts)
}

/**
 * Shrinks the plan of a failed run on real processes. Returns the run itself if no try fails again. Throws a `StoreError`
 * if the report of the reproducer cannot be written.
 */
export async function realExample(run: RunWithoutHistory, sought: Sought, search: ExampleSearch): Promise<Example> {
  const forMs = search.forMs - reportMs
  const shrunk = forMs > 0 ? await shrinkAgain(run, sought, { ...search, forMs }) : unshrunk
  const { hit, measured } = shrunk
  const dir = hit?.run.dir
  // The user may have fixed the bug since the run. The passes of that code are no part of its rate.
  const isEdited = measured.some(({ codeFingerprint }) => codeFingerprint !== run.environment.codeFingerprint)
  const hasBug = hit !== undefined || hasRecurred(shrunk) || !isEdited
  const subject = {
    finding: sought.finding,
    mode: 'real',
    plan: hit && dir ? hit.plan : run.plan,
    keepsSeed: false,
  } as const
  const facts = factsOf(shrunk, hasBug ? storeMeasurement(search.trials.root, subject, measured) : {})
  if (hit === undefined || dir === undefined)
    return exampleOf({ ...run, mode: 'real', repeat: run.environment.repeat }, sought, facts)
  writeOutcome(dir, withFacts(hit.outcome, facts))
  writeOriginal(dir, originalOf(run) ?? throughFailedTest(run, sought.finding))
  writeReport(dir, undefined, sought.finding)
  linkLatest(search.trials.root, basename(dir)) // The link points to the last try, which is removed.
  return exampleOf({ ...hit, mode: 'real', dir }, sought, facts)
}

/** Searches with seeds that no earlier measurement of the finding has had. */
function shrinkAgain(run: FailedRun, sought: Sought, { find = shrink, ...search }: ExampleSearch): Promise<Shrunk> {
  const seedPrefix = newSeedPrefix(search.trials.root, sought.finding.signature)
  return find(run, sought, { ...search, seedPrefix })
}

/** The result of a search. The rates come from the ledger, so they include earlier tries of the plan. */
interface Facts extends Rates, Pick<Shrunk, 'experiments' | 'hit' | 'secondsPerFailure' | 'signatures'> {}

function factsOf({ rate, secondsPerFailure, ...shrunk }: Shrunk, rates: Rates): Facts {
  return { ...shrunk, ...rates, ...secondsAt(rates.rate, { rate, secondsPerFailure }) }
}

/** Simulates a plan up to its first violation. Returns `undefined` if that does not show the sought failure. */
async function cutAtFailure(
  whole: Plan,
  sought: Sought,
  signal: AbortSignal | undefined,
): Promise<{ readonly plan: Plan; readonly run: SimulatedRun } | undefined> {
  if (whole.end?.atViolation || isStall(sought.failure)) return undefined
  const ending = endingAt(sought.failure, whole)
  const run = await runSimulated(ending, { signal })
  const isShown = failuresOf(labelOf(ending), run.outcome).some((each, _at, all) => reproduces(each, sought, all))
  return isShown ? { plan: ending, run } : undefined
}

function hasFailure(plan: Plan, outcome: Outcome, sought: Sought): boolean {
  return failuresOf(labelOf(plan), outcome).some((failure) => shows(failure, sought.finding))
}

function withFacts(outcome: Outcome, facts: Facts): Outcome {
  const { experiments, failedTries, rate, signatures } = facts
  if (rate === undefined) return outcome
  const reproducer = { ...rate, ...(failedTries && { failedTries }), experiments, ...signatures }
  return { ...outcome, reproducer }
}

interface Failed {
  readonly mode: Example['mode']
  readonly plan: Plan
  readonly outcome?: Outcome | undefined
  readonly dir: string
  /** Default: the command that runs the stored plan. */
  readonly repeat?: string
}

/** A stored run as the reproducer of a finding. */
export function exampleOf(failed: Failed, sought: Sought, facts: Facts = { experiments: [] }): Example {
  const { experiments, hit, rate, secondsPerFailure } = facts
  const { mode, plan, outcome, dir, repeat = planFileCommand(mode, `${dir}/plan.json`) } = failed
  // A search that aims at a broken rule may end with a milder outcome.
  const isSought = (failure: RunFailure): boolean =>
    reproduces(failure, sought) || (failure.layer === 'rule' && isSame(failure, sought.finding))
  const id = failureIdOf(sought.finding, failed) ?? (outcome && failuresOf(labelOf(plan), outcome).find(isSought)?.id)
  const anomaly = failureIn(outcome, id)?.anomaly
  return {
    mode,
    plan,
    run: basename(dir),
    repeat,
    cause: '',
    ...(outcome && { ...storedHeadlineOf(outcome, id), size: sizeOf(plan, outcome) }),
    ...(anomaly && { operations: anomaly.core.length }),
    isShrunk: hit !== undefined,
    ...(originalOf(failed) && { isReduced: true }),
    ...(rate && { rate }),
    ...(secondsPerFailure !== undefined && { secondsPerFailure }),
    ...(experiments.length > 0 && { experiments }),
  }
}

/** A try, and one of its failures. */
export interface Found {
  readonly finished: FinishedRun
  readonly failure: RunFailure
}

/** Makes a failed try a reproducer as it is. After the signal, a simulation is stored unexplained. */
export async function exampleFrom(
  root: string,
  { finished, failure }: Found,
  signal: AbortSignal,
): Promise<Example | undefined> {
  const { plan, run, simulated } = finished
  const asItIs = { trials: { mode: run.mode ?? 'real', root, signal }, forMs: 0 }
  if (run.dir !== undefined) return realExample(readWithoutHistory(run.dir), soughtOf(failure), asItIs)
  return simulatedExample({ plan, repeat: undefined, simulated }, soughtOf(failure), asItIs)
}
