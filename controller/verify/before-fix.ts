/** Asks the code from before a fix what a proof needs to know: how often a small plan fails, and which other bugs it had. */
import { join } from 'node:path'
import { UsageError } from '../../cluster/base/usage.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { failuresIn, isOwn } from '../../results/findings/grouping.ts'
import { hasRecurred } from '../../results/findings/reproducers.ts'
import { readWithoutHistory } from '../../results/store/store.ts'
import { doRunsHere } from '../batch/do-runs.ts'
import { type FinishedRun, finishedRun } from '../batch/finished-run.ts'
import { showing, type Trials, tryPlans } from '../batch/try-plans.ts'
import { simulatedExample, soughtIn } from '../shrink/example.ts'
import { type OldCode, oldCodeOf } from '../simulate/kept-code.ts'
import type { BetterSearch } from './better.ts'
import { idOf, noteShrunk, type Reproducer, reproducerOfRun, runOf, shrunkFrom, wantedNamed } from './reproducer.ts'
import { lastSeedOf, type Series } from './series.ts'

export interface Measured {
  readonly reproducer: Reproducer
  /**
   * The seeds with which the old code failed. They make good first tries: an edit that leaves the bug alone fails on them
   * at least as often as on new seeds.
   */
  readonly seeds: readonly string[]
}

/** Shrinks the run of a reproducer with its old code. Returns `undefined` without such code, or if that does not fail. */
export async function shrunkWithOldCode(
  reproducer: Reproducer,
  search: Omit<BetterSearch, 'hit'>,
): Promise<Measured | undefined> {
  const { finding } = reproducer
  const { root } = search.trials
  const earlier = shrunkFrom(reproducer, root)
  if (earlier) return { reproducer: earlier, seeds: [] }
  const oldCode = await codeOf(reproducer)
  const { plan, outcome, dir = '', name = '' } = oldCode?.run ?? {}
  const sought = plan && outcome && soughtIn(plan, outcome, root, finding)
  if (!plan || !outcome || !sought) return undefined
  const hits: Plan[] = []
  const trials = watched(search.trials, (finished) => showing(finding)(finished) && hits.push(finished.plan))
  const limits = { ...search, trials, skipsExperiments: true }
  const example = await simulatedExample({ plan, repeat: undefined, oldCode }, sought, limits).catch(withoutOldCode)
  if (example?.run === undefined || !hasRecurred(example)) return undefined
  const finished = finishedRun({ id: name, mode: 'sim', group: plan.workload.name, plan }, outcome, { seconds: 0 })
  search.onExample({ finished, failure: sought.failure }, example)
  noteShrunk(dir, finding, example)
  const found = { ...reproducerOfRun(root, readWithoutHistory(join(root, example.run)), finding), finding }
  const same = hits.filter((hit) => !hit.world?.branches && idOf({ ...found, plan: hit }) === idOf(found))
  return {
    reproducer: found,
    seeds: [...new Set(same.map(({ seed }) => seed))].filter((seed) => seed !== found.plan.seed),
  }
}

/** A rate of the cause alone is known well enough after so many failures, or so many tries. */
const enough = { hits: 8, tries: 30 }

/**
 * The reproducer for a proof of the cause alone. `other` is the try whose failure stood in the way of the whole proof. The
 * old code, or the old options, repeat that try and new ones. They give the rate of the cause, and the older failures.
 */
export async function byCauseAlone(
  series: Series,
  other: FinishedRun,
  { trials, forMs }: { trials: Trials; forMs: number },
): Promise<Measured> {
  const { reproducer, original } = series
  const { finding, mode, older = [] } = reproducer
  const unmeasured = { reproducer: { ...reproducer, isByCauseAlone: true }, seeds: [] }
  const oldCode = await codeOf(reproducer)
  if (mode === 'real' || (oldCode === undefined && original === undefined)) return unmeasured
  const { system } = reproducer.plan
  const asBefore = (plan: Plan): Plan => oldCode?.planOf({ ...plan, system }) ?? { ...plan, system }
  function* plans(): Generator<Plan> {
    yield asBefore(other.plan)
    for (const plan of series.plans()) yield asBefore(plan)
  }
  const seen = new Set<string>()
  const tried = await tryPlans(plans(), watched(trials), {
    forMs,
    isHit: ({ run }) => run.id !== '1' && failuresIn(run).some((failure) => isOwn(failure, finding)),
    isOver: ({ hits, tries }) => hits.length >= enough.hits || tries > enough.tries,
    onTry({ run }) {
      for (const failure of failuresIn(run)) if (!isOwn(failure, finding)) seen.add(failure.signature)
    },
  }).catch(withoutOldCode)
  // Without a hit, this may be today's code after all.
  if (tried === undefined || tried.hits.length === 0) return unmeasured
  const rate = { hits: tried.hits.length, tries: tried.tries - 1 }
  const { branch: _branch, ...measured } = unmeasured.reproducer
  return {
    reproducer: { ...measured, rate, counted: [finding.signature], older: [...older, ...[...seen].map(wantedNamed)] },
    seeds: tried.hits.map(({ plan }) => lastSeedOf(plan)),
  }
}

async function codeOf(reproducer: Reproducer): Promise<OldCode | undefined> {
  const run = reproducer.mode === 'sim' ? runOf(reproducer) : undefined
  return run && oldCodeOf(run)
}

/** The failures of the old code are no new findings, so none of its tries is kept. */
function watched({ isKept: _isKept, ...trials }: Trials, onTry: (finished: FinishedRun) => unknown = () => 0): Trials {
  const { doRuns = doRunsHere } = trials
  return {
    ...trials,
    doRuns: (options) =>
      doRuns({
        ...options,
        onFinished(finished) {
          onTry(finished)
          return options.onFinished(finished)
        },
      }),
  }
}

/** The old code may need a file that today's project no longer has. */
function withoutOldCode(error: unknown): undefined {
  if (error instanceof UsageError) return undefined
  throw error
}
