/** Writes the trail of a failure, line by line, for the terminal and the pages. */

import type { MemberState } from '../../cluster/interfaces/members.ts'
import { ruleNamed } from '../../cluster/messages/audit/rules/rules.ts'
import { count, duration, plural, inSeconds as time } from '../format/figures.ts'
import { hanging, prose, type TextLine, whole } from '../format/lines.ts'
import { hitText } from '../store/describe-event.ts'
import type {
  CallRow,
  Copy,
  FaultList,
  Interlude,
  MessageRow,
  NodeEvent,
  Position,
  Remark,
  RequestSubject,
  Row,
  Trail,
  ValueSubject,
  View,
} from '../store/trail.ts'
import { kindOfFile } from '../store/trail.ts'
import { callerOf } from './code.ts'

/** A piece of a line. The page links it to its message. */
export interface TrailPart {
  readonly text: string
  readonly messageId?: number | undefined
}

export interface ShownView {
  readonly heading: string
  /** Its first line has the names of the columns. Empty unless the view is that of a value. */
  readonly table: readonly (readonly TrailPart[])[]
  /** `source` has the user's lines, or is empty. */
  readonly rows: readonly (TrailPart & { readonly time: string; readonly source: string })[]
}

export function shownTrail(trail: Trail): ShownView[] {
  return trail.map((view) => ({
    heading: headingOf(view),
    table: view.type === 'value' ? tableOf(view) : [],
    rows: view.rows.map((row) => ({
      time: `${view.isSeenLate && isObserved(row) ? 'by ' : ''}${time(row.timeUs)}`,
      text: `${row.node} ${rowText(row)}`,
      source: sourceOf(row),
      ...('messageId' in row && { messageId: row.messageId }),
    })),
  }))
}

export function trailLines(trail: Trail): string[] {
  return trailLayout(trail).map(({ text }) => text)
}

/** The same lines, for a terminal that wraps them. */
export function trailLayout(trail: Trail): TextLine[] {
  return shownTrail(trail).flatMap(({ heading, table, rows }) => {
    const widthOf = (column: number): number => Math.max(...table.map((cells) => cells[column]?.text.length ?? 0))
    const timeWidth = Math.max(...rows.map((row) => row.time.length))
    return [
      prose(heading),
      ...table.map((cells) => whole(`  ${cells.map(({ text }, at) => text.padEnd(widthOf(at))).join('  ')}`.trimEnd())),
      ...rows.map((row) =>
        hanging(`  ${row.time.padStart(timeWidth)}  `, `${row.text}${row.source && `  [${row.source}]`}`),
      ),
    ]
  })
}

/** The tester passes each message on itself, but only hears of these. */
function isObserved(row: Row): boolean {
  return row.type === 'disk-hit' || row.type === 'log' || (row.type === 'event' && row.event.type === 'node-dead')
}

/** A heading, and one line for each fault. */
export function faultLines(list: FaultList | undefined): string[] {
  if (list === undefined) return []
  const { faults, total, toUs } = list
  const lines = faults.map(({ effect, fromUs, name, target, toUs: endUs, unconfirmed }) => ({
    when: `${time(fromUs)} ${endUs === undefined ? 'on' : `to ${time(endUs)}`}`,
    text: [`${name}: ${target}`, effect, unconfirmed && `unconfirmed: ${unconfirmed}`].filter(Boolean).join('; '),
  }))
  const width = Math.max(...lines.map(({ when }) => when.length))
  const part = faults.length < total ? ` (${faults.length} of ${count(total)})` : ''
  return [`Faults until ${time(toUs)}${part}:`, ...lines.map(({ text, when }) => `  ${when.padEnd(width)}  ${text}`)]
}

/** A message that took longer shows the time of its other end too. */
const promptUs = 20_000

