/** The step of `check-system` that says whether a system can be simulated. */
import type { Plan } from '../../../nemesis/plan.ts'
import { quoted } from '../../../results/report/shell.ts'
import { whyNotSimulated } from '../../simulate/trial.ts'
import { say } from './steps.ts'

/** Real runs do not need the simulation, so this step never fails the check. */
export async function trySimulation(plan: Plan): Promise<void> {
  const why = await whyNotSimulated(plan)
  if (why !== undefined) return console.log(`- it runs only on real processes: ${why}`)
  say(
    true,
    `it can be simulated, and a run repeats exactly: npx faultline simulate --system ${quoted(plan.system.name)}`,
  )
}
