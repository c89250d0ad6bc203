import { expect, test } from 'vitest'
import type { Plan } from '../../nemesis/plan.ts'
import { soughtOf } from '../../results/findings/wanted.ts'
import { trialsWith } from '../batch/trials.fixture.ts'
import type { Trials } from '../batch/try-plans.ts'
import { planOf } from '../planner/planner.ts'
import { simulatedRate } from './example.ts'
import { shrink } from './shrink.ts'

const signature = 'raft-kv/stuck'
const stuck = soughtOf({ signature, outcome: 'stuck', symptoms: [], explains: [] })
const plan = planOf({ isVaried: false, durationMs: 60_000, seed: '1', isSimulated: true })

/** Trials of a system that gets stuck exactly if the plan meets the condition. */
function stuckIf(isStuck: (plan: Plan) => boolean): Trials {
  return trialsWith((tried) => (isStuck(tried) ? 'stuck' : 'valid'))
}

const forMs = Number.POSITIVE_INFINITY

test.each<[string, (plan: Plan) => boolean, object]>([
  [
    'everything, if the system always fails',
    () => true,
    { faults: [], clients: 1, durationMs: 500, system: { nodes: 3 }, workload: { options: { keys: 1, rate: 1 } } },
  ],
  [
    'all faults but the one that matters, which becomes short and early',
    ({ faults }) => faults.some(({ fault }) => fault === 'kill'),
    { faults: [{ fault: 'kill', forMs: 100 }], clients: 1, system: { nodes: 3 } },
  ],
  [
    'all faults but two that only fail together',
    ({ faults }) => ['kill', 'partition'].every((name) => faults.some(({ fault }) => fault === name)),
    { faults: [{ forMs: 100 }, { forMs: 100 }] },
  ],
  [
    'nothing that the failure needs',
    ({ clients, durationMs }) => clients >= 3 && durationMs >= 7_000,
    { clients: 3, durationMs: 7_000 },
  ],
])('leaves out %s', async (_what, isStuck, smallest) => {
  expect(plan.faults.length).toBeGreaterThan(5)
  expect(await shrink(plan, stuck, { forMs, trials: stuckIf(isStuck) })).toMatchObject(smallest)
})

test('a plan that fails with one of fifty seeds does not replace one that always fails', async () => {
  const isStuck = ({ faults, seed }: Plan): boolean => faults.length > 2 || Number(seed) % 50 === 0
  const { faults } = await shrink(plan, stuck, { forMs, trials: stuckIf(isStuck) })
  expect(faults).toHaveLength(3)
})

test('without time left, the plan stays as it is', async () => {
  const trials = stuckIf(() => true)
  expect(await shrink(plan, stuck, { forMs: 0, trials })).toBe(plan)
  expect(await shrink(plan, stuck, { forMs, trials: { ...trials, signal: AbortSignal.abort() } })).toBe(plan)
})

test('a rate is measured until the plan has failed three times, or the time is over', async () => {
  let runs = 0
  const trials = stuckIf(() => ++runs % 50 === 0)
  expect(await simulatedRate(plan, stuck.finding, trials, forMs)).toEqual({ hits: 3, tries: 150 })
  const never = stuckIf(() => false)
  expect(await simulatedRate(plan, stuck.finding, never, 0)).toEqual({ hits: 0, tries: 20 })
})
