/** Gathers the claims of each completion, and gives it the outcome that `outcome.ts` decides. */

import { isFields, type Json } from '../../../base/data/json.ts'
import { initialOption } from '../../../base/text/shell-word.ts'
import { modelsKnowing, remembered } from '../../events/functions.ts'
import { functionIn, kindOf, knownName } from '../names/conditions.ts'
import { statedAs } from '../names/entries.ts'
import { codeIn, isStatus, mayBeFailure, mayBeNothing, outcomeIn, statusIn } from '../names/statuses.ts'
import { mappedOps, type Op, type Ops, type Reading } from '../ops/op.ts'
import { comparable } from '../table/table.ts'
import { actionOf, type Claim, claimReader, isOkFlag, returnedBy, wordOf } from './claims.ts'
import { type File, type Habits, habitsOf } from './habits.ts'
import { descriptions, outcomeOf, patternOf } from './outcome.ts'

export function withOutcomes(ops: Ops, reading: Reading): Ops {
  const { columns, taken, options } = reading
  const functions = Array.from(reading.functions.values(), ({ f }) => f)
  const isStore = columns.replaces === undefined && functions.every((f) => functionIn(f) !== undefined)
  const claimsOf = claimReader(reading, isStore)
  const isStatusName = remembered((name: string) => kindOf(knownName(name, options)) === 'status')
  const isInResponses = (isWanted: (name: string) => boolean) =>
    columns.answer?.some((cell) => {
      const response = comparable(cell)
      return isFields(response) && Object.keys(response).some(isWanted)
    }) === true
  const hasRemovals =
    !functions.includes('append') &&
    functions.some((f) => (isStore ? actionOf(f) === 'delete' : f !== 'read' && actionOf(f) === 'read'))
  let habits: Habits | undefined
  const file: File = {
    ...reading,
    isStore,
    hasStatuses: Boolean(columns.outcome ?? taken?.status) || isInResponses(isStatusName),
    hasOkFlags:
      [columns.done?.name ?? '', ...(taken?.names.values() ?? [])].some((name) => isOkFlag(name)) ||
      isInResponses(isOkFlag),
    isBuiltIn: taken !== undefined && (isStore || modelsKnowing(functions).length > 0),
    hasRemovals,
    readsWholeValues: hasRemovals || (isStore && !functions.includes('append')),
    stated: Object.keys(options.fields ?? {}).some((subject) => subject.startsWith('status:'))
      ? remembered((word: string) => statedAs('status', word, options))
      : undefined,
    habits: () => (habits ??= habitsOf(ops, claimsOf)),
  }
  const requests: Op[] = []
  return mappedOps(ops, (op) => {
    if (op.type === 'invoke') {
      requests[op.process] = op
      return op
    }
    const result = op.type === 'ok' ? resultOf(op, requests[op.process]?.value, file) : undefined
    if (result === undefined && isPlainSuccess(op, file)) return op
    const claims = claimsOf(op)
    const named = file.stated && wordOf(columns.type?.value(op.row) ?? '')
    if (named && (file.stated?.(named) ?? op.type) !== op.type)
      claims.push({ source: 'status', word: named, says: 'unknown' })
    if (result !== undefined) claims.splice(result.says === 'ok' ? claims.length : 0, 0, result)
    const kind = () => `${op.name}:${claims.map((each) => patternOf(each, op)).join('+') || 'none'}`
    const status = outcomeOf({ op, request: requests[op.process] ?? op, claims, kind, file })
    if (status === undefined || (status === op.type && status !== 'ok' && claims.length === 0)) return op
    const type = status === 'fail' ? 'fail' : status === 'info' || status === 'conflict' ? 'info' : 'ok'
    const reason = type === 'ok' ? undefined : claims.find(({ says }) => says !== 'ok' && says !== 'unapplied')?.word
    // `--failed-cas-observes` applies to a failure without an error.
    const error = op.error ?? (op.f === 'cas' && reason && !codeIn(reason) ? undefined : reason)
    const isWord = result?.source === 'result' && (result.says !== 'ok' || statusIn(result.word) !== 'ok')
    return { ...op, type, status, error, value: isWord ? null : op.value }
  })
}

