/** Writes what the messages, logs and stacks of the nodes show about a failure. */

import type { QuotedLine } from '../../cluster/interfaces/system.ts'
import type { Range } from '../../cluster/messages/record/flows.ts'
import { count, list, moment, plural, shortened, timestamp } from '../format/figures.ts'
import type { TextLine } from '../format/lines.ts'
import type {
  Clues,
  Handling,
  Loop,
  NewError,
  Oversize,
  Replication,
  Silence,
  Standstill,
  Votes,
} from '../store/clues.ts'
import { headlinePlaces } from './places.ts'

export function standstillSentence(standstill: Standstill): string {
  if (standstill.type === 'loop') return loopSentence(standstill)
  if (standstill.type === 'oversize') return oversizeSentence(standstill)
  return standstill.type === 'silence' ? silenceSentence(standstill) : replicationSentence(standstill)
}

/** `In term 5, n1 had a vote from n2, and n3 had votes from n2 and n4` */
export function votesSentence({ term, leaders }: Votes): string {
  const parts = leaders.map(({ node, voters, isLate }) => {
    const votes = `${voters.length > 1 ? 'votes' : 'a vote'}${isLate ? ' of an earlier term' : ''}`
    return `${node} had ${isLate ? 'only ' : ''}${voters.length === 0 ? 'no recorded vote' : `${votes} from ${list.format(voters)}`}`
  })
  return `In term ${term}, ${parts.join(', and ')}`
}

export function handlingSentence(handling: Handling): string {
  const start = `${handling.node} crashed while it was handling`
  if ('request' in handling) return `${start} the request ${handling.request} of a client`
  const { from, texts } = handling
  return texts.length === 1
    ? `${start} “${texts[0]}” from ${from}`
    : `${start} one of ${texts.length} messages that it had read together from ${from}`
}

/** A line below the cause. The page links a quoted message to the diagram. */
export interface ClueLine extends TextLine {
  readonly messageId?: number | undefined
}

/** The rows of a trail have the messages. Without one, they are listed here. */
export function clueLines(clues: Partial<Clues> = {}): ClueLine[] {
  const { errors = [], quoted = [], trail } = clues
  return [
    ...headlinePlaces(clues).map(({ text }) => ({ text })),
    ...(trail ? [] : quoted).map((line) => ({ text: quotedText(line), messageId: line.messageId })),
    ...errors.map((error) => ({ text: errorText(error) })),
  ]
}

/** A line of a log, with the frame of the stack below it. */
export function entryText({ frame, text }: Pick<QuotedLine, 'frame' | 'text'>): string {
  return frame === undefined ? text : `${text}, at ${frame}`
}

function errorText(error: NewError): string {
  const { count: times, node, others = [], timeUs, to, type } = error
  const event = {
    log: `${node} logged`,
    'last-log': `${node} logged its last line`,
    response: to === undefined ? `A client of ${node} got an error` : `${node} responded to ${to}`,
  }[type]
  const more = [
    times > 1 ? `at least ${count(times)} times` : [],
    others.length > 0 ? `also ${list.format(others)}` : [],
  ].flat()
  return `${event} at ${moment(timeUs)}${more.length > 0 ? ` (${more.join('; ')})` : ''}: ${entryText(error)}`
}

function quotedText({ timeUs, node, to, text }: QuotedLine): string {
  return `${timestamp(timeUs)} ${node} → ${to} ${shortened(text, 240)}`
}

const requestNames: Readonly<Record<string, string>> = { vote: 'vote request', 'pre-vote': 'pre-vote request' }

/** `Between 12.000 s and 42.000 s, n1 sent n3 141 snapshots up to entry 107, and n3 kept refusing them`. The loop may be older. */
function loopSentence(loop: Loop): string {
  const { senders, receivers, name, isRaft, index } = loop
  const isMutual = senders.length > 1 && String(senders) === String(receivers)
  const what = plural(loop.count, isRaft ? (requestNames[name] ?? name) : `\`${name}\` message`)
  const position = index ? ` ${name === 'snapshot' ? 'up to' : 'after'} ${entriesText(index)}` : ''
  const sent = `${list.format(senders)} sent ${isMutual ? 'each other' : list.format(receivers)} ${what}${position}`
  return `Between ${moment(loop.fromUs)} and ${moment(loop.toUs)}, ${sent}, ${resultText(loop, isMutual)}`
}

