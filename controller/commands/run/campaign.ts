import { resolve } from 'node:path'
import { Command } from 'commander'
import { UsageError } from '../../../cluster/base/usage.ts'
import { scenarioNamed } from '../../../nemesis/scenarios/scenarios.ts'
import { quoted } from '../../../results/format/shell.ts'
import { Campaign } from '../../campaign/campaign.ts'
import { inCampaign } from '../../campaign/campaign-directory.ts'
import { loop } from '../../campaign/loop.ts'
import { policies } from '../../campaign/policy.ts'
import {
  type CampaignDefinition,
  campaignRuns,
  openingSuite,
  planCampaign,
  readDefinition,
  realRuns,
  seedOfNow,
  writeDefinition,
} from '../../campaign/schedule/planned-runs.ts'
import { defaults } from '../../planning/inputs/options.ts'
import { usualWorkloads, workloadsWithOptions } from '../../planning/inputs/parts.ts'
import { plainSeed, seedAfter } from '../../planning/inputs/seed.ts'
import { subjectOf, supportOf } from '../../planning/inputs/subject.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { withFaults } from '../../planning/planner/ranges/needs.ts'
import {
  addCampaign,
  addChanges,
  addSystemArgument,
  type CampaignOptions,
  jobsOption,
  nameList,
  planOptionsFrom,
  scenarioOption,
  timeLeft,
  whole,
  workloadsOption,
} from '../options.ts'
import { endCampaign } from './screen/end.ts'
import { showRuns } from './screen/events.ts'

export interface CampaignCommandOptions extends Omit<CampaignOptions, 'faults'> {
  readonly workloads?: readonly string[]
  readonly faults?: readonly (readonly string[])[]
  readonly seeds?: number
  readonly resume?: string
}

const defaultSeeds = 3
/** So many varied plans are drawn at once, so that a wrong option is reported now and not after hours. */
const trialPlans = 50

export function campaignCommand(): Command {
  const all = defaults.faults.join('+')
  const command = new Command('campaign')
    .description(
      'Test a system many times, and group the failures into findings. With --for, it runs the suite of `test`, and then new seeds with random settings until the time is up. Otherwise it runs every combination of workloads, fault sets and seeds. The exit code is that of the worst outcome, apart from known issues and, with --for, a few vacuous runs.',
    )
    .addOption(workloadsOption())
    .option(
      '--faults <sets>',
      `comma-separated fault sets such as kill+pause, or none (default: set by the system, or ${defaults.faults.join(',')},${all}; with --for, all that the system supports)`,
      faultSets,
    )
    .addOption(scenarioOption('with --for, some in most runs; otherwise none'))
    .option(
      '--seeds <n>',
      `number of seeds per combination (default: ${defaultSeeds}; with --for, no limit)`,
      whole(1, 10_000),
    )
    .option('--bug <name>', 'enable a known bug (default: none)')
    .addOption(jobsOption())
    .option('--resume <dir>', 'resume a campaign with its stored settings (default: a new campaign)')
  addSystemArgument(command)
  return addCampaign(addChanges(command, 'with --for, in a third of the runs'), 'with --for').action(
    async (system: string | undefined, options: CampaignCommandOptions) => {
      if (system !== undefined && options.resume !== undefined) refuseOtherSystem(system, options.resume)
      const isNew = isOpenEnded(options) && command.getOptionValueSource('firstSeed') === 'default'
      process.exitCode = await campaign(isNew ? { ...options, firstSeed: seedOfNow() } : options)
    },
  )
}

async function campaign(options: CampaignCommandOptions): Promise<number> {
  const { resume } = options
  const definition = resume === undefined ? campaignFrom(options) : definitionIn(resume)
  const forMs = options.for ?? definition.open?.forMs
  const planned = campaignRuns(definition)
  const tests = openingSuite(definition)
  const { system, bug, systemOptions } = planned
  return inCampaign({ ...options, system }, async (place) => {
    if (resume === undefined) writeDefinition(place.dir, definition)
    const running = new Campaign({ ...place, system, bug, systemOptions, modes: ['real'], policy: policies.campaign })
    await showRuns(loop(running, [{ planned, tests, forMs: forMs && timeLeft(forMs) }]), place.dir)
    return endCampaign(running, `--resume ${place.dir}`)
  })
}

function isOpenEnded({ for: forMs, seeds }: CampaignCommandOptions): boolean {
  return forMs !== undefined && seeds === undefined
}

/** Plans the runs. Throws a `UsageError` for invalid options. */
export function campaignFrom(options: CampaignCommandOptions): CampaignDefinition {
  const { faults: faultSets, firstSeed, ...setup } = options
  const { seed: _seed, ...common } = planOptionsFrom(setup)
  if (isOpenEnded(options)) {
    const { for: forMs, workloads } = options
    const open: CampaignDefinition = {
      campaign: 1,
      runs: [],
      open: { firstSeed, forMs, workloads, faultSets, common },
    }
    const runs = realRuns(open)
    for (let index = 0; index < trialPlans; index++) runs.at(index)
    return open
  }
  const [workload] = options.workloads ?? []
  const first = plainSeed(firstSeed)
  const { scenarios, ...settings } = common
  const { system } = planOf({ ...settings, ...(workload && { workload }), seed: first, faults: [] })
  const subject = subjectOf(common)
  const { kind } = subject
  const { defaults: usual } = kind
  const supported = workloadsWithOptions(kind, usualWorkloads(kind), common.workloadOptions)
  const whyNot = supportOf(subject, system)
  const usualFaults = (usual?.faults?.length ? usual.faults : defaults.faults).filter(
    (name) => whyNot(name) === undefined,
  )
  // A scenario needs several faults together.
  const needed = scenarios?.flatMap((name) => scenarioNamed(name, kind.scenarios).needs)
  const single = usualFaults.length > 1 ? usualFaults.map((name) => [name]) : []
  const definition = planCampaign({
    workloads: options.workloads ?? (usual?.workload === undefined ? supported : [usual.workload]),
    faultSets: faultSets ?? (needed ? [withFaults(usualFaults, needed)] : [...single, usualFaults]),
    seeds: Array.from({ length: options.seeds ?? defaultSeeds }, (_none, at) => seedAfter(first, at)),
    common,
  })
  // Draws every plan once, so that a wrong option is reported now and not after hours.
  for (const { asked: planOptions } of definition.runs) planOf(planOptions)
  return faultSets === undefined ? { ...definition, hasDefaultFaults: true } : definition
}

/** A campaign says how to continue it, and users add that to their command. So its own system is accepted. */
function refuseOtherSystem(given: string, dir: string): void {
  const { system } = campaignRuns(definitionIn(dir))
  if (resolve(given) === resolve(system)) return
  throw new UsageError({
    given: `both ${given} and --resume ${dir}, which is a campaign of ${system}`,
    expected: 'one of them; a campaign is resumed with its stored settings',
    type: `npx faultline campaign --resume ${quoted(dir)}`,
  })
}

/** A night is refused, as it also contains a simulation. */
function definitionIn(dir: string): CampaignDefinition {
  const definition = readDefinition(dir)
  if (!definition.isNightly) return definition
  throw new UsageError({
    given: `--resume ${dir}, which is a nightly campaign`,
    expected: 'a campaign that `campaign` has started',
    type: 'npx faultline nightly, to start a new one',
  })
}

/** `partition,kill+pause,none` → `[['partition'], ['kill', 'pause'], []]`. */
function faultSets(text: string): string[][] {
  return text.split(',').map((set) => nameList(set.replaceAll('+', ',').trim()))
}
