/**
 * The interface for running the nodes of a system as processes: starts them and sends requests to them.
 * `program-runner.ts` implements it for the programs of this project, `../third-party/` for any other program.
 */

import type { Clock } from '../../base/clock.ts'
import type { Versions } from '../../base/upgrade.ts'
import type { EventWithoutTime } from '../../interfaces/events.ts'
import type {
  Connection,
  HostFunction,
  MessageCounts,
  NodeAccess,
  NodeId,
  NodeStatus,
  WriteError,
} from '../../interfaces/system.ts'
import type { ReportedEvent } from '../../interfaces/system-event.ts'
import type { NodeStacks } from '../../interfaces/waiting.ts'
import type { DiskEffect } from '../../machine/disk/disk.ts'
import type { LinkProxies, NodePorts } from '../../machine/network/links.ts'
import type { Exit } from '../../machine/processes/children.ts'
import type { StopSignal } from '../../machine/processes/process-tree.ts'
import type { Changes } from '../change-controls.ts'
import type { MachineFaults } from './host.ts'

/** Where the nodes of a system run. */
export interface RunnerSite {
  readonly nodes: readonly NodeId[]
  /** Contains the directory of each node (`n1/`). */
  readonly directory: string
  readonly clock: Clock
  /** Absent if the system does not need them. */
  readonly proxies?: LinkProxies
  /** The ports of the proxies. */
  readonly ports: NodePorts
  /** The log file of a node. */
  log(node: NodeId): string
  /** The newest leader that the events show. */
  leader(): NodeId | undefined
  /** Reports a failure of the tester or its environment. */
  harness(what: string): void
  /** Reports an event of a runner's own `network`. */
  emit(event: EventWithoutTime): void
}

/** The processes of one start of a node. */
export interface NodeProcess {
  signal(name: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): void
  /** Sends the signal that asks the node to shut down. */
  stop(signal: StopSignal): void
  /** Its living processes. */
  pids(): readonly number[]
  /** Whether all its processes are stopped by SIGSTOP. */
  isStopped(): boolean
  /** Exists if the process simulates the faults of its machine. */
  setFaults?(faults: MachineFaults): void
}

/** Callbacks for the processes of one start of a node. */
export interface ProcessEvents {
  /** Clients can connect. */
  ready(): void
  trace(event: ReportedEvent): void
  /** A new process of the node waits until its tracer is attached, and `proceed` is called. */
  awaitsTracer(proceed: () => void): void
  /** The process has simulated a fault of its disk. */
  diskFault(effect: DiskEffect): void
  /** The tester or this machine failed. */
  harness(what: string): void
  /** Called once, when no process is left. */
  exit(exit: Exit): void
}

export interface NodeRunner extends Changes {
  /** Exists if the runner itself carries the messages between nodes. It then breaks links in place of the proxies. */
  readonly network?: Pick<LinkProxies, 'cut' | 'heal' | 'setWeather'> &
    Partial<Pick<LinkProxies, 'beforeStart' | 'stop'>> & {
      readonly holds?: LinkProxies['holds'] | undefined
      readonly messageCounts?: MessageCounts
    }
  /** Called once, before the first node is started. */
  open?(): Promise<void>
  /** Starts a node. `incarnation` counts its starts from 1. Throws an error if its log cannot be opened. */
  start(node: NodeId, incarnation: number, events: ProcessEvents): NodeProcess
  /** A hint for a node that does not start, given the end of its log, and its exit code if it has one. */
  startAdvice?(logEnd: string, node: NodeId, exitCode?: number): string | undefined
  /** Exists if the system has a second version. Called once for a dead node, before its first start with that version. */
  upgrade?(node: NodeId): Versions
  /** Only called while the node can receive requests. */
  connect(node: NodeId): Connection
  status?(node: NodeId, timeoutMs: number, done: (status: NodeStatus | undefined) => void): void
  /** See `System`. */
  readonly access: NodeAccess
  readonly servingNodes?: readonly NodeId[]
  hasOneLeader?(): boolean
  setupWarnings?(): readonly string[]
  untestedInHost?(): readonly HostFunction[]
  writeError?(): WriteError | undefined
  dumpStacks?(nodes: readonly NodeId[]): Promise<readonly NodeStacks[]>
  /** Called after `close`, when no process of a node is left. */
  onStopped?(): void
  /** Called once, when all nodes are ready for the first time. After that, the system has started. */
  prepare?(): Promise<void>
  /** The client address of each node, as a URL. */
  addresses(): Readonly<Record<NodeId, string>>
  /** Closes all connections and ends everything that still waits. */
  close(): void
}
