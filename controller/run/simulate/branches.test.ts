import { expect, test } from 'vitest'
import type { Branch } from '../../../cluster/interfaces/world.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { checkedPlan } from '../../planning/inputs/read-plan.ts'
import { withSeed } from '../../planning/inputs/seed.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { runSimulated, type SimulatedRun } from './simulate.ts'

function withBranch(parent: Plan, branch: Branch): Plan {
  return { ...parent, world: { ...parent.world, branches: [...(parent.world?.branches ?? []), branch] } }
}

const plan = planOf({ seed: 'v6-plain-1', faults: [], durationMs: 600, clients: 2, nodes: 3, isSimulated: true })
const branched = withBranch(plan, { atMs: 200, seed: 'a' })
const until = (ms: number, { history }: SimulatedRun) => history.filter(({ timeUs }) => timeUs < ms * 1000)

test.each([
  ['a run', plan, 200],
  ['a run that has a branch already', branched, 400],
])('a branch of %s keeps its start, and varies the rest', async (_title, parent, atMs) => {
  const child = checkedPlan(withBranch(parent, { atMs, seed: 'b' }), { mode: 'sim' })
  const [before, after] = [await runSimulated(parent), await runSimulated(child)]
  expect(until(atMs, after)).not.toEqual([])
  expect(until(atMs, after)).toEqual(until(atMs, before))
  expect(until(600, after)).not.toEqual(until(600, before))
})

test('a new seed drops the branches', () => {
  expect(withSeed(branched, 'new')).toEqual(withSeed(plan, 'new'))
})
