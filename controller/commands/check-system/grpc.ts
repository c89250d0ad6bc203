/** The step of `check-system` that looks for gRPC at the port for clients, after the system has failed to start. */
import { isObject } from '../../../cluster/base/schema.ts'
import { servesGrpc } from '../../../cluster/definitions/clients/grpc/connection.ts'
import type { DefinedNode } from '../../../cluster/interfaces/defined-node.ts'
import type { SystemKind, Written } from '../../../cluster/interfaces/system-kind.ts'

/** A server of gRPC may silently close other connections, so the error of an HTTP request does not reveal it. */
export async function grpcAdvice(
  { written }: Pick<SystemKind, 'written'>,
  node?: Pick<DefinedNode, 'address' | 'id'>,
): Promise<string | undefined> {
  if (node === undefined || !sendsOtherProtocol(written) || !(await servesGrpc(node.address))) return undefined
  return (
    `${node.id} serves gRPC at its port for clients. To use it, a definition needs \`proto: FILE.proto\`, \`grpc\` in ` +
    'place of `request`, and no `ready.http` at that port. `npx faultline init FILE.proto` writes one'
  )
}

/** Commands and clients in code may use gRPC without a `.proto` file in the definition. */
function sendsOtherProtocol(written: Written | undefined): boolean {
  const requests = written?.format === 'YAML' ? [written.fields.ready, ...Object.values(written.operations ?? {})] : []
  return requests.some((each) => isObject(each) && (each.request ?? each.line ?? each.http) !== undefined)
}
