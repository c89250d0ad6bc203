/** `verify`: one loop that asks `next` for an experiment, announces it, and runs it, until there is an answer. */

import type { Options } from '../../../cluster/base/settings.ts'
import type { RunFailure } from '../../../results/findings/failures.ts'
import { deepestFirst, isSame } from '../../../results/findings/relation.ts'
import { failureNamed } from '../../../results/findings/signatures.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { playedAgain } from '../../run/simulate/late-trail.ts'
import { storeSimulated } from '../../run/simulate/store-simulated.ts'
import { isOnlyAside } from '../ledger/beside.ts'
import { hasKind, isFailed, kindsIn } from '../ledger/counting.ts'
import { writeOriginal } from '../shrink/original.ts'
import { nowOf, withTimeLimit } from '../try-plans.ts'
import { differences, observedBefore } from './changes.ts'
import { type ExperimentOptions, Experiments, type Made } from './experiments.ts'
import {
  type Answer,
  type Evidence,
  firstRun,
  isGone,
  next,
  refutingTry,
  type State,
  stateOf,
  type VerifyExperiment,
} from './next.ts'
import type { Reproducer } from './reproducer.ts'

export type { Answer }

export const usualVerifyMs = 300_000

export interface VerifyOptions extends ExperimentOptions {
  readonly forMs: number
  /** A simulation of the stored run that the caller has just made. It is not repeated, unless the code has changed since. */
  readonly storedRun?: FinishedRun | undefined
  readonly onBegin?: (evidence: Evidence) => void
  /** Called before the first experiment of each kind. */
  readonly onExperiment?: (experiment: VerifyExperiment) => void
}

export interface Verification extends State {
  readonly answer: Answer
  /** The count is complete. A new failure may still prevent the answer `fixed`, and then no try is a pass. */
  readonly isGone: boolean
  /** The options that differ from those of the reproducer. */
  readonly changes: Options
  /** The tries of this call with the current code. */
  readonly now: readonly Made[]
  /** The first try that failed. Its run is stored. */
  readonly failure?: FinishedRun
  /** The other failures of those tries, without their symptoms. The new ones come first, then the deepest. */
  readonly others: readonly OtherFailure[]
  /** The reproducer of the last tries: the given one, its branch, or a better one. */
  readonly used: Reproducer
  readonly hasDiverged: boolean
  readonly isInterrupted: boolean
  /** The time limit has left it undecided. */
  readonly lacksTime: boolean
  /** What else has changed in the tries. */
  readonly differences: readonly string[]
}

export interface OtherFailure {
  readonly failure: RunFailure
  /** A try with it, if possible of the last reproducer. The files of a real one are kept. */
  readonly made: Made
  readonly isNew: boolean
  /** Only nearby plans have shown it, so it is not known whether the old code had it. */
  readonly isAside: boolean
}

/** Throws a `UsageError` if the reproducer cannot run with these options, and a `StoreError` if a try cannot be stored. */
export async function verify(reproducer: Reproducer, options: VerifyOptions): Promise<Verification> {
  const { forMs, onBegin, onExperiment, storedRun, trials } = options
  const endMs = nowOf(trials) + forMs
  const experiments = new Experiments(reproducer, options)
  experiments.readCode()
  let hasTime = true
  const leftMs = (): number => (hasTime && !trials.signal.aborted ? endMs - nowOf(trials) : 0)
  const decide = (): VerifyExperiment | Answer => next(experiments.evidence, leftMs())
  onBegin?.(experiments.evidence)
  if (storedRun?.run.codeFingerprint && storedRun.run.codeFingerprint === experiments.evidence.codeFingerprint)
    experiments.add(storedRun, firstRun(experiments.evidence))
  for (const announced = new Set<string>(); ; ) {
    const step = decide()
    if (typeof step === 'string') return resultOf(experiments, step, { ...trials, leftMs: leftMs() })
    const isOver = (): boolean => nameOf(decide()) !== nameOf(step)
    if (!announced.has(nameOf(step))) onExperiment?.(step)
    announced.add(nameOf(step))
    hasTime = await experiments.run(step, { forMs: leftMs(), isOver })
  }
}

