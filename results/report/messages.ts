/**
 * Draws the messages between the nodes around a failure as a Lamport diagram (Lamport 1978, figure 1, upside down): one
 * vertical lane for each node, time running down. Time is not to scale, as rounds of appends take microseconds and
 * elections take seconds. Each moment at which something happens has its own row, with room for its notes.
 */
import { nodeNames } from '../../nemesis/plan.ts'
import { type Failure, nearest, type StoredMessage } from '../store/messages.ts'
import { actorOf } from '../store/operations.ts'
import type { Outcome } from '../store/outcome.ts'
import type { LoadedRun } from '../store/run.ts'
import { leaderships } from '../store/statistics.ts'
import { count, duration, moment, plural, shortened } from './figures.ts'
import { type Html, html } from './html.ts'
import { type NodeEvent, nodeEvents, type State, statesOf } from './lane-states.ts'

/** A diagram with more arrows is hard to read. */
export const arrowsAtMost = 40
/** With fewer other messages than this, heartbeats are drawn as well. */
const fewMessages = 16
/** The width of the drawing, and that of its left edge with the times. */
const [width, gutter] = [1120, 104]
const top = 46
const lineHeight = 12
/** Average width of a letter in a note. */
const letterWidth = 5.9
/** A longer time without events is shortened and marked as a pause. */
const pauseUs = 15_000
/** A message that took longer was probably delayed by a fault, so its label says how long it took. */
const lateUs = 50_000

/** A text between two lanes, below the row of its moment. */
interface Note {
  readonly timeUs: number
  /** Gap number `gap` is to the right of lane number `gap`. */
  readonly gap: number
  readonly isLeft: boolean
  readonly text: string
}

/** `broke` is the moment around which messages are drawn. */
export function messagesPanel(run: LoadedRun, broke: Failure): Html {
  const { messages = [] } = run
  if (messages.length === 0) return html``
  const others = messages.filter(({ isHeartbeat }) => isHeartbeat !== true)
  const drawn = nearest(others.length < fewMessages ? messages : others, broke, arrowsAtMost)
  return html`<section class="panel" id="messages">
<h2>Messages between the nodes</h2>
<p class="note">Around ${moment(broke.timeUs)}, when ${broke.what}. Time runs down and is not to scale. Each arrow is a message, and ends in a cross if the message was lost. A wide lane is a leader. A dashed lane is a node that is down or paused.</p>
<p class="note narrow-only">Scroll sideways to see all nodes.</p>
${diagram(run, drawn, broke)}
<p class="note">These are the ${plural(drawn.length, 'message')} nearest to the failure${others.length < fewMessages ? '' : ', without heartbeats'}. messages.jsonl contains all ${count(messages.length)} stored messages.</p>
</section>`
}

