/** Plans the runs of a command line without running them. */
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import { emptyTally, type Tally, withTally } from '../../../results/analysis/coverage/tally.ts'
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

/** The first plans of `campaign --for` or `simulate`, each steered by what the earlier ones have covered. */
export function steeredPlansOf([name, ...words]: readonly string[], count: number): Plan[] {
  const command = name === 'simulate' ? simulateCommand() : campaignCommand()
  command.action(() => undefined).parse(words, { from: 'user' })
  const runs =
    name === 'simulate'
      ? simulatedRuns(simulatedOptionsFrom(command.opts()), count)
      : realRuns(campaignFrom(command.opts()))
  let seen = emptyTally
  return Array.from({ length: count }, (_none, at) => {
    const { plan } = runs.at(at, seen)
    seen = withTally(seen, assumedTally(plan))
    return plan
  })
}

/** The tally of a run that gets to its first three scenarios and faults. The third of each has no effect. */
function assumedTally(plan: Plan): Tally {
  const counts = (names: readonly string[]) =>
    Object.fromEntries(names.slice(0, 3).map((name, at) => [name, { tries: 1, effects: Number(at < 2) }]))
  return {
    runs: 1,
    operations: 0,
    workloads: counts([plan.workload.name]),
    faults: counts(faultsOf(plan).map(({ fault, target }) => `${fault}:${target.pick}`)),
    scenarios: counts(plan.scenarios?.list.map(({ name }) => name) ?? []),
  }
}

function firstOf(runs: PlannedRuns, count: number): Planned[] {
  const length = Number.isFinite(runs.count) ? runs.count : count
  return Array.from({ length }, (_none, at) => runs.at(at))
}
