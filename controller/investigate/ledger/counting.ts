/** Selects and counts tries. */
import type { Kind } from '../../../results/findings/failures.ts'
import type { Rate } from '../../../results/findings/finding.ts'
import { wilson } from '../../../results/findings/findings.ts'
import { isSame } from '../../../results/findings/relation.ts'
import type { TriedKind, Try } from './try.ts'

/** Each cause once, in the order of their first tries. */
export function kindsIn(tries: readonly Try[], isWanted: (kind: TriedKind) => boolean = () => true): Kind[] {
  const all = tries.flatMap(({ failures }) => failures.filter(isWanted))
  const distinct = [...Map.groupBy(all, ({ signature }) => signature).values()].flatMap((same) => same.slice(0, 1))
  const names = distinct.map(({ signature }) => signature)
  return distinct.filter(({ signature }, at) => !isSame(signature, ...names.slice(0, at)))
}

export function drawnFrom(tries: readonly Try[], reproducer: string): Try[] {
  return tries.filter((each) => each.reproducer === reproducer && !each.isExact)
}

export function rateOf(tries: readonly Try[], isHit: (each: Try) => boolean, counts = (_each: Try) => true): Rate {
  const counted = tries.filter(counts)
  return { hits: counted.filter(isHit).length, tries: counted.length }
}

export function isFailed({ result }: Try): boolean {
  return result === 'failed'
}

/** Whether the code of a try is known to have had the bug. */
export function hadBug(tried: Try): boolean {
  return isFailed(tried) || tried.purpose === 'rate'
}

export function isUnfinished(tried: Try): boolean {
  return tried.isUnfinished === true
}

export function hasKind({ failures }: Try, signature: string): boolean {
  return failures.some((each) => each.signature === signature || isSame(each.signature, signature))
}

export function isRarer(rate: Rate, other: Rate): boolean {
  return rate.tries > 0 && wilson(rate).high < other.hits / other.tries && rate.hits / rate.tries < wilson(other).low
}
