/** Asks the code from before a fix what a proof needs to know: how often a plan fails, and which other bugs it had. */
import { join } from 'node:path'
import { UsageError } from '../../cluster/base/usage.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { failuresIn, isOwn } from '../../results/findings/grouping.ts'
import { readWithoutHistory } from '../../results/store/store.ts'
import { type FinishedRun, finishedRun } from '../batch/finished-run.ts'
import { type Trials, tryPlans } from '../batch/try-plans.ts'
import { simulatedExample, soughtIn } from '../shrink/example.ts'
import { type OldCode, type OldCodeOptions, oldCodeOf } from '../simulate/old-code.ts'
import type { BetterSearch } from './better.ts'
import { noteShrunk, type Reproducer, reproducerOfRun, runOf, shrunkFrom, wantedNamed } from './reproducer.ts'
import { lastSeedOf, type Series } from './series.ts'

/** Looks for a plan that often fails with the old code of a reproducer. Returns `undefined` without such code, or if that does not fail. */
export async function shrunkWithOldCode(
  reproducer: Reproducer,
  search: Omit<BetterSearch, 'hit'>,
): Promise<Reproducer | undefined> {
  const { finding } = reproducer
  const { root } = search.trials
  const earlier = shrunkFrom(reproducer, root)
  if (earlier) return earlier
  const oldCode = await codeOf(reproducer, search)
  const { plan, outcome, dir = '', name = '' } = oldCode?.run ?? {}
  const sought = plan && outcome && soughtIn(plan, outcome, root, finding)
  if (!plan || !outcome || !sought) return undefined
  const limits = { ...search, trials: keepingNothing(search.trials), isForProof: true }
  const example = await simulatedExample({ plan, repeat: undefined, oldCode }, sought, limits).catch(withoutOldCode)
  if (example?.run === undefined) return undefined
  const finished = finishedRun({ id: name, mode: 'sim', group: plan.workload.name, plan }, outcome, { seconds: 0 })
  search.onExample({ finished, failure: sought.failure }, example)
  noteShrunk(dir, finding, example)
  return { ...reproducerOfRun(root, readWithoutHistory(join(root, example.run)), finding), finding }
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
  { trials, forMs, ...options }: { trials: Trials; forMs: number } & OldCodeOptions,
): Promise<Reproducer> {
  const { reproducer, original } = series
  const { finding, mode, older = [] } = reproducer
  const unmeasured = { ...reproducer, isByCauseAlone: true }
  const oldCode = await codeOf(reproducer, options)
  if (mode === 'real' || (oldCode === undefined && original === undefined)) return unmeasured
  const { system } = reproducer.plan
  const asBefore = (plan: Plan): Plan => oldCode?.planOf({ ...plan, system }) ?? { ...plan, system }
  function* plans(): Generator<Plan> {
    yield asBefore(other.plan)
    for (const plan of series.plans()) yield asBefore(plan)
  }
  const seen = new Set<string>()
  const tried = await tryPlans(plans(), keepingNothing(trials), {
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
  const { branch: _branch, ...measured } = unmeasured
  return {
    ...measured,
    rate,
    failedSeeds: tried.hits.map(({ plan }) => lastSeedOf(plan)),
    counted: [finding.signature],
    older: [...older, ...[...seen].map(wantedNamed)],
  }
}

async function codeOf(reproducer: Reproducer, options: OldCodeOptions): Promise<OldCode | undefined> {
  const run = reproducer.mode === 'sim' ? runOf(reproducer) : undefined
  return run && oldCodeOf(run, options)
}

/** The failures of the old code are no new findings, so none of its tries is kept. */
function keepingNothing({ isKept: _isKept, ...trials }: Trials): Trials {
  return trials
}

/** The old code may need a file that today's project no longer has. */
function withoutOldCode(error: unknown): undefined {
  if (error instanceof UsageError) return undefined
  throw error
}
