/**
 * Decides the outcome of each operation from all fields of its response. Later steps read only `Op.type` and `Op.status`.
 * Where the fields allow several outcomes, it asks a question, and the file is checked under each answer.
 */

import { isFields, type Json } from '../../../base/data/json.ts'
import { errorPattern } from '../../events/left-out.ts'
import { functionIn, isCondition, kindOf, knownName } from '../names/conditions.ts'
import { optionFor } from '../names/entries.ts'
import { isNothing } from '../names/shapes.ts'
import {
  codeIn,
  isAboutTransport,
  isStatus,
  mayMeanAbsent,
  type Status,
  statusIn,
  unknownOutcome,
} from '../names/statuses.ts'
import type { Op } from '../ops/op.ts'
import { actionOf, type Claim, returnedBy } from './claims.ts'
import type { File, Habits } from './habits.ts'

/** One completion, with what is known about its file. */
interface Case {
  readonly op: Op
  /** Its invocation. */
  readonly request: Op
  readonly claims: readonly Claim[]
  /** Names all records with this function and these claims, such as `get:reset+200`. */
  readonly kind: () => string
  readonly file: File
}

/** What the user has stated comes first, then statuses and errors, then flags. */
export function outcomeOf(given: Case): Op['status'] {
  const { op, claims, kind, file } = given
  const action = actionOf(op.f)

  const ofKind = file.stated?.(kind())
  if (isStatus(ofKind)) {
    file.entries[`status:${kind()}`] = ofKind
    return ofKind === 'ok' ? 'applied' : ofKind
  }
  for (const claim of file.stated ? claims : []) {
    const word = file.stated?.(claim.word) === undefined ? patternOf(claim, op) : claim.word
    const stated = file.stated?.(word)
    if (!isStatus(stated)) continue
    file.entries[`status:${file.stated?.(patternOf(claim, op)) === stated ? patternOf(claim, op) : word}`] = stated
    if (stated !== 'ok') return stated
    // A request that succeeded may still report a refused change, or an absent key.
    return claim.says === 'not-ok' || claim.says === 'unapplied' ? 'applied' : (byFlags(given) ?? 'ok')
  }

  const aboutKey = first(claims, 'missing', 'mismatch', 'exists', 'unchanged')
  const trouble = aboutKey ?? first(claims, 'conflict', 'fail', 'info', 'unknown', 'error')
  if (op.type !== 'ok' && file.isLog) return byType(given, trouble)
  if (trouble === undefined) {
    const status = claims.some(({ source }) => source !== 'flag') ? 'ok' : undefined
    // A record without an end has a response only if its status says so.
    if (op.type === 'info' && status === undefined) return 'info'
    return (claims.length === 0 ? byOmission(given) : undefined) ?? byFlags(given) ?? status
  }

  const { says, word } = trouble
  const status = isStatus(says) ? says : 'info'
  if (says === 'unknown' && !isAboutTransport(word) && !hasCodes(given)) {
    if (!file.isBuiltIn) file.fail(unknownOutcome(JSON.stringify(word)), op.row)
    const uses = (some: typeof action) => file.habits().count(some, word) > 0
    return ask(given, word, ['info', 'ok', 'fail', uses('read') || uses('delete') ? 'missing' : 'mismatch'])
  }
  const success = says === 'missing' ? showsKey(given) : says !== 'unchanged' && first(claims, 'ok', 'applied')
  if (success && op.type === 'ok') {
    const isRefused = action === 'cas' && first(claims, 'unapplied')
    const isAbsent = action === 'read' && first(claims, 'not-found')
    return askWhichHolds(given, [status, isRefused ? 'mismatch' : isAbsent ? 'missing' : 'ok'])
  }
  if (aboutKey !== undefined) {
    // The 404 of a queue may be about its item, or about the queue.
    if (!file.isStore && action === 'read' && codeIn(word) !== undefined) return ask(given, word, ['fail', status])
    // A write without a condition does not depend on its key, so such a word proves nothing about its effect.
    const isPlainWrite = action === 'write' && (functionIn(op.f)?.[1] ?? 'plain') === 'plain' && !file.taken?.names.size
    if (isPlainWrite && says === 'missing' && codeIn(word) === undefined) return 'info'
    if (word !== status) file.entries[`status:${word}`] = status
    return status
  }
  const isConditional = dependsOnKey(given)
  // The first record with this status asks for all of them, and a later one may have a condition.
  if (says === 'conflict' && file.isStore && action !== 'read')
    return ask(given, word, isConditional ? [says, 'mismatch'] : [says, 'fail', 'mismatch'])
  // Harnesses also call a request failed if only its response was lost.
  const mayBeLost = (each: Claim) =>
    each.source === 'flag' ? each.says === 'info' : each.says !== 'fail' && isAboutTransport(patternOf(each, op))
  if (says === 'fail' && action !== 'read' && claims.some(mayBeLost)) return askWhichHolds(given, ['info', 'fail'])
  const error = first(claims, 'error', 'unknown')
  if (error === undefined) {
    // Without a reason, these words say no more than `ok: false`.
    const isBare = /^(?:error|fail)/i.test(word) && trouble.source === 'status'
    return isBare && mayShowAbsence(given, trouble) ? ask(given, kind(), [status, 'missing']) : status
  }
  const pattern = patternOf(error, op)
  if (mayShowAbsence(given, error)) return ask(given, pattern, [status, showsKey(given) ? 'ok' : 'missing'])
  if (!isConditional || claims.some((each) => isAboutTransport(patternOf(each, op)))) return status
  if (file.habits().count(action === 'cas' ? 'write' : 'read', pattern) > 0) return status
  // The error of a refusal often quotes the values that were compared.
  return ask(given, pattern.replace(/(?<=\W)\w*\d\w*/g, '*'), [status, 'mismatch'])
}