function diagram({ plan, events, outcome }: LoadedRun, messages: readonly StoredMessage[], broke: Failure): Html {
  const times = [broke.timeUs, ...messages.flatMap(({ sentUs, receivedUs = sentUs }) => [sentUs, receivedUs])]
  const [fromUs, toUs] = [Math.min(...times), Math.max(...times)]
  const nodes = [...new Set([...nodeNames(plan.system), ...messages.flatMap(({ from, to }) => [from, to])])]
  // A single lane has a gap to its right for its notes.
  const gap = (width - gutter - 52) / Math.max(1, nodes.length - 1)
  const x = (node: string) => gutter + 26 + nodes.indexOf(node) * gap
  const letters = Math.floor((gap - 18) / letterWidth)
  const states = statesOf(events, leaderships(events, toUs + 1), toUs + 1).filter(
    (state) => state.fromUs <= toUs && state.toUs >= fromUs,
  )
  const marks = [...marksAtStart(states, fromUs), ...nodeEvents(events), ...opMarks(outcome)]
    .filter(({ timeUs, node }) => timeUs >= fromUs && timeUs <= toUs && nodes.includes(node))
    .map((mark: Mark) => {
      const lane = nodes.indexOf(mark.node)
      const isLast = lane > 0 && lane === nodes.length - 1
      return { ...mark, gap: isLast ? lane - 1 : lane, isLeft: !isLast, text: shortened(mark.text, letters) }
    })
  const arrows = messages.map((message) => {
    // The label is next to the tip, on the side that the arrow comes from.
    const [from, to] = [nodes.indexOf(message.from), nodes.indexOf(message.to)]
    const place = from < to ? { gap: to - 1, isLeft: false } : { gap: to, isLeft: true }
    const timeUs = message.receivedUs ?? message.sentUs
    return { ...place, timeUs, text: shortened(labelOf(message), letters), message }
  })
  const ends = states.flatMap((state) => [state.fromUs, state.toUs]).filter((us) => us >= fromUs && us <= toUs)
  const { rows, bottom, baselines } = layRows([...times, ...ends], [...arrows, ...marks], broke.timeUs)
  const y = (us: number) => px(rows.get(us) ?? (us < fromUs ? top : bottom))
  const write = (note: Note) => {
    const left = gutter + 26 + (note.isLeft ? note.gap * gap + 9 : (note.gap + 1) * gap - 9)
    return html`<text class="label" x="${px(left)}" y="${px(baselines.get(note) ?? 0)}" text-anchor="${note.isLeft ? 'start' : 'end'}">${note.text}</text>`
  }
  // Notes come after all lines, so that no arrow crosses them out.
  return html`<div class="drawing"><svg viewBox="0 0 ${width} ${Math.ceil(bottom + 30)}" role="img" aria-label="${plural(messages.length, 'message')} between ${plural(nodes.length, 'node')}">
<marker id="arrived" viewBox="0 0 8 8" refX="9" refY="4" markerWidth="8" markerHeight="8" markerUnits="userSpaceOnUse" orient="auto"><path d="M0 0L8 4L0 8z" fill="context-stroke"/></marker>
<marker id="lost" viewBox="0 0 8 8" refX="4" refY="4" markerWidth="9" markerHeight="9" markerUnits="userSpaceOnUse"><path class="cross" d="M0 0L8 8M0 8L8 0"/></marker>
${drawTimes(rows)}
${nodes.map((node) => html`<line class="life" x1="${px(x(node))}" x2="${px(x(node))}" y1="${top - 18}" y2="${px(bottom + 8)}"/>${[top - 26, bottom + 24].map((at) => html`<text class="node" x="${px(x(node))}" y="${px(at)}" text-anchor="middle">${node}</text>`)}`)}
${states.map((state) => html`<rect class="state ${state.state}" x="${px(x(state.node) - 5)}" y="${y(state.fromUs)}" width="10" height="${Math.max(1, y(state.toUs) - y(state.fromUs))}"><title>${state.node} ${state.text}</title></rect>`)}
${arrows.map(({ message }) => {
  const { from, to, type, sentUs, receivedUs } = message
  const end = receivedUs === undefined ? x(to) - Math.sign(x(to) - x(from)) * gap * 0.4 : x(to)
  return html`<line class="message" data-type="${type}" x1="${px(x(from))}" y1="${y(sentUs)}" x2="${px(end)}" y2="${y(receivedUs ?? sentUs)}" marker-end="url(#${receivedUs === undefined ? 'lost' : 'arrived'})"><title>${titleOf(message)}</title></line>`
})}
<line class="failure" x1="${gutter}" x2="${width - 8}" y1="${y(broke.timeUs)}" y2="${y(broke.timeUs)}"/><text class="failure" x="${gutter + 40}" y="${y(broke.timeUs) - 4}">${broke.what}</text>
${arrows.map((arrow) => html`<g data-type="${arrow.message.type}">${write(arrow)}</g>`)}
${marks.map((mark) => html`<g class="mark${mark.isOp ? ' op' : ''}"><circle cx="${px(x(mark.node))}" cy="${y(mark.timeUs)}" r="4"/>${write(mark)}</g>`)}
</svg></div>`
}

interface Mark extends NodeEvent {
  readonly isOp?: boolean
}

/** Marks at the top of the lanes, for states that began before the diagram. */
function marksAtStart(states: readonly State[], fromUs: number): Mark[] {
  return states
    .filter((state) => state.fromUs < fromUs)
    .map(({ node, text, fromUs: sinceUs }) => ({ timeUs: fromUs, node, text: `${text}, since ${moment(sinceUs)}` }))
}

