/** Gives a finding a small reproducer and a rate while the code still has the bug. After the fix, it is too late for both. */

import { existsSync } from 'node:fs'
import { findingNamed } from '../../../results/findings/causes.ts'
import type { RunFailure } from '../../../results/findings/failures.ts'
import type { Example, Finding } from '../../../results/findings/finding.ts'
import { isSeen, statusOf } from '../../../results/findings/findings.ts'
import { isNamedAfter } from '../../../results/findings/grouping.ts'
import { failsOften, hasFirmRate, isPoor } from '../../../results/findings/reproducers.ts'
import { type Sought, soughtOf } from '../../../results/findings/wanted.ts'
import { readWithoutHistory } from '../../../results/store/load.ts'
import { newSeedPrefix, storeMeasurement } from '../../investigate/ledger/rates.ts'
import { realExample, simulatedExample } from '../../investigate/shrink/example.ts'
import { progressText, type ShrinkSearch } from '../../investigate/shrink/shrink.ts'
import {
  keepingOnlyMisses,
  type MeasuredTry,
  measuredTryOf,
  showing,
  tryPlans,
  withSeed,
  withTimeLimit,
} from '../../investigate/try-plans.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { bySimplicity, type FailedRun } from './failed-runs.ts'
import type { Part, Task, Turn } from './task.ts'

const measuringTries = 20

export const shrink: Task = {
  name: 'shrink',
  // The line says `shrinking` only once a search has begun, for which there may be no time.
  doing: 'preparing the reproducer of',
  isDue: (finding, part) => isSeen(finding) && isPoor(finding.example) && !wasSearched(finding, part),
  // The faults of a real run that could not be carried out are rarely the reason, so it is stored as it is.
  isInstant: ({ outcome }, { mode, isQuick }) => isQuick || (mode === 'real' && outcome === 'harness'),
  async run(finding, turn) {
    const simulated = turn.failedRuns.shortestSimulatedOf(finding)
    const example = await (simulated ? fromSimulated(simulated, finding, turn) : fromReal(finding, turn))
    const isSought = !shrink.isInstant?.(finding, turn) && !turn.trials.signal.aborted
    if (isSought && example?.isShrunk === false && !finding.example.isShrunk) turn.print(unshrunkText(finding, turn))
    return example === undefined ? [] : [{ type: 'reproduced', signature: finding.signature, example }]
  },
}

/** Measures a simulated reproducer whose search ended before it had enough tries. */
export const measure: Task = {
  name: 'measure',
  doing: 'measuring',
  isDue(finding, { mode, isQuick }) {
    const { example } = finding
    const isMeasured =
      (example.rate?.tries ?? 0) >= measuringTries || hasFirmRate(example) || example.branch !== undefined
    return mode === 'sim' && example.mode === 'sim' && !isQuick && isSeen(finding) && !isMeasured
  },
  async run(finding, turn) {
    const { trials, forMs, failedRuns } = turn
    const { signature, example } = finding
    const { plan } = example
    const failed = failedRuns.shortestSimulatedOf(finding)
    // The definition of an earlier campaign may have been moved.
    if (plan === undefined || failed?.plan.system.name !== plan.system.name) return []
    const prefix = newSeedPrefix(trials.root, signature, 'rate')
    const plans = Array.from({ length: measuringTries }, (_none, at) => withSeed(plan, `${prefix}-${at + 1}`))
    const wanted = soughtFor(failed.failure, finding, turn).finding
    const isHit = showing(wanted)
    const tries: MeasuredTry[] = []
    const onTry = (finished: FinishedRun): number => tries.push(measuredTryOf(finished, wanted))
    await tryPlans(plans, keepingOnlyMisses(trials, isHit), { forMs, isHit, onTry })
    storeMeasurement(trials.root, { finding, mode: 'sim', plan }, { tries })
    return []
  },
}

/** A lucky rate such as 2 of 2 would outrank the result of a search, which may leave no time to correct it. */
export const measureFirst: Task = {
  ...measure,
  isDue: (finding, part) => failsOften(finding.example) && measure.isDue(finding, part),
}

function unshrunkText({ signature }: Finding, { forMs, leftMs }: Turn): string {
  const more = Number.isFinite(leftMs) ? 'A longer --for gives it more' : 'With --for, it gets more'
  const seconds = Math.round(forMs / 1000)
  const reason = seconds === 0 ? 'no time was left' : `no smaller plan was found in its ${seconds} s`
  return `${signature} is not shrunk: ${reason}. ${more}`
}

/** Whether this campaign had searched for the finding before it was resumed. */
function wasSearched({ signature }: Finding, { results }: Part): boolean {
  const before = results.earlier.find((each) => each.signature === signature)
  return before?.sightings.at(-1)?.campaign === results.name && Boolean(before.example.rate?.tries)
}

async function fromSimulated(
  { plan, run: { repeat }, failure, recorded }: FailedRun,
  finding: Finding,
  turn: Turn,
): Promise<Example | undefined> {
  const { trials, leftMs } = turn
  const example = await simulatedExample({ plan, repeat, recorded }, soughtFor(failure, finding, turn), {
    ...searchIn(turn),
    // Real runs can regroup the simulated failures into a new finding, so this may be the real part.
    trials: { ...trials, mode: 'sim' },
    signal: withTimeLimit(trials.signal, leftMs),
  })
  if (example === undefined)
    turn.addProblem(
      `a second run did not reproduce ${finding.signature}${repeat ? `; to repeat it, run ${repeat}` : ''}`,
    )
  return example
}

/** Starts from the simplest stored run. */
async function fromReal(finding: Finding, turn: Turn): Promise<Example | undefined> {
  const kept = turn.results.runs().flatMap((run) => {
    const failure = run.failures.find((each) => isNamedAfter(each, finding))
    return failure && run.dir !== undefined && existsSync(run.dir)
      ? { failure, stored: readWithoutHistory(run.dir) }
      : []
  })
  const [simplest] = kept.sort((a, b) => bySimplicity(a.stored.plan, b.stored.plan))
  return simplest && realExample(simplest.stored, soughtFor(simplest.failure, finding, turn), searchIn(turn))
}

function searchIn({ trials, forMs, showProgress }: Turn): ShrinkSearch {
  return { trials, forMs, onProgress: (progress) => showProgress(progressText(progress), 'shrinking') }
}

/** The failures of the other findings stay out of the rate, because `verify` counts them as passes. */
function soughtFor(failure: RunFailure, finding: Finding, { results }: Turn): Sought {
  // A campaign that ends with its first failure lists only the findings that it has seen.
  const open = results.earlier.filter((each) => statusOf(each) !== 'gone')
  const others = [...results.findings(), ...open].filter(({ signature }) => !findingNamed([finding], signature))
  return soughtOf(failure, [finding, ...others])
}
