/** Reads the gRPC methods in the user's `.proto` files, for the clients and for the messages between the nodes. */
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import type { Root, Type } from 'protobufjs'
import { DefinitionError } from './definition-error.ts'

export interface Method {
  /** The path of its calls: `/package.Service/Method`. */
  readonly path: string
  readonly request: Type
  readonly response: Type
  readonly hasRequestStream: boolean
  readonly hasResponseStream: boolean
}

/** By their paths. */
export type Methods = ReadonlyMap<string, Method>

const loaded = new Map<string, Methods>()

/** Reads the files once, as a simulation replaces the file system. Throws a `DefinitionError` that names `field`. */
export function methodsIn(field: string, files: readonly string[]): Methods {
  const key = files.join('\n')
  return loaded.getOrInsertComputed(key, () => readMethods(field, files))
}

function readMethods(field: string, files: readonly string[]): Methods {
  const require = createRequire(import.meta.url)
  const protobuf: typeof import('protobufjs') = require('protobufjs')
  const missing = files.find((file) => !existsSync(file))
  if (missing !== undefined) throw new DefinitionError(`${field}: there is no file ${missing}`)
  const root: Root = new protobuf.Root()
  // Most imports that are not at hand only declare options. If one declares a type, `resolveAll` reports that.
  const skipped = new Set<string>()
  root.resolvePath = (origin, target) => {
    if (origin === '') return target
    const directories = [...ancestorsOf(origin), dirname(require.resolve('protobufjs'))]
    const found = directories.map((directory) => join(directory, target)).find((path) => existsSync(path))
    if (found === undefined) skipped.add(target)
    return found ?? null
  }
  try {
    root.loadSync([...files], { keepCase: true }).resolveAll()
  } catch (error) {
    const advice = skipped.size === 0 ? '' : `. Also list the imports that were not found: ${[...skipped].join(', ')}`
    throw new DefinitionError(`${field} cannot be read: ${error instanceof Error ? error.message : error}${advice}`)
  }
  const methods = new Map<string, Method>()
  const visit = (item: object): void => {
    if (item instanceof protobuf.Namespace) item.nestedArray.forEach(visit)
    if (!(item instanceof protobuf.Service)) return
    for (const method of item.methodsArray) {
      const { resolvedRequestType: request, resolvedResponseType: response } = method
      const { requestStream: hasRequestStream = false, responseStream: hasResponseStream = false } = method
      const path = `/${item.fullName.slice(1)}/${method.name}`
      if (request && response) methods.set(path, { path, request, response, hasRequestStream, hasResponseStream })
    }
  }
  visit(root)
  if (methods.size > 0) return methods
  throw new DefinitionError(
    `${field} declares no service; for Protocol Buffers without gRPC, use messages.decode between nodes, and a client program for operations`,
  )
}

function ancestorsOf(path: string): string[] {
  const parent = dirname(path)
  return parent === path ? [] : [parent, ...ancestorsOf(parent)]
}
