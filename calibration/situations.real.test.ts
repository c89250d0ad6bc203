/** Each scenario with an aim reaches it, with and without pre-vote, and with calls and one-way messages. */

import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withTasks } from '../controller/planning/inputs/fewer-faults.ts'
import { plansOfCommand } from '../controller/planning/planner/commands.fixture.ts'
import { runSimulated } from '../controller/run/simulate/simulate.ts'
import { storedPlan } from '../controller/tests/fixtures/stored-plans.ts'
import type { Plan } from '../nemesis/plan/plan.ts'
import { scenarioAims } from '../results/analysis/coverage/scenario-aims.ts'
import { outcomeJson } from '../results/headline/outcome-file.ts'

const library = ['--system', join(import.meta.dirname, 'library/kv.yaml')]
const builtIn = ['--audit']
const stores = {
  'calls and pre-vote': library,
  'calls and no pre-vote': [...library, '--set=bug=no-pre-vote'],
  'one-way messages and pre-vote': [...builtIn, '--set=preVote=true'],
  'one-way messages and no pre-vote': [...builtIn, '--set=preVote=false', '--set=checkQuorum=false'],
}

function play(store: readonly string[], scenario: string, seed = 'v6-plain-1') {
  const flags = `--seed ${seed} --scenario ${scenario} --faults hold,partition,kill,pause --nodes 5 --clients 3 --with rate=5 --time 13`
  const [plan] = plansOfCommand(['simulate', ...store, ...flags.split(' ')])
  return playOnce(plan!)
}

async function playOnce(plan: Plan) {
  // The scenario is played once. The rest of the run has the operations for a verdict.
  const scenarios = { ...plan.scenarios!, healthyWrites: 3, calmMs: plan.durationMs }
  return (await runSimulated(withTasks({ ...plan, scenarios }, () => []))).outcome
}

const cases = Object.entries(stores).flatMap(([name, store]) =>
  [...scenarioAims.keys()].map((scenario) => ({ name, store, scenario })),
)

test.for(cases)('$scenario shows its situation at once, with $name', async ({ store, scenario }) => {
  const { audited, cause, outcome } = outcomeJson(await play(store, scenario))
  expect([outcome, audited?.plays?.s1], cause).toEqual(['valid', true])
})

test('a run says that a scenario has missed its situation', async () => {
  const { notes } = await playOnce(storedPlan('missed-aim'))
  expect(notes.join('\n')).toMatch(/the scenario after-vote had no effect in .*: the messages did not show a voter/)
})
