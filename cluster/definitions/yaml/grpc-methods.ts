/** Finds the method of a gRPC request in YAML, and checks the request against its types before any node starts. */
import { resolve } from 'node:path'
import { DefinitionError } from '../../base/definition-error.ts'
import { stepsOf, withoutFilters } from '../../base/placeholders.ts'
import { type Method, type Methods, methodsIn } from '../../base/proto-files.ts'
import { isObject } from '../../base/schema.ts'
import { nearest } from '../../base/usage.ts'
import { checkMessage, whyNever } from '../clients/grpc/messages.ts'
import { errorFields, grpcStatuses } from '../clients/grpc-statuses.ts'
import type { ClientFields, OperationFields } from './schema.ts'

/** `directory` is that of the definition. Each of `proto` and `messages.proto` is the default of the other. */
export function methodsOf(fields: ClientFields, directory: string): Methods {
  const files = fields.proto ?? ('messages' in fields ? fields.messages?.proto : undefined)
  if (files === undefined) return new Map()
  const paths = [files].flat().map((file) => resolve(directory, file))
  return methodsIn(fields.proto === undefined ? 'messages.proto' : 'proto', paths)
}

/** `field` is the path to `fields` in the definition. Throws a `DefinitionError` for a field that does not fit. */
export function checkedMethod(field: string, fields: OperationFields, methods: Methods): Method {
  const method = methodNamed(`${field}.grpc`, fields.grpc ?? '', methods)
  if (method.hasResponseStream && !fields.stream)
    throw new DefinitionError(`${field}: ${fields.grpc} returns a stream, which needs an operation with stream: true`)
  checkMessage(`${field}.body`, method.request, fields.body)
  for (const [name, given] of Object.entries(fields)) {
    const place = `${field}.${name}`
    if (['value', 'term', 'version'].includes(name)) checkPath(place, String(given), [method])
    if (['node', 'id', 'isLearner'].includes(name) && /^[\w.]+$/.test(fields.value ?? ''))
      checkPath(place, `${fields.value}.${stepsOf(String(given), {}).join('.') || 0}`, [method])
    if (['ok', 'absent', 'mismatch', 'when', 'surelyFailed'].includes(name)) checkConditions(place, given, [method])
  }
  return method
}

/** If all requests use gRPC, the conditions that they share must fit the response of some method. */
export function checkSharedConditions(fields: ClientFields, methods: Methods): void {
  const { add, promote, remove } = ('members' in fields && fields.members) || {}
  const requests: unknown[] = [...Object.values(fields.operations), add, promote, remove]
  if (!requests.every((each) => each === undefined || (isObject(each) && 'grpc' in each)) || methods.size === 0) return
  const used = requests.filter(isObject).flatMap(({ grpc }) => methodsNamed(String(grpc), methods))
  if (used.length === 0) return // `checkedMethod` reports that.
  if (fields.follow === true)
    throw new DefinitionError("follow is true, but gRPC has no redirects; expected a condition: { leader_id: '{id}' }")
  for (const name of ['surelyFailed', 'follow'] as const) checkConditions(name, fields[name], used)
}

function methodNamed(field: string, name: string, methods: Methods): Method {
  if (methods.size === 0)
    throw new DefinitionError(`${field} needs the service's .proto file; add \`proto: FILE.proto\``)
  const found = methodsNamed(name, methods)
  if (found[0] && found.length === 1) return found[0]
  if (found.length > 1)
    throw new DefinitionError(`${field} is '${name}'; expected ${found.map(({ path }) => path).join(' or ')}`)
  const known = [...methods.keys()].map((path) => path.replace(/^\/(.*\.)?/, ''))
  throw new DefinitionError(
    `${field}: there is no method '${name}'; did you mean '${nearest(name, known)}'? Known: ${known.join(', ')}`,
  )
}

/** The package and the service may be left out, and a dot may stand for the slash. */
function methodsNamed(name: string, methods: Methods): Method[] {
  const dotted = (path: string): string => `.${path.replaceAll('/', '.')}`
  return [...methods.values()].filter(({ path }) => dotted(path).endsWith(dotted(name)))
}

function checkConditions(field: string, given: unknown, methods: readonly Method[]): void {
  for (const each of [given].flat()) {
    const { $status, ...paths } = isObject(each) ? each : { $status: each }
    const code = [isObject($status) ? $status.not : $status].flat().find((status) => /^\d+$/.test(String(status)))
    if (code !== undefined) {
      const name = grpcStatuses[Number(code)] ?? 'FAILED_PRECONDITION'
      throw new DefinitionError(`${field} has the status ${code}; expected the name of a gRPC status, such as ${name}`)
    }
    for (const [path, expected] of Object.entries(paths)) {
      checkPath(field, path, methods)
      if (path === withoutFilters(path))
        for (const value of literalsIn(expected)) checkPath(field, path, methods, value)
    }
  }
}

/** The values of a condition, without patterns and placeholders. `null` beside other values does no harm. */
function literalsIn(expected: unknown): unknown[] {
  const values = [isObject(expected) ? expected.not : expected].flat()
  return values.filter((value) => (value === null ? values.length === 1 : !/^\/|\{/.test(String(value))))
}

/** A `value` that the field never has is refused, because a condition on it would hold never, or with `not` always. */
function checkPath(field: string, path: string, methods: readonly Method[], value?: unknown): void {
  // Of a list of members, as in `events.[key,value]`, only the owner is checked.
  const names = stepsOf(withoutFilters(path.replace(/(^|\.)\[.+\]$/, '')), {})
  if (/^\$metadata\.[\w-]*[A-Z]/.test(path))
    throw new DefinitionError(`${field} has '${path}'; expected the name of metadata in lower case`)
  if (errorFields.includes(names[0] ?? '')) return
  const owners = methods.filter(({ response }) => whyNever(response, names) === undefined)
  const reasons = (owners.length > 0 ? owners : methods).map(({ response }) => whyNever(response, names, value))
  if (!reasons.includes(undefined)) throw new DefinitionError(`${field}: ${[...new Set(reasons)].join('. ')}`)
}
