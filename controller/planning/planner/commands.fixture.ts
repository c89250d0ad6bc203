/** Plans the runs of a command line without running them. */
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { realRuns, simulatedRuns } from '../../campaign/schedule/planned-runs.ts'
import { planOptionsFrom } from '../../commands/options.ts'
import { campaignCommand, campaignFrom } from '../../commands/run/campaign.ts'
import { runCommand } from '../../commands/run/run.ts'
import { simulateCommand, simulatedOptionsFrom } from '../../commands/run/simulate.ts'
import type { PlannedRun, PlannedRuns } from '../../run/parallel/planned-run.ts'
import { repeatablePlan } from './planner.ts'

type Planned = Pick<Required<PlannedRun>, 'plan' | 'repeat'>

/** `count` is the number of runs to plan of a campaign without an end. */
export function runsOfCommand([name, ...words]: readonly string[], count = 1): Planned[] {
  const command = name === 'run' ? runCommand() : name === 'simulate' ? simulateCommand() : campaignCommand()
  command.action(() => undefined).parse(words, { from: 'user' })
  if (name === 'campaign') return firstOf(realRuns(campaignFrom(command.opts())), count)
  if (name === 'run') return [repeatablePlan(planOptionsFrom(command.opts()))]
  const options = simulatedOptionsFrom(command.opts())
  return words.includes('--seed') ? [repeatablePlan(options)] : firstOf(simulatedRuns(options, count), count)
}

export function plansOfCommand(words: readonly string[], count = 1): Plan[] {
  return runsOfCommand(words, count).map(({ plan }) => plan)
}

function firstOf(runs: PlannedRuns, count: number): Planned[] {
  const length = Number.isFinite(runs.count) ? runs.count : count
  return Array.from({ length }, (_none, at) => runs.at(at))
}
