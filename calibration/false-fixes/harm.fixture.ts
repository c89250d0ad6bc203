/** Simulates the run that shows the harm of a false fix. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { checkedPlan } from '../../controller/planning/inputs/read-plan.ts'
import { plansOfCommand } from '../../controller/planning/planner/commands.fixture.ts'
import { runSimulated, type SimulatedRun } from '../../controller/run/simulate/simulate.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { type Bug, definition, type Harm } from './project.ts'

export function simulateHarm(bug: Bug, run: Harm['run'], project: string): Promise<SimulatedRun> {
  return runSimulated(planOf(bug, run, join(project, definition)))
}

function planOf(bug: Bug, run: Harm['run'], name: string): Plan {
  if (!run.endsWith('.json')) {
    const [plan] = plansOfCommand(['simulate', '--system', name, '--set', `bug=${bug.name}`, ...run.split(' ')])
    if (plan === undefined) throw new Error(`${run} plans no run`)
    return plan
  }
  const plan: Plan = JSON.parse(readFileSync(join(import.meta.dirname, '..', run), 'utf8'))
  const options = { ...plan.system.options, bug: bug.name }
  return checkedPlan({ ...plan, system: { ...plan.system, name, options } }, { mode: 'sim' })
}
