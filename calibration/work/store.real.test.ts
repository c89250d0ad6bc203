/** @module-tag slow */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { runsFor } from '../../controller/planning/suite/runs.ts'
import { suiteOf } from '../../controller/planning/suite/suite.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { type Plan, withRetries } from '../../nemesis/plan/plan.ts'
import type { Step } from '../../nemesis/plan/scenario.ts'

const system = join(import.meta.dirname, 'kv.yaml')

/** The plan with which the suite plays one test. */
function planOfTest(name: string, bug: string): Plan {
  const suite = suiteOf({ system, seed: '1', isSimulated: true, systemOptions: { bug } })
  const tests = suite.tests.filter((each) => each.name === name)
  return runsFor(suite, tests, '1')[0]!.plan
}

const outcomeOf = async (plan: Plan) => (await runSimulated(plan)).outcome

test.for([
  ['long-run', 'drops-late-writes'],
  ['failed-compaction', 'empties-log'],
] as const)('%s writes enough for the bug %s, and the correct store passes', { tags: ['long'] }, async (names) => {
  const [name, bug] = names
  expect((await outcomeOf(planOfTest(name, bug))).outcome).toBe('illegal')
  const { counts, outcome } = await outcomeOf(planOfTest(name, 'none'))
  expect([outcome, counts.ok > 2000]).toEqual(['valid', true])
})

/** The writes of the clients time out behind a stalled disk, and are repeated. The node then loses its power. */
const steps: readonly Step[] = [
  { step: 'choose', as: 'node', role: 'leader', count: 1, outside: [], draw: 0 },
  { step: 'begin', as: 'stall', fault: 'disk', target: { pick: 'stall', draw: 0 }, on: 'node' },
  { step: 'wait', failovers: 0, atLeastMs: 1000 },
  { step: 'begin', as: 'cut', fault: 'power', target: { pick: 'these', draw: 0 }, on: 'node' },
  { step: 'end', fault: 'stall' },
  { step: 'end', fault: 'cut' },
  { step: 'ready', on: 'node', failovers: 4 },
  { step: 'writes', count: 20, outside: [], failovers: 4 },
]

test.for([
  ['hasty-retry', 'illegal'],
  ['none', 'valid'],
] as const)('with the bug %s, retries behind a stalled disk make a run %s', async ([bug, expected]) => {
  const plan = planOfTest('reboot', bug)
  const scenarios = { ...plan.scenarios!, list: [{ id: 's1', name: 'stall', steps }] }
  const { outcome, repeatedWrites } = await outcomeOf(
    withRetries({ ...plan, scenarios, opTimeoutMs: 200 }, { repeatShare: 0 }),
  )
  expect([outcome, Number(repeatedWrites) > 0]).toEqual([expected, true])
})
