/**
 * Finds what the nodes kept exchanging during a stall, or where they fell silent. The second half of the stall decides,
 * because the first still shows the reaction to the last fault. Under a leader, the answer is the first of these:
 *
 * 1. It repeats a snapshot or an append, or a follower keeps refusing or ignoring its requests.
 * 2. It sends no entries to a follower that lacks some.
 * 3. The followers accept all its entries. The commit index then tells whether the stall is before or after the commit.
 *
 * Without a leader, the nodes either keep asking for votes or have stopped. Messages that are not those of Raft are compared
 * with the time before the first fault.
 */

import type { NodeMessage } from '../../../../cluster/interfaces/system.ts'
import type { Range } from '../../../../cluster/messages/record/flows.ts'
import type { Loop, Silence, Standstill } from '../../../store/clues.ts'
import type { Stall } from '../../records/stalls.ts'
import type { Period } from '../../timeline/timeline.ts'
import {
  messagesOf,
  type RecordedFlow,
  type RecordedSecond,
  rangeIn,
  requestsIn,
  secondsIn,
  usualAnswer,
} from './flow-totals.ts'

export interface Shown {
  readonly standstill: Standstill
  /** One request, and its reply if it got one. */
  readonly exchange: readonly NodeMessage[]
}

interface Scene extends Stall {
  readonly flows: readonly RecordedFlow[]
  readonly tail: Period
  readonly healthy: Period
}

/** Fewer requests are no loop. */
export const repeatsAtLeast = 3
const ofLeaders = ['snapshot', 'append', 'heartbeat']
/** A message that is not one of Raft is a loop if it has become this much more frequent. */
const unusualFactor = 5
/** A long run keeps the counts of its first seconds. */
const baselineUs = 20e6

/** The cluster was `calm` before its first fault. */
export function standstillOf(flows: readonly RecordedFlow[], stall: Stall, calm: Period): Shown | undefined {
  const healthy = { fromUs: calm.fromUs, toUs: Math.min(calm.toUs, baselineUs) }
  const scene = { ...stall, flows, healthy, tail: { fromUs: (stall.fromUs + stall.toUs) / 2, toUs: stall.toUs } }
  if (!flows.some(({ isRaft, name }) => isRaft && name === 'append'))
    return electionLoop(scene) ?? unusualLoop(concerned(scene), scene) ?? unusualSilence(scene)
  const leading = active(scene, ofLeaders).filter(({ from }) => stall.nodes.includes(from))
  const [first = 0, last = 0] = rangeIn(inTail(scene, leading), 'term') ?? []
  if (last - first >= repeatsAtLeast) {
    const loop = electionLoop(scene)
    if (loop) return { ...loop, standstill: { ...loop.standstill, terms: [first, last] } }
  }
  const leader = leading.find((flow) => (rangeIn(inTail(scene, [flow]), 'term')?.[1] ?? 0) === last)?.from
  if (leader !== undefined) return underLeader({ ...scene, leader, term: last })
  return electionLoop(scene) ?? noElection(scene)
}

/** The most frequent request in the last seconds of the run, from or to the node that was stopped. It may only have replied. */
export function floodOf(all: readonly RecordedFlow[], node: string, stoppedUs: number): Shown | undefined {
  const tail = { fromUs: stoppedUs - 2e6, toUs: Infinity }
  const flows = all
    .filter(({ from, to }) => from === node || to === node)
    .map((flow) => ({ ...flow, seconds: secondsIn(flow, tail) }))
  const scene = { ...tail, flows, tail, healthy: tail, nodes: [node], lagging: [] }
  const own = flows.toSorted((a, b) => busiestFirst(a, b, scene))
  const most = requestsIn(inTail(scene, own.slice(0, 1)))
  // A leader may alternate between a heartbeat and the request that fails.
  const flow = own.find((each) => each.name !== 'heartbeat' && 3 * requestsIn(inTail(scene, [each])) > most) ?? own[0]
  return flow && most > 0 ? loopOf([flow], scene) : undefined
}

function busiestFirst(a: RecordedFlow, b: RecordedFlow, scene: Scene): number {
  return requestsIn(inTail(scene, [b])) - requestsIn(inTail(scene, [a]))
}

function active({ flows, tail }: Scene, names: readonly string[]): RecordedFlow[] {
  return flows.filter((flow) => flow.isRaft && names.includes(flow.name) && secondsIn(flow, tail).length > 0)
}

function inTail({ tail }: Scene, flows: readonly RecordedFlow[]): RecordedSecond[] {
  return flows.flatMap((flow) => secondsIn(flow, tail))
}

