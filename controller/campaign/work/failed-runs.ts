/** The failed runs of a campaign from which its findings get their reproducers. */

import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { causeOf } from '../../../results/findings/causes.ts'
import { kindsOf, type RunFailure } from '../../../results/findings/failures.ts'
import type { Example, Finding } from '../../../results/findings/finding.ts'
import { exampleIn } from '../../../results/findings/findings.ts'
import { isNamedAfter } from '../../../results/findings/grouping.ts'
import { hasName } from '../../../results/findings/relation.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { WaitInterrupted } from '../../run/project-turn.ts'
import { playedAgain } from '../../run/simulate/late-trail.ts'
import { Interrupted, isIsolated, runSimulated } from '../../run/simulate/simulate.ts'
import { storeSimulated } from '../../run/simulate/store-simulated.ts'

export interface FailedRun extends FinishedRun {
  readonly failure: RunFailure
}

interface Place {
  readonly root: string
  /** Ends the simulations that storing a run needs. */
  readonly signal: AbortSignal
}

export class FailedRuns {
  /** For each kind of failure, its first run. */
  readonly #first = new Map<string, FailedRun>()
  /** The first run with each failure, also if that was a symptom. */
  readonly #firstWithKind = new Map<string, FinishedRun>()
  /** The directories that simulated runs have got. */
  readonly #stored = new Map<string, string>()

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

  /** The directories of the runs that may still become a reproducer, start a search or confirm a finding. */
  dirs(): string[] {
    return [...this.#first.values(), ...this.#firstWithKind.values()].flatMap(({ run }) => run.dir ?? [])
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
    const run = first && (await this.#store(first, place))
    return first && { ...exampleIn(first.run, first.failure), ...(run && { run }), plan: first.plan, isShrunk: false }
  }

  /** The name of a stored run with this failure. Throws a `StoreError`. */
  async storedWith(signature: string, place: Place): Promise<string | undefined> {
    const first = this.#firstWithKind.get(causeOf(signature))
    return first && this.#store(first, place)
  }

  /** A simulated run may have to be repeated for its files. */
  async #store({ run, plan, firstPlay, recorded }: FinishedRun, place: Place): Promise<string | undefined> {
    const { id, mode, repeat, dir = this.#stored.get(id) } = run
    if (mode !== 'sim' || (dir !== undefined && existsSync(dir))) return dir && basename(dir)
    // A built-in store is simulated in a moment, so its run is always stored.
    const signal = isIsolated(plan.system.name) ? place.signal : undefined
    if (signal?.aborted && !recorded && !firstPlay) return undefined
    try {
      const again = { takesStacks: true, signal }
      const simulated =
        recorded ?? (await (firstPlay ? playedAgain(plan, firstPlay, again) : runSimulated(plan, again)))
      const stored = await storeSimulated(plan, simulated, { root: place.root, repeat, signal })
      this.#stored.set(id, stored.dir)
      return basename(stored.dir)
    } catch (error) {
      if (error instanceof Interrupted || error instanceof WaitInterrupted) return undefined
      throw error
    }
  }
}
