/** The plans of `faultline test`: those that failed before, the suite, and new seeds if the user gives them time. */

import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Campaign } from '../../campaign/campaign.ts'
import type { EarlierFindings } from '../../campaign/earlier-findings.ts'
import type { Part } from '../../campaign/loop.ts'
import {
  type CampaignDefinition,
  campaignRuns,
  simulatedRuns,
  suiteRuns,
} from '../../campaign/schedule/planned-runs.ts'
import { parseSeed, seedText } from '../../planning/inputs/seed.ts'
import { withoutFaultless } from '../../planning/suite/suite.ts'
import type { PlannedRuns } from '../../run/parallel/planned-run.ts'
import type { TestRuns } from '../../run/parallel/test-runs.ts'
import { type CampaignOptions, planOptionsFrom } from '../options.ts'

export interface Plans {
  readonly suite: TestRuns
  readonly search: PlannedRuns
  /** The time of the search. Default: there is none. */
  readonly forMs?: number | undefined
}

/** `definition` lets `campaign --resume` continue the search on real processes. */
export function plansOf(
  options: CampaignOptions,
  mode: Mode,
): Plans & { readonly firstSeed: string; readonly definition: CampaignDefinition } {
  const { faults, for: forMs, workload } = options
  const firstSeed = seedText(parseSeed(options.firstSeed, true))
  const asked = planOptionsFrom({ ...options, seed: firstSeed })
  const { seed: _seed, faults: _faults, workload: _workload, ...common } = withoutFaultless(asked)
  const open = { firstSeed, forMs, common, workloads: workload ? [workload] : [], faultSets: faults ? [faults] : [] }
  const definition: CampaignDefinition = { campaign: 1, runs: [], open }
  const suite = suiteRuns({ ...asked, isSimulated: mode === 'sim' })
  const search =
    mode === 'sim' ? simulatedRuns(withoutFaultless(asked), Number.POSITIVE_INFINITY) : campaignRuns(definition)
  return { suite, search, forMs, firstSeed, definition }
}

/** Also lists all tests in the campaign, so that its summary has those that a failure has kept from running. */
export function partsOf(campaign: Campaign, { reruns }: EarlierFindings, { forMs, search, suite }: Plans): Part[] {
  const onlyTests = (tests: TestRuns, mode: Mode): Part => ({ tests, planned: { ...search, mode, count: 0 } })
  for (const tests of [...reruns, suite]) campaign.results.order.suites.add(tests)
  return [
    ...reruns.map((tests) => onlyTests(tests, tests.mode)),
    onlyTests(suite, search.mode),
    ...(forMs === undefined ? [] : [{ planned: search, forMs }]),
  ]
}
