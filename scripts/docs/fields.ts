/** Lists the fields of definitions from the schemas that load them. Each field needs a description in one format. */
import assert from 'node:assert'
import { condition, conditions } from '../../cluster/definitions/clients/conditions.ts'
import { clusterSchema, maelstromSchema, systemSchema } from '../../cluster/definitions/schema.ts'
import { clusterFile, maelstromFile, sender, systemFile } from '../../cluster/definitions/yaml/schema.ts'
import { code, plain, table } from './table.ts'

/** The parts of valibot's schemas and actions that the lists need. */
interface Schema {
  readonly kind: string
  readonly type: string
  readonly expects?: string | null
  readonly description?: string
  readonly entries?: Readonly<Record<string, Schema>>
  readonly wrapped?: Schema
  readonly options?: readonly (Schema | string)[]
  readonly key?: Schema
  readonly value?: Schema
  readonly pipe?: readonly Schema[]
  getter?(input: unknown): Schema
}

/** By path. `NAME` stands for a key that the user chooses. */
type Fields = ReadonlyMap<string, Schema>

export function systemFields(): string {
  return fieldTable(fieldsOf(systemFile), fieldsOf(systemSchema), () => true)
}

export function clusterFields(): string {
  const [yaml, typeScript] = [fieldsOf(clusterFile), fieldsOf(clusterSchema)]
  const ofSystem = new Set([...fieldsOf(systemFile).keys(), ...fieldsOf(systemSchema).keys()])
  const missing = [...ofSystem].filter((path) => !path.includes('.') && !yaml.has(path) && !typeScript.has(path))
  const added = fieldTable(yaml, typeScript, (path) => path === 'nodes' || !ofSystem.has(path))
  return `${added}\n\nIt has the other fields of a system, except ${code(...missing.sort())}.`
}

export function maelstromFields(): string {
  const [yaml, typeScript] = [fieldsOf(maelstromFile), fieldsOf(maelstromSchema)]
  const ofSystem = new Set([...fieldsOf(systemFile).keys(), ...fieldsOf(systemSchema).keys()])
  const paths = [...new Set([...yaml.keys(), ...typeScript.keys()])].filter((path) => !path.includes('.'))
  const own = paths.filter((path) => path === 'protocol' || path === 'workload' || !ofSystem.has(path))
  const shared = paths.filter((path) => !own.includes(path)).sort()
  return `${fieldTable(yaml, typeScript, (path) => own.includes(path))}\n\nIts other fields are those of a system: ${code(...shared)}.`
}

function fieldTable(yaml: Fields, typeScript: Fields, isListed: (path: string) => boolean): string {
  const paths = [...new Set([...yaml.keys(), ...typeScript.keys()])].filter(isListed).sort()
  const rows = paths.map((path) => {
    const schemas = [yaml.get(path), typeScript.get(path)]
    const descriptions = schemas.flatMap((schema) => schema?.pipe?.flatMap((part) => part.description ?? []) ?? [])
    assert(descriptions.length > 0, `the field ${path} has no description`)
    return [code(path), typeCell(yaml.get(path), typeScript.get(path)), plain([...new Set(descriptions)].join(' '))]
  })
  return table(['field', 'type', 'meaning'], rows)
}

function typeCell(yaml: Schema | undefined, typeScript: Schema | undefined): string {
  const [inYaml, inTypeScript] = [yaml, typeScript].map(
    (schema) => schema && [...new Set(formsOf(schema).flatMap(typeOf))].join(', '),
  )
  if (inYaml === undefined) return `${inTypeScript} (TypeScript)`
  if (inTypeScript === undefined) return `${inYaml} (YAML)`
  return inYaml === inTypeScript ? inYaml : `${inYaml} / ${inTypeScript}`
}

function fieldsOf(schema: Schema, prefix = ''): Fields {
  const inner = formsOf(schema).flatMap(({ entries, key, value }): (readonly [string, Schema])[] => {
    if (key && value) return (key.options ?? ['NAME']).map((name) => [String(name), value])
    // All requests have the same fields, which are listed once, for operations.
    const repeated = entries?.request && prefix !== 'operations.NAME.' ? formsOf(sender)[0]?.entries : undefined
    return Object.entries(entries ?? {}).filter(([name]) => !repeated?.[name])
  })
  return new Map(
    inner.flatMap(([name, each]) => [
      ...(name === 'NAME' ? [] : [[prefix + name, each] as const]),
      ...fieldsOf(each, `${prefix}${name}.`),
    ]),
  )
}

/** The alternatives that a schema accepts, without their wrappers. */
function formsOf(schema: Schema): Schema[] {
  if (schema === condition || schema === conditions) return [{ kind: 'schema', type: 'condition' }]
  if (schema.pipe)
    return schema.pipe
      .filter(({ kind }) => kind === 'schema')
      .slice(-1)
      .flatMap(formsOf)
  if (schema.wrapped) return formsOf(schema.wrapped)
  if (schema.type === 'union')
    return schema.options?.flatMap((each) => (typeof each === 'string' ? [] : formsOf(each))) ?? []
  if (!schema.getter) return [schema]
  // A lazy schema depends on the form of its value.
  return [{ http: '' }, { port: '' }, { say: '' }, () => undefined].flatMap((value) => {
    let chosen = schema
    while (chosen.getter) chosen = chosen.getter(value)
    return formsOf(chosen)
  })
}

function typeOf({ entries, expects, type }: Schema): string[] {
  if (entries?.request) return ['request']
  if (type === 'literal' || type === 'picklist') return (expects?.match(/[\w-]+/g) ?? []).map((value) => code(value))
  return [typeNames[type] ?? type]
}

const typeNames: Readonly<Record<string, string>> = {
  array: 'list',
  record: 'object',
  unknown: 'any',
  instance: '`RegExp`',
}
