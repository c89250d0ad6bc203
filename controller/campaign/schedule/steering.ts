/**
 * Gives the next run of a campaign what the earlier ones have missed. It only adds `--workload`, `--start-with` and
 * `--without`, so the printed command of the run still repeats it.
 */
import { UsageError } from '../../../cluster/base/usage.ts'
import { faultsOf, type Plan, type PlannedFault } from '../../../nemesis/plan/plan.ts'
import { isMembership } from '../../../nemesis/registry.ts'
import { type CoverageItem, countOf } from '../../../results/analysis/coverage/coverage.ts'
import { sumOf, type Tally } from '../../../results/analysis/coverage/tally.ts'
import { deadTriggers, isUnreadable } from '../../../results/analysis/coverage/triggers.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { workloadFor } from '../../planning/inputs/parts.ts'
import { parseSeed } from '../../planning/inputs/seed.ts'
import { subjectOf } from '../../planning/inputs/subject.ts'
import { generalItemsOf } from '../../planning/planner/drawable-items.ts'
import { hasOwnScenarios, planOf } from '../../planning/planner/planner.ts'
import { changeScenarios } from '../../planning/planner/scenarios/change-scenarios.ts'
import { allScenarios } from '../../planning/planner/scenarios/scenarios.ts'

/** A run has time for about this many scenarios. */
const mostAtStart = 3
/** A fault or scenario is put first at most this many times per effect. Those that the user has named have no limit. */
const mostTurns = 2
/** A scenario is put first while it has taken effect less often than this share of the average. */
const fairShare = 0.75

/**
 * A campaign on real processes begins with these scenarios. They show the most common failures of production systems: stale
 * reads at a deposed leader, and writes that a failover or a power cut loses. A system with slow failovers has time for
 * only a few scenarios in each run.
 */
const telling = ['sleeper', 'handover', 'blackout']

export class Steering {
  /** How often a run was given each item. That includes runs without a result yet. */
  readonly #turns = new Map<string, number>()

  /** `seen` counts the finished runs. */
  steered(drawn: PlanOptions, seen: Tally): PlanOptions {
    const asked = withoutDeadTriggers(drawn, seen)
    const chosen = hasOwnScenarios(asked) ? asked : this.#withWorkload(asked, seen)
    const startsWith = this.#firstOf(chosen, seen)
    return startsWith.length > 0 && isPossible({ ...chosen, startsWith }) ? { ...chosen, startsWith } : chosen
  }

  /** Like `steered`, for a run whose first scenarios have been chosen. It gives them up if they wait for holds in vain. */
  withOwnStart(drawn: PlanOptions, seen: Tally): PlanOptions {
    const { startsWith = [], ...open } = drawn
    const needsHold = startsWith.some((name) => allScenarios[name]?.needs.includes('hold'))
    if (needsHold && isUnreadable(seen)) return this.steered(open, seen)
    const asked = withoutDeadTriggers(drawn, seen)
    const chosen = hasOwnScenarios(asked) ? asked : this.#withWorkload(asked, seen)
    // The first scenarios would add their faults to those that such a workload allows.
    const hasOwnFaults = chosen.workload !== undefined && workloadFor(subjectOf(chosen).kind, chosen.workload).faults
    return !hasOwnFaults && isPossible(chosen) ? chosen : asked
  }

