/** The failed runs of a campaign from which its findings get their reproducers. Each of them is explained once. */

import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { causeOf } from '../../../results/findings/causes.ts'
import { kindsOf, type RunFailure } from '../../../results/findings/failures.ts'
import type { Example, Finding } from '../../../results/findings/finding.ts'
import { exampleIn } from '../../../results/findings/findings.ts'
import { isNamedAfter } from '../../../results/findings/grouping.ts'
import { hasName } from '../../../results/findings/relation.ts'
import { sizeOf } from '../../../results/findings/rows.ts'
import { explainFinished, type FinishedRun } from '../../run/parallel/finished-run.ts'
import { WaitInterrupted } from '../../run/project-turn.ts'
import { type ExplainOptions, explain } from '../../run/simulate/explain.ts'
import { Interrupted, isIsolated } from '../../run/simulate/simulate.ts'
import { storeSimulated } from '../../run/simulate/store-simulated.ts'

export interface FailedRun extends FinishedRun {
  readonly failure: RunFailure
}

interface Place {
  readonly root: string
  /** Ends the explanation of a run, which is then stored without it. */
  readonly signal: AbortSignal
}

export class FailedRuns {
  /** For each kind of failure, its first run. */
  readonly #first = new Map<string, FailedRun>()
  /** The first run with each failure, also if that was a symptom. */
  readonly #firstWithKind = new Map<string, FinishedRun>()
  /** The directories that simulated runs have got. */
  readonly #stored = new Map<string, string>()
  /** The signatures of the failures that have been explained. Further failures of these kinds are only counted. */
  readonly #explained = new Set<string>()
  #explaining: Promise<unknown> = Promise.resolve()

  /**
   * Explains a simulation of the user's programs if it has a new kind of failure, and returns other runs as they are. Call
   * this before the run counts, because a failure that does not repeat is no finding. Rejects as `explain` does.
   */
  async explained(finished: FinishedRun, options: ExplainOptions): Promise<FinishedRun> {
    const isNew = (): boolean => signaturesOf(finished).some((each) => !this.#explained.has(each))
    if (finished.run.mode !== 'sim' || !isNew() || !isIsolated(finished.plan.system.name)) return finished
    // Runs end side by side, often with the same failure.
    const turn = this.#explaining.then(async () => {
      if (!isNew()) return finished
      const explained = (await unlessInterrupted(explainFinished(finished, options))) ?? finished
      if (explained.simulated?.isExplained)
        for (const signature of signaturesOf(explained)) this.#explained.add(signature)
      return explained
    })
    this.#explaining = Promise.allSettled([turn])
    return turn
  }

  /** Returns whether the run is the first with one of its signatures. */
  add(finished: FinishedRun): boolean {
    const failures = finished.run.failures
    const seen = [...this.#first.values()].map(({ failure }) => failure.signature)
    const added = kindsOf(failures).filter(({ signature }) => !this.#firstWithKind.has(causeOf(signature)))
    for (const { signature } of added) this.#firstWithKind.set(causeOf(signature), finished)
    for (const failure of failures) {
      const kind = `${failure.signature} ${failure.symptomSignatures?.[0]}`
      if (!this.#first.has(kind)) this.#first.set(kind, { ...finished, failure })
    }
    return added.length > 0 || failures.some(({ signature }) => !seen.includes(signature))
  }

  remove(id: string): void {
    for (const runs of [this.#first, this.#firstWithKind])
      for (const [kind, { run }] of runs) if (run.id === id) runs.delete(kind)
  }

  /** The directories of the runs that may still become a reproducer, start a search or confirm a finding. */
  dirs(): string[] {
    return [...this.#first.values(), ...this.#firstWithKind.values()].flatMap(({ run }) => run.dir ?? [])
  }

  /** The directory that a simulated run has got after its end, unless it was removed again. */
  dirOf(id: string): string | undefined {
    const dir = this.#stored.get(id)
    return dir !== undefined && existsSync(dir) ? dir : undefined
  }

  firstOf(finding: Finding): FailedRun | undefined {
    return [...this.#first.values()].find(({ failure }) => isNamedAfter(failure, finding))
  }

  /** Like `firstOf`, but the run may have a milder outcome than the finding. */
  firstWithCauseOf(finding: Finding): FailedRun | undefined {
    return this.firstOf(finding) ?? [...this.#first.values()].find(({ failure }) => hasName(failure, finding))
  }

  /** Makes the first run of a finding its reproducer. After the signal, a worker's run leaves only its plan. Throws a `StoreError`. */
  async storedAsItIs(finding: Finding, place: Place, first = this.firstOf(finding)): Promise<Example | undefined> {
    if (first === undefined) return undefined
    const [run, { outcome, plan }] = [await this.#store(first, place), first]
    const size = sizeOf(plan, outcome)
    return { ...exampleIn(first.run, first.failure), ...(run && { run, size }), plan, isShrunk: false }
  }

  /** The name of a stored run with this failure. Throws a `StoreError`. */
  async storedWith(signature: string, place: Place): Promise<string | undefined> {
    const first = this.#firstWithKind.get(causeOf(signature))
    return first && this.#store(first, place)
  }

  /** A simulated run has no files yet. It is explained now, unless `explained` has done that. */
  async #store(finished: FinishedRun, { root, signal }: Place): Promise<string | undefined> {
    const { plan, run, simulated: first = finished } = finished
    const { id, mode, repeat, dir = this.#stored.get(id) } = run
    if (mode !== 'sim' || (dir !== undefined && existsSync(dir))) return dir && basename(dir)
    const explained = await unlessInterrupted(explain(plan, first, { signal }))
    if (explained === undefined) return undefined
    const stored = storeSimulated(plan, explained, { root, repeat })
    this.#stored.set(id, stored.dir)
    return basename(stored.dir)
  }
}

function signaturesOf({ run }: FinishedRun): string[] {
  return kindsOf(run.failures).map(({ signature }) => signature)
}

/** The run of a worker cannot be stored until this machine has repeated it. */
async function unlessInterrupted<Result>(work: Promise<Result>): Promise<Result | undefined> {
  try {
    return await work
  } catch (error) {
    if (error instanceof Interrupted || error instanceof WaitInterrupted) return undefined
    throw error
  }
}
