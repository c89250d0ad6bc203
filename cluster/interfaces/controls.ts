/** The means by which the tester breaks a system. A runtime offers those that it can implement. */

import type { DiskControl } from './disk.ts'
import type { DiskStepsControl } from './disk-steps.ts'
import type { FailpointControl } from './failpoints.ts'
import type { Hold } from './hold.ts'
import type { ChangeReply, MembersControl, Via } from './members.ts'
import type { NodeId } from './operation.ts'

/** Everything that the tester can break. The methods return at once; an event reports when they have taken effect. */
export interface Controls {
  readonly crash: CrashControl
  readonly pause: PauseControl
  readonly links: LinksControl
  readonly weather: WeatherControl
  readonly holds: HoldControl
  readonly power: PowerControl
  readonly disk: DiskControl
  /** Only the nodes of a definition have it. */
  readonly diskSteps?: DiskStepsControl
  /** Only simulated programs have it. */
  readonly failpoints?: FailpointControl
  readonly clock: ClockControl
  readonly members: MembersControl
  readonly leadership: LeadershipControl
  readonly wipe?: WipeControl
}

/** Kills nodes as `kill -9` does, and restarts them with the data on their disks. Repeated calls have no effect. */
export interface CrashControl {
  kill(node: NodeId): void
  /** Also cancels an `arm` that has not killed the node yet. */
  restart(node: NodeId): void
  /** Kills the node the next time it passes this crash point. */
  arm?(node: NodeId, point: CrashPoint): void
  /** Asks the node to shut down, and kills it if it does not exit in time. A paused node continues. */
  stop?(node: NodeId): void
  /** All later starts of the node run the second version. Returns false if the system has none. */
  upgrade?(node: NodeId): boolean
}

/** Moments in a node's work at which a crash is most likely to reveal a bug. */
export type CrashPoint =
  | 'before-sync'
  | 'after-sync'
  | 'before-send'
  | 'after-send'
  | 'before-snapshot'
  | 'after-snapshot'
  | 'before-write'
  | 'before-rename'

/** Cuts the power of a node's machine: data that was not synced may be lost. `crash.restart` starts the node again. */
export interface PowerControl {
  /** `undoesNames` applies to the changes made while `diskSteps` watched the node. Default: false. */
  cut(node: NodeId, undoesNames?: boolean): void
}

/** The error of a node's clock: its wall clock jumps by an offset, and all its time runs faster or slower. */
export interface ClockError {
  readonly offsetUs: number
  /** Parts per million, above -1,000,000. Also changes the speed of the node's timers. */
  readonly ratePpm: number
}

/** Sets the clocks of nodes wrong. Their wall time may jump, but their monotonic time never decreases. */
export interface ClockControl {
  set(node: NodeId, error: ClockError): void
  reset(node: NodeId): void
}

/** Pauses nodes as SIGSTOP does: they keep their sockets, but run no code. */
export interface PauseControl {
  pause(node: NodeId): void
  resume(node: NodeId): void
}

/** One end of a directed link: a node, or all clients together. */
export type Endpoint = NodeId | 'clients'

export interface Link {
  readonly from: Endpoint
  readonly to: Endpoint
}

/** Cuts directed links. A cut link buffers its data. Healing resets the connections opened during the cut. */
export interface LinksControl {
  cut(links: readonly Link[]): void
  /** With `isLossy`, it resets each connection with buffered data. A firewall or a command cannot do that. */
  heal(links: readonly Link[], isLossy?: boolean): void
}

/**
 * A lossy network: the shares of frames on a link that are lost, duplicated or reordered. Flags, plans and stored events
 * call it weather, and so does the code.
 *
 * For processes of third-party systems, TCP repairs most of this, so programs notice only delays. A packet that is lost once
 * arrives 0.2 s later, and one that is lost twice 0.6 s later; all later bytes wait behind it. A packet that is lost
 * three times resets its connection. Duplicated and reordered packets have no effect, but in a Raft store these shares
 * apply to whole requests (`cluster/messages/delivery/request-weather.ts`).
 */
export interface LinkWeather {
  readonly lossPercent: number
  readonly duplicatePercent: number
  readonly reorderPercent: number
  /** Range of the extra delay of every frame, in whole milliseconds. */
  readonly delayMs: readonly [min: number, max: number]
}

/** Sets and clears the weather on directed links. Frames of clients are never duplicated, as TCP does not do that. */
export interface WeatherControl {
  set(links: readonly Link[], weather: LinkWeather): void
  clear(links: readonly Link[]): void
}

/** Holds messages of Raft on directed links, and delivers them at the end. The caller numbers the holds. */
export interface HoldControl {
  begin(id: number, links: readonly Link[], hold: Hold): void
  end(id: number): void
}

export interface LeadershipControl {
  /** Asks a node to transfer its leadership to another one. `ok` means that `successor` leads, by default the other one. */
  transfer(via: Via, to: NodeId, done: (reply: ChangeReply, successor?: NodeId) => void): void
}

export interface WipeControl {
  /** Kills a member and deletes its data, then calls `done`. `crash.restart` starts it again. */
  erase(node: NodeId, done: () => void): void
}

/** All links between nodes. */
export function peerLinks(nodes: readonly NodeId[]): Link[] {
  return nodes.flatMap((from) => nodes.filter((to) => to !== from).map((to) => ({ from, to })))
}

/** The links between nodes and their clients. */
export function clientLinks(nodes: readonly NodeId[]): Link[] {
  return nodes.flatMap((node) => [
    { from: 'clients', to: node },
    { from: node, to: 'clients' },
  ])
}
