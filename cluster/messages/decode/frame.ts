/** What the readers of the transports have in common. They find the bodies in a stream, and `bodies.ts` decodes these. */

import type { DecodeContext, Decoded } from '../formats.ts'
import type { WireMessage } from '../wire.ts'
import type { Input } from './input.ts'

/** The bytes of one message, without those of its transport. */
export interface Frame {
  readonly transport: DecodeContext['transport']
  /** Valid only during the call that receives the frame. */
  readonly payload: Buffer
  /** The receiver can act on the message once it has this many bytes of the stream. */
  readonly readableAt: number
  /** The compression of the payload, by its name in HTTP. */
  readonly encoding?: string | undefined
  readonly contentType?: string | undefined
  /** Only responses over HTTP have a status. */
  readonly status?: number | undefined
  readonly exchange?: Exchange | undefined
  /** Present if the definition's function has found the frame, and so has decoded it already. */
  readonly decoded?: Decoded
}

/** A request over HTTP or a call over gRPC, shared by the frames of both directions. */
export interface Exchange {
  readonly method: string
  readonly path: string
  /** Those of the request, as lines. */
  readonly headers: string
  status?: number
  /** The number of messages that the opener has sent in it. */
  requestCount: number
  /** The opener has not ended its side of a gRPC call, which may be a stream in both directions. */
  isStreaming?: boolean
  /** The opener's last message, until there is a response. */
  request?: WireMessage | undefined
}

/** One direction of a connection, as its reader sees it. */
export interface Direction {
  readonly input: Input
  readonly isFromOpener: boolean
  /** The exchanges of the connection that await a response, by their number in HTTP/1.1 or their stream in HTTP/2. */
  readonly exchanges: Map<number, Exchange>
  /** Whether the definition has a `decode` function, which needs whole bodies. */
  readonly needsWholeBodies: boolean
  emit(frame: Frame): void
  /** Reports that the bytes read so far are whole units of the transport. */
  boundary(): void
}

const exchangesAtMost = 4096

/** Forgets the oldest exchange if too many have no response. */
export function addExchange({ exchanges }: Direction, number: number, exchange: Exchange): void {
  exchanges.set(number, exchange)
  if (exchanges.size > exchangesAtMost) exchanges.delete(exchanges.keys().next().value ?? number)
}
