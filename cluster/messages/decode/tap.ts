/** Turns the bytes of the connections between nodes into whole messages, and tells when each was delivered. */
import type { Decoded, MessageFormats } from '../../interfaces/message-formats.ts'
import type { Tap, TappedConnection, WireListener, WireMessage } from '../../interfaces/wire.ts'
import { Batches } from '../raft/batches.ts'
import { callDecode, type Decoders, messagesIn, type Side, uncompressed } from './bodies.ts'
import { Framing } from './framing.ts'
import { protobufDecoder } from './protobuf.ts'
import type { Exchange, Frame } from './reading/frame.ts'
import { LackingProto, messageBytesAtMost, OtherProtocol, Undecodable } from './reading/input.ts'
import { DecoderMemory } from './reading/memory.ts'
import { Rejections } from './rejections.ts'
import { type Ids, idsIn, OpenRequests } from './replies.ts'

/** The listener gets at most one gap of each kind for each link, and one for other protocols. */
export function decodingTap(
  listener: WireListener,
  { decode, proto, streams = [] }: MessageFormats = {},
  batches = new Batches(),
  memory = new DecoderMemory(),
): Tap {
  const decoders = { decode, protobuf: proto === undefined ? undefined : protobufDecoder([proto].flat()) }
  const run: Run = {
    listener,
    decoders,
    streams: [streams].flat(),
    batches,
    memory,
    requests: new OpenRequests(),
    gaps: new Set(),
    nextId: 0,
    nowUs: 0,
  }
  return {
    open(from, to, openedUs, port) {
      const rejections = new Rejections((rejection) => listener.rejected?.({ from, to, ...rejection }))
      return openConnection({ run, openedUs, port, rejections, state: {} }, { from, to })
    },
  }
}

/** What all connections share. */
interface Run {
  readonly listener: WireListener
  readonly decoders: Decoders
  readonly streams: readonly string[]
  readonly batches: Batches
  readonly memory: DecoderMemory
  readonly requests: OpenRequests
  readonly gaps: Set<string>
  nextId: number
  /** The time of the bytes that are being decoded. They may cause a gap in another connection. */
  nowUs: number
}

interface Connection {
  readonly run: Run
  readonly openedUs: number
  readonly port: WireMessage['port']
  readonly rejections: Rejections
  /** For the definition's `decode`. It also identifies the connection. */
  readonly state: Record<string, unknown>
}

function openConnection(connection: Connection, { from, to }: Pick<WireMessage, 'from' | 'to'>): TappedConnection {
  const forward = new Stream(connection, { from, to })
  const backward = new Stream(connection, { from: to, to: from }, forward)
  return {
    sent: (sender, bytes, timeUs) => (sender === from ? forward : backward).sent(bytes, timeUs),
    delivered: (sender, count, timeUs) => (sender === from ? forward : backward).delivered(count, timeUs),
    read: (sender, count, timeUs) => (sender === from ? forward : backward).read(count, timeUs),
    delayed: (sender, sinceUs) => (sender === from ? forward : backward).delayed(sinceUs),
    ended(sender, timeUs) {
      const [own, other] = sender === from ? [forward, backward] : [backward, forward]
      own.end(timeUs)
      if (sender === from && !other.isHalfClosed) for (const stream of [own, other]) stream.abandon(timeUs)
      other.isHalfClosed = true
      connection.rejections.ended(timeUs, { isByOpener: sender === from })
    },
    close(timeUs) {
      forward.end(timeUs)
      backward.end(timeUs)
      connection.rejections.ended(timeUs, { isByOpener: false })
      forward.release()
      backward.release()
    },
  }
}

interface InFlight {
  readonly message: WireMessage
  readonly readableAt: number
  /** The size of its frame, and its own share of the memory of that frame. */
  readonly bytes: number
  readonly heldBytes: number
  /** Present if a reply may name it. */
  readonly id: string | number | undefined
}

/** About what a message needs beyond its body. */
const bytesPerMessage = 256

