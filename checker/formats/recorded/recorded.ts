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
 *     own-model/   the same for the user's own model, which receives every field
 *     jepsen/      the same for Jepsen's Kafka workload, and for those of Maelstrom
 *
 * A step that does not know what something means adds an open item. `readings.ts` checks the readings of such items, and
 * `refusal.ts` asks the user if they disagree. "The mapping" in the README has the rules.
 */

import type { History, ReadOptions } from '../../base/history/history.ts'
import { isStoreName } from '../../models/index.ts'
import { plainName } from '../events/functions.ts'
import { FormatError, type Text } from '../text/text.ts'
import { readOps, refuseEmptyKeys } from './history.ts'
import { isKafka, kafkaHistory, takeKafkaFields } from './jepsen/kafka.ts'
import { isFinalMark, takeWorkloadFields, workloadHistory } from './jepsen/maelstrom.ts'
import { mappingOf } from './mapping/mapping.ts'
import { aboutUnmatched, applyStated, statedPaths } from './mapping/stated.ts'
import { openMark } from './names/entries.ts'
import { OpenItems } from './names/open-items.ts'
import { contradictionIn, isId, isIgnored, isSkipped, problemWithEntry } from './names/roles.ts'
import { aboutEnds } from './ops/durations.ts'
import { eventsIn } from './ops/events.ts'
import { listOf, readingOf } from './ops/op.ts'
import { operationsIn } from './ops/operations.ts'
import { refuseSharedIds } from './ops/split-transactions.ts'
import { Kinds } from './outcomes/kinds.ts'
import { addRecordedFields } from './own-model/added-fields.ts'
import { readAsRecorded } from './own-model/as-recorded.ts'
import { type Reread, settled } from './readings.ts'
import { attempt, type Read } from './refusal.ts'
import { readCsv } from './table/csv.ts'
import { type Notation, readRecords } from './table/records.ts'
import type { Table } from './table/table.ts'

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
  const reread: Reread = (more) => {
    const fields = { ...Object.fromEntries(entries), ...more }
    return read(
      { text, notation },
      given.fields === undefined && Object.keys(more).length === 0 ? given : { ...given, fields },
    )
  }
  return settled(reread, given)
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
  const table = notation === 'csv' ? readCsv(text, options, open) : readRecords(text, notation, skipping)
  const read = attempt(() => readTable(table, { notation, options, open, whole }))
  Object.assign(
    open.entries,
    Object.fromEntries(Object.entries(options.fields ?? {}).filter(([subject]) => subject.includes(':'))),
  )
  if (read instanceof Error) return { table, open, history: read }
  return { ...read, table, open, history: { ...read.history, mapping: { ...open.entries } } }
}

interface Context {
  readonly notation: Source['notation']
  readonly options: ReadOptions
  readonly open: OpenItems
  readonly whole: (() => Table) | undefined
}

function readTable(table: Table, { notation, options, open, whole }: Context): ReturnType<typeof readOps> {
  const finals = takeWorkloadFields(table, options)
  const rewinds = isKafka(table) ? takeKafkaFields(table) : undefined
  const isForOwnModel = whole !== undefined
  const readsConditions = !isForOwnModel && rewinds === undefined && (options.workload ?? 'detect') === 'detect'
  const reading = readingOf(mappingOf(table, options, readsConditions, open), options, { open, isForOwnModel })
  const ops = reading.isLog ? eventsIn(reading) : operationsIn(reading)
  if (!options.separateOperations) refuseSharedIds(ops, reading)
  if (readsConditions && !reading.isLog) reading.notes.push(...aboutEnds(reading))
  const decided = () => listOf(new Kinds(ops, reading).applyTo(ops))
  const ofJepsen =
    workloadHistory(ops, { ...reading, finals }) ??
    (rewinds &&
      kafkaHistory(reading.isLog ? listOf(ops) : decided(), notation === 'lines' ? undefined : rewinds, reading))
  const { history, ...further } = ofJepsen
    ? { history: ofJepsen }
    : readOps(ops, reading, whole && ((events) => addRecordedFields(events, decided(), whole, options)))
  if (notation === 'csv' && isStoreName(history.model)) refuseEmptyKeys(ops, reading)
  return {
    ...further,
    history: { ...history, notes: [...history.notes, ...aboutUnmatched(table, reading.entries, options)] },
  }
}
