/** The failed runs of a campaign from which its findings get their reproducers. */
import { basename } from 'node:path'
import type { RunFailure } from '../../../results/findings/failures.ts'
import type { Example, Finding } from '../../../results/findings/finding.ts'
import { exampleIn } from '../../../results/findings/findings.ts'
import { failuresIn, isNamedAfter } from '../../../results/findings/grouping.ts'
import type { FinishedRun } from '../../batch/finished-run.ts'
import { runSimulated } from '../../simulate/simulate.ts'
import { storeSimulated } from '../../simulate/store-simulated.ts'

export interface FailedRun extends FinishedRun {
  readonly failure: RunFailure
}

export class FailedRuns {
  /** For each kind of failure, its first run, and its shortest simulated one. */
  readonly #first = new Map<string, FailedRun>()
  readonly #shortest = new Map<string, FailedRun>()

  /** Returns whether the run is the first with one of its signatures. */
  add(finished: FinishedRun): boolean {
    const { mode, seconds } = finished.run
    const failures = failuresIn(finished.run)
    const seen = [...this.#first.values()].map(({ failure }) => failure.signature)
    for (const failure of failures) {
      const kind = `${failure.signature} ${failure.formerSignature}`
      const shortestSeconds = this.#shortest.get(kind)?.run.seconds ?? Number.POSITIVE_INFINITY
      if (!this.#first.has(kind)) this.#first.set(kind, { ...finished, failure })
      if (mode === 'sim' && seconds < shortestSeconds) this.#shortest.set(kind, { ...finished, failure })
    }
    return failures.some(({ signature }) => !seen.includes(signature))
  }

  firstOf(finding: Finding): FailedRun | undefined {
    return [...this.#first.values()].find(({ failure }) => isNamedAfter(failure, finding))
  }

  /** The shortest run is the easiest to understand and to shrink. */
  shortestSimulatedOf(finding: Finding): FailedRun | undefined {
    return [...this.#shortest.values()]
      .filter(({ failure }) => isNamedAfter(failure, finding))
      .sort((a, b) => a.run.seconds - b.run.seconds)[0]
  }
}

/** Makes a run a reproducer as it is. A simulated run is repeated to get its files. Throws a `StoreError`. */
export async function storedAsItIs({ run, plan, failure }: FailedRun, root: string): Promise<Example> {
  const { repeat } = run
  const needsFiles = run.mode === 'sim' && run.dir === undefined
  const { dir } = needsFiles
    ? await storeSimulated(plan, await runSimulated(plan), { root, ...(repeat && { repeat }) })
    : run
  return { ...exampleIn(run, failure), ...(dir !== undefined && { run: basename(dir) }), plan, isShrunk: false }
}
