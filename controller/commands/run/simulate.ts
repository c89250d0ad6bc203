/** `faultline simulate`: runs the same nodes, workloads and faults on virtual time, on all cores. */

import { styleText } from 'node:util'
import { Command, Option } from 'commander'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { cluesIn } from '../../../results/store/failure.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { readSummary } from '../../../results/text/run/of-run.ts'
import { Campaign } from '../../campaign/campaign.ts'
import { inCampaign } from '../../campaign/campaign-directory.ts'
import { ResponseTests } from '../../campaign/first-anomaly.ts'
import { loop } from '../../campaign/loop.ts'
import { policies } from '../../campaign/policy.ts'
import { simulatedRuns } from '../../campaign/schedule/planned-runs.ts'
import { claimLabel, withLabel } from '../../planning/inputs/labels.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { readPlan } from '../../planning/inputs/read-plan.ts'
import { planFileCommand, repeatCommand } from '../../planning/inputs/repeat.ts'
import { parseSeed, plainSeed, seedAfter, seedText } from '../../planning/inputs/seed.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { type RunProgress, waitText } from '../../run/progress.ts'
import { freezingIf } from '../../run/session/end-policy.ts'
import { simulateToStore } from '../../run/simulate/explain.ts'
import { withCode } from '../../run/simulate/kept-code/excerpts.ts'
import { checkSimulable, Interrupted, isIsolated, type SimulatedRun } from '../../run/simulate/simulate.ts'
import { storeSimulated } from '../../run/simulate/store-simulated.ts'
import { traceTable } from '../../run/simulate/trace-table.ts'
import { annotateRun, endOfRunText, showProgress } from '../../terminal/display.ts'
import { interruptSignal } from '../../terminal/interrupt.ts'
import { withJson } from '../../terminal/json-output.ts'
import { printStep, stepAfterRun } from '../next-step.ts'
import {
  addCampaign,
  addChanges,
  addSystemArgument,
  type CampaignOptions,
  durationOption,
  generalScenariosOption,
  jobCount,
  jsonOption,
  nameList,
  planOptionsFrom,
  scenarioOption,
  settings,
  startWithOption,
  timeLeft,
  whole,
} from '../options.ts'
import { endCampaign } from './screen/end.ts'
import { showRuns } from './screen/events.ts'
import { simulatedText } from './screen/long-runs.ts'

interface SimulateOptions extends CampaignOptions {
  readonly runs?: number
  readonly plan?: string
  readonly failFast: boolean
  readonly plain: boolean
  readonly world?: string
  readonly keepGoing: boolean
  readonly jobs?: number
  readonly trace: boolean
  readonly from?: number
  readonly until?: number
  readonly json: boolean
}

/** `--json` adds these fields to the summary of the run or the campaign. */
interface Ended {
  readonly exitCode: number
  /** Has `summary.json`. Absent if nothing was stored. */
  readonly dir?: string
  /** The definition seems to misread a response. */
  readonly mistake?: string
}

/** Number of runs if neither --runs nor --for is given. */
const defaultRuns = 100
/** Options for many seeds, which cannot be combined with --seed or --plan. */
const manySeeds = ['runs', 'for', 'firstSeed', 'keepGoing', 'name', 'database']

