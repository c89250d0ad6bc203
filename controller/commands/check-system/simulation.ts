/** The simulated part of `check-system`: one step on Linux, and the whole check elsewhere. */
import type { Obstacle } from '../../../cluster/base/platform.ts'
import type { Plan } from '../../../nemesis/plan.ts'
import { plural } from '../../../results/report/figures.ts'
import { quoted } from '../../../results/report/shell.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { refuseUnknownLevels } from '../../plan/expected-isolation.ts'
import type { PlanOptions } from '../../plan/options.ts'
import { asSimulationUsage, asUsage, partsOf, runtimeOf } from '../../plan/parts.ts'
import { repeatCommand } from '../../plan/repeat.ts'
import { planOf } from '../../planner/planner.ts'
import { firstMisread } from '../../responses/verdicts.ts'
import { testResponsesIsolated } from '../../simulate/isolated.ts'
import { whyNotSimulated, withRemedy } from '../../simulate/trial.ts'
import { say } from './steps.ts'

/** Real runs do not need the simulation, so this step never fails the check. */
export async function trySimulation(plan: Plan): Promise<void> {
  const why = await whyNotSimulated(plan)
  if (why !== undefined) return console.log(`- it runs only on real processes: ${withRemedy(why)}`)
  say(
    true,
    `it can be simulated, and a run repeats exactly: npx faultline simulate --system ${quoted(plan.system.name)}`,
  )
}

/** Checks a system on a machine that cannot test real processes. Returns the exit code. */
export async function checkSimulated({ seed, ...given }: PlanOptions, obstacle: Obstacle): Promise<number> {
  const plan = planOf({ ...given, seed, faults: [], isSimulated: true })
  console.log(`- only the simulation is checked: ${obstacle.why}`)
  const works = await worksInSimulation(plan).catch((error: unknown) => {
    throw asSimulationUsage(plan.system.name, error)
  })
  console.log('- not checked: real processes, restarts, own faults, members, failover time and messages between nodes')
  console.log(`  For these, ${obstacle.remedy}`)
  if (!works) return outcomes.harness.exitCode
  console.log(`\nRun a test: ${repeatCommand({ ...given, isSimulated: true })}`)
  return 0
}

async function worksInSimulation(plan: Plan): Promise<boolean> {
  const { name, nodes } = plan.system
  const { system: kind } = partsOf(plan)
  const { isolation } = runtimeOf(name, kind, 'sim')
  refuseUnknownLevels(kind, plan.system)
  asUsage(name, () => isolation?.check(plan.system))
  say(true, 'the definition is complete')
  const why = await whyNotSimulated(plan)
  if (why !== undefined) return say(false, why)
  say(true, `${plural(nodes, 'simulated node')} started and served requests`)
  // Only a definition can misread a response.
  if (isolation === undefined || !('definition' in kind)) return true
  const findings = await testResponsesIsolated({ plan, flags: isolation.flags })
  for (const { text, type } of findings) say(type === 'passed', text)
  return firstMisread(findings) === undefined
}