/** The outcome of a response without an error; `undefined` if its flags only confirm it. */
function byFlags(given: Case): Op['status'] {
  const { op, claims, kind, file } = given
  const [notOk, unapplied] = [first(claims, 'not-ok'), first(claims, 'unapplied')]
  const action = actionOf(op.f)
  if (action === 'cas') {
    const applied = first(claims, 'applied')
    if (applied) return notOk || unapplied ? askWhichHolds(given, ['info', 'ok', 'mismatch']) : 'applied'
    const hasOwnFlag = () => unapplied !== undefined || file.habits().count('cas', 'says applied') > 0
    if (notOk && !first(claims, 'ok') && (hasOwnFlag() || hasFailedWrites(file.habits())))
      return ask(given, kind(), ['info', 'mismatch'])
    if (notOk || unapplied) return 'mismatch'
    // Beside a flag or a status of success, a result such as 0 may still report a refusal.
    const result = returnedBy(op)
    const isUnclear = typeof result !== 'object' && result !== '' && result !== 1 && statusIn(result) !== 'ok'
    if (
      isUnclear &&
      !file.isLog &&
      !isFields(op.value) &&
      claims.length > 0 &&
      !hasOwnFlag() &&
      !file.habits().written.has(result)
    )
      return ask(given, `${op.name}:result:${result}`, ['ok', 'mismatch'])
    // In a log, the type ok says that it swapped.
    const silent = file.isLog ? 'ok' : undefined
    if (claims.length === 0 && Array.isArray(op.value) && file.columns.done === undefined) return silent
    // Go leaves out a flag that is false. A record without any sign of a response may also have timed out.
    const omitted = () => (claims.length > 0 ? 'mismatch' : ask(given, kind(), ['mismatch', 'info']))
    const count = (trait: string) => file.habits().count('cas', trait)
    if (hasOwnFlag() && count('says unapplied') === 0) return omitted()
    if (claims.some(({ source, says }) => source === 'flag' && says === 'ok')) return 'applied'
    return count('ok:true') + count('success:true') > 0 && count('says not-ok') === 0 ? omitted() : silent
  }
  // Go also writes the flag of a compare-and-set in all other records.
  const isUnused = unapplied?.word === 'swapped:false' && file.habits().count(action, 'swapped:true') === 0
  const denial = notOk ?? (isUnused ? undefined : unapplied)
  if (action !== 'read') {
    if (denial === undefined) return isUnused && file.habits().count('cas', 'any') > 0 ? 'applied' : undefined
    const { count } = file.habits()
    const isConstant = count('write', denial.word) === count('write', 'any') && count('write', 'any') > 0
    const isPlain = functionIn(op.f)?.[1] === 'plain' && !file.isLog && !dependsOnKey(given)
    return isConstant && isPlain && denial.word !== 'result:false' ? ask(given, kind(), ['info', 'ok']) : 'declined'
  }
  const notFound = first(claims, 'not-found')
  if (denial === undefined && notFound === undefined) return undefined
  if (!notFound && (first(claims, 'found') || (!notOk && first(claims, 'ok')))) return 'applied'
  if (showsKey(given)) return askWhichHolds(given, [notFound ? 'missing' : 'info', 'ok'])
  if (denial === undefined || first(claims, 'ok')) return 'missing'
  const { count, showsAbsence } = file.habits()
  if (notFound && count('read', denial.word) === count('read', 'any')) return 'missing'
  return showsAbsence ? 'info' : ask(given, kind(), ['info', 'missing'])
}

