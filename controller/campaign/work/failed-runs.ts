/** The failed runs of a campaign from which its findings get their reproducers. */
import { basename } from 'node:path'
import { faultsOf } from '../../../nemesis/plan/plan.ts'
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
  /** Its stored real run with the fewest faults. */
  readonly #simplest = new Map<string, FinishedRun>()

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
      const simplest = this.#simplest.get(kind)
      if (mode === 'real' && (!simplest || isSimpler(finished, simplest))) this.#simplest.set(kind, finished)
    }
    return failures.some(({ signature }) => !seen.includes(signature))
  }

  /** The directories of the runs that may still become a reproducer, start a search or confirm a finding. */
  dirs(): string[] {
    return [...this.#first.values(), ...this.#simplest.values()].flatMap(({ run }) => run.dir ?? [])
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

/** The order in which `shrink` chooses its start: by faults, and then by seed. */
function isSimpler(one: FinishedRun, other: FinishedRun): boolean {
  const placeOf = ({ run }: FinishedRun): number => run.seedNumber ?? Number.MAX_VALUE
  return (faultsOf(one.plan).length - faultsOf(other.plan).length || placeOf(one) - placeOf(other)) < 0
}

/** Makes a run a reproducer as it is. A simulated run may have to be repeated for its files. Throws a `StoreError`. */
export async function storedAsItIs({ run, plan, failure, recorded }: FailedRun, root: string): Promise<Example> {
  const { repeat } = run
  const needsFiles = run.mode === 'sim' && run.dir === undefined
  const { dir } = needsFiles
    ? await storeSimulated(plan, recorded ?? (await runSimulated(plan)), { root, ...(repeat && { repeat }) })
    : run
  return { ...exampleIn(run, failure), ...(dir !== undefined && { run: basename(dir) }), plan, isShrunk: false }
}
