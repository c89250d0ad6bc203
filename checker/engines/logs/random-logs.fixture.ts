/** Random histories of logs: legal ones, the anomalies to plant in them, and small arbitrary ones. */
import type { Chance } from '../../tests/chances.fixture.ts'
import type { LogOperation, LogValue, Pair } from './operations.ts'
import type { LogAnomalyKind } from './violation.ts'

export interface Sent {
  /** By default, each write has its own process. */
  process?: number
  key: string
  value: LogValue
  result: number | null | 'failed' | undefined
  call: number
  end: number
}

export interface Polled {
  key: string
  node: string
  from: number | null
  removedBefore?: number | undefined
  pairs: Pair[]
  call: number
  end: number
}

/** A history that tests may change. Times are in seconds. */
export interface Sketch {
  readonly writes: Sent[]
  readonly polls: Polled[]
}

export function operationsIn({ writes, polls }: Sketch): LogOperation[] {
  return [...writes, ...polls].map((each, id): LogOperation => {
    const base = { id, process: id, call: each.call * 1e6, return: each.end * 1e6 }
    if ('pairs' in each) {
      const { key, node, from, removedBefore, pairs } = each
      const input = { kind: 'poll', f: 'poll', node, from: [[key, from]], hasSeveralKeys: false } as const
      return { ...base, input, output: [{ key, from, removedBefore, pairs }] }
    }
    const { key, value, result } = each
    const input = { kind: 'write', f: value === null ? 'delete' : 'send', node: 'n1', key, value } as const
    return {
      ...base,
      process: each.process ?? id,
      input,
      output: result,
      ...(result === undefined && { return: Infinity }),
    }
  })
}

const finalTime = 1000

/** A correct system with lagging nodes, compactions and timeouts. Positions are even, so each is followed by a gap. */
export function legalSketch(chance: Chance): Sketch {
  const sketch: Sketch = { writes: [], polls: [] }
  for (const key of ['j', 'k'].slice(chance(2))) {
    const log: Pair[] = []
    let firstKept = 0
    const poll = (time: number, node: string, from: number, most: number) => {
      const pairs = log.filter(([position]) => position >= Math.max(from, firstKept)).slice(0, most)
      const removedBefore = from < firstKept ? firstKept : undefined
      sketch.polls.push({ key, node, from, removedBefore, pairs, call: time - chance(3), end: time + chance(3) })
    }
    for (let time = 0, steps = 20 + chance(60); time < steps; time++) {
      const last = log.at(-1)?.[0] ?? 0
      if (chance(40) === 0) firstKept = Math.max(firstKept, chance(last + 1))
      if (time > 0 && chance(2) === 0) {
        poll(time, `n${1 + chance(2)}`, chance(last + 3), chance(6))
        continue
      }
      const value = chance(5) === 0 ? null : time
      const position = last + 2 * (1 + chance(3))
      const outcome = time === 0 ? 'ok' : ((['failed', 'never', 'late', 'nothing'] as const)[chance(12)] ?? 'ok')
      const isStored = outcome === 'ok' || outcome === 'late' || (outcome === 'nothing' && value !== null)
      if (isStored) log.push([position, value])
      const result = {
        ok: position,
        failed: 'failed',
        never: undefined,
        late: undefined,
        nothing: isStored ? position : null,
      } as const
      const call = time - chance(outcome === 'late' ? 20 : 3)
      sketch.writes.push({ key, value, result: result[outcome], call, end: time + chance(3) })
    }
    for (const node of ['n1', 'n2']) poll(finalTime, node, 0, log.length)
  }
  return sketch
}

/** Each plants one anomaly, and returns false if the history has no place for it. */
export const plants: Readonly<
  Record<Exclude<LogAnomalyKind, 'unrequested key'>, (sketch: Sketch, chance: Chance) => boolean>