  #withWorkload(asked: PlanOptions, seen: Tally): PlanOptions {
    const drawn = planOf(asked).workload.name
    const missing = this.#missing(generalItemsOf(asked), seen).filter(({ kind }) => kind === 'workload')
    const [first] = missing
    const next = missing.find(({ name }) => name === drawn) ?? first
    if (next === undefined) return asked
    this.#give(next, 1)
    return next.name === drawn ? asked : { ...asked, workload: next.name }
  }

  #firstOf(asked: PlanOptions, seen: Tally): readonly string[] {
    const plan = planOf(asked)
    // The share of the runs that change the cluster stays as it is.
    const items = generalItemsOf({ ...asked, workload: plan.workload.name, hasChanges: hasChanges(plan) })
    const missing = this.#missing(items, seen).filter(({ kind }) => kind !== 'workload')
    const named = missing.filter((item) => item.isRequired && mayBeMissed(item, asked, plan))
    const others = new Set([
      ...(asked.isSimulated ? [] : this.#untried(items, seen)),
      ...(hasOwnScenarios(asked) ? [] : missing),
    ])
    const optional = plan.scenarios ? [...others].filter(({ isRequired }) => !isRequired) : []
    const first = [...named, ...optional].slice(0, Math.max(mostAtStart, named.length))
    // A slow system may not get to the later ones.
    for (const [at, item] of first.entries()) this.#give(item, 1 / (at + 1))
    return [...(asked.startsWith ?? []), ...first.map(({ name }) => name)]
  }

  /** The telling scenarios that have not taken effect, and have not had their turns. */
  #untried(items: readonly CoverageItem[], seen: Tally): CoverageItem[] {
    return telling
      .flatMap((name) => items.filter((item) => item.kind === 'scenario' && item.name === name))
      .filter((item) => !item.leftOut && countOf(item, seen).effects === 0 && this.#turnsOf(item) < 1)
  }

  /** Those with the fewest turns come first. */
  #missing(items: readonly CoverageItem[], seen: Tally): CoverageItem[] {
    const played = Object.values(seen.scenarios)
    const meanEffects = sumOf(played).effects / Math.max(1, played.length)
    const isMissing = (item: CoverageItem): boolean => {
      const { effects } = countOf(item, seen)
      // What the user has named should take effect in about every second run.
      if (item.isRequired) return effects * 2 <= seen.runs
      // Most scenarios expose a bug in only some of their tries, so one try is not enough.
      const isRare = effects === 0 || (item.kind === 'scenario' && effects < meanEffects * fairShare)
      return item.leftOut === undefined && seen.runs > 0 && isRare && this.#turnsOf(item) < mostTurns * (effects + 1)
    }
    return items.filter(isMissing).sort((a, b) => this.#turnsOf(a) - this.#turnsOf(b) || rankOf(a) - rankOf(b))
  }

  #turnsOf({ kind, name }: CoverageItem): number {
    return this.#turns.get(`${kind} ${name}`) ?? 0
  }

  #give(item: CoverageItem, turns: number): void {
    this.#turns.set(`${item.kind} ${item.name}`, this.#turnsOf(item) + turns)
  }
}

/** What the user has named stays. So does a run that needs none of these holds. */
function withoutDeadTriggers(asked: PlanOptions, seen: Tally): PlanOptions {
  const dead = deadTriggers(seen)
  const isHeld = ({ fault, target }: Pick<PlannedFault, 'fault' | 'target'>): boolean =>
    dead.includes(fault) || dead.includes(`${fault}:${target.pick}`)
  if (dead.length === 0 || !faultsOf(planOf(asked)).some(isHeld)) return asked
  const spared = { ...asked, without: [...(asked.without ?? []), ...dead] }
  return isPossible(spared) ? spared : asked
}

/** An option that this seed has drawn may rule out a fault which other runs can have. */
function isPossible(options: PlanOptions): boolean {
  try {
    planOf(options)
    return true
  } catch (error) {
    if (error instanceof UsageError) return false
    throw error
  }
}

/** Few runs can play the scenarios that change the members. The other scenarios also cover most faults. */
function rankOf({ kind, name }: CoverageItem): number {
  return kind === 'fault' ? 2 : Object.hasOwn(changeScenarios, name) ? 0 : 1
}

function hasChanges(plan: Plan): boolean {
  return faultsOf(plan).some(({ fault }) => isMembership(fault, {}) || fault === 'restart')
}

/** A run has its only fault or scenario in any case. With default settings and fixed times, it has all faults. */
function mayBeMissed({ kind }: CoverageItem, { faults = [], scenarios = [], seed }: PlanOptions, plan: Plan): boolean {
  if (kind === 'scenario') return scenarios.length > 1
  return scenarios.length > 0 || (faults.length > 1 && (plan.scenarios !== undefined || parseSeed(seed).isVaried))
}
