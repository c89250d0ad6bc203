/**
 * Finds the fields that hold conditions, tags and statuses. What such a field means depends on the whole history, so it
 * gets no role, and its values are passed to `conditions.ts`.
 */
import { type Fields, isFields, type Json } from '../../base/data/json.ts'
import type { ReadOptions } from '../../base/history/history.ts'
import { plainName, remembered, withPlainNames } from '../events/functions.ts'
import { Unreadable } from '../text/value-reader.ts'
import { functionIn, isCondition, isCount, kindOf } from './condition-names.ts'
import type { RawRecord, Records } from './records.ts'
import { type FoundRoles, outcomeIn, type Role, type Roles } from './roles.ts'
import { codeIn, statusIn } from './statuses.ts'

export interface ConditionFields {
  /** The taken fields that have a value, by the offset of their record. They have plain names. */
  readonly byOffset: ReadonlyMap<number, Fields>
  /** The names of all fields as written. */
  readonly written: Records['names']
  /** The roles of the other fields. */
  readonly roles: Roles
  /** The field with the tag of a response, if the user has named it. */
  readonly namedTag: string | undefined
}

/** The columns of a history. */
interface Table {
  readonly records: readonly RawRecord[]
  readonly roles: Roles
  readonly named: NonNullable<ReadOptions['fields']>
  /** The fields that may be taken. */
  readonly free: readonly string[]
  /** The different values of a field, apart from null. */
  valuesOf(name: string | undefined): readonly Json[]
  functionOf(record: RawRecord): ReturnType<typeof functionIn>
}

/** The roles whose fields may be taken. */
const looseRoles: readonly Role[] = ['outcome', 'version', 'revision']

/** Only statuses are taken from the histories of other objects, and nothing from those of the labs of MIT 6.5840. */
export function takeConditionFields(
  { records, names: written }: Records,
  found: FoundRoles,
  { fields: named = {} }: ReadOptions,
): { readonly found: FoundRoles; readonly taken?: ConditionFields } {
  const { roles, unknown } = found
  const valuesOf = remembered((name: string | undefined) => {
    const values = new Set<Json>()
    if (name !== undefined) for (const record of records) values.add(cellOf(record, name))
    return [...values].filter((each) => each !== null && each !== '')
  })
  if (roles.has('replaces') && valuesOf(roles.get('answer')).some(isOfLab)) return { found }
  const functionNamed = remembered((f: Json) => functionIn(typeof f === 'string' ? f : f === 0 ? 'read' : 'write'))
  const functionOf = (record: RawRecord) => functionNamed(cellOf(record, roles.get('f')))
  const free = [...unknown, ...looseRoles.flatMap((role) => roles.get(role) ?? [])]
  const table = { records, roles, named, free, valuesOf, functionOf }
  const mayHaveAny = free.length > 0 || roles.has('replaces')
  const functions = mayHaveAny ? valuesOf(roles.get('f')).map(functionNamed) : []
  const isStore = mayHaveAny && !functions.includes(undefined)
  const hasVariants = functions.some((each) => each?.[1] === 'create' || each?.[1] === 'match')
  /** The name under which each taken field is passed on. */
  const names = isStore ? conditionsAndTags(table, hasVariants) : new Map<string, string>()
  const hasConditions = (isStore && hasVariants) || [...names.values()].some((name) => isCondition(kindOf(name)))
  const status = statusField(table, { isStore, hasConditions, hasCas: functions.some((each) => each?.[0] === 'cas') })
  if (status !== undefined) names.set(status, 'status')
  const kept = new Map([...roles].filter(([, name]) => !names.has(name)))
  const renamed = Array.from(names, ([name, passed]) => [passed, written.get(name) ?? name] as const)
  return {
    found: { ...found, roles: kept, unknown: unknown.filter((name) => !names.has(name)) },
    taken: {
      byOffset: valuesByOffset(table, names),
      written: new Map([...written, ...renamed]),
      roles: kept,
      namedTag: named.version && names.get(plainName(named.version)),
    },
  }
}

/** The labs have their own model (`versioned-kv.ts`). */
function isOfLab(answer: Json): boolean {
  return isFields(answer) && /^(?:OK|Err(?:Version|NoKey|Maybe))$/.test(String(withPlainNames(answer).err))
}

function conditionsAndTags(table: Table, hasVariants: boolean): Map<string, string> {
  const { roles, named, free, valuesOf } = table
  const replaces = roles.get('replaces') ?? expectedTag(table)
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
function expectedTag({ roles, named, free, valuesOf }: Table): string | undefined {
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
  { records, roles, named, free, valuesOf, functionOf }: Table,
  { isStore, hasConditions, hasCas }: Readonly<Record<'isStore' | 'hasConditions' | 'hasCas', boolean>>,
): string | undefined {
  const isCode = (value: Json) => (codeIn(value) ?? 0) > 0
  const isKnown = (value: Json) => statusIn(value) !== undefined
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
  const isOfWrite = (record: RawRecord) => {
    const value = cellOf(record, answer)
    return functionOf(record)?.[0] === 'write' && isCode(value) && value !== cellOf(record, roles.get('value'))
  }
  return records.every((each) => isKnown(cellOf(each, answer) ?? 0)) && records.some(isOfWrite) ? answer : undefined
}

function valuesByOffset(
  { records, functionOf }: Table,
  names: ReadonlyMap<string, string>,
): ConditionFields['byOffset'] {
  const byOffset = new Map<number, Fields>()
  for (const record of names.size === 0 ? [] : records) {
    let fields: Record<string, Json> | undefined
    for (const [name, passed] of names) {
      const value = cellOf(record, name)
      if (value === null || value === '') continue
      fields ??= {}
      if (kindOf(name) === 'headers' && isFields(value)) {
        for (const [header, each] of Object.entries(withPlainNames(value))) {
          if (kindOf(header) !== undefined && each !== null) fields[header] = each
        }
        continue
      }
      // One column may hold the tag that a change expects, and the tag that a read returns.
      const isOfRead = passed === 'ifmatch' && kindOf(name) === 'tag' && functionOf(record)?.[0] === 'read'
      fields[isOfRead ? name : passed] = value
    }
    if (fields !== undefined) byOffset.set(record.at, fields)
  }
  return byOffset
}

/** Tags are only compared, so one of 64 bits can be a string. */
function cellOf({ fields }: RawRecord, name = ''): Json {
  const value = fields[name] ?? null
  return value instanceof Unreadable ? (value.withDigits ?? value.text) : value
}
