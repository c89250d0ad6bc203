/** `faultline nightly`: the one command of a night: known findings, simulation, real runs, canaries and retention. */

import { Command, Option } from 'commander'
import { type Obstacle, obstacleToProcesses } from '../../../cluster/base/platform.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { canaryFor } from '../../../cluster/systems/index.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { type Canary, onlySimulatedText } from '../../../results/text/campaign/of-campaign.ts'
import { Campaign } from '../../campaign/campaign.ts'
import { inCampaign, type Place } from '../../campaign/campaign-directory.ts'
import { loop, type Part } from '../../campaign/loop.ts'
import { policies } from '../../campaign/policy.ts'
import {
  campaignRuns,
  openingSuite,
  seedOfNow,
  simulatedRuns,
  simulatedSeedOfNow,
  writeDefinition,
} from '../../campaign/schedule/planned-runs.ts'
import { endingAtViolation, type Trials, tryPlans } from '../../investigate/try-plans.ts'
import { defaults } from '../../planning/inputs/options.ts'
import { NotSimulated, systemNamed } from '../../planning/inputs/parts.ts'
import { seedText } from '../../planning/inputs/seed.ts'
import { planOf } from '../../planning/planner/planner.ts'
import type { PlannedRuns } from '../../run/parallel/planned-run.ts'
import type { TestRuns } from '../../run/parallel/test-runs.ts'
import { checkSimulable, isIsolated } from '../../run/simulate/simulate.ts'
import { type Trial, trialOf } from '../../run/simulate/trial.ts'
import {
  addChanges,
  addDatabase,
  addSetup,
  addSystemArgument,
  beyondLimit,
  type CampaignOptions,
  duration,
  jobsOption,
  planOptionsFrom,
  timeLeft,
  workloadsOption,
} from '../options.ts'
import { limitOption } from '../results/prune.ts'
import { campaignFrom } from './campaign.ts'
import { endCampaign } from './screen/end.ts'
import { showRuns } from './screen/events.ts'

interface NightlyOptions extends Omit<CampaignOptions, 'firstSeed' | 'faults'> {
  readonly for: number
  readonly limit: number
  readonly workloads?: readonly string[]
}

/** The simulation of a short night leaves time for a real run, which takes about this much beyond its main phase. */
const realOverheadMs = 15_000

export function nightlyCommand(): Command {
  const command = new Command('nightly')
    .description(
      'Run a nightly campaign from cron or CI. It runs the suite of `test` and then new seeds, in simulation and on real processes. It shrinks new findings, and tries simulated findings on real processes. It also retests earlier findings with the options of this campaign. Outside Linux, it only simulates. The exit code is that of the worst outcome, apart from known issues and a few vacuous runs.',
    )
    .addOption(
      new Option('--for <duration>', `time limit, such as 10m or 8h. ${beyondLimit}. The canaries always finish`)
        .argParser(duration)
        .default(28_800_000, '8h'),
    )
    .option('--name <name>', 'name of the campaign directory, in campaigns/ next to --root (default: the current time)')
    .option('--bug <name>', 'enable a known bug (default: none)')
    .addOption(workloadsOption())
    .addOption(limitOption('stored runs and nightly campaigns'))
    .addOption(jobsOption(', and of threads that simulate'))
  addSystemArgument(command)
  return addSetup(addDatabase(addChanges(command, 'in some of the runs')), 'always').action(
    async (_system: unknown, options: NightlyOptions) => {
      const obstacle = obstacleToProcesses()
      process.exitCode = await (obstacle ? simulatedNightly(options, obstacle) : nightly(options))
    },
  )
}

async function nightly(options: NightlyOptions): Promise<number> {
  const { sim } = systemNamed(options.system ?? defaults.system).runtimes
  // Reports invalid options now, and not after the simulation.
  const definition = campaignFrom({ ...options, firstSeed: seedOfNow() })
  return inCampaign(options, async (place) => {
    const { dir, signal } = place
    const leftMs = (): number => timeLeft(options.for)
    const real = campaignRuns(definition)
    const seeds = sim === undefined || sim.isImitation ? undefined : seedsOf(options)
    const trial = seeds && sim?.isolation ? await firstTrial(seeds, signal) : {}
    const isSimulated = seeds !== undefined && trial.why === undefined
    const modes: Mode[] = isSimulated ? ['sim', 'real'] : ['real']
    const night = await beginNight(real, { ...place, modes, maxBytes: options.limit })
    night.results.unrepeatedFailure = trial.unrepeatedFailure
    if (trial.why !== undefined) night.giveUpSimulation({ ...trial, why: trial.why }, trial)
    // The real part is planned when it begins, so it gets the time that is left then.
    function* parts(): Generator<Part> {
      if (seeds && isSimulated) {
        const firstRealMs = real.at(0).plan.durationMs + realOverheadMs
        const forMs = Math.max(leftMs() / 10, Math.min(leftMs() / 2, leftMs() - firstRealMs))
        yield { planned: seeds, tests: simulatedSuite(options), forMs }
      }
      writeDefinition(dir, { ...definition, isNightly: true })
      yield { planned: real, tests: openingSuite(definition), forMs: leftMs() }
    }
    if (!signal.aborted) await showRuns(loop(night, parts()), dir)
    return endCampaign(night)
  })
}

