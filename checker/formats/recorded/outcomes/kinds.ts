/**
 * The table of the kinds of response: by function, status, error, flags and class of result. Each kind is stated by the
 * user, known exactly, or open (`meanings.ts`). Later steps read only the `type` and `status` that it gives to an op.
 */

import { isFields, type Json } from '../../../base/data/json.ts'
import { initialOption } from '../../../base/text/shell-word.ts'
import { modelsKnowing, remembered } from '../../events/functions.ts'
import { functionIn, isCondition, kindOf, knownName } from '../names/conditions.ts'
import { optionFor, statedAs } from '../names/entries.ts'
import { choicesFor, meaningIn } from '../names/open-items.ts'
import { codeIn, isStatus, type Status, statusIn, unknownOutcome } from '../names/statuses.ts'
import {
  forEachOp,
  isFirstExample,
  isOfJepsen,
  keyText,
  mappedOps,
  type Op,
  type Ops,
  ofWholeFile,
  type Reading,
} from '../ops/op.ts'
import { comparable } from '../table/table.ts'
import {
  actionOf,
  type Claim,
  claimOf,
  claimReader,
  isOkFlag,
  isPositive,
  responseName,
  returnedBy,
  wordOf,
} from './claims.ts'
import { type Kind, type Meanings, meaningsOf, type Outcome } from './meanings.ts'
import { classOf, isWritten, resultClaim, sampleSize, type Values, valuesLike } from './results.ts'
import { schemaOf } from './schema.ts'

/** A row of the table. */
export interface KindOfResponse {
  readonly kind: Kind
  readonly outcome: Op['status']
  /** The row of its first record. */
  readonly row: number
  /** Only if it is open: the keys that have it. */
  readonly keys?: Set<string> | undefined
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

export class Kinds {
  readonly #reading: Reading
  readonly #file: Values
  readonly #claimsOf: (op: Op) => Claim[]
  readonly #table = new Map<string, KindOfResponse>()
  /** Whether the responses have a field for a status, and one for `ok`. */
  readonly #has: { readonly status: boolean; readonly ok: boolean }

  /** `whole` are the ops of the whole file, also if only some of them get an outcome. */
  constructor(whole: Ops, reading: Reading) {
    const { columns, taken, options } = reading
    const functions = Array.from(reading.functions.values(), ({ f }) => f)
    const isStore = columns.replaces === undefined && functions.every((f) => functionIn(f) !== undefined)
    const hasModel = isStore || modelsKnowing(functions).length > 0
    const hasRemovals = functions.some((f) =>
      isStore ? actionOf(f) === 'delete' : f !== 'read' && actionOf(f) === 'read',
    )
    const hasAppends = functions.includes('append')
    const records = { claimsOf: claimReader(reading, isStore), isConditional: (op: Op) => this.#isConditional(op) }
    this.#reading = reading
    this.#claimsOf = records.claimsOf
    this.#has = ofWholeFile(reading, responseFieldsOf, () => responseFieldsOf(reading))
    this.#file = {
      isLog: reading.isLog,
      isStore,
      isOfHttp: (taken?.names.size ?? 0) > 0,
      hasModel,
      isBuiltIn: taken !== undefined && hasModel,
      reads: isStore && hasAppends ? 'joined' : (isStore || hasRemovals) && !hasAppends ? 'whole' : 'other',
      isExact: options.reader !== undefined,
      isValue: options.reader ? () => true : ofWholeFile(reading, valuesLike, () => valuesLike(firstArguments(whole))),
      mayZeroBeAbsent: hasRemovals || (columns.key !== undefined && !isOfJepsen(reading)),
      initial: options.initial ?? reading.table.initial ?? (isFirstExample(reading) ? 0 : undefined),
      stated: Object.keys(options.fields ?? {}).some((subject) => subject.startsWith('status:'))
        ? remembered((word: string) => statedAs('status', word, options))
        : undefined,
      statedResult: remembered(
        (name: string) => /^(?:previous|current)$/.exec(statedAs('result', name, options) ?? '')?.[0],
      ),
      schema: () => ofWholeFile(reading, schemaOf, () => schemaOf(whole, records)),
    }
  }

  /** Gives each completion the outcome of its kind. */
  applyTo(ops: Ops): Ops {
    const requests: Op[] = []
    return mappedOps(ops, (op) => {
      if (op.type !== 'invoke') return this.#completion(op, requests[op.process] ?? op, true)
      requests[op.process] = op
      return op.f === 'cas' && this.#file.stated ? this.#withAbsentExpected(op) : op
    })
  }

