import { expect, test } from 'vitest'
import { check } from '../api/check.ts'
import { diagnose } from '../api/diagnose.ts'
import type { Model } from '../base/model.ts'
import type { Operation } from '../base/operation.ts'
import { replay } from '../engines/check/replay.ts'
import { objects } from '../models/index.ts'
import { chances } from '../tests/chances.fixture.ts'
import { longestPrefix } from './longest-prefix.ts'

type Call = readonly [input: string, output?: number]

function textOf<S>(model: Model<S, string, number>, calls: readonly Call[], length = 1): string {
  const operations = calls.map(
    ([input, output], id): Operation<string, number> => ({
      id,
      process: id % 2,
      input,
      output,
      call: 2 * id,
      return: 2 * id + length,
    }),
  )
  const [partition] = check(model, operations).partitions
  return partition?.verdict === 'illegal' ? diagnose({ name: 'own', model, operations }, partition).text : 'not illegal'
}

const counter: Model<number, string, number> = {
  init: () => 0,
  step: (count, input, output) => (input === 'bump' ? [count + 1] : (output ?? count) === count ? [count] : []),
}
const bumps = (count: number) => Array.from({ length: count }, (): Call => ['bump', 0])

test('the explanation of an own model begins with the operation that cannot be placed, and the state that it met', () => {
  expect(textOf(counter, [...bumps(11), ['peek', 10], ...bumps(3)])).toBe(
    'The operation that cannot be placed is at event 11, process 1: "peek" -> 10. ' +
      'It met the state 11, after event 10, process 0: "bump" -> 0.',
  )
  expect(textOf(counter, [...bumps(11), ['peek', 11]])).toBe('not illegal')
  expect(textOf(counter, [['peek', 1]])).toContain('It met the initial state 0.')
  expect(textOf(counter, [...bumps(11), ['peek', 3], ...bumps(3)], 3)).toContain('it overlaps 2 operations')
})

test('a state is shown by describeState, or else also if JSON has no form for it', () => {
  const calls: readonly Call[] = [['bump'], ['peek', 0]]
  expect(textOf({ ...counter, describeState: (count) => `${count} bump` }, calls)).toContain('the state 1 bump,')
  const map: Model<ReadonlyMap<string, bigint>, string, number> = {
    init: () => new Map(),
    step: (_, input) => (input === 'bump' ? [new Map([['a', 1n]])] : []),
  }
  expect(textOf(map, calls)).toContain('the state [["a","1n"]],')
})

test('a nondeterministic model shows each state that was possible', () => {
  const lossy: typeof counter = {
    ...counter,
    step: (count, input, output) => (input === 'bump' ? [count, count + 1] : counter.step(count, input, output)),
  }
  expect(textOf(lossy, [...bumps(2), ['peek', 3]])).toContain('the state 0 or 1 or 2,')
})

type Row = readonly [put: number | undefined, taken: number | null, call: number, end: number]

/** The operations of a container, and their diagnosis if they are illegal. */
function containerCase(name: 'queue' | 'stack' | 'priority-queue', rows: readonly Row[]) {
  const model = objects[name]
  const [put, take] = model.functions
  const operations = rows.map(([value, output, call, end], id): Operation<unknown, unknown> => {
    return { id, process: id, input: value === undefined ? { f: take } : { f: put, value }, output, call, return: end }
  })
  const [partition] = check(model, operations).partitions
  const diagnosis = partition?.verdict === 'illegal' ? diagnose({ name, model, operations }, partition) : undefined
  return { model, operations, diagnosis }
}

test('a dequeue that found nothing met the items, and is part of the core', () => {
  const { diagnosis } = containerCase('queue', [
    [1, null, 1, 2],
    [2, null, 3, 6],
    [undefined, null, 5, 8],
    [undefined, 2, 7, 10],
    [undefined, 1, 11, 12],
  ])
  expect(diagnosis?.text).toContain('event 2, process 2: dequeue -> nothing. It met the state [1,2], after event 1')
  expect(diagnosis?.core.map(({ id }) => id)).toContain(2)
})

test.for(['queue', 'stack', 'priority-queue'] as const)(
  'each dead end of a %s has a state, and mentions the operation that it blames',
  { tags: ['slow'] },
  (name) => {
    const below = chances(1)
    let deadEnds = 0
    for (let round = 0; round < 500; round++) {
      const rows = Array.from({ length: 7 }, (_, id): Row => {
        const call = below(12) + (id < 3 ? 0 : 4)
        return id < 3 ? [id + 1, null, call, call + below(6)] : [undefined, below(4) || null, call, call + below(9)]
      })
      const { model, operations, diagnosis } = containerCase(name, rows)
      expect(replay(model, longestPrefix(model, operations).linearization, [])).toBeUndefined()
      if (diagnosis?.focus === undefined) continue
      deadEnds++
      expect(diagnosis.text).toMatch(/It met the (?:initial )?state \[/)
      expect(diagnosis.mentioned).toContain(diagnosis.focus.wrong)
    }
    expect(deadEnds).toBeGreaterThan(50)
  },
)
