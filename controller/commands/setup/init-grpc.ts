/** The part of the template of `init` for a gRPC service. It guesses the requests from the names in a `.proto` file. */
import { resolve } from 'node:path'
import type { Type } from 'protobufjs'
import { type Method, methodsIn } from '../../../cluster/base/proto-files.ts'
import { decodeMessage, messageTypeOf } from '../../../cluster/definitions/clients/grpc/messages.ts'

const verbs = { read: 'get|read|range|lookup', write: 'put|set|write', delete: 'delete|del|remove' }

const errorNames = /^(err|redirect|(not|wrong)_?leader)/i

/** By the name of a field, in lower case and without underscores. */
const placeholders: readonly (readonly [RegExp, string])[] = [
  [/^(key|k)$/, '{key}'],
  [/^(value|val|v|data)$/, '{value}'],
  [/^clientid$/, '{clientId}'],
  [/^(serial|seq|sequence)(num|number|no)?$/, '{serial}'],
  [/^(request|req)id$/, '{requestId}'],
]

/** `file` is relative to the current directory, in which the definition is written. Throws a `DefinitionError`. */
export function grpcRequests(file: string): string {
  const methods = [...methodsIn('proto', [resolve(file)]).values()]
  const operations = Object.entries(verbs).flatMap(([operation, verb]) => {
    const names = new RegExp(`/(client|kv)?_?(${verb})_?(key|val|value|range)?$`, 'i')
    const method = methods.find(({ hasResponseStream, path }) => names.test(path) && !hasResponseStream)
    if (method === undefined && operation === 'delete') return []
    const lines = method ? requestOf(operation, method) : ['grpc: SERVICE/METHOD', "body: { key: '{key}' }"]
    return [`  ${operation}:`, ...lines.map((line) => `    ${line}`)]
  })
  const fieldsOf = (type: Type): string => `(${Object.keys(type.fields).join(', ')})`
  return `# The methods in this file, with the fields of their requests and responses:
${methods.map((each) => `#   ${each.path.slice(1)} ${fieldsOf(each.request)} -> ${fieldsOf(each.response)}`).join('\n')}
proto: ${JSON.stringify(file)}

# These requests are guessed from the names. See "gRPC" in docs/recipes.md.
# \`value\` is the path to the result in the response. You can add cas, with {from} and {to}.
operations:
${operations.join('\n')}

# The statuses or conditions that prove a request had no effect. Any other error is indeterminate.
# surelyFailed: [FAILED_PRECONDITION, { error: /not the leader/ }]

# Sends a refused request on to the leader.
# follow: { leader_id: '{id}' }

# Lets faults aim at the leader.
# leads: { grpc: SERVICE/METHOD, when: { role: LEADER } }
`
}

function requestOf(operation: string, { path, request, response }: Method): string[] {
  const body = request.fieldsArray.flatMap(({ name, repeated, resolvedType }) => {
    const placeholder = repeated || resolvedType ? undefined : placeholderFor(name)
    return placeholder && (placeholder !== '{value}' || operation === 'write') ? `${name}: '${placeholder}'` : []
  })
  const value = operation === 'read' ? valuePath(response) : undefined
  const success = successIn(response)
  const absent = value && absenceIn(response, success)
  return [
    `grpc: ${path.slice(1)}`,
    `body: { ${body.join(', ')} }`,
    ...(value ? [`value: ${value}`] : []),
    ...(success ? [`ok: { ${success} }`] : []),
    ...(absent ? [`absent: { ${absent} }`] : []),
  ]
}

/** The entries of a condition. Without one, a refusal with the status `OK` would count as a success. */
function successIn(response: Type): string | undefined {
  const flag = flagIn(response, /^(success|ok)$/i)
  if (flag) return `${flag}: true`
  const unset = decodeMessage(response, new Uint8Array())
  // A hint outside of a oneof may accompany a success too.
  const errors = response.fieldsArray
    .filter(
      ({ name, partOf }) => errorNames.test(name) || (/hint|leader/i.test(name) && (partOf?.oneof.length ?? 0) > 1),
    )
    .filter(({ map, repeated }) => !map && !repeated)
    .map(({ name }) => `${name}: ${unset[name] === '' ? "['', OK]" : unset[name]}`)
  return codeIn(response, /(?<!not_)(?<![^_])(ok|success)$/i) ?? (errors.join(', ') || undefined)
}

function absenceIn(response: Type, success: string | undefined): string | undefined {
  const found = flagIn(response, /^(key_?)?(found|exists)$/i)
  const code = codeIn(response, /(?<!leader_?)not_?found$|no_?(such_?)?key$/i)
  return code ?? (found && `${found}: false${success ? `, ${success}` : ''}`)
}

function flagIn(response: Type, names: RegExp): string | undefined {
  return response.fieldsArray.find(({ name, type }) => type === 'bool' && names.test(name))?.name
}

/** The entry of a condition on the first enum that has such a value. */
function codeIn(response: Type, values: RegExp): string | undefined {
  return response.fieldsArray.flatMap(({ name, repeated, resolvedType }) => {
    const known = !repeated && resolvedType && 'values' in resolvedType ? Object.values(resolvedType.valuesById) : []
    return known.filter((value) => values.test(value)).map((value) => `${name}: ${value}`)
  })[0]
}

function valuePath(type: Type, depth = 2): string | undefined {
  const paths = type.fieldsArray.map((field) => {
    const [owner, path] = [messageTypeOf(field), field.repeated ? `${field.name}.0` : field.name]
    const inner = owner && depth > 0 ? valuePath(owner, depth - 1) : undefined
    if (inner) return `${path}.${inner}`
    return !owner && placeholderFor(field.name) === '{value}' ? `${path}|unjson` : undefined
  })
  return paths.find((path) => path !== undefined)
}

function placeholderFor(name: string): string | undefined {
  return placeholders.find(([names]) => names.test(name.toLowerCase().replaceAll('_', '')))?.[1]
}
