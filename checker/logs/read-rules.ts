/** The rules that compare each read of a log with its entries. */
import { groupBy } from '../group-by.ts'
import { placeOf } from '../place-of.ts'
import { type Entry, type Log, placeAt, type Read, witnessOf } from './entries.ts'
import type { Pair } from './operations.ts'
import { type Damage, damageTo, type Violation } from './violation.ts'

/** The positions in a read increase, and none lies before the one that it asked for. */
export function order({ reads }: Log): readonly Damage[] {
  const found = new Map<Violation['kind'], { positions: Set<number>; example: Violation }>()
  for (const read of reads) {
    let previous: Pair | undefined
    for (const pair of read.pairs) {
      if (previous === undefined ? read.from === null || pair[0] >= read.from : pair[0] > previous[0]) {
        previous = pair
        continue
      }
      const kind = pair[0] === previous?.[0] && pair[1] === previous[1] ? 'duplicate entry' : 'reordered entries'
      const known = found.get(kind) ?? { positions: new Set(), example: { kind, read, pair, previous } }
      found.set(kind, known)
      known.positions.add(pair[0])
    }
  }
  return Array.from(found.values(), ({ positions, example }) => ({ count: positions.size, example }))
}

/**
 * A read contains every known entry between its start and its last position. An entry that a read leaves out is lost if
 * a final read went past it and none returned its value. Otherwise it was skipped.
 */
export function completeness(log: Log): readonly Damage[] {
  const { entries, reads } = log
  const { leftOut, passedInTheEnd } = coverageOf(log)
  const missing = passedInTheEnd.filter(({ isInFinalPoll }) => !isInFinalPoll)
  const kept = new Set(missing.length === 0 ? [] : entries.flatMap((each) => (each.isInFinalPoll ? [each.value] : [])))
  const lost = new Set(missing.filter(({ value }) => value === null || !kept.has(value)))
  const finals = reads.filter(({ isFinal }) => isFinal)
  const removers = removedTooEarly(log)
  const skipped = [...new Set([...leftOut, ...removers.keys()])].filter((entry) => !lost.has(entry))
  return [
    ...damageTo([...lost], (entry) => ({ kind: 'lost write', entry, read: readWithout(entry, finals, 'value') })),
    ...damageTo(skipped, (entry) => {
      return { kind: 'skipped entry', entry, read: removers.get(entry) ?? readWithout(entry, reads, 'position') }
    }),
  ]
}

/** The entries whose positions a read left out, and those between the start and the end of a final read. */
function coverageOf(log: Log): { readonly leftOut: readonly Entry[]; readonly passedInTheEnd: readonly Entry[] } {
  const { entries, reads } = log
  const [leftOut, passedInTheEnd] = [new Ranges(entries.length), new Ranges(entries.length)]
  for (const read of reads) {
    const pairs = inOrder(read.pairs)
    const start = startOf(read)
    if (start === undefined || pairs.length === 0) continue
    const first = placeAt(log, start)
    let next = first
    for (const pair of pairs) {
      const position = pair[0]
      // In a correct log, each pair is the next entry, and needs no binary search.
      if ((entries[next]?.position ?? position) < position) {
        const place = placeAt(log, position)
        leftOut.add(next, place)
        next = place
      }
      if (entries[next]?.position !== position) continue
      next = entries[next + 1]?.position === position ? placeAt(log, position + 1) : next + 1
    }
    if (read.isFinal) passedInTheEnd.add(first, next)
  }
  return { leftOut: leftOut.select(entries), passedInTheEnd: passedInTheEnd.select(entries) }
}

/** An announced removal excuses no entry whose write began afterwards. Returns such entries with the announcement. */
function removedTooEarly({ entries, reads }: Log): ReadonlyMap<Entry, Read> {
  const found = new Map<Entry, Read>()
  /** Each of these announcements comes later and removes more than the one before it. */
  const records: Read[] = []
  const announcements = reads.filter(({ removedBefore }) => removedBefore !== undefined)
  for (const read of announcements.sort((a, b) => a.poll.return - b.poll.return)) {
    if ((read.removedBefore ?? 0) > (records.at(-1)?.removedBefore ?? -Infinity)) records.push(read)
  }
  for (const entry of records.length === 0 ? [] : entries) {
    const read = records[placeOf(records, ({ removedBefore = 0 }) => removedBefore <= entry.position)]
    if (read !== undefined && entry.write !== undefined && read.poll.return < entry.write.call) found.set(entry, read)
  }
  return found
}

