/** `faultline heal`: ends the faults that a tester has left on running clusters. */
import { Command } from 'commander'
import { endLeftFaults } from '../../cluster/already-running/open-faults.ts'
import { outcomes } from '../../results/store/outcome.ts'

export function healCommand(): Command {
  return new Command('heal')
    .description('end the faults that a run has left on a cluster that it had not started; the next run does the same')
    .action(async () => {
      let isAny = false
      const left = await endLeftFaults((text) => {
        isAny = true
        console.log(text)
      })
      if (!isAny) console.log('no run has left a fault')
      if (left === 0) return
      console.log(
        'If a command is wrong, correct it in the definition, and type: npx faultline check-system DEFINITION',
      )
      process.exitCode = outcomes.harness.exitCode
    })
}
