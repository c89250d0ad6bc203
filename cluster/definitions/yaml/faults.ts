/** The field `faults` of a definition in YAML: its schema, and the faults that it describes. */
import * as v from 'valibot'
import { DefinitionError } from '../../base/definition-error.ts'
import { described, object, record, wholeAbove0 } from '../../base/schema.ts'
import type { Fault } from '../../interfaces/fault.ts'
import { patternOf } from '../clients/conditions.ts'
import { defaultTimeoutMs, ownFault } from '../define-fault.ts'
import { codeOfSteps, type Step } from '../fault-steps.ts'

const text = (description: string) => described(description, v.optional(v.string()))

const stepFields = {
  command: text('A command. It runs without a shell, in the directory of this file.'),
  request: text('The method and path of an HTTP request to the node: POST /compact.'),
  grpc: text('The service and method of a gRPC request to the node: Admin/Compact.'),
  body: described('The body of the request, sent as JSON or as the message of gRPC.', v.optional(v.unknown())),
}

const step = v.union([v.string(), object(stepFields)], 'a command, or an object with request and body')

const fault = object({
  summary: text('One line about the fault, for faultline list.'),
  targets: described(
    'The nodes that the fault can target: leader, follower, one, minority, majority, all, or names of nodes. Default: one.',
    v.optional(v.pipe(v.array(v.string(), 'a list of targets'), v.minLength(1, 'at least one target'))),
  ),
  begin: described('The command or request that causes the fault. It runs once for each target node.', step),
  end: described('The command or request that undoes the fault.', v.optional(step)),
  evidence: described(
    'The evidence that the fault took effect. Default: the output of begin, which must not be empty.',
    v.optional(
      object({
        ...stepFields,
        value: text('The path to a value in JSON output, such as header.revision.'),
        pattern: text('A regular expression that the output, or that value, must match.'),
      }),
    ),
  ),
  timeoutMs: described(
    'The timeout of each command or request, in milliseconds. Default: 20000.',
    v.optional(wholeAbove0),
  ),
})

export const faultsField = described(
  'Your own faults by name. Select them with --faults NAME. Campaigns include them.',
  v.nullish(record(fault)),
)

/** Returns the function that sends a request. `field` is its path in the definition. */
type SenderOf<Client> = (
  field: string,
  request: Exclude<v.InferOutput<typeof step>, string>,
) => (client: Client) => Promise<unknown>

/** `file` is that of the definition. Throws a `DefinitionError` that names the wrong field. */
export function faultsIn<Client>(
  faults: NonNullable<v.InferOutput<typeof faultsField>>,
  file: string,
  senderOf: SenderOf<Client>,
): Fault[] {
  return Object.entries(faults).map(([name, { begin, end, evidence = {}, timeoutMs = defaultTimeoutMs, ...named }]) => {
    const { pattern, value, ...source } = evidence
    const code = codeOfSteps({
      file,
      timeoutMs,
      begin: stepOf(`faults.${name}.begin`, begin, senderOf),
      end: end === undefined ? undefined : stepOf(`faults.${name}.end`, end, senderOf),
      evidence: {
        step: Object.keys(source).length === 0 ? undefined : stepOf(`faults.${name}.evidence`, source, senderOf),
        value,
        pattern: pattern === undefined ? undefined : patternOf(`faults.${name}.evidence.pattern`, pattern),
      },
    })
    return ownFault({ name, ...named }, code)
  })
}

function stepOf<Client>(field: string, given: v.InferOutput<typeof step>, senderOf: SenderOf<Client>): Step<Client> {
  const { body, command, grpc, request } = typeof given === 'string' ? { command: given } : given
  const isRequest = (words: string): boolean => /^[A-Z]+ +\//.test(words.trim())
  if (grpc !== undefined && (command ?? request) === undefined) return { send: senderOf(field, { grpc, body }) }
  if (request !== undefined && (command ?? grpc) === undefined) {
    if (isRequest(request)) return { send: senderOf(field, { request, body }) }
    throw new DefinitionError(`${field}.request is '${request}'; expected a method and a path: POST /compact`)
  }
  if (!command?.trim() || (request ?? grpc) !== undefined || body !== undefined)
    throw new DefinitionError(`${field} needs either a command, or a request with an optional body`)
  if (isRequest(command)) throw new DefinitionError(`${field} is a command; did you mean { request: '${command}' }?`)
  return { command }
}
