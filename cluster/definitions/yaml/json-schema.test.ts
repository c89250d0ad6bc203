/** Generates `docs/definition.schema.json`. After a change of `schema.ts`, run this test with `-u`. */
import { type JsonSchema, toJsonSchema } from '@valibot/to-json-schema'
import * as v from 'valibot'
import { expect, test } from 'vitest'
import { variationsSchema as vary } from '../../base/settings.ts'
import { condition, conditions } from '../clients/conditions.ts'
import { anyAudit, anyPorts } from '../fields.ts'
import { clusterFile, failures, maelstromFile, sender, systemFile } from './schema.ts'

const kinds = { system: systemFile, cluster: clusterFile, maelstrom: maelstromFile }

const schema = toJsonSchema(v.pipe(v.union(Object.values(kinds)), v.title('A system definition of faultline')), {
  definitions: { ...kinds, audit: anyAudit, condition, conditions, failures, ports: anyPorts, sender, vary },
  typeMode: 'output',
  ignoreActions: ['check', 'finite'],
  // The loader refuses unknown fields.
  overrideSchema: ({ jsonSchema, valibotSchema }) =>
    valibotSchema.type === 'object' ? { ...jsonSchema, additionalProperties: false } : undefined,
})

test('the published JSON Schema is that of the loader', async () => {
  await expect(`${JSON.stringify(schema, null, 2)}\n`).toMatchFileSnapshot('../../../docs/definition.schema.json')
})

test('each field has a description', () => {
  const fields = fieldsIn(schema)
  expect(fields.map(([name]) => name)).toEqual(expect.arrayContaining(['start', 'request', 'timeLimitS', 'kill']))
  expect(fields.filter(([, field]) => !field.description).map(([name]) => name)).toEqual([])
})

function fieldsIn(value: unknown): [string, JsonSchema][] {
  if (typeof value !== 'object' || value === null) return []
  const own = 'properties' in value ? Object.entries(value.properties as Record<string, JsonSchema>) : []
  return [...own, ...Object.values(value).flatMap(fieldsIn)]
}
