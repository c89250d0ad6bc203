/**
 * The state of each node and link at each moment of a run. Verdicts, causes and pictures all read it from here.
 * `phases.ts` and `isolations.ts` derive which nodes reached each other.
 */
import type { Link } from '../../../cluster/interfaces/controls.ts'
import type { NodeId } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { holdOf, isHold } from '../../../nemesis/faults/hold-fault.ts'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { type Reign, reignsOf } from './reigns.ts'

export interface Period {
  readonly fromUs: number
  readonly toUs: number
}

type EventType = SystemEvent['type']
type EventOf<Type extends EventType> = Extract<SystemEvent, { type: Type }>

/** The event that began a state, and how long it lasted. A state that never ended has no `end`, and an infinite `toUs`. */
export type Span<Type extends EventType> = EventOf<Type> & Period & { readonly end?: SystemEvent }

export interface LinkPeriod extends Period {
  readonly link: Link
}

/** Each list is in order of time. A repeated event, such as a power cut of a dead node, has its own span. */
export interface Timeline {
  /** The nodes that were ever started. */
  readonly nodes: readonly NodeId[]
  /** From a death until the node accepts requests again. `dead` and `starting` are its two parts. */
  readonly down: readonly Span<'node-dead'>[]
  readonly dead: readonly Span<'node-dead'>[]
  readonly starting: readonly Span<'node-started'>[]
  readonly paused: readonly Span<'node-paused'>[]
  readonly disks: readonly Span<'disk-broken'>[]
  readonly clocks: readonly Span<'clock-set'>[]
  readonly members: readonly Span<'member'>[]
  readonly cuts: readonly LinkPeriod[]
  readonly holds: readonly Span<'message-held'>[]
  /** The links on which a hold stopped every message. Only the evidence of the faults shows them. */
  readonly blocked: readonly LinkPeriod[]
  readonly reigns: readonly Reign[]
}

export function timelineOf(all: readonly SystemEvent[], faults: readonly FaultEvidence[] = []): Timeline {
  const events = all.filter(({ type }) => type !== 'trace')
  const starting = spansOf(events, 'node-started', ['node-ready', 'node-dead'])
  const holds = spansOf(events, 'message-held', ['messages-released'])
  return {
    nodes: [...new Set(starting.map(({ node }) => node))],
    down: spansOf(events, 'node-dead', ['node-ready']),
    dead: spansOf(events, 'node-dead', ['node-started', 'node-ready']),
    starting,
    paused: spansOf(events, 'node-paused', ['node-resumed', 'node-dead']),
    disks: spansOf(events, 'disk-broken', ['disk-healed']),
    clocks: spansOf(events, 'clock-set', ['clock-set', 'clock-reset']),
    members: spansOf(events, 'member', ['member']),
    cuts: spansOf(events, 'link-cut', ['link-healed']),
    holds,
    blocked: faults.flatMap((fault) => blockedBy(fault, holds)).sort(byBeginning),
    reigns: reignsOf(all),
  }
}

/** A span includes its beginning, but not its end. */
export function spansAt<Each extends Period>(spans: readonly Each[], timeUs: number): Each[] {
  return spans.filter(({ fromUs, toUs }) => fromUs <= timeUs && timeUs < toUs)
}

export function ofNode<Each extends { readonly node: NodeId }>(spans: readonly Each[], node: NodeId): Each[] {
  return spans.filter((each) => each.node === node)
}

/** Whether the node had died before this event, and not started again. A power cut reports such a node dead once more. */
export function wasDead(dead: Timeline['dead'], { node, timeUs }: EventOf<'node-dead'>): boolean {
  return ofNode(dead, node).some(({ fromUs, toUs }) => fromUs < timeUs && timeUs < toUs)
}

/** Gives an end to the spans that have none. */
export function endedAt<Each extends Period>(spans: readonly Each[], endUs: number): Each[] {
  return spans.map((each) => (each.toUs === Infinity ? { ...each, toUs: endUs } : each))
}

/** A period in which the same spans are active. */
export interface Slice<Each> extends Period {
  readonly active: readonly Each[]
}

