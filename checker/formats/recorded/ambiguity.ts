/**
 * Handles names with several common meanings. `insert` fails on an existing key in SQL, and overwrites it in Rust. So two
 * successful inserts of one key are a bug in the first and correct in the second, and no guess is safe. The file is
 * checked under each meaning, and refused if the verdicts differ.
 */

import type { History, ReadOptions } from '../../base/history/history.ts'
import { decodedOperations, pairs } from '../../base/history/pairs.ts'
import type { Verdict } from '../../base/result.ts'
import { checkInClientOrder } from '../../engines/check/ties.ts'
import { conditionalKv } from '../../models/conditional-kv.ts'
import { plainKv } from '../../models/conditional-step.ts'
import { withInitial } from '../../models/index.ts'
import { withRefusals } from '../events/normalize.ts'
import { FormatError } from '../text/text.ts'
import { type Entries, optionFor } from './names/entries.ts'
import type { Ambiguity } from './ops/op.ts'

/** Reads the file with further entries, and adds the ambiguous names that it meets to the list. */
type Read = (entries: Entries | undefined, ambiguities: Ambiguity[]) => History

/** A file with more combinations of meanings is refused without a check. */
const maxReadings = 36

export function unambiguous(read: Read, options: ReadOptions): History {
  const ambiguities: Ambiguity[] = []
  const usual = attempt(() => read(undefined, ambiguities))
  if (ambiguities.length === 0) {
    if (usual instanceof FormatError) throw usual
    return usual
  }
  const count = ambiguities.reduce((product, { choices }) => product * choices.length, 1)
  if (count > maxReadings || usual instanceof FormatError)
    throw refusal(ambiguities, usual instanceof FormatError ? usual : undefined)
  const [first, ...others] = ambiguities.reduce<readonly Entries[]>(
    (combined, { choices }) => combined.flatMap((some) => choices.map(({ entries }) => ({ ...some, ...entries }))),
    [{}],
  )
  const verdict = verdictOf(usual, options)
  for (const entries of others) {
    const other = attempt(() => read(entries, []))
    // A meaning that does not fit the responses is ruled out.
    if (other instanceof FormatError) continue
    if (verdict === 'unknown' || verdictOf(other, options) !== verdict) throw refusal(ambiguities)
  }
  const note = `the explanation rests on ${optionFor(first ?? {})}; the other common meanings give no legal history either`
  return {
    ...usual,
    mapping: { ...usual.mapping, ...first },
    notes: verdict === 'illegal' ? [...usual.notes, note] : usual.notes,
  }
}

function attempt(read: () => History): History | FormatError {
  try {
    return read()
  } catch (error) {
    if (error instanceof FormatError) return error
    throw error
  }
}

function verdictOf(
  history: History,
  { failedCasObserves, checkedKey, initial = history.initial }: ReadOptions,
): Verdict {
  const events = failedCasObserves ? withRefusals(history.events) : history.events
  const isChecked = ({ input }: { readonly input: { readonly key?: string | undefined } }) =>
    checkedKey === undefined || input.key === checkedKey
  if (history.model !== 'conditional-kv')
    return checkInClientOrder(withInitial(plainKv, initial), pairs(events).operations.filter(isChecked)).verdict
  const model = conditionalKv.withInitial?.(initial) ?? conditionalKv
  return checkInClientOrder(model, decodedOperations(events, model.codec).filter(isChecked)).verdict
}

function refusal(ambiguities: readonly Ambiguity[], cause?: FormatError): FormatError {
  const sentences = ambiguities.map(({ name, choices }) => {
    const lines = choices.map(({ entries, text }) => `${optionFor(entries)} if ${text}`)
    return `${JSON.stringify(name)} has several common meanings, and the verdict depends on them. Pass ${lines.join('; or ')}`
  })
  const { line = 1 } = cause ?? ambiguities[0] ?? {}
  return new FormatError([cause?.problem ?? [], sentences].flat().join('. '), line, cause?.column ?? 1)
}
