/** The titles number the bugs instead of naming them, because the set is a blind test of the fault search. */
import { globSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { checkedPlan } from '../../controller/planning/inputs/read-plan.ts'
import { plansOfCommand } from '../../controller/planning/planner/commands.fixture.ts'
import { simulateToStore } from '../../controller/run/simulate/explain.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { headlineOf } from '../../results/headline/headline.ts'
import { trailLines } from '../../results/headline/trail.ts'
import { bugs } from './bugs.ts'

const names = Object.keys(bugs)
const plans = join(import.meta.dirname, 'plans')
const planOf = (bug: string): Plan => JSON.parse(readFileSync(join(plans, `${bug}.json`), 'utf8'))

test('the store implements every bug of the table', () => {
  const sources = globSync(join(import.meta.dirname, 'store/*.ts')).map((file) => readFileSync(file, 'utf8'))
  expect(names.filter((bug) => !sources.some((text) => text.includes(`hasBug('${bug}')`)))).toEqual([])
})

test('every bug has one plan, which switches it on', () => {
  expect(readdirSync(plans).sort()).toEqual(names.map((bug) => `${bug}.json`).sort())
  expect(names.map((bug) => planOf(bug).system.options.bug)).toEqual(names)
})

/** The plans of these seven are short, and show that the model of a disk works. */
const diskBugs = names.slice(names.indexOf('short-write-kept'))
const otherBugs = names.filter((name) => !diskBugs.includes(name))

test.for(diskBugs)('the plan of %s fails with it, and passes without it', comparePlan)
test.for(otherBugs)('the plan of bug %$ fails with it, and passes without it', { tags: ['long'] }, comparePlan)

async function comparePlan(name: string): Promise<void> {
  const plan = planOf(name)
  const outcomeWith = async (bug: string) => {
    const options = { ...plan.system.options, bug }
    const system = { ...plan.system, name: join(import.meta.dirname, 'kv.yaml'), options }
    const complete = checkedPlan({ ...plan, system }, { mode: 'sim' })
    return (await runSimulated(complete)).outcome.outcome
  }
  expect(await outcomeWith(name)).toBeOneOf(['illegal', 'stuck', 'node-crash', 'invariant'])
  expect(await outcomeWith('none')).toBe('valid')
}

test('a failure names its disk event, and says that its plan passes without the fault', async () => {
  const plan = planOf('failed-sync-repeated')
  const system = { ...plan.system, name: join(import.meta.dirname, 'kv.yaml') }
  const { outcome } = await simulateToStore(checkedPlan({ ...plan, system }, { mode: 'sim' }))
  const { clues, faults, trail } = headlineOf(outcome)
  expect(clues).toContainEqual({ text: 'The same plan passes without disk:sync.' })
  expect(clues.slice(1, 3).map(({ text }) => text)).toEqual([
    expect.stringMatching(/^Struck call in writeRecords .* the sync of log-\d+ on n\d failed with EIO\.$/),
    expect.stringMatching(
      /^That error was caught in writeRecords .*\. In its next acknowledgement, at .* n\d accepted an append of n\d\.$/,
    ),
  ])
  expect(faults).toContainEqual(expect.stringMatching(/disk: .* sync.* fails/))
  expect(
    trailLines(trail)
      .filter((line) => /EIO|loses power, and/.test(line))
      .slice(0, 3),
  ).toEqual([
    expect.stringMatching(/gets EIO from the sync of \d+ bytes at [\d,]+ of log-\d+/),
    expect.stringContaining('logs: cannot sync the log, trying again'),
    expect.stringMatching(/loses power, and with it \d+ bytes at [\d,]+ of log-\d+, whose sync had failed/),
  ])
})

test('a message that arrives after the end of a run does not crash the simulation', { tags: ['long'] }, async () => {
  const system = join(import.meta.dirname, 'kv.yaml')
  const [plan] = plansOfCommand(['simulate', '--system', system, '--seed', 'v6-20679'])
  expect((await runSimulated(plan!)).outcome.outcome).toBe('valid')
})

test.for([
  ['backtrack', 'truncation-leaves-gap', '--seed v6-101 --with rate=3', 'node-crash'],
  ['rounds', 'leader-counts-unsynced-entries', '--seed v6-101 --with rate=2', 'illegal'],
])('%s finds %s, and the correct store passes', { tags: ['long'] }, async ([scenario, bug, more, failure]) => {
  const outcomeWith = async (name = 'none') => {
    const words = `${more} --nodes 3 --time 20 --scenario ${scenario} --set bug=${name}`.split(' ')
    const [plan] = plansOfCommand(['simulate', '--system', join(import.meta.dirname, 'kv.yaml'), ...words])
    return (await runSimulated(plan!)).outcome.outcome
  }
  expect([await outcomeWith(bug), await outcomeWith()]).toEqual([failure, 'valid'])
})
