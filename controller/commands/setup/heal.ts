/** `faultline heal`: ends the faults that a tester has left on running clusters. */
import { Command } from 'commander'
import { endLeftFaults } from '../../../cluster/runtimes/already-running/open-faults.ts'
import { outcomes } from '../../../results/store/outcome.ts'

export function healCommand(): Command {
  return new Command('heal')
    .description(
      'Undo the faults that an aborted run left on a running cluster. The next run also does this before it starts.',
    )
    .action(async () => {
      let isAny = false
      const left = await endLeftFaults((text) => {
        isAny = true
        console.log(text)
      })
      if (!isAny) console.log('no faults to heal')
      if (left === 0) return
      console.log('If a command is wrong, fix it in the definition, and run: npx faultline check-system DEFINITION')
      process.exitCode = outcomes.harness.exitCode
    })
}