/** Fast path: most records say only that all went well. */
function isPlainSuccess({ type, f, value, answer }: Op, { stated, taken, hasStatuses, hasOkFlags }: File): boolean {
  if (type !== 'ok' || f === 'cas' || stated !== undefined || taken?.names.size) return false
  if (isFields(value)) for (const name in value) if (name !== 'value') return false
  const { outcome, error, done = !hasOkFlags, exists = true, unknown, failed } = answer
  return (outcome === 'ok' || !hasStatuses) && done === true && exists === true && !error && !unknown && !failed
}

/** The claim of a word or a flag in the place of a value. */
function resultOf(op: Op, argument: Json | undefined, file: File): Claim | undefined {
  const [value, action] = [returnedBy(op), actionOf(op.f)]
  if (typeof value === 'object' || value === '' || (value === argument && action !== 'read')) return undefined
  if (typeof value === 'boolean' && action !== 'read') {
    const isFlag = action === 'cas' || (file.isStore && !value)
    return isFlag ? { source: 'flag', word: `result:${value}`, says: value ? 'applied' : 'unapplied' } : undefined
  }
  // Fast path for most values.
  if (action === 'read' && !file.stated && (typeof value === 'number' ? value > 0 : /\d/.test(String(value))))
    return undefined
  const word = wordOf(value)
  const claim = (says: Claim['says']): Claim => ({ source: 'result', word, says })
  const stated = file.stated?.(word)
  const isWritten = () => file.habits().written.has(value) || value === (file.options.initial ?? file.table.initial)
  if (stated === 'value' || (stated === 'ok' && action === 'read')) return undefined
  // A read may return the value 404.
  if (isStatus(stated) && !((typeof value === 'number' || file.habits().statuses.has(word)) && isWritten()))
    return claim(stated)
  const known = action === 'read' || !file.isStore ? outcomeIn(value) && statusIn(value) : statusIn(value)
  if (action !== 'read') {
    const isCode = codeIn(value) !== undefined
    if (known === undefined || (isCode && ((codeIn(value) ?? 0) < 200 || !file.taken?.names.size))) return undefined
    return known === 'ok' || (modelKnows(file) && !isWritten()) ? claim(known) : undefined
  }
  if (known && known !== 'ok' && modelKnows(file) && file.habits().returnsWords && !isWritten()) return claim(known)
  const isWord = typeof value === 'string' && !/\d/.test(value)
  const isLikely = isWord ? mayBeNothing(word) : value === -1 && (file.isStore || file.hasRemovals)
  const isFailure = !isLikely && (known === 'info' || (isWord && file.readsWholeValues && mayBeFailure(word)))
  // Without removals, an early 0 or single letter is an initial value, which the explanation of the phantom points out.
  const mayBeMark =
    word.length === 1 ? file.hasRemovals : file.readsWholeValues && (isWord || !value || Number(value) < 0)
  if (!file.isBuiltIn || !(isLikely || isFailure || mayBeMark)) return undefined
  const { unwritten, showsAbsence } = file.habits()
  if (isWritten() || !unwritten.includes(value)) return undefined
  if (!isLikely && !isFailure && (unwritten.length > 1 || showsAbsence)) return undefined
  const other = isFailure ? 'info' : 'missing'
  const advice = file.isStore && !isLikely && !isFailure ? ` (${initialOption(value)} if keys begin with it)` : ''
  const asStatus = { [other]: descriptions[other] }
  const asValue = { value: `${JSON.stringify(value)} is a value${advice}` }
  const meanings = (isWord && isLikely) || isFailure ? { ...asStatus, ...asValue } : { ...asValue, ...asStatus }
  return file.questions.ask('status', word, file.table.lineOf(op.row), meanings) === other ? claim(other) : undefined
}

function modelKnows({ functions, isStore }: File): boolean {
  return isStore || modelsKnowing(Array.from(functions.values(), ({ f }) => f)).length > 0
}
