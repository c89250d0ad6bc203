/** What the readers of the transports have in common. They find the bodies in a stream, and `bodies.ts` decodes these. */

import type { DecodeContext, Decoded } from '../../../interfaces/message-formats.ts'
import type { WireMessage } from '../../../interfaces/wire.ts'
import type { Input, Reading } from './input.ts'

export type Frame = RawFrame | DecodedFrame

interface Placed {
  /** The receiver can act on the message once it has this many bytes of the stream. */
  readonly readableAt: number
  /** Only responses over HTTP have a status. */
  readonly status?: number | undefined
  readonly exchange?: Exchange | undefined
  readonly library?: WireMessage['library']
}

/** The bytes of one message, without those of its transport. */
export interface RawFrame extends Placed {
  readonly transport: DecodeContext['transport']
  /** Valid only during the call that receives the frame. */
  readonly payload: Buffer
  /** The compression of the payload, by its name in HTTP. */
  readonly encoding?: string | undefined
  readonly contentType?: string | undefined
}

/** A message that its reader had to decode to find its end. */
interface DecodedFrame extends Placed {
  readonly decoded: Decoded
  /** Its memory, in bytes. */
  readonly size: number
}

export type StreamReader = (direction: Direction) => Reading

/** A binary format in which the opener of a connection sends requests, and the other node responds. */
export interface RpcFormat {
  /** Matches the start of the requests, read as Latin-1. */
  readonly start: RegExp
  readonly readRequests: StreamReader
  readonly readResponses: StreamReader
}

/** What precedes a body of HTTP. */
export interface BodyHead extends Pick<RawFrame, 'exchange' | 'status' | 'encoding'> {
  /** As lines. */
  readonly headers: string
}

/** A request over HTTP or a remote call, shared by the frames of both directions. */
export interface Exchange {
  readonly method: string
  readonly path: string
  /** The headers of the request, as lines. */
  readonly headers: string
  status?: number
  /** The number of messages that the opener has sent in it. */
  requestCount: number
  /** The opener has not ended its side of a gRPC call, which may be a stream in both directions. */
  isStreaming?: boolean
  /** The opener's last message, until there is a response. */
  request?: WireMessage | undefined
  /** The memory of that message. */
  requestBytes?: number
  /** The size that the opener has announced for its latest message, which may be incomplete. */
  announcedBytes?: number | undefined
}

/** One direction of a connection, as its reader sees it. */
export interface Direction {
  readonly input: Input
  readonly isFromOpener: boolean
  /** The exchanges of the connection that await a response, by their number or their stream. */
  readonly exchanges: Map<number, Exchange>
  /** Whether the definition has a `decode` function, which needs whole bodies. */
  readonly needsWholeBodies: boolean
  /** Returns the reader of a body that has its own framing. */
  readerOf(head: BodyHead): StreamReader | undefined
  emit(frame: Frame): void
  /** Reports a call that has ended with an error. Its status is in headers, and in no frame. */
  readonly onGrpcError?: ((exchange: Exchange, code: number) => void) | undefined
  /** Reports that the bytes read so far are whole units of the transport. */
  boundary(): void
}

const exchangesAtMost = 4096

/** Forgets the oldest exchange if too many have no response. */
export function addExchange({ exchanges }: Direction, number: number, exchange: Exchange): void {
  exchanges.set(number, exchange)
  if (exchanges.size > exchangesAtMost) exchanges.delete(exchanges.keys().next().value ?? number)
}
