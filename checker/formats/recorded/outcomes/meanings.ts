/**
 * What a kind of response can mean. With one meaning it is known exactly, and with several it is open.
 *
 * The meanings follow from the kind, and from the fields that its function uses (`schema.ts`). How other records spell an
 * absent key or a refusal settles nothing, because a store can have several ways to say it. There are two exceptions:
 * 1. A write without a condition does not depend on its key. If it has the same error or response, that is also how
 *    requests fail. To take it for an absent key would then blame a correct store.
 * 2. A server that responds with 412 does not mean a mismatch by 409.
 */

import { functionIn } from '../names/conditions.ts'
import {
  codeIn,
  isAboutTransport,
  isBareFailure,
  isStatus,
  mayBeAcknowledgement,
  mayBeFailure,
  mayBeNothing,
  mayMeanAbsent,
} from '../names/statuses.ts'
import type { Op } from '../ops/op.ts'
import { type Action, type Claim, responseName } from './claims.ts'
import type { Dialect } from './dialect.ts'

export interface Kind {
  /** Such as `get:reset+200`. */
  readonly name: string
  /** The function as the models know it, and as it was recorded. */
  readonly f: string
  readonly recorded: string
  readonly action: Action
  /** Whether this is a change that a store may refuse because of the state of its key. */
  readonly isConditional: boolean
  readonly type: Op['type']
  /** Its error, status, flags, and a returned word. */
  readonly claims: readonly Claim[]
  /** `written` is told from `other` only beside a claim that denies it. */
  readonly result: 'null' | 'written' | 'list' | 'other'
}

/** `undefined` is a success without a further sign. `value` says that a returned word is an ordinary value. */
export type Outcome = Op['status'] | 'value'

export interface Meanings {
  readonly outcomes: readonly Outcome[]
  /** The name under which the user can state the outcome. */
  readonly name?: string
  readonly isContradictory?: boolean
}

export function meaningsOf(kind: Kind, dialect: Dialect): Meanings {
  const { claims, type } = kind
  const trouble = first(claims, ...aboutKey, 'conflict', 'fail', 'info', 'unknown', 'error')
  if (type !== 'ok' && dialect.isLog) return ofFailedEvent(kind, trouble, dialect)
  if (trouble !== undefined) return ofTrouble(kind, trouble, dialect)
  const unwritten = first(claims, 'unwritten')
  if (unwritten !== undefined) return ofUnwritten(kind, unwritten.pattern, dialect)
  const status = claims.some(({ source }) => source !== 'flag') ? 'ok' : undefined
  // A record without an end has a response only if its status says so.
  if (type === 'info' && status === undefined) return known('info')
  return (claims.length === 0 ? ofSilence(kind, dialect) : undefined) ?? ofFlags(kind, dialect) ?? known(status)
}

const aboutKey = ['missing', 'mismatch', 'exists', 'unchanged'] as const

const known = (outcome: Outcome): Meanings => ({ outcomes: [outcome] })
const open = (name: string, ...outcomes: readonly Outcome[]): Meanings => ({ name, outcomes: [...new Set(outcomes)] })
const contradictory = ({ name }: Kind, ...outcomes: readonly Outcome[]): Meanings => ({
  ...open(name, ...outcomes),
  isContradictory: true,
})

/** A response with an error, or with a status that is no success. */
function ofTrouble(kind: Kind, trouble: Claim, dialect: Dialect): Meanings {
  const { claims, action, isConditional } = kind
  const { says, word } = trouble
  const status = isStatus(says) ? says : 'info'
  if (says === 'unknown' && !isAboutTransport(word)) {
    const onKey = isConditional ? 'mismatch' : action === 'read' || action === 'delete' ? 'missing' : 'fail'
    return open(word, 'info', 'ok', 'fail', onKey)
  }
  if (mayBeAcknowledgement(word)) return open(word, 'info', 'ok')
  const hasSuccess = says === 'missing' ? showsKey(kind) : says !== 'unchanged' && first(claims, 'ok', 'applied')
  if (hasSuccess && kind.type === 'ok') {
    const isRefused = action === 'cas' && first(claims, 'unapplied')
    const isAbsent = action === 'read' && first(claims, 'not-found')
    return contradictory(kind, status, isRefused ? 'mismatch' : isAbsent ? 'missing' : 'ok')
  }
  if (first([trouble], ...aboutKey)) return ofKeyStatus(kind, trouble, dialect)
  if (says === 'conflict' && dialect.isStore && action !== 'read') return ofConflict(kind, word, dialect)
  // Harnesses also call a request failed if only its response was lost.
  const mayBeLost = ({ source, says, pattern }: Claim) =>
    source === 'flag' ? says === 'info' : says !== 'fail' && isAboutTransport(pattern)
  if (says === 'fail' && action !== 'read' && !dialect.isExact && claims.some(mayBeLost))
    return contradictory(kind, 'info', 'fail')
  const error = first(claims, 'error', 'unknown')
  if (error !== undefined) return ofError(kind, error, status, dialect)
  if (!isBareFailure(word) || dialect.isExact || trouble.source !== 'status') return known(status)
  if (isConditional) return open(kind.name, status, 'mismatch')
  return action === 'read' && !isOfPlainWrite(kind, dialect) ? open(kind.name, status, 'missing') : known(status)
}

