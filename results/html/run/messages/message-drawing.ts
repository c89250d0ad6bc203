/**
 * Draws rows as a Lamport diagram (Lamport 1978, figure 1, upside down): one lane for each node, time running down. Time is
 * not to scale, as rounds of appends take microseconds and elections take seconds. An arrow ends in the row of its
 * message, and the text is beside the lanes. Horizontal positions are percentages, so the drawing fits any width.
 */

import { duration, inSeconds } from '../../../format/figures.ts'
import { type Html, html } from '../../../format/html.ts'
import {
  type Diagram,
  firstIndex,
  isLate,
  isMainRow,
  type MessageRow,
  messageOf,
  messageWithId,
  type Row,
} from './message-rows.ts'

export const rowHeight = 24
/** A message that took longer was probably delayed by a fault, so its row says how long it took. */
const slowUs = 50_000

const stateNames = { dead: 'down', paused: 'paused', leader: 'leader', 'cut-off': 'cut off' }

export interface View {
  readonly rows: readonly Row[]
  /** The rows to draw. */
  readonly first: number
  readonly end: number
  readonly selected?: Row | undefined
  /** The ids of the selected message, its request and its replies. */
  readonly related?: readonly number[]
}

/** The names of the nodes above their lanes, with their states at a moment. */
export function drawHead({ nodes, states }: Diagram, timeUs: number): Html {
  const names = nodes.map((node) => {
    const state = states.find((each) => each.node === node && each.fromUs <= timeUs && timeUs < each.toUs)
    const word = state && stateNames[state.state]
    return html`<b title="${state?.text}">${node}<small class="is-${state?.state}">${word}</small></b>`
  })
  return html`<time>time</time><span class="flow-lanes">${names}</span>`
}

export function drawRows(diagram: Diagram, view: View): Html {
  const { rows, first, end } = view
  const shown = rows.slice(first, end)
  const height = shown.length * rowHeight
  // An arrow that ends below the drawn rows may begin among them.
  const arrows = rows.slice(first, end + 40).map((row, at) => drawShape(diagram, view, row, first + at))
  return html`${shown.map((row, at) => drawText(diagram, view, row, first + at))}<svg height="${height}" aria-hidden="true">
<marker id="arrived" viewBox="0 0 8 8" refX="9" refY="4" markerWidth="8" markerHeight="8" markerUnits="userSpaceOnUse" orient="auto"><path d="M0 0L8 4L0 8z" fill="context-stroke"/></marker>
<marker id="lost" viewBox="0 0 8 8" refX="4" refY="4" markerWidth="9" markerHeight="9" markerUnits="userSpaceOnUse"><path class="cross" d="M0 0L8 8M0 8L8 0"/></marker>
<marker id="held" viewBox="0 0 8 8" refX="4" refY="4" markerWidth="8" markerHeight="8" markerUnits="userSpaceOnUse"><circle cx="4" cy="4" r="3" stroke="context-stroke"/></marker>
${diagram.nodes.map((node) => html`<line class="life" x1="${laneOf(diagram, node)}%" x2="${laneOf(diagram, node)}%" y2="${height}"/>`)}
${drawStates(diagram, shown)}${arrows}</svg>`
}

function drawText(diagram: Diagram, { selected, related = [] }: View, row: Row, at: number): Html {
  const message = messageOf(row)
  const place = message ? diagram.quoted.indexOf(message.id) : -1
  const classes = [
    `flow-row is-${row.kind}`,
    place >= 0 && 'is-quoted',
    row === selected ? 'is-selected' : message && related.includes(message.id) && 'is-related',
  ]
  const start = html`<div class="${classes.filter(Boolean).join(' ')}" data-row="${at}"`
  if (row.kind === 'pause') return html`${start}><time>⋮</time><span>${row.text}</span></div>`
  const time = html`<time title="${row.timeUs} µs">${inSeconds(row.timeUs)}</time>`
  if (!('message' in row))
    return html`${start} title="${row.text}">${time}<span>${row.node && html`<i>${row.node}</i> `}${row.text}</span></div>`
  const { id, from, to, type, term, text, requestId } = row.message
  const request = messageWithId(diagram, requestId)
  const number = place < 0 ? undefined : html`<b class="op-number">${place + 1}</b> `
  const fate = fateOf(row)
  return html`${start}${isMainRow(row) ? html` id="message-${id}"` : undefined} data-type="${type}" title="${from} → ${to}: ${text}${fate && `; ${fate}`}">${time}<span>${number}<i class="way">${from}→${to}</i> ${term === undefined ? undefined : html`<i class="term">t${term}</i> `}${text}${request && html` <small>to ${request.text}</small>`}</span>${fate && html`<em>${fate}</em>`}</div>`
}

