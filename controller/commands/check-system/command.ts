/** `faultline check-system`: starts a system once and reports which of its functions work with faultline. */

import { Command } from 'commander'
import { obstacleToProcesses } from '../../../cluster/base/platform.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { exitOnSignals } from '../../terminal/interrupt.ts'
import { withJson } from '../../terminal/json-output.ts'
import {
  addSystemArgument,
  addYes,
  durationOption,
  jsonOption,
  planOptionsFrom,
  type SetupOptions,
  setOption,
  whole,
} from '../options.ts'
import { Checklist } from './checklist.ts'
import { checkReal } from './processes.ts'
import { checkSimulated } from './simulation.ts'

export function checkSystemCommand(): Command {
  const command = new Command('check-system')
    .description(
      'Verify a system definition. Starts the system, tries each operation, tests what the responses mean, partitions the nodes, measures a failover, tries each fault once, and reports what works. Outside Linux, it checks only the simulation.',
    )
    .option('--system <name>', 'definition file, or the name of a built-in system (default: the argument)')
    .option('--nodes <n>', 'number of nodes (default: set by the system)', whole(0))
    .addOption(setOption())
    .addOption(durationOption('--op-timeout', 'timeout of each operation (default: 1000, unless set by the system)'))
    .option('--workload <name>', 'name or file of the workload whose operations are tried (default: set by the system)')
    .addOption(jsonOption('the lines'))
  return addSystemArgument(addYes(command)).action(
    async (_system: unknown, options: SetupOptions & { readonly yes: boolean; readonly json: boolean }) => {
      exitOnSignals() // The logs of the nodes may have secrets, and are removed at the exit.
      const { exitCode } = await withJson(options.json, async () => {
        const { system } = options
        if (system === undefined)
          throw new UsageError({
            given: 'check-system without a system',
            expected: 'the file of a definition, or the name of a built-in system',
            type: 'npx faultline check-system ./my-store.yaml',
          })
        const checklist = new Checklist()
        const given = { ...planOptionsFrom({ ...options, with: {} }), system }
        const obstacle = obstacleToProcesses()
        if (obstacle) await checkSimulated(checklist, given, obstacle)
        else await checkReal(checklist, given, { yes: options.yes, isWhole: true })
        const { conclusion, exitCode, lines } = checklist
        if (conclusion !== undefined) console.log(`\n${conclusion}`)
        return { system, passed: exitCode === 0, exitCode, checks: lines, conclusion }
      })
      process.exitCode = exitCode
    },
  )
}
