/**
 * Sorts the responses of a file into kinds. A kind is a function with the words of its response: its error, its status,
 * its flags and a returned word. `outcomes.ts` then decides each kind once.
 */

import { functionOf } from '../../events/functions.ts'
import { errorPattern } from '../../events/left-out.ts'
import { type Cell, textOf } from '../../text/value-reader.ts'
import type { Outcome, Role } from '../mapping/entries.ts'
import { likelyOutcome } from '../mapping/guessed-words.ts'
import { doubtful, usual } from '../mapping/mapping.ts'
import { knownStatus, noError } from '../mapping/vocabulary.ts'
import { type Column, flagIn, isNothing, jsonOf, wordOf } from '../rows/table.ts'
import type { Reading } from './reading.ts'
import type { Condition } from './requests.ts'
import type { Call } from './steps.ts'

/** One word of a response. */
export interface Claim {
  /** A `result` is in the place of a value. `silence` is a response or an end that the record lacks. */
  readonly source: Role | 'result' | 'silence'
  /** Its name in an entry: `404`, `key * not found`, or `ok:false` for a flag. */
  readonly word: string
  readonly flag?: boolean
  /** What the vocabulary says. */
  readonly says?: Outcome | undefined
  /** Whether the role of its field is only a doubtful guess. */
  readonly isDoubtful?: boolean
}

export interface Kind {
  readonly call: Call
  /** Whether a store may refuse the operation because of the state of its key. */
  readonly isConditional: boolean
  /** Only for an event. */
  readonly type: string | undefined
  readonly claims: readonly Claim[]
  /** The row of its first record. */
  readonly row: number
  /** Whether that record is a read of a written value. Only known for a kind that is open. */
  readonly hasValues?: boolean
}

/** Rows with the same cells have the same kind, so each path of cells is examined once. */
interface Node {
  readonly next: Map<unknown, Node>
  kind?: Kind
}

/** The steps of a path that are no cells. */
const marks = { conditional: Symbol(), result: Symbol(), silence: Symbol() }

/** The kind of each row with a response. */
export function kindsOf(
  reading: Reading,
  conditions: readonly (Condition | undefined)[],
): readonly (Kind | undefined)[] {
  const { layout, calls, types, isLog } = reading
  const columns = layout.with('error', 'status', 'done', 'changed', 'found', 'unknown', 'failed')
  // In Jepsen's events, the type says all about a failure.
  const skipsErrors =
    layout.format === 'jepsen' && conditions.length === 0 && layout.mapping.subjects('status:').length === 0
  const errors = layout.with('error').length
  // A write that returns its argument has responded, unlike one that returns null.
  const isEcho = ({ f }: Call, row: number) =>
    f === 'write' && !isLog && Boolean(reading.resultAt(row)) && isRepeated(reading.resultAt(row) ?? null, row, reading)
  const withResponses = new Set(
    layout.columns.answer ? calls.filter((call, row) => reading.hasResponse[row] || isEcho(call, row)) : [],
  )
  const root: Node = { next: new Map() }
  const byName = new Map<string, Kind>()
  const kinds = new Array<Kind | undefined>(calls.length)
  const cells: (Cell | undefined)[] = []

  function add(row: number): void {
    const call = calls[row] as Call
    const type = types[row]
    const isConditional = call.isOfStore && (call.f === 'cas' || conditions[reading.requestOf(row)] !== undefined)
    const result = call.takesNothing || (type ?? 'ok') !== 'ok' ? undefined : resultIn(row, reading)
    const silence = isLog ? undefined : silenceIn(row, withResponses.has(call), reading)
    let node = child(root, call)
    if (isLog) node = child(node, layout.columns.type?.cells[row])
    if (isConditional) node = child(node, marks.conditional)
    if (result !== undefined) node = child(child(node, marks.result), result)
    if (silence !== undefined) node = child(child(node, marks.silence), silence)
    for (let place = 0; place < columns.length; place++) {
      const cell = columns[place]?.cells[row]
      if (place < errors) cells[place] = skipsErrors && type !== 'ok' ? undefined : errorIn(cell, row, reading)
      else cells[place] = typeof cell === 'object' && cell !== null ? textOf(jsonOf(cell)) : cell
      node = child(node, cells[place])
    }
    if (node.kind === undefined) {
      const about = { call, isConditional, type, row }
      const claims = [
        ...(result === undefined ? [] : [resultClaim(result, about, reading)]),
        ...columns.flatMap((column, place) => claimIn(column, cells[place], about, reading) ?? []),
        ...typeClaim(row, reading),
        ...(silence === undefined ? [] : [{ source: 'silence', word: silence } as const]),
      ]
      const name = `${call.name} ${call.f} ${isConditional} ${type} ${nameOf(claims)}`.toLowerCase()
      node.kind = byName.get(name) ?? { ...about, claims }
      byName.set(name, node.kind)
    }
    kinds[row] = node.kind
  }

  layout.forEachRow((row) => types[row] === 'invoke' || add(row))
  return kinds
}