function ofKeyStatus({ f, action }: Kind, { says, word }: Claim, { isStore, isOfHttp }: Dialect): Meanings {
  const status = isStatus(says) ? says : 'info'
  // The 404 of a queue may be about its item, or about the queue.
  if (!isStore && action === 'read' && codeIn(word) !== undefined) return open(word, 'fail', status)
  // A write without a condition does not depend on its key, so such a word proves nothing about its effect.
  const isPlainWrite = action === 'write' && (functionIn(f)?.[1] ?? 'plain') === 'plain' && !isOfHttp
  if (isPlainWrite && says === 'missing' && codeIn(word) === undefined) return known('info')
  return { ...known(status), ...(word !== status && { name: word }) }
}

function ofConflict({ isConditional }: Kind, word: string, { schema }: Dialect): Meanings {
  if (/^ConditionalRequestConflict/i.test(word)) return known('conflict')
  if (!isConditional) return open(word, 'conflict', 'fail')
  return schema().has('any', '412') ? known('conflict') : open(word, 'conflict', 'mismatch')
}

/** An unknown error may be about the key, unless it is about the transport. */
function ofError(kind: Kind, { pattern }: Claim, status: Outcome, { schema }: Dialect): Meanings {
  const { action, claims, isConditional } = kind
  // Simple servers respond to every error with 500.
  const isOfTransport = claims.some((each) => codeIn(each.word) !== 500 && isAboutTransport(each.pattern))
  const mayBeAbsent =
    action === 'read' ? mayMeanAbsent(pattern) || !isOfTransport : action === 'delete' && mayMeanAbsent(pattern)
  if ((!mayBeAbsent && (!isConditional || isOfTransport)) || schema().isOfPlainWrite(pattern)) return known(status)
  if (mayBeAbsent) return open(pattern, status, showsKey(kind) ? 'ok' : 'missing')
  // The error of a refusal often quotes the values that were compared.
  return open(pattern.replace(/(?<=\W)\w*\d\w*/g, '*'), status, 'mismatch')
}

/** A `fail` or an `info` in a log of events. Its type holds, unless another field says more. */
function ofFailedEvent(kind: Kind, trouble: Claim | undefined, dialect: Dialect): Meanings {
  const { f, action, claims, isConditional } = kind
  const { isStore, isOfHttp, isEdn } = dialect
  const type = kind.type === 'fail' ? 'fail' : 'info'
  if (type === 'fail') {
    if (first(claims, 'applied')) return contradictory(kind, 'fail', 'ok')
    if (trouble?.says === 'conflict' && isOfHttp && isConditional) return ofConflict(kind, trouble.word, dialect)
    if (trouble && isStatus(trouble.says) && isStore) {
      if (isOfHttp || action === 'delete' || functionIn(f)?.[1] !== 'plain') return known(trouble.says)
      if (action === 'write' && trouble.says !== 'info' && trouble.says !== 'conflict') return known(trouble.says)
    }
    // `write.ts` marks a compare-and-set that was executed, but found another value.
    if (action === 'cas' && !trouble && claims.some(({ word }) => word === 'swapped:false')) return known('mismatch')
  }
  // In Jepsen, `:fail` means only that nothing happened, unless no read shows an absent key in the usual way.
  const mayBeAny = type === 'fail' && action === 'read' && (!isEdn || (isStore && !dialect.schema().has('read', 'nil')))
  const error = claims.find(
    ({ source, pattern, says }) => source !== 'flag' && (mayMeanAbsent(pattern) || (mayBeAny && says === 'error')),
  )
  if (error && (isStore || mayBeAny) && (action === 'read' || action === 'delete'))
    return ofError(kind, error, type, dialect)
  // A drain that failed after some items has removed them.
  return known(f === 'drain' && kind.result === 'list' ? 'info' : type)
}

/** A read or an enqueue returned a word that nobody wrote, or a compare-and-set a result that is no flag. */
function ofUnwritten({ action, recorded }: Kind, word: string, { schema }: Dialect): Meanings {
  if (action === 'cas') return open(`${recorded}:${word}`, 'ok', 'mismatch')
  // A field that always has the same word reports no refusal.
  if (action !== 'read')
    return open(word, 'ok', 'info', ...(schema().has('write', 'several results') ? (['fail'] as const) : []))
  if (mayBeNothing(word)) return open(word, 'missing', 'value')
  if (mayBeFailure(word)) return open(word, 'info', 'value')
  return open(word, 'value', 'missing', ...(/^(?:0|false)$/.test(word) ? [] : (['info'] as const)))
}

