/** `faultline run`: one run on real processes. */
import { Command, Option } from 'commander'
import type { Plan } from '../../nemesis/plan.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { run } from '../library/run.ts'
import { defaults } from '../plan/draw-plan.ts'
import { systemNamed } from '../plan/parts.ts'
import { annotateRun, coloured } from '../run/display.ts'
import { interruptSignal } from '../run/interrupt.ts'
import type { EndedRun } from '../run/run.ts'
import { addChanges, addSetup, addYes, nameList, planOptionsFrom, type SetupOptions, settings } from './options.ts'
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
    .option(
      '--workload <name>',
      `the ops of the clients: a name, or the file of a workload (default: ${defaults.workload}, or that of the bug or system)`,
    )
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
  addYes(addChanges(command, 'with --vary, unless a seed is given'))
    .option('--quiet', 'do not show the progress', false)
    .addOption(
      new Option('--json', 'print only the summary of the run, as in summary.json')
        .default(false)
        .conflicts('keepRunning'),
    )
  return addSetup(command).action(async (options: RunCommandOptions) => {
    process.exitCode = await runInTerminal(options)
  })
}

async function runInTerminal(options: RunCommandOptions): Promise<number> {
  const { plan, root, failFast, yes, seed, scenarios, json = false, quiet = false, keepRunning = false } = options
  const interrupt = interruptSignal()
  const settings = plan === undefined ? { ...planOptionsFrom(options), seed, hasScenarios: scenarios } : { plan }
  const onEnded = async (ended: EndedRun, { system }: Plan): Promise<void> => {
    if (json) return void process.stdout.write(safeJson(`${JSON.stringify(ended.summary, undefined, 2)}\n`))
    console.log(`\n${coloured(ended.text, ended.outcome.outcome)}`)
    annotateRun(ended.outcome)
    const addresses = Object.entries(ended.addresses)
    if (addresses.length === 0) return
    const isOurs = systemNamed(system.name).simulatedLinks !== undefined
    console.log(`\nThe cluster is still running; Ctrl-C stops it.${isOurs ? ' Try:' : ''}`)
    for (const [node, address] of addresses)
      console.log(isOurs ? `  curl ${address}/status   # ${node}` : `  ${node}: ${address}`)
    await interrupt.next()
  }
  const { outcome } = await run(
    { ...settings, root, failFast, yes, signal: interrupt.signal },
    { showsProgress: !quiet && !json, keepsRunning: keepRunning, onEnded },
  )
  return outcomes[outcome].exitCode
}
