/**
 * The plans that `faultline test` runs before it searches, in this order:
 *
 * 1. The plan with which each finding failed last, the latest finding first.
 * 2. Its other stored plans, such as its reproducer.
 * 3. The first plan with new seeds, because an edit shifts the schedule of a run.
 * 4. Nearby plans, because a false fix often closes only the path of one plan.
 *
 * The last edit was most likely meant for the latest finding, so each earlier one gets half as many runs of 3 and 4.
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
import { withSeed } from '../../investigate/try-plans.ts'
import { nearbySeed } from '../../investigate/verify/nearby/nearby.ts'
import { type CampaignSettings, campaignOptions, runnablePlan } from '../../investigate/verify/options.ts'
import { nearbyPlanOf, randomSeed } from '../../investigate/verify/plans.ts'
import { type Reproducer, reproducerOfFinding } from '../../investigate/verify/reproducer.ts'
import { withoutExcluded } from '../../investigate/verify/set-aside.ts'
import { withLabel } from '../../planning/inputs/labels.ts'

/** A finding with its stored plans, for the definition and the options of this call. */
export interface Earlier {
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

export interface Rerun {
  readonly kind: 'stored plan' | 'new seed' | 'nearby plan'
  readonly mode: Mode
  readonly plan: Plan
  /** One run can have shown several findings. */
  readonly owners: readonly Earlier[]
}

interface CallSettings extends CampaignSettings {
  readonly label: string
  readonly root: string
  /** The store cannot be simulated, so plans that failed in simulation run on real processes too. */
  readonly isReal: boolean
}

/** The runs of the latest finding. A real run is far slower, and also varies without a new seed. */
const most = { sim: { seeds: 2, nearby: 6 }, real: { seeds: 1, nearby: 2 } }

/** Returns `undefined` for a finding without a plan. Throws a `UsageError` if the definition can no longer run its plans. */
export function earlierOf(finding: Finding, { isReal, label, root, ...settings }: CallSettings): Earlier | undefined {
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
    reproducer: { ...reproducer, ...current(latest), otherPlans },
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

/** Steps 1 and 2. Each plan runs once. */
export function storedReruns(all: readonly Earlier[]): Rerun[] {
  const listed = [...all.flatMap(({ plans }) => plans.slice(0, 1)), ...all.flatMap(({ plans }) => plans.slice(1))]
  return listed
    .filter((each, at) => !listed.slice(0, at).some((other) => isDeepStrictEqual(each, other)))
    .map((each) => ({
      kind: 'stored plan',
      ...each,
      owners: all.filter(({ plans }) => plans.some((other) => isDeepStrictEqual(each, other))),
    }))
}

/** Steps 3 and 4, in which the findings take turns. A nearby plan is drawn only when its turn has come. */
export function* furtherReruns(all: readonly Earlier[], mode: Mode): Generator<Rerun> {
  const inTurn = (count: number): { earlier: Earlier; turn: number }[] =>
    all
      .flatMap((earlier, rank) =>
        Array.from({ length: Math.ceil(count / 2 ** rank) }, (_none, turn) => ({
          earlier,
          turn,
          at: turn * 2 ** rank,
        })),
      )
      .filter(({ earlier }) => earlier.reproducer.mode === mode && !hasPassed(earlier.finding))
      .sort((a, b) => a.at - b.at)
  for (const { earlier } of inTurn(most[mode].seeds))
    yield { kind: 'new seed', mode, plan: withSeed(earlier.reproducer.plan, randomSeed()), owners: [earlier] }
  for (const { earlier, turn } of inTurn(most[mode].nearby)) {
    const { reproducer } = earlier
    const seed = nearbySeed((reproducer.otherPlans?.length ?? 0) + turn, randomSeed())
    yield { kind: 'nearby plan', mode, plan: nearbyPlanOf(reproducer, seed), owners: [earlier] }
  }
}
