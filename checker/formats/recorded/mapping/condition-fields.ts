/**
 * Finds the fields that hold conditions, tags and statuses. What such a field means depends on the whole history, so it
 * gets no role, and its values are passed to `conditions/`.
 */

import { type Fields, isFields, type Json } from '../../../base/data/json.ts'
import type { ReadOptions } from '../../../base/history/history.ts'
import { plainName, withPlainNames } from '../../events/functions.ts'
import { functionIn, isCondition, isCount, kindOf, knownName } from '../names/conditions.ts'
import { type Entries, statedAs } from '../names/entries.ts'
import type { Role } from '../names/roles.ts'
import { isNothing } from '../names/shapes.ts'
import { codeIn, outcomeIn, statusIn } from '../names/statuses.ts'
import { type Cell, type Column, comparable, type Table } from '../table/table.ts'
import type { FoundFields } from './fields.ts'
import type { MappedFunction } from './functions.ts'

export interface ConditionFields {
  /** The name under which each taken column is passed on, by its plain name. `kindOf` knows the former. */
  readonly names: ReadonlyMap<string, string>
  /** The taken fields of a row that have a value, under those names. */
  fieldsAt(row: number): Fields | undefined
  /** The names of all fields as written. */
  readonly written: ReadonlyMap<string, string>
  readonly status: Column | undefined
  /** The field with the tag of a response, if the user has named it. */
  readonly namedTag: string | undefined
}

interface Candidates {
  readonly table: Table
  /** The plain name of the field for each role. */
  readonly roles: ReadonlyMap<string, string>
  readonly named: Entries
  /** The fields that may be taken. */
  readonly free: readonly string[]
  /** The different values of a field, apart from null. */
  valuesOf(name: string | undefined): readonly Json[]
  functionOf(row: number): ReturnType<typeof functionIn>
}

/** The roles whose fields may be taken. */
const looseRoles: readonly Role[] = ['outcome', 'version', 'revision']

/** Only statuses are taken from the histories of other objects, and nothing from those of the labs of MIT 6.5840. */
export function takeConditionFields(
  table: Table,
  found: FoundFields & { readonly functions: ReadonlyMap<Cell | undefined, MappedFunction> },
  options: ReadOptions,
): { readonly found: FoundFields; readonly taken?: ConditionFields } {
  const { fields: named = {} } = options
  const { columns, unknown } = found
  const roles = new Map(Object.entries(columns).map(([role, { name }]) => [role, name]))
  const valuesOf = (name = '') => (table.columns.get(name)?.values ?? []).map(comparable).filter((each) => each !== '')
  if (roles.has('replaces') && valuesOf(roles.get('answer')).some(isOfLab)) return { found }
  const functionOf = (row: number) => functionIn(found.functions.get(columns.f?.cell(row))?.f ?? 'write')
  const free = [...unknown.map(({ name }) => name), ...looseRoles.flatMap((role) => roles.get(role) ?? [])]
  const stated = free.filter((name) => (statedAs('field', name, options) ?? 'unused') !== 'unused')
  const candidates = { table, roles, named, free, valuesOf, functionOf }
  const mayHaveAny = free.length > 0 || roles.has('replaces')
  const functions = Array.from(found.functions.values(), ({ f }) => functionIn(f))
  const isStore = mayHaveAny && !functions.includes(undefined)
  const hasVariants = functions.some((each) => each !== undefined && each[1] !== 'plain' && each[1] !== 'head')
  const hasStated = stated.some((name) => isCondition(kindOf(knownName(name, options))))
  const names = isStore ? conditionsAndTags(candidates, hasVariants || hasStated) : new Map<string, string>()
  for (const name of isStore ? stated : []) names.set(name, knownName(name, options))
  const hasConditions = (isStore && hasVariants) || [...names.values()].some((name) => isCondition(kindOf(name)))
  const status =
    stated.find((name) => kindOf(knownName(name, options)) === 'status') ??
    statusField(candidates, { isStore, hasConditions, hasCas: functions.some((each) => each?.[0] === 'cas') })
  if (status !== undefined) names.set(status, 'status')
  const kept = Object.fromEntries(Object.entries(columns).filter(([, { name }]) => !names.has(name)))
  const tags = stated.filter((name) => kindOf(names.get(name) ?? '') === 'tag')
  const tag = named.version ?? (tags.length === 1 ? tags[0] : undefined)
  return {
    found: { ...found, columns: kept, unknown: unknown.filter(({ name }) => !names.has(name)) },
    taken: {
      names,
      fieldsAt: fieldReader(candidates, names),
      written: new Map(
        [...table.columns.values()].flatMap(({ name, written }) => [
          [name, written],
          [names.get(name) ?? name, written],
        ]),
      ),
      status: table.columns.get(status ?? ''),
      namedTag: tag && names.get(plainName(tag)),
    },
  }
}