function resultText(loop: Loop, isMutual: boolean): string {
  const { answer, name, isRaft, oldLeader, passive, receivers, terms, winners } = loop
  if (terms)
    return `and no leader lasted: the term rose from ${count(terms[0])} to ${count(terms[1])} in the second half`
  const isOfVotes = isRaft && name in requestNames
  if (winners) return `and ${list.format(winners)} won elections, but then sent no recognized append`
  if (isOfVotes && answer === 'yes')
    return `which were granted, but no ${name === 'vote' ? 'recognized append' : 'election'} followed`
  const and = `and ${isMutual ? '' : `${list.format(receivers)} `}kept`
  const result = {
    yes: `${and} accepting them`,
    no: `${and} refusing them`,
    error: `${and} responding with errors`,
    other: `${and} responding`,
    none: 'which got no reply',
    lost: 'which did not arrive',
  }[answer]
  if (oldLeader !== undefined) return `${result}, while ${oldLeader} still got through as leader`
  return passive ? `${result}, while ${list.format(passive)} asked for no votes` : result
}

/** `Between 12.000 s and 42.000 s, n1 sent n3 141 appends of 104,211 bytes, and n3 refused them with the status 413` */
function oversizeSentence(oversize: Oversize): string {
  const { bytes, isCutShort, kind, path, receivers, senders, status } = oversize
  const what = plural(oversize.count, kind ? (requestNames[kind] ?? kind) : path ? `\`${path}\` request` : 'request')
  const size = isCutShort ? `at least ${count(bytes[0])}` : [...new Set(bytes)].map((each) => count(each)).join(' to ')
  const to = list.format(receivers)
  const result = status
    ? `${to} refused them with the ${status.protocol === 'grpc' ? 'gRPC ' : ''}status ${status.code}${statusNames[status.code] ?? ''}`
    : 'each time the connection was closed without a response'
  return `Between ${moment(oversize.fromUs)} and ${moment(oversize.toUs)}, ${list.format(senders)} sent ${to} ${what} of ${size} bytes, and ${result}`
}

const statusNames: Readonly<Record<number, string>> = { 8: ' (RESOURCE_EXHAUSTED)', 413: ' (Content Too Large)' }

function entriesText([least, most]: Range): string {
  return least === most ? `entry ${count(least)}` : `entries ${count(least)} to ${count(most)}`
}

function silenceSentence(silence: Silence): string {
  const { senders, receivers, fromUs, missing, heartbeats, areRefused, last, behind } = silence
  const [from, to] = [list.format(senders), list.format(receivers)]
  const time = moment(fromUs)
  if (missing === 'elections') return `After ${time}, none of ${from} asked for votes or acted as leader`
  if (missing === 'new entries')
    return `${to} had accepted all entries of the leader ${from}, which sent no new one after ${time}`
  if (missing !== 'entries')
    return `After ${time}, ${to} got no \`${missing.name}\` message, which had been frequent before`
  const after = last
    ? `${last.name === 'append' ? 'an' : 'a'} ${last.name} at ${time}${lastAnswers[last.answer]}`
    : time
  const beats = `at least ${plural(heartbeats, 'heartbeat')}${areRefused ? `, which ${to} refused,` : ''} but no entry or snapshot`
  const acknowledged = behind?.[0] ? `only entry ${count(behind[0])}` : 'none'
  const lack = behind && !areRefused ? `, although ${to} had acknowledged ${acknowledged} of ${count(behind[1])}` : ''
  return `After ${after}, the leader ${from} sent ${to} ${heartbeats === 0 ? 'nothing' : beats}${lack}`
}

const lastAnswers: Readonly<Record<Loop['answer'], string>> = {
  yes: '',
  other: '',
  no: ' that was refused',
  error: ' that failed',
  none: ' that got no reply',
  lost: ' that did not arrive',
}

function replicationSentence({ senders, receivers, fromUs, accepted, commit, isStuck }: Replication): string {
  const start = `${list.format(receivers)} accepted the entries of ${list.format(senders)} up to ${count(accepted)}`
  return isStuck
    ? `${start}, but the commit index that ${list.format(senders)} sent stayed at ${count(commit)} from ${moment(fromUs)} on`
    : `${start}, and ${receivers.length > 1 ? 'were' : 'was'} told the commit index ${count(commit)}`
}
