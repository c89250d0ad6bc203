/** What the user has stated about a kind of response. */

import { isStatus } from '../names/statuses.ts'
import { isPositive } from './claims.ts'
import type { Dialect } from './dialect.ts'
import { type Kind, type Meanings, meaningsOf } from './meanings.ts'

/** The entry for the whole kind counts first, and then those for its returned word, error, status and flags. */
export function statedMeanings(kind: Kind, dialect: Dialect, entries: Record<string, string>): Meanings | undefined {
  const { stated } = dialect
  if (stated === undefined) return undefined
  const { claims, recorded } = kind
  const whole = [
    kind.name,
    ...claims.flatMap(({ says, word }) => (says === 'unwritten' ? `${recorded}:${word}` : [])),
  ].find((each) => isStatus(stated(each)))
  // An entry for the reads without a value says nothing about those with one.
  const hasValue = kind.result !== 'null' && claims.every(isPositive)
  const ofKind = whole && stated(whole)
  if (whole && isStatus(ofKind) && !(hasValue && ofKind === 'missing'))
    return { name: whole, outcomes: [ofKind === 'ok' ? 'applied' : ofKind] }
  const error = claims.find(({ source }) => source === 'error')
  for (const claim of claims) {
    const meaning = stated(claim.word) ?? stated(claim.pattern)
    const name = stated(claim.pattern) === meaning ? claim.pattern : claim.word
    if (!isStatus(meaning)) continue
    // A printed mapping repeats that 400 is a failure. That says nothing about an error such as `NoSuchKey` beside it.
    const isRepeated = meaning === claim.says && claim !== error && error !== undefined
    if (isRepeated && (meaning !== 'conflict' || isStatus(error.says))) continue
    if (meaning !== 'ok') return { name, outcomes: [meaning] }
    entries[`status:${name}`] = meaning
    if (claim.says === 'not-ok' || claim.says === 'unapplied') return { outcomes: ['applied'] }
    // A request that succeeded may still report a refused change, or an absent key.
    const flags = claims.filter(
      (each) =>
        each !== claim && (each.says === 'unwritten' || (each.source === 'flag' && !/^(?:info|fail)$/.test(each.says))),
    )
    return meaningsOf({ ...kind, type: 'ok', claims: [{ ...claim, source: 'status', says: 'ok' }, ...flags] }, dialect)
  }
  return undefined
}
