/**
 * Builds the trail of a failure. Each view chooses its rows by identity: this value, this request, this file. `lives.ts` then
 * adds what happened to the nodes between those rows.
 */

import type { Matched } from 'porcupine-ts/formats'
import { isMessageStorm } from '../../store/failure.ts'
import { type Row, type Subject, type Trail, trailLinesAtMost, type ValueSubject } from '../../store/trail.ts'
import { brokenBefore, type Records, runawayKind } from '../records/records.ts'
import { stallOf } from '../records/stalls.ts'
import { recordedOf } from '../records/values.ts'
import { interludesOf } from './between.ts'
import { crashView } from './crash.ts'
import { wordOf, writesOf } from './evidence/finder.ts'
import { after, before, compare, Messages, type RunData } from './evidence/messages.ts'
import { printable } from './evidence/quote.ts'
import { reloadRows } from './evidence/reloads.ts'
import { type Draft, eventRows, isDeath, type Placed } from './evidence/rows.ts'
import { type Service, serviceOf } from './evidence/service.ts'
import { faultsAtMost, faultsBehind } from './faults.ts'
import { type Fitted, withLives } from './lives.ts'
import { requestView } from './request.ts'
import { ruleView } from './rule.ts'
import { stallView } from './stall.ts'
import { stormView } from './storm.ts'
import { timeOf, valueView } from './value/value.ts'

/** What a screen of 40 lines leaves for the faults, the views and the lives of the nodes. */
const linesWithFaults = 24

/** Empty for a run that will not be stored, which has no tape. */
export function trailOf(records: Records): Trail {
  const tape = records.tape?.()
  if (tape === undefined) return []
  const data = { ...records, messages: new Messages(tape) }
  const drafts = tape.messages.length > 0 || tape.disk ? viewsOf(data) : unrecordedViews(data)
  const whole = withLives(fitted(drafts, 0), data)
  const lines = whole.views.reduce((sum, { subject, rows }) => sum + linesOf(subject) + rows.length, 0)
  const excess = lines + Math.min(faultsAtMost, faultsBehind(drafts[0]?.subject, data).length) - linesWithFaults
  const merged = excess > 0 ? withLives(fitted(drafts, excess), data) : whole
  const views = merged.views
    .map(({ subject, rows }) => ({ ...subject, rows: inOrder(rows, data) }))
    .filter(({ type, rows }) => rows.length > 0 || type === 'value' || type === 'request' || type === 'unrecorded')
  const interludes = interludesOf(views, merged.omitted, data)
  const trail: Trail = interludes.length > 0 ? [...views, { type: 'between', interludes, rows: [] }] : views
  const cells = trail.flatMap((view) =>
    view.type === 'value' ? view.copies.flatMap((copy) => [copy.received, copy.confirmed, copy.sawCommit]) : [],
  )
  for (const each of [...cells, ...trail.flatMap(({ rows }) => rows)]) {
    const message = typeof each === 'object' && 'messageId' in each && data.messages.withId(each.messageId)
    if (message) tape.keep(message)
  }
  return data.isSeenLate ? trail.map((view) => ({ ...view, isSeenLate: true })) : trail
}

function viewsOf(data: RunData): Draft[] {
  const { crashed } = data
  const [broken, stall] = [brokenBefore(data), stallOf(data)]
  const own =
    crashed !== undefined
      ? [(isMessageStorm(runawayKind(data)) ? stormView : crashView)(crashed, data)]
      : stall
        ? [stallView(stall, data)]
        : anomalyViews(data)
  if (broken) return [ruleView(broken, data), ...own]
  return own.length > 0 ? own : [{ subject: { type: 'lives' }, rows: [] }]
}

function anomalyViews(data: RunData): Draft[] {
  const { core, example, focus, operations } = data
  const requestViews = (some: readonly Matched[]): Draft[] =>
    some
      .filter(({ completion }) => completion?.type !== 'info')
      .flatMap((each) => serviceOf(each, data) ?? [])
      .map((each) => requestView(each, data))
  const operationAt = (place = -1): Matched | undefined => recordedOf(core.slice(place, place + 1), operations)[0]
  const [wrong, source] = [operationAt(focus?.wrong), operationAt(focus?.source)]
  const service = wrong && serviceOf(wrong, data)
  // If the checker names no wrong operation, the last two of its example are shown alike.
  if (focus === undefined || wrong === undefined || service === undefined)
    return requestViews(recordedOf(example, operations).slice(-2))
  const { key = wrong.invocation.key, value = null } = focus
  const writes = writesOf(operations).filter((each) => each.key === key && wordOf(each.value) === wordOf(value))
  const written =
    writes.length === 1 && value !== null ? writes[0] : writes.find(({ operation }) => operation === source)
  const writer = written?.operation ?? source
  const ofValue = written && valueView(written, service, data)
  const ofWrong = requestView(service, data)
  const ofWrite =
    writer && writer !== wrong && !(ofValue && wasReplicated(ofValue.subject)) ? requestViews([writer]) : []
  if (ofValue) return [ofValue, ...viewOfFound(service, data), ...ofWrite, ofWrong]
  const reloads = writer ? reloadRows({ ...service, from: before(writer.invocation.timeUs) }, data) : []
  return [...ofWrite, { ...ofWrong, rows: ofWrong.rows.toSpliced(2, 0, ...reloads) }]
}

