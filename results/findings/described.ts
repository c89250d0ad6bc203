/** One finding as the screen of a campaign and `test --json` describe it. Its report begins with the same headline. */
import { headlineOf } from '../headline/headline.ts'
import { trailLines } from '../headline/trail.ts'
import { type ExposingTest, outcomes } from '../store/outcome.ts'
import { findingTitle } from './advice.ts'
import { detailsOf, type FindingRow, shownDir, shownOutcome } from './rows.ts'
import { storedRun } from './shown-run.ts'

export interface Described {
  readonly title: string
  /** The example and the cause. */
  readonly sentences: string
  /** Absent if its run is gone, or had faults at fixed times. */
  readonly test: ExposingTest | undefined
  /** These five are as in `Headline`. */
  readonly faults: readonly string[]
  readonly clues: readonly string[]
  readonly advice: readonly string[]
  readonly output: readonly string[]
  readonly trail: readonly string[]
}

/** If its run is gone, the lines that the finding has kept take the place of the clues. */
export function described(row: FindingRow): Described {
  const [sentences = '', ...kept] = detailsOf(row).split('\n')
  const outcome = shownOutcome(row)
  const headline = outcome && headlineOf(outcome)
  const { advice = [], faults = [], output = [], trail = [] } = headline ?? {}
  return {
    title: findingTitle(row),
    sentences,
    test: headline?.test ?? calmTestOf(row),
    faults,
    clues: headline?.clues.map(({ text }) => text) ?? kept,
    advice,
    output,
    trail: trailLines(trail),
  }
}

/** A run without scenarios and faults has only tested its workload. */
function calmTestOf(row: FindingRow): ExposingTest | undefined {
  const dir = outcomes[row.outcome].exitCode === 1 ? shownDir(row) : undefined
  const plan = dir === undefined ? undefined : storedRun(dir)?.plan
  const isCalm = plan !== undefined && plan.scenarios === undefined && plan.faults.length === 0
  return isCalm ? { kind: 'workload', name: plan.workload.name } : undefined
}
