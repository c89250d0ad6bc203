/** The simulated part of `check-system`: one step on Linux, and the whole check elsewhere. */
import type { Obstacle } from '../../../cluster/base/platform.ts'
import { SimulationRefused } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { plural } from '../../../results/format/figures.ts'
import { refuseUnknownLevels } from '../../planning/inputs/expected-isolation.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { asSimulationUsage, asUsage, partsOf, runtimeOf } from '../../planning/inputs/parts.ts'
import { loopCommand, repeatCommand } from '../../planning/inputs/repeat.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { probers } from '../../run/simulate/probers.ts'
import { type Trial, trialOf, withRemedy } from '../../run/simulate/trial.ts'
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

/** For a system whose requests time out. A real process does not show where it spins, but a simulated one does. */
export function adviseSimulation(checklist: Checklist, plan: Plan, given: Given): void {
  const isolation = partsOf(plan).system.runtimes.sim?.isolation
  if (isolation === undefined) return
  try {
    isolation.check(plan.system)
  } catch (error) {
    if (error instanceof SimulationRefused) return
    throw error
  }
  checklist.note(`if a node is in an endless loop, the simulation names its line: ${simulateCommand(given)}`)
}

/** Checks a system on a machine that cannot test real processes. */
export async function checkSimulated(
  checklist: Checklist,
  { seed, ...given }: PlanOptions,
  obstacle: Obstacle,
): Promise<void> {
  const plan = planOf({ ...given, seed, faults: [], isSimulated: true })
  checklist.note(`only the simulation is checked: ${obstacle.why}`)
  await checkPlan(checklist, plan, given).catch((error: unknown) => {
    throw asSimulationUsage(plan.system.name, error)
  })
  adviseExclusions(checklist, plan, given)
  const unchecked = 'real processes, restarts, own faults, members, failover time and messages between nodes'
  checklist.note(`not checked: ${unchecked}\n  For these, ${obstacle.remedy}`)
  if (checklist.exitCode === 0) checklist.conclude(`Run a test: ${loopCommand(given)}`)
}

async function checkPlan(checklist: Checklist, plan: Plan, given: Given): Promise<void> {
  const { name } = plan.system
  const { system: kind } = partsOf(plan)
  const { isolation } = runtimeOf(name, kind, 'sim')
  refuseUnknownLevels(kind, plan.system)
  asUsage(name, () => isolation?.check(plan.system))
  checklist.pass('the definition is complete')
  await checkServing(checklist, plan, await trialOf(plan), given)
  if (checklist.exitCode === 0 && isolation !== undefined && 'definition' in kind)
    await tryPayloads(checklist, plan, 'sim')
}

/** Reports the trial of a simulation, and tests what the responses mean. */
export async function checkServing(
  checklist: Checklist,
  plan: Plan,
  { responses, runaway, why }: Trial,
  given: Given,
): Promise<void> {
  const { name, nodes } = plan.system
  const { system: kind } = partsOf(plan)
  const { isolation } = runtimeOf(name, kind, 'sim')
  if (runaway !== undefined) return checklist.failStore(runawayText(runaway, given))
  if (why !== undefined) return checklist.fail(why)
  checklist.hasServed = true
  checklist.pass(`${plural(nodes, 'simulated node')} started and served requests`)
  // Only a definition can misread a response.
  if (isolation === undefined || !('definition' in kind)) return
  checklist.addFindings(responses ?? (await probers.sim.run({ plan })).findings)
}

function simulateCommand({ seed: _seed, ...given }: Given): string {
  return repeatCommand({ ...given, isSimulated: true })
}

function runawayText(cause: string, given: Given): string {
  return `in simulation, ${cause}\n  To get a report: ${simulateCommand(given)}`
}
