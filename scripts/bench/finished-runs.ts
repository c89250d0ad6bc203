/** Reads the runs of a campaign while it goes on, so that a benchmark can end it at its first failure. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { finishedFile } from '../../controller/campaign/results.ts'
import type { CampaignRun } from '../../results/findings/finding.ts'
import { outcomes } from '../../results/store/outcome.ts'

export function finishedRuns(campaign: string): CampaignRun[] {
  const file = join(campaign, finishedFile)
  // The last line may be incomplete.
  return (existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : []).map((line) => JSON.parse(line))
}

/** Only a failure of the store counts, and no `harness` or `vacuous` run. */
export function blamesStore({ outcome }: Pick<CampaignRun, 'outcome'>): boolean {
  return outcomes[outcome].exitCode === outcomes.illegal.exitCode
}
