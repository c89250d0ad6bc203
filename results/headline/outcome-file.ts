/** Writes `outcome.json`. Scripts find the sentences in it, and the first failure at its top. faultline reads only the facts. */
import { brokenRules, cluesIn, failureIn } from '../store/failure.ts'
import type { Outcome } from '../store/outcome.ts'
import { files, withVersion } from '../store/run.ts'
import { writeJson } from '../store/store.ts'
import { explain } from './why.ts'
import { summaryText, wordsOf } from './words.ts'

/** Also for a run that another process has recorded. Throws a `StoreError`. */
export function writeOutcome(dir: string, outcome: Outcome): void {
  writeJson(dir, files.outcome, withVersion(files.outcome, outcomeJson(outcome)))
}

export function outcomeJson(outcome: Outcome) {
  const { failures, ...facts } = outcome
  return {
    ...facts,
    title: wordsOf(outcome).title,
    cause: summaryText(outcome),
    ...explain(failureIn(outcome) ?? outcome),
    clues: cluesIn(outcome),
    anomaly: failures[0]?.anomaly,
    invariant: brokenRules(outcome)[0],
    problems: failures.map((failure) => ({ ...failure, cause: summaryText(failure), rule: failure.invariant?.rule })),
  }
}
