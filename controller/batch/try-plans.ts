/** Runs plans until enough of them have failed as expected: to shrink a plan, to measure a rate, or to catch a known bug. */
import { rmSync } from 'node:fs'
import { basename } from 'node:path'
import type { Plan } from '../../nemesis/plan.ts'
import { causeOf } from '../../results/findings/causes.ts'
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
  /** The files of the first real run that is a hit stay. */
  readonly keepsHit?: boolean
}

export async function tryPlans(
  plans: Iterable<Plan>,
  trials: Trials,
  { isHit, isOver = () => false, forMs = Number.POSITIVE_INFINITY, keepsHit = false }: TryOptions,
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
      const isFirstHit = hits.length === 1 && hits[0] === finished
      if (dir !== undefined && !(keepsHit && isFirstHit) && !isKept(finished))
        rmSync(dir, { recursive: true, force: true })
    },
  })
  return { hits: hits.sort((a, b) => Number(a.run.id) - Number(b.run.id)), tries }
}

const whileShrinking = 'while shrinking'

/**
 * A search for one failure may find others. Keeps the first run of each cause that is not in `known`, and passes it
 * to `onOther`.
 */
export function keepingOthers(
  known: readonly string[],
  onOther: (finished: FinishedRun) => void,
): (finished: FinishedRun) => boolean {
  const seen = new Set(known.map(causeOf))
  return (finished) => {
    const { signature, outcome, dir = '' } = finished.run
    if (signature === undefined || outcomes[outcome].exitCode !== 1 || seen.has(causeOf(signature))) return false
    seen.add(causeOf(signature))
    onOther({ ...finished, run: { ...finished.run, id: `${whileShrinking} ${basename(dir)}` } })
    return true
  }
}
