/** The operations of clients and their replies, the same for every system under test. */

/** Name of a node, such as `n1`. */
export type NodeId = string

/** A stored value; `null` stands for an absent key. */
export type Value = string | number | null

/** A request to our own key-value store. */
export type KvRequest =
  | { readonly f: 'read'; readonly key: string }
  | { readonly f: 'write'; readonly key: string; readonly value: string | number }
  | { readonly f: 'delete'; readonly key: string }
  /** Adds text to the end of the value; an absent value counts as ''. */
  | { readonly f: 'append'; readonly key: string; readonly value: string }
  /** Compare-and-set: writes `value[1]` if the key has the value `value[0]` (`null`: if the key is absent). */
  | { readonly f: 'cas'; readonly key: string; readonly value: readonly [from: Value, to: string | number] }
  /** A transaction over several keys. Its own key names the store that they belong to. */
  | { readonly f: 'txn'; readonly key: string; readonly value: readonly TxnPart[] }

/**
 * A part of a transaction: reads a list, or appends an item to it. The answer repeats the parts, with the lists that were
 * read instead of `null`.
 */
export type TxnPart =
  readonly [f: 'r', key: string, list: readonly number[] | null] | readonly [f: 'append', key: string, item: number]

export type Json = null | boolean | number | string | readonly Json[] | { readonly [name: string]: Json }

/** An operation as a client sends it. Its workload says what it means. */
export interface Request {
  /** The name of the operation. */
  readonly f: string
  /** The object that it concerns. */
  readonly key: string
  readonly value?: Json
}

/**
 * The response to an op that took effect, as the history stores it. `value` is its result; a compare-and-set has
 * `swapped` instead. Our own store adds `found`, and the `version` of the key, which counts its changes from 0.
 */
export type Output = {
  readonly value?: Json
  readonly swapped?: boolean
  readonly found?: Value
  readonly version?: number
}

/** What an op returned; `undefined` if it returns nothing. */
export function resultOf(output: Json | undefined): Json | undefined {
  if (typeof output !== 'object' || output === null) return undefined
  return 'swapped' in output ? output.swapped : 'value' in output ? output.value : undefined
}

/**
 * `ok`: the op took effect. `fail`: it certainly did not. `info`: it may or may not have. `node` is present if a retry
 * succeeded at another node than the one that was asked.
 */
export type Reply =
  | { readonly type: 'ok'; readonly output: Output; readonly node?: NodeId }
  | { readonly type: 'fail'; readonly error: string; readonly contact: Contact; readonly leader?: NodeId }
  | { readonly type: 'info'; readonly error: string; readonly contact: Contact }

/**
 * What became of the last request of a failed operation, according to the part that saw it. Code decides by this, and
 * `error` is for people. Only the type of the reply says whether the operation may have taken effect.
 *
 * - `not-sent`: it never left the client, as after a refused connection.
 * - `no-response`: the connection ended before a whole response.
 * - `timed-out`: the tester stopped waiting.
 * - `responded`: the node sent an error. With `not-leader`, that error says that another node must be asked.
 * - `unknown`: a third-party client has not said which of these happened.
 */
export type Contact = (typeof contacts)[number]

export const contacts = ['not-sent', 'no-response', 'timed-out', 'responded', 'not-leader', 'unknown'] as const

/** Whether it is certain that no response arrived. */
export function lacksResponse(contact: Contact | undefined): boolean {
  return contact === 'not-sent' || contact === 'no-response' || contact === 'timed-out'
}

/** The last error of a node that did not serve a request. */
export interface Refusal {
  readonly node: NodeId
  readonly error: string
  /** Absent in the results of liveness checks, and if it was not recorded. */
  readonly contact?: Contact
}

/** The placeholders by which a store can recognize a repeated request. */
export type RequestIds = Readonly<Record<'requestId' | 'clientId' | 'serial', number>>

/** How a request is sent, if not in the usual way. */
export interface Delivery {
  /** The request goes to no other node, even if the response names the leader. A client in a user's code may ignore this. */
  readonly isDirect?: boolean
  /** The ids from the `Response` of the request that this one repeats. */
  readonly ids?: RequestIds | undefined
  /** Its strings stand for numbers. */
  readonly hasPayloads?: boolean
  /** Advice may quote the request, so its `Response` has `sent`. */
  readonly isQuoted?: boolean
}

/** What a client has seen besides the reply. It is for reports, and never enters the history. */
export interface Response {
  /** The node that sent a malformed response, if another one was asked. */
  readonly node?: NodeId
  /** What the nodes sent, or what the operation of the definition returned. */
  readonly texts?: readonly string[]
  /** The last request, without headers and secrets. Present only with `isQuoted`. */
  readonly sent?: string
  /** The last of these responses, if its parts are known. */
  readonly last?: Received
  /** What the operation of the definition returned, if its client has noted no response. */
  readonly returned?: unknown
  /** Its result had the wrong type, although the operation had worked before. The reply has the error. */
  readonly isMalformed?: boolean
  /** The definition has declared that the operation surely failed. The reply to a read is `fail` after any error. */
  readonly isSurelyFailed?: boolean
  /** Present if the request had a client id and a serial. */
  readonly ids?: RequestIds
}

/** A response of a node, before a definition interprets it. */
export interface Received {
  /** The HTTP status, the name of a gRPC status, or the exit code of a command. A line over TCP has none. */
  readonly status?: number | string
  /** Parsed if it is JSON, otherwise a string. */
  readonly body: unknown
}