  /** All kinds that these ops have, in the order of their first records. */
  listIn(ops: Ops): readonly KindOfResponse[] {
    const requests: Op[] = []
    forEachOp(ops, (op) => {
      if (op.type === 'invoke') requests[op.process] = op
      else this.#completion(op, requests[op.process] ?? op, false)
    })
    return [...this.#table.values()].sort((a, b) => a.row - b.row)
  }

  #completion(op: Op, request: Op, skipsPlain: boolean): Op {
    const file = this.#file
    const result =
      op.type === 'ok'
        ? resultClaim(op, request.value, () => this.#claimsOf(op).map((each) => this.#asStated(each)), file)
        : undefined
    if (skipsPlain && result === undefined && this.#isPlainSuccess(op)) return op
    const claims = this.#claimsOf(op)
    const named = file.stated && wordOf(this.#reading.columns.type?.value(op.row) ?? '')
    if (named && (file.stated?.(named) ?? op.type) !== op.type) claims.push(claimOf('status', named, 'unknown'))
    if (result !== undefined) claims.splice(result.says === 'ok' ? claims.length : 0, 0, result)
    const { outcome: status, keys } = this.#rowOf(op, request, claims)
    keys?.add(keyText(request.key))
    if (status === undefined || (status === op.type && status !== 'ok' && claims.length === 0)) return op
    const type = status === 'fail' ? 'fail' : status === 'info' || status === 'conflict' ? 'info' : 'ok'
    const reason = type === 'ok' ? undefined : claims.find(({ says }) => says !== 'ok' && says !== 'unapplied')?.word
    // `--failed-cas-observes` applies to a failure without an error.
    const error = op.error ?? (op.f === 'cas' && reason && !codeIn(reason) ? undefined : reason)
    const isValue =
      result?.says === 'unwritten' ? status === 'applied' : statusIn(result?.word) === 'ok' && result?.says === 'ok'
    return { ...op, type, status, error, value: result?.source === 'result' && !isValue ? null : op.value }
  }

  #asStated(claim: Claim): Claim {
    return this.#file.stated?.(claim.word) === 'ok' ? { ...claim, says: 'ok' } : claim
  }

  #rowOf(op: Op, request: Op, claims: readonly Claim[]): KindOfResponse {
    const { stated } = this.#file
    const isConditional = this.#isConditional(request)
    // A tag beside an empty result also shows that there was a response.
    const hasTag =
      claims.length === 0 &&
      Object.keys(this.#reading.taken?.fieldsAt(op.row) ?? {}).some((name) => !isCondition(kindOf(name)))
    const result = hasTag && op.value === null ? 'other' : classOf(op, claims, this.#file)
    const name = `${op.name}:${responseName(claims)}`
    // The user may have stated one of several errors with the same pattern.
    const own = stated && claims.find(({ word, pattern }) => word !== pattern && stated(word))?.word
    const id = `${name} ${op.type} ${result} ${isConditional} ${own} ${op.f}`
    const known = this.#table.get(id)
    if (known !== undefined) return known
    const kind = {
      name,
      f: op.f,
      recorded: op.name,
      action: actionOf(op.f),
      isConditional,
      type: op.type,
      claims,
      result,
    }
    const row = this.#decided(kind, this.#stated(kind) ?? meaningsOf(kind, this.#file), op.row)
    this.#table.set(id, row)
    return row
  }

  /** The entry for the whole kind counts first, and then those for its returned word, error, status and flags. */
  #stated(kind: Kind): Meanings | undefined {
    const { stated } = this.#file
    if (stated === undefined) return undefined
    const { claims, recorded } = kind
    const whole = [
      kind.name,
      ...claims.flatMap(({ says, word }) => (says === 'unwritten' ? `${recorded}:${word}` : [])),
    ].find((each) => isStatus(stated(each)))
    // An entry for the reads without a value says nothing about those with one.
    const hasValue = kind.result !== 'null' && claims.every(isPositive)
    if (whole !== undefined && !(hasValue && stated(whole) === 'missing'))
      return { name: whole, outcomes: [stated(whole) === 'ok' ? 'applied' : statusNamed(stated(whole))] }
    const error = claims.find(({ source }) => source === 'error')
    for (const claim of claims) {
      const meaning = stated(claim.word) ?? stated(claim.pattern)
      const name = stated(claim.pattern) === meaning ? claim.pattern : claim.word
      if (!isStatus(meaning)) continue
      // A printed mapping repeats that 400 is a failure. That says nothing about an error such as `NoSuchKey` beside it.
      const isRepeated = meaning === claim.says && claim !== error && error !== undefined
      if (isRepeated && (meaning !== 'conflict' || isStatus(error.says))) continue
      if (meaning !== 'ok') return { name, outcomes: [meaning] }
      this.#reading.entries[`status:${name}`] = meaning
      if (claim.says === 'not-ok' || claim.says === 'unapplied') return { outcomes: ['applied'] }
      // A request that succeeded may still report a refused change, or an absent key.
      const flags = claims.filter(
        (each) =>
          each !== claim &&
          (each.says === 'unwritten' || (each.source === 'flag' && !/^(?:info|fail)$/.test(each.says))),
      )
      return meaningsOf(
        { ...kind, type: 'ok', claims: [{ ...claim, source: 'status', says: 'ok' }, ...flags] },
        this.#file,
      )
    }
    return undefined
  }

  #decided(kind: Kind, { name, outcomes, isContradictory }: Meanings, row: number): KindOfResponse {
    const { entries, open, notes, table, fail } = this.#reading
    const subject = `status:${name}`
    if (outcomes.length === 1) {
      const [outcome] = outcomes
      if (name !== undefined) entries[subject] = outcome === 'applied' ? 'ok' : String(outcome)
      return { kind, row, outcome: outcome === 'value' ? undefined : outcome }
    }
    const unknown = kind.claims.find(({ says, word }) => says === 'unknown' && word === name)
    if (unknown !== undefined && outcomes.length > 2 && !this.#file.isBuiltIn)
      fail(unknownOutcome(JSON.stringify(name)), row)
    const choices = choicesFor(subject, Object.fromEntries(outcomes.map((each) => [each, this.#describe(each, name)])))
    if (isContradictory && !open.all.has(subject)) {
      const options = choices.map((each) => optionFor(each.entries)).join(' or ')
      notes.push(`fields contradict each other in line ${table.lineOf(row)}; to state the outcome, pass ${options}`)
    }
    const item = open.add({ subject, row, choices, keys: new Set() })
    const meaning = meaningIn(item)
    return { kind, row, keys: item.keys, outcome: meaning !== 'ok' && isStatus(meaning) ? meaning : 'applied' }
  }

  #describe(outcome: Outcome, word = ''): string {
    if (isStatus(outcome)) return descriptions[outcome]
    const value = /^-?\d+$/.test(word) ? Number(word) : word
    const advice = this.#file.isStore ? ` (${initialOption(value)} if keys begin with it)` : ''
    return `${JSON.stringify(value)} is a value${advice}`
  }

  /** A word for an absent key can also be what a compare-and-set expects. */
  #withAbsentExpected(op: Op): Op {
    const [from = null, to = null]: readonly Json[] = Array.isArray(op.value) ? op.value : []
    const isAbsent =
      typeof from !== 'object' && this.#file.stated?.(wordOf(from)) === 'missing' && !isWritten(from, this.#file)
    return isAbsent ? { ...op, value: [null, to] } : op
  }

  /** Fast path: most records say only that all went well. */
  #isPlainSuccess({ type, f, value, answer }: Op): boolean {
    const { stated, isOfHttp } = this.#file
    if (type !== 'ok' || f === 'cas' || stated !== undefined || isOfHttp) return false
    if (isFields(value)) for (const name in value) if (name !== 'value') return false
    const { outcome, error, done = !this.#has.ok, exists = true, unknown, failed } = answer
    return (outcome === 'ok' || !this.#has.status) && done === true && exists === true && !error && !unknown && !failed
  }

  #isConditional({ f, row, value }: Op): boolean {
    const { taken, options } = this.#reading
    if (!this.#file.isStore || actionOf(f) === 'read') return false
    if (actionOf(f) === 'cas' || functionIn(f)?.[1] !== 'plain') return true
    const hasCondition = (fields: Json | undefined) =>
      isFields(fields) && Object.keys(fields).some((name) => isCondition(kindOf(knownName(name, options))))
    return hasCondition(taken?.fieldsAt(row)) || hasCondition(value)
  }
}

function firstArguments(ops: Ops): readonly Json[] {
  const values: Json[] = []
  ops.some((op) => op.type === 'invoke' && values.push(isFields(op.value) ? returnedBy(op) : op.value) === sampleSize)
  return values
}

function statusNamed(word: string | undefined): Status {
  return isStatus(word) ? word : 'info'
}

function responseFieldsOf({ columns, taken, options }: Reading): { status: boolean; ok: boolean } {
  const isStatusName = remembered((name: string) => kindOf(knownName(name, options)) === 'status')
  const isInResponses = (isWanted: (name: string) => boolean) =>
    columns.answer?.some((cell) => {
      const response = comparable(cell)
      return isFields(response) && Object.keys(response).some(isWanted)
    }) === true
  return {
    status: Boolean(columns.outcome ?? taken?.status) || isInResponses(isStatusName),
    ok:
      [columns.done?.name ?? '', ...(taken?.names.values() ?? [])].some((name) => isOkFlag(name)) ||
      isInResponses(isOkFlag),
  }
}