/** Such as `reset+200`. */
export function nameOf(claims: readonly Claim[]): string {
  return claims.map(({ word }) => word).join('+') || 'none'
}

function child(node: Node, key: unknown): Node {
  let next = node.next.get(key)
  if (next === undefined) {
    next = { next: new Map() }
    node.next.set(key, next)
  }
  return next
}

/** Errors that differ only in their key or in ids are one kind, unless the user has stated this one. */
function errorIn(cell: Cell | undefined, row: number, { layout, requestOf, calls }: Reading): string | undefined {
  if (!cell || noError.test(wordOf(cell))) return undefined
  const { mapping, columns } = layout
  const text = typeof cell === 'string' ? wordOf(cell) : wordOf(jsonOf(cell))
  const pattern = errorPattern(text, jsonOf(columns.key?.cells[requestOf(row)] ?? null))
  const statedFor = (word: string) =>
    mapping.stated(`status:${calls[row]?.name}:${word}`) ?? mapping.stated(`status:${word}`)
  return pattern === text || statedFor(text) === statedFor(pattern) ? pattern : text
}

type About = Omit<Kind, 'claims'>

function claimIn(column: Column, cell: Cell | undefined, about: About, reading: Reading): Claim | undefined {
  const { layout } = reading
  const { call, row } = about
  const source = layout.roles.get(column) as Role
  if (isNothing(cell)) return undefined
  const isDoubtful = layout.mapping.isDoubtful(`field:${column.path}`)
  const word = wordOf(cell)
  if (source === 'error') return { source, word, isDoubtful, says: /^timeout$/i.test(word) ? 'info' : undefined }
  if (source === 'status' && typeof cell !== 'boolean')
    return { source, word, isDoubtful, says: statusSays(word, about, reading) }
  // Where a compare-and-set was refused, `found` may be the value that was there.
  if (source === 'found' && call.f === 'cas' && typeof cell !== 'boolean') return undefined
  const flag = flagIn(cell) ?? (source === 'changed' && typeof cell === 'number' ? cell > 0 : undefined)
  if (flag === undefined) {
    const advice = 'if it holds a result, state that with --fields, or convert the records with --reader'
    return layout.table.fail(`${column.path} should be true or false, not ${textOf(cell)}; ${advice}`, row)
  }
  const claim = { source, word: `${column.name}:${flag}`, flag, isDoubtful }
  if (source === 'unknown' || source === 'failed')
    return flag ? { ...claim, says: source === 'failed' ? 'fail' : 'info' } : undefined
  if (!flag && call.f === 'delete' && source !== 'done' && layout.mapping.stated(call.resultSubject) === 'done')
    return undefined
  // A flag such as `ok` may be about the request, and not about the key.
  const isOfRequest = source === 'status' || /^(?:ok|success|succeeded)$/.test(column.name)
  return { ...claim, says: flag ? 'ok' : isOfRequest ? undefined : denialSays(source, about) }
}

function denialSays(source: Claim['source'], { call, isConditional }: About): Outcome | undefined {
  if (source === 'found')
    return call.takesNothing || call.f === 'delete' || (isConditional && call.f !== 'cas') ? 'missing' : undefined
  if (isConditional) return 'mismatch'
  return call.f === 'delete' && call.isOfStore && source !== 'done' ? 'missing' : undefined
}

