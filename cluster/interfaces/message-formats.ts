/** What a definition may say about the format of the messages between its nodes. */

/** JSON, Go's net/rpc, hashicorp/raft and etcd need none of these fields. */
export interface MessageFormats {
  /** The `.proto` files of the gRPC services between the nodes. Relative paths start at the definition's file. */
  readonly proto?: string | readonly string[]
  /** Decodes a format that the tester does not know. */
  readonly decode?: Decode
  /** The starts of the HTTP paths whose bodies are streams that may never end. `decode` reads these as it reads TCP. */
  readonly streams?: string | readonly string[]
}

/**
 * Over TCP and in `streams`, `bytes` is the unread part. Return its first message, or `undefined` if that is incomplete.
 * Over the other transports, `bytes` is one whole body, and `undefined` leaves it to the built-in decoders.
 * The function must be synchronous, and must not keep or change `bytes`.
 */
export type Decode = (bytes: Bytes, context: DecodeContext) => Decoded | undefined

/** A `Buffer`. A project without the types of Node.js sees its base class. */
type Bytes = typeof globalThis extends { Buffer: { isBuffer(value: unknown): value is infer Type } } ? Type : Uint8Array

export interface DecodeContext {
  readonly transport: 'tcp' | 'http' | 'websocket' | 'grpc'
  /** Whether the sender has opened the connection. */
  readonly isFromOpener: boolean
  /** The path of an HTTP request or the method of a gRPC call, also for their responses. */
  readonly path?: string | undefined
  /** Starts empty, and is the same object for both directions of a connection. */
  readonly state: Record<string, unknown>
}

export interface Decoded {
  /** The content. Leave it out for bytes that are no message, such as a handshake. */
  readonly body?: unknown
  /** Over TCP and in `streams`, the number of bytes that the message takes. */
  readonly length?: number
  /** The name of the message or its method, if `body` does not contain it. */
  readonly type?: string
  /** The id of a request. */
  readonly id?: string | number
  /** The `id` of the request that this message responds to. */
  readonly replyTo?: string | number
}
