import { join } from 'node:path'
import { expect, test } from 'vitest'
import { plansOfCommand } from '../../controller/planning/planner/commands.fixture.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { storedPlan } from '../../controller/tests/fixtures/stored-plans.ts'
import { withRetries } from '../../nemesis/plan/plan.ts'
import { summaryText } from '../../results/headline/words.ts'

const system = join(import.meta.dirname, 'kv.yaml')
const flags = '--seed v6-plain-1 --clients 3 --with rate=10 --set snapshotEvery=10'

test.for([
  ['late-ack', 'read-counts-old-heartbeat', '--nodes 3 --time 4', 'illegal'],
  ['rewind', 'lease-on-wall-clock', '--nodes 3 --time 6 --set reads=lease', 'illegal'],
  ['usurper', 'lease-ignored-by-voter', '--nodes 3 --time 8 --set reads=lease', 'illegal'],
  ['late-vote', 'vote-of-old-term-counts', '--seed v6-plain-10 --nodes 3 --time 4', 'invariant'],
  ['second-term', 'reply-of-old-term-counts', '--nodes 5 --time 6', 'invariant'],
  ['after-snapshot', 'chunk-without-start', '--seed v6-plain-4 --nodes 3 --time 12 --set chunks=3', 'illegal'],
  [
    'hiccup',
    'unwritten-entries-acknowledged',
    '--seed v6-plain-6 --nodes 3 --time 8 --set snapshotEvery=100',
    // The follower goes on after a short write, and cannot read its log at the next start.
    'node-crash',
  ],
])('%s finds %s, and the correct store passes', { tags: ['long'] }, async ([scenario, bug, more, failure]) => {
  const outcomeWith = async (bug = 'none') => {
    const words = `${flags} ${more} --scenario ${scenario} --set bug=${bug}`.split(' ')
    const [plan] = plansOfCommand(['simulate', '--system', system, ...words])
    return (await runSimulated(plan!)).outcome.outcome
  }
  expect([await outcomeWith(bug), await outcomeWith()]).toEqual([failure, 'valid'])
})

test('a death between the two writes of a vote shows vote-and-term-apart', { tags: ['long'] }, async () => {
  const outcomeWith = async (bug: string) =>
    (await runSimulated(storedPlan('rare/vote-and-term-apart', { bug }))).outcome.outcome
  expect([await outcomeWith('vote-and-term-apart'), await outcomeWith('none')]).toEqual(['invariant', 'valid'])
})

// A candidate that has stepped down cannot win, so its second vote breaks no invariant.
test('split-vote gives a hint for same-term-clears-vote, and none for the correct store', {
  tags: ['long'],
}, async () => {
  const hintsWith = async (bug: string) => {
    const words = `${flags} --time 6 --scenario split-vote --set bug=${bug}`.split(' ')
    const [plan] = plansOfCommand(['simulate', '--system', system, ...words])
    const { outcome } = await runSimulated(plan!)
    return [outcome.outcome, ...(outcome.readings ?? []).map(({ name }) => name)]
  }
  expect(await hintsWith('same-term-clears-vote')).toEqual(['valid', 'candidate-voted-for-another'])
  expect(await hintsWith('none')).toEqual(['valid'])
})

test('an append that was applied twice is shown as repeated', { tags: ['long'] }, async () => {
  const more = '--workload append --faults kill:all --time 8 --with opsPerKey=100 --set bug=sessions-not-in-snapshot'
  const [plan] = plansOfCommand(['simulate', '--system', system, ...`${flags} ${more}`.split(' ')])
  const { outcome } = await runSimulated(withRetries(plan!, { repeatShare: 0.5 }))
  expect(summaryText(outcome)).toMatch(/double apply.* was sent again with the same client id and serial/)
  expect(outcome.repeatedWrites).toBeGreaterThan(0)
})
