/** Writes the formats of this folder, as far as the tests need them. */
import protobuf from 'protobufjs'

type Part = string | Uint8Array | readonly number[]
type Struct = Readonly<Record<string, unknown>>

export function bytes(...parts: Part[]): Buffer {
  return Buffer.concat(parts.map((part) => Buffer.from(part)))
}

export function uint64(value: number): Buffer {
  return Buffer.from(value.toString(16).padStart(16, '0'), 'hex')
}

export const sized = (part: Buffer): Buffer => bytes(uint64(part.length), part)
export const chunk = (part: Buffer): Buffer => bytes(`${part.length.toString(16)}\r\n`, part, '\r\n')

/** Protocol Buffers, from the values by the numbers of their fields. */
export function proto(fields: Readonly<Record<number, number | Buffer | Buffer[] | undefined>>): Buffer {
  const writer = protobuf.Writer.create()
  for (const [field, values = []] of Object.entries(fields))
    for (const value of [values].flat())
      if (typeof value === 'number') writer.uint32(Number(field) * 8).uint64(value)
      else writer.uint32(Number(field) * 8 + 2).bytes(value)
  return Buffer.from(writer.finish())
}

export const chunked = 'Transfer-Encoding: chunked\r\n\r\n'
export const streamResponse = `HTTP/1.1 200 OK\r\n${chunked}`
export const etcdRequest = (line: string, end = '\r\n'): string => `${line} HTTP/1.1\r\nX-Etcd-Cluster-Id: c\r\n${end}`

export function messagePack(value: unknown): Buffer {
  if (value === null) return bytes([0xc0])
  if (typeof value === 'boolean') return bytes([value ? 0xc3 : 0xc2])
  if (typeof value === 'number') return bytes([0xcf], uint64(value))
  if (typeof value === 'string') return bytes(value.length < 32 ? [0xa0 + value.length] : [0xd9, value.length], value)
  if (Array.isArray(value)) return bytes([0x90 + value.length], ...value.map(messagePack))
  const fields = Object.entries(value as Struct).filter(([, item]) => item !== undefined)
  return bytes([0x80 + fields.length], ...fields.flat().map(messagePack))
}

export function hashicorpRequest(type: number, fields: Struct): Buffer {
  return bytes([type], messagePack({ ProtocolVersion: 3, ...fields }))
}

export function hashicorpResponse(fields: Struct | null, error = ''): Buffer {
  return bytes(messagePack(error), messagePack(fields))
}

/** A stream of gob with these structs. Each gets its own type, and all types have the name `Request`. */
export function gob(...structs: Struct[]): Buffer {
  const blocks: Buffer[] = []
  const uint = (value: number) => bytes(value < 128 ? [value] : value < 256 ? [255, value] : [254, value >> 8, value])
  const counted = (part: Part) => bytes(uint(part.length), part)
  const define = (kind: number, ...description: Part[]): number => {
    const id = 64 + blocks.length
    blocks.push(bytes(uint(2 * id - 1), [kind, 1, 1], counted('Request'), [0, 1], ...description, [0, 0]))
    return id
  }
  const typeOf = (value: unknown): number => {
    if (typeof value !== 'object') return typeof value === 'string' ? 6 : typeof value === 'number' ? 3 : 1
    if (Array.isArray(value)) return define(2, uint(2 * typeOf(value[0])))
    const field = ([name, item]: [string, unknown]) => bytes([1], counted(name), [1], uint(2 * typeOf(item)), [0])
    const fields = Object.entries(value as Struct).map(field)
    return define(3, uint(fields.length), ...fields)
  }
  const encoded = (value: unknown): Buffer => {
    if (typeof value !== 'object') return typeof value === 'string' ? counted(value) : uint(Number(value))
    if (Array.isArray(value)) return bytes(uint(value.length), ...value.map(encoded))
    const sent = [...Object.values(value as Struct).entries()].filter(([, item]) => item)
    return bytes(...sent.flatMap(([at, item], place) => [uint(at - (sent[place - 1]?.[0] ?? -1)), encoded(item)]), [0])
  }
  for (const struct of structs) blocks.push(bytes(uint(2 * typeOf(struct)), encoded(struct)))
  return bytes(...blocks.map(counted))
}
