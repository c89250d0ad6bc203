/**
 * The table of the kinds of response: by function, status, error, flags and class of result. Each kind is stated by the
 * user, known exactly, or open (`meanings.ts`). Later steps read only the `type` and `status` that it gives to an op.
 */

import { isFields, type Json } from '../../../base/data/json.ts'
import { initialOption } from '../../../base/text/shell-word.ts'
import { isCondition, kindOf } from '../names/conditions.ts'
import { optionFor } from '../names/entries.ts'
import { choicesFor, meaningIn } from '../names/open-items.ts'
import { codeIn, isStatus, type Status, statusIn, unknownOutcome } from '../names/statuses.ts'
import { forEachOp, keyText, mappedOps, type Op, type Ops, type Reading } from '../ops/op.ts'
import { actionOf, type Claim, claimOf, responseName, wordOf } from './claims.ts'
import { type Dialect, dialectOf } from './dialect.ts'
import { type Kind, type Meanings, meaningsOf, type Outcome } from './meanings.ts'
import { classOf, isWritten, resultClaim } from './results.ts'
import { statedMeanings } from './stated.ts'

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
  readonly #file: Dialect
  readonly #table = new Map<string, KindOfResponse>()

  /** `whole` are the ops of the whole file, also if only some of them get an outcome. */
  constructor(whole: Ops, reading: Reading) {
    this.#reading = reading
    this.#file = dialectOf(whole, reading)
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
        ? resultClaim(op, request.value, () => this.#file.claimsOf(op).map((each) => this.#asStated(each)), file)
        : undefined
    if (skipsPlain && result === undefined && this.#isPlainSuccess(op)) return op
    const claims = this.#file.claimsOf(op)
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
    const isConditional = this.#file.isConditional(request)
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
    const row = this.#decided(
      kind,
      statedMeanings(kind, this.#file, this.#reading.entries) ?? meaningsOf(kind, this.#file),
      op.row,
    )
    this.#table.set(id, row)
    return row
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
    const { stated, isOfHttp, hasOkFlags, hasStatuses } = this.#file
    if (type !== 'ok' || f === 'cas' || stated !== undefined || isOfHttp) return false
    if (isFields(value)) for (const name in value) if (name !== 'value') return false
    const { outcome, error, done = !hasOkFlags, exists = true, unknown, failed } = answer
    return (outcome === 'ok' || !hasStatuses) && done === true && exists === true && !error && !unknown && !failed
  }
}
