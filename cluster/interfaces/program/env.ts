/**
 * The environment of a node: its clock, disk, network and random numbers. A node uses nothing else. `runtimes/local/` implements
 * it with sockets, files and timers, `raft-kv/sim/` with a virtual clock, network and disk; `env.suite.ts` tests both. Results
 * arrive by callback, never synchronously and never by promise, so that the order of events is explicit.
 */

import type { Clock } from '../../base/clock.ts'
import type { Random } from '../../base/random.ts'
import type { NodeId, Unreachable } from '../system.ts'
import type { ReportedEvent } from '../system-event.ts'

/** Called when an operation has ended; `error` is missing if it succeeded. */
export type Done = (error?: Error) => void

/** The files of one node, in one flat directory; names contain no slash. Operations run in the order of their calls. */
export interface Disk {
  /** Names of all files, sorted. */
  list(done: (error: Error | undefined, names: readonly string[]) => void): void
  /** Size in bytes; an absent file has size 0. */
  size(file: string, done: (error: Error | undefined, bytes: number) => void): void
  /** Reads `length` bytes from `offset`; fewer at the end of the file, and no bytes if the file is absent. */
  read(file: string, offset: number, length: number, done: (error: Error | undefined, bytes: Uint8Array) => void): void
  /** Adds bytes to the end of the file, and creates it if it is absent. The bytes must not change until `done`. */
  append(file: string, bytes: Uint8Array, done: Done): void
  /** Cuts the file down to `length` bytes. */
  truncate(file: string, length: number, done: Done): void
  /** Renames a file and atomically replaces `to`. Durable only after the directory was synced. */
  rename(from: string, to: string, done: Done): void
  /** Removing an absent file succeeds. */
  remove(file: string, done: Done): void
  /** Makes the content of a file, or the names in the directory, survive a loss of power. */
  sync(what: { readonly file: string } | 'directory', done: Done): void
}

/** A message between nodes. Each program adds its own fields. */
export interface PeerMessage {
  readonly type: string
  readonly from: NodeId
  readonly to: NodeId
  readonly term: number
  /** Where the sender listens, as `HOST:PORT`, if its peers were not started with that address. */
  readonly replyTo?: string
}

/** Receives what happens on a node's network. A paused or dead node receives nothing. */
export interface NetworkListener {
  message(from: NodeId, message: PeerMessage): void
  /** A message to this peer was lost, or may have been lost. */
  unreachable(to: NodeId, cause: Unreachable): void
}

/** Messages between nodes. Each directed link keeps their order while its connection lasts, but may lose them. */
export interface Network {
  /**
   * The message must not change any more. Operating errors are reported to the listener, never thrown. `address` is
   * `HOST:PORT` of a peer that has joined since this node was set up.
   */
  send(to: NodeId, message: PeerMessage, address?: string): void
  listen(listener: NetworkListener): void
}

/** Everything that a node uses besides its own code. */
export interface Env {
  readonly clock: Clock
  readonly random: Random
  readonly disk: Disk
  readonly network: Network
  /** Tells the tester. */
  report(event: ReportedEvent): void
  /** Writes changes of the node's state to its trace file, for the audit. They are stored when the method returns. */
  trace(events: readonly object[]): void
  /** Marks a moment at which a test may kill the node, e.g. `before-sync`. */
  crashPoint(name: string): void
}
