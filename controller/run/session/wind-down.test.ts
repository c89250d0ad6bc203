import { expect, test } from 'vitest'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { runModel } from './model-cluster.fixture.ts'

const pause = { id: 'f1', fault: 'pause', target: { pick: 'these', draw: 0, nodes: ['n1'] }, begin: { atMs: 2000 } }
const long: Partial<Plan> = { durationMs: 60_000, faults: [{ ...pause, forMs: 2000 }], sweep: true }

test('a run that is out of time ends its faults, skips the sweep, and still gets its verdict', () => {
  const whole = runModel({ plan: long })
  const cut = runModel({ plan: long, windDownAtUs: 10e6 })
  expect(whole.system.actions).toContainEqual(expect.stringContaining('kill'))
  expect(cut.system.actions).toEqual(['pause n1', 'resume n1'])
  expect([cut.outcome.outcome, cut.shortened?.isOutOfTime, cut.seconds < 15]).toEqual(['valid', true, true])
})

test('it does not heal a stall that a liveness check is waiting for', () => {
  const livenessCheck = [{ task: 'leader-away', fault: 'partition', draw: 1 }] as const
  const plan = { ...long, examination: livenessCheck, end: { recovery: 'open' } } as const
  const { outcome } = runModel({ plan, model: { toElect: 3 }, windDownAtUs: 10e6 })
  expect(outcome.problems?.map(({ name }) => name)).toEqual(['no progress'])
})

test('a node that does not return from a sweep that was cut short still fails the run', () => {
  const model = { follows: (_node: string, { hasRestarted }: { hasRestarted: boolean }) => !hasRestarted }
  const plan = { ...long, durationMs: 8000 }
  const { outcome, system } = runModel({ plan, model, windDownAtUs: 9.5e6 })
  expect(system.actions.filter((action) => action.startsWith('kill'))).toHaveLength(1)
  expect(outcome.outcome).toBe('stuck')
})
