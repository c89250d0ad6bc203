/** `faultline worker`: does runs of campaigns that other machines have started. */
import { Command } from 'commander'
import { openQueue } from '../../campaign/distributed/queue.ts'
import { work } from '../../campaign/distributed/work.ts'
import { interruptSignal } from '../../terminal/interrupt.ts'

export function workerCommand(): Command {
  return new Command('worker')
    .description(
      'Execute runs for campaigns that were started with --database on other machines, until Ctrl-C. The worker refuses campaigns from other versions of faultline, and exits if the system is not installed.',
    )
    .requiredOption('--database <url>', 'database of the campaign, as postgres://USER:PASSWORD@HOST/NAME')
    .action(async ({ database }: { database: string }) => {
      const queue = await openQueue(database)
      console.log('waiting for runs; press Ctrl-C to stop')
      try {
        await work(queue, {
          signal: interruptSignal().signal,
          onWork: ([first, ...others]) =>
            console.log(`${first?.id}${others.length === 0 ? '' : ` and ${others.length} more`}`),
          onOtherVersion: (name) =>
            console.error(`refused a campaign that needs workers of ${name}; this worker is ${queue.name}`),
        })
      } finally {
        await queue.close()
      }
    })
}
