/** The step of `check-system` that looks for gRPC at the port for clients, after the system has failed to start. */
import { readFileSync } from 'node:fs'
import { isObject } from '../../../cluster/base/schema.ts'
import { servesGrpc } from '../../../cluster/definitions/clients/grpc/connection.ts'
import { parseText } from '../../../cluster/definitions/yaml/read-fields.ts'
import type { DefinedNode } from '../../../cluster/interfaces/defined-node.ts'

/** A server of gRPC may silently close other connections, so the error of an HTTP request does not reveal it. */
export async function grpcAdvice(
  system: string,
  node?: Pick<DefinedNode, 'address' | 'id'>,
): Promise<string | undefined> {
  if (node === undefined || !sendsOtherProtocol(system) || !(await servesGrpc(node.address))) return undefined
  return (
    `${node.id} serves gRPC at its port for clients. To use it, a definition needs \`proto: FILE.proto\`, \`grpc\` in ` +
    'place of `request`, and no `ready.http` at that port. `npx faultline init FILE.proto` writes one'
  )
}

/** Commands and clients in code may use gRPC without a `.proto` file in the definition. */
function sendsOtherProtocol(system: string): boolean {
  const fields = /\.(ya?ml|json)$/i.test(system) && parseText(readFileSync(system, 'utf8'))
  const requests = isObject(fields) ? [fields.ready, ...Object.values(fields.operations ?? {})] : []
  return requests.some((each) => isObject(each) && (each.request ?? each.line ?? each.http) !== undefined)
}