/** A status counts only where it can be true. A bare `fail` may also stand for an absent key or a mismatch. */
function statusSays(word: string, { call, isConditional }: About, { layout }: Reading): Outcome | undefined {
  const says = knownStatus(word)
  const dependsOnKey = isConditional || call.takesNothing
  if (layout.format === 'reader' || says === 'ok' || says === 'info') return says
  if (says === 'fail') return /^\d/.test(word) || !dependsOnKey ? says : undefined
  if (says === 'missing')
    return call.isOfStore
      ? dependsOnKey || call.f === 'delete'
        ? says
        : undefined
      : call.takesNothing && word !== '404'
        ? says
        : undefined
  return (says === 'mismatch' ? isConditional : call.f === 'read') ? says : undefined
}

/** The type of a completion is a claim unless it is a plain response. */
function typeClaim(row: number, { layout: { columns, mapping } }: Reading): readonly Claim[] {
  const word = wordOf(columns.type?.cells[row])
  const says = columns.type && mapping.items.get(`status:${word}`)?.meaning
  return says === undefined || says === 'ok' ? [] : [{ source: 'type', word, says: says as Outcome }]
}

/** The word or flag that a change has returned. For any other result, the user must say what it is. */
function resultIn(row: number, reading: Reading): string | boolean | undefined {
  const { mapping, options } = reading.layout
  const call = reading.calls[row] as Call
  const result = reading.resultAt(row)
  if (result === undefined && call.f !== 'cas') return undefined
  if (call.f === 'cas' && typeof result !== 'boolean' && returnsOnlyValue(call, reading))
    return swappedBy(result ?? null, row, reading)
  const request = reading.requestOf(row)
  if (isNothing(result) || (request === -1 && call.isOfStore) || isRepeated(result, request, reading)) return undefined
  const isWord =
    typeof result === 'string' &&
    (isStatus(mapping.stated(`status:${wordOf(result)}`)) ||
      (!reading.isWritten(result) && (!/\d/.test(result) || likelyOutcome(result) !== undefined)))
  if (!call.isOfStore) {
    const takesWord = /^(?:enqueue|push|insert|append|add|acquire|release|transfer|write)$/.test(
      functionOf(['enqueue', 'add', 'acquire', 'release'], call.f),
    )
    return isWord && takesWord && !options.keepsAllFields ? wordOf(result) : undefined
  }
  const stated = mapping.stated(call.resultSubject)
  if (isWord && !(isValueOfKey(stated) && likelyOutcome(wordOf(result)) === undefined)) return wordOf(result)
  return options.keepsAllFields && call.f !== 'cas' ? undefined : flagOfResult(result, row, reading)
}

/** Whether a compare-and-set returns a value of its key, and no flag or status says whether it swapped. */
function returnsOnlyValue({ isOfStore, resultSubject }: Call, { layout }: Reading): boolean {
  const { mapping, columns } = layout
  if (!isOfStore || !isValueOfKey(mapping.items.get(resultSubject)?.meaning ?? mapping.stated(resultSubject)))
    return false
  const hasFlag = layout.with('done', 'changed').some((column) => !/^(?:ok|success)$/.test(column.name))
  return !hasFlag && !columns.status?.some((cell) => knownStatus(wordOf(cell)) === 'mismatch')
}

/** What a result that is no word says about the outcome, by the entry `result:FUNCTION`. */
function flagOfResult(result: Cell, row: number, reading: Reading): string | boolean | undefined {
  const { mapping, table } = reading.layout
  const call = reading.calls[row] as Call
  const subject = call.resultSubject
  if (isStatus(mapping.stated(`status:${call.name}:result:${wordOf(result)}`)) && typeof result === 'number')
    return `result:${result}`
  const isClear = typeof result === 'boolean' && call.f !== 'delete' && mapping.stated(subject) === undefined
  const meaning = isClear ? 'flag' : mapping.ask({ subject, row, guess: () => guessResult(result, row, reading) })
  if (meaning === 'done') return typeof result === 'boolean' ? result || 'result:false' : undefined
  if (isValueOfKey(meaning)) return undefined
  const flag = flagIn(result) ?? (typeof result === 'number' ? result > 0 : undefined)
  return (
    flag ??
    table.fail(`this ${call.f} returned ${textOf(result)}, but ${subject}=${meaning} expects true or false`, row)
  )
}