/** Divides a period wherever a span begins or ends. Default: all time. */
export function slicesOf<Each extends Period>(
  spans: readonly Each[],
  period: Period = { fromUs: -Infinity, toUs: Infinity },
): Slice<Each>[] {
  const edges = spans.flatMap(({ fromUs, toUs }) => [fromUs, toUs]).filter((us) => us > period.fromUs)
  const times = [...new Set([period.fromUs, ...edges])].filter((us) => us < period.toUs).sort((a, b) => a - b)
  const beginning = Map.groupBy(spans, ({ fromUs }) => Math.max(fromUs, period.fromUs))
  let active: Each[] = []
  return times.map((fromUs, at) => {
    active = spansAt([...active, ...(beginning.get(fromUs) ?? [])], fromUs)
    return { fromUs, toUs: times[at + 1] ?? period.toUs, active }
  })
}

/** Joins the periods that overlap or touch. */
export function joined<Each extends Period>(periods: readonly Each[]): (Period & { readonly parts: Each[] })[] {
  const all: { fromUs: number; toUs: number; parts: Each[] }[] = []
  for (const each of periods.toSorted(byBeginning)) {
    const last = all.at(-1)
    if (last === undefined || last.toUs < each.fromUs) all.push({ fromUs: each.fromUs, toUs: each.toUs, parts: [each] })
    else {
      last.toUs = Math.max(last.toUs, each.toUs)
      last.parts.push(each)
    }
  }
  return all
}

export function overlap(a: Period, b: Period): boolean {
  return a.fromUs <= b.toUs && b.fromUs <= a.toUs
}

export function byBeginning(a: Period, b: Period): number {
  return a.fromUs - b.fromUs
}

export function hasLink({ resolved }: FaultEvidence, link: Link): boolean {
  return resolved?.links.some(({ from, to }) => from === link.from && to === link.to) ?? false
}

/** Pairs each event of one type with the next of `ends` that is about the same hold, link or node. */
function spansOf<Type extends EventType>(
  events: readonly SystemEvent[],
  type: Type,
  ends: readonly EventType[],
): Span<Type>[] {
  const isBeginning = (event: SystemEvent): event is EventOf<Type> => event.type === type
  const nextEnds = new Map<string, SystemEvent>()
  const spans: Span<Type>[] = []
  for (const event of events.toReversed()) {
    if (isBeginning(event)) {
      const end = nextEnds.get(subjectOf(event))
      spans.push({ ...event, fromUs: event.timeUs, toUs: end?.timeUs ?? Infinity, ...(end && { end }) })
    }
    if (ends.includes(event.type)) nextEnds.set(subjectOf(event), event)
  }
  return spans.reverse()
}

function subjectOf(event: SystemEvent): string {
  if ('id' in event) return String(event.id)
  if ('link' in event) return `${event.link.from} ${event.link.to}`
  return 'node' in event ? event.node : ''
}

/**
 * From its first message on, a hold with the extent `onward` stops both directions of all its links. A hold of any message
 * waits for no particular one. Like a partition, it counts from its beginning, even if the links are silent at first.
 */
function blockedBy(fault: FaultEvidence, holds: Timeline['holds']): LinkPeriod[] {
  const { planned, resolved, effect, beganUs = Infinity, endedUs = Infinity } = fault
  if (!isHold(planned) || resolved === undefined || effect === undefined) return []
  const { extent, message } = holdOf(planned.target)
  if (extent === 'first' || (extent === 'each' && message !== 'any')) return []
  const reverse = ({ from, to }: Link): Link => ({ from: to, to: from })
  const held = holds
    .filter((each) => each.message === message && beganUs <= each.fromUs && endedUs <= each.toUs)
    .find(({ link }) => hasLink(fault, link) || hasLink(fault, reverse(link)))
  if (held === undefined) return []
  const links = extent === 'onward' ? [...resolved.links, ...resolved.links.map(reverse)] : resolved.links
  return links.map((link) => ({ link, fromUs: message === 'any' ? beganUs : held.fromUs, toUs: held.toUs }))
}
