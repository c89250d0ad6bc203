/** Cases whose nodes are Node.js programs, in simulation. The seed fixes each outcome. */

import { expect, test } from 'vitest'
import { plansOfCommand } from '../controller/planning/planner/commands.fixture.ts'
import { runSimulated } from '../controller/run/simulate/simulate.ts'
import { outcomeJson } from '../results/headline/outcome-file.ts'
import { summaryText } from '../results/headline/words.ts'
import { cases, expectedOutcomeOf, isAlsoSimulated } from './cases.ts'

test.each(cases.filter(isAlsoSimulated))('in simulation: $options', { tags: ['slow'] }, async (each) => {
  const [plan] = plansOfCommand(['simulate', ...each.options.split(' '), '--seed', 'v6-plain-1'])
  const { outcome } = await runSimulated(plan!)
  expect([outcome.outcome, outcomeJson(outcome).invariant?.name], summaryText(outcome)).toEqual([
    expectedOutcomeOf(each),
    each.rule,
  ])
})
