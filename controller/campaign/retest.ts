/** Retests a known finding that a campaign has not seen, with the options of that campaign. */
import { basename } from 'node:path'
import { UsageError } from '../../cluster/base/usage.ts'
import type { Finding } from '../../results/findings/finding.ts'
import { withSighting } from '../../results/findings/findings.ts'
import { DamagedRunError } from '../../results/store/load.ts'
import { outcomes } from '../../results/store/outcome.ts'
import type { FinishedRun } from '../batch/finished-run.ts'
import { asWord } from '../batch/planned-runs.ts'
import { type CampaignSettings, campaignOptions } from '../verify/options.ts'
import { reproducerOfFinding } from '../verify/reproducer.ts'
import { type VerifyOptions, verify } from '../verify/verify.ts'

export interface Retested {
  /** Its last sighting is `gone` if the reproducer has passed often enough. */
  readonly finding: Finding
  /** The try that showed the finding, as a run of the campaign. */
  readonly failure?: FinishedRun
  /** Why the reproducer cannot run. */
  readonly problem?: string
}

/** A failure of the setup or the checker is retested only if it is known to recur. */
export function needsRetest({ sightings, example, outcome }: Finding): boolean {
  const mayRecur = outcomes[outcome].exitCode === 1 || Boolean(example.rate?.hits)
  return sightings.at(-1)?.status === 'not seen' && example.plan !== undefined && mayRecur
}

export async function retest(finding: Finding, campaign: CampaignSettings, options: VerifyOptions): Promise<Retested> {
  const last = finding.sightings.at(-1)
  try {
    const stored = reproducerOfFinding(options.trials.root, finding)
    if (stored === undefined || last === undefined) return { finding }
    // The definition may have been moved.
    const plan = { ...stored.plan, system: { ...stored.plan.system, name: campaign.system } }
    const set = campaignOptions(plan, stored.mode, campaign)
    const { answer, failure, passes, needed } = await verify({ ...stored, plan }, { ...options, set })
    if (failure === undefined) {
      const status = answer === 'fixed' ? 'gone' : last.status
      return { finding: withSighting(finding, { ...last, status, retest: { passes, needed } }) }
    }
    const run = { ...failure.run, id: `retest ${basename(failure.run.dir ?? '')}`, group: asWord(plan.workload.name) }
    return { finding, failure: { ...failure, run } }
  } catch (error) {
    // The file of its workload may have been moved or changed since. That must not end each later campaign.
    if (error instanceof UsageError) return { finding, problem: error.usage.given }
    if (error instanceof DamagedRunError) return { finding, problem: error.message }
    throw error
  }
}
