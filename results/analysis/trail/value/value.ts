/** The view of a value: which nodes received, stored and confirmed it, and what became of their copies. */
import { describeValue, outcomeOf } from '../../../store/operations.ts'
import type { Cell, Copy, ValueSubject } from '../../../store/trail.ts'
import { changeRow, isMiss, lastStartOf, startRow, stepsOf } from '../evidence/files.ts'
import { finderOf, type Written } from '../evidence/finder.ts'
import { before, compare, isGrant, isKind, isWithin, termAt } from '../evidence/messages.ts'
import { printable } from '../evidence/quote.ts'
import { callRow, type Draft, type Evidence, eventRows, leaderRow, receivedRow, sentRow } from '../evidence/rows.ts'
import { type Service, serviceOf } from '../evidence/service.ts'
import { copiesOf, type Travel, travelOf } from './copies.ts'

type Rows = Draft['rows']

/** `wrong` is the service of the wrong operation. Returns `undefined` if the value cannot be recognized. */
export function valueView(
  written: Written,
  wrong: Service,
  evidence: Evidence,
): (Draft & { subject: ValueSubject }) | undefined {
  const { operation } = written
  const { invocation, completion = invocation } = operation
  const origin = completion.node ?? invocation.node
  const finder = finderOf(written, evidence)
  if (finder === undefined || origin === undefined || invocation.timeUs > wrong.to.timeUs) return undefined
  const travel = travelOf({ finder, origin, window: { from: before(invocation.timeUs), to: wrong.to } }, evidence)
  const copies = copiesOf(travel, evidence)
  const result = outcomeOf(operation)
  const service = result === 'info' ? undefined : serviceOf(operation, evidence)
  const [entry] = travel.entries
  const subject: ValueSubject = {
    type: 'value',
    value: printable(describeValue(written.value), 50),
    write: { node: service?.node ?? origin, result, timeUs: service?.to.timeUs ?? invocation.timeUs },
    entries: travel.entries.map(({ index, term }) => ({ index, term })),
    ...(entry && { leader: entry.first.from }),
    toUs: wrong.to.timeUs,
    copies,
  }
  const holders = copies.filter(({ received }) => received !== 'never' && received !== 'unknown')
  const rows = [
    ...copies.flatMap((copy) => unstored(copy, travel, evidence)),
    ...removals(travel).slice(0, 2),
    ...replacement(holders, travel, evidence),
    ...reloads(wrong.node, travel, evidence),
    ...travel.entries
      .slice(1, 3)
      .map(({ first }) =>
        sentRow(evidence, first, { remark: { type: 'has-value', times: finder.countIn(first.json) } }),
      ),
    ...holders.flatMap((copy) => shorterLog(copy, travel, evidence)),
    ...memberChanges(travel, evidence),
    ...removals(travel).slice(2),
  ]
  return { subject, rows }
}

export function timeOf(cell: Cell | 'client' | undefined): number {
  return typeof cell === 'object' ? cell.timeUs : Infinity
}

/** A confirmation that came before the value was received or written, and the disk error that kept it from being stored. */
function unstored({ node, confirmed, received, written, synced }: Copy, { window }: Travel, evidence: Evidence): Rows {
  const isLater = (cell: Copy['received'] | undefined): boolean =>
    cell === 'never' || (typeof cell === 'object' && cell.timeUs > timeOf(confirmed))
  const early = typeof confirmed === 'object' && [received, written, synced].some(isLater) ? confirmed : undefined
  const from = received === 'client' ? window.from : before(timeOf(received))
  const error = stepsOf(evidence, node, window.to)
    .filter((step) => step.type === 'error')
    .find((step) => !isMiss(step) && compare(from, step.at) <= 0 && step.at.timeUs < timeOf(synced))
  return [sentRow(evidence, evidence.messages.withId(early?.messageId)), error && callRow(error)]
}

function removals({ disks }: Travel): Rows {
  return [...disks.values()]
    .flatMap(({ removal }) => (removal ? changeRow(removal, { removesValue: true }) : []))
    .sort((a, b) => compare(a.at, b.at))
}

/** Another entry at the index of the value, and the election of the leader that sent it. */
function replacement(holders: readonly Copy[], { entries: [entry], rivals, window }: Travel, evidence: Evidence): Rows {
  const { messages } = evidence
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
    (arrived ? receivedRow : sentRow)(evidence, rival, { remark }),
    ...votes.map((each) => sentRow(evidence, each)),
    leaderRow(evidence, first),
  ]
}

/** How the node that gave the wrong response has rebuilt its state since the write: from its files, or from a snapshot. */
function reloads(node: string, { disks, finder, window }: Travel, evidence: Evidence): Rows {
  const start = lastStartOf(evidence, node, window.to)
  const isRestarted = start !== undefined && isWithin(start.at, window)
  const snapshots = evidence.messages.inputsOf(node, window).filter((each) => isKind(each, 'snapshot'))
  const { writes = [] } = disks.get(node) ?? {}
  const loaded = isRestarted
    ? start.read.flatMap(
        (file) => writes.slice(1).findLast(({ inode, at }) => inode === file.inode && compare(at, start.at) < 0) ?? [],
      )
    : []
  const restart = eventRows(evidence, node, window).find(
    ({ row }) => row.type === 'event' && row.event.type === 'node-started',
  )
  return [
    isRestarted ? startRow(start, finder.countIn) : restart,
    ...loaded.map((each) => callRow(each)),
    ...[...snapshots.filter(({ json }) => finder.countIn(json) > 0).slice(0, 1), ...snapshots.slice(-2)].map((each) => {
      const times = finder.countIn(each.json)
      return receivedRow(evidence, each, times > 0 ? { remark: { type: 'has-value', times } } : {})
    }),
  ]
}

/** The first request for votes in which a node that had the entry states a log that ends before it. */
function shorterLog({ node, confirmed }: Copy, { entries: [entry], window }: Travel, evidence: Evidence): Rows {
  if (entry === undefined) return []
  const from = entry.first.from === node ? entry.first.sent : before(timeOf(confirmed))
  const sent = evidence.messages.sentBy(node, { from, to: window.to })
  return [
    sentRow(
      evidence,
      sent.find((each) => isKind(each, 'vote', 'pre-vote') && (each.raft?.index ?? Infinity) < entry.index),
    ),
  ]
}

/** The members decide how many copies are a majority, so each node's last change belongs to the table. */
function memberChanges({ window: { to } }: Travel, evidence: Evidence): Rows {
  return evidence.nodes.map((node) =>
    eventRows(evidence, node, { to }).find(
      ({ row }) => row.type === 'event' && (row.event.type === 'member' || row.event.type === 'node-wiped'),
    ),
  )
}
