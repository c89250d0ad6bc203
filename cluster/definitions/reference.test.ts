/** Compares the tables of `docs/definitions.md` with the schemas that load definitions. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { condition } from './clients/conditions.ts'
import { clusterSchema, maelstromSchema, systemSchema } from './schema.ts'
import { clusterFile, maelstromFile, sender, systemFile } from './yaml/schema.ts'

const page = readFileSync(new URL('../../docs/definitions.md', import.meta.url), 'utf8')

/** The parts of valibot's schemas that lead to other schemas. */
interface Schema {
  readonly type: string
  readonly entries?: Readonly<Record<string, Schema>>
  readonly wrapped?: Schema
  readonly options?: readonly (Schema | string)[]
  readonly key?: Schema
  readonly value?: Schema
  readonly pipe?: readonly Schema[]
  getter?(input: unknown): Schema
}

const formats = [
  { format: 'YAML', system: systemFile, cluster: clusterFile, maelstrom: maelstromFile },
  { format: 'TypeScript', system: systemSchema, cluster: clusterSchema, maelstrom: maelstromSchema },
]

test.each(formats)('the reference lists exactly the fields of a system in $format', ({ format, system }) => {
  // Each field of the type "request" has the same fields, which the page lists once, for operations.
  const isRepeated = (path: string): boolean =>
    !/^(operations\.NAME|ready)\.\w+$/.test(path) && fieldsOf(sender).some((name) => path.endsWith(`.${name}`))
  const fields = new Set(fieldsOf(system).filter((path) => !isRepeated(path)))
  expect(listed(format, between('Fields', 'Running clusters'))).toEqual([...fields].sort())
})

test.each(formats)('the reference lists the fields of a running cluster in $format', ({ format, system, cluster }) => {
  const [ofSystem, ofCluster] = [namesOf(system), namesOf(cluster)]
  const added = ofCluster.filter((name) => name === 'nodes' || !ofSystem.includes(name))
  expect(listed(format, between('Running clusters', 'Programs for Maelstrom'))).toEqual(added)
  const missing = ofSystem.filter((name) => !ofCluster.includes(name))
  expect(listed(format, between('Nodes', 'Clients'))).toEqual(expect.arrayContaining(missing))
})

test.each(formats)('the reference lists the fields of a program for Maelstrom in $format', ({ format, maelstrom }) => {
  expect(listed(format, between('Programs for Maelstrom', 'Mistakes in a definition'))).toEqual(namesOf(maelstrom))
})

function between(heading: string, nextHeading: string): string {
  return page.slice(page.indexOf(`# ${heading}\n`), page.indexOf(`# ${nextHeading}\n`))
}

/** The fields in the first column of the tables, except those with a dash in the column of the format. */
function listed(format: string, text: string): string[] {
  const tables = text.split('\n\n').filter((block) => block.startsWith('| field | YAML | TypeScript |'))
  const rows = tables.flatMap((table) => table.split('\n').slice(2)).map((row) => row.split(' | '))
  return rows
    .filter((cells) => cells[format === 'YAML' ? 1 : 2] !== '–')
    .flatMap(([names = '']) => [...names.matchAll(/`(.+?)`/g)].map(([, name = '']) => name))
    .sort()
}

function namesOf(schema: Schema): string[] {
  return Object.keys(objectIn(schema).entries ?? {}).sort()
}

function objectIn(schema: Schema): Schema {
  return schema.pipe?.map(objectIn).find((each) => each.entries) ?? schema
}

/** The paths of all fields, including nested ones. `NAME` stands for a key that the user chooses. */
function fieldsOf(schema: Schema): string[] {
  const inside = (name: string, inner: Schema): string[] => fieldsOf(inner).map((path) => `${name}.${path}`)
  if (schema === condition) return [] // The section on conditions describes their form.
  if (schema.pipe) return schema.pipe.flatMap(fieldsOf)
  if (schema.wrapped) return fieldsOf(schema.wrapped)
  if (schema.entries) return Object.entries(schema.entries).flatMap(([name, each]) => [name, ...inside(name, each)])
  if (schema.options) return schema.options.flatMap((each) => (typeof each === 'string' ? [] : fieldsOf(each)))
  if (schema.key && schema.value)
    return schema.key.options?.filter((key) => typeof key === 'string') ?? inside('NAME', schema.value)
  // The schema of `ready` depends on the form of its value.
  const forms = [{ http: '' }, { port: '' }, { say: '' }]
  return forms.flatMap((form) => {
    let chosen = schema
    while (chosen.getter) chosen = chosen.getter(form)
    return chosen === schema ? [] : fieldsOf(chosen)
  })
}
