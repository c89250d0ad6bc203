/** Converts the cells of a table to values. A table has no types, and spreadsheets write numbers as their locale does. */
import type { Json } from '../../base/data/json.ts'
import { FormatError } from '../text/text.ts'
import { Unreadable, ValueReader } from '../text/value-reader.ts'
import type { RawRecord, Records } from './records.ts'
import { type Role, timeRoles } from './roles.ts'

export interface Row {
  /** Offset in the text. */
  readonly at: number
  readonly cells: readonly string[]
}

export interface Table {
  readonly rows: readonly Row[]
  /** The columns to read, with their plain names and the roles that these suggest. */
  readonly columns: readonly { readonly name: string; readonly column: number; readonly role: Role | undefined }[]
  readonly separator: string
  /** Whether blanks around a cell are only layout. */
  readonly isPadded: boolean
  readonly fail: Records['fail']
}

/** Returns a function that reads the fields of a row. */
export function cellValues(table: Table): (row: Row) => RawRecord['fields'] {
  const { columns, isPadded, fail } = table
  const toTime = timeReader(table)
  const areStrings = appendsStrings(table)
  if (!areStrings) refuseTwoSpellings(table)
  const valueIn = (cell: string, role: Role | undefined, at: number): Json | Unreadable => {
    if (count.test(cell) && (isTimeRole(role) || role === 'client' || (valueRoles.includes(role) && !areStrings)))
      return Number(cell)
    const text = cell.trim()
    if (isRounded(text)) fail(`${text} was rounded by a spreadsheet; save this column as text or with all digits`, at)
    if (/^#(?:N\/A|[A-Z/0]+[!?]|#+)$/.test(text)) fail(`${text} is an error of a spreadsheet; restore the cell`, at)
    // The keys 1.10 and 1.1 differ.
    if (role === 'key') return text === '' ? null : text
    if (role === 'f' && /^[rw]$/i.test(text)) return /r/i.test(text) ? 'read' : 'write'
    const isValue = valueRoles.includes(role)
    // Blanks can be part of a stored string.
    const string = isValue && !isPadded ? cell : text
    if (isNoValue(text)) return null
    if (isValue && areStrings && !/^(?:true|false)$/i.test(text)) return string
    if (/^(?:true|false)$/i.test(text)) return text.toLowerCase() === 'true'
    if (flagRoles.includes(role) && /^(?:[01tfyn]|yes|no)$/i.test(text)) return /^[1ty]/i.test(text)
    const plain = isTimeRole(role) ? toTime(text, at) : text
    if (number.test(plain) && (isTimeRole(role) || !mayBeGrouped(plain, table))) return numberIn(plain)
    if (/^(?:[[{]|#\{)/.test(text)) return structureIn(text, at, fail) ?? text
    return string
  }
  return ({ at, cells }) => {
    const fields: Record<string, Json | Unreadable> = {}
    for (const { name, column, role } of columns) fields[name] = valueIn(cells[column] ?? '', role, at)
    return fields
  }
}

/** How programs and databases write that there is no value. */
const noValue = /^(?:|nil|null|NULL|None|NA|N\/A|n\/a|NaN|nan|\\N|-|<(?:nil|null|NA)>|\((?:nil|null)\))$/
const valueRoles: readonly (Role | undefined)[] = ['value', 'answer', 'from', 'to']
const flagRoles: readonly (Role | undefined)[] = ['done', 'failed', 'unknown', 'exists']
/** Most cells are such numbers, which need no further test. */
const count = /^(?:0|[1-9]\d{0,14})$/
const number = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]\d+)?$/

export function isNoValue(text: string): boolean {
  return noValue.test(text)
}

/** If a table has appends and no lists, its values are strings: 3 and 4 make 34. */
function appendsStrings({ rows, columns }: Table): boolean {
  const has = (roles: readonly (Role | undefined)[], pattern: RegExp) =>
    columns.some(
      ({ role, column }) => roles.includes(role) && rows.some(({ cells }) => pattern.test(cells[column] ?? '')),
    )
  return has(['f'], /^\s*:?append\s*$/i) && !has(valueRoles, /^\s*\[/)
}

/** A spreadsheet formats each cell by itself, so a written 1,000 and a read 1000 may be one number, or two strings. */
function refuseTwoSpellings({ rows, columns, separator, fail }: Table): void {
  const grouped = separator === ';' ? /^-?[1-9]\d{0,2}(?:[.,]\d{3})+$/ : /^-?[1-9]\d{0,2}(?:,\d{3})+$/
  const places = columns.filter(({ role }) => valueRoles.includes(role)).map(({ column }) => column)
  const valuesIn = ({ cells }: Row) => places.map((column) => cells[column]?.trim() ?? '')
  const spelled = new Map<string, string>()
  for (const row of rows) {
    for (const text of valuesIn(row)) if (grouped.test(text)) spelled.set(text.replace(/[.,]/g, ''), text)
  }
  for (const row of spelled.size === 0 ? [] : rows) {
    const plain = valuesIn(row).find((text) => spelled.has(text))
    if (plain === undefined) continue
    fail(`${plain} and ${spelled.get(plain)} may be the same value; save numbers without separated thousands`, row.at)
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
function mayBeGrouped(text: string, { separator }: Table): boolean {
  return /^-?[1-9]\d{0,2},\d{3}$/.test(text) || (separator === ';' && /^-?[1-9]\d{0,2}\.\d{3}$/.test(text))
}

/**
 * Returns a function that rewrites a time such as `1,5` or `1,234,567.5` as a plain number. It fails for `1,234`, unless
 * another time in the table shows what that mark means.
 */
function timeReader(table: Table): (text: string, at: number) => string {
  const { rows, columns, fail } = table
  const times = columns
    .filter(({ role }) => isTimeRole(role))
    .flatMap(({ column }) =>
      rows.filter(({ cells }) => /[.,]/.test(cells[column] ?? '')).map(({ cells }) => cells[column]?.trim() ?? ''),
    )
    .filter((text) => /^-?\d+(?:[.,]\d+)+$/.test(text) && !mayBeGrouped(text, table))
  // The last mark of a number is decimal, unless the same mark comes before it.
  const decimalMarks = new Set(
    times.map((text) => {
      const marks = text.replace(/[^.,]/g, '')
      return /,,$/.test(marks) ? '.' : /\.\.$/.test(marks) ? ',' : marks.at(-1)
    }),
  )
  const [mark] = decimalMarks
  const localNumber =
    mark === ',' ? /^-?(?:\d+|\d{1,3}(?:\.\d{3})+)(?:,\d+)?$/ : /^-?(?:\d+|\d{1,3}(?:,\d{3})+)(?:\.\d+)?$/
  return (text, at) => {
    if (!/^-?\d+(?:[.,]\d+)+$/.test(text)) return text
    if (decimalMarks.size !== 1 || !localNumber.test(text)) {
      fail(
        `it is unclear whether the time ${text} has decimals or separated thousands; save times as whole numbers without separators`,
        at,
      )
    }
    return mark === ',' ? text.replaceAll('.', '').replace(',', '.') : text.replaceAll(',', '')
  }
}

/** A number with too many digits for a double stays a string, which is still exact as a time or as an id. */
function numberIn(text: string): Json {
  const value = text.length <= 15 ? Number(text) : new ValueReader(text, 'json').valueOrUnreadable()
  return value instanceof Unreadable ? text : value
}

/** A list or a map in JSON or EDN, such as the parts of a transaction. `undefined` if the cell is neither. */
function structureIn(text: string, at: number, fail: Records['fail']): Json | Unreadable | undefined {
  for (const notation of ['json', 'edn'] as const) {
    try {
      const reader = new ValueReader(text.includes('"') ? text : fromPrinted(text, notation), notation)
      const value = reader.valueOrUnreadable()
      if (!reader.isAtEnd) return undefined
      if (!(value instanceof Unreadable)) return value
      if (notation === 'json' && value.withDigits === undefined) continue
      return new Unreadable(text, () => fail(`${text} cannot be read exactly`, at), value.withDigits)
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
