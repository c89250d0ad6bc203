/** Loads the file of `messages.decode`, in the controller and again in the process of the proxies. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { DefinitionError } from '../base/definition-error.ts'
import { loadModule } from '../base/modules.ts'
import { isObject } from '../base/schema.ts'
import type { Decode, MessageFormats } from '../interfaces/message-formats.ts'

/** Formats as JSON, with the file of `decode` in place of the function. */
export interface PortableFormats {
  readonly proto?: MessageFormats['proto']
  readonly streams?: MessageFormats['streams']
  readonly decode?: string | undefined
}

const files = new WeakMap<Decode, string>()

export function loadFormats({ decode, proto, streams }: PortableFormats, directory = '.'): MessageFormats {
  return {
    ...(proto !== undefined && { proto }),
    ...(streams !== undefined && { streams }),
    ...(decode !== undefined && { decode: loadDecode(resolve(directory, decode)) }),
  }
}

/** Leaves out a `decode` that is not in a separate file. */
export function portableFormats(formats: MessageFormats = {}): PortableFormats {
  return { ...formats, decode: formats.decode && files.get(formats.decode) }
}

function loadDecode(path: string): Decode {
  if (!existsSync(path)) throw new DefinitionError(`messages.decode: there is no file ${path}`)
  const loaded = loadModule(path, `messages.decode names ${path}, which`)
  const exported = isObject(loaded) ? (loaded.default ?? loaded.decode) : loaded
  if (typeof exported !== 'function')
    throw new DefinitionError(`messages.decode: ${path} exports no function; write \`export default (bytes) => …\``)
  const decode = exported as Decode
  files.set(decode, path)
  return decode
}
