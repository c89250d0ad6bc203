import { expect, onTestFinished, test } from 'vitest'
import { conform } from '../../cluster/interfaces/workload-spec.ts'
import type { Op, WorkloadVerdict } from '../checking/op.ts'
import { guardedCheck, timeLimitsMs, withGuardedResults } from './guard.ts'
import { defineWorkload } from './workload.ts'

const workload = { ...defineWorkload({ name: 'own', operations: {} }), source: 'own.ts' }
const history = [{ index: 0 }, { index: 2 }] as Op[]
const violation = { kind: 'duplicate id', text: 'Two clients got the id 5', operations: history }
const checked = (changes: object) =>
  guardedCheck(workload, () => ({ ...violation, ...changes }) as WorkloadVerdict)(history)

test.each([
  {},
  { focus: { wrong: { index: 2 }, source: { index: 0 }, flaw: 'repeated', value: 5 } },
  { key: 'k', damage: '1 of 2', notes: ['a'], confirmed: true, arrows: [{ from: 0, to: 1, text: 'before' }] },
  { key: null, notes: undefined, operations: [{ index: 2, text: 'the second' }] },
])('a violation with %j is accepted', (changes) => {
  expect(checked(changes)).toEqual({ ...violation, ...changes })
})

test.each<[string, unknown]>([
  ['kind', undefined],
  ['text', 5],
  ['focus', { wrong: 0 }],
  ['focus', { wrong: { index: 1 } }],
  ['focus', { wrong: { index: 0 }, flaw: 'odd', value: 5 }],
  ['key', 5],
  ['damage', 3],
  ['notes', 'one'],
  ['notes', [1]],
  ['confirmed', 'yes'],
  ['operations', undefined],
  ['operations', [undefined]],
  ['operations', [{ index: 1 }]],
  ['operations', [{ index: 0, text: {} }]],
  ['arrows', [{ from: 0, to: 2, text: 'before' }]],
  ['arrows', [{ from: 0, to: 1 }]],
])('a violation whose %s is %j is a mistake of the workload', (field, value) => {
  expect(() => checked({ [field]: value })).toThrow(`own.ts returned a violation whose \`${field}\` is `)
})

test('a conversion that hangs is stopped, and blocks its run only once', { tags: ['slow'] }, () => {
  const usual = { ...timeLimitsMs }
  onTestFinished(() => void Object.assign(timeLimitsMs, usual))
  const calls: unknown[] = []
  const returns = (given: unknown): unknown => {
    calls.push(given)
    while (given === 'hang');
    return given
  }
  const start = () => {
    const { get } = withGuardedResults({ ...workload, operations: { get: { returns } } }).operations
    return (given: string) => conform(get!.returns!, given, { f: 'get', key: 'k' })
  }
  const convert = start()
  expect(convert('first')).toBe('first')
  timeLimitsMs.client = 200
  for (const given of ['hang', 'late']) expect(() => convert(given)).toThrow('`returns` of get did not return within')
  Object.assign(timeLimitsMs, usual)
  expect([start()('next run'), calls.includes('late')]).toEqual(['next run', false])
})
