/** Gives each field of a table its role: the stated one, the one in the vocabulary, or else a guess for the draft. */

import type { Json } from '../../../base/data/json.ts'
import type { ReadOptions } from '../../../base/history/history.ts'
import { plainName } from '../../events/functions.ts'
import { FormatError } from '../../text/text.ts'
import { type Cell, isCells } from '../../text/value-reader.ts'
import { type Column, emptied, isNothing, jsonOf, type Table, wordOf } from '../rows/table.ts'
import type { Assigned, Format } from './assigned.ts'
import { openMark, type Role, roleIn } from './entries.ts'
import { guessRole, isContainer, likelyRole, likelyTypeOrFunction } from './guessed-fields.ts'
import { doubtful, type Guess, type Mapping, sure } from './mapping.ts'
import { removeSkipped } from './skipped.ts'
import { eventTypes, formatOf, knownRole } from './vocabulary.ts'

/** Each function may have its own field for these roles, such as `put_value` and `cas_value`. Their columns are joined. */
const dataRoles = /^(?:key|value|answer|from|to)$/
/** Only one field can have each of these roles. */
const singleRoles = /^(?:type|client|begin|end|duration|time|index|id|f|position)$/

export class Layout implements Assigned {
  readonly table: Table
  readonly mapping: Mapping
  readonly options: ReadOptions
  readonly format: Format
  /** The role of each column, in the order in which they were found. */
  readonly roles = new Map<Column, Role>()
  readonly columns: { [role in Role]?: Column } = {}
  readonly units = new Map<Role, string>()
  /** The columns that only the user's own model understands. */
  readonly others: Column[] = []

