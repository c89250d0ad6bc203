/**
 * Conditions on a response, such as `{ success: false, error: /not the leader/ }`. Each key is a path into the body,
 * `$body` for all of it, or `$status`. All entries must hold. A list of conditions needs only one of them.
 */
import * as v from 'valibot'
import { DefinitionError } from '../../base/definition-error.ts'
import { stringifyExact } from '../../base/exact-json.ts'
import { extract, fill, fillJson, withoutFilters } from '../../base/placeholders.ts'
import { isObject, object, record } from '../../base/schema.ts'
import type { Received } from '../../interfaces/operation.ts'
import { errorFields, grpcStatuses } from './grpc-statuses.ts'

export type ConditionsFields = v.InferOutput<typeof conditions>

export interface Condition {
  /** Whether it says which statuses it is about. */
  readonly hasStatus: boolean
  /** The paths in the body that the condition reads, without filters. The whole body has the path `''`. */
  readonly paths: readonly string[]
  /** `context` has the values of the placeholders. */
  holds(response: Received, context: object): boolean
}

const single = [v.string(), v.number(), v.boolean(), v.null()] as const
const several = v.pipe(v.array(v.union(single, 'a value or a /pattern/')), v.minLength(1, 'at least one value'))
const negated = object({
  not: v.pipe(
    v.union([...single, several], 'a value, a /pattern/, or a list of them'),
    v.description('The field must have any other value.'),
  ),
})
const expectation = v.union([...single, several, negated], 'a value, a /pattern/, a list of them, or { not: VALUE }')

export const condition = v.pipe(record(expectation), v.minEntries(1, 'at least one field, as in { success: true }'))

export const conditions = v.union(
  [condition, v.pipe(v.array(condition), v.minLength(1, 'at least one condition'))],
  'a condition such as { success: true }, or a list of conditions',
)

/** Throws a `DefinitionError` that names `field`. */
export function conditionsOf(field: string, given: ConditionsFields | undefined): Condition[] {
  return [given ?? []].flat().map((fields) => {
    const entries = Object.entries(fields).map(([path, expected]) => {
      const [find, fits] = [finderOf(field, path), testOf(`${field}.${path}`, expected)]
      const root = rootOf(path)
      return (response: Received, context: object) => {
        const found = find(response, context)
        const isGrpc = typeof response.status === 'string'
        // Otherwise `{ hint.leader: { not: '' } }` would take a timeout, which has no hint, for a refusal.
        const negatesUnset = isObject(expected) && (found ?? null) === null
        return !(isGrpc && (negatesUnset || !canHave(response, root))) && fits(found, context)
      }
    })
    return {
      hasStatus: '$status' in fields,
      paths: Object.keys(fields).flatMap((path) => (path === '$status' ? [] : plainPath(path))),
      holds: (...given) => entries.every((holds) => holds(...given)),
    }
  })
}

/** A path without its root and filters, so that two spellings of it are equal. */
export function plainPath(path: string): string {
  return withoutFilters(pathInBody(path))
}

export function patternOf(field: string, text: string, flags?: string): RegExp {
  try {
    return new RegExp(text, flags)
  } catch (cause) {
    throw new DefinitionError(`${field} is '${text}'; expected a regular expression (${String(cause)})`, { cause })
  }
}

/** A response of gRPC has all fields of its type, and an error has none. Other fields are those of other responses. */
function canHave({ body }: Received, root: string): boolean {
  return root === '' || root === '$status' || root in Object(body)
}

function rootOf(path: string): string {
  return plainPath(path).replace(/[.[].*/, '')
}

function finderOf(field: string, path: string): (response: Received, context: object) => unknown {
  if (path === '$status') return ({ status }) => status
  const inBody = pathInBody(path)
  if (inBody.startsWith('$') && !errorFields.includes(rootOf(path)))
    throw new DefinitionError(
      `${field} has '${path}'; expected $status, $body or a path, or $message or $metadata for gRPC`,
    )
  // YAML reads `{ error: /a, b/ }` as the two fields `error` and `b/`.
  if (/\/i?$/.test(path))
    throw new DefinitionError(`${field} has '${path}'; put a regular expression with a comma in quotes: '/a, b/'`)
  extract('', inBody.slice(withoutFilters(inBody).length)) // Reports an unknown filter now.
  return ({ body }, context) => extract(body, inBody, context)
}

function pathInBody(path: string): string {
  return path.replace(/^\$body(?=$|\|)|^(\$|\$body)?\./, '')
}

function testOf(field: string, expected: unknown): (found: unknown, context: object) => boolean {
  if (Array.isArray(expected)) {
    const tests = expected.map((each) => testOf(field, each))
    return (...given) => tests.some((fits) => fits(...given))
  }
  if (isObject(expected)) {
    const fits = testOf(field, expected.not)
    return (...given) => !fits(...given)
  }
  const [, source, flags] = /^\/(.+)\/([gimsu]{0,3})$/s.exec(String(expected)) ?? []
  if (source === undefined) {
    if (field.endsWith('.$status') && !/^\d+$/.test(String(expected)) && !grpcStatuses.includes(String(expected)))
      throw new DefinitionError(
        `${field} is '${expected}'; expected a number, a gRPC status such as NOT_FOUND, or a pattern such as /^2/`,
      )
    return (found, context) => textOf(found) === textOf(fillJson(expected, context))
  }
  if (flags !== '' && flags !== 'i') throw new DefinitionError(`${field} has the flags '${flags}'; expected only i`)
  const filled = (textFor: (placeholder: string) => string): RegExp =>
    patternOf(field, source.replace(/(?<!\\[pPu]?)\{[a-zA-Z][\w.|-]*\}/g, textFor), flags)
  filled(() => 'x') // Reports a wrong pattern now.
  return (found, context) => {
    const text = textOf(found)
    return text !== undefined && filled((each) => RegExp.escape(fill(each, context))).test(text)
  }
}

/** Values are compared as text, so `5` equals `"5"`, and `OK` equals `"OK\n"`. A missing field equals `null`. */
function textOf(value: unknown): string | undefined {
  if (value === undefined || value === null) return undefined
  return typeof value === 'string' ? value.trim() : stringifyExact(value)
}