function headingOf(view: View): string {
  switch (view.type) {
    case 'value':
      return valueHeading(view)
    case 'request':
      return requestHeading(view)
    case 'rule': {
      const rule = ruleNamed(view.rule)
      return rule
        ? `The broken rule: ${rule.demand}. Its messages, and the last work of ${view.node}:`
        : `The broken rule, with the last inputs of ${view.node}:`
    }
    case 'storm':
      return view.rows.some((row) => 'messageId' in row)
        ? `The most frequent of the last messages from and to ${view.node}, and their last rounds:`
        : `The storm of ${view.node} is not in the recording, which has only messages between different nodes:`
    case 'crash':
      if (view.isRunaway) return `The last work of ${view.node} before it was stopped:`
      return view.isAtStart
        ? `${view.node} crashed during its start:`
        : `The last work of ${view.node} before its crash:`
    case 'lives':
      return 'What faults did to the nodes:'
    case 'between':
      return `Between these rows, ${view.interludes.map((each) => interludeText(each, view)).join('; ')}.`
    case 'stall':
      return `The last work of the nodes until ${time(view.toUs)}:`
    default:
      return view.hasPeers
        ? 'No messages between the nodes were recorded. To follow a value through them, see docs/reading-a-report.md#without-messages.'
        : 'A single node sends no messages. To follow a value through its files, see docs/reading-a-report.md#without-messages.'
  }
}

function interludeText({ count: times, node, path = 'files', timesUs, type }: Interlude, { isSeenLate }: View): string {
  const at = isSeenLate ? 'by' : 'at'
  const what = {
    death: `died ${at}`,
    'power-cut': `lost power ${at}`,
    restart: 'restarted at',
    pause: 'was paused or resumed at',
    clock: 'had its clock changed at',
    hit: `had a disk fault ${at}`,
    member: 'was removed, wiped or added at',
    truncation: `truncated ${path} at`,
    leader: 'had become leader by',
    transfer: 'handed the leadership over at',
  }[type]
  const [first, ...later] = timesUs.map(time)
  const omitted = times > timesUs.length ? [`${count(times - timesUs.length)} more times`] : []
  return `${node} ${what} ${[first, ...omitted, ...later].join(', ')}`
}

/** The sentences above a trail have the times of the clients, so the trail gives both if they differ. */
function clientTime({ timeUs, returnUs = timeUs }: { timeUs: number; returnUs?: number | undefined }): string {
  return time(returnUs) === time(timeUs) ? '' : ` (its client had that at ${time(returnUs)})`
}

function valueHeading({ entries, returnUs, toUs, value, write }: ValueSubject): string {
  const at = `${write.node} at ${time(write.timeUs)}${clientTime({ ...write, returnUs })}`
  const result = {
    ok: `acknowledged by ${at}`,
    fail: `refused by ${at}`,
    info: `sent to ${at}, with an unknown result`,
  }
  const names = `${entries.slice(0, 4).map(positionText).join(', ')}${entries.length > 4 ? ' …' : ''}`
  const travel = entries.length === 0 ? '' : ` It travelled as ${entries.length > 1 ? 'entries' : 'entry'} ${names}.`
  return `The value ${value}: ${result[write.result]}.${travel} Until ${time(toUs)}:`
}

function requestHeading({ f, node, forwarder, fromUs, toUs, isOfClient, traffic }: RequestSubject): string {
  const period = `from ${time(fromUs)} to ${time(toUs)}`
  const served = isOfClient
    ? `The client waited for the ${f} at ${node} ${period}.`
    : `The ${f} was open at ${node} ${period}.`
  // The messages do not show whether a node has passed the request on, or has only reached one member of a quorum.
  const open = forwarder ? `For the ${f}, ${forwarder} asked ${node}, where that request was open ${period}.` : served
  if (traffic === undefined) return open
  const sent = plural(traffic.sent, forwarder ? 'other message' : 'message')
  return `${open} Meanwhile ${node} sent ${sent} and received ${count(traffic.received)}.`
}

const columns = [
  ['received', 'received'],
  ['written', 'written'],
  ['synced', 'synced'],
  ['confirmed', 'confirmed'],
  ['sawCommit', 'saw commit'],
  ['died', 'then died'],
  ['files', 'still in'],
] as const

