/**
 * Checks definitions and plans against schemas of valibot, and words the errors: `PATH is GIVEN; expected EXPECTED`. The
 * message of a schema or action is its EXPECTED, such as `a number above 0`.
 */
import * as v from 'valibot'
import { isSecretName, maskedDefinition } from './secrets.ts'
import { nearest } from './usage.ts'

type Path = readonly unknown[]

/** Accepts the values of a type. */
export type Schema<Value> = v.GenericSchema<unknown, Value>

/**
 * The type of an object with these fields. The values in `Absent` pass the schema like a missing field, but not the type.
 *
 * Write `interface Name extends Fields<typeof nameFields> {}`. An editor then shows that name, and the comment of each
 * field. The declarations of the package would lose these comments if the type came from the schema of the whole object.
 */
export type Fields<Entries extends v.ObjectEntries, Absent = undefined | null> = {
  readonly [Name in keyof Output<Entries>]: Exclude<Output<Entries>[Name], Absent>
}

type Output<Entries extends v.ObjectEntries> = v.InferOutput<v.ObjectSchema<Entries, undefined>>

/** Returns the first error, or `undefined` if the value fits. `name` stands for the whole value: `the plan`. */
export function problemOf(schema: v.GenericSchema, value: unknown, name: string): string | undefined {
  const found = firstIssue(schema, value)
  if (found === undefined) return undefined
  const { issue, path } = found
  const isAboutKey = issue.path?.at(-1)?.origin === 'key'
  if (isAboutKey && issue.input !== undefined) return `${pathText(path)} is unknown; expected ${issue.message}`
  // valibot reports a missing field on its parent object, so the expected type comes from the field's own schema.
  const parent = [...objectsIn(schema, value)].find((each) => each.value === issue.path?.at(-1)?.input)
  const field = isAboutKey ? parent?.entries[String(path.at(-1))] : undefined
  const { message } = (field && firstIssue(field, undefined)?.issue) ?? issue
  return `${pathText(path) || name} is ${shown(issue.input, path)}; expected ${message}`
}

/** The same, but an unknown field is an error too. It comes first, as it may be the misspelled name of a missing one. */
export function strictProblemOf(schema: v.GenericSchema, value: unknown, name: string): string | undefined {
  const [unknown] = unknownFields(schema, value, name)
  if (unknown === undefined) return problemOf(schema, value, name)
  return `${unknown.owner} has no field '${unknown.field}'; did you mean '${unknown.similar}'?`
}

export interface UnknownField {
  /** The path to its object. */
  readonly owner: string
  readonly field: string
  readonly known: readonly string[]
  /** The known name that is most similar. */
  readonly similar: string | undefined
}

