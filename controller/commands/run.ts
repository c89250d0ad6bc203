/** `faultline run`: one run on real processes. */
import { Command, Option } from 'commander'
import { outcomes } from '../../results/store/outcome.ts'
import { readRun } from '../../results/store/store.ts'
import { summaryOf } from '../../results/summaries/of-run.ts'
import { defaults } from '../plan/draw-plan.ts'
import { systemNamed } from '../plan/parts.ts'
import { readPlan } from '../plan/read-plan.ts'
import { planOf } from '../plan/vary-plan.ts'
import { annotateRun, coloured } from '../run/display.ts'
import { repeatCommand, repeatPlan } from '../run/environment.ts'
import { interruptSignal } from '../run/interrupt.ts'
import { runReal } from '../run/run.ts'
import { addSetup, addYes, nameList, planOptionsFrom, type SetupOptions, settings } from './options.ts'
import { safeJson } from './safe-output.ts'

interface RunCommandOptions extends SetupOptions {
  readonly plan?: string
  readonly keepRunning?: boolean
  readonly failFast?: boolean
  readonly quiet?: boolean
  readonly json?: boolean
  readonly yes?: boolean
}

export function runCommand(): Command {
  const command = new Command('run')
    .description('run a workload on real child processes while faults are injected, then check what the clients saw')
    .option('--workload <name>', `the ops of the clients (default: ${defaults.workload}, or that of the bug or system)`)
    .option(
      '--faults <names>',
      `comma-separated, or none (default: those of the bug or system, or else drawn from all; ${defaults.faults.join(',')} for released systems)`,
      nameList,
    )
    .option('--bug <name>', 'a known bug that the nodes have, with the settings that make it visible (default: none)')
    .option('--seed <text>', 'decides ops and faults (default: random)')
    .option(
      '--scenarios',
      'draw scenarios, whose faults react to the system (default: unless a seed, faults or their times are given, also by the bug or system)',
    )
    .option('--no-scenarios', 'draw faults with fixed times (default: see --scenarios)')
    .option('--vary', 'draw the settings that are left open, as a campaign does for each run', false)
    .addOption(
      new Option(
        '--plan <file>',
        'run a stored plan; only --root, --keep-running, --fail-fast and --quiet can be combined with it (default: none)',
      ).conflicts(settings),
    )
    .option('--keep-running', 'keep the cluster running after the run until Ctrl-C, to use it with curl', false)
    .option(
      '--fail-fast',
      'check during the run; at the first violation freeze all nodes, keep their files, and end the run',
      false,
    )
  addYes(command)
    .option('--quiet', 'do not show the progress', false)
    .addOption(
      new Option('--json', 'print only the summary of the run, as in summary.json')
        .default(false)
        .conflicts('keepRunning'),
    )
  return addSetup(command).action(async (options: RunCommandOptions) => {
    process.exitCode = await run(options)
  })
}

/** A seed alone means faults with fixed times, so that each repeat command that was ever printed gives the same plan. */
function leavesFaultsOpen({ bug, calm, faultLength, faults, plan, seed, system }: RunCommandOptions): boolean {
  if ([bug, calm, faultLength, faults, plan, seed].some((given) => given !== undefined)) return false
  return systemNamed(system ?? defaults.system).defaults?.faults === undefined
}

async function run(options: RunCommandOptions): Promise<number> {
  const planOptions = planOptionsFrom({ ...options, scenarios: options.scenarios ?? leavesFaultsOpen(options) })
  const plan = options.plan === undefined ? planOf(planOptions) : readPlan(options.plan)
  const interrupt = interruptSignal()
  const result = await runReal(plan, {
    root: options.root,
    repeat: options.plan === undefined ? repeatCommand(planOptions) : repeatPlan('real', options.plan),
    isShown: options.quiet !== true && options.json !== true,
    keepRunning: options.keepRunning ?? false,
    failFast: options.failFast ?? false,
    mayTouch: options.yes ?? false,
    signal: interrupt.signal,
  })
  const { exitCode } = outcomes[result.outcome.outcome]
  if (options.json === true) {
    process.stdout.write(safeJson(`${JSON.stringify(summaryOf(readRun(result.dir)), undefined, 2)}\n`))
    return exitCode
  }
  console.log(`\n${coloured(result.text, result.outcome.outcome)}`)
  annotateRun(result.outcome)
  const addresses = Object.entries(result.addresses)
  if (addresses.length > 0) {
    const isOurs = systemNamed(plan.system.name).simulatedLinks !== undefined
    console.log(`\nThe cluster is still running; Ctrl-C stops it.${isOurs ? ' Try:' : ''}`)
    for (const [node, address] of addresses)
      console.log(isOurs ? `  curl ${address}/status   # ${node}` : `  ${node}: ${address}`)
    await interrupt.next()
    await result.stop()
  }
  return exitCode
}
