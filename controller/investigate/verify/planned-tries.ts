/**
 * The tries with which `verify`, `replay`, retests and bisections look for an earlier failure, in this order:
 *
 * 1. The stored plans: that of the reproducer, and then those of its other failed runs.
 * 2. The reproducer with new seeds, because an edit shifts the schedule of a run.
 * 3. Nearby plans, because a false fix often closes only the path of one plan.
 */
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { labelOf } from '../../../results/findings/signatures.ts'
import { withLabel } from '../../planning/inputs/labels.ts'
import { withSeed } from '../../planning/inputs/seed.ts'
import { seedSource } from '../../planning/inputs/seed-source.ts'
import type { Try } from '../ledger/try.ts'
import { nearbyPlan } from './nearby/nearby.ts'
import { layerOf, type Reproducer } from './reproducer.ts'

export interface PlannedTry {
  readonly kind: 'stored plan' | 'new seed' | 'nearby plan'
  /** Its place among the tries of its kind, from 0. */
  readonly turn: number
  /** The plan has the options of the failed run. `runnablePlan` changes them. */
  readonly plan: Plan
}

export interface WantedTries {
  /** The most tries of each kind, which may be `Infinity`. Default: 0. */
  readonly stored?: number
  readonly seeds?: number
  readonly nearby?: number
  /** Default: random seeds, because a simulated seed that runs again says nothing new. */
  readonly nextSeed?: (() => string) | undefined
}

/** Each plan is drawn when it is needed. */
export function* plannedTriesOf(reproducer: Reproducer, options: WantedTries): Generator<PlannedTry> {
  const { stored = 0, seeds = 0, nearby = 0, nextSeed = () => `try ${seedSource.ofTry()}` } = options
  const { keepsSeed, otherPlans = [], plan } = reproducer
  for (const [turn, each] of [plan, ...otherPlans].slice(0, stored).entries())
    yield { kind: 'stored plan', turn, plan: each }
  // The timing of real processes also varies with one seed.
  for (let turn = 0; turn < seeds; turn++)
    yield { kind: 'new seed', turn, plan: keepsSeed ? plan : withSeed(plan, nextSeed()) }
  const reproduced = { ...reproducer, layer: layerOf(reproducer) }
  for (let turn = 0; turn < nearby; turn++)
    yield { kind: 'nearby plan', turn, plan: withLabel(nearbyPlan(reproduced, turn, nextSeed()), labelOf(plan)) }
}

/** The ledger stores this id as the seed of a stored or nearby plan. Its form is part of the stored format. */
export function idOf({ kind, turn, plan }: PlannedTry): string {
  return `${kind} ${turn}: ${plan.seed}`
}

/** Whether a stored try has such an id. Without `turn`, each try of the kind matches. */
export function isTryOf({ seed }: Pick<Try, 'seed'>, kind: PlannedTry['kind'], turn?: number): boolean {
  return seed.startsWith(turn === undefined ? `${kind} ` : `${kind} ${turn}:`)
}
