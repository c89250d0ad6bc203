/** `faultline run`: one run on real processes. */
import { Command, Option } from 'commander'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { run } from '../../library/run.ts'
import { defaults } from '../../planning/inputs/options.ts'
import { systemNamed } from '../../planning/inputs/parts.ts'
import type { EndedRun } from '../../run/run.ts'
import { annotateRun, endOfRunText } from '../../terminal/display.ts'
import { withoutHeartbeat } from '../../terminal/heartbeat.ts'
import { interruptSignal } from '../../terminal/interrupt.ts'
import { printResult } from '../../terminal/json-output.ts'
import { safeJson } from '../../terminal/safe-output.ts'
import { printStep, stepAfterRun } from '../next-step.ts'
import {
  addChanges,
  addSetup,
  addSystemArgument,
  addYes,
  generalScenariosOption,
  nameList,
  planOptionsFrom,
  type SetupOptions,
  scenarioOption,
  settings,
  someNames,
  startWithOption,
} from '../options.ts'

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
    .description('Start a system on real processes, run a workload while injecting faults, and check the history.')
    .option(
      '--workload <name>',
      `workload name or file (default: ${defaults.workload}, unless set by the system or bug)`,
    )
    .option(
      '--faults <names>',
      `comma-separated faults, or none (default: set by the system or bug, or a random choice from all; ${defaults.faults.join(',')} for third-party systems)`,
      nameList,
    )
    .option(
      '--without <names>',
      'comma-separated faults to leave out of a drawn or stored plan, as on a machine that lacks them; long-checks shortens its liveness checks (default: none)',
      someNames,
    )
    .option('--bug <name>', 'enable a known bug, with the settings that expose it (default: none)')
    .option(
      '--seed <text>',
      'seed for the faults and operations, such as 7 or v6-plain-7; one such as v6-7 also draws the settings, as a campaign does (default: a random plain seed)',
    )
    .addOption(
      scenarioOption(
        'the general ones, unless the system sets its faults or --bug, --faults, --fault-length or --calm is given',
      ),
    )
    .addOption(generalScenariosOption())
    .addOption(startWithOption())
    .addOption(
      new Option(
        '--plan <file>',
        'run a stored plan; of its settings, only the system options can be changed, with --set (default: none)',
      ).conflicts(settings),
    )
    .option('--keep-running', 'keep the cluster running after the test, until Ctrl-C', false)
    .option('--fail-fast', 'stop at the first violation, freeze all nodes and keep their files', false)
  addYes(addChanges(command, 'in a third of the runs with random settings'))
    .option('--quiet', 'hide the progress', false)
    .addOption(
      new Option('--json', 'print only the JSON summary, as in summary.json').default(false).conflicts('keepRunning'),
    )
  return addSystemArgument(addSetup(command)).action(async (_system: unknown, options: RunCommandOptions) => {
    process.exitCode = await runInTerminal(options)
  })
}

async function runInTerminal(options: RunCommandOptions): Promise<number> {
  const { plan, root, failFast, yes, json = false, quiet = false, keepRunning = false } = options
  const interrupt = interruptSignal({ isAfterPlanning: true })
  const given = plan === undefined ? planOptionsFrom(options) : undefined
  const settings = given ?? { plan, without: options.without, systemOptions: options.set }
  const onEnded = async (ended: EndedRun, planAsRun: Plan): Promise<void> => {
    if (json) return printResult(safeJson(`${JSON.stringify(ended.summary, undefined, 2)}\n`))
    console.log(`\n${endOfRunText(ended.paragraphs, ended.outcome.outcome)}`)
    annotateRun(ended.outcome)
    if (outcomes[ended.outcome.outcome].exitCode === 1)
      printStep(stepAfterRun(planAsRun, { given, mode: 'real', root }))
    const addresses = Object.entries(ended.addresses)
    if (addresses.length === 0) return
    const { statusPath } = systemNamed(planAsRun.system.name).runtimes.real ?? {}
    console.log(`\nThe cluster is still running. Press Ctrl-C to stop it.${statusPath ? ' Try:' : ''}`)
    for (const [node, address] of addresses)
      console.log(statusPath ? `  curl ${address}${statusPath}   # ${node}` : `  ${node}: ${address}`)
    await withoutHeartbeat(interrupt.next())
  }
  const { outcome } = await run(
    { ...settings, root, failFast, yes, signal: interrupt.signal },
    { showsProgress: !quiet && !json, keepsRunning: keepRunning, onEnded },
  )
  return outcomes[outcome].exitCode
}
