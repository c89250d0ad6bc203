/** Stores the findings that a command has seen outside of a campaign. Its name stands in for that of the campaign. */
import { isDeepStrictEqual } from 'node:util'
import { findingNamed } from '../../results/findings/causes.ts'
import type { RunFailure } from '../../results/findings/failures.ts'
import type { Example } from '../../results/findings/finding.ts'
import { findingOf, isNamedAfter } from '../../results/findings/grouping.ts'
import type { FindingEvent } from '../../results/findings/life-cycle.ts'
import { readFindings, record } from '../../results/findings/store.ts'
import { soughtOf, type Wanted } from '../../results/findings/wanted.ts'
import { visible } from '../../results/report/wording/html.ts'
import { readWithoutHistory } from '../../results/store/load.ts'
import type { FinishedRun } from '../batch/finished-run.ts'
import { asWord } from '../batch/planned-runs.ts'
import { keepingOthers } from '../batch/try-plans.ts'
import { relocated } from '../plan/relocate.ts'
import { realExample, simulatedExample } from '../shrink/example.ts'
import type { Reproducer } from '../verify/reproducer.ts'
import type { Verification } from '../verify/verify.ts'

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
  // A run with a weaker outcome or a joined cause would show the finding less well.
  if (known !== undefined && !isNamedAfter(failure, known)) return known.example
  const { signature } = known ?? failure
  const runs = [{ ...run, group: asWord(plan.workload.name), failures: [failure] }]
  const failed: FindingEvent = { type: 'failed', campaign: { name: campaign, isFromCommand: true, runs, finished: 1 } }
  const stored = record(root, ...(known ? [] : [failed]), { type: 'reproduced', signature, example })
  return findingNamed(stored, signature)?.example ?? example
}

/**
 * Stores the answer of `verify` if it is about the reproducer of a finding. An answer for other options says nothing
 * about those that campaigns use.
 */
export function storeAnswer(
  root: string,
  reproducer: Reproducer,
  { answer, changes }: Pick<Verification, 'answer' | 'changes'>,
): void {
  if (answer === 'undecided' || reproducer.isFromFile || Object.keys(changes).length > 0) return
  const { signature } = reproducer.finding
  const plan = findingNamed(readFindings(root), signature)?.example.plan
  if (plan === undefined || !isDeepStrictEqual(relocated({ plan }).plan, reproducer.plan)) return
  const by = { campaign: `verify ${new Date().toISOString()}`, isFromCommand: true, runs: 0 }
  record(root, answer === 'fixed' ? { type: 'fixed', signature, by } : { type: 'unfixed', signature })
}
