/** Derives from the ledger how often a reproducer fails. Each rate that a command prints or stores comes from here. */

import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import type { Options } from '../../../cluster/base/settings.ts'
import { findingNamed } from '../../../results/findings/causes.ts'
import type { Example, Rate } from '../../../results/findings/finding.ts'
import { isSame } from '../../../results/findings/relation.ts'
import { isRare } from '../../../results/findings/reproducers.ts'
import { storedRun } from '../../../results/findings/shown-run.ts'
import { readFindings } from '../../../results/findings/store.ts'
import type { FailedTry } from '../../../results/store/experiments.ts'
import type { MeasuredTry } from '../try-plans.ts'
import { ratedTries, rateOf } from './counts.ts'
import { readLedger } from './ledger.ts'
import { idOf, type RatedPlan, ratedPlanOf } from './rated-plan.ts'
import { judgedForRate } from './totals.ts'
import { enter, readTries, storeTries } from './tries.ts'
import { isHit, type Try } from './try.ts'

/** What findings and runs store of the ledger. */
export interface Rates extends Pick<Example, 'keepsSeed' | 'rate'> {
  readonly failedTries?: readonly FailedTry[]
}

/** The tries that make the rate of a reproducer, as the next `verify` with these options will find them. */
export function ratedTriesIn(root: string, reproducer: RatedPlan, changes: Options = {}): Try[] {
  return ratedTries(readTries(root, reproducer, changes), reproducer.mode)
}

/** By default, its code is known to have the bug, and it has not chosen its plan. */
type Measured = MeasuredTry & Partial<Pick<Try, 'isExact' | 'purpose'>>

/**
 * Appends finished runs of a reproducer's plan, hits and misses alike, whichever command has made them. Returns the rate of
 * all tries of that plan. Throws a `StoreError`.
 */
export function storeMeasurement(root: string, reproducer: RatedPlan, tries: readonly Measured[]): Rates {
  if (tries.length === 0) return {}
  // The finding may have totals for the same plan.
  const known = storedPlanOf(root, reproducer.finding)
  const own = known && idOf(known) === idOf(reproducer) ? known : reproducer
  const common = { call: newCall(), purpose: 'rate', code: 'current' } as const
  enter(root, own)
  storeTries(
    root,
    own,
    tries.map((each) => ({ ...common, ...judgedForRate(each, own.finding.signature) })),
  )
  return ratesOf(root, own)
}

/** The start of the seeds of the next measurement. A simulated seed that runs again says nothing new. */
export function newSeedPrefix(root: string, signature: string): string {
  const tries = readLedger(root).filter((entry) => entry.type === 'try')
  const own = tries.filter(({ finding, purpose }) => purpose === 'rate' && isSame(finding, signature))
  const calls = new Set(own.map(({ call }) => call)).size
  return calls === 0 ? 'try' : `try.${calls + 1}`
}

export function newCall(): string {
  return randomUUID().slice(0, 13)
}

/** The named failure, or the most frequent form if that one is rare. A hit whose form was not stored is a named one. */
export function shownForm(
  rated: readonly Try[],
  named: string,
): { readonly signature: string; readonly rate: Rate } | undefined {
  const forms = [...Map.groupBy(rated.filter(isHit), ({ form = named }) => form)]
    .map(([signature, { length }]) => ({ signature, rate: { hits: length, tries: rated.length } }))
    .sort((a, b) => b.rate.hits - a.rate.hits || Number(b.signature === named) - Number(a.signature === named))
  return forms.find((form) => form.signature === named && !isRare(form.rate)) ?? forms[0]
}

export function ratesOf(root: string, reproducer: RatedPlan): Rates {
  const rated = ratedTriesIn(root, reproducer)
  const failedTries = rated.flatMap((tried): FailedTry[] => {
    const { failures, form, isCutShort, seed, waitMs } = tried
    const hit = isHit(tried) && { isHit: true as const, ...(form && { form }), ...(waitMs && { waitMs }) }
    return hit || failures.length > 0 ? [{ seed, failures, ...hit, ...(isCutShort && { isCutShort }) }] : []
  })
  return rated.length > 0 ? { rate: rateOf(rated), failedTries, ...(reproducer.keepsSeed && { keepsSeed: true }) } : {}
}

function storedPlanOf(root: string, finding: RatedPlan['finding']): RatedPlan | undefined {
  const { example } = findingNamed(readFindings(root), finding.signature) ?? {}
  const facts = example?.run === undefined ? undefined : storedRun(join(root, example.run))?.outcome?.reproducer
  return example?.plan && ratedPlanOf({ ...example, finding, plan: example.plan }, facts)
}
