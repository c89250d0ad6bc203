/** Parses a definition in YAML or JSON, and checks it against the schema of its kind. */
import type * as v from 'valibot'
import type { Document, Scalar } from 'yaml'
import { DefinitionError } from '../../base/definition-error.ts'
import { yaml } from '../../base/lazy-packages.ts'
import { fillEnvironment } from '../../base/placeholders.ts'
import { isObject, problemOf, unknownFields } from '../../base/schema.ts'
import { isSecretName, maskedDefinition, withoutPasswords } from '../../base/secrets.ts'
import { checkLimits, LimitError } from '../../base/value-limits.ts'
import { warn } from '../../base/warnings.ts'
import { oddSpace, parseYaml } from '../../base/yaml-text.ts'

const limits = { maxValues: 5000 }

export function parseText(text: string, check?: (document: Document) => void): unknown {
  try {
    const document = parseYaml(text, limits)
    check?.(document)
    const value: unknown = document.toJS()
    checkLimits(value, limits)
    return value
  } catch (error) {
    if (error instanceof DefinitionError) throw error
    if (error instanceof LimitError) throw new DefinitionError(error.message)
    // The message quotes lines of the file.
    const why = maskedDefinition(error instanceof Error ? error.message : String(error))
    // biome-ignore lint/plugin: the YAML parser's quote of the user's file
    const advice = why.includes('{') ? ' (strings with braces may need quotes)' : ''
    throw new DefinitionError(`it is neither YAML nor JSON${advice}: ${why}`)
  }
}

const placeholderName =
  /^(key|value|from|to|requestId|clientId|serial|member|id|index|number|dir|host|hostname|address|joins|generation|version)($|[.|])|^(port|listen|shown|shownPort|seen|seenPort|options|env|steps|all|others?|members)\./

/** Finds the values that would be read differently than they look, and corrects those whose meaning is clear. */
function checkValues(document: Document): void {
  const { isPair, isScalar, visit } = yaml()
  const fieldAt = (path: readonly unknown[]): string =>
    path.flatMap((each) => (isPair(each) && isScalar(each.key) ? String(each.key.source) : [])).join('.')
  visit(document, {
    Map(_role, { flow, items: [first, ...others] }, path) {
      const name = flow && others.length === 0 && first?.value === null ? String(first.key) : ''
      const field = fieldAt(path)
      // As a whole condition, `{ value }` is short for `{ value: null }`.
      if (!placeholderName.test(name) || /(^|\.)(ok|absent|mismatch|when|surelyFailed)$/.test(field)) return
      throw new DefinitionError(
        `${field} has {${name}} without quotes, which YAML reads as an object; write '{${name}}'`,
      )
    },
    Scalar(_role, scalar, path) {
      const field = fieldAt(path)
      keepDigits(scalar, field)
      closeUpPlaceholders(scalar, field)
      const { source, value } = scalar
      if (/(^|\.)(start|command|client|request)$/.test(field) && oddSpace.test(String(value)))
        warn(`In the definition, ${field} has a no-break or invisible space. Replace it with an ordinary space.`)
      if (typeof value !== 'number' || String(value) === source || !/(^|\.)(options|headers)\./.test(field)) return
      const change = isSecretName(field) ? 'is read as a number' : `is ${source}, which is read as the number ${value}`
      warn(`In the definition, ${field} ${change}. Put it in quotes to keep it as it is written.`)
    },
  })
}

/** A number would round an integer from 2^53 on. JSON gets it as a bigint, and the fields that hold text as a string. */
function keepDigits(scalar: Scalar, field: string): void {
  const { source = '', value } = scalar
  if (typeof value !== 'number' || Number.isSafeInteger(value) || !/^([-+]?\d+|0x[\da-f]+|0o[0-7]+)$/i.test(source))
    return
  const [, owner] =
    /(?:^|\.)(body|line|headers|options|ok|absent|mismatch|when|surelyFailed|follow)(?:\.|$)/.exec(field) ?? []
  if (owner === 'body' || owner === 'line') scalar.value = BigInt(source)
  else if (owner !== undefined && owner !== 'options') scalar.value = String(BigInt(source))
}

/** Leaves out the braces of other languages, as `fill` does, and the destructuring of JavaScript. */
const spacedPlaceholder = /(?<![$%{])\{(?= |[\w.|-]+ ) *([a-zA-Z][\w.|-]*) *\}(?! += | +from )/g

/**
 * Reads `{ other.id }` as `{other.id}`. Within a longer string, a single word such as `{ value }` may be meant for jq or
 * a shell, so it only gets a warning. GraphQL is left as it is.
 */
function closeUpPlaceholders(scalar: Scalar, field: string): void {
  const { value } = scalar
  if (typeof value !== 'string' || /^(summary|install)$|\.summary$/.test(field)) return
  const beforeBraces = value.slice(0, value.lastIndexOf('{') + 1)
  const isGraphQl = /(^|\.)query$/.test(field) || /\b(query|mutation)\b/.test(beforeBraces) || /\) *\{ /.test(value)
  scalar.value = value.replace(spacedPlaceholder, (whole, name: string) => {
    if (!placeholderName.test(name)) return whole
    if (/[.|]/.test(name)) return `{${name}}`
    if (isGraphQl && !field.endsWith('request')) return whole
    if (whole === value || (field.endsWith('request') && !/[?&]query=/.test(value))) return `{${name}}`
    warn(`In the definition, ${field} has ${whole}, which is sent as it is. If it is a placeholder, write {${name}}.`)
    return whole
  })
}

/**
 * Throws a `DefinitionError` for a wrong or unknown field, and a `UsageError` for a variable that is not set.
 * `inTypeScript` is the schema of the same kind of definition in TypeScript.
 */
export function readFields<Schema extends v.GenericSchema>(
  schema: Schema,
  text: string,
  inTypeScript?: v.GenericSchema,
): v.InferOutput<Schema> {
  const value = parseText(text, checkValues)
  // A misspelled name is reported before the right one is found missing.
  const [unknown] = unknownFields(schema, value, 'the definition')
  if (unknown !== undefined) {
    const { field, known, owner, similar } = unknown
    if (field === 'proto' && owner.startsWith('operations.'))
      throw new DefinitionError(`${owner} has no field 'proto'; move it to the top level of the definition`)
    if (
      owner === 'the definition' &&
      inTypeScript &&
      unknownFields(inTypeScript, { [field]: null }, owner).length === 0
    )
      throw new DefinitionError(
        `the field '${field}' needs a definition in TypeScript; \`npx faultline init my-store.ts\` writes a template`,
      )
    throw new DefinitionError(`${owner} has no field '${field}'; did you mean '${similar}'? Known: ${known.join(', ')}`)
  }
  // `--set` may replace the default of an option, and the other two fields are only shown.
  const { options: _options, summary: _summary, install: _install, ...used } = isObject(value) ? value : {}
  readSecrets(used)
  const problem = problemOf(schema, value, 'the definition')
  if (problem !== undefined) throw new DefinitionError(problem)
  return value
}

/** Makes the secrets of a definition known before a node or command can print them. */
function readSecrets(value: unknown): void {
  if (typeof value === 'string') fillEnvironment(withoutPasswords(value))
  else if (typeof value === 'object' && value !== null) Object.values(value).forEach(readSecrets)
}
