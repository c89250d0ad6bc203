/** Reads and checks the field `vary` of a definition. */
import { DefinitionError } from '../definition-error.ts'
import type { Variations } from '../settings.ts'
import { type Fields, fieldsOf } from './fields.ts'

/** The sizes that campaigns try if a definition names none. */
export const usualSizes: readonly number[] = [3, 5]

/** Returns `{}` if the field is absent. The planner checks the values themselves. */
export function varyField(definition: Fields): { readonly vary?: Variations } {
  if (!definition.has('vary')) return {}
  const fields = definition.fields('vary')
  fields.refuseUnknown(['nodes', 'workloads', 'timeLimitS', 'options', 'workloadOptions', 'faults'])
  const vary: Variations = {
    ...(fields.has('nodes') && { nodes: fields.numbers('nodes') }),
    ...(fields.has('timeLimitS') && { timeLimitS: fields.numbers('timeLimitS') }),
    ...(fields.has('workloads') && { workloads: fields.names('workloads') }),
    ...(fields.has('faults') && { faults: fields.names('faults') }),
    options: listsIn(fields, 'options'),
    workloadOptions: listsIn(fields, 'workloadOptions'),
  }
  const empty = (['nodes', 'timeLimitS', 'workloads'] as const).find((name) => vary[name]?.length === 0)
  if (empty !== undefined) throw new DefinitionError(`vary.${empty} is empty; expected at least one value`)
  const time = vary.timeLimitS?.find((seconds) => !(seconds > 0 && Number.isFinite(seconds)))
  if (time !== undefined) throw new DefinitionError(`vary.timeLimitS has ${time}; expected seconds above 0`)
  fieldsOf(vary.options, 'vary.options').refuseUnknown(Object.keys(definition.any('options') ?? {}))
  return { vary }
}

function listsIn(fields: Fields, name: string): NonNullable<Variations['options']> {
  if (fields.has(name)) fields.fields(name) // Refuses anything but an object.
  const lists = Object.entries(fields.any(name) ?? {})
  for (const [option, values] of lists) {
    if (Array.isArray(values) && values.length > 0 && values.every((value) => typeof value !== 'object')) continue
    throw new DefinitionError(`vary.${name}.${option} is ${JSON.stringify(values)}; expected a list of values`)
  }
  return Object.fromEntries(lists)
}