  constructor(table: Table, mapping: Mapping, options: ReadOptions) {
    this.table = table
    this.mapping = mapping
    this.options = options
    this.format = formatOf(table)
    const columns = [...table.columns.values()].flatMap((column) => this.#leavesOf(column))
    // These two roles show which records are operations. Other records may have any fields.
    this.#assignFirst('type', columns)
    const inner = this.#assignFirst('f', columns)
    removeSkipped(this)
    this.#assign([...columns, ...inner])
  }

  get isLog(): boolean {
    return this.columns.type !== undefined
  }

  get hasConditions(): boolean {
    const isCondition = (name: string) => /^if-?(?:none-?)?match$|^expectedversion$|^if-?absent$/.test(name)
    // `--convert` writes a condition into the value, which may be paired with its key.
    const hasCondition = (cell: Cell): boolean =>
      Array.isArray(cell)
        ? cell.some(hasCondition)
        : isCells(cell) && Object.keys(cell).map(plainName).some(isCondition)
    return [...this.table.columns.values()].some(
      (column) =>
        isCondition(this.#stated(column) ?? column.name) || (column.name === 'value' && column.some(hasCondition)),
    )
  }

  /** The columns with one of these roles. */
  with(...roles: readonly Role[]): readonly Column[] {
    return roles.flatMap((role) => [...this.table.columns.values()].filter((column) => this.roles.get(column) === role))
  }

  isCompletion(row: number): boolean {
    const word = wordOf(this.columns.type?.cells[row])
    return this.isLog && (this.mapping.items.get(`status:${word}`)?.meaning ?? word) !== 'invoke'
  }

  isOfResponse(column: Column): boolean {
    if (this.#isInResponse(column)) return true
    return this.isLog && column.every((_, row) => this.isCompletion(row))
  }

  /** The value with which keys begin, if the file says so. The register of Porcupine's first example begins with 0. */
  get initial(): Json | undefined {
    const [name, cell] =
      [...this.table.beside].find(([each]) => /^init(?:ial)?(?:val|values?|state)?$/.test(plainName(each))) ?? []
    if (cell !== undefined) return this.mapping.stated(`field:${name}`) === 'unused' ? undefined : jsonOf(cell)
    return this.format === 'porcupine' && typeof this.columns.f?.cells[0] === 'boolean' ? 0 : undefined
  }

  /** While an item is open, a guess may not fit the file. The draft should still list the items behind it. */
  tolerating<T>(read: () => T, otherwise: T): T {
    try {
      return read()
    } catch (error) {
      if (this.mapping.isComplete || !(error instanceof FormatError)) throw error
      this.mapping.obstacle ??= error
      return otherwise
    }
  }

  /** Like `tolerating`, for each row. */
  forEachRow(visit: (row: number) => void): void {
    let [row, errors] = [0, 0]
    const visitRest = () => {
      while (row < this.table.length) visit(row++)
    }
    // Each error searches the text for its line.
    while (row < this.table.length && errors++ < 100) this.tolerating(visitRest, undefined)
  }

  /** Takes apart the objects in a column that are requests or responses, and not values. */
  open(column: Column, test: (cell: Cell, row: number) => boolean): void {
    const inner = this.table.split(column, test)
    this.#assign(inner.flatMap((each) => this.#leavesOf(each)))
  }

  /** Gives a role to a column that the reader has made. */
  add(role: Role, cells: Column['cells']): void {
    this.#take(Object.assign(this.table.column(`${role} of value`), { cells }), role)
  }

  /** The fields in an object without a role count as fields of the record. So do those whose paths the user has named. */
  #leavesOf(column: Column): readonly Column[] {
    const meaning = this.#stated(column)
    const named = this.mapping.subjects(`field:${column.path}.`).map((subject) => subject.slice(column.path.length + 7))
    const hasNamed = (cell: Cell) =>
      Object.keys(cell ?? {}).some((name) => named.some((path) => path.split('.')[0] === name.replace(/^:/, '')))
    const isOptions =
      meaning === 'options' ||
      // Version 2 has an entry for a function such as `op`, and none for the request with that name around it.
      ((meaning === undefined || (this.mapping.isVersion2 && meaning !== 'unused')) &&
        isContainer(column, meaning, this.table))
    if (!isOptions && named.length === 0) return [column]
    const inner = this.table.split(column, (cell) => (isOptions && isCells(cell)) || hasNamed(cell))
    const hasOthers = column.some((cell) => cell !== emptied) || likelyRole(column.name) === 'answer'
    return [...(hasOthers ? [column] : []), ...inner.flatMap((each) => this.#leavesOf(each))]
  }

  /** Returns the further columns inside a function that Rust writes as an enum, such as `{"Put": {"key": "x"}}`. */
  #assignFirst(role: 'type' | 'f', columns: readonly Column[]): readonly Column[] {
    const free = columns.filter((column) => !this.roles.has(column) && (this.#stated(column) ?? openMark) === openMark)
    const isType = ({ name, parent, cells }: Column) =>
      name === 'type' &&
      parent === undefined &&
      (cells.some((cell) => wordOf(cell) === 'invoke') ||
        (!free.some((each) => likelyRole(each.name) === 'begin') &&
          cells.some((cell) => eventTypes.includes(wordOf(cell)))))
    const isFunction = (column: Column) => knownRole(column, this) === 'f' && !column.some(isCells)
    const found =
      columns.find((column) => this.#stated(column) === role && column.some()) ??
      free.find(role === 'type' ? isType : isFunction)
    const column = found ?? likelyTypeOrFunction(role, free, this)
    if (column === undefined) return []
    this.#ask(
      column,
      found && role,
      /^(?:f|type)$/.test(likelyRole(column.name) ?? '') || /^(?:event|phase)$/.test(column.name)
        ? sure(role)
        : doubtful(role, 'unused'),
    )
    if (role === 'type' || !column.some(isCells)) return []
    const request = this.table.column('request')
    column.cells.forEach((cell, row) => {
      if (isCells(cell)) [column.cells[row], request.cells[row]] = Object.entries(cell)[0] ?? []
    })
    const inner = this.table.split(request)
    if (request.some((cell) => cell !== emptied)) this.#take(request, 'value')
    return inner
  }

  /** The fields that are stated or known take their roles before the others get a guess. */
  #assign(columns: readonly Column[]): void {
    const free = columns.filter((column) => !this.roles.has(column))
    const isStated = (column: Column) => (this.#stated(column) ?? openMark) !== openMark
    for (const column of free.filter(isStated)) this.#ask(column)
    for (const column of free.filter((each) => this.#stated(each) === undefined)) {
      const known = this.#known(column)
      if (known !== undefined) this.#ask(column, known)
    }
    // A field that never has a value says nothing, unless null may stand for an absent key or a timeout.
    const open = free.filter(
      (each) => !this.roles.has(each) && (each.some() || /^(?:answer|from|end)$/.test(likelyRole(each.name) ?? '')),
    )
    const hasLikelyRole = (column: Column) => likelyRole(column.name) !== undefined
    for (const column of [...open.filter(hasLikelyRole), ...open.filter((each) => !hasLikelyRole(each))]) {
      const guess = guessRole(column, this)
      if (guess === undefined) this.others.push(column)
      else this.#ask(column, undefined, guess)
    }
  }

  #known(column: Column): string | undefined {
    const { parent, name, cells } = column
    if (parent !== undefined && !/^(?:input|output|value)$/.test(parent.name) && !this.roles.has(parent))
      return undefined
    // An id that repeats may be a key, a retry or a transaction.
    if (name === 'id' && parent === undefined) {
      const ids = cells.filter((cell, row) => !isNothing(cell) && !this.isCompletion(row))
      return new Set(ids).size === ids.length ? 'id' : undefined
    }
    if (name === 'key' && this.isOfResponse(column) && column.every((key, row) => key === this.columns.key?.cells[row]))
      return 'unused'
    const known = knownRole(column, this)
    const role = roleIn(known ?? '')?.role
    if (role === 'options') return undefined
    if (role === undefined || this.columns[role] === undefined || role === 'unused') return known
    // Jepsen's clients may name themselves beside the process.
    if (role === 'client' && this.format === 'jepsen') return 'unused'
    return singleRoles.test(role) ? undefined : known
  }

  /** An entry may name a nested field by the end of its path, unless the record has a field with that name. */
  #stated(column: Column): string | undefined {
    const names = column.path.split('.')
    for (let first = 0; first < names.length; first++) {
      const end = names.slice(first).join('.')
      const meaning = this.mapping.stated(`field:${end}`)
      if (meaning === undefined) continue
      const other = first > 0 && first === names.length - 1 ? this.table.columns.get(column.name) : undefined
      const isForOther =
        (other !== undefined &&
          !other.some(isCells) &&
          other.some((cell) => cell !== emptied) &&
          meaning !== 'unused') ||
        (first > 0 && /^(?:f|key|type)$/.test(meaning) && this.#isInResponse(column))
      if (!isForOther) return meaning
    }
    return column.parent?.name === 'input' ? this.mapping.stated(`field:request${column.name}`) : undefined
  }

  #isInResponse({ parent }: Column): boolean {
    if (parent === undefined) return false
    const role = this.roles.get(parent) ?? this.#stated(parent) ?? likelyRole(parent.name)
    return role === 'answer' || this.#isInResponse(parent)
  }

  #ask(column: Column, known?: string, guess?: Guess): void {
    const [subject, row] = [`field:${column.path}`, column.find() ?? 0]
    const given = this.mapping.ask({
      subject,
      row,
      known: this.#stated(column) ?? known,
      guess: () => guess ?? sure(known ?? 'unused'),
    })
    const meaning = this.#refined(column, given)
    if (meaning !== given) this.mapping.items.set(subject, { subject, row, meaning })
    const { role = 'unused', unit } = roleIn(meaning) ?? {}
    if (unit !== undefined) this.units.set(role, unit)
    this.#take(column, role === 'value' && this.#isInResponse(column) ? 'answer' : role)
  }

  /** Version 2 calls an id unused although it pairs events, and each tag a tag although some names say that it increases. */
  #refined(column: Column, meaning: string): string {
    const { name, parent } = column
    if (meaning === 'version' && !column.every(Number.isSafeInteger)) return 'tag'
    if (!this.mapping.isVersion2) return meaning
    if (meaning === 'unused' && this.isLog && !this.columns.id && /^(?:op|operation|request)?id$/.test(name))
      return 'id'
    if (meaning === 'tag' && parent?.name === 'input') return 'if-match'
    const isOrdered =
      /^(?!resource)\w*(?:version|ver|rev|revision|index)$/.test(name) && column.every(Number.isSafeInteger)
    return meaning === 'tag' && isOrdered ? 'version' : meaning
  }

  #take(column: Column, role: Role): void {
    const first = this.columns[role] ?? column
    this.columns[role] = first
    this.roles.set(column, role)
    // The keys 1.10 and 1.1 differ, and a key may be called null.
    if (role === 'key') column.restoreTexts()
    if (first === column) return
    if (dataRoles.test(role)) this.#join(first, column, role)
    else if (singleRoles.test(role) && this.mapping.isComplete)
      this.table.fail(
        `"${first.path}" and "${column.path}" both have the role ${role}; state one of them as unused`,
        column.find() ?? 0,
      )
  }

  /** Go writes the fields that a record does not use as 0 or "". */
  #join(target: Column, source: Column, role: Role): void {
    source.cells.forEach((cell, row) => {
      const other = target.cells[row]
      if (cell === undefined || cell === other || cell === emptied) return
      if (other === undefined || other === null || other === emptied || (!other && cell)) {
        target.cells[row] = cell
        if (target.texts && target.texts !== target.cells) target.texts[row] = source.texts?.[row]
      } else if (role === 'answer' && isCells(other) && !('value' in other))
        target.cells[row] = { ...other, value: cell }
      else if (cell && this.mapping.isComplete)
        this.table.fail(`"${target.path}" and "${source.path}" have the role ${role}, but different values`, row)
    })
  }
}
