/** Reads the field `operations` of a definition in YAML: an object of requests or, beside `client`, names and their settings. */
import { DefinitionError } from '../../base/definition-error.ts'
import type { ClientFields, OperationFields, Sender } from './schema.ts'

/** The fields of each operation. Throws a `DefinitionError` unless either `client` or a request executes it. */
export function operationsIn({ client = '', operations }: Pick<ClientFields, 'client' | 'operations'>) {
  const hasClient = client.trim() !== ''
  if (Array.isArray(operations) && !hasClient)
    throw new DefinitionError(
      'operations is a list; expected a request or command for each operation, or the field client',
    )
  const entries = [operations]
    .flat()
    .flatMap((each) => Object.entries(typeof each === 'string' ? { [each]: null } : each))
    .map(([name, fields]): [string, OperationFields] => [name, fields ?? {}])
  for (const [name, fields] of entries) {
    if (!hasClient && isForClient(fields))
      throw new DefinitionError(
        `operations.${name} has no request; expected request, grpc, line or command in it, or the field client`,
      )
    const misplaced = ([...senders, 'version', 'stream'] as const).find((each) => each in fields)
    if (hasClient && misplaced !== undefined)
      throw new DefinitionError(
        `operations.${name} has ${misplaced}; expected only value, ok, absent, mismatch, surelyFailed or fromAbsent, because client executes it`,
      )
  }
  return Object.fromEntries(entries)
}

/** Adds headers to the requests of an operation that can carry them. Its own headers win. */
export function withHeaders(
  fields: OperationFields,
  headers: NonNullable<OperationFields['headers']>,
): OperationFields {
  if (Object.keys(headers).length === 0 || fields.stream) return fields
  const added = <Request extends Sender>(request: Request): Request =>
    (request.request ?? request.grpc) === undefined
      ? request
      : { ...request, headers: { ...headers, ...request.headers } }
  const { fromAbsent } = fields
  return { ...added(fields), ...(typeof fromAbsent === 'object' && { fromAbsent: added(fromAbsent) }) }
}

const senders = ['request', 'grpc', 'line', 'command'] as const

/** Whether an operation has no request, so that the client program executes it. */
export function isForClient(fields: OperationFields): boolean {
  return senders.every((name) => fields[name] === undefined)
}
