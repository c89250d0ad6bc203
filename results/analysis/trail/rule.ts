/** The view of a broken rule: the messages that prove it, the inputs of its node, and a restart between those messages. */
import type { BrokenInvariant } from '../../../cluster/interfaces/system.ts'
import type { Instant, TapedMessage } from '../../../cluster/interfaces/tape.ts'
import { kindOfFile } from '../../store/trail.ts'
import { changeRow, changesOf, changesOfFile, lastStartOf, startRow } from './evidence/files.ts'
import {
  after,
  compare,
  isGrant,
  isKind,
  isReceipt,
  isReply,
  isWithin,
  lastOfEach,
  type RunData,
} from './evidence/messages.ts'
import { type Draft, lastInputRow, leaderRow, receivedRow, sentRow } from './evidence/rows.ts'

export function ruleView({ node, lines = [], name, rule, term, timeUs }: BrokenInvariant, data: RunData): Draft {
  const { messages } = data
  const quoted = lines
    .flatMap(({ messageId }) => messages.withId(messageId) ?? [])
    .sort((a, b) => compare(b.sent, a.sent))
  const last = quoted.find(({ from }) => from === node)
  const proven = quoted[0] && quoted[0].sent.timeUs >= timeUs ? quoted[0].sent : after(timeUs)
  // A request for votes may show the log that lacks a committed entry. The election follows it.
  const reign =
    rule === 'committed-entry-replaced' &&
    messages.firstsOfLeaders(after(Infinity)).find((each) => each.from === node && each.term === term)
  const to = reign && compare(proven, reign.sent) < 0 ? reign.sent : proven
  const inputs = messages.inputsOf(node, { to }).filter((each) => !isReceipt(each))
  const leaders = messages.firstsOfLeaders(to).filter((each) => each.term === term)
  const own = leaders.find(({ from }) => from === node)
  // The votes matter if the rule broke with the election, or if the term had two leaders.
  const elected =
    leaders.length > 1 ? leaders : leaders.filter((each) => each === own && (reign || each.sent.timeUs >= timeUs))
  const votes = elected.flatMap(({ from, sent }) => {
    const candidacy = messages.sentBy(from, { to: sent }).find((each) => isKind(each, 'vote') && each.term === term)
    return messages.inputsOf(from, { from: candidacy?.sent ?? sent, to: sent }).filter(isGrant)
  })
  const outdated = inputs.filter(
    (each) =>
      own && isReply(each) && each.raft?.isYes && (each.term ?? term) < term && compare(own.sent, each.received) < 0,
  )
  // The quoted messages only show that the node lacks an entry. An earlier message shows which entries it had.
  const known = name === 'log-matching' ? lastSignOfLog(node, quoted.at(-1)?.sent ?? to, data) : undefined
  // A node may have made up an entry at any time since then, also while it loaded its log.
  const isInvented = rule === 'invented-entry'
  const from = ((isInvented && known) || quoted.at(-1))?.sent ?? to
  const start = isInvented ? lastStartOf(data, node, to) : undefined
  const rows = [
    ...quoted
      .slice(0, 4)
      .map((each) => (each.to === node && isWithin(each.received, { to }) ? receivedRow : sentRow)(data, each)),
    ...votes.map((each) => (reign ? sentRow : receivedRow)(data, each)),
    sentRow(data, known),
    ...restartRows(node, { from, to }, data),
    ...logRows(
      quoted.findLast((each) => each.from === node),
      to,
      data,
    ),
    ...[
      ...lastOfEach(inputs, (each) => each.from).reverse(),
      last && messages.requestOf(last),
      ...lastOfEach(outdated, (each) => each.from),
    ].map((each) => receivedRow(data, each)),
    receivedRow(
      data,
      inputs.findLast((each) => isKind(each, 'snapshot') && compare(from, each.received) < 0),
    ),
    ...leaders.map((each) => leaderRow(data, each)),
    ...changesOf(data, node, to)
      .filter(({ at, type }) => type === 'write' && isWithin(at, { from, to }))
      .slice(-3)
      .map((each) => changeRow(each)),
    start?.read[0] && startRow(start),
  ]
  return { subject: { type: 'rule', node, ...(rule && { rule }) }, rows }
}

/** The last earlier message in which the node sent or accepted entries. */
function lastSignOfLog(node: string, to: Instant, { messages }: RunData): TapedMessage | undefined {
  return messages
    .sentBy(node, { to })
    .findLast(
      (each) =>
        compare(each.sent, to) < 0 &&
        !each.isHeartbeat &&
        isKind(each, 'append', 'append-reply') &&
        each.raft?.isYes !== false,
    )
}

/** The events that may have shortened the node's log during the proof: an append at a lower index, a truncation, and its own election. */
function logRows(first: TapedMessage | undefined, to: Instant, data: RunData): Draft['rows'] {
  if (first === undefined || !isKind(first, 'append', 'append-reply')) return []
  const { messages } = data
  const { from: node, sent: from } = first
  const reach = messages.reachOf(first) ?? 0
  const lower = messages
    .inputsOf(node, { from, to })
    .findLast((each) => isKind(each, 'append') && (each.raft?.index ?? reach) < reach)
  const cuts = changesOf(data, node, to).filter(
    (each) => isWithin(each.at, { from, to }) && (each.type === 'error' || (each.type === 'truncate' && each.size > 0)),
  )
  const cut = cuts[0] && changeRow(cuts[0])
  const reign = messages.firstsOfLeaders(to).findLast((each) => each.from === node && isWithin(each.sent, { from, to }))
  return [receivedRow(data, lower), cut, cut && lastInputRow(data, cut), leaderRow(data, reign)]
}

/** What the node found on its disk, if it restarted between the first and the last message of the proof. */
function restartRows(node: string, window: { from: Instant; to: Instant }, data: RunData): Draft['rows'] {
  const start = lastStartOf(data, node, window.to)
  if (start === undefined || !isWithin(start.at, window)) return []
  const changes = changesOf(data, node, start.at)
  const harms = changes.filter(({ type, at }) => type === 'damage' && at.timeUs >= window.from.timeUs)
  const lasts = start.read.flatMap(
    (file) => changesOfFile(changes, file).findLast(({ type }) => type === 'write' || type === 'truncate') ?? [],
  )
  const ofKinds = lastOfEach(
    lasts.sort((a, b) => compare(a.at, b.at)),
    kindOfFile,
  ).reverse()
  const latest = [...harms.slice(0, 2), ...changes.slice(-2), ...ofKinds.slice(0, 3)]
  return [startRow(start), ...latest.map((each) => changeRow(each))]
}
