/** Decodes the payload of a frame: with the definition's function, as Protocol Buffers, as JSON, or as a form. */
import { brotliDecompressSync, unzipSync } from 'node:zlib'
import type { Decode, DecodeContext, Decoded } from '../../interfaces/message-formats.ts'
import { withNestedJson } from './nested-json.ts'
import type { ProtobufDecoder } from './protobuf.ts'
import type { Frame, RawFrame } from './reading/frame.ts'
import { LackingProto, messageBytesAtMost, Undecodable } from './reading/input.ts'
import { parsedJson, plainValue, textOf } from './reading/values.ts'

export interface Decoders {
  readonly decode?: Decode | undefined
  readonly protobuf?: ProtobufDecoder | undefined
}

export type Side = Pick<DecodeContext, 'isFromOpener' | 'state'>

/** The start of a handshake, a ping or a packet of Socket.IO. */
const socketIoStart = /^(?:0\{|[1-6](?:probe)?(?:$|[^ -~])|4[0-6](?:$|[^ -~]|[\d{[/]))/

/** Returns the frame without its compression, which shows its real size. Throws `Undecodable`. */
export function uncompressed(frame: Frame): Frame {
  if ('decoded' in frame || frame.encoding === undefined || frame.payload.length === 0) return frame
  return { ...frame, payload: decompressed(frame), encoding: undefined }
}

/** Returns the messages of a frame, which is usually one. Throws `Undecodable`. */
export function messagesIn(frame: Frame, side: Side, decoders: Decoders): Decoded[] {
  return ('decoded' in frame ? [frame.decoded] : decodePayload(frame, side, decoders)).map((message) => {
    const body = withNestedJson(message.body)
    return body === message.body ? message : { ...message, body }
  })
}

function decodePayload(frame: RawFrame, side: Side, { decode, protobuf }: Decoders): Decoded[] {
  const { transport, exchange, contentType } = frame
  const path = exchange?.path ?? ''
  if (frame.payload.length === 0 && transport !== 'grpc') return [side.isFromOpener ? queryOf(path) : {}]
  const payload = decompressed(frame)
  const decoded = decode && callDecode(decode, payload, { ...side, transport, path: exchange?.path })
  if (decoded) return decoded.body === undefined ? [] : [decoded]
  if (transport === 'grpc') {
    if (protobuf) return [{ body: protobuf(payload, path, side.isFromOpener) }]
    const body = parsedJson(payload.toString())
    if (body === undefined) throw new LackingProto('they use gRPC, and the definition has no `messages.proto`')
    return [{ body }]
  }
  const text = payload.toString()
  const mayBeSocketIo = transport === 'websocket' || path.includes('EIO=')
  if (mayBeSocketIo && socketIoStart.test(text)) return text.split('\x1e').flatMap(socketIoMessage)
  const body = parsedJson(text)
  if (body !== undefined) return [{ body }]
  if (textOf(payload) === undefined) throw new Undecodable('a body is neither JSON nor text')
  if (contentType?.includes('x-www-form-urlencoded')) return [{ body: fieldsOf(text) }]
  const lines = text.trim().split('\n').map(parsedJson)
  return lines.includes(undefined) ? [{ body: text }] : lines.map((body) => ({ body }))
}

/** Calls the definition's function. Its mistakes become `Undecodable`, so they cannot fail a run. */
export function callDecode(decode: Decode, bytes: Buffer, context: DecodeContext): Decoded | undefined {
  let result: unknown
  try {
    const decoded = decode(bytes, context)
    if (decoded === undefined || decoded === null) return undefined
    const isDecoded = typeof decoded === 'object' && ('body' in decoded || 'length' in decoded)
    if (isDecoded) {
      const { body, type } = decoded
      return {
        ...decoded,
        ...(body !== undefined && { body: plainValue(body) }),
        ...(type !== undefined && { type: String(type) }),
      }
    }
    result = decoded
  } catch (error) {
    throw new Undecodable(`\`decode\` threw an exception: ${error instanceof Error ? error.message : String(error)}`)
  }
  if (!(result instanceof Promise)) throw new Undecodable('`decode` returned no object with `body` or `length`')
  result.catch(() => {})
  throw new Undecodable('`decode` returned a promise, but it must be synchronous')
}

function decompressed({ payload, encoding = 'identity' }: RawFrame): Buffer {
  if (encoding === 'identity') return payload
  try {
    return (encoding === 'br' ? brotliDecompressSync : unzipSync)(payload, { maxOutputLength: messageBytesAtMost })
  } catch {
    throw new Undecodable(`a body with the encoding ${encoding.slice(0, 20)} cannot be decompressed`)
  }
}

/** The query of a request without a body takes the place of the body. */
function queryOf(path: string): Decoded {
  const at = path.indexOf('?')
  return at < 0 ? {} : { type: path.slice(0, at), body: fieldsOf(path.slice(at + 1)) }
}

/** Values that are JSON, such as numbers, are parsed. */
function fieldsOf(form: string): Record<string, unknown> {
  return Object.fromEntries([...new URLSearchParams(form)].map(([name, value]) => [name, parsedJson(value) ?? value]))
}

/**
 * An event is `42`, a namespace, an id if it wants a reply, and `["name", arguments…]`. The reply begins with `43`. Other
 * packets only maintain the connection. See https://socket.io/docs/v4/socket-io-protocol/.
 */
function socketIoMessage(packet: string): Decoded[] {
  if (/^4[56]/.test(packet)) throw new Undecodable('an event of Socket.IO has binary attachments')
  const [prefix, type, id] = /^4([23])(?:\/[^,]*,)?(\d*)(?=\[)/.exec(packet) ?? []
  if (prefix === undefined) return []
  const items = parsedJson(packet.slice(prefix.length))
  if (!Array.isArray(items)) throw new Undecodable('an event of Socket.IO is not valid')
  const names = type === '3' ? { replyTo: id ?? '' } : { type: String(items.shift()), ...(id && { id }) }
  return [{ ...names, body: items.length === 1 ? items[0] : items }]
}