interface Reign extends Scene {
  readonly leader: string
  readonly term: number
}

function underLeader(reign: Reign): Shown | undefined {
  const { lagging, leader, nodes } = reign
  const followers = (lagging.length > 0 ? lagging : nodes).filter((node) => node !== leader)
  const flows = active(reign, ofLeaders).filter(({ from, to }) => from === leader && followers.includes(to))
  const loops = ofLeaders.flatMap((name) => flows.filter((flow) => flow.name === name && isLoop(flow, reign)))
  const end = rangeIn(sentTo(undefined, reign), 'end')?.[1] ?? 0
  const acceptedBy = (node: string): number => rangeIn(sentTo(node, reign), 'accepted')?.[1] ?? 0
  const isSupplied = (node: string): boolean => flows.some(({ to, name }) => to === node && name !== 'heartbeat')
  // If a follower refuses heartbeats and gets nothing else, the leader has not reacted.
  const [loop] = loops.filter((flow) => isSupplied(flow.to) || !isRefusal(usualAnswer(inTail(reign, [flow]))))
  if (loop) return loopOf([loop], reign)
  // Its snapshots may not be understood as such.
  const unread = reign.flows.filter(({ from, to, isRaft }) => !isRaft && from === leader && followers.includes(to))
  const unusual = unusualLoop(unread, reign)
  if (unusual) return unusual
  if (!reign.flows.some(({ seconds }) => rangeIn(seconds, 'accepted'))) return undefined
  const starved =
    loops[0]?.to ??
    followers.find((node) => !isSupplied(node) && (acceptedBy(node) < end || !flows.some(({ to }) => to === node)))
  if (starved !== undefined) return silenceOf([starved], reign, [acceptedBy(starved), end])
  if (followers.length === 0) return undefined
  const replication = replicationOf(followers, reign, Math.min(...followers.map(acceptedBy)))
  const isIdle = lagging.length === 0 && !followers.some(isSupplied) && !replication?.standstill.isStuck
  if (!isIdle) return replication
  const { standstill, exchange } = silenceOf(followers, reign)
  return { standstill: { ...standstill, missing: 'new entries' }, exchange }
}

function isLoop(flow: RecordedFlow, scene: Scene): boolean {
  const seconds = inTail(scene, [flow])
  const answer = usualAnswer(seconds)
  if (requestsIn(secondsIn(flow, scene)) < repeatsAtLeast || requestsIn(seconds) < 2) return false
  if (flow.name === 'snapshot' || isRefusal(answer) || answer === 'lost') return true
  // Some stores never reply to a heartbeat.
  if (answer === 'none') return flow.name === 'append' || flow.seconds.some(({ example }) => example.reply)
  const [first, last] = rangeIn(seconds, 'index') ?? [0, 1]
  return flow.name === 'append' && first === last
}

/** The requests of the leader in its term, to one node or to all. */
function sentTo(node: string | undefined, reign: Reign, names = ofLeaders): RecordedSecond[] {
  const { flows, leader, term, toUs } = reign
  return flows
    .filter(({ from, to, name }) => from === leader && to === (node ?? to) && names.includes(name))
    .flatMap(({ seconds }) =>
      seconds.filter(({ lastUs, ranges }) => lastUs <= toUs && (ranges.term?.[1] ?? 0) === term),
    )
    .sort((a, b) => a.lastUs - b.lastUs)
}

function silenceOf(receivers: readonly string[], reign: Reign, behind?: Range): Shown & { standstill: Silence } {
  const sent = (...names: string[]): RecordedSecond[] =>
    receivers.flatMap((node) => sentTo(node, reign, names)).sort((a, b) => a.lastUs - b.lastUs)
  const [supply, heartbeats] = [sent('append', 'snapshot').at(-1), sent('heartbeat')]
  const beating = heartbeats.filter(({ firstUs }) => firstUs >= reign.tail.fromUs)
  const second = beating.length > 0 ? supply : sent(...ofLeaders).at(-1)
  // The requests that follow a refusal in a pipeline often get no reply.
  const exchange = second && (isRefusal(second.example.answer) && !second.last.reply ? second.example : second.last)
  const messages = messagesOf(exchange)
  const fromUs = second?.lastUs ?? heartbeats[0]?.firstUs ?? reign.fromUs
  const areRefused = beating.length > 0 && isRefusal(usualAnswer(beating))
  const name = messages[0]?.raft?.kind === 'snapshot' ? 'snapshot' : second === supply ? 'append' : 'heartbeat'
  const standstill: Silence = {
    type: 'silence',
    senders: [reign.leader],
    receivers,
    fromUs,
    missing: 'entries',
    heartbeats: beating.length > 0 ? requestsIn(heartbeats.filter(({ firstUs }) => firstUs >= fromUs)) : 0,
    ...(areRefused && { areRefused }),
    ...(exchange && {
      last: { name, answer: exchange.answer ?? (messages[0]?.receivedUs === undefined ? 'lost' : 'none') },
    }),
    ...(behind && behind[0] < behind[1] && { behind }),
  }
  return {
    standstill,
    exchange: [
      ...messages,
      ...(areRefused ? messagesOf(heartbeats.find(({ firstUs }) => firstUs >= fromUs)?.example) : []),
    ],
  }
}

