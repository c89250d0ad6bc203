/** Converts the response in a row to the output that its model expects. */

import { type Fields, isFields, type Json } from '../../../base/data/json.ts'
import type { HistoryEvent } from '../../../base/history/history.ts'
import { eventFor, withPlainNames } from '../../events/functions.ts'
import type { Draft } from '../../events/order.ts'
import { textOf } from '../../text/value-reader.ts'
import type { Outcome } from '../mapping/entries.ts'
import { usual } from '../mapping/mapping.ts'
import { type Column, isNothing, jsonOf } from '../rows/table.ts'
import { isValueOfKey, type Kind } from './claims.ts'
import type { Outcomes } from './outcomes.ts'
import type { Reading } from './reading.ts'
import { Reads } from './reads.ts'
import type { Condition, Tags } from './requests.ts'
import { withAnyValues } from './transactions.ts'

/** An output, or the type of a completion that has none. */
export type Completion = { readonly output: Json } | Exclude<HistoryEvent['type'], 'invoke' | 'ok'>

interface Response {
  readonly row: number
  readonly kind: Kind
  readonly outcome: Outcome
  /** Absent in a history that has only completions. */
  readonly invocation: Draft | undefined
  readonly condition: Condition | undefined
}

/** The completions of most changes. An object for each would need a tenth of the memory of a history. */
const written: Completion = { output: {} }
const swapped: Completion = { output: { swapped: true } }
const notSwapped: Completion = { output: { swapped: false } }

export class Responses {
  /** Whether some output has a fact that only `conditional-kv` checks. */
  hasFacts = false
  readonly #reading: Reading
  readonly #tags: Tags
  readonly #outcomes: Outcomes
  readonly #reads: Reads
  /** Whether a response can have more than a value. */
  readonly #hasMore: boolean
  /** The fields that only the model of a store checks. */
  readonly #unread: readonly Column[]

  constructor(reading: Reading, tags: Tags, outcomes: Outcomes) {
    this.#reading = reading
    this.#tags = tags
    this.#outcomes = outcomes
    this.#unread = reading.layout.with('version', 'revision', 'tag', 'new-tag', 'found')
    this.#reads = new Reads(reading)
    this.#hasMore = reading.layout.with('version', 'revision', 'tag', 'new-tag').length > 0
  }

  completionOf(response: Response): Completion {
    const { row, kind, condition } = response
    const { call } = kind
    const outcome =
      call.takesNothing && call.variant !== 'head'
        ? this.#reads.outcomeAt(row, kind, response.outcome)
        : response.outcome
    if (outcome === 'info' || outcome === 'conflict') return 'info'
    if (outcome === 'fail') return outcome
    if (!call.isOfStore) return this.#ofObject(response, outcome)
    const isRefused =
      outcome === 'mismatch' ||
      outcome === 'exists' ||
      (outcome === 'missing' && (condition !== undefined || (call.f !== 'read' && call.f !== 'delete')))
    if (isRefused) return this.#refused(response, outcome)
    return call.f === 'read' ? this.#ofRead(response, outcome) : this.#ofChange(response, outcome)
  }

