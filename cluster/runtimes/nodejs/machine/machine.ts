/** What the processes of one simulated node share, and what outlives them. */
import type { Clock } from '../../../base/clock.ts'
import type { HostTable } from '../../../definitions/host-names.ts'
import type { CrashPoint, Endpoint } from '../../../interfaces/controls.ts'
import type { DiskImpairment } from '../../../interfaces/disk.ts'
import type { FileCall } from '../../../interfaces/disk-steps.ts'
import type { OfferedStrike, StoreCall } from '../../../interfaces/failpoints.ts'
import type { Stack } from '../../../interfaces/stacks.ts'
import type { Change } from '../../../machine/confinement/write-rule.ts'
import type { Disk } from './disk.ts'
import type { FileTree } from './files.ts'
import type { Network } from './network.ts'
import type { UnsyncedNames } from './unsynced-names.ts'

/** Follows the disk work of a node for the fault `disk-step`. */
export interface DiskWatch {
  readonly directory: string
  readonly names: UnsyncedNames
  /** Kills the processes of the machine if it must die at this step. */
  pass(call: FileCall): void
}

/** Connects the calls of a node with the observer of failpoints. */
export interface FailpointWatch {
  /** The stack of the code which runs now. */
  stack(): Stack | undefined
  /** `file` is an absolute path. */
  meet(call: Omit<StoreCall, 'node'>): OfferedStrike | undefined
  impair(impairment: DiskImpairment): void
  die(crashPoint: string): void
}

export interface Machine {
  readonly id: Endpoint
  /** Exists if the definition names the machine. */
  readonly hostname?: string | undefined
  /** The names that the machine can resolve, and the host name of each node. The tester has none. */
  readonly names?: { readonly addresses: HostTable; readonly hostnames: readonly string[] }
  readonly clock: Clock
  readonly disk: Disk
  readonly files: FileTree
  readonly network: Network
  readonly watch?: DiskWatch | undefined
  readonly failpoints?: FailpointWatch | undefined
  /** Throws a `FileError` if the machine may not make this change. The tester may make any. */
  readonly checkChange?: ((change: Change, isNewFolder?: boolean) => void) | undefined
  /** Kills the processes of the machine if this crash point is armed. */
  pass(point: CrashPoint): void
}
