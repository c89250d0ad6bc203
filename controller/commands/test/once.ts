/** One call of `faultline test`: the set-up, the loop's campaign, and the result. */

import pc from 'picocolors'
import { obstacleToProcesses } from '../../../cluster/base/platform.ts'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { applicable } from '../../../results/analysis/coverage/suite-rows.ts'
import { noteTested, testedOf } from '../../../results/findings/definitions.ts'
import { readIssues } from '../../../results/findings/issues-file.ts'
import { plural } from '../../../results/format/figures.ts'
import { payloadGap } from '../../../results/text/payload-gap.ts'
import { inCampaign } from '../../campaign/campaign-directory.ts'
import { type Looped, loop } from '../../campaign/loop/loop.ts'
import type { TestResult } from '../../campaign/loop/result.ts'
import {
  type CampaignDefinition,
  campaignRuns,
  simulatedRuns,
  suiteRuns,
  writeDefinition,
} from '../../campaign/schedule/planned-runs.ts'
import { claimLabel } from '../../planning/inputs/labels.ts'
import { NotSimulated } from '../../planning/inputs/parts.ts'
import { parseSeed, seedText } from '../../planning/inputs/seed.ts'
import { withRemedy } from '../../run/simulate/trial.ts'
import { unlessInterrupted } from '../../terminal/interrupt.ts'
import { type CampaignOptions, planOptionsFrom } from '../options.ts'
import { brokenResult, interruptedResult, resultOf } from './result.ts'
import { obstacleToSimulation, type SetupOptions, setUp, tellRealProcesses } from './setup.ts'

export interface TestOptions extends Omit<CampaignOptions, 'database' | 'firstSeed' | 'name' | 'system'> {
  readonly system: string
  readonly firstSeed: string
  readonly yes: boolean
  /** The flags that the advised commands repeat. */
  readonly typed: readonly string[]
  readonly isWatched: boolean
}

export async function testOnce(options: TestOptions, refusal?: string): Promise<TestResult> {
  const { root, system, yes } = options
  const given = { ...planOptionsFrom({ ...options, seed: options.firstSeed }), system }
  const asked = await unlessInterrupted(async (): Promise<SetupOptions> => {
    const obstacle = refusal ?? obstacleToSimulation(given) // Reports a wrong name or option before anything is stored.
    return { given, root, label: claimLabel(root, system, [...readIssues().keys()]), yes, obstacle }
  })
  if (asked === undefined) return interruptedResult(options)
  const { label } = asked
  noteTested(root, label, {})
  let setup = await unlessInterrupted(() => setUp(asked))
  if (setup === undefined) return interruptedResult(options)
  if (setup.isBroken) return brokenResult(options, setup)
  noteTested(root, label, { checked: setup.checked })
  // A check has said so before it started its nodes.
  if (setup.mode === 'real' && setup.checks === undefined) tellRealProcesses(setup.notSimulated)
  if (setup.checked?.result === 'failed')
    console.log(pc.yellow('The check of the definition has failed. A run may show whether the store is at fault.'))
  try {
    const looped = await inLoop(options, setup.mode)
    // A check that has failed in this call stands. A second one might miss what it saw.
    const isDue =
      setup.checked?.result === 'begun' || (setup.checked?.result === 'failed' && setup.checks === undefined)
    if (looped.ending.summary.passed && isDue) {
      const { mode, notSimulated } = setup
      const whole = { ...asked, isWhole: true, obstacle: mode === 'real' ? notSimulated : undefined }
      setup = (await unlessInterrupted(() => setUp(whole))) ?? setup
      if (setup.mode !== mode) return await testOnce(options, setup.notSimulated)
      if (setup.isBroken) return brokenResult(options, setup)
      noteTested(root, label, { checked: setup.checked })
    }
    const { acceptedPayloads } = looped.ending.summary
    if (acceptedPayloads) noteTested(root, label, { payloadGap: payloadGap(acceptedPayloads) })
    return resultOf(options, { ...setup, payloadGap: testedOf(root, label)?.payloadGap }, looped)
  } catch (error) {
    if (!(error instanceof NotSimulated) || setup.mode === 'real' || obstacleToProcesses()) throw error
    return testOnce(options, withRemedy(error.refusal))
  }
}

function inLoop(options: TestOptions, mode: Mode): Promise<Looped> {
  const { faults, firstSeed, for: forMs, workload, yes } = options
  const seed = seedText(parseSeed(firstSeed, true))
  const asked = planOptionsFrom({ ...options, seed })
  const suite = suiteRuns({ ...asked, isSimulated: mode === 'sim' })
  const { seed: _seed, faults: _faults, workload: _workload, ...common } = asked
  const open = {
    firstSeed: seed,
    forMs,
    common,
    workloads: workload ? [workload] : [],
    faultSets: faults ? [faults] : [],
  }
  const definition: CampaignDefinition = { campaign: 1, runs: [], open }
  const search = mode === 'sim' ? simulatedRuns(asked, Number.POSITIVE_INFINITY) : campaignRuns(definition)
  const tests = plural(applicable(suite.rows()).length, 'test')
  return inCampaign(options, (place) => {
    if (mode === 'real') writeDefinition(place.dir, definition)
    console.log(
      `Running ${tests} ${mode === 'sim' ? 'in simulation' : 'on real processes'}, with --first-seed ${seed}.`,
    )
    return loop({ ...place, consent: { mayTouch: yes }, forMs, search, suite })
  })
}