export function simulateCommand(): Command {
  const command = new Command('simulate')
    .description(
      'Run many seeds in a deterministic simulation. Each seed randomizes the settings that are not given. Every failure can be replayed exactly. It runs the built-in stores, and your own if it is in Node.js or Go.',
    )
    .option('--runs <n>', `number of seeds (default: ${defaultRuns}, or no limit with --for)`, whole(1))
    .addOption(
      new Option(
        '--seed <text>',
        'run only this seed, store the run with its logs and messages, and print its report (default: many seeds)',
      ).conflicts(manySeeds),
    )
    .addOption(
      new Option(
        '--plan <file>',
        'run a stored plan; of its settings, only the system options can be changed, with --set (default: none)',
      ).conflicts([...manySeeds, ...settings, 'plain', 'world']),
    )
    .option('--plain', 'use the defaults of `npx faultline run` instead of random settings', false)
    .addOption(scenarioOption('some in most runs; with --plain, as for `run`'))
    .addOption(generalScenariosOption())
    .addOption(startWithOption())
    .option(
      '--world <text>',
      'seed for everything except operations and faults, such as latencies (default: the seed of the run)',
    )
    .option('--keep-going', 'continue after a failure, and report all failures at the end', false)
    .addOption(
      new Option('--jobs <n>', 'worker threads (default: one per core)').argParser(jobCount).conflicts('database'),
    )
    .option('--trace', 'print the events of all nodes as a table; needs --seed or --plan', false)
    .addOption(jsonOption('the summary of the run or the campaign').conflicts('trace'))
    .option('--fail-fast', 'stop at the first violation; needs --seed or --plan', false)
    .addOption(
      durationOption('--from', 'start the trace at this time; nodes boot before second 0 (default: the beginning)', {
        isMoment: true,
      }).implies({ trace: true }),
    )
    .addOption(
      durationOption('--until', 'end the trace at this time (default: the end)', { isMoment: true }).implies({
        trace: true,
      }),
    )
    .option(
      '--workload <name>',
      'workload name or file (default: random; with --plain, register, unless set by the bug)',
    )
    .option(
      '--faults <names>',
      'comma-separated faults, or none (default: a random choice from all; with --plain, as for `run`)',
      nameList,
    )
    .option(
      '--bug <names>',
      'enable a known bug, with the options that expose it; each seed picks one from a comma-separated list (default: none)',
    )
  addChanges(command, 'in some of the runs, unless --bug or --plain is given')
  addSystemArgument(command)
  return addCampaign(command, 'without --plain').action(async (_system: unknown, options: SimulateOptions) => {
    const { exitCode } = await withJson(options.json, () => simulate(options))
    process.exitCode = exitCode
  })
}

async function simulate(options: SimulateOptions): Promise<Ended> {
  const isOne = options.seed !== undefined || options.plan !== undefined
  if (!isOne && options.trace) throw needsOne('--trace, --from or --until', '--trace')
  if (!isOne && options.failFast) throw needsOne('--fail-fast')
  const ended = await (isOne ? simulateOne(options) : simulateSeeds(options))
  return options.json && ended.dir !== undefined ? { ...readSummary(ended.dir), ...ended } : ended
}

function needsOne(given: string, flag = given): UsageError {
  return new UsageError({
    given: `${given} with many seeds`,
    expected: 'a single run, chosen by --seed or --plan',
    type: `npx faultline simulate --seed 1 ${flag}`,
  })
}

async function simulateSeeds(options: SimulateOptions): Promise<Ended> {
  const { for: forMs, runs = forMs === undefined ? defaultRuns : Number.POSITIVE_INFINITY, keepGoing } = options
  const first = simulatedOptionsFrom(options)
  const plan = planOf(first) // Reports invalid options now, and not after hours.
  if (options.database === undefined) checkSimulable(plan)
  const planned = simulatedRuns(first, runs)
  return inCampaign(options, async (place) => {
    const { system, bug, systemOptions } = planned
    const policy = keepGoing ? policies.campaign : policies.simulate
    const campaign = new Campaign({ ...place, system, bug, systemOptions, modes: ['sim'], policy })
    await showRuns(loop(campaign, [{ planned, forMs: forMs && timeLeft(forMs) }]), place.dir)
    // Workers on other machines drop seeds that they have not simulated yet, so no seed separates old from new.
    const next = seedAfter(first.seed, campaign.results.order.firstOpenIndex)
    const exitCode = endCampaign(campaign, options.database === undefined ? `--first-seed ${next}` : undefined)
    return { exitCode, dir: place.dir }
  })
}

