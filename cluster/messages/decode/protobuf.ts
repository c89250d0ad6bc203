/** Decodes the messages of gRPC with the user's `.proto` files. */
import { methodsIn } from '../../base/proto-files.ts'
import { LackingProto } from './reading/input.ts'
import { plainValue } from './reading/values.ts'

/** `method` is the path of the call: `/package.Service/Method`. Throws `Undecodable`. */
export type ProtobufDecoder = (payload: Buffer, method: string, isRequest: boolean) => unknown

/** Zeros and empty lists are not sent, so they are filled in. */
const conversion = { defaults: true, arrays: true, objects: true, longs: BigInt, enums: String }

/** Throws a `DefinitionError` if the files are not valid. */
export function protobufDecoder(files: readonly string[]): ProtobufDecoder {
  const methods = methodsIn('messages.proto', files)
  return (payload, method, isRequest) => {
    const type = methods.get(method)?.[isRequest ? 'request' : 'response']
    if (type === undefined) throw new LackingProto(`\`messages.proto\` does not have the method ${method}`)
    try {
      return plainValue(type.toObject(type.decode(payload), conversion))
    } catch {
      throw new LackingProto(`a message of ${method} does not match the type ${type.name} in \`messages.proto\``)
    }
  }
}
