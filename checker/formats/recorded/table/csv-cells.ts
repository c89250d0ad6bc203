/** Converts the cells of a table to values. A table has no types, and spreadsheets write numbers as their locale does. */

import type { Json } from '../../../base/data/json.ts'
import type { ReadOptions } from '../../../base/history/history.ts'
import { remembered } from '../../events/functions.ts'
import { exactNumber } from '../../text/exact-number.ts'
import { FormatError } from '../../text/text.ts'
import { Unreadable, ValueReader } from '../../text/value-reader.ts'
import { functionIn } from '../names/conditions.ts'
import { statedAs } from '../names/entries.ts'
import type { OpenItems } from '../names/open-items.ts'
import { type Role, timeRoles } from '../names/roles.ts'
import type { Cell, Column, Fail, Table } from './table.ts'

interface Sheet {
  /** The columns, with the roles that their names suggest. */
  readonly columns: readonly { readonly column: Column; readonly role: Role | undefined }[]
  readonly separator: string
  /** Whether blanks around a cell are only layout. */
  readonly isPadded: boolean
  readonly fail: Fail
  readonly table: Table
  readonly options: ReadOptions
  readonly open: OpenItems
}

/** Replaces the text in each cell by its value. */
export function convertCells(table: Sheet): void {
  const { columns, isPadded, fail } = table
  const mark = decimalMarkIn(table)
  const toTime = timeReader(mark, fail)
  const plainTime = (cell: string) => {
    if (/^[1-9]\d{17,18}$/.test(cell)) return BigInt(cell)
    return mark === '.' && /^(?:0|[1-9]\d*)\.\d+$/.test(cell) ? numberIn(cell) : undefined
  }
  const areStrings = appendsStrings(table)
  if (!areStrings) refuseTwoSpellings(table)
  const verbatim = distinctSpellings(table)
  const valueIn = (cell: string, role: Role | undefined, row: number): Cell | bigint => {
    const text = cell.trim()
    if (isRounded(text)) fail(`${text} was rounded by a spreadsheet; save this column as text or with all digits`, row)
    if (/^#(?:N\/A|[A-Z/0]+[!?]|#+)$/.test(text)) fail(`${text} is an error of a spreadsheet; restore the cell`, row)
    // The keys 1.10 and 1.1 differ.
    if (role === 'key') return text === '' ? null : isPadded ? text : cell
    if (role === 'f' && /^[rw]$/i.test(text)) return /r/i.test(text) ? 'read' : 'write'
    const isValue = valueRoles.includes(role)
    // Blanks can be part of a stored string.
    const string = isValue && !isPadded ? cell : text
    if (isValue && verbatim.has(string)) return string
    if (isNoValue(text)) return null
    if (isValue && areStrings && !/^(?:true|false)$/i.test(text)) return string
    if (/^(?:true|false)$/i.test(text)) return text.toLowerCase() === 'true'
    if (flagRoles.includes(role) && /^(?:[01tfyn]|yes|no)$/i.test(text)) return /^[1ty]/i.test(text)
    const plain = isTimeRole(role) ? toTime(text, row) : text
    if (number.test(plain) && (isTimeRole(role) || !mayBeGrouped(plain, table))) return numberIn(plain)
    if (/^(?:[[{]|#\{)/.test(text)) return structureIn(text, row, fail) ?? text
    return string
  }
  for (const { column, role } of columns) {
    const keepsNumbers = role !== 'key' && !flagRoles.includes(role) && !(areStrings && valueRoles.includes(role))
    let row = 0
    // Unlike times, most other cells repeat.
    const converted = isTimeRole(role)
      ? (cell: string) => plainTime(cell) ?? valueIn(cell, role, row)
      : remembered((cell: string) => valueIn(cell, role, row))
    column.convert((cell, place) => {
      row = place
      return converted(cell)
    }, keepsNumbers)
  }
}

/** The strings that match a pattern in the columns with these roles, without blanks around them. */
function textsIn({ columns }: Sheet, roles: readonly (Role | undefined)[], pattern: RegExp): readonly string[] {
  const texts: string[] = []
  for (const { column } of columns.filter(({ role, column }) => roles.includes(role) && !column.areWhole)) {
    const cells = roles.includes('f') ? column.values : column.cells
    cells.forEach((cell) => {
      if (typeof cell === 'string' && pattern.test(cell.trim())) texts.push(cell.trim())
    })
  }
  return texts
}

/** How programs and databases write that there is no value. */
const noValue = /^(?:|nil|null|NULL|None|NA|N\/A|n\/a|NaN|nan|\\N|-|<(?:nil|null|NA)>|\((?:nil|null)\))$/
const valueRoles: readonly (Role | undefined)[] = ['value', 'answer', 'from', 'to']
const flagRoles: readonly (Role | undefined)[] = ['done', 'failed', 'unknown', 'exists']
const number = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]\d+)?$/

export function isNoValue(text: string): boolean {
  return noValue.test(text)
}

/** If a table has appends and no lists, its values are strings: 3 and 4 make 34. */
function appendsStrings(table: Sheet): boolean {
  return textsIn(table, ['f'], /^:?append$/i).length > 0 && textsIn(table, valueRoles, /^\[/).length === 0
}

/** How the value of a cell is printed. It differs from cells such as 1.10, 1e+3, TRUE and NULL. */
function usualSpelling(cell: string): string {
  const text = cell.trim()
  if (isNoValue(text)) return ''
  return number.test(text) ? String(numberIn(text)) : /^(?:true|false)$/i.test(text) ? text.toLowerCase() : cell
}

/**
 * The cells that stay strings, because another text would become the same value. Two spellings that are both written are
 * two values. If one is only read, the store or the program that saved the table may have changed it.
 */
function distinctSpellings({ columns, isPadded, options, open }: Sheet): ReadonlySet<string> {
  const values = columns.filter(({ role }) => valueRoles.includes(role))
  const textOf = (cell: unknown) => (isPadded ? String(cell).trim() : String(cell))
  const usualOf = remembered(usualSpelling)
  const isOdd = (cell: unknown) =>
    typeof cell === 'string' && /^[-\s\d<(\\ntf]/i.test(cell) && usualOf(textOf(cell)) !== textOf(cell)
  const odd = new Set(values.flatMap(({ column }) => (column.areWhole ? [] : column.cells.filter(isOdd).map(textOf))))
  const stated = statedAs('cell', 'spellings', options)
  if (odd.size === 0 || stated === 'same') return new Set()
  const f = columns.find(({ role }) => role === 'f') ?? columns.find(({ role }) => role === 'type')
  const functionOf = remembered((cell: unknown) => {
    const name = statedAs('f', String(cell).trim(), options) ?? String(cell).trim()
    return functionIn(name)?.[0] ?? name
  })
  const groups = new Map(
    Array.from(odd, (text) => [usualOf(text), { written: new Set<string>(), read: new Map<string, number>() }]),
  )
  const response = values.find(({ role }) => role === 'answer') ?? values.find(({ role }) => role === 'value')
  for (const each of values) {
    each.column.cells.forEach((cell, row) => {
      const [text, name] = [textOf(cell), functionOf(f?.column.cells[row])]
      const group = groups.get(usualOf(text))
      const isStored =
        name === 'cas'
          ? each.role !== 'from' && usualOf(text) !== ''
          : each.role === 'value' && /^(?:w|1|write|enqueue|push)$/i.test(name)
      if (isStored && each.role !== 'answer' && text !== '') group?.written.add(text)
      else if (each === response && /^(?:r|0|read|dequeue|pop)$/i.test(name)) group?.read.set(text, row)
    })
  }
  const meanings = { same: 'two spellings such as 1.10 and 1.1 are one value', different: 'they are two' }
  const distinct = [...groups].flatMap(([usual, { written, read }]) => {
    // pandas writes 1 as 1.0 in a column with empty cells.
    const isWritten = (text: string) => [text, `${text}.0`, text.replace(/\.0$/, '')].some((each) => written.has(each))
    const [, row] = [...read].find(([text]) => written.size > 0 && !isWritten(text)) ?? []
    const meaning =
      written.size > 1 ? 'different' : row === undefined ? stated : open.ask('cell', 'spellings', row, meanings)
    return meaning === 'different' ? [...written, ...(usual === '' ? [] : read.keys())] : []
  })
  return new Set(distinct.filter((text) => odd.has(text)))
}

/** A spreadsheet formats each cell by itself, so a written 1,000 and a read 1000 may be one number, or two strings. */
function refuseTwoSpellings(table: Sheet): void {
  const { columns, separator, fail } = table
  const grouped = separator === ';' ? /^-?[1-9]\d{0,2}(?:[.,]\d{3})+$/ : /^-?[1-9]\d{0,2}(?:,\d{3})+$/
  const spelled = new Map(textsIn(table, valueRoles, grouped).map((text) => [text.replace(/[.,]/g, ''), text]))
  for (const { column } of columns.filter(({ role }) => spelled.size > 0 && valueRoles.includes(role))) {
    const row = column.find((cell) => spelled.has(String(cell).trim()))
    if (row === undefined) continue
    const plain = String(column.cell(row)).trim()
    fail(`${plain} and ${spelled.get(plain)} may be the same value; save numbers without separated thousands`, row)
  }
}

function isTimeRole(role: Role | undefined): boolean {
  return role !== undefined && timeRoles.includes(role)
}

/** Spreadsheets save a long number as they show it, such as 1.71E+12. Different numbers may then be equal. */
function isRounded(text: string): boolean {
  const [, fraction = '', exponent] = /^-?\d(?:[.,](\d+))?E\+(\d+)$/.exec(text) ?? []
  return exponent !== undefined && Number(exponent) > fraction.length
}

/** Whether the mark in a number such as 1,234 may separate thousands. A point does so only where commas are decimal. */
function mayBeGrouped(text: string, { separator }: Sheet): boolean {
  return /^-?[1-9]\d{0,2},\d{3}$/.test(text) || (separator === ';' && /^-?[1-9]\d{0,2}\.\d{3}$/.test(text))
}

/** `undefined` unless some times show their decimal mark, and all of them agree. */
function decimalMarkIn(table: Sheet): string | undefined {
  const marks = new Set<string>()
  for (const text of textsIn(table, timeRoles, /^-?\d+(?:[.,]\d+)+$/)) {
    // The last mark of a number is decimal, unless the same mark comes before it.
    if (!mayBeGrouped(text, table)) marks.add(/(?:^-?|,)\d+\.\d+$|,\d+,\d+$/.test(text) ? '.' : ',')
  }
  return marks.size === 1 ? [...marks][0] : undefined
}

/**
 * Returns a function that rewrites a time such as `1,5` or `1,234,567.5` as a plain number. It fails for `1,234`, unless
 * another time in the table shows what that mark means.
 */
function timeReader(mark: string | undefined, fail: Fail): (text: string, row: number) => string {
  const localNumber =
    mark === ',' ? /^-?(?:\d+|\d{1,3}(?:\.\d{3})+)(?:,\d+)?$/ : /^-?(?:\d+|\d{1,3}(?:,\d{3})+)(?:\.\d+)?$/
  return (text, row) => {
    if (!/^-?\d+(?:[.,]\d+)+$/.test(text)) return text
    if (mark === undefined || !localNumber.test(text)) {
      fail(
        `it is unclear whether the time ${text} has decimals or separated thousands; save times as whole numbers without separators`,
        row,
      )
    }
    return mark === ',' ? text.replaceAll('.', '').replace(',', '.') : text.replaceAll(',', '')
  }
}

/** A number with too many digits for a double stays a string, which is still exact as a time or as an id. */
function numberIn(text: string): Json {
  return text.length <= 15 ? Number(text) : (exactNumber(text) ?? text)
}

/** A list or a map in JSON or EDN, such as the parts of a transaction. `undefined` if the cell is neither. */
function structureIn(text: string, row: number, fail: Fail): Json | Unreadable | undefined {
  for (const notation of ['json', 'edn'] as const) {
    try {
      const reader = new ValueReader(text.includes('"') ? text : fromPrinted(text, notation), notation)
      const value = reader.valueOrUnreadable()
      if (!reader.isAtEnd) return undefined
      if (!(value instanceof Unreadable)) return value
      if (notation === 'json' && value.withDigits === undefined) continue
      return new Unreadable(text, () => fail(`${text} cannot be read exactly`, row), value.withDigits)
    } catch (error) {
      if (!(error instanceof FormatError)) throw error
    }
  }
  return undefined
}

/** Python prints lists with single quotes and `None`, Go with `<nil>`. */
function fromPrinted(text: string, notation: 'json' | 'edn'): string {
  const nil = notation === 'json' ? 'null' : 'nil'
  return text.replace(/'([^']*)'|\bNone\b|<nil>/g, (_, string?: string) => (string === undefined ? nil : `"${string}"`))
}