/** The final reads of each node reach the last known entry, or give up before the deadline. */
export function tail(log: Log, deadline: number): readonly Damage[] {
  const finals = log.reads.filter(({ isFinal }) => isFinal)
  const afterPolled = (log.entries.findLast(({ poll }) => poll !== undefined)?.position ?? -Infinity) + 1
  // A client whose start is not known may have asked for anything up to the first entry that was never polled.
  const waitsAt = (read: Read) => Math.max(read.from ?? afterPolled, read.removedBefore ?? -Infinity)
  const lastPosition = log.entries.at(-1)?.position ?? -Infinity
  const found = [...groupBy(finals, ({ poll }) => poll.input.node).values()].flatMap((reads): readonly Damage[] => {
    const read = reads.findLast((each) => each.pairs.length === 0 && waitsAt(each) <= lastPosition)
    const place = read === undefined ? -1 : placeAt(log, waitsAt(read))
    const entry = log.entries[place]
    if (read === undefined || entry === undefined) return []
    const { position } = entry
    const goesPast = (each: Read) => (each.removedBefore ?? position) > position || reaches(each, position)
    const waits = reads
      .slice(reads.findLastIndex(goesPast) + 1)
      .filter(
        (each) => each.pairs.length === 0 && waitsAt(each) <= position && each.poll.call > witnessOf(entry).return,
      )
    const [since] = waits
    if (since === undefined || timeSpent(waits, deadline / 2) < deadline) return []
    return [{ count: log.entries.length - place, example: { kind: 'unseen tail', entry, read, since } }]
  })
  return found.toSorted((a, b) => b.count - a.count).slice(0, 1)
}

/** A long pause between two reads counts only in part, because the system may have been down or healing. */
function timeSpent(reads: readonly Read[], longestPause: number): number {
  let spent = 0
  let until = reads[0]?.poll.call ?? 0
  for (const { poll } of reads) {
    if (poll.return <= until) continue
    spent += poll.return - until - Math.max(0, poll.call - until - longestPause)
    until = poll.return
  }
  return spent
}

/** The first position that a read must return. If it is not known what it asked for, that is its own first one. */
function startOf({ from, pairs, removedBefore = -Infinity }: Read): number | undefined {
  const start = from ?? inOrder(pairs)[0]?.[0]
  return start === undefined ? undefined : Math.max(start, removedBefore)
}

function reaches({ pairs }: Read, position: number): boolean {
  return pairs.some((pair) => pair[0] >= position)
}

/** A read in the wrong order has not skipped anything for that reason. */
function inOrder(pairs: readonly Pair[]): readonly Pair[] {
  const isSorted = pairs.every((pair, place) => place === 0 || pair[0] >= (pairs[place - 1]?.[0] ?? 0))
  return isSorted ? pairs : pairs.toSorted((a, b) => a[0] - b[0])
}

/** A read that went past an entry without returning it. One that began after the entry was known is more convincing. */
function readWithout(entry: Entry, reads: readonly Read[], lacking: 'position' | 'value'): Read {
  const { position, value } = entry
  const without = reads.filter(
    (read) =>
      (startOf(read) ?? Infinity) <= position &&
      reaches(read, position) &&
      !read.pairs.some((pair) => pair[0] === position && (lacking === 'position' || pair[1] === value)),
  )
  const read = without.find(({ poll }) => poll.call > witnessOf(entry).return) ?? without[0]
  if (read === undefined) throw new Error(`no read left out position ${position}`)
  return read
}

/** The union of ranges of places. Adding one takes constant time. */
class Ranges {
  /** How many ranges begin at each place, minus how many end there. */
  readonly #changes: Int32Array

  constructor(length: number) {
    this.#changes = new Int32Array(length + 1)
  }

  add(start: number, end: number): void {
    this.#changes[start] = (this.#changes[start] ?? 0) + 1
    this.#changes[end] = (this.#changes[end] ?? 0) - 1
  }

  select<T>(items: readonly T[]): T[] {
    let open = 0
    return items.filter((_, place) => {
      open += this.#changes[place] ?? 0
      return open > 0
    })
  }
}
