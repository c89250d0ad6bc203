/** Derives from the ledger how often a reproducer fails. Each rate that a command prints or stores comes from here. */

import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import type { Options } from '../../../cluster/base/settings.ts'
import { collectingWarnings } from '../../../cluster/base/warnings.ts'
import { findingNamed } from '../../../results/findings/causes.ts'
import type { Example, Finding, Rate } from '../../../results/findings/finding.ts'
import type { FindingEvent } from '../../../results/findings/life-cycle.ts'
import { isSame } from '../../../results/findings/relation.ts'
import { readFindings, record } from '../../../results/findings/store.ts'
import type { FailedTry } from '../../../results/store/experiments.ts'
import { DamagedRunError } from '../../../results/store/load.ts'
import type { MeasuredTry } from '../try-plans.ts'
import { compare, type Standing, standingOf } from '../verify/comparison.ts'
import { branchOf, idOf, type Reproducer, reproducerOfFinding } from '../verify/reproducer.ts'
import { append, readLedger, type SharingEntry } from './ledger.ts'
import { judgedForRate } from './totals.ts'
import { enter, readTries, storeTries } from './tries.ts'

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

export interface MeasuredPlan extends Pick<Reproducer, 'finding' | 'mode' | 'plan'> {
  readonly isOldCode?: boolean
}

/** The rate of a reproducer and its tries, as the next call of `verify` with these options will find them. */
export function standingIn(
  root: string,
  given: Reproducer,
  changes: Options = {},
): Pick<Standing, 'hits' | 'rate' | 'rated'> {
  const { finding, mode } = given
  const tries = readTries(root, { given, reproducers: [given], changes })
  const question = { named: finding.signature, layer: finding.layer, mode, runsPerFailure: 1, tries, call: '' }
  return standingOf(compare(question), idOf(given))
}

/** Appends a measurement, and returns the rates of all tries of its plan. Throws a `StoreError`. */
export function storeMeasurement(root: string, measured: MeasuredPlan, measurement: Measurement): Rates {
  const { branch, keepsSeed = false, shared, tries = [] } = measurement
  if (tries.length === 0 && !branch && !shared) return {}
  const own: Reproducer = { ...measured, keepsSeed, title: '', faults: [] }
  const tracked = findingNamed(readFindings(root), own.finding.signature)
  const known = tracked && wholeReproducerOf(root, tracked)
  // The finding may have totals for the same plan.
  for (const each of known ? [known, ...branchOf(known)] : []) enter(root, each)
  const common = { call: newCall(), purpose: 'rate', code: measured.isOldCode ? 'old' : 'current' } as const
  const store = (reproducer: Reproducer, all: readonly MeasuredTry[]): void => {
    const judged = all.map((each) => ({ ...judgedForRate(each, own.finding.signature), ...common }))
    enter(root, reproducer)
    storeTries(root, judged, reproducer, {})
  }
  store(own, tries)
  if (branch) store({ ...own, keptFingerprint: branch.fingerprint }, branch.tries)
  if (shared) append(root, [{ type: 'sharing', reproducer: idOf(own), from: shared }])
  return ratesOf(root, known && idOf(known) === idOf(own) ? known : own, branch?.fingerprint)
}

/** The events that bring the stored rates of these findings up to the ledger. Throws a `StoreError`. */
export function rateEvents(root: string, findings: readonly Finding[]): FindingEvent[] {
  if (readLedger(root).length === 0) return []
  return findings.flatMap((finding): FindingEvent[] => {
    const { example, signature } = finding
    const reproducer = wholeReproducerOf(root, finding)
    if (reproducer === undefined) return []
    const branches = branchOf(reproducer)
    for (const each of branches) enter(root, each)
    const { failedTries: _tries, ...rates } = ratesOf(root, reproducer, branches[0]?.keptFingerprint)
    if (isDeepStrictEqual([rates.rate, rates.branch], [reproducer.rate, example.branch])) return []
    enter(root, reproducer)
    return [{ type: 'measured', signature, run: example.run, rates }]
  })
}

/** Each command that has made tries ends with this. Throws a `StoreError`. */
export function storeRates(root: string): void {
  record(root, ...rateEvents(root, readFindings(root)))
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

/** The named failure if any hit had it, or else the most frequent other form. A hit whose form was not stored is a named one. */
export function shownForm(
  { hits, rate }: Pick<Standing, 'hits' | 'rate'>,
  named: string,
): { readonly signature: string; readonly rate: Rate } | undefined {
  return [...Map.groupBy(hits, ({ form = named }) => form)]
    .map(([signature, { length }]) => ({ signature, rate: { hits: length, tries: rate.tries } }))
    .sort((a, b) => Number(b.signature === named) - Number(a.signature === named) || b.rate.hits - a.rate.hits)[0]
}

function ratesOf(root: string, reproducer: Reproducer, fingerprint: string | undefined): Rates {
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

/** The damaged run of one finding must not end the work on another. */
function wholeReproducerOf(root: string, finding: Finding): Reproducer | undefined {
  try {
    // Nothing runs here, so a definition that has moved needs no warning.
    return collectingWarnings([], () => reproducerOfFinding(root, finding))
  } catch (error) {
    if (error instanceof DamagedRunError) return undefined
    throw error
  }
}
