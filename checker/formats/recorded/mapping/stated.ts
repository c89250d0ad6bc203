/** Applies the entries that reshape a table: those for nested fields, for invocations, and for records to skip. */

import { isFields, type Json } from '../../../base/data/json.ts'
import type { ReadOptions } from '../../../base/history/history.ts'
import { plural } from '../../../base/text/plural.ts'
import { plainName, remembered } from '../../events/functions.ts'
import { kindOf, knownName } from '../names/conditions.ts'
import { type Entries, matches, meanings, optionFor, spellingOf, statedAs } from '../names/entries.ts'
import { isBookkeeping, isIgnored, isSkipped, likelyRole, namedRoles } from '../names/roles.ts'
import { isRequestName } from '../table/records.ts'
import { type Column, comparable, type Table } from '../table/table.ts'
import { nameIn } from './functions.ts'

/** Returns the entries that were applied. */
export function applyStated(table: Table, options: ReadOptions): Entries {
  if (options.fields === undefined && options.ignoredFields === undefined) return {}
  const nested = [...table.columns.values()].filter((column) => column.some((cell) => typeof cell === 'object'))
  const entries = { ...applyPaths(table, options), ...liftRoles(table, nested, options) }
  for (const column of nested) spread(column, table, options)
  return { ...entries, ...applyWords(table, options) }
}

/** The names such as `options.ttl` in `--ignore-field` and `--fields`. */
export function statedPaths({ fields = {}, ignoredFields = [] }: ReadOptions): readonly string[] {
  const ofKinds = Object.keys(fields).filter((subject) => meanings.field.includes(fields[subject] ?? ''))
  const stated = ofKinds.flatMap((subject) => /^field:(.*)/.exec(subject)?.[1] ?? [])
  return [...ignoredFields, ...stated].filter((name) => name.includes('.'))
}

/**
 * Removes each nested field whose path is ignored, and gives the other stated ones a known name of their kind. A path may
 * begin at any depth. Returns the entries that were applied.
 */
function applyPaths(table: Table, options: ReadOptions): Entries {
  const paths = statedPaths(options)
  if (paths.length === 0) return {}
  const plainPath = (path: string) => `.${path.split('.').map(plainName).join('.')}`
  const statedFor = remembered((path: string) => paths.find((each) => plainPath(path).endsWith(plainPath(each))))
  const entries: Record<string, string> = {}
  let count = 0
  const applied = (value: Json, parent: string): Json => {
    if (!isFields(value)) return value
    const fields: [string, Json][] = []
    for (const [name, each] of Object.entries(value)) {
      const path = statedFor(`${parent}.${name}`)
      if (path !== undefined) {
        count++
        entries[`field:${path}`] = statedAs('field', path, options) ?? 'unused'
        if (entries[`field:${path}`] === 'unused' || isIgnored(plainName(path), options)) continue
      }
      const known = path && knownName(name, { fields: { [`field:${name}`]: entries[`field:${path}`] ?? '' } })
      fields.push([known ?? name, applied(each, `${parent}.${name}`)])
    }
    return Object.fromEntries(fields)
  }
  for (const column of table.columns.values()) {
    for (const row of table.rows()) {
      const before = count
      const cell = applied(comparable(column.cell(row)), column.name)
      if (count > before) column.replace(row, cell)
    }
  }
  return entries
}

/** Gives its own column to each nested field that has a stated role. A number in its path is a place in a list. */
function liftRoles(table: Table, nested: readonly Column[], options: ReadOptions): Entries {
  const entries: Record<string, string> = {}
  for (const [role, given, , mayShare] of namedRoles(options)) {
    const name = plainName(given)
    const path = given.split('.').map(plainName)
    // The fields of a request already count as fields of its record.
    const inRequest = path.length > 1 && isRequestName(path[0] ?? '') ? path.slice(1) : undefined
    const own = table.columns.get(inRequest?.join('') ?? '')
    if (own !== undefined && !table.columns.has(name)) {
      table.column(name, given).cells = own.cells
      table.columns.delete(own.name)
    }
    for (const column of table.columns.has(name) ? [] : nested) {
      const [first, ...others] = inRequest ?? path
      for (const row of table.rows()) {
        const taken = takeOut(comparable(column.cell(row)), first === column.name ? others : path)
        if (taken === undefined) continue
        table.column(name, given).replace(row, taken.value)
        column.replace(row, taken.rest)
      }
    }
    if (mayShare && table.columns.has(name)) entries[`field:${given}`] = options.fields?.[`field:${given}`] ?? role
  }
  return entries
}

