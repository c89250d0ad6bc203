/** The limits and the result of a procedure, which decides whether the operations of one partition are legal. */
import type { Obstacle } from './result.ts'

/** How much work a decision may take. Budgets count configurations, so that a verdict repeats on any machine. */
export interface Limits {
  /** The maximum number of configurations to expand. */
  readonly budget: number
  /** Counts the attempts at the same partition, from 0. Each has a larger budget. Also the seed of random restarts. */
  readonly attempt: number
  /**
   * The maximum size of the procedure's tables in bytes; unlimited if absent. If it needs more, it returns `unknown`.
   */
  readonly maxBytes?: number
  /** True once the time is up. The procedure calls this at least every thousand configurations, and then gives up. */
  readonly isOver: () => boolean
}

/** The reason if a partition is undecided only because its budget ran out. */
export const budgetExhausted = 'the budget of configurations ran out'

export const outOfBudget = { reason: budgetExhausted, obstacle: { kind: 'budget' } } as const
export const outOfTime = { reason: 'time is up', obstacle: { kind: 'time' } } as const

/** The answer of a procedure. Operations are indexes into the partition's list. */
export interface Decision {
  readonly verdict: 'valid' | 'illegal' | 'unknown'
  /**
   * If valid, a linearization: every operation that returned, and the pending ones that took effect. Otherwise the
   * order that contains all operations up to the latest possible return, or an empty one if the procedure does not know
   * it.
   */
  readonly order: ArrayLike<number>
  /** Whether the procedure replayed the order itself, because it knows a faster way than `Model.step`. */
  readonly isReplayed?: boolean
  /**
   * Unless valid: the operation where the search got stuck. No order found contains this operation and all that
   * returned before it. If illegal, no such order exists. Absent if the procedure does not know it.
   */
  readonly stuck?: number
  /** If illegal: operations that are illegal without the others, if the procedure happens to find some. */
  readonly core?: readonly number[]
  /** If illegal, but no small set of operations is illegal without the others: the operations that explain it best. */
  readonly unconfirmedCore?: readonly number[]
  /** Configurations expanded. */
  readonly explored: number
  /** If unknown: the reason, as text for users. */
  readonly reason?: string
  readonly obstacle?: Obstacle
  /** If a limit was reached: how far the search came. Users read it after the reason. */
  readonly progress?: string
}

/** Returns an unknown decision if the tables of a procedure, with `bytesEach` per operation, need too much memory. */
export function refuseForMemory(
  { length }: readonly unknown[],
  { maxBytes = Number.POSITIVE_INFINITY }: Limits,
  bytesEach = 800,
): Decision | undefined {
  const bytes = length * bytesEach
  if (bytes <= maxBytes) return undefined
  const reason = `the operations need ${bytes} bytes, but only ${maxBytes} are allowed`
  return { verdict: 'unknown', order: [], explored: 0, reason, obstacle: { kind: 'memory' } }
}
