/**
 * Reads the histories of all other tools: Jepsen, Knossos, Elle, Maelstrom, Porcupine, and the users' own programs.
 * Each folder is one step, and imports only from those above it:
 *
 *     names/       the known names of fields, functions and statuses, and the entries of `--fields`
 *     table/       text -> table, with a row for each record and a column for each field
 *     mapping/     table -> mapping, which says what each field, function and status means
 *     ops/         applies the mapping to each row
 *     outcomes/    the table of the kinds of response, which says whether each operation succeeded, failed or found nothing
 *     conditions/  what conditions, tags and statuses prove
 *     values/      ops -> events in the form that their model expects
 *     jepsen/      the same for Jepsen's Kafka workload, and for those of Maelstrom
 *
 * A step that does not know what something means adds an open item. `readings.ts` checks the readings of such items, and
 * `refusal.ts` asks the user if they disagree. "The mapping" in the README has the rules.
 */

import type { History, HistoryEvent, ReadOptions } from '../../base/history/history.ts'
import { isModelName, isStoreName } from '../../models/index.ts'
import { isStoreFunction, plainName } from '../events/functions.ts'
import { normalized } from '../events/normalize.ts'
import { type Draft, expandDrains, inOrderOfTime, ofLog } from '../events/order.ts'
import { FormatError, type Text } from '../text/text.ts'
import { isKafka, kafkaHistory, takeKafkaFields } from './jepsen/kafka.ts'
import { isFinalMark, takeWorkloadFields, workloadHistory } from './jepsen/maelstrom.ts'
import { mappingOf } from './mapping/mapping.ts'
import { addOpenFunctions, isForeignAmong } from './mapping/open-fields.ts'
import { aboutUnmatched, applyStated, statedPaths } from './mapping/stated.ts'
import { openMark, statedAs } from './names/entries.ts'
import { OpenItems } from './names/open-items.ts'
import { contradictionIn, isId, isIgnored, isSkipped, problemWithEntry } from './names/roles.ts'
import { aboutEnds } from './ops/durations.ts'
import { eventsIn } from './ops/events.ts'
import { findOp, isFirstExample, listOf, type Ops, type Reading, readingOf } from './ops/op.ts'
import { operationsIn } from './ops/operations.ts'
import { refuseSharedIds, sharedTimes, withSharedTimes } from './ops/split-transactions.ts'
import { Kinds } from './outcomes/kinds.ts'
import { addRecordedFields, readAsRecorded } from './own-model.ts'
import { partReader } from './part.ts'
import { settled } from './readings.ts'
import type { Read } from './refusal.ts'
import { readCsv } from './table/csv.ts'
import { type Notation, readRecords } from './table/records.ts'
import type { Table } from './table/table.ts'
import { aboutSessions, assumptionsOf } from './values/assumptions.ts'
import { addConstantCounts, initialIn, settleEmptyReads, settleOwners } from './values/conventions.ts'
import { draftsOf } from './values/drafts.ts'
import { type Meaning, meaningOf, prepared } from './values/meaning.ts'

interface Source {
  readonly text: Text
  readonly notation: Notation | 'csv'
}

export function readRecorded(text: Text, notation: Source['notation'], given: ReadOptions = {}): History {
  const entries = Object.entries(given.fields ?? {}).filter(([, meaning]) => meaning !== openMark)
  const [problem = contradictionIn(entries)] = entries.flatMap(
    (entry) => (entry[0].includes(':') && problemWithEntry(...entry)) || [],
  )
  if (problem !== undefined) throw new TypeError(`fields: ${problem}`)
  const read = given.keepsAllFields ? readForOwnModel : readMapped
  return settled((more) => {
    const fields = { ...Object.fromEntries(entries), ...more }
    return read(
      { text, notation },
      given.fields === undefined && Object.keys(more).length === 0 ? given : { ...given, fields },
    )
  }, given)
}

function readForOwnModel(source: Source, given: ReadOptions): Read {
  const { text, notation } = source
  const options = { ...given, keepsAllFields: false }
  const skipping = {
    isSkipped: (name: string) => isSkipped(name, given),
    isId: () => false,
    keepsRequests: true,
    keepsErrors: given.keepsRecords === true,
    isJoined: given.files !== undefined,
  }
  const whole = () => (notation === 'csv' ? readCsv(text, given) : readRecords(text, notation, skipping))
  try {
    const mapped = given.keepsRecords ? undefined : readMapped(source, options, () => withStated(whole(), given))
    if (mapped && !(mapped.history instanceof Error) && !mapped.open.needsUser) return mapped
  } catch (error) {
    if (!(error instanceof FormatError)) throw error
  }
  const [table, open] = [whole(), new OpenItems(options)]
  return { table, open, history: attempt(() => readAsRecorded(table, options, open)) }
}

