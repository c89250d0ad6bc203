import { expect, test } from 'vitest'
import type { Model } from '../../base/model.ts'
import { check } from '../check/check.ts'

type Step = Model<unknown, string, unknown>['step']

/** Checks operations that follow each other, each given as its input and output. */
function verdictOf(initial: unknown, step: Step, ...rows: readonly (readonly [string, unknown])[]) {
  const operations = rows.map(([input, output], id) => ({
    id,
    process: 0,
    input,
    output,
    call: 2 * id,
    return: 2 * id + 1,
  }))
  return check({ init: () => initial, step }, operations).verdict
}

test('a step that returns [ok, state] is refused, also if its state is a boolean', () => {
  const message = 'step seems to return [ok, state]; expected a list of the possible next states'
  const register: Step = (state, input, output) => (input === 'read' ? [output === state, state] : [true, input])
  expect(() => verdictOf(null, register, ['a', null], ['b', null], ['read', 'a'])).toThrow(message)
  const mutex: Step = (isHeld, input) => (input === 'acquire' ? [!isHeld, true] : [isHeld, false])
  expect(() => verdictOf(false, mutex, ['acquire', null], ['acquire', null])).toThrow(message)
})

test.each<[string, (isOk: boolean, state: unknown) => unknown[]]>([
  ['[false] without a state', (isOk, state) => (isOk ? [true, state] : [false])],
  ['[state, ok]', (isOk, state) => [state, isOk]],
])('a step that returns %s is refused too', (_, result) => {
  const register: Step = (state, input, output) =>
    input === 'read' ? result(output === state, state) : result(true, input)
  expect(() => verdictOf(null, register, ['a', null], ['b', null], ['read', 'a'])).toThrow('[ok, state]')
})

test('a nondeterministic step may return a boolean as the first of two states', () => {
  const flag: Step = (state, input, output) => {
    if (input === 'read') return output === state ? [state] : []
    return input === 'toss' ? [false, true] : [true, state]
  }
  expect(verdictOf(null, flag, ['toss', null], ['toss', null])).toBe('valid')
  expect(verdictOf(null, flag, ['perhaps set', null], ['read', true])).toBe('valid')
  expect(verdictOf(null, flag, ['perhaps set', null], ['read', false])).toBe('illegal')
})
