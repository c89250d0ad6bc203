/** Stores the findings that a command has seen outside of a campaign. Its name stands in for that of the campaign. */
import type { RunFailure } from '../../results/findings/failures.ts'
import type { Example, Finding } from '../../results/findings/finding.ts'
import { findingsOf } from '../../results/findings/findings.ts'
import { findingOf, isNamedAfter } from '../../results/findings/grouping.ts'
import { readFindings, storeFindings } from '../../results/findings/store.ts'
import { soughtOf, type Wanted } from '../../results/findings/wanted.ts'
import { visible } from '../../results/report/html.ts'
import { readWithoutHistory } from '../../results/store/load.ts'
import type { FinishedRun } from '../batch/finished-run.ts'
import { asWord } from '../batch/planned-runs.ts'
import { keepingOthers } from '../batch/try-plans.ts'
import { realExample, simulatedExample } from '../findings/example.ts'

/** Collects the new findings that the tries of another one show. */
export class OtherFindings {
  /** For `Trials`. Keeps the first run of each. */
  readonly isKept: (finished: FinishedRun) => boolean
  readonly #root: string
  readonly #found: Failed[] = []

  constructor(root: string, wanted: Wanted, print: (text: string) => void) {
    this.#root = root
    this.isKept = keepingOthers([wanted, ...readFindings(root)], (finished, failures) => {
      this.#found.push(...failures.map((failure) => ({ finished, failure })))
      for (const { signature, headline = finished.run } of failures)
        print(visible(`also found ${signature}: ${headline.cause}`))
    })
  }

  /** Stores each with its run as the reproducer. */
  async store(campaign: string): Promise<void> {
    const root = this.#root
    for (const other of this.#found.splice(0)) {
      const { plan, run } = other.finished
      const asItIs = { trials: { mode: run.mode ?? 'real', root, signal: new AbortController().signal }, forMs: 0 }
      const example = await (run.dir === undefined
        ? simulatedExample({ plan, repeat: undefined }, soughtOf(other.failure), asItIs)
        : realExample(readWithoutHistory(run.dir), soughtOf(other.failure), asItIs))
      if (example !== undefined) storeExample(other, example, { root, campaign })
    }
  }
}

interface Failed {
  readonly finished: FinishedRun
  readonly failure: RunFailure
}

/** Stores a failure that no campaign has seen as a new finding. A known finding gets the reproducer if it is better. */
export function storeExample(
  { finished: { plan, run }, failure }: Failed,
  example: Example,
  { root, campaign }: { root: string; campaign: string },
): void {
  const known = findingOf(failure, readFindings(root))
  if (known !== undefined) {
    // Without sightings, only the example changes.
    if (isBetter(example, known, failure)) storeFindings(root, [{ ...known, sightings: [], example }])
    return
  }
  const runs = [{ ...run, group: asWord(plan.workload.name), failures: [failure] }]
  const found = findingsOf({ name: campaign, modes: [], system: plan.system.name, runs, finished: 1 }, [])
  storeFindings(
    root,
    found.map(({ sightings, ...finding }) => ({
      ...finding,
      example,
      sightings: sightings.map((each) => ({ ...each, isFromCommand: true })),
    })),
  )
}

/** A run with a weaker outcome or a joined cause would show the finding less well. */
function isBetter(example: Example, known: Finding, failure: RunFailure): boolean {
  const { secondsPerFailure: now, size, mode } = example
  const { secondsPerFailure: before, size: sizeBefore, mode: modeBefore } = known.example
  if (!isNamedAfter(failure, known) || now === undefined) return false
  if (before === undefined) return true
  const isSmaller = size !== undefined && sizeBefore !== undefined && size.faults < sizeBefore.faults
  return mode === modeBefore && now < (isSmaller ? 1.5 * before : before)
}
