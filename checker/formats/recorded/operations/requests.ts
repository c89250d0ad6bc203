/** Reads the request in a row: its argument, and the condition of a change. */

import type { Fields, Json } from '../../../base/data/json.ts'
import type { Tag } from '../../../models/conditional-step.ts'
import { type Cell, textOf } from '../../text/value-reader.ts'
import { optionFor } from '../mapping/entries.ts'
import { doubtful, usual } from '../mapping/mapping.ts'
import { type Column, flagIn, isNothing, jsonOf } from '../rows/table.ts'
import type { Reading } from './reading.ts'
import type { Call } from './steps.ts'

export interface Condition {
  /** `ifMatch` or `ifExists`. Absent if the model cannot check the condition. */
  readonly fields?: Fields
  /** Why a refusal proves nothing about the key. */
  readonly caveat?: string
}

/** Returns `undefined` if the operation has no argument. */
export function argumentAt(row: number, condition: Condition | undefined, reading: Reading): Json | undefined {
  const { columns, table } = reading.layout
  const call = reading.calls[row] as Call
  const { f } = call
  if (call.isOfStore ? f === 'read' || f === 'delete' : call.takesNothing && (!reading.isLog || f === 'read'))
    return undefined
  const value = columns.value?.cells[row]
  const from = columns.from?.cells[row]
  const to = columns.to?.cells[row]
  if (f === 'cas' && call.isOfStore) return swapAt(row, condition, reading)
  if (f === 'transfer' && from !== undefined && to !== undefined) return jsonOf({ from, to, amount: value ?? null })
  // A request without a value may have its argument in `from` or `to`.
  let argument = value
  if (isNothing(value) && f === 'write') argument = from ?? to ?? value
  else if (isNothing(value) && /^(?:poll|watch)$/.test(f)) argument = from ?? value
  // Go also writes the fields that a request does not use, as 0 or "".
  if ((from && from !== argument) || (to && to !== argument)) {
    const { path } = (from ? columns.from : columns.to) as Column
    const stating = optionFor({ [`field:${path}`]: 'answer', [call.resultSubject]: 'previous' })
    table.fail(
      `only a compare-and-set has "${path}", but this is a ${f}; pass ${stating} if it is the value that a change has met, or use --reader`,
      row,
    )
  }
  if (typeof argument === 'bigint' && /^(?:counter|bank|priority-queue)$/.test(reading.model))
    table.fail(`${argument} cannot be represented exactly as a double`, row)
  if (!call.isOfStore) return argument === undefined || argument === null ? undefined : jsonOf(argument)
  const stored = isLacking(argument, reading) ? missingIn(columns.value, row, reading) : argument
  return reading.comparable(stored ?? null, call)
}

function swapAt(row: number, condition: Condition | undefined, reading: Reading): Json {
  const { columns, table, mapping } = reading.layout
  const call = reading.calls[row] as Call
  const value = columns.value?.cells[row]
  const from = columns.from?.cells[row]
  const to = columns.to?.cells[row]
  const isPair = Array.isArray(value) && value.length === 2 && isNothing(from) && isNothing(to)
  const given = isNothing(to) || (!to && value) ? value : to
  if (to && value && !reading.isLog && textOf(to) !== textOf(value)) reading.unchecked.add(columns.value?.path, call.f)
  const next = isPair
    ? value[1]
    : isLacking(given, reading) && to !== ''
      ? missingIn(columns.to ?? columns.value, row, reading)
      : (given ?? to)
  // A compare-and-set on a version or on an absent key is a write with that condition.
  if (condition !== undefined && (isPair ? isNothing(value[0]) : !from)) return reading.comparable(next ?? null, call)
  if (!isPair && columns.from === undefined)
    table.fail('this cas has no expected value; write its value as [from, to], or pass --fields from=NAME', row)
  const expected: Cell = isPair ? value[0] : from === undefined ? missingIn(columns.from, row, reading) : from
  // A word for an absent key can also be what a compare-and-set expects.
  const isAbsent =
    (typeof expected === 'string' || Number(expected) <= 0) &&
    mapping.stated(`status:${expected}`) === 'missing' &&
    !reading.isWritten(expected)
  return [isAbsent ? null : reading.comparable(expected, call), reading.comparable(next ?? null, call)]
}

/** In a table, a missing field is an empty cell. */
function isLacking(cell: Cell | undefined, { layout }: Reading): boolean {
  return cell === undefined || (cell === null && layout.table.notation === 'csv')
}

const missingValues: Readonly<Record<string, Cell>> = { absent: null, 0: 0, empty: '' }

