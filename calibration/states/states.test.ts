import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { planOf } from '../../controller/planning/planner/planner.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { migratedPlan } from '../../results/store/migrations/plan.ts'
import { Comparison, losses, tracedRun } from './comparison.ts'

const showing = (bug: string): Plan =>
  migratedPlan(JSON.parse(readFileSync(new URL(`../../regressions/bug-${bug}.json`, import.meta.url), 'utf8')).plan)

const faults = 'partition kill pause power weather clock disk crash-point membership move-leader hold'.split(' ')
const plans: Record<string, () => Plan> = {
  'no bug': () =>
    planOf({ seed: 'v6-1', system: 'raft-kv', isSimulated: true, faults, clients: 3, durationMs: 15_000 }),
  'false acknowledgements': () => showing('append-no-prev-check'),
  'entries that a crash loses': () => showing('ack-before-fsync'),
  'two leaders in a term': () => showing('double-vote'),
}

test.for(Object.entries(plans))(
  'with %s, the traces confirm the state that a report shows',
  { tags: ['slow'] },
  async ([, plan]) => {
    const run = await tracedRun(plan())
    for (const isStored of Object.values(losses)) {
      const { wrong, checked } = new Comparison().add(run, isStored)
      expect(wrong.slice(0, 3)).toEqual([])
      expect(checked.log).toBeGreaterThan(20)
    }
    const swapped = run.traces.map((each) => ({
      ...each,
      node: { n1: 'n2', n2: 'n3', n3: 'n1' }[each.node] ?? each.node,
    }))
    expect(new Comparison().add({ ...run, traces: swapped }).wrong).not.toEqual([])
  },
)