function isRefusal(answer: Loop['answer'] | undefined): boolean {
  return answer === 'no' || answer === 'error'
}

function replicationOf(receivers: readonly string[], reign: Reign, accepted: number) {
  const sent = receivers.flatMap((node) => sentTo(node, reign)).sort((a, b) => a.firstUs - b.firstUs)
  const commit = rangeIn(sent, 'commit')?.[1]
  const reached = sent.find(({ ranges }) => commit !== undefined && ranges.commit?.[1] === commit)
  if (commit === undefined || reached === undefined) return undefined
  const isStuck = commit < accepted && reached.firstUs < reign.tail.fromUs
  const since = sent.filter(({ firstUs }) => firstUs > reached.lastUs)
  const shown = isStuck ? since.find(({ ranges }) => (ranges.accepted?.[1] ?? 0) > commit) : undefined
  const between = { senders: [reign.leader], receivers, fromUs: reached.lastUs }
  const standstill = { type: 'replication', ...between, accepted, commit, isStuck } as const
  return { standstill, exchange: messagesOf((shown ?? sent.at(-1))?.example) }
}

/** Requests that a majority grants in vain are the most telling, and then those that it refuses. */
function electionLoop(scene: Scene): (Shown & { standstill: Loop }) | undefined {
  const { nodes, flows: all } = scene
  const within = (name: string): RecordedFlow[] =>
    active(scene, [name]).filter(({ from, to }) => nodes.includes(from) && nodes.includes(to))
  const flows = [within('vote'), within('pre-vote')].find((each) => requestsIn(inTail(scene, each)) >= 2) ?? []
  const byAnswer = Map.groupBy(flows, (flow) => usualAnswer(inTail(scene, [flow])))
  const granted = byAnswer.get('yes') ?? []
  const others = Math.min(nodes.length - 1, Math.floor(new Set(all.map(({ from }) => from)).size / 2))
  const winning = granted.filter(({ from }) => granted.filter((each) => each.from === from).length >= others)
  const refused = (['no', 'error', 'none', 'lost', 'other'] as const).map((answer) => byAnswer.get(answer) ?? [])
  const chosen = [winning, ...refused, granted].find((each) => each.length > 0)
  if (chosen === undefined) return undefined
  const loop = loopOf(chosen, scene)
  if (chosen === winning || chosen === granted) return loop
  const { receivers } = loop.standstill
  const heard = active(scene, ofLeaders).find(
    (flow) => receivers.includes(flow.to) && usualAnswer(inTail(scene, [flow])) !== 'lost',
  )
  const passive = receivers.filter((node) => !active(scene, ['vote', 'pre-vote']).some(({ from }) => from === node))
  const reason = heard ? { oldLeader: heard.from } : passive.length > 0 && { passive }
  return { ...loop, standstill: { ...loop.standstill, ...reason } }
}

/** A request to a node that is down leaves no message, so the silence of the only running node shows nothing. */
function noElection({ flows, nodes, fromUs, toUs }: Scene): Shown | undefined {
  if (nodes.length < 2) return undefined
  const last = flows
    .filter(({ from, isRaft }) => isRaft && nodes.includes(from))
    .flatMap(({ seconds }) => seconds.filter(({ lastUs }) => lastUs <= toUs))
    .reduce<RecordedSecond | undefined>((a, b) => (a && a.lastUs > b.lastUs ? a : b), undefined)
  const between = { senders: nodes, receivers: nodes, fromUs: Math.max(fromUs, last?.lastUs ?? 0) }
  // A request from long before the stall would only distract.
  const exchange = last && last.lastUs >= fromUs ? messagesOf(last.last) : []
  return { standstill: { type: 'silence', ...between, missing: 'elections', heartbeats: 0 }, exchange }
}

