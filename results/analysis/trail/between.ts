/** Sums up the events between the rows of a trail that have no row: truncations, new leaders, and those without room. */
import type { Interlude, NodeEvent, Row, Trail } from '../../store/trail.ts'
import { electionsOf } from '../timeline/reigns.ts'
import { Files } from './evidence/files.ts'
import type { RunData } from './evidence/messages.ts'
import { pathText } from './evidence/rows.ts'

type Event = Pick<Interlude, 'node' | 'path' | 'type'> & { readonly timeUs: number }

const timesAtMost = 3

const interludeTypes: Readonly<Record<NodeEvent['type'], Interlude['type']>> = {
  'node-dead': 'death',
  'node-started': 'restart',
  'node-paused': 'pause',
  'node-resumed': 'pause',
  'node-wiped': 'member',
  member: 'member',
  'clock-set': 'clock',
  'clock-reset': 'clock',
  'leadership-transferred': 'transfer',
}

export function interludesOf(trail: Trail, omitted: readonly Row[], data: RunData): Interlude[] {
  const rows = trail.flatMap((view) => view.rows)
  const timesUs = [...rows, ...trail.flatMap((view) => (view.type === 'value' ? view.write : []))].map(
    ({ timeUs }) => timeUs,
  )
  const [fromUs, toUs] = [Math.min(...timesUs), Math.max(...timesUs)]
  const missing = [...leadersOf(data), ...truncationsOf(data)]
    .filter((event) => fromUs < event.timeUs && event.timeUs < toUs && !rows.some((row) => shows(row, event)))
    .concat(omitted.map((row) => ({ ...row, type: interludeTypeOf(row) })))
    .sort((a, b) => a.timeUs - b.timeUs)
  return [...Map.groupBy(missing, ({ node, type }) => `${node} ${type}`).values()].flatMap(([first, ...later]) => {
    if (first === undefined) return []
    const { node, path, type } = first
    const all = [first, ...later].map(({ timeUs }) => timeUs)
    // The first and the last ones are the nearest to the rows.
    const shown = all.length > timesAtMost ? [first.timeUs, ...all.slice(1 - timesAtMost)] : all
    const isOneFile = path !== undefined && later.every((each) => each.path === path)
    return { type, node, count: all.length, timesUs: shown, ...(isOneFile && { path }) }
  })
}

function interludeTypeOf(row: Row): Interlude['type'] {
  if (row.type !== 'event') return 'hit'
  return row.event.type === 'node-dead' && row.event.wasDown ? 'power-cut' : interludeTypes[row.event.type]
}

function leadersOf({ messages, reigns }: RunData): Event[] {
  const firsts = messages.firstsOfLeaders({ timeUs: Infinity, order: 0 })
  const leaders =
    firsts.length > 0 ? firsts.map(({ from: node, sent: { timeUs } }) => ({ node, timeUs })) : electionsOf(reigns)
  return leaders.map(({ node, timeUs }) => ({ type: 'leader', node, timeUs }))
}

/** Emptying a file is the usual way to write it again, so only cuts that keep a part count. */
function truncationsOf({ messages, nodes }: RunData): Event[] {
  return nodes.flatMap((node) => {
    const files = new Files()
    return (messages.tape.disk ?? []).flatMap((step): Event[] => {
      if (step.node !== node) return []
      const isCut = step.type === 'truncate' && step.size > 0 && step.size < files.contentOf(step.inode).length
      files.apply(step)
      return isCut ? [{ type: 'truncation', node, timeUs: step.at.timeUs, path: pathText(step.path) }] : []
    })
  })
}

function shows(row: Row, { node, timeUs, type }: Event): boolean {
  if (row.node !== node || row.timeUs !== timeUs) return false
  if (type === 'leader') return row.type === 'sent' && row.remark?.type === 'first-of-term'
  return row.type === 'call' && row.call === 'truncate'
}
