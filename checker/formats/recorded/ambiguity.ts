/**
 * Handles names with several common meanings. `insert` fails on an existing key in SQL, and overwrites it in Rust. So two
 * successful inserts of one key are a bug in the first and correct in the second, and no guess is safe. The file is
 * checked under each meaning, and refused if the verdicts differ.
 */

import { groupBy } from '../../base/data/group-by.ts'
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
  const [first = {}, ...others] = ambiguities.reduce<readonly Entries[]>(
    (combined, { choices }) => combined.flatMap((some) => choices.map(({ entries }) => ({ ...some, ...entries }))),
    [{}],
  )
  const { verdict, illegalKeys } = outcomeOf(usual, options)
  // The explanation must not blame a key that another meaning makes legal.
  let best = { history: usual, entries: first, illegalKeys }
  for (const entries of others) {
    const history = attempt(() => read(entries, []))
    // A meaning that does not fit the responses is ruled out.
    if (history instanceof FormatError) continue
    const other = verdict === 'unknown' ? undefined : outcomeOf(history, options)
    if (other?.verdict !== verdict) throw refusal(ambiguities)
    if (other.illegalKeys < best.illegalKeys) best = { history, entries, illegalKeys: other.illegalKeys }
  }
  const { history, entries } = best
  const note = `the explanation rests on ${optionFor(entries)}; the other common meanings give no legal history either`
  return {
    ...history,
    mapping: { ...history.mapping, ...entries },
    notes: verdict === 'illegal' ? [...history.notes, note] : history.notes,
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

function outcomeOf(
  history: History,
  { failedCasObserves, checkedKey, initial = history.initial }: ReadOptions,
): { readonly verdict: Verdict; readonly illegalKeys: number } {
  const events = failedCasObserves ? withRefusals(history.events) : history.events
  function outcome<Op extends { readonly input: { readonly key?: string | undefined } }>(
    all: readonly Op[],
    check: (operations: readonly Op[]) => { readonly verdict: Verdict },
  ) {
    const operations = all.filter(({ input }) => checkedKey === undefined || input.key === checkedKey)
    const { verdict } = check(operations)
    // A check of all keys stops at the first illegal one.
    const keys = verdict === 'illegal' ? [...groupBy(operations, ({ input }) => input.key).values()] : []
    return {
      verdict,
      illegalKeys: keys.filter((each) => keys.length === 1 || check(each).verdict === 'illegal').length,
    }
  }
  if (history.model !== 'conditional-kv')
    return outcome(pairs(events).operations, (some) => checkInClientOrder(withInitial(plainKv, initial), some))
  const model = conditionalKv.withInitial?.(initial) ?? conditionalKv
  return outcome(decodedOperations(events, model.codec), (some) => checkInClientOrder(model, some))
}

function refusal(ambiguities: readonly Ambiguity[], cause?: FormatError): FormatError {
  const sentences = ambiguities.map(({ name, choices }) => {
    const lines = choices.map(({ entries, text }) => `${optionFor(entries)} if ${text}`)
    return `${JSON.stringify(name)} has several common meanings, and the verdict depends on them. Pass ${lines.join('; or ')}`
  })
  const { line = 1 } = cause ?? ambiguities[0] ?? {}
  return new FormatError([cause?.problem ?? [], sentences].flat().join('. '), line, cause?.column ?? 1)
}
