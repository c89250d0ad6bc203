import { expect, test } from 'vitest'
import { parse } from 'yaml'
import type { FaultEvidence } from '../../nemesis/plan/plan.ts'
import { builtInFaults } from '../../nemesis/registry.ts'
import type { Outcome } from '../../results/store/outcome.ts'
import { lostStateAdvice, lostStateWarnings } from './lost-state.ts'

type Subject = Parameters<typeof lostStateAdvice>[0]

const subjectOf = (system: Partial<Subject['system']>) => ({ faults: builtInFaults, system }) as Subject
const neverKilled = { vary: { exclude: { kill: "it's in memory", clock: 'no NTP' } } }
const inMemory = { audit: { durable: false } }

test.each([
  [neverKilled, ['partition', 'power'], 'excludes `kill`, but `power`, `crash-point` and `disk-step` also end'],
  [neverKilled, ['restart'], '`disk-step` and `restart` also end'],
  [inMemory, ['kill:leader'], 'excludes no fault. `kill`, `power`, `crash-point` and `disk-step` end'],
])('%j with %j gets a line that removes the advice', (system, used, expected) => {
  const [text = ''] = lostStateAdvice(subjectOf(system), used)
  expect(text).toContain(expected)
  const vary = parse(text.split('`').at(-2) ?? '')
  expect(vary).toMatchObject('vary' in system ? system.vary : {})
  expect(lostStateAdvice(subjectOf({ ...system, vary }), used)).toEqual([])
})

test.each([
  [{}, ['kill', 'power']],
  [{ vary: { exclude: { power: 'it never syncs' } } }, ['kill', 'crash-point']],
  [neverKilled, ['partition', 'pause', 'kill']],
  [inMemory, ['partition', 'pause']],
])('%j with %j gets no advice', (system, used) => {
  expect(lostStateAdvice(subjectOf(system), used)).toEqual([])
})

test.each([
  ['illegal', 'power', 1, ['also end the process']],
  ['illegal', 'kill', 1, ['defaults.faults']],
  ['illegal', 'power', undefined, []],
  ['valid', 'power', 1, []],
])('a run that is %s, and whose fault %s began at %s, warns %j', (outcome, fault, beganUs, texts) => {
  const evidence = [{ planned: { fault }, beganUs }] as FaultEvidence[]
  expect(lostStateWarnings(subjectOf(neverKilled), { outcome } as Outcome, evidence)).toEqual(
    texts.map((text) => expect.stringContaining(text)),
  )
})
