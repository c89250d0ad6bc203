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

export interface NodeStacks {
  readonly node: string
  readonly unit: 'goroutine' | 'thread'
  readonly waiting: readonly Waiting[]
  /** Its dump has not ended in time, so it has more of them. */
  readonly isPartial?: true
  /** The program's own dump is in `NODE.stacks.txt`, beside its log. */
  readonly isInFile?: true
}

/** The stacks of the nodes at one moment of the history's clock. */
export interface StackSample {
  readonly timeUs: number
  readonly nodes: readonly NodeStacks[]
}