function guessResult(result: Cell, row: number, { calls, types, isWritten, resultAt, layout }: Reading) {
  const { f, variant } = calls[row] as Call
  const asFlag = f === 'delete' ? 'found' : 'flag'
  const choices = ['previous', ...(f === 'append' || f === 'cas' ? ['current'] : []), 'done']
  const isConditional = variant !== undefined || f === 'cas' || layout.hasConditions
  const isOther = (at: number) => (types[at] ?? 'ok') === 'ok' && Number(resultAt(at)) > 1
  const isMet = f === 'cas' && isWritten(result) && layout.columns.done !== undefined
  const isFlag = flagIn(result) !== undefined && !isMet && !calls.some((each, at) => each === calls[row] && isOther(at))
  if (isFlag && (isConditional || f === 'delete')) return usual(asFlag, ...choices)
  if (isFlag) return usual('done', asFlag, ...choices)
  if ((f === 'delete' || variant === 'absent') && isWritten(result)) return doubtful(...choices)
  if (f === 'delete' || (isConditional && f === 'write')) return usual('done', ...choices)
  return isWritten(result) || f === 'append' ? doubtful(...choices) : doubtful('done', ...choices)
}

/** Without a flag, the value that a compare-and-set returns shows whether it swapped. */
function swappedBy(result: Cell, row: number, { layout: { columns, mapping }, calls, requestOf }: Reading): boolean {
  const [value, from, to] = [columns.value, columns.from, columns.to].map((column) => column?.cells[requestOf(row)])
  const pair = Array.isArray(value) && isNothing(from) ? value : [from, to ?? value]
  const wanted = pair[mapping.stated(`result:${calls[row]?.name}`) === 'current' ? 1 : 0] ?? null
  return textOf(result) === textOf(wanted) || (isNothing(result) && isNothing(wanted))
}

function resultClaim(result: string | boolean, about: About, reading: Reading): Claim {
  if (typeof result === 'string')
    return {
      source: 'result',
      word: result,
      says: /^ok$/i.test(result) ? 'ok' : /^\d/.test(result) ? undefined : statusSays(result, about, reading),
    }
  return { source: 'result', word: `result:${result}`, flag: result, says: result ? 'ok' : denialSays('result', about) }
}

/** The completion of an event often repeats its argument. */
export function isRepeated(result: Cell, request: number, { layout, calls, isLog }: Reading): boolean {
  const argument = layout.columns.value?.cells[request]
  if (!isLog && calls[request]?.f === 'delete') return result === layout.columns.key?.cells[request]
  // A create that returns its argument may have found that value.
  if (!isLog && calls[request]?.variant === 'absent') return false
  if (!isLog && /^(?:previous|current|flag)$/.test(layout.mapping.stated(`result:${calls[request]?.name}`) ?? ''))
    return false
  return (
    result === argument ||
    (typeof result === 'object' && typeof argument === 'object' && textOf(result) === textOf(argument))
  )
}

/** What a whole operation lacks, although other operations have it. */
function silenceIn(row: number, othersRespond: boolean, reading: Reading): string | undefined {
  const { layout, ends, hasResponse } = reading
  if (!Number.isNaN(ends[row]))
    return othersRespond && !hasResponse[row] && isNothing(reading.resultAt(row)) ? 'no-response' : undefined
  const result = reading.resultAt(row)
  // Porcupine's programs give a late response the largest int64 as its end. Go writes a missing one as 0 or "".
  const isLate = layout.format === 'porcupine' && (hasResponse[row] ? result !== '' && result !== 0 : Boolean(result))
  return isLate && !layout.with('done').some(({ cells }) => cells[row] === false)
    ? undefined
    : result
      ? 'value+no-end'
      : 'no-end'
}

/** Whether an entry `result:FUNCTION` says that the function returns a value of its key. */
export function isValueOfKey(meaning: string | undefined): meaning is 'previous' | 'current' {
  return meaning === 'previous' || meaning === 'current'
}

export function isStatus(meaning: string | undefined): meaning is Outcome {
  return meaning !== undefined && !/^(?:value|invoke|skip|\?)$/.test(meaning)
}
