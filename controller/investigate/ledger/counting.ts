/** Selects and counts events. */
import type { Kind } from '../../../results/findings/failures.ts'
import type { Rate } from '../../../results/findings/finding.ts'
import { wilson } from '../../../results/findings/findings.ts'
import { isSame } from '../../../results/findings/relation.ts'
import type { LedgerEvent } from './events.ts'
import type { TriedKind, Try } from './try.ts'

export function triesIn(events: readonly LedgerEvent[]): Try[] {
  return events.filter((each) => each.type === 'try')
}

export function failuresOf(event: LedgerEvent): readonly TriedKind[] {
  return event.type === 'try' || event.type === 'sighting' ? event.failures : []
}

/** Each cause once, in the order of their first events. */
export function kindsIn(events: readonly LedgerEvent[], isWanted: (kind: TriedKind) => boolean = () => true): Kind[] {
  const all = events.flatMap(failuresOf).filter(isWanted)
  const distinct = [...Map.groupBy(all, ({ signature }) => signature).values()].flatMap((same) => same.slice(0, 1))
  const names = distinct.map(({ signature }) => signature)
  return distinct.filter(({ signature }, at) => !isSame(signature, ...names.slice(0, at)))
}

export function drawnFrom(events: readonly LedgerEvent[], reproducer: string): Try[] {
  return triesIn(events).filter((each) => each.reproducer === reproducer && !each.isExact)
}

export function rateOf<Each>(
  all: readonly Each[],
  isHit: (each: Each) => boolean,
  counts = (_each: Each) => true,
): Rate {
  const counted = all.filter(counts)
  return { hits: counted.filter(isHit).length, tries: counted.length }
}

export function isFailed(event: LedgerEvent): boolean {
  return event.type === 'sighting' || (event.type === 'try' && event.result === 'failed')
}

/** Whether the code of an event is known to have had the bug. */
export function hadBug(event: LedgerEvent): boolean {
  return isFailed(event) || (event.type === 'try' && event.purpose === 'rate')
}

/** Whether an event belongs to an attempt to prove a fix. */
export function isOfTest(event: LedgerEvent): boolean {
  return event.type === 'try' ? event.purpose === 'test' : event.type !== 'sighting'
}

/** Whether an event is a random draw from its reproducer. */
export function isDrawn(event: LedgerEvent): boolean {
  return event.type === 'try' && !event.isExact
}

export function isUnfinished({ type }: LedgerEvent): boolean {
  return type === 'unfinished'
}

export function hasKind(event: LedgerEvent, signature: string): boolean {
  return failuresOf(event).some((each) => each.signature === signature || isSame(each.signature, signature))
}

export function isRarer(rate: Rate, other: Rate): boolean {
  return rate.tries > 0 && wilson(rate).high < other.hits / other.tries && rate.hits / rate.tries < wilson(other).low
}
