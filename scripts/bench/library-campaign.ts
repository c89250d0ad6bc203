/**
 * One campaign of `bench:library`, in its own process, so that it pays for its start as a user's campaign does. It
 * plans the runs with the command's own parser, and sends each result to its parent. Nothing is shrunk.
 */

import { ResponseTests } from '../../controller/campaign/first-anomaly.ts'
import { campaignRuns, simulatedRuns } from '../../controller/campaign/schedule/planned-runs.ts'
import { campaignCommand, campaignFrom } from '../../controller/commands/run/campaign.ts'
import { simulateCommand, simulatedOptionsFrom } from '../../controller/commands/run/simulate.ts'
import { doPlanned } from '../../controller/run/parallel/do-runs.ts'
import type { PlannedRuns } from '../../controller/run/parallel/planned-run.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { cpuSeconds } from './cpu-time.ts'

export interface Job {
  readonly isReal: boolean
  /** The options of `simulate` or `campaign`. */
  readonly words: readonly string[]
  readonly root: string
  readonly jobs: number
  /** Ends after so many runs or seconds, or at the first failure of the store. */
  readonly end: { readonly runs?: number; readonly limitS?: number; readonly atFailure?: boolean }
}

export interface Result {
  readonly outcome: string
  /** Present if the store has failed. */
  readonly failure: string | undefined
  readonly repeat: string | undefined
  /** Since the start of the campaign: CPU time in simulation, and wall time on real processes. */
  readonly seconds: number
}

const { isReal, words, root, jobs, end }: Job = JSON.parse(process.argv[2] ?? '')
const { runs = Infinity, limitS = Infinity } = end
const elapsedS = (): number => (isReal ? process.uptime() : cpuSeconds())

const over = new AbortController()
const { signal } = over
for (const event of ['SIGINT', 'SIGTERM', 'disconnect']) process.on(event, () => over.abort())
process.channel?.unref()
setInterval(() => elapsedS() > limitS && over.abort(), 500).unref()

const planned = { ...plannedRuns(), count: runs }
const responses = new ResponseTests(signal)
await doPlanned(planned, {
  root,
  signal,
  jobs,
  async onFinished(finished) {
    const isWithheld = await responses.discredits(finished, planned.mode)
    const seconds = elapsedS()
    if (signal.aborted || seconds > limitS) return over.abort()
    const { signature, repeat } = finished.run
    const outcome = isWithheld ? 'harness' : finished.run.outcome
    const failure = outcomes[outcome].exitCode === 1 ? (signature ?? outcome) : undefined
    process.send?.({ outcome, failure, repeat, seconds } satisfies Result)
    // A campaign also ends when it blames the definition.
    if (end.atFailure && (failure !== undefined || isWithheld)) over.abort()
  },
})

function plannedRuns(): PlannedRuns {
  const command = (isReal ? campaignCommand() : simulateCommand()).action(() => undefined)
  // With any `--for`, a campaign draws the settings of each run.
  command.parse([...words, '--for', '24h'], { from: 'user' })
  return isReal ? campaignRuns(campaignFrom(command.opts())) : simulatedRuns(simulatedOptionsFrom(command.opts()), runs)
}
