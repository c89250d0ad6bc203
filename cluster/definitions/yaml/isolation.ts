/** Reads the field `isolation` of a definition in YAML or JSON. */

import { DefinitionError } from '../../base/definition-error.ts'
import type { SystemDefinition } from '../definition.ts'
import type { ClientFields, MaelstromFields } from './schema.ts'

/** The field is a level, or maps the values of one option to levels: `{ option: mode, levels: { fast: read-committed } }`. */
export function isolationField(
  fields: ClientFields | MaelstromFields,
): Pick<SystemDefinition, 'isolation' | 'isolationLevels'> {
  const given = fields.isolation
  if (given === undefined) return {}
  if (typeof given === 'string') return { isolation: () => ({ level: given, why: 'the definition promises it' }) }
  const { option } = given
  const levels = new Map(Object.entries(given.levels ?? {}))
  if (!Object.hasOwn(fields.options ?? {}, option)) {
    throw new DefinitionError(`isolation.option is '${option}', which is not in options`)
  }
  return {
    isolationLevels: [...levels.values()],
    isolation(options) {
      const level = levels.get(String(options[option]))
      return level === undefined
        ? undefined
        : { level, why: `the definition promises it for ${option}=${options[option]}` }
    },
  }
}
