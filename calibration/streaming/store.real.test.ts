import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { checkedPlan } from '../../controller/planning/inputs/read-plan.ts'
import { plansOfCommand } from '../../controller/planning/planner/commands.fixture.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { allBugs } from './bugs.ts'

const system = join(import.meta.dirname, 'kv.yaml')
const slowFollower = 'pause:follower,disk:slow:follower'

async function outcomeOf(plan: Plan, bug: string): Promise<string> {
  const changed = { ...plan, system: { ...plan.system, name: system, options: { bug } } }
  return (await runSimulated(checkedPlan(changed, { mode: 'sim' }))).outcome.outcome
}

test('the store implements every bug of the tables', () => {
  const sources = globSync(join(import.meta.dirname, 'store/*.ts')).map((file) => readFileSync(file, 'utf8'))
  expect(Object.keys(allBugs).filter((bug) => !sources.some((text) => text.includes(`hasBug('${bug}')`)))).toEqual([])
})

test.for([
  ['compacted-position-refused', 'stuck'],
  ['forward-repeated', 'illegal'],
] as const)('the plan of %s fails with it, and passes without it', { tags: ['long'] }, async ([bug, failure]) => {
  const plan: Plan = JSON.parse(readFileSync(join(import.meta.dirname, `plans/${bug}.json`), 'utf8'))
  expect([await outcomeOf(plan, bug), await outcomeOf(plan, 'none')]).toEqual([failure, 'valid'])
})

test.for([
  ['window-slots-leak', '--faults kill:follower --with rate=20', 'stuck'],
  ['second-snapshot-asserts', `--faults ${slowFollower} --start-with ${slowFollower} --with rate=50`, 'node-crash'],
] as const)(
  'chosen faults find %s, and the correct store passes',
  { tags: ['long'] },
  async ([bug, flags, failure]) => {
    const [plan] = plansOfCommand([
      'simulate',
      '--system',
      system,
      ...`--seed v6-1 --nodes 3 --time 10 ${flags}`.split(' '),
    ])
    expect([await outcomeOf(plan!, bug), await outcomeOf(plan!, 'none')]).toEqual([failure, 'valid'])
  },
)
