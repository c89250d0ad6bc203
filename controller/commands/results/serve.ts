/** `faultline serve`: shows the runs in a browser, until Ctrl-C. */
import { resolve } from 'node:path'
import { styleText } from 'node:util'
import { Command } from 'commander'
import { UsageError } from '../../../cluster/base/usage.ts'
import { isLoopback, type Serving, serve } from '../../../results/html/server/server.ts'
import { campaignsRootOf, defaultRoot } from '../../../results/store/run.ts'
import { judgeInterrupted } from '../../run/judge/judge-interrupted.ts'
import { keptCodeOf } from '../../run/simulate/kept-code/excerpts.ts'
import { interruptSignal } from '../../terminal/interrupt.ts'
import { whole } from '../options.ts'

interface ServeCommandOptions {
  readonly port: number
  readonly host: string
  readonly root: string
  readonly campaigns?: string
}

const defaultPort = 7357

export function serveCommand(): Command {
  return new Command('serve')
    .description('Start a web server that shows all runs and campaigns.')
    .option('--port <n>', 'port to listen on; 0 picks a free one', whole(0, 65_535), defaultPort)
    .option(
      '--host <address>',
      'address to listen on; any address except loopback exposes the runs to other machines',
      '127.0.0.1',
    )
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .option('--campaigns <dir>', 'directory of campaigns (default: campaigns/ next to --root)')
    .action(async (options: ServeCommandOptions) => {
      const serving = await started(options)
      console.log(`${serving.url}  shows ${resolve(options.root)}; press Ctrl-C to stop`)
      if (!isLoopback(options.host))
        console.log(styleText('yellow', 'warning: anyone who can reach this address can read all runs'))
      await interruptSignal().next()
      await new Promise<void>((done) => serving.close(done))
    })
}

function started({ port, host, root, campaigns = campaignsRootOf(root) }: ServeCommandOptions): Promise<Serving> {
  return new Promise((resolve, reject) => {
    const onProblem = (text: string): void => console.error(styleText('red', text, { stream: process.stderr }))
    serve({ root, campaigns, host, port, judgeInterrupted, codeOf: keptCodeOf, onProblem }, (error, serving) => {
      if (serving !== undefined) return resolve(serving)
      const usage = {
        given: `${host} port ${port}${error === undefined ? '' : ` (${error.message})`}`,
        expected: 'an address of this machine with a free port',
        type: 'npx faultline serve --port 0',
      }
      reject(new UsageError(usage, { cause: error }))
    })
  })
}
