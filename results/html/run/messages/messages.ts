/** The data of the diagram of the messages between the nodes, and its legend. */
import type { QuotedLine } from '../../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import { count, plural } from '../../../format/figures.ts'
import type { FailureMoment } from '../../../headline/moments.ts'
import { cluesIn, failureIn, ruleBehind } from '../../../store/failure.ts'
import { actorOf } from '../../../store/operations.ts'
import type { Anomaly } from '../../../store/outcome.ts'
import type { LoadedRun } from '../../../store/run.ts'
import { nodeEvents, type State, withKnownTerms } from '../panels/lane-states.ts'
import type { Diagram, LaneState, Mark } from './message-rows.ts'

const eventsAtMost = 20_000

/** What the page knows about a run besides its messages. */
export interface Surroundings {
  readonly nodes: readonly string[]
  readonly states: readonly State[]
  readonly bands: readonly { fault: string; target: string; fromUs: number; toUs: number }[]
  readonly broke: FailureMoment
  readonly isolations: readonly Omit<State, 'state'>[]
}

/** Undefined if the run has no messages. */
export function diagramOf(run: LoadedRun, around: Surroundings, id?: string): Diagram | undefined {
  const { messages = [] } = run
  const { states, bands, broke } = around
  const lastId = messages.at(-1)?.id
  if (messages.length === 0) return undefined
  let passedUs = Number.NEGATIVE_INFINITY
  const numbered = messages.map((message, at) => {
    passedUs = Math.max(passedUs, message.sentUs)
    return { ...message, id: message.id ?? at, ...(passedUs > message.sentUs && { passedUs }) }
  })
  const { marks, quoted } = failureMarks(run, broke, id)
  const faults = bands.flatMap(({ fault, target, fromUs, toUs }): Mark[] => [
    { kind: 'fault', timeUs: fromUs, text: `${fault} begins: ${target}` },
    { kind: 'heal', timeUs: toUs, text: `${fault} ends: ${target}` },
  ])
  return {
    nodes: [...new Set([...around.nodes, ...messages.flatMap(({ from, to }) => [from, to])])],
    messages: numbered,
    ...(lastId !== undefined && { total: lastId + 1 }),
    quoted,
    marks: [...faults, ...eventMarks(run.events), ...marks],
    states: [
      ...states.toSorted((a, b) => Number(a.state === 'leader') - Number(b.state === 'leader')),
      ...around.isolations.map((each): LaneState => ({ ...each, state: 'cut-off' })),
    ],
  }
}

/** What the diagram shows of one failure. It opens at the last mark. */
export function failureMarks(
  { outcome }: LoadedRun,
  broke: FailureMoment,
  id?: string,
): Pick<Diagram, 'marks' | 'quoted'> {
  const invariant = ruleBehind(outcome, id)
  const idsOf = (lines: readonly QuotedLine[] = []): number[] => lines.flatMap(({ messageId }) => messageId ?? [])
  const ids = idsOf(invariant?.lines)
  const cause: Mark = { kind: 'failure', timeUs: broke.timeUs, text: broke.what }
  const opening =
    invariant && ids.length > 0
      ? { ...cause, timeUs: invariant.timeUs, text: `${invariant.node} broke the rule ${invariant.name}` }
      : cause
  return {
    quoted: [...new Set([...ids, ...idsOf(cluesIn(outcome, id)?.quoted)])],
    marks: [...opMarks(failureIn(outcome, id)?.anomaly), ...(cause.timeUs === opening.timeUs ? [] : [cause]), opening],
  }
}

/** A partition cuts many links at once, so these share a row. */
function eventMarks(events: readonly SystemEvent[]): Mark[] {
  const links = Map.groupBy(
    events.filter((event) => 'link' in event),
    ({ type, timeUs }) => `${type} ${Math.floor(timeUs / 5_000)}`,
  )
  const changes = {
    'link-cut': 'cut',
    'link-healed': 'healed',
    'link-weather': 'back to normal',
    'message-held': 'with a held message',
    'messages-released': 'released',
  }
  const ofLinks = [...links.values()].flatMap((group) => {
    const names = group.map(({ link }) => `${link.from}→${link.to}`).join(', ')
    return group.slice(0, 1).map(({ type, timeUs }) => ({ timeUs, text: `links ${changes[type]}: ${names}` }))
  })
  const ofNodes = nodeEvents(withKnownTerms(events).filter((event) => !('link' in event)))
  return [...ofLinks, ...ofNodes].slice(0, eventsAtMost).map((event) => ({ kind: 'event', ...event }))
}

/** Marks for the calls and responses of the anomaly's ops. The ops have the same numbers as elsewhere on the page. */
function opMarks(anomaly: Anomaly | undefined): Mark[] {
  const core = (anomaly?.core ?? []).toSorted((a, b) => a.callUs - b.callUs)
  return core.flatMap((op, at): Mark[] => {
    const { node, callUs, returnUs, text } = op
    if (node === undefined) return []
    const name = `op ${at + 1} of ${actorOf(op)}`
    const call: Mark = { kind: 'op', timeUs: callUs, node, text: `${name} invoked` }
    return returnUs === undefined ? [call] : [call, { ...call, timeUs: returnUs, text: `${name}: ${text}` }]
  })
}

export function diagramHint(diagram: Diagram): string {
  return `${diagram.quoted.length === 0 ? '' : 'The report quotes the numbered messages. '}Time runs down and is not to scale. An arrow ends in a cross if the message was lost, and in a ring if it was held up. A wide lane is a leader, a dashed one is down or paused, and a shaded one is cut off from the majority.${diagram.messages.some(({ term }) => term !== undefined) ? ' t3 is term 3, and 11/3 is index 11 of term 3.' : ''} ${storedText(diagram)}`
}

function storedText({ messages: { length }, total }: Diagram): string {
  if (total === undefined) return `messages.jsonl contains ${plural(length, 'message')} from around the failure.`
  if (total === length) return `messages.jsonl contains all ${plural(length, 'recorded message')}.`
  return `messages.jsonl contains ${count(length)} of the ${count(total)} recorded messages. Heartbeats were left out first, and then the messages farthest from the failure, from elections and from faults.`
}