function fateOf({ kind, timeUs, message: { lost, sentUs, receivedUs = sentUs } }: MessageRow): string {
  if (kind === 'lost') return lost === undefined ? 'not delivered' : `lost (${lost})`
  if (kind === 'departure') return `held for ${duration(receivedUs - sentUs)}`
  if (kind === 'duplicate') return `again, after ${duration(timeUs - sentUs)}`
  return timeUs - sentUs >= slowUs ? `after ${duration(timeUs - sentUs)}` : ''
}

/** The arrow of a message, or the dot of an event. */
function drawShape(diagram: Diagram, view: View, row: Row, at: number): Html | undefined {
  const { rows, first, related = [] } = view
  const y = (place: number): number => (place - first + 0.5) * rowHeight
  if (!('message' in row)) {
    const node = row.kind === 'pause' ? undefined : row.node
    if (node === undefined || !diagram.nodes.includes(node)) return undefined
    return html`<circle class="is-${row.kind}" cx="${laneOf(diagram, node)}%" cy="${y(at)}" r="3.5"/>`
  }
  const { kind, message } = row
  const [from, to] = [laneOf(diagram, message.from), laneOf(diagram, message.to)]
  const hasArrived = kind === 'arrival' || kind === 'duplicate'
  const isWhole = hasArrived && !isLate(message, row.timeUs)
  // The arrow starts just below the last row before it was sent. A reply then visibly starts where its request has ended.
  const before =
    Math.min(
      at,
      firstIndex(rows, ({ timeUs }) => timeUs > message.sentUs),
    ) - 1
  const isReaction = messageOf(rows[before])?.to === message.from
  const startY = isWhole ? y(before) + (isReaction ? 3 : rowHeight / 2) : y(at) - 6
  const gap = (100 / diagram.nodes.length) * Math.sign(to - from)
  const [x1, x2] = isWhole ? [from, to] : hasArrived ? [to - gap * 0.6, to] : [from, to - gap * 0.4]
  const classes = [
    'arrow',
    diagram.quoted.includes(message.id) && 'is-quoted',
    related.includes(message.id) && 'is-related',
    message.isHeartbeat && 'is-heartbeat',
  ]
  const tip = hasArrived ? 'arrived' : kind === 'lost' ? 'lost' : 'held'
  return html`<line class="${classes.filter(Boolean).join(' ')}" data-type="${message.type}" x1="${x1.toFixed(1)}%" y1="${startY}" x2="${x2.toFixed(1)}%" y2="${y(at)}"${hasArrived && !isWhole ? html` marker-start="url(#held)"` : undefined} marker-end="url(#${tip})"/>`
}

/** A leader has a wide lane, a node that is down or paused a dashed one, and a node that is cut off a shaded one. */
function drawStates(diagram: Diagram, rows: readonly Row[]): Html[] {
  const y = (us: number): number => {
    const after = firstIndex(rows, ({ timeUs }) => timeUs > us)
    return (rows[after - 1]?.timeUs === us ? after - 0.5 : after) * rowHeight
  }
  return diagram.states.flatMap(({ node, state, fromUs, toUs }) => {
    const [top, bottom] = [y(fromUs), y(toUs)]
    if (bottom <= top) return []
    return html`<rect class="state is-${state}" x="${laneOf(diagram, node)}%" y="${top}" width="8" height="${bottom - top}"/>`
  })
}

/** In percent of the width. */
function laneOf({ nodes }: Diagram, node: string): number {
  return Math.round(((nodes.indexOf(node) + 0.5) / nodes.length) * 1000) / 10
}
