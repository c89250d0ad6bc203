import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { hasGo } from '../../cluster/definitions/project/go/go.fixture.ts'
import { checkedPlan } from '../../controller/planning/inputs/read-plan.ts'
import { runSimulated, type SimulateOptions } from '../../controller/run/simulate/simulate.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { headlineOf } from '../../results/headline/headline.ts'
import { cluesIn } from '../../results/store/failure.ts'

const read = (file: string): string => readFileSync(join(import.meta.dirname, file), 'utf8')

/** The seed also decides the order of goroutines, and each change of the simulation may give it another order. */
const mostSeeds = 20

test('the store implements every bug of the table', () => {
  const bugs = read('bugs.go').match(/\w+(?= bug = "(?!none))/g) ?? []
  const sources = globSync('*.go', { cwd: import.meta.dirname }).map(read)
  expect(bugs).toHaveLength(10)
  expect(bugs.filter((bug) => !sources.some((text) => new RegExp(`planted [!=]= ${bug}\\b`).test(text)))).toEqual([])
})

describe.skipIf(!hasGo)('a stored plan fails with its bug, and passes without it (needs go)', () => {
  test('append-after-stepdown', async () => {
    await comparePlan('append-after-stepdown', 'invariant')
  })

  test.for([
    ['candidate-takes-older-term', 'invariant'],
    ['lease-on-wall-clock', 'illegal'],
    ['old-reply-confirms-read', 'illegal'],
    ['waiter-closed-twice', 'node-crash'],
    ['snapshot-not-synced', 'node-crash'],
    ['torn-record-fatal', 'node-crash'],
  ] as const)('%s', { tags: ['long'] }, async ([bug, failure]) => {
    await comparePlan(bug, failure)
  })
})

test('the stall of a deadlock names both of its locks (needs go)', { tags: ['long'], skip: !hasGo }, async () => {
  const { clues } = headlineOf(await comparePlan('install-waits-under-lock', 'stuck'))
  expect(clues).toContainEqual({ text: expect.stringMatching(/waited for `mu`.*compact/) })
  expect(clues).toContainEqual({ text: expect.stringMatching(/waited for `snapshotMu`.*InstallSnapshot/) })
})

test('a stale read has the stack of its handler (needs go)', { tags: ['long'], skip: !hasGo }, async () => {
  const plan: Plan = JSON.parse(read('plans/old-reply-confirms-read.json'))
  const outcome = await outcomeOf({ ...plan, seed: '1' }, 'old-reply-confirms-read', { takesStacks: true })
  expect(cluesIn(outcome)?.sources[0]?.stack).toMatchObject([
    { name: 'main.respond' },
    { name: 'main.(*Node).serveOperation' },
  ])
})

/** Returns the outcome of the first seed that fails. */
async function comparePlan(bug: string, failure: string) {
  const plan: Plan = JSON.parse(read(`plans/${bug}.json`))
  for (let seed = 1; seed <= mostSeeds; seed++) {
    const seeded = { ...plan, seed: String(seed) }
    const outcome = await outcomeOf(seeded, bug)
    if (outcome.outcome === 'valid') continue
    expect([outcome.outcome, (await outcomeOf(seeded, 'none')).outcome]).toEqual([failure, 'valid'])
    return outcome
  }
  return expect.unreachable(`${bug} has passed with ${mostSeeds} seeds`)
}

async function outcomeOf(plan: Plan, bug: string, options: SimulateOptions = {}) {
  const system = {
    ...plan.system,
    name: join(import.meta.dirname, 'kv.yaml'),
    options: { ...plan.system.options, bug },
  }
  return (await runSimulated(checkedPlan({ ...plan, system }, { mode: 'sim' }), options)).outcome
}
