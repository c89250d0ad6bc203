/** The view of a value: which nodes received, stored and confirmed it, and what became of their copies. */

import { describeValue, outcomeOf } from '../../../store/operations.ts'
import type { Cell, Copy, ValueSubject } from '../../../store/trail.ts'
import { changeRow, isMiss, stepsOf } from '../evidence/files.ts'
import { finderOf, type Written } from '../evidence/finder.ts'
import { before, compare, isGrant, isKind, isWithin, type RunData, termAt } from '../evidence/messages.ts'
import { printable, quoteEntry } from '../evidence/quote.ts'
import { reloadRows } from '../evidence/reloads.ts'
import { callRow, type Draft, lastInputRow, leaderRow, receivedRow, sentRow } from '../evidence/rows.ts'
import { type Service, serviceOf } from '../evidence/service.ts'
import { copiesOf, type Travel, travelOf } from './copies.ts'

type Rows = Draft['rows']

/** `wrong` is the service of the wrong operation. Returns `undefined` if the value cannot be recognized. */
export function valueView(
  written: Written,
  wrong: Service,
  data: RunData,
): (Draft & { subject: ValueSubject }) | undefined {
  const { operation } = written
  const { invocation, completion = invocation } = operation
  const origin = completion.node ?? invocation.node
  const finder = finderOf(written, data)
  if (finder === undefined || origin === undefined || invocation.timeUs > wrong.to.timeUs) return undefined
  const travel = travelOf({ finder, origin, window: { from: before(invocation.timeUs), to: wrong.to } }, data)
  const copies = copiesOf(travel, data)
  const result = outcomeOf(operation)
  const service = result === 'info' ? undefined : serviceOf(operation, data)
  const [entry] = travel.entries
  const subject: ValueSubject = {
    type: 'value',
    value: printable(describeValue(written.value), 50),
    write: { node: service?.node ?? origin, result, timeUs: service?.to.timeUs ?? invocation.timeUs },
    ...(service && { returnUs: completion.timeUs }),
    entries: travel.entries.map(({ index, term }) => ({ index, term })),
    ...(entry && { leader: entry.first.from }),
    toUs: wrong.to.timeUs,
    copies,
  }
  const holders = copies.filter(({ received }) => received !== 'never' && received !== 'unknown')
  const rows = [
    ...copies.flatMap((copy) => unstored(copy, travel, data)),
    ...(entry ? [] : firstWrites(travel)),
    ...removals(travel).slice(0, 2),
    ...removals(travel)
      .slice(0, 1)
      .map((each) => each && lastInputRow(data, each)),
    ...replacement(holders, travel, data),
    ...reloadRows({ ...travel.window, node: wrong.node, countIn: finder.countIn }, data),
    ...repetitions(travel, data),
    ...holders.flatMap((copy) => shorterLog(copy, travel, data)),
    ...removals(travel).slice(2),
  ]
  return { subject, rows }
}

export function timeOf(cell: Cell | 'client' | undefined): number {
  return typeof cell === 'object' ? cell.timeUs : Infinity
}

/** A confirmation that came before the value was received or written, and the disk error that kept it from being stored. */
function unstored({ node, confirmed, received, written, synced }: Copy, { window }: Travel, data: RunData): Rows {
  const isLater = (cell: Copy['received'] | undefined): boolean =>
    cell === 'never' || (typeof cell === 'object' && cell.timeUs > timeOf(confirmed))
  const early = typeof confirmed === 'object' && [received, written, synced].some(isLater) ? confirmed : undefined
  const from = received === 'client' ? window.from : before(timeOf(received))
  const error = stepsOf(data, node, window.to)
    .filter((step) => step.type === 'error')
    .find((step) => !isMiss(step) && compare(from, step.at) <= 0 && step.at.timeUs < timeOf(synced))
  return [sentRow(data, data.messages.withId(early?.messageId)), error && callRow(error)]
}

/** For a value that no append shows, only its record on disk tells its position. */
function firstWrites({ disks }: Travel): Rows {
  return [...disks.values()]
    .flatMap(({ writes }) => writes.slice(0, 1))
    .slice(0, 2)
    .map((each) => callRow(each))
}

function removals({ disks }: Travel): Rows {
  return [...disks.values()]
    .flatMap(({ removal }) => (removal ? changeRow(removal, { removesValue: true }) : []))
    .sort((a, b) => compare(a.at, b.at))
}

/** Another entry at the index of the value, and the election of the leader that sent it. */
function replacement(holders: readonly Copy[], { entries: [entry], rivals, window }: Travel, data: RunData): Rows {
  const { messages } = data
  if (entry === undefined) return []
  const arrived = [...rivals].find(
    ({ to, received }) => isWithin(received, window) && holders.some(({ node }) => node === to),
  )
  const rival = arrived ?? [...rivals][0]
  if (rival === undefined) return []
  const remark = { type: 'other-entry', entry: { index: entry.index, term: termAt(rival, entry.index) ?? 0 } } as const
  const first = messages
    .firstsOfLeaders(window.to)
    .find(
      ({ term }) =>
        term === Math.max(remark.entry.term, rival.term ?? 0) || (term === remark.entry.term && term > entry.term),
    )
  const votes = first
    ? messages.inputsOf(first.from, { to: first.sent }).filter((each) => isGrant(each) && each.term === first.term)
    : []
  return [
    (arrived ? receivedRow : sentRow)(data, rival, { remark }),
    ...votes.map((each) => sentRow(data, each)),
    leaderRow(data, first),
  ]
}

/** The entries of a value that has entered the log more than once. Their fields show whether they are one request. */
function repetitions({ entries, finder }: Travel, data: RunData): Rows {
  if (entries.length < 2) return []
  return entries.slice(0, 3).map(({ first }) => {
    const entry = data.messages.tape.entriesOf(first).findLast((json) => finder.countIn(json) > 0)
    const times = finder.countIn(first.json)
    return sentRow(data, first, {
      remark: { type: 'has-value', times, ...(entry && { entry: quoteEntry(entry) }) },
    })
  })
}

/** The first request for votes in which a node that had the entry states a log that ends before it. */
function shorterLog({ node, confirmed }: Copy, { entries: [entry], window }: Travel, data: RunData): Rows {
  if (entry === undefined) return []
  const from = entry.first.from === node ? entry.first.sent : before(timeOf(confirmed))
  const sent = data.messages.sentBy(node, { from, to: window.to })
  return [
    sentRow(
      data,
      sent.find((each) => isKind(each, 'vote', 'pre-vote') && (each.raft?.index ?? Infinity) < entry.index),
    ),
  ]
}
