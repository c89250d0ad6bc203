/** Classifies what an operation returned: nothing, a written value, a known word, or a word that nobody wrote. */

import { isFields, type Json } from '../../../base/data/json.ts'
import { errorPattern } from '../../events/left-out.ts'
import { isNothing } from '../names/shapes.ts'
import { codeIn, isStatus, mayBeFailure, mayBeNothing, outcomeIn, statusIn } from '../names/statuses.ts'
import type { Op } from '../ops/op.ts'
import { actionOf, type Claim, claimOf, isPositive, returnedBy, wordOf } from './claims.ts'
import type { Dialect } from './dialect.ts'
import type { Kind } from './meanings.ts'

/** The claim of a word or a flag in the place of a value. `others` are those of the other fields. */
export function resultClaim(
  op: Op,
  argument: Json | undefined,
  others: () => readonly Claim[],
  file: Dialect,
): Claim | undefined {
  const [value, isRead] = [returnedBy(op), actionOf(op.f) === 'read']
  const returns = actionOf(op.f) === 'cas' && typeof value !== 'boolean' ? file.statedResult(op.name) : undefined
  // Without a flag, the value that a compare-and-set returns shows whether it swapped.
  if (
    returns !== undefined &&
    Array.isArray(argument) &&
    others().every(({ says }) => says === 'ok') &&
    !hasSwapFlag(file)
  ) {
    const isSwapped = [value, value === '' ? null : value].includes(argument[returns === 'previous' ? 0 : 1])
    return claimOf('flag', `result:${isSwapped}`, isSwapped ? 'applied' : 'unapplied')
  }
  if (typeof value === 'object' || value === '' || (value === argument && !isRead)) return undefined
  if (typeof value === 'boolean' && !isRead) {
    const isFlag = actionOf(op.f) === 'cas' || (file.isStore && !value)
    return isFlag ? claimOf('flag', `result:${value}`, value ? 'applied' : 'unapplied') : undefined
  }
  if (isRead && !file.stated && file.isValue(value)) return undefined
  const word = wordOf(value)
  const stated = file.stated?.(word)
  if (stated === 'value' || (stated === 'ok' && isRead)) return undefined
  // A read may return the value 404.
  if (isStatus(stated) && !((typeof value === 'number' || file.schema().has('any', word)) && isWritten(value, file)))
    return claimOf('result', word, stated)
  const says = isRead ? saidByRead(value, others, file) : saidByChange(op, value, others, file)
  if (says !== 'unwritten') return says && claimOf('result', word, says)
  return actionOf(op.f) !== 'cas'
    ? { ...claimOf('result', word, says), pattern: errorPattern(word, undefined) }
    : claimOf('flag', `result:${word}`, says)
}

export function classOf(op: Op, claims: readonly Claim[], file: Dialect): Kind['result'] {
  const { value } = op
  if (value === null || (isFields(value) && Object.values(value).every(isNothing))) return 'null'
  if (actionOf(op.f) !== 'read' || claims.every(isPositive) || claims[0]?.source === 'result')
    return Array.isArray(value) ? 'list' : 'other'
  const returned = returnedBy(op)
  const isShown =
    file.isStore || file.reads === 'whole'
      ? [returned].flat().some((each) => each && isWritten(each, file))
      : Boolean(value)
  return isShown ? 'written' : 'other'
}

function saidByRead(
  value: string | number | boolean,
  others: () => readonly Claim[],
  file: Dialect,
): Claim['says'] | undefined {
  if (!file.hasModel || !mayBeWord(value, file) || isWritten(value, file)) return undefined
  const known = outcomeIn(value) && statusIn(value)
  if (known && known !== 'ok' && file.schema().has('any', 'a word as its result')) return known
  return file.isBuiltIn && others().every(isPositive) ? 'unwritten' : undefined
}

/** A number such as 7, a single letter or the text of an object can only be a value. */
function mayBeWord(value: string | number | boolean, { reads, isValue, mayZeroBeAbsent }: Dialect): boolean {
  if (isValue(value) || value === true) return false
  if (typeof value === 'string' && reads === 'other') return mayBeNothing(value) || mayBeFailure(value)
  if (reads === 'other') return false
  if (typeof value === 'string') return !/^(?:\p{L}$|[[{"])/u.test(value)
  return value !== 0 || mayZeroBeAbsent
}

function saidByChange(
  op: Op,
  value: string | number | boolean,
  others: () => readonly Claim[],
  file: Dialect,
): Claim['says'] | undefined {
  const known = file.isStore ? statusIn(value) : outcomeIn(value) && statusIn(value)
  const code = codeIn(value)
  if (known !== undefined && (code === undefined || (code >= 200 && file.isOfHttp)))
    return known === 'ok' || (file.hasModel && !isWritten(value, file)) ? known : undefined
  if ((!file.isStore && actionOf(op.f) !== 'write') || file.statedResult(op.name)) return undefined
  const claims = others()
  const isWord = typeof value === 'string' && !/\d|^(?:true|false)$/.test(value)
  const isOpen = claims.length === 0 && file.isBuiltIn && isWord && !isWritten(value, file)
  if (claims.length === 0) return isOpen ? (file.isStore ? 'unknown' : 'unwritten') : undefined
  // Beside a flag or a status of success, a result such as 0 may still report a refusal.
  const isUnclear = actionOf(op.f) === 'cas' && !file.isLog && !isFields(op.value) && value !== 1
  return isUnclear && claims.every(isPositive) && !hasSwapFlag(file) && !isWritten(value, file)
    ? 'unwritten'
    : undefined
}

function hasSwapFlag({ schema }: Dialect): boolean {
  return schema().has('cas', 'says applied') || schema().has('cas', 'says unapplied')
}

export function isWritten(value: Json, { schema, initial, reads }: Dialect): boolean {
  if (value === initial || schema().isWritten(value)) return true
  return reads === 'joined' && typeof value === 'string' && schema().endsWithWritten(value)
}
