/** The part of a reproducer that decides which tries are its own. */
import { createHash } from 'node:crypto'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { causeOf } from '../../../results/findings/causes.ts'
import type { Example } from '../../../results/findings/finding.ts'
import type { Wanted } from '../../../results/findings/wanted.ts'
import type { ReproducerFacts } from '../../../results/store/experiments.ts'
import { type StoredTotals, totalsOf } from './totals.ts'

/** Its totals are those that were stored with it. `standingIn` has its rate. */
export interface RatedPlan extends StoredTotals {
  readonly finding: Wanted
  readonly mode: Mode
  readonly plan: Plan
  /** Whether its tries keep the seed of the plan. They must be drawn in the same way as those of its rate. */
  readonly keepsSeed: boolean
  /** A search has chosen how its plan ends. */
  readonly isSearched?: boolean
  /** Present if its tries vary only what follows that branch: the fingerprint that they must have before it. */
  readonly keptFingerprint?: string
  /** The signatures of the other failures that are known from the time when this one still occurred. */
  readonly older?: readonly string[]
  /** When it is last known to have occurred with the code of that time, in ISO 8601. All earlier tries predate its fix. */
  readonly seenAt?: string | undefined
  /** It is a regression test. Each failure of the system then counts, and the tries of earlier calls do not. */
  readonly isFromFile?: boolean
}

type StoredPlan = Pick<RatedPlan, 'finding' | 'mode' | 'plan'> &
  Pick<Example, 'branch' | 'isShrunk' | 'keepsSeed' | 'rate'>

/** `facts` are those in the outcome of its run. */
export function ratedPlanOf(stored: StoredPlan, facts: ReproducerFacts | undefined): RatedPlan {
  const { finding, isShrunk = false, keepsSeed, mode, plan, rate } = stored
  return {
    finding,
    mode,
    plan,
    isSearched: isShrunk || facts !== undefined,
    // A search measures with new seeds. Otherwise a real run keeps the operations that are known to show the bug.
    keepsSeed: rate?.tries ? (keepsSeed ?? facts?.keepsSeed ?? false) : mode === 'real',
    ...totalsOf(stored, facts ?? {}, finding.signature),
  }
}

/** The reproducer whose tries vary only what follows the last branch of its plan, if that was measured. */
export function branchOf<Rated extends RatedPlan>({
  branch,
  failedTries: _tries,
  ...rated
}: Rated): Omit<Rated, 'branch' | 'failedTries'>[] {
  if (branch === undefined || rated.mode === 'real') return []
  const { fingerprint, ...totals } = branch
  return [{ ...rated, ...totals, keptFingerprint: fingerprint }]
}

/** The name under which the tries are stored. It stays the same if the definition of the system is moved. */
export function idOf(reproducer: RatedPlan): string {
  const { finding, mode, plan, keepsSeed, keptFingerprint } = reproducer
  const {
    seed,
    label: _label,
    endsAtViolation: _ends,
    endsSoonAfter: _soon,
    overtimeMs: _overtimeMs,
    hurriesAfterCrash: _hurries,
    rotation,
    world: { seed: _worldSeed, branches: _branches, ...world } = {},
    ...settings
  } = plan
  const same = {
    ...settings,
    keptFingerprint,
    ...(rotation !== undefined && { rotates: true }),
    world,
    system: { ...plan.system, name: '' },
    ...(keepsSeed && { seed }),
  }
  const text = JSON.stringify([causeOf(finding.signature), mode, same], withSortedFields)
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}

function withSortedFields(_field: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
}
