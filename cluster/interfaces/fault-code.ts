/** The code of a user's own fault, and what the tester gives it. `nemesis/faults/own-fault.ts` runs it. */
import type { DefinedNode } from './defined-node.ts'

export interface FaultContext<Client = unknown> {
  /** The nodes that the fault hits, and the first of them. Another fault may have killed or frozen them. */
  readonly nodes: readonly DefinedNode[]
  readonly node: DefinedNode
  readonly all: readonly DefinedNode[]
  /** The leader at the time of this call, if one is known. */
  readonly leader: DefinedNode | undefined
  /** A random whole number from the plan, for choices that a replay should repeat. */
  readonly draw: number
  /** Aborted when this call reaches its time limit, and when the fault or the run has ended. */
  readonly signal: AbortSignal
  /**
   * Runs work that may fail under other faults, such as a command. Throws an `AttemptFailed` if the work throws or takes
   * longer than `timeoutMs` (default: 5,000). Its `signal` is aborted then.
   */
  attempt<Result>(work: (signal: AbortSignal) => Result | PromiseLike<Result>, timeoutMs?: number): Promise<Result>
  /** An `attempt` with a new client of the node, which is closed afterwards. */
  withClient<Result>(
    node: DefinedNode,
    work: (client: Client) => Result | PromiseLike<Result>,
    timeoutMs?: number,
  ): Promise<Result>
  /**
   * Keeps nodes dead, frozen, or cut off from all other nodes, until `release` or the end of the fault. Default: the
   * nodes that the fault hits. Resolves when killed nodes have exited.
   */
  hold(how: Hold, nodes?: readonly DefinedNode[]): Promise<void>
  /** Ends what this fault holds on these nodes, or on all. A node that another fault holds too stays down. */
  release(nodes?: readonly DefinedNode[]): void
  /**
   * Shuts a node down with SIGTERM or the `stopSignal` of its definition, and holds it dead. Resolves with how it exited,
   * or with `undefined` if another fault killed it first.
   */
  stop(node: DefinedNode): Promise<string | undefined>
  /** All later starts of the node run the second version of the system. */
  upgrade(node: DefinedNode): void
  /** Waits until the node has started and is ready. Resolves with false once the main phase is over or it is no member. */
  ready(node: DefinedNode): Promise<boolean>
  /** False from the proven removal of a node by the fault `membership` until it has joined again. */
  isMember(node: DefinedNode): boolean
  /** Waits for this time, or until the main phase is over. */
  sleep(ms: number): Promise<void>
  /** Shared by all occurrences of this fault in one run. */
  readonly state: Map<string, unknown>
}

export type Hold = 'kill' | 'pause' | 'partition'

/** A sentence that proves that the fault took effect. All other values mean that it had no effect. */
export type Evidence = string | undefined | null | false

export interface FaultCode<Client = unknown> {
  /** The file that defines the fault. */
  readonly file: string
  /** Time limit of each call of `begin` and `end`. */
  readonly timeoutMs: number
  /** Whether one of its steps is a command, which no simulation can run. Default: false. */
  readonly runsCommands?: boolean
  /** Exists if the fault consists only of commands, with placeholders. These run in the directory of `file`. */
  readonly commands?: Readonly<Record<'begin' | 'evidence' | 'end', string | undefined>>
  begin(context: FaultContext<Client>): Evidence | Promise<Evidence>
  end?(context: FaultContext<Client>): unknown
}

/**
 * An ordinary failure, such as a request to a dead node. It does not end the run. If `begin` throws it, the fault is
 * unconfirmed. If `end` throws it, `end` is called again.
 */
export class AttemptFailed extends Error {
  /** Marks the error also if the package is loaded twice. */
  readonly isAttemptFailed = true
}

export function isAttemptFailed(error: unknown): error is AttemptFailed {
  return error instanceof Error && 'isAttemptFailed' in error
}
