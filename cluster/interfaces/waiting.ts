/** Where the goroutines or threads of a node wait. A stall shows this. */
import type { SourceLine } from './stacks.ts'

export interface Waiting {
  /** What it waits for, in the words of its runtime, such as `sync.Mutex.Lock`, `chan receive` or `IO wait`. */
  readonly state: string
  /** Innermost first, with absolute paths where they are known. `isOwn`: the frame is in the store's own source. */
  readonly frames: readonly (SourceLine & { readonly isOwn: boolean })[]
  /** For how long it has waited, if that is known. */
  readonly waitedUs?: number
}
