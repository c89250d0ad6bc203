/** The view of an open request: what its node had heard and said when it responded, and whether a newer leader existed. */
import type { Instant, TapedMessage } from '../../../cluster/interfaces/tape.ts'
import type { RequestSubject } from '../../store/trail.ts'
import { mentions } from './evidence/finder.ts'
import {
  before,
  compare,
  isGrant,
  isKind,
  isReceived,
  isReply,
  isWithin,
  lastOfEach,
  type RunData,
  sortOf,
} from './evidence/messages.ts'
import { type Draft, leaderRow, type Placed, receivedRow, sentRow } from './evidence/rows.ts'
import type { Service } from './evidence/service.ts'

export function requestView(service: Service, data: RunData): Draft {
  const { f, node, from, to, relay, isOfClient } = service
  const { messages, nodes } = data
  const inputs = messages.inputsOf(node, service).filter((each) => each !== relay?.request)
  const sent = messages.sentBy(node, service).filter((each) => each !== relay?.reply)
  const isCounted = nodes.length > 1 && messages.tape.isComplete(-Infinity, to.timeUs)
  const subject: RequestSubject = {
    type: 'request',
    f,
    node,
    ...(relay && { forwarder: relay.request.from }),
    fromUs: from.timeUs,
    toUs: to.timeUs,
    ...(isOfClient && { isOfClient }),
    ...(isCounted && { traffic: { sent: sent.length, received: inputs.length } }),
  }
  const process = {
    from: before(data.starting.findLast((each) => each.node === node && each.timeUs <= to.timeUs)?.timeUs ?? -Infinity),
    to,
  }
  // Beside Raft, a node also passes on the requests of other clients. Its last input counts in any case.
  const usesRaft = messages.tape.messages.some(({ raft }) => raft)
  const isOwn = (each: TapedMessage): boolean =>
    !usesRaft || each.raft !== undefined || !isAboutOtherKey(messages.requestOf(each) ?? each, service, data)
  const meanwhile = lastOfEach(inputs, sortOf).filter((each) => each === inputs.at(-1) || isOwn(each))
  const earlier = messages.inputsOf(node, process).filter(({ raft }) => raft || !usesRaft)
  const heard = (meanwhile.length > 0 ? meanwhile : lastOfEach(earlier, (each) => each.from)).reverse()
  // A pre-vote has a term that its sender has not reached.
  const said = messages
    .sentBy(node, { to })
    .findLast((each) => each.term !== undefined && !isKind(each, 'pre-vote', 'pre-vote-reply'))
  const leaders = messages.firstsOfLeaders(to)
  const newer = leaders.find(({ term = 0 }) => term > (said?.term ?? Infinity))
  const votes = newer
    ? messages.inputsOf(newer.from, { to: newer.sent }).filter((each) => isGrant(each) && each.term === newer.term)
    : []
  const rows = [
    relay ? sentRow(data, relay.reply) : responseRow(service),
    ...lateRequestRows(node, { ...process, term: said?.term }, data),
    ...heard.slice(0, 2).map((each) => receivedRow(data, each)),
    leaderRow(data, newer),
    ...otherRepliesOf(inputs.at(-1), service, data).map((each) => receivedRow(data, each)),
    sentRow(data, said && { ...said, stack: undefined }),
    sentRow(
      data,
      sent.slice(-20).findLast((each) => !each.raft && !(usesRaft && isReply(each)) && isOwn(each)),
    ),
    ...heard.slice(2, 4).map((each) => receivedRow(data, each)),
    ...votes.map((each) => sentRow(data, each)),
    leaderRow(
      data,
      leaders.find(({ term }) => newer === undefined && term === said?.term),
    ),
  ]
  return { subject, rows }
}

/**
 * The last request of an earlier process of the node whose reply has reached this process in its current term, and that
 * reply. Without ids, the reply is the next one that the peer has sent to the node.
 */
function lateRequestRows(
  node: string,
  process: { readonly from: Instant; readonly to: Instant; readonly term: number | undefined },
  data: RunData,
): (Placed | undefined)[] {
  const { messages } = data
  const replies = messages.inputsOf(node, process).filter(isReply)
  const exchanges = messages
    .sentBy(node, { to: process.from })
    .filter(isReceived)
    .filter((each) => each.raft && !isReply(each) && isWithin(each.received, process))
    .flatMap((request) => {
      const reply = replies.find(({ from, raft, requestId, sent }) =>
        requestId === undefined
          ? from === request.to && raft?.kind.endsWith('-reply') && compare(sent, request.received) > 0
          : requestId === request.id,
      )
      return reply?.term !== undefined && reply.term === process.term ? { request, reply } : []
    })
  const { request, reply } = exchanges.at(-1) ?? {}
  return [receivedRow(data, request, { remark: { type: 'of-earlier-process' } }), receivedRow(data, reply)]
}

function isAboutOtherKey(
  { path = '', json = '', sent }: TapedMessage,
  { key }: Service,
  { operations }: RunData,
): boolean {
  return operations.some(
    ({ invocation, completion }) =>
      invocation.timeUs <= sent.timeUs &&
      sent.timeUs <= (completion?.timeUs ?? Infinity) &&
      invocation.key !== key &&
      mentions(`${path} ${json}`, invocation.key ?? ''),
  )
}

/** If a reply answers a message from before the client's request, the oldest reply of each other peer that was still due. */
function otherRepliesOf(
  reply: TapedMessage | undefined,
  { node, from }: Service,
  { messages }: RunData,
): TapedMessage[] {
  const request = reply && messages.requestOf(reply)
  if (request === undefined || request.sent.timeUs >= from.timeUs) return []
  const first = lastOfEach(
    messages
      .sentBy(node, { to: from })
      .filter(
        (each) =>
          each.type === request.type &&
          each.to !== request.to &&
          (messages.replyTo(each)?.received?.timeUs ?? -Infinity) > from.timeUs,
      )
      .reverse(),
    ({ to }) => to,
  )
  return first.flatMap((each) => messages.replyTo(each) ?? [])
}

function responseRow({ isOfClient, node, returnUs, stack, to }: Service): Placed | undefined {
  return isOfClient
    ? undefined
    : { at: to, row: { type: 'response', timeUs: to.timeUs, node, returnUs, ...(stack && { stack }) } }
}
