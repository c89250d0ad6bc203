/** The view of a stall: the exchange that the nodes repeat, and the last different messages and writes before it. */
import type { Instant, TapedMessage } from '../../../cluster/interfaces/tape.ts'
import type { Stall } from '../records/stalls.ts'
import { changeRow, changesOf, lastStartOf, startRow } from './evidence/files.ts'
import { after, compare, isKind, isReply, lastOfEach, type Messages, sortOf } from './evidence/messages.ts'
import { quoteBodies } from './evidence/quote.ts'
import { type Draft, type Evidence, eventRows, isDeath, leaderRow, sentRow } from './evidence/rows.ts'

type Repetition = readonly [TapedMessage, ...TapedMessage[]]

/** A message is repeated if it occurs this often in the second half of the stall. */
const repeatedTimes = 3

export function stallView(stall: Stall, evidence: Evidence): Draft {
  const { lagging, nodes, toUs } = stall
  const { messages } = evidence
  const end = after(toUs)
  const own = messages
    .sent({ to: end })
    .filter(
      ({ from, to }) =>
        nodes.includes(from) &&
        nodes.includes(to) &&
        (lagging.length === 0 || lagging.includes(from) || lagging.includes(to)),
    )
  const all = repetitionsOf(own, stall)
  const working = all.filter(([first]) => isWork(first, messages))
  const main = (working.find(([first]) => !isReply(first)) ?? working[0] ?? all.find(([first]) => !isReply(first)))?.[0]
  const isOnLink = ({ from, to }: TapedMessage): boolean =>
    main === undefined || [from, to].every((node) => node === main.from || node === main.to)
  const shown = [...new Set([...working, ...all])].sort((a, b) => Number(isOnLink(b[0])) - Number(isOnLink(a[0])))
  const repeated = new Set(all.flat())
  const earlier = own.filter((each) => isOnLink(each) && !repeated.has(each) && !each.isHeartbeat)
  const onset = (working.length > 0 ? main : earlier.at(-1))?.sent ?? end
  const lasts = lastOfEach(earlier, sortOf).reverse()
  const involved = lagging.length > 0 ? lagging : main ? [main.to, main.from] : nodes
  const rows = [
    ...shown.slice(0, 4).map((each) => repetitionRow(each, evidence)),
    ...lasts.slice(0, 4).map((each) => sentRow(evidence, each)),
    leaderRow(evidence, messages.firstsOfLeaders(end).at(-1)),
    ...involved.slice(0, 2).flatMap((node) => stateRows(node, { onset, end }, evidence)),
    ...shown.slice(4, 6).map((each) => repetitionRow(each, evidence)),
  ]
  return { subject: { type: 'stall', toUs }, rows }
}

/** Each begins after the last different message of its kind on its link. The most frequent comes first. */
function repetitionsOf(own: readonly TapedMessage[], { fromUs, toUs }: Stall): Repetition[] {
  const shapeOf = (each: TapedMessage): string =>
    [sortOf(each), isKind(each, 'snapshot') || each.raft?.index, each.raft?.entries !== undefined].join()
  const kindOf = ({ from, to, type }: TapedMessage): string => [from, to, type].join()
  const late = Map.groupBy(
    own.filter(({ sent }) => sent.timeUs >= (fromUs + toUs) / 2),
    shapeOf,
  )
  const different = new Map(own.filter((each) => !late.has(shapeOf(each))).map((each) => [kindOf(each), each.sent]))
  const since = own.filter((each) => compare(different.get(kindOf(each)) ?? each.sent, each.sent) <= 0)
  return [...Map.groupBy(since, shapeOf)]
    .flatMap(([shape, [first, ...others]]): Repetition[] =>
      first && (late.get(shape)?.length ?? 0) >= repeatedTimes ? [[first, ...others]] : [],
    )
    .sort((a, b) => b.length - a.length)
}

/** Whether a message of Raft is more than an accepted heartbeat. */
function isWork(message: TapedMessage, messages: Messages): boolean {
  return message.raft !== undefined && (!message.isHeartbeat || messages.replyTo(message)?.raft?.isYes === false)
}

function repetitionRow(repetition: Repetition, evidence: Evidence): Draft['rows'][number] {
  const [first] = repetition
  const untilUs = (repetition.at(-1) ?? first).sent.timeUs
  return sentRow(
    evidence,
    { ...first, requestId: undefined },
    { text: quoteBodies(repetition), remark: { type: 'repeated', untilUs } },
  )
}

/** Where the state of a node comes from: its last restart, its last disk error, and its last write to each kind of file. */
function stateRows(node: string, { onset, end }: { onset: Instant; end: Instant }, evidence: Evidence): Draft['rows'] {
  const events = eventRows(evidence, node, { to: end })
  const death = events.find(isDeath)
  const start = death && lastStartOf(evidence, node, end)
  const changes = changesOf(evidence, node, onset).filter(
    ({ type }) => type === 'write' || type === 'error' || type === 'damage',
  )
  const lasts = lastOfEach(changes, ({ type, path }) => `${type} ${path.replace(/\d+/g, '')}`).slice(-3)
  return [start && startRow(start), death, events[0], ...lasts.reverse().map((each) => changeRow(each))]
}