> = {
  'phantom entry': (sketch, chance) => insert(sketch, chance, () => 'new'),
  'aborted read': (sketch, chance) =>
    insert(sketch, chance, ({ key }) => {
      sketch.writes.push({ key, value: 'new', result: 'failed', call: -50, end: -49 })
      return 'new'
    }),
  'duplicate entry': (sketch, chance) => insert(sketch, chance, (_, [, value]) => value),
  'lost write'(sketch, chance) {
    const found = pick(innerPairs(sketch, true), chance)
    if (found === undefined) return false
    const [position] = found.pair
    const { key } = found.poll
    if (!sketch.writes.some((write) => write.key === key && write.result === position)) return false
    for (const poll of sketch.polls) if (poll.key === key) poll.pairs = poll.pairs.filter(([at]) => at !== position)
    return true
  },
  divergence(sketch, chance) {
    const found = pick(innerPairs(sketch, true), chance)
    if (found === undefined) return false
    sketch.writes.push({ key: found.poll.key, value: 'new', result: undefined, call: -50, end: 0 })
    found.poll.pairs[found.place] = [found.pair[0], 'new']
    return true
  },
  'reordered entries'(sketch, chance) {
    const found = pick(innerPairs(sketch, chance(2) === 0), chance)
    found?.poll.pairs.push(...found.poll.pairs.splice(found.place, 1))
    return found !== undefined
  },
  'skipped entry'(sketch, chance) {
    // The final read of the other node still shows the entry.
    const isShown = ({ poll, pair }: Inner) =>
      sketch.polls.some((other) => other !== poll && other.call > 500 && other.pairs.includes(pair))
    const found = pick(innerPairs(sketch, chance(2) === 0).filter(isShown), chance)
    found?.poll.pairs.splice(found.place, 1)
    return found !== undefined
  },
  'reordered writes'(sketch, chance) {
    for (const write of sketch.writes) write.process = -1
    return plants['order against real time'](sketch, chance)
  },
  'order against real time'({ writes }, chance) {
    const acknowledged = writes.filter(({ key, result }) => key === 'k' && typeof result === 'number')
    const write = pick(acknowledged.slice(1), chance)
    return write !== undefined && Object.assign(write, { call: -50, end: -49 }) === write
  },
  'unseen tail'(sketch, chance) {
    const found = pick(innerPairs(sketch, true), chance)
    if (found === undefined) return false
    const { poll, pair, place } = found
    poll.pairs.length = place + 1
    for (let call = finalTime + 5; call < finalTime + 12; call++) {
      sketch.polls.push({ key: poll.key, node: poll.node, from: pair[0] + 1, pairs: [], call, end: call + 0.5 })
    }
    return true
  },
}

interface Inner {
  readonly poll: Polled
  readonly pair: Pair
  readonly place: number
}

/** The pairs that are not the last one of their poll, in the last poll of each node or in the other polls. */
function innerPairs({ polls }: Sketch, isFinal: boolean): Inner[] {
  return polls
    .filter(({ call }) => call > 500 === isFinal)
    .flatMap((poll) => poll.pairs.slice(0, -1).map((pair, place) => ({ poll, pair, place })))
}

/** Adds a value to one poll, in the gap after one of its entries that is not a delete. */
function insert(sketch: Sketch, chance: Chance, valueFor: (poll: Polled, before: Pair) => LogValue): boolean {
  const found = pick(
    innerPairs(sketch, chance(2) === 0).filter(({ pair }) => pair[1] !== null),
    chance,
  )
  found?.poll.pairs.splice(found.place + 1, 0, [found.pair[0] + 1, valueFor(found.poll, found.pair)])
  return found !== undefined
}

function pick<T>(items: readonly T[], chance: Chance): T | undefined {
  return items[chance(items.length || 1)]
}

/** Draws from few positions, values and times, so that they often collide. Most polls return written entries. */
export function arbitrarySketch(chance: Chance): Sketch {
  const values = [null, 'a', 'b', 'c', 'd']
  const stored: Pair[] = []
  const writes = Array.from({ length: 1 + chance(5) }, (_, place): Sent => {
    const [value = null, position, call] = [pick(values, chance), chance(8), chance(5)]
    const result = pick(
      [position, position, position, undefined, 'failed', value === null ? null : undefined] as const,
      chance,
    )
    if (result === position || chance(result === undefined ? 2 : 10) === 0) stored.push([position, value])
    return { process: -1 - (place % 2), key: 'k', value, result, call, end: call + chance(3) }
  })
  stored.sort((a, b) => a[0] - b[0])
  const polls = Array.from({ length: 1 + chance(6) }, (): Polled => {
    const [from, call] = [chance(6) === 0 ? null : chance(6), 2 + chance(14)]
    const pairs = stored.filter(([position]) => position >= (from ?? 0) && chance(6) > 0).slice(0, chance(5))
    if (chance(10) === 0) pairs.splice(chance(3), 0, pick(stored, chance) ?? [0, 'a'])
    if (chance(20) === 0) pairs.push([chance(8), pick(values, chance) ?? null])
    const removedBefore = chance(8) === 0 ? chance(6) : undefined
    return { key: 'k', node: `n${chance(2)}`, from, removedBefore, pairs, call, end: call + chance(4) }
  })
  return { writes, polls }
}
