/** Stores the findings that a command has seen outside of a campaign. Its name stands in for that of the campaign. */
import type { RunFailure } from '../../results/findings/failures.ts'
import type { Example } from '../../results/findings/finding.ts'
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

/**
 * Stores a failure that no campaign has seen as a new finding. A known finding gets the reproducer if it is better.
 * Returns the reproducer that the finding has now.
 */
export function storeExample(
  { finished: { plan, run }, failure }: Failed,
  example: Example,
  { root, campaign }: { root: string; campaign: string },
): Example {
  const known = findingOf(failure, readFindings(root))
  if (known !== undefined) {
    // A run with a weaker outcome or a joined cause would show the finding less well.
    if (!isNamedAfter(failure, known) || !isBetter(example, known.example)) return known.example
    storeFindings(root, [{ ...known, sightings: [], example }]) // Without sightings, only the example changes.
    return example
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
  return example
}

/** A reproducer may be this much slower if it has fewer faults, and again if its experiments explain the cause. */
const slack = 1.5

export function isBetter(example: Example, other: Example): boolean {
  const [cost, otherCost] = [costOf(example), costOf(other)]
  if (cost === undefined || otherCost === undefined) return cost !== undefined
  const fewerFaults = example.size && other.size ? Math.sign(other.size.faults - example.size.faults) : 0
  return example.mode === other.mode && cost < slack ** fewerFaults * otherCost
}

/** The seconds per failure, with a margin for few failures. One quick failure may be luck, and a proof needs a rate. */
function costOf({ experiments, rate, secondsPerFailure }: Example): number | undefined {
  if (secondsPerFailure === undefined || !rate?.hits) return undefined
  return ((experiments?.length ? 1 : slack) * secondsPerFailure * rate.hits) / (rate.hits - 0.75)
}
