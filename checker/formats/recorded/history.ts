/** Turns the ops of a file into a history: their outcomes, the meaning of their values, and their order. */

import type { History, HistoryEvent } from '../../base/history/history.ts'
import { isModelName, isStoreName } from '../../models/index.ts'
import { isStoreFunction } from '../events/functions.ts'
import { normalized } from '../events/normalize.ts'
import { type Draft, expandDrains, inOrderOfTime, ofLog } from '../events/order.ts'
import { addOpenFunctions, isForeignAmong } from './mapping/open-fields.ts'
import { statedAs } from './names/entries.ts'
import { findOp, isFirstExample, type Ops, type Reading } from './ops/op.ts'
import { sharedTimes, withSharedTimes } from './ops/split-transactions.ts'
import { Kinds } from './outcomes/kinds.ts'
import { partReader } from './part.ts'
import { attempt, type Read } from './refusal.ts'
import { aboutSessions, assumptionsOf } from './values/assumptions.ts'
import { addConstantCounts, addQueueNames, initialIn, settleEmptyReads, settleOwners } from './values/conventions.ts'
import { draftsOf } from './values/drafts.ts'
import { type Meaning, meaningOf, prepared } from './values/meaning.ts'

/** Adds the recorded fields to the events, one for each op, for the user's own model. Returns notes. */
type AddFields = (events: readonly Draft[]) => readonly string[]

export function readOps(
  given: Ops,
  reading: Reading,
  addFields?: AddFields,
): Pick<Read, 'kinds' | 'partOf'> & { history: History } {
  const { options, notes, open, fail } = reading
  const { ops, survey, hasTransactions } = prepared(given, reading)
  // A program that does not say so may have its own model, which knows the recorded names.
  if (options.keepsAllFields === false && !reading.isForOwnModel && !hasTransactions) {
    addOpenFunctions(reading, isForeignAmong(survey.functions), open)
    if (open.needsUser) fail('the mapping is incomplete', 0)
  }
  const meaning = meaningOf(new Kinds(ops, reading).applyTo(ops), survey, reading)
  if (hasTransactions) notes.push(...aboutSessions(given, reading))
  const history = historyOf(meaning, reading, addFields)
  const read = (some: Ops, other: Reading) =>
    attempt(() => historyOf(meaningOf(new Kinds(ops, other).applyTo(some), survey, other), other))
  const kinds = () => new Kinds(ops, reading).listIn(ops)
  return { history, kinds, partOf: open.all.size === 0 ? undefined : partReader({ ops, reading, history }, read) }
}

function historyOf(meaning: Meaning, reading: Reading, addFields?: AddFields): History {
  const { isLog, options, notes, isForOwnModel } = reading
  const { model } = meaning
  const { drafts, conditions, hasEmptyReads, needsNormalizing } = draftsOf(meaning, reading)
  const initial =
    hasEmptyReads && isStoreName(model) && model !== 'conditional-kv' ? settleEmptyReads(drafts, reading) : null
  notes.push(...(addFields?.(drafts) ?? reading.unchecked.notes()))
  const ordered = isLog ? ofLog(drafts, notes) : ofOperations(drafts, model, reading)
  if (meaning.functions.includes('drain')) expandDrains(ordered) // Refuses a drain that makes the history undecidable.
  if (!isForOwnModel && (model === 'mutex' || model === 'fenced-lock')) settleOwners(ordered, reading)
  if (!isForOwnModel && needsNormalizing && isModelName(model)) addConstantCounts(drafts, reading)
  if (reading.taken !== undefined && model === 'stack') addQueueNames(drafts, reading)
  notes.push(...assumptionsOf(model, drafts, options))
  const spellings = statedAs('cell', 'spellings', options)
  const areSame = spellings === undefined ? undefined : spellings === 'same'
  const events = needsNormalizing || areSame ? normalized(ordered, notes, areSame) : ordered
  for (const [event, condition] of conditions) {
    event.value = event.value === undefined ? condition : { value: event.value, ...condition }
  }
  if (isForOwnModel && reading.table.initialName)
    notes.push(`beside the list of operations, "${reading.table.initialName}" was left out`)
  const stated = isForOwnModel ? undefined : initialIn(drafts, model, reading)
  return { model, initial: stated ?? (isFirstExample(reading) ? 0 : initial), events, notes }
}

/** Orders the events of whole operations by their times. */
function ofOperations(
  drafts: readonly Draft[],
  model: string,
  { table, columns, options, fail }: Reading,
): readonly HistoryEvent[] {
  const events = inOrderOfTime(drafts)
  const part = options.separateOperations ? undefined : withSharedTimes(events)
  if (part !== undefined) fail(sharedTimes, table.find((row) => table.lineOf(row) === part.line) ?? 0)
  // Operations without a client may come from any number of clients. Transactions and logs have their own rules.
  if (columns.client === undefined && model !== 'transactions' && model !== 'log') {
    for (const event of drafts) if (event.type === 'invoke') event.isPipelined = true
  }
  return events
}

/** A spreadsheet saves merged cells as empty ones, apart from the first. They are not a register without a name. */
export function refuseEmptyKeys(ops: Ops, { columns, fail }: Reading): void {
  if (!columns.key?.some() || !columns.key.cells.includes(null)) return
  const empty = findOp(ops, ({ type, f, key }) => type === 'invoke' && key === null && isStoreFunction(f))
  if (empty !== undefined)
    fail('this row has no key, unlike other rows; fill in each cell, also where cells were merged', empty.row)
}
