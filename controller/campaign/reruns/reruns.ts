/** Gives each earlier finding of `faultline test` its one plan, with the definition and the options of this command. */

import { join } from 'node:path'
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import { failureIdOf } from '../../../results/findings/failures.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { statusOf } from '../../../results/findings/findings.ts'
import { shownRunOf } from '../../../results/findings/shown-run.ts'
import { ruleBehind } from '../../../results/store/failure.ts'
import { readWithoutHistory } from '../../../results/store/load.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import { throughFailedTest } from '../../investigate/shrink/loop.ts'
import { type CampaignSettings, campaignOptions, runnablePlan } from '../../investigate/verify/options.ts'
import { type Reproducer, reproducerOfFinding, reproducerOfRun, runOf } from '../../investigate/verify/reproducer.ts'
import { withoutExcluded } from '../../investigate/verify/set-aside.ts'
import { withLabel } from '../../planning/inputs/labels.ts'

export interface RerunTarget {
  readonly finding: Finding
  /** The reproducer of the run that describes the finding. Its plan ends with the test that has failed. */
  readonly reproducer: Reproducer
  /** The code and the options of that run. */
  readonly failed: { readonly system: Plan['system']; readonly codeFingerprint: string | undefined }
}

interface RerunSettings extends CampaignSettings {
  readonly label: string
  readonly root: string
  /** The store cannot be simulated, so plans that failed in simulation run on real processes too. */
  readonly isReal: boolean
}

/** Returns `undefined` for a finding without a plan. Throws a `UsageError` if the definition can no longer run its plan. */
export function rerunTargetOf(
  finding: Finding,
  { isReal, label, root, ...settings }: RerunSettings,
): RerunTarget | undefined {
  const { run: shown = finding.example.run } = shownRunOf(finding, root)
  const latest =
    shown === undefined || shown === finding.example.run
      ? reproducerOfFinding(root, finding)
      : reproducerOfRun(root, readWithoutHistory(join(root, shown)), finding)
  if (latest === undefined) return undefined
  const mode = isReal ? 'real' : latest.mode
  // A reproducer may be a whole run of the suite, if its test has not failed alone.
  const short = throughFailedTest({ plan: latest.plan, outcome: runOf(latest)?.outcome }, latest.finding)
  const { world: _world, ...real } = short
  // The definition may have been moved.
  const here = withLabel(
    { ...(mode === 'sim' ? short : real), system: { ...short.system, name: settings.system } },
    label,
  )
  const plan = runnablePlan(withoutExcluded(here), mode, campaignOptions(here, mode, settings))
  // Without the faults that the definition now excludes, the test has no aim.
  const { aim: _aim, begunFaults: _begunFaults, ...aimless } = latest
  const isWhole = faultsOf(plan).length === faultsOf(short).length
  return {
    finding,
    reproducer: { ...(isWhole ? latest : aimless), mode, plan },
    failed: { system: latest.plan.system, codeFingerprint: latest.codeFingerprint },
  }
}

/** Such a finding gets a single rerun, until `verify` closes it. */
export function hasPassed(finding: Finding): boolean {
  return statusOf(finding) === 'not seen'
}

/** The rule of the audit that a finding stands for in a run, which may have broken others too. */
export function ruleOf(
  finding: Finding,
  { outcome, plan }: { outcome?: Outcome | undefined; plan: Plan },
): string | undefined {
  return ruleBehind(outcome, failureIdOf(finding, { outcome, plan }))?.rule
}
