/** The part of a reproducer that decides which tries are its own. */

import { createHash } from 'node:crypto'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { causeOf } from '../../../results/findings/causes.ts'
import type { Example } from '../../../results/findings/finding.ts'
import type { Wanted } from '../../../results/findings/wanted.ts'
import type { ReproducerFacts } from '../../../results/store/experiments.ts'
import { asVersion1 } from '../../../results/store/migrations/plan.ts'
import { type Totals, totalsOf } from './totals.ts'

/** Its totals are those that were stored with it. `ratesOf` has its rate. */
export interface RatedPlan extends Totals {
  readonly finding: Wanted
  readonly mode: Mode
  readonly plan: Plan
  /** Whether its tries keep the seed of the plan. They must be drawn in the same way as those of its rate. */
  readonly keepsSeed: boolean
  /** A search has chosen how its plan ends. */
  readonly isSearched?: boolean
  /** The fingerprint of the code in its run. */
  readonly codeFingerprint?: string | undefined
  /** The plan is a regression test. Each failure of the system then counts, and the tries of earlier commands do not. */
  readonly isFromFile?: boolean
}

type StoredPlan = Pick<RatedPlan, 'finding' | 'mode' | 'plan'> & Pick<Example, 'isShrunk' | 'keepsSeed' | 'rate'>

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
    ...totalsOf(rate, facts ?? {}, finding.signature),
  }
}

/** The name under which the tries are stored. It stays the same if the definition of the system is moved. */
export function idOf(reproducer: RatedPlan): string {
  const { finding, mode, plan, keepsSeed } = reproducer
  const {
    seed,
    label: _label,
    rotation,
    world: { seed: _worldSeed, branches: _branches, ...world } = {},
    ...settings
  } = plan
  const same = {
    ...asVersion1(settings),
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