/** The campaign of a machine that cannot test real processes. The simulation gets the whole time. */
async function simulatedNightly(options: NightlyOptions, { why, remedy }: Obstacle): Promise<number> {
  const seeds = newSeeds(options)
  // Reports invalid options for each workload now, and not during the campaign.
  for (const index of options.workloads?.keys() ?? []) seeds.at(index)
  const { plan } = seeds.at(0)
  const trial = isIsolated(seeds.system) ? await trialOf(plan) : {}
  if (trial.why !== undefined) throw new NotSimulated(seeds.system, trial.why, trial)
  return inCampaign(options, async (place) => {
    const night = await beginNight(seeds, { ...place, modes: ['sim'], maxBytes: options.limit })
    night.results.onlySimulated = why
    console.log(`${onlySimulatedText(why)}. For those, ${remedy}`)
    const part = { planned: seeds, tests: simulatedSuite(options), forMs: timeLeft(options.for) }
    if (!place.signal.aborted) await showRuns(loop(night, [part]), place.dir)
    return endCampaign(night)
  })
}

/** Creates the campaign, makes room for it, and tries the canaries of each mode. */
async function beginNight(
  { system, bug, systemOptions }: PlannedRuns,
  options: Place & { readonly modes: readonly Mode[]; readonly maxBytes: number },
): Promise<Campaign> {
  const { dir, modes, root, signal } = options
  console.log(`the nightly campaign is in ${dir}; watch it with npx faultline serve`)
  const night = new Campaign({ ...options, system, bug, systemOptions, policy: policies.nightly, canary: untried })
  await night.makeRoom()
  const tried: Canary[] = []
  for (const mode of modes) tried.push(await tryCanaries(system, { mode, root, signal }))
  night.results.canary = {
    isCaught: tried.every(({ isCaught }) => isCaught),
    text: tried.map(({ text }) => text).join('; '),
  }
  return night
}

function simulatedSuite(options: NightlyOptions): TestRuns | undefined {
  const { seed: firstSeed, ...common } = planOptionsFrom({ ...options, seed: seedOfNow() })
  return openingSuite({ open: { firstSeed, workloads: options.workloads, common: { ...common, isSimulated: true } } })
}

function newSeeds(options: NightlyOptions): PlannedRuns {
  const first = planOptionsFrom({ ...options, seed: simulatedSeedOfNow() })
  return simulatedRuns(first, Number.POSITIVE_INFINITY, options.workloads)
}

/** The options are valid for real processes, so only the simulation can be the reason if a plan is refused. */
function seedsOf(options: NightlyOptions): PlannedRuns {
  const seeds = newSeeds(options)
  return {
    ...seeds,
    at(index) {
      try {
        return seeds.at(index)
      } catch (error) {
        if (!(error instanceof UsageError)) throw error
        throw new NotSimulated(seeds.system, `the simulation refuses ${error.usage.given}`)
      }
    },
  }
}

/** A store that does not even work without faults would otherwise fail each simulated run. */
async function firstTrial(seeds: PlannedRuns, signal: AbortSignal): Promise<Trial & { readonly isExpected?: boolean }> {
  try {
    const { plan } = seeds.at(0)
    checkSimulable(plan)
    return await trialOf(plan, signal)
  } catch (error) {
    if (error instanceof NotSimulated) return { ...error.refusal, isExpected: !error.refusal.isOfPlatform }
    throw error
  }
}

/** Runs with a known bug, which a night must catch. If it does not, its passed runs may have missed bugs too. */
function canaries(system: string, mode: Mode): Plan[] {
  return [1, 2, 3, 4, 5].map((number) =>
    planOf({
      ...canaryFor(system),
      seed: seedText({ number, isVaried: false }),
      isSimulated: mode === 'sim',
      hasScenarios: false,
    }),
  )
}

const untried: Canary = { isCaught: false, text: 'not tried yet' }

/** Runs canaries until one of them is illegal. */
async function tryCanaries(system: string, trials: Trials): Promise<Canary> {
  const { mode, signal } = trials
  const plans = canaries(system, mode)
  const { bug, name } = plans[0]?.system ?? { name: 'none' }
  const what = bug === undefined ? name : `${name} with the bug ${bug}`
  const kind = mode === 'sim' ? 'simulated' : 'real'
  const { hits, tries } = await tryPlans(plans.map(endingAtViolation), trials, {
    isHit: ({ run }) => run.outcome === 'illegal',
    isOver: ({ hits }) => hits.length > 0,
  })
  if (hits.length > 0) return { isCaught: true, text: `${what} was caught in ${kind} run ${tries}` }
  if (signal.aborted) return untried
  return {
    isCaught: false,
    text: `${what} was not caught in ${plans.length} ${kind} runs, so the passed runs may have missed bugs too`,
  }
}