/** The outcome of a `fail` or an `info` in a log of events. Its type holds, unless another field says more. */
function byType(given: Case, trouble: Claim | undefined): Op['status'] {
  const { op, claims, file } = given
  const [action, type] = [actionOf(op.f), op.type === 'fail' ? 'fail' : 'info'] as const
  const isOfHttp = (file.taken?.names.size ?? 0) > 0
  if (type === 'fail' && first(claims, 'applied')) return askWhichHolds(given, ['fail', 'ok'])
  if (trouble?.says === 'conflict' && type === 'fail' && isOfHttp && dependsOnKey(given))
    return ask(given, trouble.word, ['conflict', 'mismatch'])
  if (trouble && isStatus(trouble.says) && type === 'fail' && file.isStore) {
    if (isOfHttp || action === 'delete' || functionIn(op.f)?.[1] !== 'plain') return trouble.says
    if (action === 'write' && trouble.says !== 'info' && trouble.says !== 'conflict') return trouble.says
  }
  // `write.ts` marks a compare-and-set that was executed, but found another value.
  if (type === 'fail' && action === 'cas' && !trouble && claims.some(({ word }) => word === 'swapped:false'))
    return 'mismatch'
  const error =
    claims.find(({ source, word }) => source !== 'flag' && mayMeanAbsent(word)) ??
    (type === 'fail' ? first(claims, 'error') : undefined)
  if (error && file.isStore && mayShowAbsence(given, error)) return ask(given, patternOf(error, op), [type, 'missing'])
  // A drain that failed after some items has removed them.
  return op.f === 'drain' && Array.isArray(op.value) ? 'info' : type
}

/** The outcome of a record without a response, if others of its function have a status or `ok: true`. */
function byOmission(given: Case): Op['status'] {
  const { op, kind, file } = given
  if (!(file.hasStatuses || file.hasOkFlags) || file.isLog || (op.value !== null && !isEmpty(op.value)))
    return undefined
  if (!Object.keys(file.taken?.fieldsAt(op.row) ?? {}).every((name) => isCondition(kindOf(name)))) return undefined
  const { count } = file.habits()
  // Each HTTP response has a status.
  if (count(actionOf(op.f), 'ok status') > 0) return hasCodes(given) ? 'info' : ask(given, kind(), ['ok', 'info'])
  const lacksFlag = count(actionOf(op.f), `ok flag of ${op.name}`) > 0 && !dependsOnKey(given)
  return lacksFlag ? ask(given, kind(), ['ok', 'info']) : undefined
}

