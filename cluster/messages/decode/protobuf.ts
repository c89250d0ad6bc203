/** Decodes the messages of gRPC with the user's `.proto` files. */
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import type { Root, Type } from 'protobufjs'
import { DefinitionError } from '../../base/definition-error.ts'
import { Undecodable } from './input.ts'
import { plainValue } from './values.ts'

/** `method` is the path of the call: `/package.Service/Method`. Throws `Undecodable`. */
export type ProtobufDecoder = (payload: Buffer, method: string, isRequest: boolean) => unknown

/** Zeros and empty lists are not sent, so they are filled in. */
const conversion = { defaults: true, arrays: true, objects: true, longs: BigInt, enums: String }

const decoders = new Map<string, ProtobufDecoder>()

/** Reads the files once, as a simulation replaces the file system. Throws a `DefinitionError` if they are not valid. */
export function protobufDecoder(files: readonly string[]): ProtobufDecoder {
  const key = files.join('\n')
  const decoder = decoders.get(key) ?? decoderOf(methodsIn(files))
  decoders.set(key, decoder)
  return decoder
}

type Methods = Map<string, { request: Type; response: Type }>

function decoderOf(methods: Methods): ProtobufDecoder {
  return (payload, method, isRequest) => {
    const type = methods.get(method)?.[isRequest ? 'request' : 'response']
    if (type === undefined) throw new Undecodable(`\`messages.proto\` does not have the method ${method}`)
    try {
      return plainValue(type.toObject(type.decode(payload), conversion))
    } catch {
      throw new Undecodable(`a message of ${method} does not match the type ${type.name} in \`messages.proto\``)
    }
  }
}

function methodsIn(files: readonly string[]): Methods {
  const require = createRequire(import.meta.url)
  const protobuf: typeof import('protobufjs') = require('protobufjs')
  const missing = files.find((file) => !existsSync(file))
  if (missing !== undefined) throw new DefinitionError(`messages.proto: there is no file ${missing}`)
  const root: Root = new protobuf.Root()
  // Most imports that are not at hand only declare options. If one declares a type, `resolveAll` reports that.
  root.resolvePath = (origin, target) =>
    origin === '' ? target : findImport(target, [...ancestorsOf(origin), dirname(require.resolve('protobufjs'))])
  try {
    root.loadSync([...files], { keepCase: true }).resolveAll()
  } catch (error) {
    throw new DefinitionError(`messages.proto cannot be read: ${error instanceof Error ? error.message : error}`)
  }
  const methods: Methods = new Map()
  const visit = (item: object): void => {
    if (item instanceof protobuf.Namespace) item.nestedArray.forEach(visit)
    if (!(item instanceof protobuf.Service)) return
    for (const { name, resolvedRequestType: request, resolvedResponseType: response } of item.methodsArray)
      if (request && response) methods.set(`/${item.fullName.slice(1)}/${name}`, { request, response })
  }
  visit(root)
  if (methods.size > 0) return methods
  throw new DefinitionError(
    'messages.proto declares no service; for Protocol Buffers without gRPC, use messages.decode',
  )
}

function findImport(target: string, directories: readonly string[]): string | null {
  return directories.map((directory) => join(directory, target)).find((path) => existsSync(path)) ?? null
}

function ancestorsOf(path: string): string[] {
  const parent = dirname(path)
  return parent === path ? [] : [parent, ...ancestorsOf(parent)]
}
