/** Nodes that join by themselves, in simulation. The seed fixes each outcome. */

import { join } from 'node:path'
import { expect, test } from 'vitest'
import { plansOfCommand } from '../../controller/planning/planner/commands.fixture.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { storedPlan } from '../../controller/tests/fixtures/stored-plans.ts'
import { summaryText } from '../../results/headline/words.ts'

async function simulated(words: string) {
  const system = join(import.meta.dirname, 'joining.yaml')
  const [plan] = plansOfCommand(['simulate', '--system', system, ...words.split(' ')])
  return runSimulated(plan!)
}

const changes = '--nodes 3 --clients 3 --with rate=5 --time 20 --fault-length 5 --calm 1 --seed v6-plain-1'

test.each([
  ['replace', ['leaving', 'removed', 'wiped', 'joining', 'learner', 'member']],
  ['remove', ['leaving', 'removed', 'learner', 'member']],
])('membership:%s leads through %j, and breaks no rule', { tags: ['long'] }, async (change, expected) => {
  const { events, outcome } = await simulated(`${changes} --faults membership:${change}`)
  const states = events.flatMap((event) => (event.type === 'member' ? event.state : []))
  expect([outcome.outcome, states.slice(0, expected.length)], summaryText(outcome)).toEqual(['valid', expected])
})

test('a predecessor that a late request has added again does not keep the new node out', {
  tags: ['long'],
}, async () => {
  const { events, outcome } = await runSimulated(storedPlan('rare/late-add'))
  const reasons = events.flatMap((event) => (event.type === 'member' ? event.why : []))
  expect([outcome.outcome, reasons]).toEqual(['valid', expect.arrayContaining([expect.stringContaining('a new id')])])
})

test.each([
  ['none', 'valid'],
  ['snapshot-sets-term', 'invariant'],
])(
  'a node that joins by itself under partitions, with the bug %s, is %s',
  { tags: ['long'] },
  async (bug, expected) => {
    const plan = storedPlan('rare/snapshot-sets-term', { joinedBug: bug })
    const { outcome } = await runSimulated(plan)
    expect(outcome.outcome).toBe(expected)
  },
)
