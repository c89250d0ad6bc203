/**
 * Merges the lives of the nodes into the rows of a trail: their deaths, restarts, pauses, disk hits and changes of members.
 * A torn record or a removed member can do its harm much later, so the trail begins with such events of an earlier time.
 */
import type { QuotedLine } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { Row, Subject } from '../../store/trail.ts'
import { lineAboutDisk } from '../origin/clues/log-lines.ts'
import { brokenBefore, nearUs, type Records } from '../records/records.ts'
import { stallOf } from '../records/stalls.ts'
import { ofNode } from '../timeline/timeline.ts'
import { after, compare, lastOfEach, type RunData, writesOn } from './evidence/messages.ts'
import { printable } from './evidence/quote.ts'
import { callRow, eventRows, isDeath, type Placed, pathText } from './evidence/rows.ts'

export interface Fitted {
  readonly subject: Subject
  readonly rows: readonly Placed[]
}

type Hit = Extract<SystemEvent, { type: 'disk-hit' }>

const hitsAtMost = 3
const changesAtMost = 3
const rowsAtMost = 18

/** `omitted` are the repeated hits, and the events that had no room. Those nearest to another row have a row. */
export function withLives(views: readonly Fitted[], data: RunData): { views: Fitted[]; omitted: Row[] } {
  const shown = views.flatMap(({ rows }) => rows.map(({ row }) => row))
  const toUs = Math.max(endOf(data), ...shown.map(({ timeUs }) => timeUs))
  const concerned = concernedIn(views[0]?.subject, data)
  const lives = data.nodes
    .flatMap((node) => eventRows(data, node, { to: after(toUs) }).reverse())
    .filter(({ row }) => (concerned.includes(row.node) || isChange(row)) && isNews(row, toUs, data))
    .sort((a, b) => compare(a.at, b.at))
  const hits = firstHitsOf(data)
  const failed = failedNodes(data)
  const deaths = lives.filter(isDeath)
  const origins = [
    ...hits.flatMap((hit) => lives.find(({ row }) => shows(row, hit)) ?? []),
    ...failed.flatMap((node) => deaths.findLast(({ row }) => row.node === node && row.timeUs < toUs) ?? []),
  ]
  const changes = lastOfEach(
    lives.filter(({ row }) => isChange(row)),
    ({ row }) => row.node,
  ).slice(-changesAtMost)
  const lines = hits.flatMap((hit) => loggedAbout(hit, toUs, data) ?? []).slice(0, 1)
  const sequels = [...lines.map(logRow), ...hits.flatMap((hit) => nextWrite(hit, toUs, data) ?? [])]
  // The list of faults does not show a node that is missing because it crashed.
  const crashes = data.dead
    .filter((span) => !span.wanted && span.toUs >= toUs)
    .flatMap(({ node, timeUs }) => deaths.find(({ row }) => row.node === node && row.timeUs === timeUs) ?? [])
  const fixed = [...origins, ...crashes, ...changes, ...sequels]

  const followsOrigin = ({ at, row }: Placed): boolean =>
    origins.some((origin) => origin.row.node === row.node && origin.at.timeUs <= at.timeUs)
  const timesUs = [...shown.map(({ timeUs }) => timeUs), ...views.flatMap(({ subject }) => beginningOf(subject))]
  const fromUs = Math.min(...timesUs)
  const anchorsUs = [...timesUs, ...fixed.map(({ at }) => at.timeUs), toUs]
  const distanceUs = ({ at }: Placed): number => Math.min(...anchorsUs.map((us) => Math.abs(us - at.timeUs)))
  const between = lives
    .filter(({ at }) => at.timeUs >= Math.min(...anchorsUs))
    .sort((a, b) => distanceUs(a) - distanceUs(b))
  const ranked = new Set([
    ...fixed,
    ...between.filter((each) => each.at.timeUs >= fromUs || followsOrigin(each)),
    ...between,
  ])
  const missing = [...ranked].filter(({ row }) => !shown.some((each) => shows(each, row)))
  const repeated = new Set(repeatedHits(lives)).difference(new Set(fixed))
  const chosen = new Set(missing.filter((each) => !repeated.has(each)).slice(0, rowsAtMost))
  const added = Map.groupBy(
    [...lives, ...sequels].filter((each) => chosen.has(each)),
    (each) => viewFor(each, views, followsOrigin(each)),
  )
  const isReplaced = ({ row }: Placed): boolean => [...chosen].some((each) => replaces(each.row, row))
  return {
    views: views.map((view) => ({
      ...view,
      rows: [...view.rows.filter((each) => !isReplaced(each)), ...(added.get(view) ?? [])],
    })),
    omitted: missing.flatMap((each) => (chosen.has(each) ? [] : each.row)),
  }
}

/** When the failure was complete. */
export function endOf(records: Records): number {
  return stallOf(records)?.toUs ?? Math.max(records.lastUs, records.responses[0]?.timeUs ?? records.timesUs[0] ?? 0)
}

/** A start depends only on the node's own files. Any other failure may depend on all nodes. */
export function concernedIn(first: Subject | undefined, { nodes }: Records): readonly string[] {
  return first?.type === 'crash' && first.isAtStart ? [first.node] : nodes
}

/**
 * The first hit of each of the last disk faults, in order of time. If the node that failed had such a fault, the other nodes
 * do not count. A power cut counts only without a disk fault, and only if it lost data.
 */
