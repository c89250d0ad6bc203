import { Campaign, type CampaignOptions } from '../../campaign/campaign.ts'
import { EarlierFindings } from '../../campaign/earlier-findings.ts'
import { runParts } from '../../campaign/loop.fixture.ts'
import { policies } from '../../campaign/policy.ts'
import { type Plans, partsOf } from './plans.ts'
import type { Tested } from './screen.ts'

type Place = Pick<CampaignOptions, 'dir' | 'root' | 'signal'> & Partial<CampaignOptions>

/** The campaign of `faultline test` for these plans, without a check of the definition. */
export async function tested(place: Place, plans: Plans): Promise<Tested> {
  const { bug, mode, system, systemOptions } = plans.search
  const campaign = new Campaign({ system, bug, systemOptions, modes: [mode], policy: policies.test, ...place })
  const findings = new EarlierFindings(campaign)
  await runParts(campaign, ...partsOf(campaign, findings, plans))
  const earlier = findings.conclude()
  const closing = campaign.close()
  if (closing.crash !== undefined) throw closing.crash
  return { closing, earlier, droppedTests: 0 }
}