/** Any error may mean an absent key, unless it is about the transport, or the file shows that it does not. */
function mayShowAbsence({ op, claims, file }: Case, error: Claim): boolean {
  const action = actionOf(op.f)
  if (action !== 'read' && action !== 'delete') return false
  const isLikely = mayMeanAbsent(error.word)
  // Simple servers respond to every error with 500.
  const isOfTransport = (each: Claim) => codeIn(each.word) !== 500 && isAboutTransport(patternOf(each, op))
  if (!isLikely && (action === 'delete' || claims.some(isOfTransport))) return false
  const { count, showsAbsence } = file.habits()
  return count('write', patternOf(error, op)) === 0 && (isLikely || !showsAbsence)
}

export const descriptions: Readonly<Record<Status, string>> = {
  ok: 'it succeeded',
  fail: 'it failed without an effect',
  info: 'its outcome is unknown',
  missing: 'it found nothing',
  mismatch: 'its condition did not hold',
  exists: 'its key existed',
  unchanged: 'its key had the named tag',
  conflict: 'it met a concurrent request, and may have had an effect',
}

function ask({ op, file }: Case, name: string, statuses: readonly Status[]): Op['status'] {
  if (new Set(statuses).size === 1) return statuses[0]
  const meanings = Object.fromEntries(statuses.map((each) => [each, descriptions[each]]))
  const answer = file.questions.ask('status', name, file.table.lineOf(op.row), meanings)
  file.entries[`status:${name}`] = answer
  return answer !== 'ok' && isStatus(answer) ? answer : 'applied'
}

/** Asks about a record whose fields contradict each other. It gets a note, even if all readings give one verdict. */
function askWhichHolds(given: Case, statuses: readonly Status[]): Op['status'] {
  const { op, kind, file } = given
  const name = kind()
  if (new Set(statuses).size > 1 && !file.questions.all.has(`status:${name}`)) {
    const options = statuses.map((status) => optionFor({ [`status:${name}`]: status })).join(' or ')
    const line = file.table.lineOf(op.row)
    file.notes.push(`fields contradict each other in line ${line}; to state the outcome, pass ${options}`)
  }
  return ask(given, name, statuses)
}

/** The claim with the first of these meanings that occurs. */
function first(claims: readonly Claim[], ...meanings: readonly Claim['says'][]): Claim | undefined {
  for (const meaning of meanings) for (const claim of claims) if (claim.says === meaning) return claim
  return undefined
}

/** Whether a response shows that its key existed. The body of an error is no written value, and Go writes unused zeros. */
function showsKey({ op, claims, file }: Case): boolean {
  if (first(claims, 'found') || (actionOf(op.f) !== 'read' && first(claims, 'applied'))) return true
  if (actionOf(op.f) !== 'read' || claims[0]?.source === 'result') return false
  if (!file.isStore && !file.hasRemovals) return Boolean(op.value)
  return Boolean(returnedBy(op)) && file.habits().written.has(returnedBy(op))
}

function hasFailedWrites({ count }: Habits): boolean {
  return count('write', 'bare not-ok') > 0 && count('write', 'says ok') > 0
}

/** Whether this is a change that a store may refuse because of the state of its key. */
function dependsOnKey({ op, request, file }: Case): boolean {
  if (!file.isStore || actionOf(op.f) === 'read') return false
  if (actionOf(op.f) === 'cas' || functionIn(op.f)?.[1] !== 'plain') return true
  const fields = { ...file.taken?.fieldsAt(request.row), ...(isFields(request.value) && request.value) }
  return Object.keys(fields).some((name) => isCondition(kindOf(knownName(name, file.options))))
}

function hasCodes({ file }: Case): boolean {
  return ['200', '201', '204', '200 OK'].some((code) => file.habits().statuses.has(code))
}

function isEmpty(value: Json): boolean {
  return isFields(value) && Object.values(value).every(isNothing)
}

export function patternOf({ says, word }: Claim, op: Op): string {
  return says === 'error' ? errorPattern(word, op.key) : word
}
