/** The state of Raft on each node, with its log as a row of entries that are coloured by term. */
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { type Column, columnsOf } from '../../analysis/raft/columns.ts'
import { runAt } from '../../analysis/raft/shown-log.ts'
import type { RaftData } from '../../analysis/raft/sources.ts'
import { occurred, type RaftState, raftStates, type Shown, stateAt } from '../../analysis/raft/states.ts'
import { duration, plural } from '../../format/figures.ts'
import { type Diagram, messageWithId, missingBetween } from '../run/messages/message-rows.ts'
import type { PanelProps } from './cursor.ts'

/** Hues without red, which is left for the marks. */
const palette = [240, 90, 305, 150, 55, 195, 340]
const columnWidth = 34
/** The width of the other values beside the entries. On a narrow page, they are above them. */
const [valuesWidth, briefWidth, narrowWidth] = [350, 290, 700]

interface RaftLogsProps extends PanelProps {
  readonly raft: RaftData
  readonly diagram: Diagram
  /** Leaves out the legend, and says beside each node whether it is down, paused or cut off. */
  readonly brief?: { troubleOf(node: string): string } | undefined
}

interface NodeView {
  readonly node: string
  readonly state: RaftState | undefined
  /** The latest one that it has sent or reported. */
  readonly snapshot: { readonly index: number; readonly timeUs: number } | undefined
  /** Whether the node has died between this time and the moment. */
  hasDiedSince(timeUs: number): boolean
}

export function RaftLogs({ data, moment, raft, diagram, brief }: RaftLogsProps) {
  const place = useRef<HTMLDivElement>(null)
  const { timeUs, rule } = moment
  const states = useMemo(() => raftStates(diagram.messages, raft), [])
  const hues = useMemo(() => huesOf(diagram), [])
  const views = data.nodes.map((node): NodeView => {
    const state = stateAt(states.get(node) ?? [], timeUs)
    const sent = state?.snapshot && { index: state.snapshot.value, timeUs: state.snapshot.message.sentUs }
    const reported = raft.snapshots.findLast((each) => each.node === node && each.timeUs <= timeUs)
    const latest = sent && (reported === undefined || reported.timeUs < sent.timeUs) ? sent : reported
    const snapshot = latest?.index ? latest : undefined
    return { node, state, snapshot, hasDiedSince: (fromUs) => occurred(raft.deaths, node, { fromUs, toUs: timeUs }) }
  })
  // A rule about an entry may compare it with the last entry of a candidate.
  const quoted = rule?.messageIds.flatMap((id) => messageWithId(diagram, id)?.raft ?? []) ?? []
  const lasts = quoted.flatMap(({ kind, index }) => (kind.endsWith('vote') && index ? index : []))
  const marked = rule?.index === undefined ? [] : [rule.index, ...lasts]
  const columns = columnsOf(
    views.map(({ state }) => state?.log?.value.runs ?? []),
    {
      marked,
      ends: views.flatMap(({ state, snapshot }) => [state?.commit?.value ?? [], snapshot?.index ?? []].flat()),
      room: useRoom(place, brief !== undefined),
    },
  )
  const isMarked = ({ from }: Column): boolean => marked.includes(from)
  const latestUs = Math.max(...views.map(({ state }) => state?.timeUs ?? Number.NEGATIVE_INFINITY))
  const missing = missingBetween(diagram, latestUs, timeUs)
  return (
    <>
      <div class="raft" ref={place} style={{ '--columns': Math.max(1, columns.length) }}>
        <div class="raft-head">
          <div class="raft-values">
            {['node', 'acted as', 'term', 'vote', 'commit', 'snapshot'].map((name) => (
              <span key={name}>{name}</span>
            ))}
          </div>
          {columns.map((column) => (
            <span key={column.from} class={isMarked(column) ? 'index is-marked' : 'index'}>
              {column.to > column.from && <small>{column.from}–</small>}
              {column.to}
            </span>
          ))}
        </div>
        {views.map((view) => (
          <div key={view.node} class={view.node === rule?.node ? 'raft-node is-blamed' : 'raft-node'}>
            <Values view={view} timeUs={timeUs} brief={brief} />
            {columns.map((column) => (
              <Cell key={column.from} view={view} column={column} isMarked={isMarked(column)} hues={hues} />
            ))}
          </div>
        ))}
      </div>
      {!brief && <Legend hasMarks={marked.length > 0} />}
      <p class="note" hidden={brief !== undefined}>
        Each value is what the node last showed in a stored message, and links to that message. The node may have
        changed since.
        {missing > 0 && <b> Up to {plural(missing, 'message')} around this moment were not stored.</b>}
        {raft.unclear.length > 0 &&
          ` The audit could not confirm the meaning of these, so they are left out: ${raft.unclear.join(', ')}.`}
      </p>
    </>
  )
}

/** The number of columns that fit. */
function useRoom(place: { readonly current: HTMLElement | null }, isBrief: boolean): number {
  const [width, setWidth] = useState(0)
  useLayoutEffect(() => {
    const measure = () => setWidth(place.current?.clientWidth ?? 0)
    measure()
    addEventListener('resize', measure)
    return () => removeEventListener('resize', measure)
  })
  const taken = isBrief ? briefWidth : innerWidth > narrowWidth ? valuesWidth : 0
  return Math.max(3, Math.floor((width - taken) / columnWidth))
}