/** A record without any response, although its function has a field for a status or for `ok`. */
function ofSilence({ name, action, result, isConditional }: Kind, { isLog, schema }: Dialect): Meanings | undefined {
  if (isLog || result !== 'null') return undefined
  // Each HTTP response has a status.
  if (schema().has(action, 'status says ok'))
    return schema().has('any', 'a code') ? known('info') : open(name, 'ok', 'info')
  return schema().has(action, 'flag says ok') && !isConditional ? open(name, 'ok', 'info') : undefined
}

/** `undefined` if the flags only confirm a success. */
function ofFlags(kind: Kind, dialect: Dialect): Meanings | undefined {
  const { action, claims } = kind
  if (action === 'cas') return ofSwapFlags(kind, dialect)
  const [notOk, unapplied] = [first(claims, 'not-ok'), first(claims, 'unapplied')]
  // Go also writes the flag of a compare-and-set in all other records.
  const isUnused = unapplied?.word === 'swapped:false' && !dialect.schema().has(action, 'swapped:true')
  const denial = notOk ?? (isUnused ? undefined : unapplied)
  if (action === 'read') return ofReadFlags(kind, denial, dialect)
  if (denial === undefined) return isUnused ? known('applied') : undefined
  // A flag that is never true for a write may be meant for other functions.
  const isPlain = functionIn(kind.f)?.[1] === 'plain' && !dialect.isLog && !kind.isConditional
  const mayBeUnused = isPlain && denial.word !== 'result:false' && isAlwaysFalse('write', denial, dialect)
  if (!mayBeUnused) return known('declined')
  return first(claims, 'ok') ? contradictory(kind, 'info', 'ok') : open(kind.name, 'info', 'ok')
}

function ofReadFlags(kind: Kind, denial: Claim | undefined, dialect: Dialect): Meanings | undefined {
  const { claims } = kind
  const [notFound, ok] = [first(claims, 'not-found'), first(claims, 'ok')]
  if (denial === undefined && notFound === undefined) return undefined
  if (!notFound && (first(claims, 'found') || (ok && denial?.says !== 'not-ok'))) return known('applied')
  if (showsKey(kind)) return contradictory(kind, notFound ? 'missing' : 'info', 'ok')
  if (denial === undefined || ok || (notFound && isAlwaysFalse('read', denial, dialect))) return known('missing')
  const isFailure = isOfPlainWrite(kind, dialect) && !isAlwaysFalse('write', denial, dialect)
  return isFailure ? known('info') : open(kind.name, 'info', 'missing')
}

function ofSwapFlags(kind: Kind, { isLog, schema }: Dialect): Meanings | undefined {
  const { name, claims } = kind
  const [ok, notOk, unapplied] = [first(claims, 'ok'), first(claims, 'not-ok'), first(claims, 'unapplied')]
  if (first(claims, 'applied'))
    return notOk || unapplied ? contradictory(kind, 'info', 'ok', 'mismatch') : known('applied')
  const { has } = schema()
  // If writes have the flag too, or the swap has its own, then `ok: false` may be about the request.
  if (notOk && !ok && (unapplied || has('cas', 'says applied'))) return open(name, 'info', 'mismatch')
  if (notOk && !ok && has('write', 'flag says ok')) return open(name, 'mismatch', 'info')
  if (notOk || unapplied) return known('mismatch')
  // In a log, the type ok says that it swapped.
  const silent = isLog ? known('ok') : undefined
  const hasFlags =
    ['applied', 'unapplied', 'not-ok'].some((each) => has('cas', `says ${each}`)) || has('cas', 'flag says ok')
  if (claims.length === 0 && kind.result === 'list' && !hasFlags) return silent
  // Go leaves out a flag that is false. A record without any sign of a response may also have timed out.
  const omitted = claims.length > 0 ? known('mismatch') : open(name, 'mismatch', 'info')
  if (has('cas', 'says applied') && !has('cas', 'says unapplied')) return omitted
  if (ok?.source === 'flag') return known('applied')
  if (has('cas', 'flag says ok') && !has('cas', 'says not-ok')) return omitted
  return silent ?? (claims.length === 0 && kind.result === 'null' ? open(name, 'info', 'ok', 'mismatch') : undefined)
}

/** Whether the action has this flag, but never as true. */
function isAlwaysFalse(action: Action, { word }: Claim, { schema }: Dialect): boolean {
  return schema().has(action, word) && !schema().has(action, word.replace(/false$/, 'true'))
}

function isOfPlainWrite({ claims }: Kind, { schema }: Dialect): boolean {
  return schema().isOfPlainWrite(`whole ${responseName(claims)}`)
}

/** Whether a response shows that its key existed. The body of an error is no written value, and Go writes unused zeros. */
function showsKey({ action, claims, result }: Kind): boolean {
  return Boolean(first(claims, 'found') ?? (action === 'read' ? result === 'written' : first(claims, 'applied')))
}

/** The claim with the first of these meanings that occurs. */
function first(claims: readonly Claim[], ...meanings: readonly Claim['says'][]): Claim | undefined {
  for (const meaning of meanings) for (const claim of claims) if (claim.says === meaning) return claim
  return undefined
}