/** The value that a record means by leaving out a field. Go leaves out 0 and "". */
function missingIn(column: Column | undefined, row: number, { layout, calls }: Reading): Cell {
  if (column === undefined)
    return layout.table.fail(`the ${calls[row]?.f} has no value; pass --fields value=NAME if a field holds it`, row)
  const zero = column.some((cell) => typeof cell === 'number') ? '0' : 'empty'
  const guess = () => (column === layout.columns.from ? doubtful('absent', zero) : doubtful(zero, 'absent'))
  return missingValues[layout.mapping.ask({ subject: `missing:${column.path}`, row, guess })] ?? null
}

/** The same for a read, if the user has stated it. */
export function statedMissing({ layout: { columns, mapping } }: Reading): Cell | undefined {
  const meaning = mapping.stated(`missing:${(columns.answer ?? columns.value)?.path}`)
  return meaning === undefined ? undefined : missingValues[meaning]
}

/** The columns that hold tags, and what their values are. */
export class Tags {
  /** By row. Empty if no operation has a condition. */
  readonly conditions: (Condition | undefined)[] = []
  readonly #reading: Reading
  readonly #shown: readonly Column[]
  readonly #areVersions: boolean
  #tombstones: Set<string> | undefined

  constructor(reading: Reading) {
    const { layout, calls, types } = reading
    this.#reading = reading
    // etcd returns the revision of the whole store beside that of the key.
    const shown = layout.with('new-tag', 'tag', 'version', 'revision')
    this.#shown = shown.toSorted((a, b) => Number(a.name === 'revision') - Number(b.name === 'revision'))
    this.#areVersions = this.#shown.length === 0 || layout.with('version', 'revision').length > 0
    // A request has no tag yet, and a change with a new tag has no other. So such a tag is the expected one.
    const mayBeExpected = reading.isLog || layout.columns['new-tag'] !== undefined
    const expected = layout.with('tag', 'version').filter((column) => mayBeExpected && !layout.isOfResponse(column))
    const asking = [...layout.with('if-match', 'if-none-match', 'if-absent', 'if-exists'), ...expected]
    if (asking.length === 0 && reading.functions.every(({ variant }) => variant === undefined)) return
    calls.forEach(({ isOfStore }, row) => {
      const isRequest = isOfStore && (types[row] ?? 'invoke') === 'invoke'
      const condition = isRequest ? layout.tolerating(() => this.#conditionAt(row, asking), undefined) : undefined
      if (condition === undefined) return
      this.conditions[row] = condition
      if (condition.caveat !== undefined)
        reading.unchecked.add('condition', `a ${calls[row]?.f}, as ${condition.caveat}`)
    })
  }

  /** Without conditions, versions follow the stricter rules of the key-value models. */
  get areCounts(): boolean {
    return this.conditions.length === 0
  }

  /** The tag that a response shows. Go writes an unused one as 0. */
  shownAt(row: number): Tag | undefined {
    const { layout, calls, unchecked } = this.#reading
    let found: Tag | undefined
    for (const column of this.#shown) {
      const [cell, role] = [column.cells[row], layout.roles.get(column)]
      if (isNothing(cell) || cell === -1 || (this.areCounts && (role === 'version' || role === 'revision'))) continue
      if (cell === 0 && !layout.mapping.hasAnswer('zero:', 'version')) continue
      if (role !== 'new-tag' && layout.columns['new-tag'] && calls[row]?.f !== 'read') continue
      if (found === undefined) found = this.tagIn(cell)
      else if (found !== this.tagIn(cell)) unchecked.add(column.path, calls[row]?.f)
    }
    return found
  }

  /** A header has quotes around an ETag, and other places often lack them. */
  tagIn(cell: Cell): Tag {
    const text = typeof cell === 'object' ? textOf(jsonOf(cell)) : String(cell).replace(/^(?:W\/)?"(.*)"$/, '$1')
    return this.#areVersions && /^\d{1,15}$/.test(text) ? Number(text) : text
  }

  #conditionAt(row: number, asking: readonly Column[]): Condition | undefined {
    const { layout, calls } = this.#reading
    const { f, variant } = calls[row] as Call
    const isChange = f !== 'read'
    const all: Condition[] =
      variant === 'absent' || variant === 'exists' ? [{ fields: { ifExists: variant === 'exists' } }] : []
    for (const column of asking) {
      const role = layout.roles.get(column)
      const cell = column.cells[row]
      if (isNothing(cell) || cell === false || (!isChange && column.name !== 'ifmatch')) continue
      if (role === 'if-match' || role === 'tag' || role === 'version') all.push(...this.#expecting(cell, row))
      else if (cell === '*' || flagIn(cell)) all.push({ fields: { ifExists: role === 'if-exists' } })
      else if (flagIn(cell) === undefined)
        layout.table.fail(`"${column.path}" of a change should be true, false or *, not ${textOf(cell)}`, row)
    }
    if (all.some(({ fields }) => textOf(fields ?? null) !== textOf(all[0]?.fields ?? null)))
      layout.table.fail('this request has two different conditions; state the field of one as unused', row)
    return all[0] ?? (variant === 'match' ? { caveat: 'it is empty' } : undefined)
  }

  /** Some stores keep a version for an absent key, which the model lacks. A delete may also return the tag that it removed. */
  #isOfDeletedKey(tag: Tag, row: number): boolean {
    const { layout, calls, requestOf } = this.#reading
    const idOf = (each: Tag, at: number) => `${layout.columns.key?.cells[requestOf(at)]} ${each}`
    if (this.#tombstones === undefined) {
      const shownBy = (isDelete: boolean) =>
        calls.flatMap(({ f }, at) =>
          (f === 'delete') === isDelete
            ? this.#shown.flatMap(({ cells }) => (cells[at] ? idOf(this.tagIn(cells[at]), at) : []))
            : [],
        )
      this.#tombstones = new Set(shownBy(true))
      for (const id of this.#tombstones.size > 0 ? shownBy(false) : []) this.#tombstones.delete(id)
    }
    return this.#tombstones.size > 0 && this.#tombstones.has(idOf(tag, row))
  }

  #expecting(given: Cell, row: number): readonly Condition[] {
    const isShown = () => this.#shown.some(({ cells }) => cells.includes(given))
    const tags = Array.isArray(given)
      ? given
      : typeof given === 'string' && given.includes(',') && !isShown()
        ? given.split(',')
        : [given]
    if (tags.length > 1) return [{ fields: { ifExists: true }, caveat: 'it has several tags' }]
    const tag = this.tagIn(tags[0] ?? '')
    if (tag === '*') return [{ fields: { ifExists: true } }]
    const matching = {
      fields: { ifMatch: tag },
      ...(String(given).startsWith('W/') && { caveat: 'a weak ETag need not match' }),
    }
    const isDeleted = this.#isOfDeletedKey(tag, row)
    const meaning = String(tag) === '0' ? this.#meaningOfZero(row) : this.#meaningOf(isDeleted ? 'deleted' : tag, row)
    if (meaning === 'version') return [matching]
    const absent = meaning === 'absent' ? [{ fields: { ifExists: false } }] : []
    return isDeleted ? [{ ...absent[0], caveat: 'it names the version of a deleted key' }] : absent
  }

