/**
 * The program that a node runs, such as the Raft key-value store. `runtimes/local/` runs it in a child process behind HTTP,
 * `raft-kv/sim/` in the simulator; both know it only by this interface.
 */

import type { NodeId } from '../system.ts'
import type { Env } from './env.ts'
import type { Answer, ApiRequest } from './program-api.ts'

/** The configuration of a node. Plain JSON, so that it can be sent to a child process. */
export interface NodeSetup {
  readonly id: NodeId
  /** All nodes of the system, this one included, in a fixed order. */
  readonly nodes: readonly NodeId[]
  /** The member id of a node that joins a running cluster. Missing for a founder, whose member id is its name. */
  readonly joinsAs?: string
  /** The client address of each node, for redirects: `http://127.0.0.1:40001`. */
  readonly addresses: Readonly<Record<NodeId, string>>
  /** `HOST:PORT` of each node for its peers, if the user has chosen it. A new member cannot have one that is in use. */
  readonly peerAddresses?: Readonly<Record<NodeId, string>>
  /** The system's own options, checked by the program. */
  readonly options: Readonly<Record<string, unknown>>
}

export interface RunningNode {
  /** Calls `answer` exactly once, perhaps synchronously, unless the node dies. */
  handle(request: ApiRequest, answer: Answer): void
}

export interface NodeProgram {
  /**
   * Starts a node with the data on `env.disk`. Calls `ready` once, when the node has read its disk and accepts
   * requests. If the node refuses to run, calls `ready` with an error instead: it is logged, and the child process
   * exits with code 1.
   */
  start(env: Env, setup: NodeSetup, ready: (error?: Error) => void): RunningNode
}

/** A node writes its trace for the audit to `n1.trace.jsonl`, beside its log. */
export const traceSuffix = '.trace.jsonl'
