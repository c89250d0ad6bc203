import { join } from 'node:path'
import { expect, test } from 'vitest'
import { planOf } from '../planner/planner.ts'
import { runSimulated } from './simulate.ts'

const system = join(import.meta.dirname, '../fixtures/stores/slow.yaml')

test.for([
  [2500, 5000, /^valid/],
  [40_000, 60_000, /^valid/],
  [4000, 3000, /^harness.*longer than 3 s, raise --op-timeout/s],
] as const)('the trial of writes that take %i ms allows the timeout of %i ms', { tags: ['slow'] }, async (row) => {
  const [delay, opTimeoutMs, expected] = row
  const options = { system, systemOptions: { delay }, opTimeoutMs, durationMs: 20 * delay, faults: [] }
  const plan = planOf({ ...options, seed: 'v2-plain-1', clients: 3, recoveryMs: 4 * delay, isSimulated: true })
  const { outcome } = await runSimulated(plan, { repeats: 'never' })
  expect(`${outcome.outcome} ${outcome.cause}`).toMatch(expected)
})
