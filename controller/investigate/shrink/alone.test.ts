import { expect, test } from 'vitest'
import type { FaultEvidence, Plan } from '../../../nemesis/plan/plan.ts'
import { planProblem } from '../../../nemesis/plan/plan-schema.ts'
import { failuresOf } from '../../../results/findings/failures.ts'
import { soughtOf } from '../../../results/findings/wanted.ts'
import { crashNamed, failedWith, validRun } from '../../../results/store/examples.fixture.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import { finishedRun } from '../../run/parallel/finished-run.ts'
import { storedPlan } from '../../tests/fixtures/stored-plans.ts'
import type { Trials } from '../try-plans.ts'
import { alone, aloneBudget } from './alone.ts'

const drawn = storedPlan('general-scenarios')
const plan: Plan = { ...drawn, scenarios: { ...drawn.scenarios!, playsOnce: true, endsMain: true } }
const valid = validRun().outcome!

/** A node crashes at 14 s, in the fourth test. */
const crash = crashNamed('SIGSEGV', 14e6)
const crashed: Outcome = { ...failedWith(valid, crash), counts: { ...valid.counts, ok: 300 } }
const evidence = ['s1', 's2', 's3', 's4'].map(
  (id, at) => ({ planned: { id: `${id}.1` }, beganUs: 1e6 + 4e6 * at, endedUs: 3e6 + 4e6 * at }) as FaultEvidence,
)

const idsOf = ({ scenarios }: Plan): string => scenarios?.list.map(({ id }) => id).join(' ') ?? ''
const writesFirst = ({ scenarios }: Plan): boolean => scenarios?.list[0]?.steps[0]?.step === 'fill'

async function search(
  fails: (tried: Plan) => boolean,
  mode: Trials['mode'] = 'sim',
  outcome = crashed,
  run = { plan, evidence },
) {
  const tried: Plan[] = []
  const doRuns: Trials['doRuns'] = async ({ next, onFinished }) => {
    for (let run = next(); run !== undefined; run = next()) {
      tried.push(run.plan)
      onFinished(finishedRun(run, fails(run.plan) ? crashed : valid, { seconds: 1 }))
    }
  }
  const trials = { mode, root: '', signal: new AbortController().signal, doRuns }
  const sought = soughtOf(failuresOf(plan.system.name, crashed)[0]!)
  const found = await alone({ ...run, outcome }, sought, { trials, forMs: aloneBudget.mostMs })
  expect(tried.map(planProblem).filter(Boolean)).toEqual([])
  expect(tried.filter(({ scenarios }) => scenarios && !scenarios.endsMain)).toEqual([])
  return { ...found, tried }
}

test('a test that fails alone needs one try', async () => {
  const { hit, tried } = await search(() => true)
  expect([idsOf(hit!.plan), tried.length]).toEqual(['s4', 1])
})

test.each<[string, (tried: Plan) => boolean, string]>([
  ['the test before it', (tried) => idsOf(tried).includes('s3'), 's3'],
  ['both tests', (tried) => idsOf(tried).includes('s3 s4'), 's3 s4'],
  ['many writes', (tried) => writesFirst(tried), 's4'],
  ['all earlier tests', (tried) => idsOf(tried).startsWith('s1 s2 s3 s4'), 's1 s2 s3 s4'],
])('a failure that needs %s gets no more than that', async (_what, fails, ids) => {
  expect(idsOf((await search(fails)).hit!.plan)).toBe(ids)
})

test('a test that has failed before its first fault is tried first', async () => {
  const failures = [{ ...crash, timesUs: [16e6], test: { kind: 'scenario', name: '', scenarioId: 's5' } } as const]
  expect(idsOf((await search(() => true, 'sim', { ...crashed, failures })).hit!.plan)).toBe('s5')
})

test.each(['sim', 'real'] as const)('a failure that does not recur gets only the budget: %s', async (mode) => {
  const { hit, rate, tried } = await search(() => false, mode)
  expect([hit, rate, tried.length]).toEqual([undefined, undefined, aloneBudget[mode].tries])
})

test('real processes get a rate, without the tries that chose the plan', async () => {
  const { measured, rate } = await search(({ seed }) => seed !== 'try-1' && seed !== 'try-4', 'real')
  expect(measured.map(({ seed }) => seed)).toEqual(['try-3', 'try-4', 'try-5', 'try-6'])
  expect(rate).toEqual({ hits: 3, tries: 4 })
})

test('the rate of timed faults is that of the plan which has failed, with all its rounds', async () => {
  const timed = { ...storedPlan('timed-faults'), system: plan.system }
  const evidence = timed.faults.slice(0, 1).map((planned) => ({ planned, beganUs: 1e6, endedUs: 2e6 }) as FaultEvidence)
  const { tried } = await search(() => true, 'real', crashed, { plan: timed, evidence })
  expect(tried.map(({ faults }) => faults.length)).toEqual([3, 3, 3, 3, 3])
})
