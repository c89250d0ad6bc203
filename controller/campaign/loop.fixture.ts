import { showRuns } from '../commands/run/screen/events.ts'
import type { Campaign } from './campaign.ts'
import { loop, type Part } from './loop.ts'

export { endCampaign } from '../commands/run/screen/end.ts'

/** Does these parts, and prints their events as `campaign` does. */
export function runParts(campaign: Campaign, ...parts: readonly Part[]): Promise<void> {
  return showRuns(loop(campaign, parts), campaign.options.dir)
}
