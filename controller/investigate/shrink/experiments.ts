/** The last phase of a search: shows what a failure needs, by trying its reproducer with fewer payloads, and milder or fewer faults. */

import { basename } from 'node:path'
import { faultsOf, payloadsOf, withPayloads } from '../../../nemesis/plan/plan.ts'
import { traitsOf } from '../../../nemesis/registry.ts'
import type { Rate } from '../../../results/findings/finding.ts'
import { hasName } from '../../../results/findings/relation.ts'
import type { Experiment, Variation } from '../../../results/store/experiments.ts'
import { withoutKind, withTasks } from '../../planning/inputs/fewer-faults.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { chanceOfPasses, isBeyondChance } from '../ledger/chance.ts'
import { type Attempts, type Tally, untried } from './attempts.ts'
import { canRun, changed, type Loop, withoutFaults, withScenarios } from './loop.ts'

/** A simulated experiment has time for this many tries. A real one ends as soon as it has an answer, or a try without one. */
const mostTries = 12
/** So many failures answer a simulated experiment. */
const enoughHits = 4
/** So do passes that the rate of the reproducer makes this unlikely: six after 10 of 10. */
const enoughChance = 0.0002

export interface Experiments {
  readonly experiments: readonly Experiment[]
  /** One hit of each experiment that has failed, by its `keptIn`. */
  readonly kept?: ReadonlyMap<string, FinishedRun>
}

/** `rate` is that of the loop. Experiments for which no time is left are omitted. */
export async function experimentsOn(loop: Loop, rate: Rate, attempts: Attempts): Promise<Experiments> {
  if (rate.hits === 0) return { experiments: [] }
  const hasFaults = faultsOf(loop.plan).length > 0
  const hasLostPayloads = loop.plan.acceptedPayloads?.kinds.length && !payloadsOf(loop.plan)
  const known: Variation[] = [
    ...(hasFaults ? [] : [{ type: 'no-faults' } as const]),
    ...(hasLostPayloads ? [{ type: 'without-payloads', kind: 'letters' } as const] : []),
  ]
  const needsMore = ({ hits, passes, tries }: Tally): boolean =>
    tries < mostTries && hits === 0 && passes === tries && !isBeyondChance(passes, rate)
  const all = [...payloadVariationsOf(loop), ...(hasFaults ? variationsOf(loop, attempts.mode) : [])].map(
    ({ variation, varied }) => ({
      variation,
      loop: varied,
      tally: untried,
    }),
  )
  // Of the kinds of payloads, only the needed ones are reported. One failure without a kind, or with numbers, rules it out.
  const isRuledOut = (variation: Variation, hits: number): boolean =>
    variation.type === 'without-payloads' && variation.kind !== 'letters' && hits + (all[0]?.tally.hits ?? 0) > 0
  if (attempts.mode === 'sim') {
    const showsNeed = ({ tally, variation }: (typeof all)[number]): boolean =>
      variation.type === 'without' && tally.hits === 0 && isBeyondChance(tally.passes, rate)
    for (const each of all) {
      // A failure that needs one kind of fault also needs a fault.
      if (each.variation.type === 'no-faults' && all.some(showsNeed)) continue
      await attempts.addSideBySide(
        each,
        ({ hits, passes, tries }, running) =>
          hits >= enoughHits ||
          isRuledOut(each.variation, hits) ||
          tries + running >= mostTries ||
          (hits === 0 && chanceOfPasses(passes, rate) < enoughChance),
      )
    }
  } else {
    const left = [...all]
    await attempts.sideBySide(loop, () => {
      const next = left.shift()
      return next && attempts.addUntil(next, (tally) => !needsMore(tally) || isRuledOut(next.variation, tally.hits))
    })
  }
  const kept = new Map<string, FinishedRun>()
  // A vacuous try, or one with another failure, says nothing about this one.
  const experiments = all.flatMap(({ variation, tally: { best, hits, passes } }): Experiment[] => {
    if (isRuledOut(variation, hits)) return []
    const counted = { ...variation, hits, tries: hits + passes }
    if (hits === 0) return passes === 0 ? [] : [{ ...counted, ...(isBeyondChance(passes, rate) && { isNeeded: true }) }]
    // A failure with another name may be another bug, so it neither shows nor refutes that the fault is needed.
    if (!best?.run.failures.some((each) => hasName(each, attempts.sought.finding))) return []
    const keptIn = best.run.dir === undefined ? `experiment-${kept.size + 1}.json` : basename(best.run.dir)
    kept.set(keptIn, best)
    return [{ ...counted, keptIn }]
  })
  return { experiments: [...known.map((variation) => ({ ...variation, ...rate })), ...experiments], kept }
}

/** One for each kind of payload. The first has numbers. */
function payloadVariationsOf(loop: Loop): ReturnType<typeof variationsOf> {
  const { kinds = [] } = payloadsOf(loop.plan) ?? {}
  return kinds.map((kind) => {
    const others = kind === 'letters' ? 'none' : kinds.filter((each) => each !== kind).join('+')
    return { variation: { type: 'without-payloads', kind }, varied: changed(loop, withPayloads(loop.plan, others)) }
  })
}

/** One for each kind of fault. Those with a milder fault say most, so they come first. */
function variationsOf(loop: Loop, mode: Attempts['mode']): { readonly variation: Variation; readonly varied: Loop }[] {
  const kinds = [...new Set(faultsOf(loop.plan).map(({ fault }) => fault))]
  const all = kinds.map((fault): { variation: Variation; varied: Loop } => {
    const replacement = traitsOf(fault).milder
    const varied = replacement === undefined ? undefined : replaced(loop, fault, replacement)
    return replacement !== undefined && varied !== undefined && canRun(varied, mode)
      ? { variation: { type: 'instead', fault, replacement }, varied }
      : { variation: { type: 'without', fault }, varied: { ...loop, plan: withoutKind(loop.plan, fault) } }
  })
  const isMilder = ({ variation }: (typeof all)[number]): number => Number(variation.type === 'instead')
  const isImplied = all.length === 1 && all[0]?.variation.type === 'without'
  const none = isImplied ? [] : [{ variation: { type: 'no-faults' } as const, varied: withoutFaults(loop) }]
  return [...all.sort((a, b) => isMilder(b) - isMilder(a)), ...none]
}

function replaced(loop: Loop, kind: string, fault: string): Loop {
  const plan = withTasks(loop.plan, (tasks) =>
    tasks.map((task) => ('fault' in task && task.fault === kind ? { ...task, fault } : task)),
  )
  const { faults, scenarios } = plan
  const list = (scenarios?.list ?? []).map((scenario) => ({
    ...scenario,
    steps: scenario.steps.map((step) => (step.step === 'begin' && step.fault === kind ? { ...step, fault } : step)),
  }))
  const timed = faults.map((each) => (each.fault === kind ? { ...each, fault } : each))
  return withScenarios(changed(loop, { ...plan, faults: timed }), list)
}
