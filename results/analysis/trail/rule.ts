/** The view of a broken rule: the messages that prove it, the inputs of its node, and a restart between those messages. */
import type { BrokenInvariant } from '../../../cluster/interfaces/system.ts'
import type { Instant } from '../../../cluster/interfaces/tape.ts'
import { changeRow, changesOf, changesOfFile, lastStartOf, startRow } from './evidence/files.ts'
import { after, compare, isGrant, isKind, isReply, isWithin, lastOfEach } from './evidence/messages.ts'
import { type Draft, type Evidence, eventRows, isDeath, leaderRow, receivedRow, sentRow } from './evidence/rows.ts'

export function ruleView({ node, lines = [], term, timeUs }: BrokenInvariant, evidence: Evidence): Draft {
  const { messages } = evidence
  const quoted = lines
    .flatMap(({ messageId }) => messages.withId(messageId) ?? [])
    .sort((a, b) => compare(b.sent, a.sent))
  const last = quoted.find(({ from }) => from === node)
  const to = quoted[0] && quoted[0].sent.timeUs >= timeUs ? quoted[0].sent : after(timeUs)
  const inputs = messages.inputsOf(node, { to })
  const leaders = messages.firstsOfLeaders(to).filter((each) => each.term === term)
  const own = leaders.find(({ from }) => from === node)
  // The votes matter if the rule broke with the election, or if the term had two leaders.
  const elected = leaders.length > 1 ? leaders : leaders.filter((each) => each === own && each.sent.timeUs >= timeUs)
  const votes = elected.flatMap(({ from, sent }) => {
    const candidacy = messages.sentBy(from, { to: sent }).find((each) => isKind(each, 'vote') && each.term === term)
    return messages.inputsOf(from, { from: candidacy?.sent ?? sent, to: sent }).filter(isGrant)
  })
  const outdated = inputs.filter(
    (each) =>
      own && isReply(each) && each.raft?.isYes && (each.term ?? term) < term && compare(own.sent, each.received) < 0,
  )
  const from = quoted.at(-1)?.sent ?? to
  const rows = [
    ...quoted
      .slice(0, 4)
      .map((each) => (each.to === node && isWithin(each.received, { to }) ? receivedRow : sentRow)(evidence, each)),
    ...votes.map((each) => receivedRow(evidence, each)),
    ...restartRows(node, { from, to }, evidence),
    ...[
      ...lastOfEach(inputs, (each) => each.from).reverse(),
      last && messages.requestOf(last),
      ...lastOfEach(outdated, (each) => each.from),
    ].map((each) => receivedRow(evidence, each)),
    receivedRow(
      evidence,
      inputs.findLast((each) => isKind(each, 'snapshot') && compare(from, each.received) < 0),
    ),
    ...leaders.map((each) => leaderRow(evidence, each)),
  ]
  return { subject: { type: 'rule', node }, rows }
}

/** What the node found on its disk, if it restarted between the first and the last message of the proof. */
function restartRows(node: string, window: { from: Instant; to: Instant }, evidence: Evidence): Draft['rows'] {
  const events = eventRows(evidence, node, window)
  const death = events.findLast(isDeath)
  const start = lastStartOf(evidence, node, window.to)
  if (death === undefined || start === undefined) return [death, ...events.slice(0, 2)]
  const changes = changesOf(evidence, node, start.at)
  const harms = changes.filter(
    ({ type, at }) => (type === 'damage' || type === 'error') && at.timeUs >= window.from.timeUs,
  )
  const lasts = start.read.flatMap(
    (file) => changesOfFile(changes, file).findLast(({ type }) => type === 'write' || type === 'truncate') ?? [],
  )
  const latest = [...harms.slice(0, 2), ...changes.slice(-2), ...lasts.sort((a, b) => compare(b.at, a.at)).slice(0, 3)]
  return [death, startRow(start), ...latest.map((each) => changeRow(each))]
}
