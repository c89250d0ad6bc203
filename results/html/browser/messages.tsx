/** The message diagram with its controls. Only the rows in view are drawn. */

import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { plural, timestamp } from '../../format/figures.ts'
import { drawHead, drawRows, rowHeight } from '../run/messages/message-drawing.ts'
import {
  type Diagram,
  type Filter,
  firstFilter,
  firstIndex,
  type Message,
  messageOf,
  messageWithId,
  missingBetween,
  openingOf,
  type Row,
  rowsOf,
} from '../run/messages/message-rows.ts'
import { type Moment, rowFragment } from '../run/moments.ts'
import type { PanelProps } from './cursor.ts'
import { partnersOf } from './message-details.tsx'
import { electionsOf, Timeline } from './message-timeline.tsx'

/** Rows that are drawn above and below the view, so that scrolling shows no gap. */
const margin = 24
/** The names of more nodes have no room side by side. */
const fewNodes = 9

/** What the user has chosen: a row, a message, or else the first row from a time on. It outlasts a change of the filter. */
interface Choice {
  readonly timeUs: number
  readonly row?: Row
  readonly message?: Message | undefined
  /** Where to scroll the row to, as a share of the view's height. Default: just into the view. */
  readonly place?: number
}

export function Messages({ data, diagram, moment: chosen, onChoose }: PanelProps & { diagram: Diagram }) {
  const [filter, setFilter] = useState(() => firstFilter(diagram))
  const [choice, setChoice] = useState(() => choiceAt(diagram, chosen))
  useLayoutEffect(() => {
    if (chosen.panel !== 'diagram') setChoice(choiceAt(diagram, chosen))
  }, [chosen])
  const filtered = useMemo(() => rowsOf(diagram, filter), [filter])
  const rows = useMemo(() => {
    const isHidden = choice.message && !filtered.some((row) => messageOf(row) === choice.message)
    return isHidden ? rowsOf(diagram, filter, choice.message) : filtered
  }, [filtered, choice])
  const at = useMemo(() => placeOf(rows, choice), [rows, choice])
  const selected = rows[at]
  const message = messageOf(selected)
  const partners = useMemo(() => (message ? partnersOf(diagram, message) : []), [message])
  const elections = useMemo(() => electionsOf(diagram), [])
  const faults = useMemo(() => diagram.marks.filter(({ kind }) => kind === 'fault').map(choiceOf), [])

  const scroller = useRef<HTMLDivElement>(null)
  const [top, setTop] = useState(0)
  const rowsInView = rowsIn(scroller.current)
  useLayoutEffect(() => {
    if (scroller.current) setTop(scrollToRow(scroller.current, at, choice.place))
  }, [rows, choice])

  const choose = (next: Choice) => {
    setChoice(next)
    const row = next.row ?? rows[placeOf(rows, next)]
    // The filter may have hidden a message until now.
    if (next.message && !next.row) onChoose(`#message-${next.message.id}`, 'diagram')
    else if (row) onChoose(rowFragment(row), 'diagram')
  }
  const jump = (target: Choice | undefined) => target && choose({ ...target, place: 0.25 })
  const jumpAmong = (targets: readonly Choice[], direction: number) => {
    const places = targets.map((target) => placeOf(rows, target))
    jump(targets[direction > 0 ? places.findIndex((place) => place > at) : places.findLastIndex((place) => place < at)])
  }
  const step = (by: number) => {
    const next = Math.max(0, Math.min(rows.length - 1, at + by))
    const row = rows[rows[next]?.kind === 'pause' ? next + Math.sign(by) : next]
    if (row) choose({ ...choiceOf(row), ...(Math.abs(by) > 1 && { place: (at - top) / rowsInView }) })
  }
  const open = (other: Message | undefined) => other && choose(choiceOfMessage(other))
  const change = (changes: Partial<Filter>) => {
    setFilter({ ...filter, ...changes })
    // The view stays where the user has scrolled it to.
    const isInView = at >= top && at < top + rowsInView
    setChoice(isInView ? { ...choice, place: (at - top) / rowsInView } : { timeUs: rows[top]?.timeUs ?? 0, place: 0 })
  }
  const keys: Record<string, () => unknown> = {
    ArrowUp: () => step(-1),
    ArrowDown: () => step(1),
    PageUp: () => step(4 - rowsInView),
    PageDown: () => step(rowsInView - 4),
    Home: () => step(-rows.length),
    End: () => step(rows.length),
    e: () => jumpAmong(elections, 1),
    E: () => jumpAmong(elections, -1),
    f: () => jumpAmong(faults, 1),
    F: () => jumpAmong(faults, -1),
    h: () => change({ showsHeartbeats: !filter.showsHeartbeats }),
    r: () => open(partners[0]),
    0: () => onChoose(''),
    ...Object.fromEntries(diagram.quoted.map((id, place) => [place + 1, () => open(messageWithId(diagram, id))])),
  }
  const onKeyDown = (event: KeyboardEvent) => {
    const action = keys[event.key]
    if (!action || event.ctrlKey || event.metaKey || event.altKey || event.target instanceof HTMLInputElement) return
    event.preventDefault()
    action()
  }
  // Scrolling replaces the rows, and a browser sends no click if the pressed element is gone before the release.
  const onMouseUp = ({ target, button }: MouseEvent) => {
    if (button !== 0 || !(target instanceof Element)) return
    const row = rows[Number(target.closest('[data-row]')?.getAttribute('data-row'))]
    if (row && row.kind !== 'pause') choose(choiceOf(row))
  }
  const button = (key: string, label: string, text: string = label) => (
    <button type="button" aria-label={label} title={`${label} (${key})`} onClick={keys[key]}>
      {text}
    </button>
  )
  const pair = (name: string, previous: [string, string], next: [string, string]) => (
    <span class="pair">
      {button(...previous, '‹')}
      {name}
      {button(...next, '›')}
    </span>
  )

  const [first, end] = [Math.max(0, top - margin), Math.min(rows.length, top + rowsInView + margin)]
  const [fromUs = 0, toUs = 0] = [rows[top]?.timeUs, (rows[top + rowsInView - 1] ?? rows.at(-1))?.timeUs]
  const related = message ? [message, ...partners].map(({ id }) => id) : []
  const missing = missingBetween(diagram, fromUs, toUs)
  const active = data.bands.filter((band) => band.fromUs <= toUs && band.toUs >= fromUs)
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: it receives the keys of the controls inside of it
    <div
      onKeyDown={onKeyDown}
      class={diagram.nodes.length > fewNodes ? 'many-nodes' : ''}
      style={{ '--nodes': diagram.nodes.length }}
    >
      <div class="tools">
        {button('0', 'The failure')}
        {diagram.quoted.slice(0, 9).map((_id, place) => (
          <span class="proof-step" key={place}>
            {button(String(place + 1), `Message ${place + 1} of the proof`, String(place + 1))}
          </span>
        ))}
        {pair('page', ['PageUp', 'Earlier'], ['PageDown', 'Later'])}
        {elections.length > 0 && pair('election', ['E', 'Previous election'], ['e', 'Next election'])}
        {faults.length > 0 && pair('fault', ['F', 'Previous fault'], ['f', 'Next fault'])}
        <button type="button" aria-pressed={filter.showsHeartbeats} title="Show heartbeats (h)" onClick={keys.h}>
          Heartbeats
        </button>
        <input
          type="search"
          aria-label="Filter the messages"
          placeholder="Filter: vote, t3, n1>n2, lost, a value …"
          onInput={({ currentTarget }) => change({ words: currentTarget.value })}
        />
      </div>
      <Timeline {...{ data, diagram, elections, fromUs, toUs }} onPick={(timeUs) => jump({ timeUs })} />
      <div class="flow">
        <div class="flow-head" dangerouslySetInnerHTML={{ __html: drawHead(diagram, fromUs).markup }} />
        <div
          class="flow-scroller"
          role="application"
          aria-label="Messages; the arrow keys choose one"
          // biome-ignore lint/a11y/noNoninteractiveTabindex: it takes the keys
          tabIndex={0}
          ref={scroller}
          onScroll={({ currentTarget }) => setTop(Math.round(currentTarget.scrollTop / rowHeight))}
          onMouseUp={onMouseUp}
        >
          <div style={{ height: `${rows.length * rowHeight}px`, paddingTop: `${first * rowHeight}px` }}>
            <div
              class="flow-rows"
              dangerouslySetInnerHTML={{ __html: drawRows(diagram, { rows, first, end, selected, related }).markup }}
            />
          </div>
        </div>
        <p class="flow-status" title={active.map(({ fault, target }) => `${fault}: ${target}`).join('\n')}>
          {timestamp(fromUs)} to {timestamp(toUs)}
          {missing > 0 && ` · up to ${plural(missing, 'message')} not stored`}
          {active.map(({ fault, target }) => ` · ${fault}: ${target}`)}
        </p>
      </div>
      <p class="flow-keys">
        <kbd>↑</kbd> <kbd>↓</kbd> choose · <kbd>e</kbd> next election · <kbd>f</kbd> next fault · with <kbd>Shift</kbd>{' '}
        back · <kbd>r</kbd> reply · <kbd>h</kbd> heartbeats · <kbd>0</kbd> the failure
      </p>
    </div>
  )
}

