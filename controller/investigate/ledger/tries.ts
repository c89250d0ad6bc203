/** The tries of one reproducer: how they enter the ledger, and the one list in which they come back. */

import type { Options } from '../../../cluster/base/settings.ts'
import type { Kind } from '../../../results/findings/failures.ts'
import { isSame } from '../../../results/findings/relation.ts'
import type { FailedTry } from '../../../results/store/experiments.ts'
import { withChanges } from '../../planning/inputs/read-plan.ts'
import { append, type Entry, type ReproducerEntry, readLedger, type SharingEntry, type TryEntry } from './ledger.ts'
import { idOf, type RatedPlan } from './rated-plan.ts'
import { judgedForRate, triesOfTotals } from './totals.ts'
import { isFailed, type Try } from './try.ts'

export type NewTry = Try & Pick<TryEntry, 'outcome'>

/** Moves the totals of a reproducer into the ledger, unless it is there already. Throws a `StoreError`. */
export function enter(root: string, reproducer: RatedPlan): void {
  const { failedTries, plan, rate } = reproducer
  const id = idOf(reproducer)
  if (entryOf(readLedger(root), id)) return
  append(root, [
    { type: 'reproducer', reproducer: id, plan, ...(rate && { rate }), ...(failedTries && { failedTries }) },
  ])
}

/** The reproducer has been entered. Throws a `StoreError`. */
export function storeTries(root: string, reproducer: RatedPlan, tries: readonly NewTry[]): void {
  const common = { finding: reproducer.finding.signature, endedAt: new Date().toISOString() }
  append(
    root,
    tries.map((each): TryEntry => ({ type: 'try', ...each, reproducer: idWith(reproducer, each.set), ...common })),
  )
}

/**
 * The totals that the reproducer came with, and then its tries with its own options or these changes, in their order.
 * For a saved reproducer it returns only those totals, so passes of earlier commands never count for the current build.
 */
export function readTries(root: string, reproducer: RatedPlan, changes: Options = {}): Try[] {
  const { signature } = reproducer.finding
  const entries = reproducer.isFromFile ? [] : readLedger(root)
  const [id, changedId] = [idOf(reproducer), idWith(reproducer, changes)]
  // One cause has several signatures, as its outcome differs between runs.
  const withName = (failures: readonly Kind[]): Kind[] =>
    failures.map((kind) => (isSame(kind.signature, signature) ? { ...kind, signature } : kind))
  const shared = entries.flatMap((entry) =>
    entry.type === 'sharing' && entry.reproducer === id ? sharedTries(entry, entries, signature) : [],
  )
  const first = [...triesOfTotals(entryOf(entries, id) ?? reproducer, signature), ...shared].map(
    (each): Try => ({ ...judgedForRate(each, signature), code: 'old', call: 'stored', purpose: 'measure' }),
  )
  const later = entries
    .filter((entry) => entry.type === 'try')
    .flatMap((entry): Try[] => {
      if (entry.reproducer === id || entry.reproducer === changedId) return [entry]
      // The tries of other plans and findings matter only if they show this failure.
      const isNamed = entry.failures.some((kind) => !kind.isSymptom && isSame(kind.signature, signature))
      return isNamed ? [{ ...entry, result: 'failed', purpose: 'measure', isExact: true }] : []
    })
  return [...first, ...later].map((each) => ({ ...each, failures: withName(each.failures) }))
}

/** The plan was chosen because one of these tries had the failure, so that hit is left out. */
function sharedTries({ from }: SharingEntry, entries: readonly Entry[], signature: string): FailedTry[] {
  const tries = entries
    .filter((entry) => entry.type === 'try')
    .filter(({ call, reproducer }) => call === from.call && reproducer === from.reproducer)
    .filter(({ isExact, purpose }) => purpose === 'test' && !isExact)
    .map(({ failures, isCutShort, seed }) => ({ seed, failures, ...(isCutShort && { isCutShort }) }))
  const first = tries.find((each) => isFailed(judgedForRate(each, signature)))
  return tries.filter((each) => each !== first)
}

/** If two processes have entered a reproducer at once, the first entry counts. */
function entryOf(entries: readonly Entry[], id: string): ReproducerEntry | undefined {
  return entries.find((entry): entry is ReproducerEntry => entry.type === 'reproducer' && entry.reproducer === id)
}

/** Only changes need the definition, which may have been removed. */
function idWith(reproducer: RatedPlan, changes: Options = {}): string {
  if (Object.keys(changes).length === 0) return idOf(reproducer)
  return idOf({ ...reproducer, plan: withChanges(reproducer.plan, changes) })
}
