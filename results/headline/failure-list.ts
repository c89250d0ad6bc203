/** The list of all kinds of failure of a run. The terminal, the page and the summaries show the same entries. */

import { asSentence, count, moment } from '../format/figures.ts'
import { failureIn } from '../store/failure.ts'
import type { Failure, Outcome } from '../store/outcome.ts'
import { exampleWithOutput, headlineOf, nameOf } from './headline.ts'
import { outcomeTitles } from './words.ts'

export const failuresHeading = 'All failures of this run'

/** The failures to list below the headline of `id`. There are none if that headline says it all. */
export function listedFailures(outcome: Outcome | undefined, id?: string): readonly Failure[] {
  const [shown, failures] = [failureIn(outcome, id), outcome?.failures ?? []]
  return failures.some((failure) => failure !== shown || failure.count > 1) ? failures : []
}

/** The list as plain text. */
export function failureLines(outcome: Outcome | undefined, id?: string): string[] {
  const entries = listedFailures(outcome, id).flatMap((failure) => {
    const when = whenOf(failure)
    const lines = failure === failureIn(outcome, id) ? [] : listedExample(outcome, failure).split('\n')
    return [`  ${listedTitle(outcome, failure)}${when && ` (${when})`}`, ...lines.map((line) => `    ${line}`)]
  })
  return entries.length === 0 ? [] : [`${failuresHeading}:`, ...entries]
}

/** The name, with the damage if that was counted. The key of an anomaly is left out, as it is only that of the example. */
export function listedTitle(outcome: Outcome | undefined, failure: Failure): string {
  const { anomaly, id, invariant, name, type } = failure
  if (anomaly !== undefined && anomaly.damage === undefined) return nameOf(name)
  if (type === 'crash' && name !== failure.outcome) return `${outcomeTitles[failure.outcome]}: ${name}`
  const isShared = invariant?.rule && outcome?.failures.some((other) => other.id !== id && other.name === name)
  return `${headlineOf(outcome, id).title}${isShared ? `, rule ${invariant.rule}` : ''}`
}

/** One occurrence, in whole sentences. Further lines are the output of a program. */
export function listedExample(outcome: Outcome | undefined, { id, invariant }: Failure): string {
  return invariant ? asSentence(invariant.sentence) : exampleWithOutput(headlineOf(outcome, id))
}

/** `12 times, first at 0.643 s, before any fault`. Empty if the failure has no time. */
export function whenOf({ anomaly, count: all, isAfterFault, origin, timesUs: [firstUs] }: Failure): string {
  // A failed recovery is noticed at the end of the run, but may have begun before all other failures.
  const lastOkUs = origin?.facts.find((fact) => fact.type === 'outage')?.lastOkUs
  if (lastOkUs !== undefined) return `last success at ${moment(lastOkUs)}`
  return [
    // One response can show several lost writes, so the damage may differ from the count.
    all > 1 && anomaly?.damage === undefined ? `${count(all)} times` : [],
    firstUs === undefined
      ? []
      : `${all > 1 ? 'first ' : ''}${firstUs < 0 ? 'before the clients began' : `at ${moment(firstUs)}`}`,
    isAfterFault === undefined ? [] : isAfterFault ? 'after a fault had begun' : 'before any fault',
  ]
    .flat()
    .join(', ')
}
