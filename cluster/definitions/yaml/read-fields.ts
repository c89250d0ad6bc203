/** Parses a definition in YAML or JSON, and checks it against the schema of its kind. */
import type * as v from 'valibot'
import { DefinitionError } from '../../base/definition-error.ts'
import { yaml } from '../../base/lazy-packages.ts'
import { fillEnvironment } from '../../base/placeholders.ts'
import { isObject, problemOf, unknownFields } from '../../base/schema.ts'
import { maskedDefinition, withoutPasswords } from '../../base/secrets.ts'
import { warn } from '../../base/warnings.ts'

export function parseText(text: string): unknown {
  try {
    return yaml().parse(text)
  } catch (error) {
    // The message quotes lines of the file.
    const why = maskedDefinition(error instanceof Error ? error.message : String(error))
    throw new DefinitionError(`it is neither YAML nor JSON (strings with braces may need quotes): ${why}`)
  }
}

/** Throws a `DefinitionError` for a wrong or unknown field, and a `UsageError` for a variable that is not set. */
export function readFields<Schema extends v.GenericSchema>(schema: Schema, given: unknown): v.InferOutput<Schema> {
  const value = withBooleanRetries(given)
  // A misspelled name is reported before the right one is found missing.
  const [unknown] = unknownFields(schema, value, 'the definition')
  if (unknown !== undefined) {
    const { field, known, owner, similar } = unknown
    throw new DefinitionError(`${owner} has no field '${field}'; did you mean '${similar}'? Known: ${known.join(', ')}`)
  }
  // `--set` may replace the default of an option, and the other two fields are only shown.
  const { options: _options, summary: _summary, install: _install, ...used } = isObject(value) ? value : {}
  readSecrets(used)
  const problem = problemOf(schema, value, 'the definition')
  if (problem !== undefined) throw new DefinitionError(problem)
  return value
}

/** Earlier versions read every value but `true` as false, also `yes`. */
function withBooleanRetries(value: unknown): unknown {
  if (!isObject(value) || typeof (value.retries ?? false) === 'boolean') return value
  warn(`In the definition, retries is ${JSON.stringify(value.retries)}; expected true or false. It counts as false.`)
  return { ...value, retries: false }
}

/** Makes the secrets of a definition known before a node or command can print them. */
function readSecrets(value: unknown): void {
  if (typeof value === 'string') fillEnvironment(withoutPasswords(value))
  else if (typeof value === 'object' && value !== null) Object.values(value).forEach(readSecrets)
}
