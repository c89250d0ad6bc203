/**
 * The planner of each version of the seeds. The row of a released version never changes, and `pinned.test.ts` fails if its
 * plans do. A new version gets a new row, which refers to the older code for all that stays the same.
 */
import type { Plan } from '../../nemesis/plan.ts'
import type { PlanOptions } from '../plan/options.ts'
import { parseSeed, type Seed, type SeedVersion } from '../plan/seed.ts'
import type { Subject } from '../plan/subject.ts'
import { drawPlan } from './draw-plan.ts'
import { type Emphasis, emphasesOfV3 } from './emphases.ts'
import { drawEmphasizedPlan } from './emphasize.ts'
import { examined } from './examined.ts'
import { refuseNamedScenarios } from './needs.ts'
import { type Ranges, rangesOf } from './ranges.ts'
import { planOfV1 } from './v1/planner.ts'

interface Planner {
  /** Each varied run concentrates on one of these. Default: the runs have no emphasis. */
  readonly emphases?: readonly Emphasis[]
  /** Adds to the drawn plan. */
  complete?(plan: Plan, ranges: Ranges, seed: Seed): Plan
}

const planners: Readonly<Record<SeedVersion, Planner>> = {
  2: {},
  3: { emphases: Object.values(emphasesOfV3) },
  4: { emphases: Object.values(emphasesOfV3), complete: examined },
}

/** Draws the plan with the planner that the seed names. Seeds without a version have their own, in `v1/`. */
export function drawByVersion(subject: Subject, options: PlanOptions): Plan {
  const seed = parseSeed(options.seed)
  if (seed === undefined) {
    refuseNamedScenarios(options)
    return planOfV1(subject, options)
  }
  const ranges = rangesOf(subject, options, seed.isVaried)
  const emphases = emphasesOf(seed)
  const plan = emphases ? drawEmphasizedPlan(ranges, seed, emphases) : drawPlan(ranges, seed)
  return planners[seed.version].complete?.(plan, ranges, seed) ?? plan
}

/** Returns `undefined` if the run of this seed has no emphasis. */
export function emphasesOf(seed: Seed | undefined): readonly Emphasis[] | undefined {
  return seed?.isVaried ? planners[seed.version].emphases : undefined
}
