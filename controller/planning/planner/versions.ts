/**
 * The planner of each version of the seeds. The row of a released version never changes, and `pinned.test.ts` fails if its
 * plans do. A new version gets a new row, which refers to the older code for all that stays the same.
 */
import { fixedCluster } from '../../../cluster/runtimes/unsupported-faults.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { builtInFaults, nameIn } from '../../../nemesis/registry.ts'
import type { PlanOptions } from '../inputs/options.ts'
import { parseSeed, type Seed, type SeedVersion } from '../inputs/seed.ts'
import { needsRealProcesses, type Subject } from '../inputs/subject.ts'
import { withAskedScenarios } from './asked-scenarios.ts'
import { drawPlan } from './draw/settings.ts'
import { withEndings } from './draw/syncs-and-endings.ts'
import { type Emphasis, emphasesOfV3, emphasesOfV4, emphasesOfV5 } from './emphases.ts'
import { drawEmphasizedPlan } from './emphasize.ts'
import { examined } from './examined.ts'
import { refuseNamedScenarios } from './ranges/needs.ts'
import { type Ranges, rangesOf } from './ranges/ranges.ts'
import { allScenarios, scenariosOfV4 } from './scenarios/scenarios.ts'
import { withSlowSyncs } from './slow-syncs.ts'
import { planOfV1 } from './v1/planner.ts'

interface Planner {
  /** Each varied run concentrates on one of these. Default: the runs have no emphasis. */
  readonly emphases?: readonly Emphasis[]
  /** Why it draws a fault only on request, although the runtime has it by now. */
  whyUndrawn?(fault: string, subject: Subject): string | undefined
  /** Changes the ranges before the draw. */
  prepare?(ranges: Ranges): Ranges
  /** Adds to the drawn plan. */
  complete?(plan: Plan, ranges: Ranges, seed: Seed): Plan
}

const planners: Readonly<Record<SeedVersion, Planner>> = {
  2: { whyUndrawn: lackedUntilV3 },
  3: { emphases: Object.values(emphasesOfV3), whyUndrawn: lackedUntilV3 },
  4: {
    emphases: Object.values(emphasesOfV4),
    prepare: (ranges) => withAskedScenarios(ranges, scenariosOfV4),
    complete: examined,
  },
  5: {
    emphases: Object.values(emphasesOfV5),
    prepare: (ranges) => withAskedScenarios(ranges, allScenarios),
    complete: (plan, ranges, seed) => withEndings(examined(withSlowSyncs(plan, ranges, seed), ranges, seed), ranges),
  },
}

/** Draws the plan with the planner that the seed names. Seeds without a version have their own, in `v1/`. */
export function drawByVersion(subject: Subject, options: PlanOptions): Plan {
  const seed = parseSeed(options.seed)
  if (seed === undefined) {
    refuseNamedScenarios(options)
    return planOfV1(subject, options)
  }
  const ranges = rangesFor(subject, options, seed)
  const emphases = emphasesOf(seed)
  const plan = emphases ? drawEmphasizedPlan(ranges, seed, emphases) : drawPlan(ranges, seed)
  return planners[seed.version].complete?.(plan, ranges, seed) ?? plan
}

/** The ranges as the planner of the seed knows them. */
export function rangesFor(subject: Subject, options: PlanOptions, seed: Seed | undefined): Ranges {
  const ranges = rangesOf(subject, options, seed?.isVaried ?? options.isVaried === true)
  return (seed && planners[seed.version].prepare?.(ranges)) ?? ranges
}

/** The subject as the planner of the seed knows it. The faults that the options name are never withheld. */
export function knownToSeed(
  subject: Subject,
  { faults = [], scenarios = [], seed, startsWith = [] }: PlanOptions,
): Subject {
  const { whyUndrawn } = planners[parseSeed(seed)?.version ?? 2]
  const needs = [...scenarios, ...startsWith].flatMap((name) => allScenarios[name]?.needs ?? name)
  const named = [...faults, ...needs].map(nameIn)
  return { ...subject, whyUndrawn: (fault) => (named.includes(fault) ? undefined : whyUndrawn?.(fault, subject)) }
}

/** Returns `undefined` if the run of this seed has no emphasis. */
export function emphasesOf(seed: Seed | undefined): readonly Emphasis[] | undefined {
  return seed?.isVaried ? planners[seed.version].emphases : undefined
}

/** The reasons are part of the released plans. */
function lackedUntilV3(fault: string, { kind, known, mode }: Subject): string | undefined {
  const runsPrograms = mode === 'sim' && kind.runtimes.sim?.runsCode
  if (known[fault] !== builtInFaults[fault]) return runsPrograms ? needsRealProcesses : undefined
  if (fault === 'wipe') return 'seeds before v4 do not draw it'
  if (fault === 'move-leader' && kind.isBlackBox) return fixedCluster[fault]
  const isNew = runsPrograms && ['membership', 'restart', 'upgrade'].includes(fault)
  return isNew ? 'the simulation of Node.js programs does not have it' : undefined
}
