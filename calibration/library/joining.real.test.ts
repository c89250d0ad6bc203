/** Nodes that join by themselves, in simulation. The seed fixes each outcome. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { plansOfCommand } from '../../controller/planner/commands.fixture.ts'
import { runSimulated } from '../../controller/simulate/simulate.ts'

async function simulated(words: string) {
  const system = join(import.meta.dirname, 'joining.yaml')
  const [plan] = plansOfCommand(['simulate', '--system', system, ...words.split(' ')])
  return runSimulated(plan!, { repeats: 'never' })
}

const changes = '--nodes 3 --clients 3 --with rate=5 --time 20 --fault-length 5 --calm 1 --seed v2-plain-1'

test.each([
  ['replace', ['leaving', 'removed', 'wiped', 'joining', 'learner', 'member']],
  ['remove', ['leaving', 'removed', 'learner', 'member']],
])('membership:%s leads through %j, and breaks no rule', { tags: ['slow'] }, async (change, expected) => {
  const { events, outcome } = await simulated(`${changes} --faults membership:${change}`)
  const states = events.flatMap((event) => (event.type === 'member' ? event.state : []))
  expect([outcome.outcome, states.slice(0, expected.length)], outcome.cause).toEqual(['valid', expected])
})
