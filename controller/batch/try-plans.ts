/** Runs plans until enough of them have failed as expected: to shrink a plan, to measure a rate, or to catch a known bug. */
import { rmSync } from 'node:fs'
import { basename } from 'node:path'
import type { Plan } from '../../nemesis/plan.ts'
import type { RunFailure } from '../../results/findings/failures.ts'
import { failuresIn } from '../../results/findings/grouping.ts'
import { reproduces, type Sought, shows, soughtOf, type Wanted } from '../../results/findings/wanted.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { doRunsHere, type RunsOptions } from './do-runs.ts'
import type { FinishedRun } from './finished-run.ts'

/** Where and how plans are tried. */
export interface Trials extends Pick<RunsOptions, 'mode' | 'root' | 'signal'> {
  /** Whether the files of a real run stay. Default: they are removed. */
  readonly isKept?: (finished: FinishedRun) => boolean
  /** Default: one run after another. */
  readonly doRuns?: (options: RunsOptions) => Promise<void>
}

export interface Tried {
  /** In the order of the plans. Their ids count from 1. */
  readonly hits: readonly FinishedRun[]
  /** Number of runs that have ended. Those that Ctrl-C interrupted do not count. */
  readonly tries: number
}

export interface TryOptions {
  readonly isHit: (finished: FinishedRun) => boolean
  /** Asked before each run. Default: all plans are run. */
  readonly isOver?: (tried: Tried) => boolean
  /** No run begins after this time. Default: no limit. */
  readonly forMs?: number
  /** The files of the first hit on real processes for which this is true stay. Default: none stay. */
  readonly keepsHit?: (finished: FinishedRun) => boolean
}

export async function tryPlans(
  plans: Iterable<Plan>,
  trials: Trials,
  { isHit, isOver = () => false, forMs = Number.POSITIVE_INFINITY, keepsHit = () => false }: TryOptions,
): Promise<Tried> {
  const { mode, root, signal, isKept = () => false } = trials
  const left = plans[Symbol.iterator]()
  const hits: FinishedRun[] = []
  let tries = 0
  const endMs = performance.now() + forMs
  let given = 0
  await (trials.doRuns ?? doRunsHere)({
    ...{ mode, root, signal, removesInterrupted: true },
    next() {
      if (signal.aborted || performance.now() >= endMs || isOver({ hits, tries })) return undefined
      const { value: plan } = left.next()
      return plan && { id: String(++given), mode, group: whileShrinking, plan }
    },
    onFinished(finished) {
      tries++
      if (isHit(finished)) hits.push(finished)
      const { dir } = finished.run
      const isKeptHit = hits.find(keepsHit) === finished
      if (dir !== undefined && !isKeptHit && !isKept(finished)) rmSync(dir, { recursive: true, force: true })
    },
  })
  return { hits: hits.sort((a, b) => Number(a.run.id) - Number(b.run.id)), tries }
}

/** A try is a hit if it shows this finding, under any symptom. */
export function showing(wanted: Wanted): TryOptions['isHit'] {
  return ({ run }) => failuresIn(run).some((failure) => shows(failure, wanted))
}

/** A try is a hit if it can be the reproducer of this failure. */
export function reproducing(sought: Sought): TryOptions['isHit'] {
  return ({ run }) => failuresIn(run).some((failure) => reproduces(failure, sought))
}

const whileShrinking = 'while shrinking'

/**
 * A search for one failure may find others. Keeps the first run of each cause that is not in `known`, and passes it
 * to `onOther`.
 */
export function keepingOthers(
  known: readonly Wanted[],
  onOther: (finished: FinishedRun, others: readonly RunFailure[]) => void,
): (finished: FinishedRun) => boolean {
  const seen = [...known]
  return (finished) => {
    const { run } = finished
    const others = failuresIn(run).filter(
      (failure) => outcomes[failure.outcome].exitCode === 1 && !seen.some((wanted) => shows(failure, wanted)),
    )
    if (others.length === 0) return false
    seen.push(...others.map((failure) => soughtOf(failure).finding))
    const id = `${whileShrinking} ${basename(run.dir ?? others[0]?.signature ?? '')}`
    onOther({ ...finished, run: { ...run, id, isFromShrinking: true } }, others)
    return true
  }
}
