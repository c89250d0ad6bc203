/**
 * Gives `rerunsOf` the findings of `faultline test`, with the definition and the options of its command. All stored plans run
 * first, the latest failure of each finding before its others. The last edit was most likely meant for the latest finding,
 * so each earlier one gets half as many new seeds and nearby plans.
 */

import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { withProblemNamed } from '../../../results/findings/failures.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { statusOf } from '../../../results/findings/findings.ts'
import { storedRun } from '../../../results/findings/shown-run.ts'
import { labelOf } from '../../../results/findings/signatures.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import { type CampaignSettings, campaignOptions, runnablePlan } from '../../investigate/verify/options.ts'
import { type Reproducer, reproducerOfFinding } from '../../investigate/verify/reproducer.ts'
import { type Rerun as PlannedRerun, rerunsOf } from '../../investigate/verify/reruns.ts'
import { withoutExcluded } from '../../investigate/verify/set-aside.ts'
import { withLabel } from '../../planning/inputs/labels.ts'

/** A finding with its stored plans, for the definition and the options of this command. */
export interface RerunTarget {
  readonly finding: Finding
  /** Has the first of `plans` as its plan. */
  readonly reproducer: Reproducer
  /** The latest failure comes first. */
  readonly plans: readonly { readonly mode: Mode; readonly plan: Plan }[]
  /** The rule of the audit that the latest failure broke. One finding can have several. */
  readonly rule: string | undefined
  /** The code and the options of the latest failure. */
  readonly failed: { readonly system: Plan['system']; readonly codeFingerprint: string | undefined }
}

export interface Rerun extends Pick<PlannedRerun, 'kind' | 'plan'> {
  readonly mode: Mode
  /** One run can have shown several findings. */
  readonly owners: readonly RerunTarget[]
}

interface RerunSettings extends CampaignSettings {
  readonly label: string
  readonly root: string
  /** The store cannot be simulated, so plans that failed in simulation run on real processes too. */
  readonly isReal: boolean
}

/** The runs of the latest finding. The suite follows, so few suffice. A real run also varies without a new seed. */
const most = { sim: { seeds: 2, nearby: 2 }, real: { seeds: 1, nearby: 2 } }

/** Returns `undefined` for a finding without a plan. Throws a `UsageError` if the definition can no longer run its plans. */
export function rerunTargetOf(
  finding: Finding,
  { isReal, label, root, ...settings }: RerunSettings,
): RerunTarget | undefined {
  const reproducer = reproducerOfFinding(root, finding)
  if (reproducer === undefined) return undefined
  const recent = (finding.recent ?? []).flatMap(({ mode, run }) => {
    const stored = run === undefined ? undefined : storedRun(join(root, run))
    return stored ? { ...stored, mode, codeFingerprint: stored.environment.codeFingerprint } : []
  })
  const current = ({ mode: before, plan }: { mode: Mode; plan: Plan }): { mode: Mode; plan: Plan } => {
    const mode = isReal ? 'real' : before
    const { world: _world, ...real } = plan
    // The definition may have been moved.
    const here = withLabel(
      { ...(mode === 'sim' ? plan : real), system: { ...plan.system, name: settings.system } },
      label,
    )
    return { mode, plan: runnablePlan(withoutExcluded(here), mode, campaignOptions(here, mode, settings)) }
  }
  const [newest] = recent
  const latest = newest ?? reproducer
  const plans = [...recent, reproducer].slice(0, hasPassed(finding) ? 1 : undefined).map(current)
  const otherPlans = [...(reproducer.otherPlans ?? []), reproducer.plan].map(
    (plan) => current({ mode: latest.mode, plan }).plan,
  )
  return {
    finding,
    reproducer: { ...reproducer, ...current(latest), otherPlans, keepsSeed: false },
    plans,
    rule: newest ? ruleOf(finding, newest) : reproducer.rule,
    failed: { system: latest.plan.system, codeFingerprint: latest.codeFingerprint },
  }
}

/** Such a finding keeps only the plan of its latest failure, until `verify` closes it. */
export function hasPassed(finding: Finding): boolean {
  return statusOf(finding) === 'not seen'
}

/** The rule of the audit that a finding stands for in a run, which may have broken others too. */
export function ruleOf(
  finding: Finding,
  { outcome, plan }: { outcome?: Outcome | undefined; plan: Plan },
): string | undefined {
  return outcome && withProblemNamed(labelOf(plan), outcome, finding).invariant?.rule
}

/** Each plan runs once. */
export function storedReruns(all: readonly RerunTarget[]): Rerun[] {
  const listed = [...all.flatMap(({ plans }) => plans.slice(0, 1)), ...all.flatMap(({ plans }) => plans.slice(1))]
  return listed
    .filter((each, at) => !listed.slice(0, at).some((other) => isDeepStrictEqual(each, other)))
    .map((each) => ({
      kind: 'stored plan',
      ...each,
      owners: all.filter(({ plans }) => plans.some((other) => isDeepStrictEqual(each, other))),
    }))
}

/** The new seeds and nearby plans, for one finding after another. */
export function* furtherReruns(all: readonly RerunTarget[], mode: Mode): Generator<Rerun> {
  for (const [rank, target] of all.entries()) {
    if (target.reproducer.mode !== mode || hasPassed(target.finding)) continue
    const [seeds = 0, nearby = 0] = [most[mode].seeds, most[mode].nearby].map((count) => Math.ceil(count / 2 ** rank))
    for (const { kind, plan } of rerunsOf(target.reproducer, { seeds, nearby }))
      yield { kind, mode, plan, owners: [target] }
  }
}
