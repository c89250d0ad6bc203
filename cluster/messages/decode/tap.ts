/** Turns the bytes of the connections between nodes into whole messages, and tells when each was delivered. */
import type { Decoded, MessageFormats } from '../formats.ts'
import { Batches } from '../raft/batches.ts'
import type { Tap, TappedConnection, WireListener, WireMessage } from '../wire.ts'
import { callDecode, type Decoders, messagesIn, type Side } from './bodies.ts'
import { Framing } from './framing.ts'
import { protobufDecoder } from './protobuf.ts'
import type { Exchange, Frame } from './reading/frame.ts'
import { messageBytesAtMost, Undecodable } from './reading/input.ts'
import { type Ids, idsIn, OpenRequests } from './replies.ts'

/** The listener gets at most one gap of each kind for each link. */
export function decodingTap(
  listener: WireListener,
  { decode, proto, streams = [] }: MessageFormats = {},
  batches = new Batches(),
): Tap {
  const decoders = { decode, protobuf: proto === undefined ? undefined : protobufDecoder([proto].flat()) }
  const run: Run = {
    listener,
    decoders,
    streams: [streams].flat(),
    batches,
    requests: new OpenRequests(),
    gaps: new Set(),
    nextId: 0,
  }
  return { open: (from, to, openedUs, port) => openConnection({ run, openedUs, port, state: {} }, { from, to }) }
}

/** What all connections share. */
interface Run {
  readonly listener: WireListener
  readonly decoders: Decoders
  readonly streams: readonly string[]
  readonly batches: Batches
  readonly requests: OpenRequests
  readonly gaps: Set<string>
  nextId: number
}

interface Connection {
  readonly run: Run
  readonly openedUs: number
  readonly port: WireMessage['port']
  /** For the definition's `decode`. It also identifies the connection. */
  readonly state: Record<string, unknown>
}

function openConnection(connection: Connection, { from, to }: Pick<WireMessage, 'from' | 'to'>): TappedConnection {
  const forward = new Stream(connection, { from, to })
  const backward = new Stream(connection, { from: to, to: from }, forward)
  return {
    sent: (sender, bytes, timeUs) => (sender === from ? forward : backward).sent(bytes, timeUs),
    delivered: (sender, count, timeUs) => (sender === from ? forward : backward).delivered(count, timeUs),
    ended: (sender, timeUs) => (sender === from ? forward : backward).close(timeUs),
    close(timeUs) {
      forward.close(timeUs)
      backward.close(timeUs)
    },
  }
}

interface InFlight {
  readonly message: WireMessage
  readonly readableAt: number
  readonly bytes: number
  /** Present if a reply may name it. */
  readonly id: string | number | undefined
}

/** One direction of a connection. */
class Stream {
  readonly #connection: Connection
  readonly #link: Pick<WireMessage, 'from' | 'to'>
  readonly #side: Side
  readonly #framing: Framing
  readonly #inFlight: InFlight[] = []
  #deliveredBytes = 0
  #timeUs = 0
  #first: WireMessage | undefined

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
      onFailure: (error) => this.#gap(error),
    })
  }

  sent(bytes: Uint8Array, timeUs: number): void {
    this.#timeUs = timeUs
    this.#framing.push(bytes)
  }

  delivered(count: number, timeUs: number): void {
    const { run, state } = this.#connection
    this.#deliveredBytes += count
    for (let next = this.#inFlight[0]; next && next.readableAt <= this.#deliveredBytes; next = this.#inFlight[0]) {
      const { message, id, bytes } = next
      this.#inFlight.shift()
      if (id !== undefined) run.requests.delivered(id, { message, bytes, connection: state })
      run.listener.delivered(message, timeUs)
    }
  }

  close(timeUs: number): void {
    this.#timeUs = timeUs
    this.#framing.close()
  }

  #onFrame(frame: Frame): void {
    let contents: Decoded[] = [{}]
    try {
      contents = messagesIn(frame, this.#side, this.#connection.run.decoders)
    } catch (error) {
      if (!(error instanceof Undecodable)) throw error
      this.#gap(error)
    }
    for (const content of contents) {
      const bodies = frame.library ? undefined : this.#connection.run.batches.split(content.body)
      // The transport does not say which message of a batch is the reply.
      if (bodies && bodies.length > 1 && frame.exchange) frame.exchange.request = undefined
      for (const each of bodies?.map((body) => ({ ...content, body })) ?? [content]) this.#send(frame, each)
    }
    // The receiver may have had the whole body before the transport showed that it was complete.
    this.delivered(0, this.#timeUs)
  }

  #send(frame: Frame, content: Decoded): void {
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
    const message: Mutable<WireMessage> = { id: run.nextId++, from, to, sentUs: this.#timeUs, openedUs, body }
    if (path !== undefined) message.path = path
    if (library !== undefined) message.library = library
    if (status !== undefined) message.status = status
    if (request !== undefined) message.request = request
    if (byTransport === undefined && byId?.isGuessed) message.isPairGuessed = true
    if (isFromOpener && port !== undefined) message.port = port
    if (isFromOpener && !exchange && this.#first) message.greeting = this.#first
    this.#first ??= message
    if (exchange && isFromOpener) {
      message.headers = exchange.headers
      exchange.requestCount++
      exchange.request = message
    }
    const bytes = 'size' in frame ? frame.size : frame.payload.length
    this.#inFlight.push({ message, readableAt, id: isResponse ? undefined : ids.id, bytes })
    run.listener.sent(message)
    if (readableAt - (this.#inFlight[0]?.readableAt ?? 0) > messageBytesAtMost) {
      this.#inFlight.splice(0, this.#inFlight.length >> 1)
      this.#gap(new Undecodable('too many of them were waiting for delivery', 'too-large'))
    }
  }

  #gap({ why, message: detail }: Undecodable): void {
    const { gaps, listener } = this.#connection.run
    const { from, to } = this.#link
    const key = `${from} ${to} ${why}`
    if (gaps.has(key)) return
    gaps.add(key)
    listener.gap({ from, to, why, detail, timeUs: this.#timeUs })
  }
}

/** In a stream of requests or responses, the transport does not say which belong together. */
function takeRequest(exchange: Exchange): WireMessage | undefined {
  const { request, requestCount, isStreaming } = exchange
  exchange.request = undefined
  return requestCount === 1 && !isStreaming ? request : undefined
}

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] }