  #ofRead({ row, kind: { call } }: Response, outcome: Outcome): Completion {
    const { layout, requestOf, comparable, unchecked } = this.#reading
    const value = outcome === 'ok' && call.variant !== 'head' ? this.#reads.valueAt(row) : null
    if (outcome !== 'missing' && value === null) {
      const cached = outcome === 'unchanged' ? layout.columns['if-none-match']?.cells[requestOf(row)] : undefined
      const isOne = !isNothing(cached) && !/^\*$|,/.test(String(cached))
      if (outcome === 'ok' && call.variant !== 'head') unchecked.add(undefined, 'a read without a value')
      return this.#with(row, this.#fact({ existed: true, ...(isOne && { tag: this.#tags.tagIn(cached) }) }))
    }
    if (value === null && layout.options.nilReadsMatchAnything) return this.#tags.areCounts ? written : 'fail'
    const output = { value: comparable(value, call) }
    return this.#hasMore ? this.#with(row, output, value !== null) : { output }
  }

  #ofChange(response: Response, outcome: Outcome): Completion {
    const { row, kind, invocation, condition } = response
    const { call } = kind
    const { layout } = this.#reading
    const { mapping } = layout
    const returns = mapping.stated(call.resultSubject)
    if (invocation?.f === 'cas') {
      const { resultAt, comparable, unchecked } = this.#reading
      const met = returns === 'previous' ? (resultAt(row) ?? null) : null
      if (!isNothing(met) && comparable(met, call) !== [invocation.value].flat()[0]) unchecked.add(undefined, 'cas')
      return this.#hasMore ? this.#with(row, { swapped: true }) : swapped
    }
    const hasResults = layout.columns.answer !== undefined || this.#reading.isLog || call.f === 'delete'
    if (outcome === 'ok' && hasResults && isValueOfKey(returns)) return this.#withPrevious(response, returns)
    const isFound = kind.claims.some(({ source, flag }) => flag && source === 'found')
    if (call.f !== 'delete') {
      if (isFound && condition === undefined) this.#reading.unchecked.add(layout.columns.found?.path, call.f)
      // An update in SQL also succeeds if it finds no row.
      if (call.variant === 'exists' && kind.claims.every(({ flag }) => flag === undefined) && !this.#hasMore)
        return 'info'
      return this.#hasMore ? this.#with(row, {}) : written
    }
    if (outcome === 'missing') return this.#with(row, this.#fact({ existed: false }), false)
    // `--convert` writes `existed` wherever it is known.
    const isConverted = layout.format !== undefined && layout.columns.found?.name === 'existed'
    // A delete that can report an absent key may not always do so.
    const mayTell =
      !isFound &&
      !isConverted &&
      (this.#outcomes.has(call, 'missing') || kind.claims.some(({ source }) => source === 'changed'))
    const guess = () =>
      condition === undefined && this.#outcomes.has(call, 'missing') ? usual('found', 'done') : usual('done', 'found')
    const meaning = mayTell
      ? mapping.ask({ subject: call.resultSubject, row, guess })
      : (mapping.items.get(call.resultSubject)?.meaning ?? returns)
    const existed = (isFound && returns !== 'done') || meaning === 'found' || meaning === 'flag'
    return this.#with(row, existed ? this.#fact({ existed }) : {}, false)
  }

  /**
   * A write of 2 that returns the previous value 1 is a compare-and-set from 1 to 2 that swapped, so the models need
   * nothing new. A delete swaps to null, and a create that returns a value is a read.
   */
  #withPrevious({ row, kind: { call }, invocation, condition }: Response, returns: string): Completion {
    const { resultAt, comparable, layout, unchecked } = this.#reading
    const result = resultAt(row)
    if (
      invocation === undefined ||
      condition?.fields?.ifMatch !== undefined ||
      (returns === 'current' && call.f !== 'append')
    ) {
      if (!isNothing(result)) unchecked.add(undefined, call.f)
      return this.#with(row, {})
    }
    const returned = isNothing(result) ? null : comparable(result, call)
    const wanted = condition?.fields?.ifExists
    if (returned === null && returns === 'previous')
      return wanted === true
        ? { output: this.#fact({ applied: false }) }
        : this.#with(row, wanted === false ? {} : this.#fact({ existed: false }), call.f !== 'delete')
    const { value: argument = null } = invocation
    // Some creates return the value that the key has afterwards.
    if (wanted === false && returned === argument) return 'info'
    const added = String(argument)
    if (returns === 'current' && !String(returned).endsWith(added))
      layout.table.fail(`this append returned ${textOf(returned)}, which does not end with its argument`, row)
    const previous = returns === 'current' ? String(returned).slice(0, -added.length) || null : returned
    const next = call.f === 'append' ? `${previous ?? ''}${added}` : argument
    if (wanted !== false) Object.assign(invocation, { f: 'cas', value: [previous, next] })
    else {
      invocation.f = 'read'
      delete invocation.value
    }
    return this.#with(row, wanted === false ? { value: returned } : { swapped: true }, call.f !== 'delete')
  }

  #refused({ row, kind, invocation, condition }: Response, outcome: Outcome): Completion {
    const { layout, resultAt, comparable, unchecked } = this.#reading
    const { call, claims } = kind
    if (invocation?.f === 'cas' && condition === undefined) {
      const found = layout.columns.found?.cells[row]
      const isMet =
        isValueOfKey(layout.mapping.stated(call.resultSubject)) &&
        !claims.some(({ source, flag }) => source === 'result' && flag === undefined)
      const met = isMet
        ? (resultAt(row) ?? null)
        : typeof found === 'boolean' || (found === null && layout.format === undefined)
          ? undefined
          : found
      if (outcome === 'missing' && isNothing(met)) return this.#with(row, { swapped: false, found: null }, false)
      const isShown = met !== undefined && typeof met !== 'boolean' && (met !== null || layout.table.notation !== 'csv')
      if (isShown) return this.#with(row, { swapped: false, found: met === '' ? null : comparable(met, call) }, false)
      return this.#hasMore ? this.#with(row, { swapped: false }, false) : notSwapped
    }
    const isCreate = condition?.fields?.ifExists === false
    const fits = outcome === 'mismatch' || (outcome === 'exists') === isCreate
    if (condition?.fields === undefined || condition.caveat !== undefined || !fits) {
      if (condition?.caveat === undefined) unchecked.add(undefined, `a refused ${call.f}, as no condition explains it`)
      return 'fail'
    }
    const isAbsent = outcome === 'missing' || (!isCreate && claims.some(({ word }) => word === 'existed:false'))
    return { output: this.#fact({ applied: false, ...(isAbsent && { existed: false }) }) }
  }

  #fact(fields: Fields): Fields {
    this.hasFacts = true
    return fields
  }

  /** Adds the version or the tag of a response. An absent key has no tag. */
  #with(row: number, fields: Fields, hasTag = true): Completion {
    if (!this.#hasMore) return { output: fields }
    const { columns, table } = this.#reading.layout
    const counts: Record<string, Json> = {}
    for (const role of this.#tags.areCounts ? (['version', 'revision'] as const) : []) {
      const column = this.#reading.layout.with(role).find(({ cells }) => !isNothing(cells[row])) ?? columns[role]
      const count = column?.cells[row]
      if (isNothing(count)) continue
      if (!Number.isSafeInteger(count))
        table.fail(`${column?.path} should be a whole number, or else be stated as a tag`, row)
      counts[role] = Number(count)
    }
    const tag = hasTag ? this.#tags.shownAt(row) : undefined
    return { output: { ...counts, ...fields, ...(tag !== undefined && this.#fact({ tag })) } }
  }

  #ofObject({ row, kind, invocation }: Response, outcome: Outcome): Completion {
    const { layout, model, resultAt, unchecked } = this.#reading
    const { columns, options } = layout
    const { f, takesNothing } = kind.call
    if (outcome !== 'ok' && !(outcome === 'missing' && takesNothing)) return 'fail'
    const positions = model === 'log' ? (columns.position ?? columns.revision) : undefined
    if (/^(?:poll|watch)$/.test(f) && !isNothing(columns.position?.cells[row])) unchecked.add(columns.position?.path, f)
    for (const { path, cells } of this.#unread)
      if (!isNothing(cells[row]) && path !== positions?.path && !(takesNothing && columns.found?.path === path))
        unchecked.add(path, f)
    const isWord = kind.claims.some(({ source }) => source === 'result')
    const result =
      outcome === 'missing' || isWord ? null : jsonOf((takesNothing ? this.#reads.valueAt(row) : resultAt(row)) ?? null)
    if (model === 'log') {
      const position = /^(?:poll|watch)$/.test(f) ? null : jsonOf(positions?.cells[row] ?? null)
      if (
        position !== null &&
        result !== null &&
        result !== true &&
        result !== position &&
        result !== invocation?.value
      )
        layout.table.fail(
          `this write has the position ${position} and the response ${textOf(result)}; state one of their fields as unused`,
          row,
        )
      return { output: { value: position ?? result } }
    }
    if (model === 'transactions') return { output: options.nilReadsMatchAnything ? withAnyValues(result) : result }
    // A read that matches any value says nothing.
    if (f === 'read' && result === null && options.nilReadsMatchAnything) return 'fail'
    // The names of accounts must stay as they are.
    const output =
      isFields(result) && !(f === 'read' && model === 'bank') && options.keepsAllFields
        ? withPlainNames(result)
        : result
    if (f === 'read')
      return { output: options.keepsAllFields && isFields(output) && 'value' in output ? output : { value: output } }
    return {
      output:
        model === 'counter' && typeof output === 'number' && !options.keepsAllFields
          ? this.#sumOf(output, row, invocation)
          : output,
    }
  }

  /** An add returns the new sum, or the previous one, as fetch-and-add does. */
  #sumOf(returned: number, row: number, invocation: Draft | undefined): Json {
    const { layout, calls } = this.#reading
    const known = layout.format !== undefined || layout.options.addsReturnSums !== undefined ? 'current' : undefined
    const meaning = layout.mapping.ask({
      subject: `result:${calls[row]?.name}`,
      row,
      known,
      guess: () => usual('current', 'previous', 'done'),
    })
    if (meaning !== 'previous') return meaning === 'done' ? null : returned
    return Number((returned + Number(invocation && eventFor(['add'], invocation).value)).toFixed(6))
  }
}