interface ValuesProps extends Pick<RaftLogsProps, 'brief'> {
  readonly view: NodeView
  readonly timeUs: number
}

function Values({ view: { node, state, snapshot, hasDiedSince }, timeUs, brief }: ValuesProps) {
  const { role, term, votes, commit, toldCommit, log } = state ?? {}
  const ago = (thenUs: number): string => (thenUs === timeUs ? 'now' : `${duration(timeUs - thenUs)} earlier`)
  const link = (shown: Shown<unknown> | undefined, label = String(shown?.value)) => {
    if (shown === undefined) return <span class="quiet">?</span>
    const { id, sentUs, text } = shown.message
    return (
      <a href={`#message-${id}`} class={hasDiedSince(sentUs) ? 'is-old' : ''} title={`${text}, ${ago(sentUs)}`}>
        {label}
      </a>
    )
  }
  return (
    <div class="raft-values">
      <b>{node}</b>
      <span class={`is-${role?.value}`}>{role ? link(role) : link(votes, 'voter')}</span>
      {link(term)}
      {link(votes)}
      {commit ? link(commit) : link(toldCommit, `told ${toldCommit?.value}`)}
      <span
        class={snapshot ? (hasDiedSince(snapshot.timeUs) ? 'is-old' : '') : 'quiet'}
        title={snapshot && ago(snapshot.timeUs)}
      >
        {snapshot?.index ?? '?'}
      </span>
      <small>
        {brief && <span class="isolated">{brief.troubleOf(node)} </span>}
        {state ? `seen ${ago(state.timeUs)}` : 'no stored message yet'}
        {!brief && role && role.message.sentUs !== state?.timeUs && (
          <>, {link(role, `role ${ago(role.message.sentUs)}`)}</>
        )}
        {!brief && log && log.message.sentUs !== state?.timeUs && <>, {link(log, `log ${ago(log.message.sentUs)}`)}</>}
        {state && hasDiedSince(state.timeUs) && ', died since'}
      </small>
    </div>
  )
}

interface CellProps {
  readonly view: NodeView
  readonly column: Column
  readonly isMarked: boolean
  readonly hues: ReadonlyMap<number, number>
}

function Cell({ view, column: { from, to }, isMarked, hues }: CellProps) {
  const { log, commit } = view.state ?? {}
  const { runs = [], isEnded = false } = log?.value ?? {}
  const run = runAt(runs, from)
  const isAbsent = isEnded && from > (runs.at(-1)?.to ?? -1)
  const isMixed = runs.some((each) => (from < each.from && each.from <= to) || (from <= each.to && each.to < to))
  const [kind, text, meaning] = isMixed
    ? ['is-mixed', '…', 'not drawn']
    : run
      ? ['is-held', run.term, `term ${run.term}`]
      : isAbsent
        ? ['is-absent', '–', 'beyond the end of the log']
        : ['is-unknown', '?', 'unknown']
  const classes = [
    `entry ${kind}`,
    to > from && 'is-many',
    isMarked && 'is-marked',
    (run?.isOld || (log && view.hasDiedSince(log.message.sentUs))) && 'is-old',
    commit && to <= commit.value && !view.hasDiedSince(commit.message.sentUs) && 'is-committed',
    view.snapshot && to <= view.snapshot.index && !view.hasDiedSince(view.snapshot.timeUs) && 'is-compacted',
  ]
  const title = `${view.node}, ${to > from ? `entries ${from} to ${to}` : `entry ${from}`}: ${meaning}`
  return (
    <span class={classes.filter(Boolean).join(' ')} style={{ '--angle': run && hues.get(run.term) }} title={title}>
      {text}
    </span>
  )
}

/** By term. Only terms with entries take a colour, so that neighbours in a log differ. */
function huesOf({ messages }: Diagram): Map<number, number> {
  const terms = new Set<number>()
  for (const { raft } of messages) {
    if (raft?.logTerm) terms.add(raft.logTerm)
    for (const [term] of raft?.entries ?? []) terms.add(term)
  }
  const ascending = [...terms].filter((term) => term > 0).sort((a, b) => a - b)
  return new Map(ascending.map((term, at) => [term, palette[at % palette.length] ?? 0]))
}

function Legend({ hasMarks }: { hasMarks: boolean }) {
  const signs = [
    ['is-held', '1', 'entry of term 1'],
    ['is-held is-many', '1', 'several'],
    ['is-held is-committed', '1', 'committed by this leader'],
    ['is-held is-compacted', '1', 'in its snapshot'],
    ['is-held is-old', '1', 'held earlier, may be gone'],
    ['is-unknown', '?', 'unknown'],
    ['is-absent', '–', 'no entry'],
    ...(hasMarks ? [['is-marked', '', 'in question']] : []),
  ]
  return (
    <p class="note raft-legend">
      {signs.map(([classes, text, meaning]) => (
        <span key={meaning}>
          <span class={`entry ${classes}`}>{text}</span> {meaning}
        </span>
      ))}
    </p>
  )
}
