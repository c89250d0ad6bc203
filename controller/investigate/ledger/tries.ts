/** The events of one finding: how they enter the ledger, and the one list in which `compare` gets them back. */

import { isDeepStrictEqual } from 'node:util'
import type { Options } from '../../../cluster/base/settings.ts'
import { type Kind, kindNamed } from '../../../results/findings/failures.ts'
import { statusOf } from '../../../results/findings/findings.ts'
import { isSame } from '../../../results/findings/relation.ts'
import { readFindings } from '../../../results/findings/store.ts'
import type { FailedTry } from '../../../results/store/experiments.ts'
import { withChanges } from '../../planning/inputs/read-plan.ts'
import { fromStored, type LedgerEvent, type Proof, type Sighting, toStored, type Unfinished } from './events.ts'
import { append, type Entry, type ReproducerEntry, readLedger, type SharingEntry, type TryEntry } from './ledger.ts'
import { idOf, type RatedPlan } from './rated-plan.ts'
import { judgedForRate, triesOfTotals } from './totals.ts'
import type { TriedKind, Try } from './try.ts'

/** The reproducers of one finding, and the options that contain its fix. */
export interface Subject {
  readonly given: RatedPlan
  /** That one, and the others that the call may use. */
  readonly reproducers: readonly RatedPlan[]
  readonly changes: Options
}

export type NewEvent = (Try & Pick<TryEntry, 'outcome' | 'seconds'>) | Unfinished | Proof

/** Moves the totals of a reproducer into the ledger, unless it is there already. Throws a `StoreError`. */
export function enter(root: string, reproducer: RatedPlan): void {
  const { failedTries, isFromFile, plan, rate } = reproducer
  const id = idOf(reproducer)
  if (isFromFile || entryOf(readLedger(root), id)) return
  append(root, [
    { type: 'reproducer', reproducer: id, plan, ...(rate && { rate }), ...(failedTries && { failedTries }) },
  ])
}

/** Throws a `StoreError`. */
export function storeEvents(root: string, events: readonly NewEvent[], reproducer: RatedPlan, changes: Options): void {
  const lastSeenIn = lastCampaignOf(reproducer)
  const common = {
    reproducer: idWith(reproducer, changes),
    finding: reproducer.finding.signature,
    ...(Object.keys(changes).length > 0 && { set: changes }),
    ...(lastSeenIn !== undefined && { lastSeenIn }),
    endedAt: new Date().toISOString(),
  }
  const entries = events.map((event): TryEntry => ({ ...toStored(event), ...common }))
  append(root, entries)
}

/** All events so far, in their order. A saved reproducer has only its totals, as it must prove itself with each build. */
export function readEvents(root: string, subject: Subject): LedgerEvent[] {
  const { given, reproducers } = subject
  if (given.isFromFile) return firstEvents(given, [])
  const entries = readLedger(root)
  const tries = entries.filter((entry) => entry.type === 'try')
  const gone = readFindings(root).flatMap((finding) => (statusOf(finding) === 'gone' ? finding.signature : []))
  const { seenAt = '' } = given
  const older = tries.flatMap(({ endedAt, failures }) =>
    endedAt < seenAt ? failures.map((kind) => kind.signature) : [],
  )
  return [
    ...reproducers.toReversed().flatMap((each) => firstEvents(each, entries)),
    sighting([...new Set(older)].filter((each) => !isSame(each, ...gone)).map(kindNamed)),
    ...laterEvents(tries, subject),
  ]
}

/** The stored run of a reproducer, with the failures that were known beside it, and the tries that it came with. */
function firstEvents(reproducer: RatedPlan, entries: readonly Entry[]): LedgerEvent[] {
  const { finding, older = [] } = reproducer
  const { signature } = finding
  const id = idOf(reproducer)
  const stored = sighting([signature, ...older].map(kindNamed))
  const common = { type: 'try', code: 'old', reproducer: id, call: stored.call, purpose: 'measure' } as const
  const shared = entries.flatMap((entry) =>
    entry.type === 'sharing' && entry.reproducer === id ? sharedTries(entry, entries, signature) : [],
  )
  const drawn = [...triesOfTotals(entryOf(entries, id) ?? reproducer, signature), ...shared].map((tried) => ({
    ...common,
    ...judgedForRate(tried, signature),
    failures: withName(tried.failures, signature),
    isExact: false,
  }))
  return [stored, ...drawn]
}

/** The plan was chosen because one of these tries had the failure, so that hit is left out. */
function sharedTries({ from }: SharingEntry, entries: readonly Entry[], signature: string): FailedTry[] {
  const tries = entries
    .filter((entry) => entry.type === 'try')
    .filter(({ call, reproducer }) => call === from.call && reproducer === from.reproducer)
    .filter(({ isExact, purpose }) => purpose === 'test' && !isExact)
    .map(({ failures, isCutShort, seed }) => ({ seed, failures, ...(isCutShort && { isCutShort }) }))
  const first = tries.find((each) => judgedForRate(each, signature).result === 'failed')
  return tries.filter((each) => each !== first)
}

function laterEvents(entries: readonly TryEntry[], { given, reproducers, changes }: Subject): LedgerEvent[] {
  const { signature } = given.finding
  const ids = new Map(reproducers.flatMap((each) => [idOf(each), idWith(each, changes)].map((id) => [id, idOf(each)])))
  const events: LedgerEvent[] = []
  let campaign: string | undefined
  // A campaign that sees the finding has run unfixed code.
  const noteCampaign = (name: string | undefined): void => {
    if (name !== campaign) events.push({ ...sighting([{ signature }]), code: 'current', call: `campaign ${name}` })
    campaign = name
  }
  for (const { set = {}, lastSeenIn, ...tried } of entries) {
    const failures = withName(tried.failures, signature)
    const reproducer = ids.get(tried.reproducer)
    const isNamed = failures.some((each) => each.signature === signature)
    // For a saved reproducer, any failure has counted.
    const result = tried.result === 'failed' && !isNamed ? 'neither' : tried.result
    const common = { ...tried, failures, result, code: isDeepStrictEqual(set, changes) ? tried.code : 'old' }
    if (reproducer === undefined) {
      // The tries of other plans and findings matter only if they show this failure.
      if (isNamed) events.push({ ...common, result: 'failed', purpose: 'measure', isExact: true })
    } else {
      if (common.code === 'current') noteCampaign(lastSeenIn)
      events.push(fromStored({ ...common, reproducer }))
    }
  }
  noteCampaign(lastCampaignOf(given))
  return events
}

/** If two processes have entered a reproducer at once, the first entry counts. */
function entryOf(entries: readonly Entry[], id: string): ReproducerEntry | undefined {
  return entries.find((entry): entry is ReproducerEntry => entry.type === 'reproducer' && entry.reproducer === id)
}

/** One cause has several signatures, as its outcome differs between runs. */
function withName(failures: readonly TriedKind[], signature: string): TriedKind[] {
  return failures.map((kind) => (isSame(kind.signature, signature) ? { ...kind, signature } : kind))
}

function sighting(failures: readonly Kind[]): Sighting {
  return { type: 'sighting', code: 'old', call: 'stored', failures }
}

/** Only changes need the definition, which may have been removed. */
export function idWith(reproducer: RatedPlan, changes: Options): string {
  if (Object.keys(changes).length === 0) return idOf(reproducer)
  return idOf({ ...reproducer, plan: withChanges(reproducer.plan, changes) })
}

function lastCampaignOf({ finding }: RatedPlan): string | undefined {
  return finding.sightings.findLast(({ hits }) => hits > 0)?.campaign
}