/** The flows have one name. Their loop reaches back as long as they looked as they do in the tail. */
function loopOf(flows: readonly RecordedFlow[], scene: Scene): Shown & { standstill: Loop } {
  const { name = '', isRaft = false } = flows[0] ?? {}
  const answer = usualAnswer(inTail(scene, flows))
  const [least = 0] = rangeIn(inTail(scene, flows), 'index') ?? []
  // A second with an accepted request is not yet part of the refusals.
  const isRefused = isRefusal(answer) && ofLeaders.includes(name)
  const isSame = (second: RecordedSecond): boolean =>
    usualAnswer([second]) === answer &&
    !(isRefused && second.answers.yes) &&
    (name !== 'append' || answer !== 'yes' || second.ranges.index?.[1] === least)
  const seconds = flows
    .flatMap((flow) => {
      const all = secondsIn(flow, {
        fromUs: ofLeaders.includes(name) ? Math.min(0, scene.fromUs) : scene.fromUs,
        toUs: scene.toUs,
      })
      const isBefore = (second: RecordedSecond, at: number): boolean =>
        second.firstUs < scene.tail.fromUs &&
        (!isSame(second) || (second.firstUs < scene.fromUs && (all[at + 1]?.firstUs ?? 0) - second.lastUs > 2e6))
      return all.slice(all.findLastIndex(isBefore) + 1)
    })
    .sort((a, b) => a.firstUs - b.firstUs)
  const index = ofLeaders.includes(name) ? rangeIn(seconds, 'index') : undefined
  const standstill: Loop = {
    type: 'loop',
    senders: [...new Set(flows.map(({ from }) => from))].sort(),
    receivers: [...new Set(flows.map(({ to }) => to))].sort(),
    fromUs: seconds[0]?.firstUs ?? scene.fromUs,
    toUs: Math.max(...seconds.map(({ lastUs }) => lastUs)),
    name,
    isRaft,
    count: requestsIn(seconds),
    answer,
    ...(index && { index }),
  }
  return {
    standstill,
    exchange: messagesOf((seconds.find(({ example }) => example.answer === answer) ?? seconds[0])?.example),
  }
}

function concerned({ flows, lagging, nodes }: Scene): RecordedFlow[] {
  return flows
    .filter(({ from, to }) => nodes.includes(from) && nodes.includes(to))
    .filter(({ from, to }) => lagging.length === 0 || lagging.includes(from) || lagging.includes(to))
}

function perSecond(seconds: readonly RecordedSecond[], { fromUs, toUs }: Period): number {
  return (requestsIn(seconds) * 1e6) / Math.max(1, toUs - fromUs)
}

/** The roles of the nodes may have changed, so the usual rate is that of the busiest link. */
function unusualLoop(flows: readonly RecordedFlow[], scene: Scene): Shown | undefined {
  const { healthy } = scene
  if (!scene.flows.some((flow) => secondsIn(flow, healthy).length > 0)) return undefined
  const isUnusual = (flow: RecordedFlow): boolean => {
    const seconds = inTail(scene, [flow])
    const alike = scene.flows
      .filter(({ name }) => name === flow.name)
      .map((each) => secondsIn(each, healthy))
      .filter((before) => before.length > 0 && usualAnswer(before) === usualAnswer(seconds))
    const usual = Math.max(0, ...alike.map((before) => perSecond(before, healthy)))
    return requestsIn(seconds) >= repeatsAtLeast && perSecond(seconds, scene.tail) > unusualFactor * usual
  }
  const [flow] = flows.filter(isUnusual).sort((a, b) => busiestFirst(a, b, scene))
  return flow && loopOf([flow], scene)
}

/** The most frequent message of the healthy cluster that the stalled nodes no longer get. */
function unusualSilence(scene: Scene): Shown | undefined {
  const { flows, healthy, lagging, nodes, toUs } = scene
  const receivers = lagging.length > 0 ? lagging : nodes
  const incoming = (name: string): RecordedFlow[] =>
    concerned(scene).filter((flow) => flow.name === name && receivers.includes(flow.to))
  const [usual] = flows
    .filter((flow) => secondsIn(flow, healthy).length > 1 && inTail(scene, incoming(flow.name)).length === 0)
    .sort((a, b) => requestsIn(secondsIn(b, healthy)) - requestsIn(secondsIn(a, healthy)))
  if (usual === undefined) return undefined
  const last = incoming(usual.name)
    .flatMap((flow) => secondsIn(flow, { fromUs: -Infinity, toUs }))
    .sort((a, b) => a.lastUs - b.lastUs)
    .at(-1)
  const between = { senders: nodes, receivers, fromUs: last?.lastUs ?? scene.fromUs }
  const standstill = { type: 'silence', ...between, missing: { name: usual.name }, heartbeats: 0 } as const
  return { standstill, exchange: messagesOf(last?.last) }
}
