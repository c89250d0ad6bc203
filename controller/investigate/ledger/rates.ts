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
import { compare, type Standing, standingOf } from './comparison.ts'
import { append, readLedger, type SharingEntry } from './ledger.ts'
import { branchOf, idOf, type RatedPlan, ratedPlanOf } from './rated-plan.ts'
import { judgedForRate } from './totals.ts'
import { enter, readEvents, storeEvents } from './tries.ts'
import type { Try } from './try.ts'

/** The tries of one plan with code that is known to have the bug. None of them has chosen that plan. */
export interface Measurement {
  readonly tries?: readonly MeasuredTry[]
  /** The tries that kept the run of the plan up to its last branch. */
  readonly branch?: { readonly fingerprint: string; readonly tries: readonly MeasuredTry[] }
  /** The tries that the ledger has already, because they were made for another finding. */
  readonly shared?: SharingEntry['from']
  /** The tries were real, and all had the seed of the plan. */
  readonly keepsSeed?: boolean
}

/** What findings and runs store of the ledger. */
export interface Rates extends Pick<Example, 'branch' | 'keepsSeed' | 'rate'> {
  readonly failedTries?: readonly FailedTry[]
}

export interface MeasuredPlan extends Pick<RatedPlan, 'finding' | 'mode' | 'plan'> {
  readonly isOldCode?: boolean
}

/** The rate of a reproducer and its tries, as the next call of `verify` with these options will find them. */
export function standingIn(
  root: string,
  given: RatedPlan,
  changes: Options = {},
): Pick<Standing, 'hits' | 'rate' | 'rated'> {
  const { finding, mode } = given
  const events = readEvents(root, { given, reproducers: [given], changes })
  const question = { named: finding.signature, layer: finding.layer, mode, runsPerFailure: 1, events, call: '' }
  return standingOf(compare(question), idOf(given))
}

/** Appends a measurement, and returns the rates of all tries of its plan. Throws a `StoreError`. */
export function storeMeasurement(root: string, measured: MeasuredPlan, measurement: Measurement): Rates {
  const { branch, keepsSeed = false, shared, tries = [] } = measurement
  if (tries.length === 0 && !branch && !shared) return {}
  const own: RatedPlan = { ...measured, keepsSeed }
  const known = storedPlanOf(root, own.finding)
  // The finding may have totals for the same plan.
  for (const each of known ? [known, ...branchOf(known)] : []) enter(root, each)
  const common = { call: newCall(), purpose: 'rate', code: measured.isOldCode ? 'old' : 'current' } as const
  const store = (reproducer: RatedPlan, all: readonly MeasuredTry[]): void => {
    const judged = all.map(
      (each): Try => ({
        type: 'try',
        ...judgedForRate(each, own.finding.signature),
        ...common,
        reproducer: idOf(reproducer),
      }),
    )
    enter(root, reproducer)
    storeEvents(root, judged, reproducer, {})
  }
  store(own, tries)
  if (branch) store({ ...own, keptFingerprint: branch.fingerprint }, branch.tries)
  if (shared) append(root, [{ type: 'sharing', reproducer: idOf(own), from: shared }])
  return ratesOf(root, known && idOf(known) === idOf(own) ? known : own, branch?.fingerprint)
}

/** The start of the seeds of the next measurement. A simulated seed that runs again says nothing new. */
export function newSeedPrefix(root: string, signature: string, start = 'try'): string {
  const tries = readLedger(root).filter((entry) => entry.type === 'try')
  const own = tries.filter(({ finding, purpose }) => purpose === 'rate' && isSame(finding, signature))
  const calls = new Set(own.map(({ call }) => call)).size
  return calls === 0 ? start : `${start}.${calls + 1}`
}

export function newCall(): string {
  return randomUUID().slice(0, 13)
}

/** The named failure, or the most frequent form if that one is rare. A hit whose form was not stored is a named one. */
export function shownForm(
  { hits, rate }: Pick<Standing, 'hits' | 'rate'>,
  named: string,
): { readonly signature: string; readonly rate: Rate } | undefined {
  const forms = [...Map.groupBy(hits, ({ form = named }) => form)]
    .map(([signature, { length }]) => ({ signature, rate: { hits: length, tries: rate.tries } }))
    .sort((a, b) => b.rate.hits - a.rate.hits || Number(b.signature === named) - Number(a.signature === named))
  return forms.find((form) => form.signature === named && !isRare(form.rate)) ?? forms[0]
}

/** `fingerprint` is that of its branch. */
export function ratesOf(root: string, reproducer: RatedPlan, fingerprint: string | undefined): Rates {
  const { hits, rate, rated } = standingIn(root, reproducer)
  const failedTries = rated.flatMap((tried): FailedTry[] => {
    const { failures, form, isCutShort, seed, waitMs } = tried
    const hit = hits.includes(tried) && { isHit: true as const, ...(form && { form }), ...(waitMs && { waitMs }) }
    return hit || failures.length > 0 ? [{ seed, failures, ...hit, ...(isCutShort && { isCutShort }) }] : []
  })
  const branch = fingerprint !== undefined && {
    fingerprint,
    rate: standingIn(root, { ...reproducer, keptFingerprint: fingerprint }).rate,
  }
  return {
    ...(rate.tries > 0 && { rate, failedTries, ...(reproducer.keepsSeed && { keepsSeed: true }) }),
    ...(branch && { branch }),
  }
}

function storedPlanOf(root: string, finding: RatedPlan['finding']): RatedPlan | undefined {
  const { example } = findingNamed(readFindings(root), finding.signature) ?? {}
  const facts = example?.run === undefined ? undefined : storedRun(join(root, example.run))?.outcome?.reproducer
  return example?.plan && ratedPlanOf({ ...example, finding, plan: example.plan }, facts)
}