function tableOf({ copies, isSeenLate, leader, write }: View & ValueSubject): TrailPart[][] {
  const shown = columns.filter(([field]) => copies.some((copy) => copy[field] !== undefined))
  return [
    [{ text: '' }, ...shown.map(([field, text]) => ({ text: field === 'died' && isSeenLate ? `${text} by` : text }))],
    ...copies.map((copy) => [
      { text: copy.node === leader ? `${copy.node} (leader)` : copy.node },
      ...shown.map(([field]) =>
        field === 'synced' ? syncedCell(copy, write) : cellOf(shownCell(copy, field, copy.node === leader)),
      ),
    ]),
  ]
}

type ShownCell = Copy['received' | 'files'] | 'inapplicable' | 'no'

/** A dash marks a missing step. A leader confirms to no other node, and commits before any message shows it. */
function shownCell(copy: Copy, field: (typeof columns)[number][0], isLeader: boolean): ShownCell {
  if (isLeader && (field === 'confirmed' || field === 'sawCommit')) return copy[field] && 'inapplicable'
  if (field !== 'died' || copy.died !== 'never') return copy[field]
  return copy.received === 'never' ? 'inapplicable' : 'no'
}

function cellOf(cell: ShownCell = 'unknown'): TrailPart {
  if (typeof cell === 'string')
    return { text: { client: 'client', never: '-', unknown: '?', inapplicable: 'n/a', no: 'no' }[cell] }
  if ('timeUs' in cell) return { text: time(cell.timeUs), messageId: cell.messageId }
  return { text: lastFew(cell.map(({ path, times }) => (times > 1 ? `${path} (${times}×)` : path))) || '-' }
}

/** Rounding must not hide that a sync came too late. */
function syncedCell({ synced, confirmed }: Copy, write: ValueSubject['write']): TrailPart {
  const cell = cellOf(synced)
  if (typeof synced !== 'object') return cell
  const hidden = [
    ...(typeof confirmed === 'object' ? [{ timeUs: confirmed.timeUs, name: 'it confirmed' }] : []),
    ...(write.result === 'ok' ? [{ timeUs: write.timeUs, name: 'the acknowledgement' }] : []),
  ].find(({ timeUs }) => timeUs < synced.timeUs && time(timeUs) === cell.text)
  return hidden ? { text: `${cell.text} (${duration(synced.timeUs - hidden.timeUs)} after ${hidden.name})` } : cell
}

function lastFew(names: readonly string[]): string {
  return (names.length > 5 ? [`${names.length - 4} other files`, ...names.slice(-4)] : names).join(', ')
}

const damages = {
  'power-cut': 'the power cut',
  wipe: 'the wipe',
  corruption: 'a disk fault',
  start: 'its start',
  other: 'another change',
}

function rowText(row: Row): string {
  const removal = 'removesValue' in row ? '; none of its files shows the value now' : ''
  const bytes = (size: number | undefined): string => (size === undefined ? 'absent' : plural(size, 'byte'))
  switch (row.type) {
    case 'sent':
    case 'received':
      return messageText(row)
    case 'call':
      return `${callText(row)}${removal}`
    case 'disk-hit':
      return hitText(row)
    case 'damage':
      return `has ${row.path} changed by ${damages[row.cause]}, from ${bytes(row.sizeBefore)} to ${bytes(row.size)}${removal}`
    case 'start':
      return startText(row)
    case 'event':
      return eventText(row.event)
    case 'response':
      return `responds${clientTime(row)}`
    default:
      return `${row.type === 'log' ? 'logs: ' : ''}${row.text}`
  }
}

/** Of more than four files, names those with the value, and the last two of each kind. */
function startText({ files, unread }: Extract<Row, { type: 'start' }>): string {
  const named = [...Map.groupBy(files, kindOfFile).values()]
    .flatMap((all) => all.filter(({ times }, at) => times || files.length <= 4 || at >= all.length - 2))
    .slice(-6)
    .map(({ path, size, times }) => `${path} (${plural(size, 'byte')}${times ? `, ${hasValue(times)}` : ''})`)
  const others = files.length > named.length ? ` and ${plural(files.length - named.length, 'other file')}` : ''
  return `starts, and reads ${named.join(', ') || 'no stored file'}${others}${unread ? `; not read: ${unread.join(', ')}` : ''}`
}

