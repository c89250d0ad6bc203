/** What the processes of one simulated node share, and what outlives them. */
import type { Clock } from '../../../base/clock.ts'
import type { CrashPoint, Endpoint } from '../../../system/system.ts'
import type { Disk } from './disk.ts'
import type { FileTree } from './files.ts'
import type { Network } from './network.ts'

export interface Machine {
  readonly id: Endpoint
  readonly clock: Clock
  readonly disk: Disk
  readonly files: FileTree
  readonly network: Network
  /** Kills the processes of the machine if this crash point is armed. */
  pass(point: CrashPoint): void
}