function withStated(table: Table, options: ReadOptions): Table {
  applyStated(table, options)
  return table
}

/** `whole` reads the same records with all their fields, for the user's own model. */
function readMapped({ text, notation }: Source, options: ReadOptions, whole?: () => Table): Read {
  const skipping = {
    isSkipped: (name: string) => isSkipped(name, options) && !isFinalMark(name, options),
    isId: (name: string) => isId(name, options),
    isJoined: options.files !== undefined,
    paths: statedPaths(options)
      .map(plainName)
      .filter((name) => isIgnored(name, options)),
  }
  const open = new OpenItems(options)
  const stated = Object.fromEntries(Object.entries(options.fields ?? {}).filter(([subject]) => subject.includes(':')))
  const table = notation === 'csv' ? readCsv(text, options, open) : readRecords(text, notation, skipping)
  let further: Pick<Read, 'kinds' | 'partOf'> = {}
  const history = attempt(() => {
    const finals = takeWorkloadFields(table, options)
    const rewinds = isKafka(table) ? takeKafkaFields(table) : undefined
    const readsConditions = whole === undefined && rewinds === undefined && (options.workload ?? 'detect') === 'detect'
    const reading = readingOf(mappingOf(table, options, readsConditions, open), options, {
      open,
      isForOwnModel: whole !== undefined,
    })
    const ops = reading.isLog ? eventsIn(reading) : operationsIn(reading)
    if (!options.separateOperations) refuseSharedIds(ops, reading)
    if (readsConditions && !reading.isLog) reading.notes.push(...aboutEnds(reading))
    const decided = () => listOf(reading.isLog ? ops : new Kinds(ops, reading).applyTo(ops))
    const ofJepsen =
      workloadHistory(ops, { ...reading, finals }) ??
      (rewinds && kafkaHistory(decided(), notation === 'lines' ? undefined : rewinds, reading))
    const { history, ...more } = ofJepsen
      ? { history: ofJepsen }
      : readOps(ops, reading, whole && (() => ({ table: whole, ops: listOf(new Kinds(ops, reading).applyTo(ops)) })))
    further = more
    if (notation === 'csv' && isStoreName(history.model)) refuseEmptyKeys(ops, reading)
    const notes = [...history.notes, ...aboutUnmatched(table, reading.entries, options)]
    return { ...history, notes, mapping: { ...reading.entries, ...stated } }
  })
  Object.assign(open.entries, stated)
  return { table, open, history, ...further }
}

function attempt(read: () => History): Read['history'] {
  try {
    return read()
  } catch (error) {
    if (error instanceof FormatError) return error
    throw error
  }
}

type Recorded = () => { readonly table: () => Table; readonly ops: ReturnType<typeof listOf> }

function readOps(
  given: Ops,
  reading: Reading,
  recorded: Recorded | undefined,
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
  const history = historyOf(meaning, reading, recorded)
  const read = (some: Ops, other: Reading) =>
    attempt(() => historyOf(meaningOf(new Kinds(ops, other).applyTo(some), survey, other), other, undefined))
  const kinds = () => new Kinds(ops, reading).listIn(ops)
  return { history, kinds, partOf: open.all.size === 0 ? undefined : partReader({ ops, reading, history }, read) }
}

function historyOf(meaning: Meaning, reading: Reading, recorded: Recorded | undefined): History {
  const { isLog, options, notes, isForOwnModel } = reading
  const { model } = meaning
  const { drafts, conditions, hasEmptyReads, needsNormalizing } = draftsOf(meaning, reading)
  const initial =
    hasEmptyReads && isStoreName(model) && model !== 'conditional-kv' ? settleEmptyReads(drafts, reading) : null
  const { table, ops } = recorded?.() ?? {}
  notes.push(...(table && ops ? addRecordedFields(drafts, ops, table, options) : reading.unchecked.notes()))
  const ordered = isLog ? ofLog(drafts, notes) : ofOperations(drafts, model, reading)
  if (meaning.functions.includes('drain')) expandDrains(ordered) // Refuses a drain that makes the history undecidable.
  if (!isForOwnModel && (model === 'mutex' || model === 'fenced-lock')) settleOwners(ordered, reading)
  if (!isForOwnModel && needsNormalizing && isModelName(model)) addConstantCounts(drafts, reading)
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
function refuseEmptyKeys(ops: Ops, { columns, fail }: Reading): void {
  if (!columns.key?.some() || !columns.key.cells.includes(null)) return
  const empty = findOp(ops, ({ type, f, key }) => type === 'invoke' && key === null && isStoreFunction(f))
  if (empty !== undefined)
    fail('this row has no key, unlike other rows; fill in each cell, also where cells were merged', empty.row)
}
