/**
 * Reads the histories of all other tools: Jepsen, Knossos, Elle, Maelstrom, Porcupine, and the users' own programs.
 * Each folder is one step, and imports only from those above it:
 *
 *     names/       the known names of fields, functions and statuses, and the entries of `--fields`
 *     table/       text -> table, with a row for each record and a column for each field
 *     mapping/     table -> mapping, which says what each field, function and status means
 *     ops/         applies the mapping to each row
 *     outcomes/    decides whether each operation succeeded, failed or found nothing
 *     conditions/  what conditions, tags and statuses prove
 *     values/      ops -> events in the form that their model expects
 *     jepsen/      the same for Jepsen's Kafka workload, and for those of Maelstrom
 */

import type { History, HistoryEvent, ReadOptions } from '../../base/history/history.ts'
import { isStoreName } from '../../models/index.ts'
import { isStoreFunction, plainName } from '../events/functions.ts'
import { normalized } from '../events/normalize.ts'
import { type Draft, expandDrains, inOrderOfTime, ofLog } from '../events/order.ts'
import { FormatError, type Text } from '../text/text.ts'
import { unambiguous } from './ambiguity.ts'
import { isKafka, kafkaHistory, takeKafkaFields } from './jepsen/kafka.ts'
import { isFinalMark, takeWorkloadFields, workloadHistory } from './jepsen/maelstrom.ts'
import { mappingOf } from './mapping/mapping.ts'
import { aboutUnmatched, applyPaths, statedPaths } from './mapping/stated.ts'
import { statedAs } from './names/entries.ts'
import { Questions } from './names/questions.ts'
import { contradictionIn, isId, isIgnored, isSkipped, problemWithEntry } from './names/roles.ts'
import { aboutEnds } from './ops/durations.ts'
import { eventsIn } from './ops/events.ts'
import { findOp, listOf, type Ops, type Reading, readingOf } from './ops/op.ts'
import { operationsIn } from './ops/operations.ts'
import { refuseSharedIds, sharedTimes, withSharedTimes } from './ops/split-transactions.ts'
import { withOutcomes } from './outcomes/with-outcomes.ts'
import { addRecordedFields, readAsRecorded } from './own-model.ts'
import { readCsv } from './table/csv.ts'
import { type Notation, readRecords, twoTests } from './table/records.ts'
import type { Table } from './table/table.ts'
import { aboutSessions, assumptionsOf } from './values/assumptions.ts'
import { initialIn, settleEmptyReads, settleOwners } from './values/conventions.ts'
import { draftsOf } from './values/drafts.ts'
import { meaningOf } from './values/meaning.ts'

export function readRecorded(text: Text, notation: Notation | 'csv', options: ReadOptions = {}): History {
  for (const [subject, meaning] of Object.entries(options.fields ?? {})) {
    const problem = subject.includes(':') ? problemWithEntry(subject, meaning) : undefined
    if (problem !== undefined) throw new TypeError(`fields: ${problem}`)
  }
  const contradiction = contradictionIn(Object.entries(options.fields ?? {}))
  if (contradiction !== undefined) throw new TypeError(`fields: ${contradiction}`)
  if (!options.keepsAllFields)
    return unambiguous(text, (stated, questions) => readMapped(text, notation, stated, { questions }), options)
  const others = { ...options, keepsAllFields: false }
  const skipping = {
    isSkipped: (name: string) => isSkipped(name, options),
    isId: () => false,
    keepsRequests: true,
    isJoined: options.files !== undefined,
  }
  const whole = () => {
    const table = notation === 'csv' ? readCsv(text, options) : readRecords(text, notation, skipping)
    applyPaths(table, options)
    return table
  }
  try {
    return readMapped(text, notation, others, { whole })
  } catch (error) {
    if (!(error instanceof FormatError) || error.problem === twoTests) throw error
    return readAsRecorded(whole(), others)
  }
}

