/** The short cases whose nodes are Node.js programs, in simulation. The seed fixes each outcome. */
import { expect, test } from 'vitest'
import { plansOfCommand } from '../controller/planner/commands.fixture.ts'
import { runSimulated } from '../controller/simulate/simulate.ts'
import { cases, isAlsoSimulated } from './cases.ts'

const simulated = cases.filter(isAlsoSimulated)

test.each(simulated)('in simulation: $options', { tags: ['slow'] }, async ({ isCorrect, options }) => {
  const [plan] = plansOfCommand(['simulate', ...options.split(' '), '--seed', 'v2-plain-1'])
  const { outcome } = await runSimulated(plan!, { repeats: 'never' })
  expect(outcome.outcome, outcome.cause).toBe(isCorrect ? 'valid' : 'illegal')
})

const lateRequests = cases.filter(({ options }) => /late-requests.yaml.*duplicating/.test(options))

test.each(lateRequests)('in simulation: $options', { tags: ['slow'] }, async ({ options, rule }) => {
  const [plan] = plansOfCommand(['simulate', ...options.split(' '), '--seed', 'v2-plain-1'])
  const { outcome } = await runSimulated(plan!, { repeats: 'never' })
  expect([outcome.outcome, outcome.invariant?.name], outcome.cause).toEqual([rule ? 'invariant' : 'valid', rule])
})
