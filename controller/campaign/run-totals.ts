/** Sums up what the runs of a campaign say about its setup and the store, beside their outcomes. */
import type { CampaignRun } from '../../results/findings/finding.ts'
import { BlindSpotTally } from '../../results/text/campaign/blind-spots.ts'
import { FunctionTally } from '../../results/text/campaign/functions.ts'
import { HintTally } from '../../results/text/campaign/hints.ts'
import type { CampaignSummary, PassedRun } from '../../results/text/campaign/of-campaign.ts'

export class RunTotals {
  readonly hints = new HintTally()
  readonly passedRuns: PassedRun[] = []
  readonly functions = new FunctionTally()
  readonly #blindSpots = new BlindSpotTally()
  readonly #setupWarnings = new Set<string>()
  /** An option may connect a function in some runs only, so this has those that all valid runs lacked. */
  #untestedInHost: CampaignRun['untestedInHost']
  #hidesDataRaces = false
  #acceptedPayloads: CampaignRun['acceptedPayloads']

  add(run: CampaignRun, { isFirstTry }: { readonly isFirstTry: boolean }): void {
    const { setupWarnings = [], untestedInHost = [] } = run
    if (run.outcome === 'valid')
      this.#untestedInHost = untestedInHost.filter((name) => this.#untestedInHost?.includes(name) ?? true)
    this.#hidesDataRaces ||= run.hidesDataRaces === true
    const probes = [this.#acceptedPayloads ?? [], run.acceptedPayloads ?? []].flat()
    this.#acceptedPayloads = probes.sort((a, b) => b.kinds.length - a.kinds.length || b.bytes - a.bytes)[0]
    for (const warning of setupWarnings) this.#setupWarnings.add(warning)
    this.hints.add(run)
    if (isFirstTry) this.#blindSpots.add(run.auditLimits)
  }

  /** The fields of the summary. `before` is what an earlier process has done of this campaign. */
  facts(before: CampaignSummary | undefined): Partial<CampaignSummary> {
    const setupWarnings = [...new Set([...(before?.setupWarnings ?? []), ...this.#setupWarnings])].sort()
    const functions = this.functions.summary() ?? before?.functions
    const blindSpots = this.#blindSpots.rows()
    const hints = this.hints.rows()
    return {
      ...(setupWarnings.length > 0 && { setupWarnings }),
      ...(this.#acceptedPayloads && { acceptedPayloads: this.#acceptedPayloads }),
      ...(this.#untestedInHost?.length ? { untestedInHost: this.#untestedInHost } : {}),
      ...((this.#hidesDataRaces || before?.hidesDataRaces) && { hidesDataRaces: true }),
      ...(functions && { functions }),
      ...(blindSpots.length > 0 && { blindSpots }),
      ...(hints.length > 0 && { hints }),
      ...(this.passedRuns.length > 0 && { passedRuns: this.passedRuns }),
    }
  }
}