function messageText({
  answers,
  isFateUnknown,
  peer,
  peerUs,
  remark,
  text,
  timeUs,
  type,
}: MessageRow & Pick<Row, 'timeUs'>): string {
  const isLate = (us: number): boolean => Math.abs(timeUs - us) > promptUs
  const delivery =
    peerUs === undefined
      ? !isFateUnknown && 'never received'
      : isLate(peerUs) && `${type === 'sent' ? 'received' : 'sent'} at ${time(peerUs)}`
  const parts = [
    `${type === 'sent' ? '→' : '←'} ${peer} ${text}`,
    remark && remarkText(remark),
    remark?.type !== 'repeated' && delivery,
    answers && `answers "${answers.text}" of ${time(answers.sentUs)}${answers.isDelayed ? ' or earlier' : ''}`,
  ]
  return parts.filter(Boolean).join('; ')
}

function remarkText(remark: Remark): string {
  switch (remark.type) {
    case 'first-of-term':
      return 'its first as leader of that term'
    case 'of-earlier-process':
      return 'from before the restart of its sender'
    case 'other-entry':
      return `has another entry ${positionText(remark.entry)}`
    case 'has-value':
      return `${hasValue(remark.times)}${remark.entry ? ` in ${remark.entry}` : ''}`
    default:
      return `repeated until ${time(remark.untilUs)}`
  }
}

function hasValue(times: number): string {
  return `has the value${times > 1 ? ` ${times}×` : ''}`
}

function callText({ call, offset, path, size = 0, text }: CallRow): string {
  return {
    create: `creates ${path}`,
    read: `reads ${path}`,
    write: `writes ${plural(size, 'byte')} ${offset === undefined ? 'to' : `at ${count(offset)} of`} ${path}: ${text}`,
    truncate: `truncates ${path} to ${plural(size, 'byte')}`,
    rename: `renames ${path} to ${text}`,
    remove: `removes ${path}`,
    sync: `syncs ${path === '.' ? 'its directory' : path}`,
    error: `gets ${text} on ${path}`,
  }[call]
}

const memberStates: Readonly<Record<MemberState, string>> = {
  member: 'is a member',
  leaving: 'may no longer be a member',
  removed: 'is no longer a member',
  wiped: 'is no member, and has no data',
  joining: 'may be a new member',
  learner: 'is a member without a vote',
}

function eventText(event: NodeEvent): string {
  const signed = (us: number): string => `${duration(Math.abs(us))} ${us < 0 ? 'back' : 'forward'}`
  switch (event.type) {
    case 'node-dead':
      if (event.cause === 'runaway') return `is ${event.how}`
      return event.wanted
        ? `${event.wasDown ? 'is still down' : 'dies'} (${event.how})${event.lostBytes ? `, and loses ${plural(event.lostBytes, 'unsynced byte')}` : ''}`
        : 'crashes'
    case 'clock-set': {
      const rate =
        event.ratePpm === 0
          ? ''
          : `, and running ${Math.abs(event.ratePpm) / 10_000} % ${event.ratePpm < 0 ? 'slow' : 'fast'}`
      return `has its clock set ${signed(event.offsetUs)}${rate}`
    }
    case 'clock-reset':
      return `has its clock corrected by ${signed(event.jumpedUs)}`
    case 'member':
      return `${memberStates[event.state]}${event.why && ` (${event.why})`}`
    case 'leadership-transferred':
      return `has handed the leadership to ${event.to}`
    default:
      return {
        'node-started': 'starts',
        'node-wiped': 'has its disk wiped',
        'node-paused': 'is paused',
        'node-resumed': 'is resumed',
      }[event.type]
  }
}

function positionText({ index, term }: Position): string {
  return `${index}/${term}`
}

/**
 * The innermost frame, which is often a helper, and its first caller in another file: `write http.js:8 … onRead store.js:40`.
 * An arrow joins them if no frame lies between.
 */
function sourceOf({ stack = [], type }: Row): string {
  const caller = callerOf(stack)
  const frames = [stack[0], caller]
    .flatMap((frame) => (frame ? `${frame.name ?? ''} ${frame.file.split('/').at(-1)}:${frame.line}`.trim() : []))
    .join(caller === stack[1] ? ' ← ' : ' … ')
  return frames && (type === 'sent' || type === 'response') ? `sent from ${frames}` : frames
}
