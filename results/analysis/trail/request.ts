/** The view of an open request: what its node had heard and said when it responded, and whether a newer leader existed. */
import type { RequestSubject } from '../../store/trail.ts'
import { before, isGrant, isKind, lastOfEach, sortOf } from './evidence/messages.ts'
import { type Draft, type Evidence, eventRows, leaderRow, type Placed, receivedRow, sentRow } from './evidence/rows.ts'
import type { Service } from './evidence/service.ts'

export function requestView(service: Service, evidence: Evidence): Draft {
  const { f, node, from, to, relay, isOfClient } = service
  const { messages, nodes } = evidence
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
    from: before(
      evidence.starting.findLast((each) => each.node === node && each.timeUs <= to.timeUs)?.timeUs ?? -Infinity,
    ),
    to,
  }
  const heard = (
    inputs.length > 0 ? lastOfEach(inputs, sortOf) : lastOfEach(messages.inputsOf(node, process), (each) => each.from)
  ).reverse()
  // A pre-vote has a term that its sender has not reached.
  const said = messages
    .sentBy(node, { to })
    .findLast((each) => each.term !== undefined && !isKind(each, 'pre-vote', 'pre-vote-reply'))
  const leaders = messages.firstsOfLeaders(to)
  const newer = leaders.find(({ term = 0 }) => term > (said?.term ?? Infinity))
  const votes = newer
    ? messages.inputsOf(newer.from, { to: newer.sent }).filter((each) => isGrant(each) && each.term === newer.term)
    : []
  const clock = evidence.clocks.findLast(
    (each) => each.node === node && each.fromUs <= to.timeUs && to.timeUs < each.toUs,
  )
  const rows = [
    relay ? sentRow(evidence, relay.reply) : responseRow(service),
    ...heard.slice(0, 2).map((each) => receivedRow(evidence, each)),
    leaderRow(evidence, newer),
    sentRow(evidence, said && { ...said, stack: undefined }),
    ...eventRows(evidence, node, { from: inputs.length > 0 ? from : (heard[0]?.received ?? process.from), to }).slice(
      0,
      2,
    ),
    ...(clock ? eventRows(evidence, node, { from: before(clock.timeUs), to: before(clock.timeUs) }) : []),
    sentRow(
      evidence,
      sent.findLast(({ raft }) => !raft),
    ),
    ...heard.slice(2, 4).map((each) => receivedRow(evidence, each)),
    ...votes.map((each) => sentRow(evidence, each)),
    leaderRow(
      evidence,
      leaders.find(({ term }) => newer === undefined && term === said?.term),
    ),
  ]
  return { subject, rows }
}

function responseRow({ isOfClient, node, stack, to }: Service): Placed | undefined {
  return isOfClient
    ? undefined
    : { at: to, row: { type: 'response', timeUs: to.timeUs, node, ...(stack && { stack }) } }
}
