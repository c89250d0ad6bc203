import { join } from 'node:path'
import { expect, test } from 'vitest'
import { summaryText } from '../../../results/headline/words.ts'
import { systemNamed } from '../../planning/inputs/parts.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { recoveryMsOf } from '../session/slow-operations.ts'
import { runSimulated } from './simulate.ts'

const system = join(import.meta.dirname, '../../tests/fixtures/stores/slow.yaml')

test.for([
  [2500, 5000, /^valid/],
  [40_000, 60_000, /^valid/],
  [4000, 3000, /^harness.*longer than 3 s, raise --op-timeout/s],
] as const)(
  'the trial and the recovery allow writes of %i ms with the timeout of %i ms',
  { tags: ['slow'] },
  async (row) => {
    const [delay, opTimeoutMs, expected] = row
    const options = { system, systemOptions: { delay }, opTimeoutMs, durationMs: 20 * delay, faults: [] }
    const plan = planOf({ ...options, seed: 'v6-plain-1', clients: 3, isSimulated: true })
    const { outcome } = await runSimulated(plan)
    expect(`${outcome.outcome} ${summaryText(outcome)}`).toMatch(expected)
  },
)

test.each([
  [{ opTimeoutMs: 5000 }, 15_000],
  [{ opTimeoutMs: 60_000 }, 195_000],
  [{ opTimeoutMs: 60_000, recoveryMs: 9000 }, 9000],
])('one node with %j has %i ms to recover', (options, recoveryMs) => {
  const plan = planOf({ ...options, system, seed: 'v6-plain-1', isSimulated: true })
  expect(recoveryMsOf(plan, systemNamed(system))).toBe(recoveryMs)
  expect(plan.recoveryMs).toBe('recoveryMs' in options ? recoveryMs : 15_000)
})

test.each([0, 10])(
  'a timeout that the built-in store cannot meet is vacuous, with sessionTtl %i',
  async (sessionTtl) => {
    const options = { opTimeoutMs: 0.01, durationMs: 500, clients: 2, faults: [], sessionTtl }
    const plan = planOf({ ...options, seed: 'v6-plain-1', isSimulated: true })
    const { outcome } = await runSimulated(plan)
    expect(outcome.outcome, summaryText(outcome)).toBe('vacuous')
  },
)
