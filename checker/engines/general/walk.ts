/**
 * One search through the configurations of a history. It tries every move in the end, so the order of the moves affects
 * only its speed.
 *
 * A plain depth-first search that has made a wrong move tries all combinations of later moves before it corrects that
 * one. With forty unused pending operations, it never gets there. So the strategy `likely first` charges a cost for each
 * alternative to the first move of a configuration, and continues where the number of returns passed, less the costs on
 * the way there, is highest. A configuration that passes a new return has its costs waived. This is a best-first form of
 * limited discrepancy search (Harvey & Ginsberg 1995).
 */
import { Agenda } from './agenda.ts'
import { type Configuration, firstConfiguration, type History } from './configuration.ts'
import type { Item } from './item.ts'
import { Moves, type Rules } from './moves.ts'
import { Pending } from './pending.ts'
import { Visited } from './visited.ts'

/** `likely first` tries the latest pending operation first, as most take effect soon or never; `depth first` the oldest. */
export type Strategy = 'likely first' | 'depth first'

/** The priority that one passed return adds. It keeps priorities integers, which V8 stores without allocating. */
const scale = 64

/** The costs of alternatives, in returns. They are tuned on the rows of the benchmark that have their own model. */
const costs = {
  nextOpen: 4 * scale,
  /** An operation that leaves the state as it is, such as a read, is hardly ever a wrong move. */
  insteadOfIdle: 128 * scale,
  /** The outputs of later reads suggest a move (`reads.ts`). */
  insteadOfGuess: 16 * scale,
  /** The first pending operation costs this much, and the nth further one a share of 1/n. */
  pending: 8 * scale,
} as const

/**
 * The walk stops guessing after this many configurations without progress. A guess can triple the time of a
 * configuration, and it saves nothing in an illegal history, where all moves are tried.
 */
const maxGuesses = 65_536

/** The approximate memory of a postponed configuration. */
const bytesPerPostponed = 400

export class Walk {
  /** Configurations expanded. */
  explored = 0
  /** The configuration that passed the most returns. */
  farthest: Configuration
  readonly #rules: Rules
  readonly #visited: Visited
  readonly #agenda: Agenda<Moves>
  /** The configuration to visit next, and the costs on the way to it. */
  #next: Configuration | undefined
  #cost = 0
  /** The value of `explored` when the walk last passed a new return. */
  #exploredAtProgress = 0
  /** If a pending operation led to it: the moves that this was one of. They are not on the agenda yet. */
  #parent: Moves | undefined

  constructor(history: History, strategy: Strategy, maxBytes: number, reads = history.reads[0]) {
    const pending = new Pending(history)
    this.#rules = { history, pending, reads, triesOldestFirst: strategy === 'depth first' }
    this.#visited = new Visited(pending, maxBytes / 2)
    this.#agenda = new Agenda(strategy === 'depth first' ? 0 : maxBytes / 2 / bytesPerPostponed)
    this.farthest = firstConfiguration(history)
    this.#next = this.farthest
  }

  get bytes(): number {
    return this.#visited.bytes + this.#agenda.postponed * bytesPerPostponed
  }

  /** Continues for at most this many moves, and until `explored` reaches `maxExplored`. */
  run(maxMoves: number, maxExplored: number): 'valid' | 'illegal' | 'unknown' {
    const { byReturn } = this.#rules.history
    for (let left = maxMoves; left > 0; left--) {
      const configuration = this.#next
      if (configuration === undefined) {
        const earlier = this.#agenda.take()
        if (earlier === undefined) return 'illegal'
        this.#next = this.#tryNext(earlier)
        continue
      }
      if (configuration.passed > this.farthest.passed) {
        this.#cost = 0
        this.#exploredAtProgress = this.explored
      }
      if (isFarther(configuration, this.farthest)) this.farthest = configuration
      const due = byReturn[configuration.passed]
      if (due === undefined) return 'valid'
      if (this.explored >= maxExplored) return 'unknown'
      const moves = this.#expand(configuration, due)
      const parent = this.#parent
      this.#parent = undefined
      if (moves === undefined) {
        // Most pending operations lead to a dead end at once. The next one is then tried at no cost.
        this.#next = parent && this.#tryNext(parent)
        continue
      }
      if (parent !== undefined) this.#agenda.add(parent, (costs.pending / ++parent.pendingTried) | 0)
      this.#next = this.#tryFirst(moves)
    }
    return 'unknown'
  }

  /** Returns `undefined` if the configuration is covered or a dead end. */
  #expand(configuration: Configuration, due: Item): Moves | undefined {
    if (!this.#visited.add(configuration)) return undefined
    this.explored++
    if (this.#rules.history.machine.isLost(configuration.state, due.class)) return undefined
    const moves = new Moves(this.#rules, configuration, due)
    return this.#parent !== undefined && moves.isDeadEnd() ? undefined : moves
  }

  #tryFirst(moves: Moves): Configuration | undefined {
    moves.priority = scale * moves.from.passed - this.#cost
    const idle = this.#rules.history.knowsReads ? undefined : moves.afterIdle()
    if (idle !== undefined) {
      this.#agenda.add(moves, costs.insteadOfIdle)
      return idle
    }
    const guess = this.explored - this.#exploredAtProgress < maxGuesses ? moves.afterGuess() : undefined
    if (guess === undefined) return this.#tryNext(moves)
    this.#agenda.add(moves, costs.insteadOfGuess)
    return guess
  }

  /** Makes the next move, and keeps the remaining ones for later. */
  #tryNext(moves: Moves): Configuration | undefined {
    this.#cost = scale * moves.from.passed - moves.priority
    if (!moves.hasOpen) {
      const next = moves.afterPending()
      if (next !== undefined) this.#parent = moves
      return next
    }
    const next = moves.afterOpen()
    if (moves.hasOpen) this.#agenda.add(moves, costs.nextOpen)
    else if (this.#rules.pending.calledAt(moves.from.passed) > 0) this.#agenda.add(moves, costs.pending)
    return next
  }
}

export function isFarther(a: Configuration, b: Configuration): boolean {
  return a.passed > b.passed || (a.passed === b.passed && (a.trail?.length ?? 0) > (b.trail?.length ?? 0))
}