function firstHitsOf(records: Records): Hit[] {
  const { crashed, disks, events } = records
  const [failed, toUs] = [failedNodes(records), endOf(records)]
  const all = events.filter((event) => event.type === 'disk-hit').filter((hit) => hit.timeUs <= toUs && hasHarmed(hit))
  const own = all.filter(({ node }) => failed.includes(node))
  const ofDisks = (hits: readonly Hit[]): Hit[] => hits.filter(({ effect }) => effect !== 'power-cut')
  const choices = crashed === undefined ? [ofDisks(own), ofDisks(all), own, all] : [ofDisks(own), own]
  const faultOf = ({ call, effect, node, timeUs }: Hit): string =>
    `${node} ${call ? ofNode(disks, node).findLast(({ fromUs }) => fromUs <= timeUs)?.fromUs : `${effect} ${timeUs}`}`
  const hits = choices.find(({ length }) => length > 0) ?? []
  return lastOfEach(hits.toReversed(), faultOf).slice(0, hitsAtMost).reverse()
}

/** The node that crashed or broke a rule, or those that did not catch up. */
function failedNodes(records: Records): readonly string[] {
  const node = records.crashed ?? brokenBefore(records)?.node
  return [...(node === undefined ? [] : [node]), ...(stallOf(records)?.lagging ?? [])]
}

function hasHarmed({ askedBytes = Infinity, effect, keptBytes = 0 }: Hit): boolean {
  return effect !== 'power-cut' || keptBytes < askedBytes
}

function isChange(row: Row): boolean {
  return row.type === 'event' && (row.event.type === 'member' || row.event.type === 'node-wiped')
}

/** The first start of a node is no restart, and a simulated node may start again in the microsecond of its failure. */
function isNews(row: Row, toUs: number, { dead }: Records): boolean {
  if (row.type === 'disk-hit') return hasHarmed(row)
  if (row.type !== 'event' || row.event.type !== 'node-started') return true
  return row.timeUs < toUs && ofNode(dead, row.node).some(({ fromUs }) => fromUs <= row.timeUs)
}

/** A broken disk fails the same call again and again. Only the first and the last of those get a row. */
function repeatedHits(lives: readonly Placed[]): Placed[] {
  const kinds = Map.groupBy(lives, ({ row }) => row.type === 'disk-hit' && row.call && row.node + row.effect + row.call)
  return [...kinds].flatMap(([kind, same]) => (kind ? same.slice(1, -1) : []))
}

function beginningOf(subject: Subject): number[] {
  if (subject.type === 'value') return [subject.write.timeUs]
  return subject.type === 'request' ? [subject.fromUs] : []
}

/** Whether a row of a view already has the fact of another row. */
function shows(row: Row, other: Row): boolean {
  const kindOf = (each: Row): string => {
    if (each.type === 'event') return each.event.type === 'node-started' ? 'start' : JSON.stringify(each.event)
    return each.type === 'call' ? `${each.call} ${each.path}` : each.type === 'disk-hit' ? each.effect : each.type
  }
  return row.node === other.node && row.timeUs === other.timeUs && kindOf(row) === kindOf(other)
}

/** A hit says more than the row of the call that it has failed or shortened, or of the file that it has changed. */
function replaces(hit: Row, row: Row): boolean {
  if (hit.type !== 'disk-hit' || hit.node !== row.node || hit.timeUs !== row.timeUs) return false
  if (row.type === 'damage') return row.path === hit.file && !row.removesValue
  if (row.type !== 'call' || row.removesValue) return false
  return row.call === 'error' || (row.call === hit.call && row.path === hit.file && row.size === hit.keptBytes)
}

/** The last view with rows of the node on both sides of the event, or else the first view that ends after it. */
function viewFor({ at, row }: Placed, views: readonly Fitted[], staysWithOrigin: boolean): Fitted | undefined {
  const surrounds = ({ rows }: Fitted): boolean => {
    const sides = rows.flatMap((each) => (each.row.node === row.node ? Math.sign(compare(each.at, at)) : []))
    return sides.includes(-1) && sides.includes(1)
  }
  const endsLater = ({ rows, subject }: Fitted): boolean =>
    'toUs' in subject ? subject.toUs >= at.timeUs : rows.some((each) => each.at.timeUs >= at.timeUs)
  return (staysWithOrigin ? undefined : views.findLast(surrounds)) ?? views.find(endsLater) ?? views.at(-1)
}

/** The first write to the file after the hit. It shows whether the node has stored more behind the damage. */
function nextWrite({ file, node, timeUs }: Hit, toUs: number, { messages }: RunData): Placed | undefined {
  const write = writesOn(messages.tape).find(
    (each) => each.node === node && timeUs < each.at.timeUs && pathText(each.path) === pathText(file),
  )
  return write && write.at.timeUs <= toUs ? callRow(write) : undefined
}

/** A node reacts to a failed call until the repair, and to a changed file when it starts. */
function loggedAbout(hit: Hit, toUs: number, { events, faults, logLines }: RunData): QuotedLine | undefined {
  const { call, file, node, timeUs } = hit
  const endType = call ? 'disk-healed' : 'node-ready'
  const end = events.find((each) => each.type === endType && each.node === node && each.timeUs >= timeUs)
  const healthyUntilUs = Math.min(...faults.map(({ beganUs = Infinity }) => beganUs))
  const period = { fromUs: timeUs, toUs: Math.min(end?.timeUs ?? toUs, toUs) + nearUs }
  return lineAboutDisk(logLines?.() ?? [], { node, file, healthyUntilUs, ...period })
}

function logRow({ node, text, timeUs }: QuotedLine): Placed {
  return { at: after(timeUs), row: { type: 'log', node, timeUs, text: printable(text, 200) } }
}
