/** The view of a stall: the exchange that the nodes repeat, and the last different messages and writes before it. */
import type { Instant, TapedMessage } from '../../../cluster/interfaces/tape.ts'
import { kindOfFile } from '../../store/trail.ts'
import type { Stall } from '../records/stalls.ts'
import { changeRow, changesOf, lastStartOf, startRow } from './evidence/files.ts'
import {
  after,
  compare,
  isKind,
  isReceipt,
  isReply,
  isWithin,
  lastOfEach,
  type Messages,
  type RunData,
  sortOf,
} from './evidence/messages.ts'
import { quoteBodies } from './evidence/quote.ts'
import { type Draft, leaderRow, sentRow } from './evidence/rows.ts'

type Repetition = readonly [TapedMessage, ...TapedMessage[]]

/** A message is repeated if it occurs this often in the second half of the stall. */
const repeatedTimes = 3

export function stallView(stall: Stall, data: RunData): Draft {
  const { lagging, nodes, toUs } = stall
  const { messages } = data
  const end = after(toUs)
  const between = messages
    .sent({ to: end })
    .filter(
      ({ from, to }) =>
        nodes.includes(from) &&
        nodes.includes(to) &&
        (lagging.length === 0 || lagging.includes(from) || lagging.includes(to)),
    )
  // A request that a node passes on for a client belongs to the stall only if it gets no reply or an error.
  const usesRaft = between.some(({ raft }) => raft)
  const own = between.filter((each) => !usesRaft || (!isReceipt(each) && (each.raft || !hasSucceeded(each, messages))))
  const all = repetitionsOf(own, stall)
  const working = all.filter(([first]) => isWork(first, messages))
  const main = (working.find(([first]) => !isReply(first)) ?? working[0] ?? all.find(([first]) => !isReply(first)))?.[0]
  const isOnLink = ({ from, to }: TapedMessage): boolean =>
    main === undefined || [from, to].every((node) => node === main.from || node === main.to)
  const shown = [...new Set([...working, ...all])].sort((a, b) => Number(isOnLink(b[0])) - Number(isOnLink(a[0])))
  const repeated = new Set(all.flat())
  const reign = messages.firstsOfLeaders(end).at(-1)
  const isSettled = (each: TapedMessage): boolean =>
    isKind(each, 'vote', 'vote-reply', 'pre-vote', 'pre-vote-reply') && (each.term ?? Infinity) <= (reign?.term ?? 0)
  const earlier = own.filter((each) => isOnLink(each) && !repeated.has(each) && !each.isHeartbeat && !isSettled(each))
  const onsets = working.flatMap(([first]) => (isOnLink(first) ? first.sent : [])).sort(compare)
  const onset = onsets.at(-1) ?? earlier.at(-1)?.sent ?? end
  const lasts = lastOfEach(earlier, sortOf).reverse()
  const involved = lagging.length > 0 ? lagging : main ? [main.to, main.from] : nodes
  const rows = [
    ...shown.slice(0, 4).map((each) => repetitionRow(each, data)),
    ...(main && isKind(main, 'vote', 'pre-vote') ? lastElection(own, data) : []),
    ...lasts.slice(0, 4).map((each) => sentRow(data, each)),
    leaderRow(data, reign),
    ...involved.slice(0, 2).flatMap((node) => stateRows(node, { onset, end }, data)),
    ...shown.slice(4, 6).map((each) => repetitionRow(each, data)),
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

/** The requests of the candidate with the highest term that got a reply, and those replies. Their terms can be compared. */
function lastElection(own: readonly TapedMessage[], data: RunData): Draft['rows'] {
  const ballots = own.filter(({ raft }) => raft?.kind.includes('vote')).slice(-100)
  const exchanges = ballots.filter(isReply).flatMap((reply) => {
    const request =
      data.messages.requestOf(reply) ??
      ballots.findLast(
        (each) =>
          !isReply(each) &&
          each.from === reply.to &&
          each.to === reply.from &&
          isWithin(each.received, { to: reply.sent }),
      )
    return request ? { request, reply } : []
  })
  const last = exchanges.toSorted((a, b) => (a.request.term ?? 0) - (b.request.term ?? 0)).at(-1)?.request
  const ofLast = exchanges.filter(({ request }) => request.from === last?.from && request.term === last.term)
  return lastOfEach(ofLast, ({ reply }) => reply.from)
    .slice(0, 3)
    .flatMap(({ request, reply }) => [sentRow(data, request), sentRow(data, reply)])
}

function hasSucceeded(message: TapedMessage, messages: Messages): boolean {
  const reply = isReply(message) ? message : messages.replyTo(message)
  return reply !== undefined && (reply.status ?? 0) < 400 && messages.requestOf(reply)?.raft === undefined
}

/** Whether a message of Raft is more than an accepted heartbeat. */
function isWork(message: TapedMessage, messages: Messages): boolean {
  return message.raft !== undefined && (!message.isHeartbeat || messages.replyTo(message)?.raft?.isYes === false)
}

export function repetitionRow(repetition: Repetition, data: RunData): Draft['rows'][number] {
  const [first] = repetition
  const untilUs = (repetition.at(-1) ?? first).sent.timeUs
  return sentRow(
    data,
    { ...first, requestId: undefined },
    { text: quoteBodies(repetition), remark: { type: 'repeated', untilUs } },
  )
}

/** Where the state of a node comes from: its last restart, its last disk error, and its last write to each kind of file. */
function stateRows(node: string, { onset, end }: { onset: Instant; end: Instant }, data: RunData): Draft['rows'] {
  const start = lastStartOf(data, node, end)
  const changes = changesOf(data, node, onset).filter(
    ({ type, at }) => at.timeUs > 0 && (type === 'write' || type === 'error' || type === 'damage'),
  )
  const lasts = lastOfEach(changes, (each) => `${each.type} ${kindOfFile(each)}`).slice(-3)
  return [start && start.at.timeUs > 0 ? startRow(start) : undefined, ...lasts.reverse().map((each) => changeRow(each))]
}
