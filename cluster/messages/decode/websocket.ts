/** Reads the messages of a WebSocket (RFC 6455), also compressed ones (RFC 7692). */
import { constants, inflateRawSync } from 'node:zlib'
import type { Direction } from './reading/frame.ts'
import { checkSize, type Input, messageBytesAtMost, type Reading, Undecodable } from './reading/input.ts'

/** A compressed message may refer to this many bytes of the earlier ones. */
const windowBytes = 32_768
/** About what an empty buffer needs. */
const bytesPerFragment = 128
const flushMarker = Buffer.from([0, 0, 0xff, 0xff])

export function* readWebSocket({ input, emit, boundary }: Direction): Reading {
  let window: Buffer = Buffer.alloc(0)
  for (;;) {
    let { payload, isCompressed } = yield* readMessage(input, boundary)
    if (isCompressed) {
      payload = inflated(payload, window)
      window = Buffer.concat([window, payload.subarray(-windowBytes)]).subarray(-windowBytes)
    }
    emit({ transport: 'websocket', payload, readableAt: input.offset })
    boundary()
  }
}

/** Joins the fragments of a message, and skips control frames such as pings. */
function* readMessage(input: Input, boundary: () => void): Reading<{ payload: Buffer; isCompressed: boolean }> {
  const fragments: Buffer[] = []
  let [size, isCompressed] = [0, false]
  input.readerBytes = () => size + bytesPerFragment * fragments.length
  for (;;) {
    const { flags, payload } = yield* readFrame(input)
    const opcode = flags & 0x0f
    if (opcode >= 8) {
      if (fragments.length === 0) boundary()
      continue
    }
    if (opcode > 2 || (opcode === 0) !== fragments.length > 0) throw new Undecodable('a WebSocket frame is not valid')
    if (opcode !== 0) isCompressed = (flags & 0x40) !== 0
    fragments.push(payload)
    size += payload.length + 1
    checkSize(size)
    if (flags & 0x80) return { payload: fragments.length === 1 ? payload : Buffer.concat(fragments), isCompressed }
  }
}

/** Returns a copy of the payload, without its mask. */
function* readFrame(input: Input): Reading<{ flags: number; payload: Buffer }> {
  const head = (yield* input.take(2)).readUInt16BE()
  let length = head & 0x7f
  if (length === 126) length = (yield* input.take(2)).readUInt16BE()
  else if (length === 127) length = Number((yield* input.take(8)).readBigUInt64BE())
  const mask = head & 0x80 ? (yield* input.take(4)).readUInt32LE() : 0
  const payload = Buffer.from(yield* input.take(length))
  if (mask !== 0) for (let at = 0; at < length; at++) payload[at] = (payload[at] ?? 0) ^ (mask >>> (8 * (at & 3)))
  return { flags: head >> 8, payload }
}

/** The window does no harm if the nodes have agreed not to use it, so the handshake need not be read. */
function inflated(payload: Buffer, window: Buffer): Buffer {
  try {
    return inflateRawSync(Buffer.concat([payload, flushMarker]), {
      finishFlush: constants.Z_SYNC_FLUSH,
      maxOutputLength: messageBytesAtMost,
      ...(window.length > 0 && { dictionary: window }),
    })
  } catch {
    throw new Undecodable('a WebSocket message cannot be decompressed')
  }
}