/** The options of the planner for the only seed, or for the first one. */
export function simulatedOptionsFrom(options: SimulateOptions): PlanOptions {
  const { firstSeed, plain, world } = options
  const given = options.seed ?? firstSeed
  const seed = plain ? plainSeed(given) : seedText(parseSeed(given, true))
  return {
    ...planOptionsFrom({ ...options, seed }),
    isSimulated: true,
    ...(world === undefined ? {} : { worldSeed: world }),
  }
}

async function simulateOne(options: SimulateOptions): Promise<Ended> {
  const { plan: file, root, trace, from = Number.NEGATIVE_INFINITY, until = Number.POSITIVE_INFINITY } = options
  const planOptions = simulatedOptionsFrom(options)
  const { systemOptions: set = {} } = planOptions
  const whole = file === undefined ? planOf(planOptions) : readPlan(file, { mode: 'sim', set })
  if (trace) {
    console.log(await traceTable(whole, { fromS: from, untilS: until }))
    return { exitCode: 0 }
  }
  const plan = freezingIf(options.failFast, whole)
  const signal = isIsolated(plan.system.name) ? interruptSignal({ isAfterPlanning: true }).signal : undefined
  const run = await watchedRun(plan, signal)
  if (run === undefined) return { exitCode: outcomes.vacuous.exitCode }
  // A changed plan is repeated from the directory of its run.
  const isChanged = Object.keys(set).length > 0
  const repeat = file === undefined ? repeatCommand(planOptions) : isChanged ? undefined : planFileCommand('sim', file)
  const labelled = withLabel(plan, claimLabel(root, plan.system.name))
  const { dir, paragraphs } = storeSimulated(labelled, run, { root, repeat, repeatsPlanFile: file !== undefined })
  const tests = new ResponseTests(signal)
  if (
    !signal?.aborted &&
    (await tests.discredits({ plan, outcome: run.outcome, run: { dir } }, 'sim')) &&
    tests.mistake
  ) {
    console.log(`${styleText('yellow', tests.mistake.text)}\nThe run is in ${dir}`)
    return { exitCode: tests.mistake.exitCode, dir, mistake: tests.mistake.text }
  }
  const { outcome } = run.outcome
  console.log(
    styleText(
      'dim',
      `${run.seconds.toFixed(1)} simulated seconds, ${run.steps.toLocaleString('en-US')} events, fingerprint ${run.digest}\n`,
    ),
  )
  console.log(endOfRunText(withCode({ dir, paragraphs }, cluesIn(run.outcome)), outcome))
  annotateRun(run.outcome)
  const given = file === undefined ? planOptions : undefined
  if (outcomes[outcome].exitCode === 1) printStep(stepAfterRun(plan, { given, mode: 'sim', root }))
  return { exitCode: outcomes[outcome].exitCode, dir }
}

/** A run of the user's programs shows its progress, and keeps what it has seen until Ctrl-C. Returns nothing if that fails. */
async function watchedRun(plan: Plan, signal?: AbortSignal): Promise<SimulatedRun | undefined> {
  if (!isIsolated(plan.system.name)) return simulateToStore(plan, { hashes: true, keepsMessages: true })
  let latest: RunProgress = { nowUs: 0 }
  const at = (): string => `at ${simulatedText(latest.nowUs / 1e6)}`
  const progress = showProgress(() => [at(), waitText(latest)].filter(Boolean).join(', '))
  const onProgress = (now: RunProgress): void => {
    latest = now
  }
  try {
    return await simulateToStore(plan, {
      signal,
      keepsInterrupted: true,
      keepsMessages: true,
      onProgress,
      onFailure: (text) => progress.print(`seed ${plan.seed} ${text}`),
    })
  } catch (error) {
    if (!(error instanceof Interrupted)) throw error
    progress.print(`interrupted ${at()}, and the run could not be stored`)
    return undefined
  } finally {
    progress.stop()
  }
}