/** Marks for the calls and answers of the anomaly's ops. The ops have the same numbers as elsewhere on the page. */
function opMarks(outcome: Outcome | undefined): Mark[] {
  const core = (outcome?.anomaly?.core ?? []).toSorted((a, b) => a.callUs - b.callUs)
  return core.flatMap((op, at): Mark[] => {
    const { node, callUs, returnUs, text } = op
    if (node === undefined) return []
    const name = `op ${at + 1} of ${actorOf(op)}`
    const call = { timeUs: callUs, node, text: `${name} invoked`, isOp: true }
    return returnUs === undefined ? [call] : [call, { ...call, timeUs: returnUs, text: `${name}: ${text}` }]
  })
}

/** Assigns a y coordinate to every moment and note. Notes never overlap: a row moves down until there is room for them. */
function layRows(times: readonly number[], notes: readonly Note[], failureUs: number) {
  const rows = new Map<number, number>()
  const baselines = new Map<Note, number>()
  /** The lowest note in each gap. */
  const lowest = new Map<number, number>()
  const notesAt = Map.groupBy(notes, ({ timeUs }) => timeUs)
  let y = top
  let before: number | undefined
  for (const timeUs of [...new Set([...times, ...notesAt.keys()])].sort((a, b) => a - b)) {
    // The distance of two rows grows with the logarithm of the time between them.
    const distanceUs = timeUs - (before ?? timeUs)
    y += distanceUs >= pauseUs ? 26 : 2.5 + 3 * Math.log10(1 + distanceUs / 100)
    if (timeUs === failureUs) y = Math.max(y, ...lowest.values()) + 18
    const own = notesAt.get(timeUs) ?? []
    for (const { gap } of own) y = Math.max(y, lowest.get(gap) ?? 0)
    for (const note of own) {
      const baseline = Math.max(y, lowest.get(note.gap) ?? 0) + lineHeight
      baselines.set(note, baseline)
      lowest.set(note.gap, baseline)
    }
    rows.set(timeUs, y)
    before = timeUs
  }
  return { rows, baselines, bottom: Math.max(y, ...lowest.values()) + 10 }
}

/** Times at the left, as far as there is space, and dotted lines where a pause was shortened. */
function drawTimes(rows: ReadonlyMap<number, number>): Html[] {
  let free = 0
  let before: number | undefined
  return [...rows].map(([timeUs, y]) => {
    const distanceUs = timeUs - (before ?? timeUs)
    before = timeUs
    const pause =
      distanceUs < pauseUs
        ? undefined
        : html`<line class="pause" x1="${gutter}" x2="${width - 8}" y1="${px(y - 11)}" y2="${px(y - 11)}"/><text class="time" x="${gutter - 10}" y="${px(y - 7)}" text-anchor="end">⋮ ${duration(distanceUs)}</text>`
    if (pause !== undefined) free = Math.max(free, y + 6)
    if (y < free) return html`${pause}`
    free = y + 26
    return html`${pause}<text class="time" x="${gutter - 10}" y="${px(y + 4)}" text-anchor="end">${(timeUs / 1e6).toFixed(4)} s</text>`
  })
}

/** The label next to an arrow. */
function labelOf({ text, lost, sentUs, receivedUs }: StoredMessage): string {
  if (receivedUs === undefined) return `✕ lost${lost === undefined ? '' : ` (${lost})`}: ${text}`
  return receivedUs - sentUs >= lateUs ? `${text} · after ${duration(receivedUs - sentUs)}` : text
}

function titleOf({ from, to, text, term, sentUs, receivedUs }: StoredMessage): string {
  const exact = (us: number) => `${(us / 1e6).toFixed(6)} s`
  const arrival = receivedUs === undefined ? 'lost' : `arrived ${exact(receivedUs)}`
  return `${from} → ${to}: ${text}${term === undefined ? '' : `, term ${term}`}; sent ${exact(sentUs)}, ${arrival}`
}

/** Rounds a coordinate to one decimal, which keeps the file small. */
function px(value: number): number {
  return Math.round(value * 10) / 10
}
