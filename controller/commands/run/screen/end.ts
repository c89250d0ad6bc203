/** What a command prints when its campaign has ended. */
import { styleText } from 'node:util'
import { UsageError } from '../../../../cluster/base/usage.ts'
import { cluesOf, isOpen, statusText } from '../../../../results/findings/rows.ts'
import { count } from '../../../../results/format/figures.ts'
import { setupErrorRuns } from '../../../../results/text/campaign/notable-runs.ts'
import type { Campaign, Closing } from '../../../campaign/campaign.ts'
import { annotate, isOnGitHub } from '../../../terminal/display.ts'
import { campaignView, closingText } from './closing.ts'

/** Prints the results, and returns the exit code. `next` are the options that continue the campaign. */
export function endCampaign(campaign: Campaign, next?: string): number {
  const closing = campaign.close()
  const { crash, summary } = closing
  const { left } = campaign.results.order
  // A refused command would be refused again.
  const mayContinue = next !== undefined && left > 0 && !(crash instanceof UsageError) && !summary.mistake
  const rest = campaign.options.signal.aborted ? 'interrupted' : 'later seeds were not run'
  const unfinished = Number.isFinite(left) ? `${count(left)} more were not run` : rest
  const continuation = mayContinue ? `${unfinished}; continue with ${next}` : undefined
  printProblems(closing)
  console.log(closingText(closing, { ...campaignView(closing), continuation }))
  if (crash !== undefined) throw crash
  return summary.exitCode
}

/** Prints the problems outside of the runs in full, and marks a build on GitHub with them and with the findings. */
export function printProblems({ problems, summary }: Closing): void {
  const { findings = [], hasDroppedSimulation, mistake, notSimulated = '' } = summary
  if (hasDroppedSimulation) annotate('warning', 'The simulation was dropped', notSimulated)
  for (const row of findings.filter(({ hits }) => hits > 0 && isOnGitHub()))
    annotate(isOpen(row) ? 'error' : 'notice', row.signature, `${statusText(row)}: ${row.cause}`, cluesOf(row))
  for (const { cause, title = '' } of setupErrorRuns(summary)) annotate('error', title, cause)
  for (const problem of problems) console.log(styleText('red', problem))
  if (mistake) console.log(styleText('yellow', mistake))
}