export function unknownFields(schema: v.GenericSchema, value: unknown, name: string): UnknownField[] {
  return [...objectsIn(schema, value)].flatMap(({ entries, isOpen, path, value }) => {
    const known = Object.keys(entries)
    const unknown = isOpen ? [] : Object.keys(value).filter((field) => !known.includes(field))
    return unknown.map((field) => ({ owner: pathText(path) || name, field, known, similar: nearest(field, known) }))
  })
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** The objects and records of valibot also accept lists. */
const notAList = v.custom<unknown>((value) => !Array.isArray(value) || value.length === 0, 'an object')

/** An object with these fields. `unknownFields` reports any others. */
export function object<Entries extends v.ObjectEntries>(entries: Entries, message?: string) {
  const schema: v.GenericSchema = v.pipe(notAList, v.object(entries, message))
  return schema as Schema<Fields<Entries, undefined>>
}

/** An object with any names. */
export function record<Value>(value: Schema<Value>): Schema<Readonly<Record<string, Value>>> {
  return v.pipe(notAList, v.record(v.string(), value))
}

export function list<Item>(item: Schema<Item>, message?: string): Schema<readonly Item[]> {
  return v.array(item, message)
}

/** Accepts any value. For a field that other code checks, or that only reports read. */
export function unchecked<Value>(): Schema<Value> {
  return v.unknown() as Schema<Value>
}

export function oneOf<const Name extends string>(known: readonly Name[]): v.GenericSchema<Name> {
  return v.picklist(known, `one of ${known.join(', ')}`)
}

/** The description appears in the JSON Schema. */
export function described<Field extends v.GenericSchema>(description: string, field: Field): Field {
  const schema: v.GenericSchema = v.pipe(field, v.description<v.InferOutput<Field>, string>(description))
  return schema as Field
}

export const names = list(v.string(), 'a list of names')

export const scalar: Schema<string | number | boolean> = v.union(
  [v.string(), v.number(), v.boolean()],
  'a string, a number, true or false',
)

export const wholeAbove0: Schema<number> = v.pipe(
  v.number('a whole number above 0'),
  v.integer('a whole number above 0'),
  v.minValue(1, 'a whole number above 0'),
)

/** What the schemas without a message expect, by their type. */
const usualMessages: Readonly<Record<string, string>> = {
  string: 'a string',
  number: 'a number',
  boolean: 'true or false',
  function: 'a function',
  array: 'a list',
  object: 'an object',
  loose_object: 'an object',
  strict_object: 'an object',
  record: 'an object',
}

function firstIssue(schema: v.GenericSchema, value: unknown): { issue: v.GenericIssue; path: Path } | undefined {
  const message = ({ expected, type }: v.GenericIssue): string => usualMessages[type] ?? expected ?? 'another value'
  const [issue] = v.safeParse(schema, value, { message, abortEarly: true }).issues ?? []
  return issue && innermost(issue, [])
}

/** If one option of a union has the type of the value, its issue is more exact than that of the union. */
function innermost(issue: v.GenericIssue, above: Path): { issue: v.GenericIssue; path: Path } {
  const path = [...above, ...(issue.path ?? []).map(({ key }) => key)]
  const inner = issue.issues?.find((each) => each.path !== undefined || each.kind === 'validation')
  return inner === undefined ? { issue, path } : innermost(inner, path)
}

interface FoundObject {
  readonly path: Path
  readonly value: object
  readonly entries: v.ObjectEntries
  /** Whether its schema allows any other fields. */
  readonly isOpen: boolean
}

/** The properties by which the schemas of valibot contain others. */
interface Nesting {
  readonly type: string
  readonly pipe?: readonly Nesting[]
  readonly options?: readonly Nesting[]
  readonly wrapped?: Nesting
  readonly getter?: (value: unknown) => Nesting
  readonly item?: Nesting
  readonly value?: Nesting
  readonly entries?: v.ObjectEntries
}

/** Walks a value along its schema, and yields each object whose fields the schema lists. */
function* objectsIn(schema: Nesting, value: unknown, path: Path = []): Generator<FoundObject> {
  const { entries, getter, item, options, pipe, type, wrapped } = schema
  const inner = pipe ?? (type === 'union' ? options : undefined) ?? [wrapped ?? getter?.(value) ?? []].flat()
  if (inner.length > 0) {
    for (const each of inner) yield* objectsIn(each, value, path)
  } else if (Array.isArray(value) && item !== undefined) {
    for (const [at, each] of value.entries()) yield* objectsIn(item, each, [...path, at])
  } else if (isObject(value)) {
    if (entries !== undefined) yield { path, value, entries, isOpen: type === 'loose_object' }
    for (const [name, each] of Object.entries(value)) {
      const field = entries && Object.hasOwn(entries, name) ? entries[name] : schema.value
      if (field !== undefined) yield* objectsIn(field, each, [...path, name])
    }
  }
}

/** `faults[0].target` */
function pathText(path: Path): string {
  return path.map((key, at) => (typeof key === 'number' ? `[${key}]` : `${at > 0 ? '.' : ''}${key}`)).join('')
}

/** Never shows the contents of lists and objects, or the value of a field such as `password`: they may be secrets. */
function shown(value: unknown, path: Path): string {
  if (value === undefined) return 'missing'
  if (value === null) return 'null'
  if (value instanceof RegExp) return 'a regular expression'
  if (value instanceof Promise) return 'a promise'
  if (typeof value === 'object') {
    const keys = Object.keys(value)
    if (keys.length === 0) return Array.isArray(value) ? 'an empty list' : 'an empty object'
    return Array.isArray(value) ? 'a list' : `an object with ${keys.join(', ')}`
  }
  if (typeof value === 'function' || path.some((key) => isSecretName(String(key)))) return `a ${typeof value}`
  if (typeof value !== 'string') return String(value)
  return JSON.stringify(maskedDefinition(value).replace(/^(\w+:\/\/)?.*@/s, '$1USER:PASSWORD@'))
}