interface Extras {
  readonly questions?: Questions
  /** Reads the same records with all their fields, for the user's own model. */
  readonly whole?: () => Table
}

function readMapped(
  text: Text,
  notation: Notation | 'csv',
  options: ReadOptions,
  { questions = new Questions(options), whole }: Extras,
): History {
  const skipping = {
    isSkipped: (name: string) => isSkipped(name, options) && !isFinalMark(name, options),
    isId: (name: string) => isId(name, options),
    isJoined: options.files !== undefined,
    paths: statedPaths(options)
      .map(plainName)
      .filter((name) => isIgnored(name, options)),
  }
  const table = notation === 'csv' ? readCsv(text, options, questions) : readRecords(text, notation, skipping)
  const finals = takeWorkloadFields(table, options)
  const rewinds = isKafka(table) ? takeKafkaFields(table) : undefined
  const readsConditions = whole === undefined && rewinds === undefined && (options.workload ?? 'detect') === 'detect'
  const reading = readingOf(mappingOf(table, options, readsConditions), options, questions)
  const ops = reading.isLog ? eventsIn(reading) : operationsIn(reading)
  if (!options.separateOperations) refuseSharedIds(ops, reading)
  if (readsConditions && !reading.isLog) reading.notes.push(...aboutEnds(reading))
  const history =
    workloadHistory(ops, { ...reading, finals }) ??
    (rewinds &&
      kafkaHistory(
        listOf(reading.isLog ? ops : withOutcomes(ops, reading)),
        notation === 'lines' ? undefined : rewinds,
        reading,
      )) ??
    historyOf(ops, reading, whole)
  if (notation === 'csv' && isStoreName(history.model)) refuseEmptyKeys(ops, reading)
  const stated = Object.entries(options.fields ?? {}).filter(([subject]) => subject.includes(':'))
  const notes = [...history.notes, ...aboutUnmatched(table, reading.entries, options)]
  return { ...history, notes, mapping: { ...reading.entries, ...Object.fromEntries(stated) } }
}

function historyOf(ops: Ops, reading: Reading, whole: Extras['whole']): History {
  const { columns, isLog, options, notes } = reading
  const meaning = meaningOf(ops, reading)
  const { model } = meaning
  if (meaning.hasTransactions) notes.push(...aboutSessions(ops, reading))
  const { drafts, conditions, hasEmptyReads, needsNormalizing } = draftsOf(meaning, reading)
  const initial =
    hasEmptyReads && isStoreName(model) && model !== 'conditional-kv' ? settleEmptyReads(drafts, reading) : null
  notes.push(
    ...(whole === undefined
      ? reading.unchecked.notes()
      : addRecordedFields(drafts, listOf(withOutcomes(ops, reading)), whole, options)),
  )
  const ordered = isLog ? ofLog(drafts, notes) : ofOperations(drafts, model, reading)
  if (meaning.functions.includes('drain')) expandDrains(ordered) // Refuses a drain that makes the history undecidable.
  if (whole === undefined && (model === 'mutex' || model === 'fenced-lock')) settleOwners(ordered, reading)
  notes.push(...assumptionsOf(model, drafts, options))
  const spellings = statedAs('cell', 'spellings', options)
  const areSame = spellings === undefined ? undefined : spellings === 'same'
  const events = needsNormalizing || areSame ? normalized(ordered, notes, areSame) : ordered
  for (const [event, condition] of conditions) {
    event.value = event.value === undefined ? condition : { value: event.value, ...condition }
  }
  // The register of Porcupine's first example, where `op` is true for a read, begins with 0.
  const isFirstExample = columns.f?.values.some((f) => typeof f === 'boolean')
  if (whole !== undefined && reading.table.initialName)
    notes.push(`beside the list of operations, "${reading.table.initialName}" was left out`)
  const stated = whole === undefined ? initialIn(drafts, model, reading) : undefined
  return { model, initial: stated ?? (isFirstExample ? 0 : initial), events, notes }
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
