/** Writes where the goroutines or threads of stalled nodes waited. */
import { type Stack, stackText } from '../../cluster/interfaces/stacks.ts'
import { count, moment, plural } from '../format/figures.ts'
import type { NodeWaits, WaitPlace } from '../store/clues.ts'

/** A goroutine that holds another lock may wait at any of the places, so a line leaves out few. */
const [linesOfNode, linesInAll, placesInLine] = [3, 6, 6]

/** The most telling comes first. */
const purposes: Readonly<Record<WaitPlace['kind'], string>> = {
  lock: 'for a lock',
  send: 'to send on a channel',
  queue: 'for room in a queue',
  receive: 'to receive from a channel',
  select: 'in a `select`',
  condition: 'for a condition',
  group: 'for a `WaitGroup`',
}

/** One line has the places at which a node waited for the same thing. `stack` is that of the first. */
export function waitLines(nodes: readonly NodeWaits[]): { text: string; stack?: Stack | undefined }[] {
  const all = nodes.flatMap((node) => groupsOf(node).map((places, turn) => ({ node, places, turn })))
  // Each node gets one line before any gets another.
  const kept = all.toSorted((a, b) => a.turn - b.turn).slice(0, linesInAll)
  const lines = all
    .filter((each) => kept.includes(each))
    .map(({ node, places }) => ({ text: waitLine(node, places), stack: places[0]?.stack }))
  const files = nodes.flatMap(({ isInFile, node }) => (isInFile ? `logs/${node}.stacks.txt` : []))
  return files.length === 0 ? lines : [...lines, { text: `The dumps are in the run's ${files.join(', ')}` }]
}

/** If the node also waited in another way, the locks leave a line for that. It may show the holder of a lock. */
function groupsOf({ places }: NodeWaits): WaitPlace[][] {
  const rankOf = ({ kind }: WaitPlace): number => Object.keys(purposes).indexOf(kind)
  const ranked = places.toSorted((a, b) => rankOf(a) - rankOf(b))
  const groups = [...Map.groupBy(ranked, purposeOf).values()]
  const locks = groups.filter(([first]) => first?.kind === 'lock')
  const others = groups.slice(locks.length)
  return [...locks.slice(0, linesOfNode - Math.min(1, others.length)), ...others].slice(0, linesOfNode)
}

function purposeOf({ kind, lock }: WaitPlace): string {
  return lock === undefined ? purposes[kind] : `for \`${lock}\``
}

/** "41 goroutines of n1 had waited for `mu`, the first since 3.300 s, at main.(*Node).put (node.go:29)" */
function waitLine({ isPartial, node, timeUs, unit }: NodeWaits, places: readonly WaitPlace[]): string {
  const [first] = places
  if (first === undefined) return ''
  const total = countOf(places)
  const who = `${isPartial ? 'at least ' : ''}${plural(total, unit)} of ${node}`
  const what =
    first.sinceUs === undefined
      ? `At ${moment(timeUs)}, ${who} waited ${purposeOf(first)}`
      : `${who} had waited ${purposeOf(first)}${total > 1 ? ', the first' : ''} since ${moment(first.sinceUs)}`
  if (places.length === 1) return `${what}, at ${stackText(first.stack)}`
  // The first places show how the wait began, and the fullest of the others what it has blocked.
  const later = places.slice(placesInLine - 1).sort((a, b) => b.count - a.count)
  const named = [...places.slice(0, placesInLine - 1), ...later.slice(0, 1)]
  const shown = named.map((place) => `${count(place.count)} at ${stackText(place.stack)}`)
  const others = countOf(later.slice(1))
  return `${what}: ${[...shown, ...(others > 0 ? [`${count(others)} elsewhere`] : [])].join('; ')}`
}

function countOf(places: readonly WaitPlace[]): number {
  return places.reduce((sum, place) => sum + place.count, 0)
}