/** The value that an outdated read found instead, if it has entered the log more than once. */
function viewOfFound(wrong: Service, data: RunData): Draft[] {
  const { focus, operations } = data
  const found = writesOf(operations).find(({ key, value }) => key === wrong.key && value === focus?.found)
  const view = found && valueView(found, wrong, data)
  return view && view.subject.entries.length > 1 ? [view] : []
}

/** Whether a majority had the value when its write was acknowledged. That response then needs no view. */
function wasReplicated({ copies, leader, write }: ValueSubject): boolean {
  const holders = copies.filter(
    ({ node, confirmed, received }) =>
      node === (leader ?? write.node) ||
      timeOf(confirmed === 'unknown' ? received : (confirmed ?? received)) <= write.timeUs,
  )
  return write.result === 'ok' && holders.length > copies.length / 2
}

/** Without messages, only the operations are known, and the writes and syncs that `strace` has seen. */
function unrecordedViews(data: RunData): Draft[] {
  const { crashed, example, lastUs, messages, nodes } = data
  const operations = example.flatMap(({ node, text, callUs, returnUs: timeUs = callUs }): Placed[] =>
    node ? [{ at: after(timeUs), row: { type: 'operation', node, timeUs, text: printable(text, 130) } }] : [],
  )
  const death = crashed === undefined ? undefined : eventRows(data, crashed, { to: after(lastUs) }).find(isDeath)
  const ofValues = (messages.tape.traced ? anomalyViews(data) : []).filter(
    ({ subject }) => subject.type === 'value' && subject.copies.some(({ written }) => typeof written === 'object'),
  )
  return [
    ...ofValues,
    { subject: { type: 'unrecorded', hasPeers: nodes.length > 1 }, rows: [...operations.slice(-6), death] },
  ]
}

/**
 * The views take turns to add their next row, until the screen is full. No fact is shown twice. They give up their last
 * `excess` rows for faults and lives, but keep at least half of their room.
 */
function fitted(drafts: readonly Draft[], excess: number): Fitted[] {
  // One line is for the events between the rows.
  const room = trailLinesAtMost - 1 - drafts.reduce((sum, { subject }) => sum + linesOf(subject), 0)
  // A large cluster has long tables.
  const lastTable = drafts.findLastIndex(({ subject }) => subject.type === 'value')
  if (room < 0) return fitted(drafts.toSpliced(lastTable, 1), excess)
  const views = drafts.map(({ subject, rows }) => ({
    subject,
    left: rows.filter((each) => each !== undefined),
    shown: [] as Placed[],
  }))
  const seen = new Set<string>()
  for (let size = -1; size < seen.size;) {
    size = seen.size
    for (const { left, shown } of views) {
      const next = left.find(({ row }) => !seen.has(identityOf(row)))
      if (next === undefined || seen.size >= room) continue
      seen.add(identityOf(next.row))
      shown.push(next)
    }
  }
  const kept = new Set([...seen].slice(0, Math.max(seen.size - excess, Math.ceil(room / 2))))
  return views.map(({ subject, shown }) => ({ subject, rows: shown.filter(({ row }) => kept.has(identityOf(row))) }))
}

/** A node may die, have its files changed and start again in one microsecond. Only the start has an order on the tape. */
function inOrder(rows: readonly Placed[], { dead }: RunData): Row[] {
  const rankOf = ({ row }: Placed): number => ['disk-hit', 'log', 'event', 'damage', 'start'].indexOf(row.type)
  const instantOf = ({ at, row: { node, timeUs } }: Placed): Placed['at'] => {
    const restarts = dead.some((each) => each.node === node && each.fromUs === timeUs && each.toUs === timeUs)
    const start = rows.find(({ row }) => row.type === 'start' && row.node === node && row.timeUs === timeUs)
    return restarts && start && compare(at, after(timeUs)) === 0 ? start.at : at
  }
  return rows.toSorted((a, b) => compare(instantOf(a), instantOf(b)) || rankOf(a) - rankOf(b)).map(({ row }) => row)
}

function linesOf(subject: Subject): number {
  return subject.type === 'value' ? 2 + subject.copies.length : 1
}

function identityOf(row: Row): string {
  if ('messageId' in row) return String(row.messageId)
  return row.type === 'start'
    ? `${row.node} ${row.timeUs}`
    : JSON.stringify({ ...row, stack: undefined, removesValue: undefined })
}
