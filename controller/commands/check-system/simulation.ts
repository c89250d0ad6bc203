/** The simulated part of `check-system`: one step on Linux, and the whole check elsewhere. */
import type { Obstacle } from '../../../cluster/base/platform.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { plural } from '../../../results/format/figures.ts'
import { refuseUnknownLevels } from '../../planning/inputs/expected-isolation.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { asSimulationUsage, asUsage, partsOf, runtimeOf } from '../../planning/inputs/parts.ts'
import { loopCommand, repeatCommand } from '../../planning/inputs/repeat.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { noFacts, type ProbeFacts } from '../../run/probe/facts.ts'
import { simulatedFacts, type Trial, trialOf, withRemedy } from '../../run/simulate/trial.ts'
import type { Checklist } from './checklist.ts'
import { adviseExclusions } from './faults.ts'
import { tryPayloads } from './payloads.ts'

/** The options of the check, which the advised commands repeat. */
type Given = Partial<PlanOptions>

/** Real runs do not need the simulation, so this step never fails the check. */
export async function trySimulation(checklist: Checklist, plan: Plan, given: Given): Promise<void> {
  const { remedy, runaway, why } = await trialOf(plan)
  if (runaway !== undefined) return checklist.advise(runawayText(runaway, given))
  if (why !== undefined) return checklist.note(`it runs only on real processes: ${withRemedy({ why, remedy })}`)
  checklist.pass(`it can be simulated, and a run repeats exactly: ${simulateCommand(given)}`)
}

/** Checks a system on a machine that cannot test real processes. */
export async function checkSimulated(
  checklist: Checklist,
  { seed, ...given }: PlanOptions,
  obstacle: Obstacle,
): Promise<void> {
  const plan = planOf({ ...given, seed, faults: [], isSimulated: true })
  checklist.note(`only the simulation is checked: ${obstacle.why}`)
  const { name } = plan.system
  const { system: kind } = partsOf(plan)
  refuseUnknownLevels(kind, plan.system)
  try {
    asUsage(name, () => runtimeOf(name, kind, 'sim').isolation?.check(plan.system))
    checklist.pass('the definition is complete')
    const trial = await trialOf(plan)
    tellSimulated(checklist, { plan, trial, facts: trial.why ? noFacts : await simulatedFacts(plan) }, given)
    if (checklist.exitCode === 0 && 'definition' in kind) await tryPayloads(checklist, plan, 'sim')
  } catch (error) {
    throw asSimulationUsage(name, error)
  }
  adviseExclusions(checklist, plan, given)
  const unchecked = 'real processes, faults, failover time and messages between nodes'
  checklist.note(`not checked: ${unchecked}\n  For these, ${obstacle.remedy}`)
  if (checklist.exitCode === 0) checklist.conclusion = `Run a test: ${loopCommand(given)}`
}

/** Reports the trial of a simulation, and the facts of its probe. */
export function tellSimulated(
  checklist: Checklist,
  { facts, plan, trial: { runaway, why } }: { readonly plan: Plan; readonly trial: Trial; readonly facts: ProbeFacts },
  given: Given,
): void {
  if (runaway !== undefined) return checklist.failStore(runawayText(runaway, given))
  if (why !== undefined) return checklist.fail(why)
  checklist.pass(`${plural(plan.system.nodes, 'simulated node')} started and served requests`)
  checklist.addFacts(facts)
}

function simulateCommand({ seed: _seed, ...given }: Given): string {
  return repeatCommand({ ...given, isSimulated: true })
}

function runawayText(cause: string, given: Given): string {
  return `in simulation, ${cause}\n  To get a report: ${simulateCommand(given)}`
}
