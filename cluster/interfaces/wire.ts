/**
 * The two interfaces on the way from the bytes between nodes to the report and the audit:
 *
 *   runtime -> `Tap` -> decoder -> `WireListener`
 */

/** As in `cluster/interfaces/`, which imports this file. */
type NodeId = string

/** Where a runtime reports the traffic between nodes. One that has whole messages skips the tap, and numbers them itself. */
export interface Wire {
  /** Decodes bytes for `listener`. */
  readonly tap: Tap
  readonly listener: WireListener
}

/** Receives the bytes of all connections between nodes. It must not change the run, and it never throws. */
export interface Tap {
  /** `from` has connected to `port` of `to`. */
  open(from: NodeId, to: NodeId, timeUs: number, port?: WireMessage['port']): TappedConnection
}

/** `sender` is one of the two nodes of the connection. */
export interface TappedConnection {
  /** The next bytes of the stream. The tap copies what it keeps. */
  sent(sender: NodeId, bytes: Uint8Array, timeUs: number): void
  /** The next `count` bytes of the stream may have reached the other node. */
  delivered(sender: NodeId, count: number, timeUs: number): void
  /** The process of the other node has read the next `count` bytes. Only a simulation knows that. */
  read?(sender: NodeId, count: number, timeUs: number): void
  /** A cut link has dropped the packets of the next bytes since this time. */
  delayed?(sender: NodeId, sinceUs: number): void
  /** The stream has no more bytes. Those that were sent may still be delivered. */
  ended?(sender: NodeId, timeUs: number): void
  /** Nothing more is sent or delivered. */
  close(timeUs: number): void
}

/** A whole message between two nodes, decoded but not interpreted. */
export interface WireMessage {
  /** Counts the messages of a run in the order in which they were seen. */
  readonly id: number
  readonly from: NodeId
  readonly to: NodeId
  /** When it was seen. The sender made it earlier. */
  readonly sentUs: number
  /** When its sender first tried to send it, if a cut link kept it from being seen then. */
  readonly delayedSinceUs?: number
  /** When its connection was opened. It belongs to the last process started before then, as bytes can outlive their sender. */
  readonly openedUs: number
  /** The path of an HTTP request, or the method of a remote call. */
  readonly path?: string
  /** The headers of that request, as lines. They may name its Raft group, and are never stored. */
  readonly headers?: string
  /** If the sender opened the connection: its port, and without HTTP its first message, which may be a handshake. */
  readonly port?: number | string
  readonly greeting?: WireMessage
  /** The library of Raft whose own format it has. The meaning of its fields is then known. */
  readonly library?: 'etcd' | 'hashicorp' | undefined
  /** The status of an HTTP response. */
  readonly status?: number
  /** The size of the body that carried it, without compression. Absent if the decoder does not know it. */
  readonly bytes?: number
  /** A value as `JSON.parse` returns it. `undefined` if the message has no body, or one that cannot be decoded. */
  readonly body: unknown
  /** The request that it responds to, if the transport or an id proves that. */
  readonly request?: WireMessage
  /** The id that pairs it may be the sender's own counter, and equal that of the request by chance. */
  readonly isPairGuessed?: boolean
}

/** The time of a message in reports. */
export function datedUs({ delayedSinceUs, sentUs }: WireMessage): number {
  return delayedSinceUs ?? sentUs
}

/** From `timeUs` on, messages between these nodes may be missing. `not-captured` may be reported after later messages. */
export interface Gap {
  readonly from: NodeId
  readonly to: NodeId
  readonly timeUs: number
  readonly why: 'undecodable' | 'encrypted' | 'too-large' | 'not-captured'
  /** The reason, as a clause about the messages: `they are encrypted with TLS`. */
  readonly detail?: string
  /** The traffic is UDP, goes to an unlisted port, or began in no known format. A known library of Raft sends none of it. */
  readonly isOtherProtocol?: true
  /** The messages are gRPC, and `messages.proto` does not describe them. */
  readonly lacksProto?: true
}

/** A request that got the status of an error, or whose connection was closed instead of a response. */
export interface Rejection {
  /** The sender and the receiver of the request. */
  readonly from: NodeId
  readonly to: NodeId
  readonly timeUs: number
  /** Absent if the connection was closed or reset. */
  readonly status?: { readonly protocol: 'http' | 'grpc'; readonly code: number }
  readonly bytes: number
  /** The size of the request is unknown, and `bytes` is the part that was sent. */
  readonly isCutShort?: true
  readonly path?: string | undefined
  /** Absent if the request did not become a whole message. */
  readonly requestId?: number | undefined
}

/** Is called in the order of time. A message is reported as delivered before anything that its receiver then sends. */
export interface WireListener {
  sent(message: WireMessage): void
  /**
   * The message may have reached its receiver. A duplicated message is delivered more than once. `isHalfClosed`: the
   * receiver had ended its own stream of that connection.
   */
  delivered(message: WireMessage, timeUs: number, isHalfClosed?: boolean): void
  /** A simulated process has read the message with this id. A paused one does so long after the delivery. */
  readonly read?: ((id: number, timeUs: number) => void) | undefined
  /** The runtime knows that the message will never arrive, and says why in one word. Most runtimes do not know. */
  lost?(message: WireMessage, why: string): void
  /** A packet filter may drop the traffic of this link from now on, or has certainly stopped to. It is reported at once. */
  filtered?(link: Pick<Gap, 'from' | 'to'>, timeUs: number, isFiltered: boolean): void
  rejected?(rejection: Rejection): void
  /** The caller has closed its connection while this request or response was on its way. */
  abandoned?(message: WireMessage, timeUs: number): void
  gap(gap: Gap): void
}