function choiceOf(row: Row): Choice {
  return { timeUs: row.timeUs, row, message: messageOf(row) }
}

function choiceOfMessage(message: Message): Choice {
  return { timeUs: message.receivedUs ?? message.sentUs, message }
}

/** For a broken rule, it is the last message of the proof. What led to the moment is above. */
function choiceAt(diagram: Diagram, { timeUs, message, rule, row, isOpening }: Moment): Choice {
  // A row of the trail has the time at its node, which the diagram does not know.
  if (message) return { ...(row ? choiceOfMessage(message) : { timeUs, message }), place: 0.5 }
  const proof = messageWithId(diagram, rule?.messageIds.at(-1))
  const mark = isOpening && !row ? openingOf(diagram) : diagram.marks.findLast((each) => each.timeUs === timeUs)
  return { ...(proof ? choiceOfMessage(proof) : mark ? choiceOf(mark) : { timeUs }), place: 0.75 }
}

function placeOf(rows: readonly Row[], { timeUs, row, message }: Choice): number {
  const from = firstIndex(rows, (each) => each.timeUs >= timeUs)
  const isChosen = (each: Row): boolean =>
    message ? messageOf(each) === message && (row === undefined || each.kind === row.kind) : each === row
  const offset = rows
    .slice(
      from,
      firstIndex(rows, (each) => each.timeUs > timeUs),
    )
    .findIndex(isChosen)
  return Math.min(rows.length - 1, offset >= 0 ? from + offset : rows[from]?.kind === 'pause' ? from + 1 : from)
}

function rowsIn(scroller: HTMLElement | null): number {
  return Math.floor((scroller?.clientHeight ?? innerHeight) / rowHeight)
}

/** Returns the first row in view. */
function scrollToRow(scroller: HTMLElement, at: number, place: number | undefined): number {
  const rowsInView = rowsIn(scroller)
  const top = Math.round(scroller.scrollTop / rowHeight)
  const isInView = at >= top && at < top + rowsInView
  const isNext = at === top - 1 || at === top + rowsInView
  if (place !== undefined) scroller.scrollTop = Math.round(at - place * rowsInView) * rowHeight
  else if (isNext) scroller.scrollTop = (at < top ? at : top + 1) * rowHeight
  else if (!isInView) scroller.scrollTop = (at - rowsInView / 2) * rowHeight
  return Math.round(scroller.scrollTop / rowHeight)
}
