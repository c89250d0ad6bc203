/**
 * The general search: decides whether the operations of one partition can be put in an order that respects the times
 * and that the model accepts. It is the search of Wing & Gong 1993 with a memory of the configurations that were
 * visited, as in Lowe 2017, "Testing for linearizability", section 4.
 *
 * The search passes the returns one after another. The operation whose return comes next is *due*. It can be passed once
 * this operation has taken effect. Until then, any operation that was called before that return can take effect next. A
 * *configuration* consists of the returns passed, the state, the operations that were called and have no effect yet
 * (*open*), and the pending operations that took effect. `moves.ts` has the rules that leave out moves, and `walk.ts`
 * chooses among the others. Loops that run for each configuration use indexes, because most searches end before V8 has
 * optimized `for…of`.
 *
 * A configuration is given up if a visited one *covers* it, that is, can be completed if this one can. This is sound,
 * although the visited configuration may not have failed yet. Suppose that a visited configuration can be completed,
 * but the search fails. Of all visited configurations that can be completed, take one with the fewest operations left
 * to place. The search tried all its moves, also the first operation of its shortest completion. That move led to a
 * configuration that was visited, or that is covered by a visited one that can be completed with no more operations.
 * (If the move is a detour, the same holds for that move from an earlier configuration.) So a visited configuration has
 * fewer operations left, which is a contradiction. The memory may forget configurations, which are then visited again.
 */
import type { Model, StepContext } from '../../base/model.ts'
import type { Operation } from '../../base/operation.ts'
import { outOfBudget, outOfTime } from '../../base/procedure.ts'
import type { Obstacle } from '../../base/result.ts'
import { type History, historyOf, orderOf } from './configuration.ts'
import { isFarther, Walk } from './walk.ts'

export interface SearchOptions {
  /** The maximum number of configurations to expand. */
  readonly budget: number
  /** The maximum size of the tables of the search in bytes, by default 1 GiB. */
  readonly maxBytes?: number
  /** True once the time is up. Called every 1024 moves; the search then gives up. */
  readonly isOver: () => boolean
  /** Passed to the steps of the model. Once it has reported that the time is up, the result is meaningless. */
  readonly context?: StepContext
}

/** Operations are indexes into the given list. */
export interface SearchResult {
  readonly verdict: 'valid' | 'illegal' | 'unknown'
  /** If valid, a linearization, else the order that passed the most returns. Unused pending operations are missing. */
  readonly order: readonly number[]
  /** Unless valid: the operation where the search got stuck (`Decision.stuck`). */
  readonly stuck: number | undefined
  /** Configurations expanded. */
  readonly explored: number
  /** If unknown: the reason. */
  readonly reason?: string
  readonly obstacle?: Obstacle
}

export const defaultBytes = 2 ** 30
const bytesPerOperation = 200
/** The number of moves between two checks of the limits of time and memory. */
const movesPerTurn = 1024
/** Another walk gets one turn after this many turns without progress. */
const maxTurnsWithoutProgress = 16

export function search<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  options: SearchOptions,
): SearchResult {
  return new Search(model, operations, options).run(options)
}

/**
 * A search that can be continued. It tries the likely moves first. That is slow if the only order needs many unlikely
 * moves in a row, such as twenty pending appends that all took effect. So while it makes no progress, a depth-first
 * walk gets a share of the time. So does a walk that takes the reads in reverse, if their direction is unknown. Each
 * walk is complete, so the first verdict counts.
 */
export class Search<S, I, O> {
  readonly #history: History
  readonly #maxBytes: number
  readonly #likely: Walk
  /** Up to two walks, which take turns while `#likely` makes no progress. */
  readonly #others: Walk[] = []
  #turnsWithoutProgress = 0

  constructor(
    model: Model<S, I, O>,
    operations: readonly Operation<I, O>[],
    { context, maxBytes = defaultBytes }: Pick<SearchOptions, 'context' | 'maxBytes'>,
  ) {
    this.#history = historyOf(model, operations, context)
    this.#maxBytes = maxBytes
    this.#likely = new Walk(this.#history, 'likely first', 0.75 * maxBytes)
  }

  /** The approximate size of its tables. */
  get bytes(): number {
    return (
      this.#history.size * bytesPerOperation +
      this.#history.machine.bytes +
      this.#likely.bytes +
      this.#others.reduce((sum, { bytes }) => sum + bytes, 0)
    )
  }

  /** The budget and the result's `explored` count only the configurations of this call. */
  run({ budget, isOver }: Pick<SearchOptions, 'budget' | 'isOver'>): SearchResult {
    let explored = 0
    for (;;) {
      const walk = this.#nextWalk()
      const [before, passed] = [walk.explored, walk.farthest.passed]
      const verdict = walk.run(movesPerTurn, before + budget - explored)
      explored += walk.explored - before
      if (verdict !== 'unknown') return this.#resultOf(walk, verdict, explored)
      const isStalled = walk === this.#likely && walk.farthest.passed === passed
      this.#turnsWithoutProgress = isStalled ? this.#turnsWithoutProgress + 1 : 0
      const limit = explored >= budget ? outOfBudget : this.#limitReached(isOver)
      if (limit === undefined) continue
      const best = this.#others.reduce((a, b) => (isFarther(b.farthest, a.farthest) ? b : a), this.#likely)
      return { ...this.#resultOf(best, verdict, explored), ...limit }
    }
  }

  #nextWalk(): Walk {
    if (this.#turnsWithoutProgress < maxTurnsWithoutProgress) return this.#likely
    if (this.#others.length > 0) this.#others.reverse()
    else {
      const [, inReverse] = this.#history.reads
      const maxBytes = (inReverse ? 0.125 : 0.25) * this.#maxBytes
      this.#others.push(new Walk(this.#history, 'depth first', maxBytes))
      if (inReverse) this.#others.push(new Walk(this.#history, 'likely first', maxBytes, inReverse))
    }
    return this.#others[0] as Walk
  }

  #limitReached(isOver: () => boolean): Pick<SearchResult, 'reason' | 'obstacle'> | undefined {
    if (isOver()) return outOfTime
    const isFull = this.#history.machine.bytes > this.#maxBytes
    return isFull
      ? { reason: 'the states of the model do not fit into the memory allowed', obstacle: { kind: 'memory' } }
      : undefined
  }

  #resultOf({ farthest }: Walk, verdict: SearchResult['verdict'], explored: number): SearchResult {
    return { verdict, order: orderOf(farthest), stuck: this.#history.byReturn[farthest.passed]?.index, explored }
  }
}
