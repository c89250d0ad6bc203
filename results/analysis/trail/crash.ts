/** The view of a crash. At a start, it follows the file that the node read last. Later, it shows the node's last inputs. */
import type { Instant } from '../../../cluster/interfaces/tape.ts'
import { runawayKind } from '../records/records.ts'
import { changeRow, changesOf, changesOfFile, lastStartOf, startRow, stepsOf } from './evidence/files.ts'
import {
  after,
  before,
  compare,
  isReceipt,
  isWithin,
  lastOfEach,
  type RunData,
  sortOf,
  type Window,
} from './evidence/messages.ts'
import { quoteBodies } from './evidence/quote.ts'
import { callRow, type Draft, eventRows, isDeath, receivedRow, sentRow } from './evidence/rows.ts'

export function crashView(node: string, data: RunData): Draft {
  const { lastUs, messages, stacks, starting } = data
  // In a simulation, the next process may start in the microsecond of the crash.
  const start = starting.findLast((each) => each.node === node && each.timeUs < lastUs)
  const next = lastStartOf(data, node, after(lastUs))?.at
  const to = start && next?.timeUs === lastUs ? { ...next, order: next.order - 1 } : after(lastUs)
  const life = { from: before(start?.timeUs ?? -Infinity), to }
  const isAtStart =
    start?.end?.type !== 'node-ready' && (!messages.tape.disk || messages.inputsOf(node, life).length === 0)
  const death = eventRows(data, node, life).find(isDeath)
  const stack = stacks?.ofDeath(node, lastUs)?.crash
  const rows = [
    death && { ...death, row: { ...death.row, ...(stack && { stack }) } },
    ...(isAtStart ? startRows(node, life, data) : inputRows(node, life, data)),
  ]
  return { subject: { type: 'crash', node, isAtStart, ...(runawayKind(data) && { isRunaway: true }) }, rows }
}

function startRows(node: string, life: { from: Instant; to: Instant }, data: RunData): Draft['rows'] {
  const death = eventRows(data, node, { to: life.from }).find(isDeath)
  const start = lastStartOf(data, node, life.to)
  if (start === undefined) return death ? messageRows(node, { to: death.at }, data).slice(0, 5) : []
  const last = stepsOf(data, node, life.to).at(-1)
  const failed = last?.type === 'error' ? last : undefined
  const file = failed ?? start.read.at(-1)
  const changes = changesOf(data, node, life.to)
  const own = file ? changesOfFile(changes, file) : []
  // Writes and syncs are the routine of a file. Each other kind of change is shown with the writes around it.
  const older = own.filter(({ at }) => compare(at, start.at) < 0)
  const writes = older.filter(({ type }) => type === 'write')
  const unusual = lastOfEach(
    older.filter(({ type }) => type !== 'write' && type !== 'sync'),
    ({ type }) => type,
  )
    .slice(-2)
    .reverse()
  const shown = [
    ...older.slice(-2).reverse(),
    ...writes.slice(-2),
    ...unusual.flatMap((change) => [
      change,
      writes.findLast(({ at }) => compare(at, change.at) < 0) ?? change,
      writes.find(({ at }) => compare(at, change.at) > 0) ?? change,
    ]),
  ]
  const lastWork = changes
    .filter(({ at }) => compare(at, start.at) < 0)
    .slice(-4)
    .reverse()
  return [
    startRow(start),
    failed && callRow(failed),
    ...[...shown, ...lastWork].map((each) => changeRow(each)),
    death &&
      receivedRow(
        data,
        data.messages.inputsOf(node, { to: death.at }).findLast(({ isHeartbeat }) => !isHeartbeat),
      ),
  ]
}

function inputRows(node: string, life: Window, data: RunData): Draft['rows'] {
  const changes = changesOf(data, node, life.to).filter(({ at }) => isWithin(at, life))
  const start = lastStartOf(data, node, life.to)
  // A process that has written nothing still has the files as its predecessor left them.
  const inherited =
    start && !changes.some(({ type }) => type === 'write') ? changesOf(data, node, start.at).slice(-3) : []
  return [
    ...messageRows(node, life, data),
    ...changes.slice(-3).map((each) => changeRow(each)),
    start?.read[0] && startRow(start),
    ...inherited.map((each) => changeRow(each)),
  ]
}

/** The last input with its body, the earlier ones of its sort, and the last of the other sorts in both directions. */
function messageRows(node: string, window: Window, data: RunData): Draft['rows'] {
  const { messages } = data
  const inputs = messages.inputsOf(node, window).filter((each) => !isReceipt(each))
  const last = inputs.at(-1)
  const alike = inputs.filter((each) => last && sortOf(each) === sortOf(last))
  return [
    last && receivedRow(data, last, { text: quoteBodies([last]) }),
    ...[...alike.slice(-3), ...lastOfEach(inputs, sortOf).slice(-4)].map((each) => receivedRow(data, each)),
    ...lastOfEach(
      messages.sentBy(node, window).filter((each) => !isReceipt(each)),
      ({ type }) => type,
    )
      .slice(-3)
      .map((each) => sentRow(data, each)),
  ]
}
