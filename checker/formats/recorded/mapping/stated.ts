/** Finds what the user's entries refer to: the nested fields that they name by a path, or nothing in this file. */

import { isFields, type Json } from '../../../base/data/json.ts'
import type { ReadOptions } from '../../../base/history/history.ts'
import { plainName, remembered } from '../../events/functions.ts'
import { knownName } from '../names/conditions.ts'
import { type Entries, matches, optionFor, spellingOf, statedAs } from '../names/entries.ts'
import { isIgnored } from '../names/roles.ts'
import { comparable, type Table } from '../table/table.ts'

/** The names such as `options.ttl` in `--ignore-field` and `--fields`. */
export function statedPaths({ fields = {}, ignoredFields = [] }: ReadOptions): readonly string[] {
  const stated = Object.keys(fields).flatMap((subject) => /^field:(.*)/.exec(subject)?.[1] ?? [])
  return [...ignoredFields, ...stated].filter((name) => name.includes('.'))
}

/**
 * Removes each nested field whose path is ignored, and gives the other stated ones a known name of their kind. A path may
 * begin at any depth. Returns the entries that were applied.
 */
export function applyPaths(table: Table, options: ReadOptions): Entries {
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
      fields.push([path === undefined ? name : knownName(path, options), applied(each, `${parent}.${name}`)])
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