/** One direction of a connection. */
class Stream {
  /** The opposite stream has ended. */
  isHalfClosed = false
  readonly #connection: Connection
  readonly #link: Pick<WireMessage, 'from' | 'to'>
  readonly #side: Side
  readonly #framing: Framing
  readonly #inFlight: InFlight[] = []
  #deliveredBytes = 0
  /** Empty unless the listener follows the reads. */
  readonly #unread: { readonly id: number; readonly readableAt: number }[] = []
  #readBytes = 0
  #delayedSinceUs: number | undefined
  #first: WireMessage | undefined
  /** The memory of the messages in flight, of the first one, and of the last frame, to which a reader may still refer. */
  #held = { inFlight: 0, first: 0, last: 0 }

  constructor(connection: Connection, link: Pick<WireMessage, 'from' | 'to'>, opposite?: Stream) {
    const { decode } = connection.run.decoders
    this.#connection = connection
    this.#link = link
    this.#side = { isFromOpener: opposite === undefined, state: connection.state }
    this.#framing = new Framing({
      isFromOpener: opposite === undefined,
      ...(opposite && { opposite: opposite.#framing }),
      decode:
        decode &&
        ((bytes, path) => callDecode(decode, bytes, { ...this.#side, transport: path ? 'http' : 'tcp', path })),
      streams: connection.run.streams,
      onFrame: (frame) => this.#onFrame(frame),
      onGrpcError: (exchange, code) =>
        connection.rejections.failed(exchange, { protocol: 'grpc', code }, connection.run.nowUs),
      onFailure: (error) => this.#gap(error),
      memory: connection.run.memory,
      kept: {
        // These are often the same message.
        bytes: () => Math.max(this.#held.inFlight, this.#held.first, this.#held.last),
        drop: () => {
          this.#inFlight.length = 0
          this.#first = undefined
          this.#held = { inFlight: 0, first: 0, last: 0 }
        },
      },
    })
  }

  sent(bytes: Uint8Array, timeUs: number): void {
    this.#connection.run.nowUs = timeUs
    this.#framing.push(bytes)
    // Without a known transport, the bytes cannot be divided into requests.
    if (this.#side.isFromOpener && this.#framing.transport) this.#connection.rejections.sent(bytes.length, timeUs)
    this.#delayedSinceUs = undefined
  }

  delayed(sinceUs: number): void {
    this.#delayedSinceUs = sinceUs
  }

  delivered(count: number, timeUs: number): void {
    const { run, state } = this.#connection
    this.#deliveredBytes += count
    for (let next = this.#inFlight[0]; next && next.readableAt <= this.#deliveredBytes; next = this.#inFlight[0]) {
      const { message, id, bytes } = next
      this.#inFlight.shift()
      this.#held.inFlight -= next.heldBytes
      if (id !== undefined) run.requests.delivered(id, { message, bytes, connection: state })
      run.listener.delivered(message, timeUs, this.isHalfClosed)
      if (run.listener.read) this.#unread.push({ id: message.id, readableAt: next.readableAt })
    }
    this.read(0, timeUs)
  }

  read(count: number, timeUs: number): void {
    this.#readBytes += count
    for (let next = this.#unread[0]; next && next.readableAt <= this.#readBytes; next = this.#unread[0]) {
      this.#unread.shift()
      this.#connection.run.listener.read?.(next.id, timeUs)
    }
  }

  end(timeUs: number): void {
    this.#connection.run.nowUs = timeUs
    this.#framing.close()
  }

  /** Reports the opener's requests, or the responses to them, that are on their way when it ends its stream. */
  abandon(timeUs: number): void {
    const { listener } = this.#connection.run
    for (const { message } of this.#inFlight)
      if (this.#side.isFromOpener ? !message.request : message.request) listener.abandoned?.(message, timeUs)
  }

  release(): void {
    this.#framing.release()
  }

  #onFrame(received: Frame): void {
    let frame = received
    let contents: Decoded[] = [{}]
    try {
      frame = uncompressed(received)
      contents = messagesIn(frame, this.#side, this.#connection.run.decoders)
    } catch (error) {
      if (!(error instanceof Undecodable)) throw error
      this.#gap(error)
    }
    this.#held.last = sizeOf(frame)
    if (!this.#side.isFromOpener) this.#responded(frame)
    for (const content of contents) {
      const bodies = frame.library ? undefined : this.#connection.run.batches.split(content.body)
      // The transport does not say which message of a batch is the reply.
      if (bodies && bodies.length > 1 && frame.exchange) frame.exchange.request = undefined
      const heldBytes = bytesPerMessage + Math.ceil(sizeOf(frame) / contents.length / (bodies?.length ?? 1))
      for (const each of bodies?.map((body) => ({ ...content, body })) ?? [content]) this.#send(frame, each, heldBytes)
    }
    // The receiver may have had the whole body before the transport showed that it was complete.
    this.delivered(0, this.#connection.run.nowUs)
  }

  #responded({ exchange, status: code = 200 }: Frame): void {
    const { rejections, run } = this.#connection
    if (exchange && code >= 400) rejections.failed(exchange, { protocol: 'http', code }, run.nowUs)
    else rejections.responded()
  }

  #send(frame: Frame, content: Decoded, heldBytes: number): void {
    const { exchange, library, status, readableAt } = frame
    const { run, openedUs, port, state } = this.#connection
    const { isFromOpener } = this.#side
    const { from, to } = this.#link
    const { body, type } = content
    // When Socket.IO polls, HTTP only carries its packets.
    const isResponse = exchange !== undefined && !isFromOpener && !exchange.path.includes('EIO=')
    const ids: Ids = !library && (content.id ?? content.replyTo) === undefined ? idsIn(body) : content
    const byId = run.requests.take(ids, this.#link, state)
    const byTransport = isResponse ? takeRequest(exchange) : undefined
    const request = byTransport ?? byId?.request
    const path = type ?? (isFromOpener ? exchange?.path : undefined)
    const message: Mutable<WireMessage> = { id: run.nextId++, from, to, sentUs: run.nowUs, openedUs, body }
    if (this.#delayedSinceUs !== undefined) message.delayedSinceUs = this.#delayedSinceUs
    if ('payload' in frame) message.bytes = frame.payload.length
    if (path !== undefined) message.path = path
    if (library !== undefined) message.library = library
    if (status !== undefined) message.status = status
    if (request !== undefined) message.request = request
    if (byTransport === undefined && byId?.isGuessed) message.isPairGuessed = true
    if (isFromOpener && port !== undefined) message.port = port
    if (isFromOpener && !exchange && this.#first) message.greeting = this.#first
    if (isFromOpener && this.#first === undefined) {
      this.#first = message
      this.#held.first = heldBytes
    }
    if (exchange && isFromOpener) {
      message.headers = exchange.headers
      exchange.requestCount++
      exchange.request = message
      exchange.requestBytes = heldBytes
    }
    this.#inFlight.push({ message, readableAt, id: isResponse ? undefined : ids.id, bytes: sizeOf(frame), heldBytes })
    this.#held.inFlight += heldBytes
    if (isFromOpener) this.#connection.rejections.requested(message, readableAt)
    run.listener.sent(message)
    if (readableAt - (this.#inFlight[0]?.readableAt ?? 0) > messageBytesAtMost) {
      for (const dropped of this.#inFlight.splice(0, this.#inFlight.length >> 1))
        this.#held.inFlight -= dropped.heldBytes
      this.#gap(new Undecodable('too many of them were waiting for delivery', 'too-large'))
    }
  }

  #gap(error: Undecodable): void {
    const { why, message: detail } = error
    const isOtherProtocol = error instanceof OtherProtocol
    const { gaps, listener, nowUs } = this.#connection.run
    const { from, to } = this.#link
    const key = `${from} ${to} ${why} ${isOtherProtocol}`
    if (gaps.has(key)) return
    gaps.add(key)
    listener.gap({
      from,
      to,
      why,
      detail,
      timeUs: nowUs,
      ...(isOtherProtocol && { isOtherProtocol }),
      ...(error instanceof LackingProto && { lacksProto: true }),
    })
  }
}

function sizeOf(frame: Frame): number {
  return 'size' in frame ? frame.size : frame.payload.length
}

/** In a stream of requests or responses, the transport does not say which belong together. */
function takeRequest(exchange: Exchange): WireMessage | undefined {
  const { request, requestCount, isStreaming } = exchange
  exchange.request = undefined
  return requestCount === 1 && !isStreaming ? request : undefined
}

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] }
