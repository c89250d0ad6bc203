/** Reads the field `isolation` of a definition in YAML or JSON. */

import { DefinitionError } from '../../definition-error.ts'
import type { SystemDefinition } from '../definition.ts'
import type { Fields } from '../fields.ts'

/** The field is a level, or maps the values of one option to levels: `{ option: mode, levels: { fast: read-committed } }`. */
export function isolationField(fields: Fields): Pick<SystemDefinition, 'isolation' | 'isolationLevels'> {
  const given = fields.any('isolation')
  if (given === undefined) return {}
  if (typeof given === 'string') return { isolation: () => ({ level: given, why: 'the definition promises it' }) }
  const mapping = fields.fields('isolation')
  mapping.refuseUnknown(['option', 'levels'])
  const option = mapping.text('option')
  const levels = new Map(Object.entries(mapping.texts('levels')))
  if (!Object.hasOwn(fields.scalars('options'), option)) {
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
