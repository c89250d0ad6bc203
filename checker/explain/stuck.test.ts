import { expect, test } from 'vitest'
import { check } from '../api/check.ts'
import { diagnose } from '../api/diagnose.ts'
import type { Model } from '../base/model.ts'
import type { Operation } from '../base/operation.ts'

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