/** Returns the value at a path, and what remains without it; `undefined` if there is no such value. */
function takeOut(whole: Json, [name, ...path]: readonly string[]): { value: Json; rest: Json | undefined } | undefined {
  const fields = Object.entries(typeof whole === 'object' && whole !== null ? whole : {})
  const [found, inner = null] = fields.find(([each]) => plainName(each) === name) ?? []
  const taken =
    found === undefined ? undefined : path.length === 0 ? { value: inner, rest: undefined } : takeOut(inner, path)
  if (taken === undefined) return undefined
  const left = fields.flatMap(([each, value]) =>
    each !== found ? [[each, value]] : taken.rest === undefined ? [] : [[each, taken.rest]],
  )
  return { value: taken.value, rest: left.length === 0 ? undefined : Object.fromEntries(left) }
}

/** Once the user has named a path into an object without a role, its other fields count as fields of the record. */
function spread(column: Column, table: Table, options: ReadOptions): void {
  const { name } = column
  const paths = [...statedPaths(options), ...namedRoles(options).map(([, given]) => given)]
  if (!paths.some((path) => path.includes('.') && plainName(path.split('.')[0] ?? '') === name)) return
  if (likelyRole(name, options) !== undefined || kindOf(knownName(name, options)) !== undefined) return
  if (isBookkeeping(name)) return void table.columns.delete(name)
  const taken = new Set(table.columns.keys())
  for (const row of table.rows()) {
    const cell = comparable(column.cell(row))
    if (!isFields(cell)) continue
    const fields = Object.entries(cell).filter(([each]) => !isSkipped(plainName(each), options))
    const isFree = ([each]: readonly [string, Json]) => !taken.has(plainName(each)) && !/^\d+$/.test(each)
    for (const [each, value] of fields.filter(isFree)) table.column(plainName(each), nameIn(each)).replace(row, value)
    column.replace(row, fields.every(isFree) ? undefined : Object.fromEntries(fields.filter((each) => !isFree(each))))
  }
}

/** Applies `status:WORD=invoke`, `status:WORD=skip` and `field:NAME=skip`. */
function applyWords(table: Table, options: ReadOptions): Entries {
  const entries: Record<string, string> = {}
  if (!Object.values(options.fields ?? {}).some((meaning) => meaning === 'invoke' || meaning === 'skip')) return entries
  const meaningOf = remembered((word: string) => statedAs('status', nameIn(word), options))
  const skipped = new Set<number>()
  for (const column of table.columns.values()) {
    const isMark = statedAs('field', column.name, options) === 'skip'
    const holdsData = /^(?:key|value|answer|from|to)$/.test(likelyRole(column.name, options) ?? '')
    const isType = likelyRole(column.name, options) === 'type'
    for (const row of table.rows((each) => column.has(each))) {
      const cell = column.cell(row)
      const meaning = isMark
        ? 'skip'
        : (typeof cell === 'string' && !holdsData) || isType
          ? meaningOf(String(cell))
          : undefined
      if (meaning === 'invoke') column.replace(row, meaning)
      else if (meaning === 'skip') skipped.add(row)
      else continue
      entries[isMark ? `field:${column.written}` : `status:${nameIn(cell ?? null)}`] = meaning
    }
  }
  if (skipped.size > 0)
    table.notes.push(
      `${plural(
        table.remove((row) => skipped.has(row)),
        'record',
      )} skipped`,
    )
  return entries
}

/** An entry without a match may be a typing mistake. It is no error, because one mapping may serve several files. */
export function aboutUnmatched(table: Table, applied: Entries, { fields = {} }: ReadOptions): readonly string[] {
  const names = Array.from(table.columns.values(), ({ written }) => `field:${written}`)
  const known = new Set([...Object.keys(applied), ...names].map(spellingOf))
  const has = (value: Json, subject: string): boolean =>
    isFields(value)
      ? Object.entries(value).some(([name, each]) => spellingOf(`field:${name}`) === subject || has(each, subject))
      : subject.startsWith('status:') && typeof value !== 'object' && spellingOf(`status:${value}`) === subject
  const isInCells = (subject: string) =>
    /^(?:field|status):/.test(subject) &&
    [...table.columns.values()].some(
      (column) => !holdsNoStatus(column.name, applied) && column.some((cell) => has(comparable(cell), subject)),
    )
  const isApplied = (subject: string) =>
    known.has(spellingOf(subject)) || [...known].some((each) => matches(subject, each))
  const unmatched = Object.entries(fields).filter(
    ([subject]) =>
      /^(?:f|field|status|result):/.test(subject) && !isApplied(subject) && !isInCells(spellingOf(subject)),
  )
  return unmatched.length === 0 ? [] : [`nothing in this file matches ${optionFor(Object.fromEntries(unmatched))}`]
}

/** A time, a client or a key may be 409, too. */
function holdsNoStatus(name: string, entries: Entries): boolean {
  return Object.entries(entries).some(
    ([role, field]) => /^(?:client|key|index|[a-z]+_[a-z]+)$/.test(role) && plainName(field) === name,
  )
}
