/** The rules of a log as they are stated, by comparing everything with everything. It shares no code with the checker. */
import type { LogRules } from '../../base/object-model.ts'
import type { Pair } from './operations.ts'
import type { Polled, Sent, Sketch } from './random-logs.fixture.ts'
import type { LogAnomalyKind } from './violation.ts'

export type Counts = Partial<Record<LogAnomalyKind, number>>

/** The number of entries with each anomaly; `unwritten` if the writes cannot have made the entries. */
export function naiveDamage({ writes, polls }: Sketch, rules: LogRules): Counts | 'unwritten' {
  const lastWrite = Math.max(...writes.map(({ result, call, end }) => (typeof result === 'number' ? end : call)))
  const total: Counts = {}
  for (const key of new Set([...writes, ...polls].map((each) => each.key))) {
    const ofKey = { writes: writes.filter((each) => each.key === key), polls: polls.filter((each) => each.key === key) }
    const known = knownIn(ofKey)
    if (!areWritten(known, ofKey.writes, rules)) return 'unwritten'
    const finals = ofKey.polls.filter(({ call }) => call > lastWrite).sort((a, b) => a.call - b.call)
    for (const [kind, count] of countsOf(known, ofKey, finals, rules)) {
      if (count > 0) total[kind] = (total[kind] ?? 0) + count
    }
  }
  return total
}

interface Known {
  readonly pair: Pair
  readonly ack: Sent | undefined
  /** When a client first learned of it. */
  readonly since: number
}

const has = ({ pairs }: Polled, [position, value]: Pair) => pairs.some(([at, is]) => at === position && is === value)
const positionsOf = ({ pairs }: Polled) => pairs.map(([position]) => position)

function knownIn({ writes, polls }: Sketch): Known[] {
  const all = [
    ...writes.flatMap(({ result, value }): Pair[] => (typeof result === 'number' ? [[result, value]] : [])),
    ...polls.flatMap(({ pairs }) => pairs),
  ]
  return all
    .filter((pair, place) => all.findIndex(([at, is]) => at === pair[0] && is === pair[1]) === place)
    .map((pair) => {
      const acks = writes.filter(({ result, value }) => result === pair[0] && value === pair[1])
      const [ack] = acks.sort((a, b) => a.call - b.call)
      return {
        pair,
        ack,
        since: Math.min(ack?.end ?? Infinity, ...polls.filter((each) => has(each, pair)).map(({ end }) => end)),
      }
    })
}

/** Tries every way to give each entry without a timely acknowledgement its own indeterminate write. */
function areWritten([first, ...rest]: readonly Known[], writes: readonly Sent[], rules: LogRules): boolean {
  if (first === undefined) return true
  const begun = writes.filter(({ value, call }) => value === first.pair[1] && call <= first.since)
  if (begun.some(({ result }) => result === first.pair[0] || (rules.allowDuplicates && result !== 'failed'))) {
    return areWritten(rest, writes, rules)
  }
  const without = (used: Sent) => writes.filter((each) => each !== used)
  return begun.some((write) => write.result === undefined && areWritten(rest, without(write), rules))
}

function countsOf(known: readonly Known[], { writes, polls }: Sketch, finals: readonly Polled[], rules: LogRules) {
  const covers = (poll: Polled, position: number) =>
    Math.max(poll.from ?? Math.min(...positionsOf(poll)), poll.removedBefore ?? -Infinity) <= position &&
    position <= Math.max(...positionsOf(poll))
  const isLost = ({ pair }: Known) =>
    finals.some((poll) => covers(poll, pair[0])) &&
    !finals.some((poll) => has(poll, pair) || poll.pairs.some(([, value]) => value !== null && value === pair[1]))
  const isSkipped = ({ pair: [position], ack }: Known) =>
    polls.some((poll) => covers(poll, position) && !positionsOf(poll).includes(position)) ||
    polls.some(({ removedBefore = -Infinity, end }) => position < removedBefore && ack && end < ack.call)
  const isLate = ({ pair, ack }: Known) =>
    known.some((other) => ack && other.ack && other.ack.end < ack.call && other.pair[0] > pair[0])
  const isReordered = ({ pair, ack }: Known) =>
    known.some(({ pair: [position], ack: other }) => {
      if (ack?.process === undefined || other?.process !== ack.process || position <= pair[0]) return false
      const attempts = writes.filter(({ value, result }) => value !== null && value === pair[1] && result === undefined)
      if (attempts.some(({ call }) => call <= other.end)) return false
      return other.end <= ack.call && new Set([other.call, other.end, ack.call, ack.end]).size > 1
    })
  const back = polls.flatMap(({ from, pairs }) =>
    pairs.flatMap(([position, value], place) => {
      const before = pairs.slice(0, place).filter(([at]) => at >= (from ?? at))
      const highest = before.find(([at]) => before.every(([other]) => other <= at))
      if (highest === undefined ? position >= (from ?? position) : position > highest[0]) return []
      return { position, isRepeat: highest?.[0] === position && highest[1] === value }
    }),
  )
  const goingBack = (isRepeat: boolean) =>
    new Set(back.filter((each) => each.isRepeat === isRepeat).map(({ position }) => position)).size
  return new Map<LogAnomalyKind, number>([
    ['lost write', known.filter(isLost).length],
    ['divergence', known.length - new Set(known.map(({ pair }) => pair[0])).size],
    ['duplicate entry', goingBack(true)],
    ['reordered entries', goingBack(false)],
    ['skipped entry', known.filter((each) => isSkipped(each) && !isLost(each)).length],
    ['reordered writes', rules.realTimeOrder ? 0 : known.filter(isReordered).length],
    ['order against real time', rules.realTimeOrder ? known.filter(isLate).length : 0],
    [
      'unseen tail',
      Math.max(
        0,
        ...finals.map(({ node }) =>
          unseenAt(
            known,
            polls,
            finals.filter((each) => each.node === node),
          ),
        ),
      ),
    ],
  ])
}

/** Counts the entries from the one that the last empty poll of a node waits for, if the node has waited 5 s. */
function unseenAt(known: readonly Known[], polls: readonly Polled[], finals: readonly Polled[]): number {
  const afterPolled = Math.max(...polls.flatMap(positionsOf)) + 1
  const awaited = ({ from, removedBefore = -Infinity, pairs }: Polled) =>
    known.filter(({ pair }) => pairs.length === 0 && pair[0] >= Math.max(from ?? afterPolled, removedBefore))
  const rest = finals.map(awaited).findLast(({ length }) => length > 0) ?? []
  const [first] = rest.toSorted((a, b) => a.pair[0] - b.pair[0])
  if (first === undefined) return 0
  const goesPast = (poll: Polled) =>
    [...positionsOf(poll), (poll.removedBefore ?? -Infinity) - 1].some((at) => at >= first.pair[0])
  const waits = finals.filter(
    (poll, place) => awaited(poll).includes(first) && poll.call > first.since && !finals.slice(place).some(goesPast),
  )
  // Half a second counts if it lies in one of these polls or at most 2.5 s after one, and between the first and the last end.
  const halves = waits.flatMap(({ call, end }) =>
    Array.from({ length: 2 * (end - call) + 5 }, (_, step) => call + step / 2),
  )
  const isInside = (time: number) => time >= (waits[0]?.end ?? 0) && waits.some(({ end }) => time < end)
  return new Set(halves.filter(isInside)).size >= 10 ? rest.length : 0
}
