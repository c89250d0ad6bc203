/** One call of `faultline test`: the set-up, the loop's campaign, and the result. */

import pc from 'picocolors'
import { obstacleToProcesses } from '../../../cluster/base/platform.ts'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { isDefinitionFile } from '../../../cluster/systems/load.ts'
import { noteTested, testedOf } from '../../../results/findings/definitions.ts'
import { readIssues } from '../../../results/findings/issues-file.ts'
import { payloadGap } from '../../../results/text/payload-gap.ts'
import { inCampaign } from '../../campaign/campaign-directory.ts'
import { type Looped, loop } from '../../campaign/loop/loop.ts'
import type { TestResult } from '../../campaign/loop/result.ts'
import {
  campaignRuns,
  seedOfNow,
  simulatedRuns,
  simulatedSeedOfNow,
  writeDefinition,
} from '../../campaign/schedule/planned-runs.ts'
import { claimLabel } from '../../planning/inputs/labels.ts'
import { NotSimulated } from '../../planning/inputs/parts.ts'
import { firstSeed, seedAfter } from '../../planning/inputs/seed.ts'
import { withRemedy } from '../../run/simulate/trial.ts'
import { unlessInterrupted } from '../../terminal/interrupt.ts'
import { type CampaignOptions, planOptionsFrom } from '../options.ts'
import { campaignFrom } from '../run/campaign.ts'
import { brokenResult, interruptedResult, resultOf } from './result.ts'
import { obstacleToSimulation, type Setup, type SetupOptions, setUp, tellRealProcesses } from './setup.ts'

export interface TestOptions extends Omit<CampaignOptions, 'database' | 'firstSeed' | 'name' | 'system'> {
  readonly system: string
  readonly firstSeed?: string
  readonly yes: boolean
  /** The flags that the advised commands repeat. */
  readonly typed: readonly string[]
  readonly isWatched: boolean
}

/** The time of the search. In the real campaigns of `calibration/README.md`, a failure took up to 77 s, and a stall needs 120 s. */
export const usualSearchMs: Readonly<Record<Mode, number>> = { sim: 60_000, real: 180_000 }

export async function testOnce(options: TestOptions, refusal?: string): Promise<TestResult> {
  const { root, system, yes } = options
  const given = { ...planOptionsFrom({ ...options, seed: options.firstSeed ?? firstSeed }), system }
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
    const looped = await inLoop(options, { label, mode: setup.mode })
    // A check that has failed in this call stands. A second one might miss what it saw.
    const isDue =
      setup.checked?.result === 'begun' || (setup.checked?.result === 'failed' && setup.checks === undefined)
    if (looped.ending.summary.passed && !looped.broken && isDue) {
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

function inLoop(options: TestOptions, { label, mode }: { label: string } & Pick<Setup, 'mode'>): Promise<Looped> {
  const { faults, for: forMs = usualSearchMs[mode], root, system, workload, yes } = options
  const consent = { mayTouch: yes }
  if (mode === 'real') {
    const { faults: _faults, ...common } = options
    const definition = campaignFrom({
      ...common,
      for: forMs,
      firstSeed: options.firstSeed ?? seedOfNow(),
      ...(workload && { workloads: [workload] }),
      ...(faults && { faults: [faults] }),
    })
    return inCampaign(options, (place) => {
      writeDefinition(place.dir, definition)
      return loop({ ...place, consent, forMs, search: campaignRuns(definition) })
    })
  }
  // The first call draws the plans of `simulate`. A built-in system has no place for its next seed.
  const unused = isDefinitionFile(system) ? (testedOf(root, label)?.nextSeed ?? firstSeed) : simulatedSeedOfNow()
  const seed = options.firstSeed ?? unused
  const search = simulatedRuns(planOptionsFrom({ ...options, seed }), Number.POSITIVE_INFINITY)
  return inCampaign(options, async (place) => {
    const looped = await loop({ ...place, consent, forMs, search })
    if (seed === unused) noteTested(root, label, { nextSeed: seedAfter(seed, looped.searched) })
    return looped
  })
}
