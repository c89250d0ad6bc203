/** Runs `faultline test` once, from its options to its result. */

import { obstacleToProcesses } from '../../../cluster/base/platform.ts'
import { applicable, withoutStrikes } from '../../../results/analysis/coverage/suite-rows.ts'
import { Campaign } from '../../campaign/campaign.ts'
import { inCampaign } from '../../campaign/campaign-directory.ts'
import { EarlierFindings } from '../../campaign/earlier-findings.ts'
import { loop } from '../../campaign/loop.ts'
import { policies } from '../../campaign/policy.ts'
import { writeDefinition } from '../../campaign/schedule/planned-runs.ts'
import type { TestResult } from '../../campaign/test-result.ts'
import { NotSimulated } from '../../planning/inputs/parts.ts'
import { withRemedy } from '../../run/simulate/trial.ts'
import { unlessInterrupted } from '../../terminal/interrupt.ts'
import type { CampaignOptions } from '../options.ts'
import { printProblems } from '../run/screen/end.ts'
import { showFailures } from '../run/screen/events.ts'
import { partsOf, plansOf } from './plans.ts'
import { brokenResult, interruptedResult, resultOf } from './result.ts'
import { startLine } from './screen.ts'
import { checkBeforePass, setUp } from './setup.ts'

export interface TestOptions extends Omit<CampaignOptions, 'database' | 'firstSeed' | 'name' | 'system'> {
  readonly system: string
  readonly firstSeed: string
  readonly yes: boolean
  /** The flags that the advised commands repeat. */
  readonly typed: readonly string[]
  readonly isWatched: boolean
}

/** The simulation may refuse the store at any step. The test then starts again on real processes. */
export async function testOnce(options: TestOptions): Promise<TestResult> {
  try {
    return await test(options)
  } catch (error) {
    if (!(error instanceof NotSimulated) || obstacleToProcesses()) throw error
    return test(options, withRemedy(error.refusal))
  }
}

async function test(options: TestOptions, refusal?: string): Promise<TestResult> {
  const setup = await unlessInterrupted(() => setUp(options, refusal))
  if (setup === undefined) return interruptedResult(options)
  if (setup.isBroken) return brokenResult(options, setup)

  const { mode } = setup
  const plans = plansOf(options, mode)
  const { system, bug, systemOptions } = plans.search
  const settings = { system, bug, systemOptions, modes: [mode], consent: { mayTouch: options.yes } }
  const plannedTests = applicable(plans.suite.rows()).length
  return inCampaign(options, async (place) => {
    if (mode === 'real') writeDefinition(place.dir, plans.definition)
    console.log(startLine(plannedTests, mode, plans.firstSeed))

    const campaign = new Campaign({ ...place, ...settings, policy: policies.test })
    const findings = new EarlierFindings(campaign)
    await showFailures(loop(campaign, partsOf(campaign, findings, plans)))
    const earlier = findings.conclude()
    const closing = campaign.close()
    printProblems(closing)
    if (closing.crash !== undefined) throw closing.crash

    const checked = closing.summary.passed ? await unlessInterrupted(() => checkBeforePass(options, setup)) : setup
    const droppedTests = plannedTests - applicable(withoutStrikes(plans.suite.rows())).length
    return resultOf(options, checked ?? setup, { closing, earlier, droppedTests })
  })
}
