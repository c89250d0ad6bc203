/** The part of the template of `init` for a gRPC service. It guesses the requests from the names in a `.proto` file. */
import { resolve } from 'node:path'
import type { Type } from 'protobufjs'
import { type Method, methodsIn } from '../../cluster/base/proto-files.ts'
import { messageTypeOf } from '../../cluster/clients/grpc/messages.ts'

const verbs = { read: 'get|read|range|lookup', write: 'put|set|write', delete: 'delete|del|remove' }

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

# These requests are guessed from the names. See "gRPC" in docs/definitions.md.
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
  const flag = (names: RegExp) => response.fieldsArray.find(({ name, type }) => type === 'bool' && names.test(name))
  const [success, found] = [flag(/^(success|ok)$/i), flag(/^(key_?)?(found|exists)$/i)]
  const value = operation === 'read' ? valuePath(response) : undefined
  return [
    `grpc: ${path.slice(1)}`,
    `body: { ${body.join(', ')} }`,
    ...(value ? [`value: ${value}`] : []),
    ...(success ? [`ok: { ${success.name}: true }`] : []),
    ...(value && found ? [`absent: { ${found.name}: false${success ? `, ${success.name}: true` : ''} }`] : []),
  ]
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