  /** In ZooKeeper, -1 matches any version. In EventStoreDB, it asks for an absent stream. */
  #meaningOf(tag: Tag, row: number): string {
    if (!/^(?:-\d|deleted)$/.test(String(tag))) return 'version'
    const { layout, calls } = this.#reading
    const implied = tag === 'deleted' || tag === '-1' ? 'unused' : 'version'
    const guess = () => usual(implied, 'absent', 'unused', 'version')
    return layout.mapping.ask({ subject: `expected:${calls[row]?.name}:${tag}`, row, guess })
  }

  #meaningOfZero(row: number): string {
    const { layout, calls, resultAt } = this.#reading
    const { name, f, variant } = calls[row] as Call
    const guess = () => {
      const isSpare =
        variant === undefined && f !== 'cas' && calls.some((each) => each.f === 'cas' || each.variant === 'match')
      const showsZero = (test: (at: number) => boolean) =>
        this.#shown.some((column) => column.some((cell, at) => cell === 0 && test(at)))
      if (isSpare) return usual('unused', 'absent', 'version')
      if (showsZero((at) => calls[at]?.f === 'read' && Boolean(resultAt(at))))
        return usual('version', 'absent', 'unused')
      if (f === 'delete') return usual('unused', 'absent', 'version')
      if (!showsZero((at) => calls[at]?.f === 'write')) return usual('absent', 'version', 'unused')
      return (this.#shown.some(({ cells }) => cells[row]) ? usual : doubtful)('version', 'absent', 'unused')
    }
    const known = f === 'read' ? 'unused' : variant === 'absent' ? 'absent' : undefined
    return layout.mapping.ask({ subject: `zero:${name}`, row, known, guess })
  }
}
