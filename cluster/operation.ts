/** The operations of clients and their replies, the same for every system under test. */

/** Name of a node, such as `n1`. */
export type NodeId = string

/** A stored value; `null` stands for an absent key. */
export type Value = string | number | null

/** A request to a key-value store. */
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
  | readonly [f: 'r', key: string, list: readonly number[] | null]
  | readonly [f: 'append', key: string, item: number]

export type Request =
  | KvRequest
  /** Adds an element to a set, or an amount to a counter. */
  | { readonly f: 'add'; readonly key: string; readonly value: number }
  | { readonly f: 'enqueue'; readonly key: string; readonly value: number }
  /** Takes an item out of a queue; `null` if it is empty. */
  | { readonly f: 'dequeue'; readonly key: string }
  /** Sends a text, which the answer must repeat. */
  | { readonly f: 'echo'; readonly key: string; readonly value: string }

/**
 * The result of an op that took effect. `version` counts the changes of a key, from 0 (never written). A delete counts
 * as a change, a refused compare-and-set does not. It is missing if the system has no versions. The value of a set is the
 * list of its elements.
 */
export type Output =
  | { readonly value: Value | readonly Value[]; readonly version?: number }
  /** The parts of a transaction. Its reads contain the lists that they returned. */
  | { readonly value: readonly TxnPart[] }
  | { readonly version?: number }
  | { readonly swapped: true; readonly version?: number }
  | { readonly swapped: false; readonly found?: Value; readonly version?: number }

/** `ok`: the op took effect. `fail`: it certainly did not. `info`: it may or may not have. */
export type Reply =
  | { readonly type: 'ok'; readonly output: Output }
  | { readonly type: 'fail'; readonly error: string; readonly leader?: NodeId }
  | { readonly type: 'info'; readonly error: string }