/** What a finding keeps of the answer `fixed`. Code that has passed only with other options is not proved. */
export function provedIn(verification: Pick<Verification, 'changes' | 'codeFingerprint'>): { provedCode?: string } {
  const { changes, codeFingerprint } = verification
  return codeFingerprint === undefined || Object.keys(changes).length > 0 ? {} : { provedCode: codeFingerprint }
}

function nameOf(step: VerifyExperiment | Answer): string {
  return typeof step === 'string' ? step : `${step.reason} ${step.code} ${'other' in step ? step.other?.signature : ''}`
}

async function resultOf(
  experiments: Experiments,
  answer: Answer,
  { leftMs, root, signal }: VerifyOptions['trials'] & { readonly leftMs: number },
): Promise<Verification> {
  const { changes, evidence, given, hasDiverged, made } = experiments
  if (answer === 'fixed') experiments.storeProof()
  const state = stateOf(evidence)
  const used = experiments.reproducer(state.plan.id)
  const now = made.filter(({ code }) => code === 'current')
  const isOfUsed = ({ isExact, reproducer }: Made): boolean => reproducer === state.plan.id && !isExact
  const failure = await withDirectory(now.find(isFailed)?.finished, root, withTimeLimit(signal, leftMs))
  if (failure?.run.dir && refutingTry(now)) writeOriginal(failure.run.dir, given.otherPlans?.[0] ?? given.plan)
  // Only the first real try with a failure has kept its files. A simulated one should show many failures.
  const richest = now.toSorted((a, b) => b.finished.run.failures.length - a.finished.run.failures.length)
  const preferred = state.mode === 'sim' ? [...richest.filter(isOfUsed), ...richest] : now
  const others = kindsIn(now, ({ isSymptom, signature }) => !isSymptom && signature !== state.named).flatMap((kind) =>
    preferred
      .flatMap((each) => each.finished.run.failures.map((found) => ({ failure: found, made: each })))
      .filter((other) => other.failure.signature === kind.signature)
      .slice(0, 1)
      .map((other) => ({
        ...other,
        isNew: isSame(kind.signature, ...state.newer),
        isAside: isOnlyAside(now, kind.signature),
      })),
  )
  const timesOf = ({ failure: { signature } }: OtherFailure): number =>
    now.filter((each) => hasKind(each, signature)).length
  const depthOf = (a: OtherFailure, b: OtherFailure): number =>
    deepestFirst(failureNamed(a.failure), failureNamed(b.failure))
  const alike = made.filter((each) => each.code === 'old' && isOfUsed(each))
  const stored = used.planFile === given.planFile ? [used] : [used, given]
  const before = failure ? [] : [...stored.flatMap(observedBefore), ...alike.filter(isFailed).map(observedOf)]
  return {
    ...state,
    answer,
    isGone: isGone(state),
    lacksTime: answer === 'undecided' && leftMs <= 0,
    passes: state.newer.length > 0 ? 0 : state.passes,
    changes,
    now,
    ...(failure && { failure }),
    others: others.sort((a, b) => Number(b.isNew) - Number(a.isNew) || depthOf(a, b) || timesOf(b) - timesOf(a)),
    used,
    hasDiverged,
    isInterrupted: signal.aborted,
    differences: differences({
      failed: before,
      old: experiments.observedOld,
      alike: [...observedBefore(used), ...alike.map(observedOf)],
      now: now.filter(isOfUsed).map(observedOf),
    }),
  }
}

function observedOf({ observed }: Made): Made['observed'] {
  return observed
}

/** A simulated try has no files yet. The signal ends the second play that gives its trail. */
async function withDirectory(
  finished: FinishedRun | undefined,
  root: string,
  signal: AbortSignal,
): Promise<FinishedRun | undefined> {
  if (finished?.run.mode !== 'sim') return finished
  const { plan, run } = finished
  const { dir } = await storeSimulated(
    plan,
    await playedAgain(plan, finished.firstPlay, { takesStacks: true, signal }),
    { root },
  )
  return { ...finished, run: { ...run, dir } }
}