/** The labs have their own model (`versioned-kv.ts`). */
function isOfLab(answer: Json): boolean {
  return isFields(answer) && /^(?:OK|Err(?:Version|NoKey|Maybe))$/.test(String(withPlainNames(answer).err))
}

function conditionsAndTags(candidates: Candidates, hasVariants: boolean): Map<string, string> {
  const { roles, named, free, valuesOf } = candidates
  const replaces = roles.get('replaces') ?? expectedTag(candidates)
  const isHeaders = (name: string) => kindOf(name) === 'headers' && valuesOf(name).every(isFields)
  const isOpaque = (name: string) => valuesOf(name).some((each) => typeof each === 'string')
  const hasConditions =
    hasVariants ||
    replaces !== undefined ||
    free.some((name) => isCondition(kindOf(name)) || isHeaders(name) || kindOf(name) === 'newTag')
  const names = new Map<string, string>()
  for (const name of free) {
    const kind = kindOf(name)
    if (kind === 'status' || (kind === 'headers' && !isHeaders(name))) continue
    if (kind === 'tag' && isCount(name) && !hasConditions && !isOpaque(name)) continue
    if (kind !== undefined) names.set(name, name)
  }
  const version = named.version === undefined ? undefined : roles.get('version')
  if (version !== undefined && kindOf(version) !== 'tag' && (hasConditions || isOpaque(version))) {
    names.set(version, isOpaque(version) ? 'tag' : 'version')
  }
  if (replaces !== undefined) names.set(replaces, kindOf(replaces) === 'ifMatch' ? replaces : 'ifmatch')
  return names
}

/** A field such as `expected` usually holds a value. It holds a tag if it never has a written value, but a shown tag. */
function expectedTag({ roles, named, free, valuesOf }: Candidates): string | undefined {
  const name = roles.get('from')
  const tags = free.filter((each) => kindOf(each) === 'tag' || kindOf(each) === 'newTag')
  if (name === undefined || named.from !== undefined || tags.length === 0) return undefined
  const values = new Set([...valuesOf(roles.get('value')), ...valuesOf(roles.get('to'))])
  const shown = new Set(tags.flatMap(valuesOf))
  const expected = valuesOf(name).filter((each) => each !== 0)
  return expected.some((each) => shown.has(each)) && !expected.some((each) => values.has(each)) ? name : undefined
}

/** The field with HTTP statuses, or with words that only `statuses.ts` knows. */
function statusField(
  { table, roles, named, free, valuesOf, functionOf }: Candidates,
  { isStore, hasConditions, hasCas }: Readonly<Record<'isStore' | 'hasConditions' | 'hasCas', boolean>>,
): string | undefined {
  const isCode = (value: Json) => (codeIn(value) ?? 0) > 0
  const isKnown = (value: Json) =>
    (statusIn(value) ?? statedAs('status', String(value), { fields: named })) !== undefined
  const isAboutKey = (value: Json) => (statusIn(value) === 'conflict' ? hasCas : outcomeIn(value) === undefined)
  const status = free.find((name) => {
    if (kindOf(name) !== 'status' && (named.outcome === undefined || roles.get('outcome') !== name)) return false
    const values = valuesOf(name)
    if (values.some(isCode)) return values.every((each) => typeof each === 'string' || isKnown(each))
    return values.every(isKnown) && (hasConditions || (isStore && values.some(isAboutKey)))
  })
  const answer = roles.get('answer') ?? ''
  if (status !== undefined || !/^(?:result|response)$/.test(answer) || !roles.has('value')) return status
  // A read may return the value 200, so only the response to a write shows that the field holds statuses.
  const cellOf = (row: number, name = '') => comparable(table.cell(row, name))
  const isOfWrite = (row: number) =>
    functionOf(row)?.[0] === 'write' &&
    isCode(cellOf(row, answer)) &&
    cellOf(row, answer) !== cellOf(row, roles.get('value'))
  return table.every((row) => isKnown(cellOf(row, answer) ?? 0)) && table.find(isOfWrite) !== undefined
    ? answer
    : undefined
}

function fieldReader({ table, functionOf }: Candidates, names: ConditionFields['names']): ConditionFields['fieldsAt'] {
  const taken = Array.from(names, ([name, passed]) => ({ column: table.column(name), passed }))
  if (taken.length === 0) return () => undefined
  return (row) => {
    let fields: Record<string, Json> | undefined
    for (const { column, passed } of taken) {
      const value = comparable(column.cell(row))
      if (isNothing(value)) continue
      // One column may hold the tag that a change expects, and the tag that a read returns.
      const isOfRead = passed === 'ifmatch' && kindOf(column.name) === 'tag' && functionOf(row)?.[0] === 'read'
      fields ??= {}
      if ((fields[passed] ?? value) !== value)
        table.fail(`${JSON.stringify(column.written)} contradicts another field with the same meaning`, row)
      fields[isOfRead ? column.name : passed] = value
    }
    return fields
  }
}
