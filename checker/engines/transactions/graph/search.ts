/**
 * Searches for an order without conflicts. A solution that would close a cycle is impossible. If a conflict has only one
 * possible solution, its links are added. Once no such conflict is left, links of the nearest solutions are guessed.
 *
 * Each link knows the guesses that it follows from. If a conflict has no possible solution, only the latest guess behind
 * its cycles is taken back, and the opposite link follows from the other ones (Ginsberg, "Dynamic backtracking", 1993).
 * Guesses about other parts of the history stay. A conflict without a solution and without guesses proves that there is
 * no order.
 */
import type { Limits } from '../../../base/procedure.ts'
import type { Conflict } from './conflicts.ts'
import type { Dependency } from './dependency.ts'
import type { Link, Point } from './graph.ts'
import { SortedGraph } from './sorted-graph.ts'

export interface Problem {
  /** The number of points. */
  readonly points: number
  /** An order that fits the known links. */
  readonly order: readonly Point[]
  readonly known: Iterable<Link & { readonly cause?: Dependency }>
  link(solution: Dependency): Link
  conflictsIn(order: ArrayLike<Point>): Iterable<Conflict>
}

export type SearchLimits = Pick<Limits, 'budget' | 'isOver'>

/** Without `order` and `causes`, the limits were reached. */
export interface Found {
  readonly order?: readonly Point[]
  /** The dependencies and conflicts that leave no order. */
  readonly causes?: readonly Cause[]
  readonly explored: number
}

export type Cause = Dependency | Conflict

/** Why a link must hold, or why there is a contradiction. */
interface Reason {
  readonly cause?: Cause
  readonly premises?: readonly Reason[]
  /** Includes the guesses of the premises. */
  readonly guesses?: readonly Guess[]
}

type Fact = Link & Reason

interface Guess extends Link {
  readonly number: number
  /** The links that follow from it. */
  readonly facts: Fact[]
}

/** So many steps through the graph or the order take about as long as a configuration of the general search. */
const stepsPerConfiguration = 25
/** The cost of a new link, in steps. It also limits the memory. */
const stepsPerLink = 200
/** An ordinary history needs fewer steps for each point. They are not charged, as only the budget ends a hard search. */
const freeSteps = 2000

export function searchOrder(problem: Problem, limits: SearchLimits): Found {
  return new Search(problem).run(limits)
}

class Search {
  readonly #problem: Problem
  readonly #graph: SortedGraph<Fact>
  #guesses = 0
  #added = 0
  /** The reason why there is no order, once it is found. */
  #proof: Reason | undefined

  constructor(problem: Problem) {
    this.#problem = problem
    this.#graph = new SortedGraph<Fact>(problem.points, problem.order, problem.known)
  }

  get #explored(): number {
    const steps = this.#graph.steps + stepsPerLink * this.#added - freeSteps * this.#graph.order.length
    return Math.max(0, Math.ceil(steps / stepsPerConfiguration))
  }

  run({ budget, isOver }: SearchLimits): Found {
    const graph = this.#graph
    for (let mayGuess = false; ;) {
      const before = this.#added
      let isSolved = true
      graph.steps += 5 * graph.order.length
      for (const conflict of this.#problem.conflictsIn(graph.order.slice())) {
        isSolved = false
        if (this.#explored > budget || isOver()) return { explored: this.#explored }
        this.#solve(conflict, mayGuess)
        if (this.#proof !== undefined) return { causes: causesOf(this.#proof), explored: this.#explored }
      }
      if (isSolved) return { order: Array.from(graph.order), explored: this.#explored }
      mayGuess ||= this.#added === before
    }
  }

  #solve(conflict: Conflict, mayGuess: boolean): void {
    const graph = this.#graph
    graph.steps += 10 * conflict.solutions.length
    const solutions = conflict.solutions
      .map((each) => {
        const links = each.map(this.#problem.link)
        return { links, distance: links.reduce((sum, link) => sum + graph.distance(link), 0) }
      })
      .sort((a, b) => a.distance - b.distance)
    // The solution of another conflict has solved this one too.
    if (solutions[0]?.distance === 0) return
    const cycles: Reason[] = []
    let possible: readonly Link[] | undefined
    for (const { links } of solutions) {
      let cycle: readonly Fact[] | undefined
      for (const link of links) cycle ??= graph.cycleWith(link)
      if (cycle !== undefined) cycles.push(reasonOf(cycle))
      else if (possible === undefined) possible = links
      else return mayGuess ? this.#guess(possible) : undefined
    }
    const reason = { ...reasonOf(cycles), cause: conflict }
    if (possible === undefined) return this.#takeBack(reason)
    for (const link of possible.filter((each) => graph.distance(each) > 0)) {
      const cycle = graph.cycleWith(link)
      if (cycle !== undefined) return this.#takeBack(reasonOf([reason, ...cycle]))
      this.#add(link, reason)
    }
  }

  #guess(solution: readonly Link[]): void {
    const link = solution.find((each) => this.#graph.distance(each) > 0)
    if (link !== undefined) this.#add(link, { guesses: [{ ...link, number: this.#guesses++, facts: [] }] })
  }

  #add({ from, to }: Link, reason: Reason): void {
    const fact = { from, to, ...reason }
    this.#added++
    this.#graph.steps += reason.guesses?.length ?? 0
    this.#graph.add(fact)
    for (const guess of reason.guesses ?? []) guess.facts.push(fact)
  }

  /** Replaces the latest guess behind a contradiction by its opposite, until that closes no cycle. */
  #takeBack(contradiction: Reason): void {
    for (let reason = contradiction; ;) {
      const guesses = (reason.guesses ?? []).toSorted((a, b) => a.number - b.number)
      const wrong = guesses.pop()
      if (wrong === undefined) {
        this.#proof = reason
        return
      }
      for (const fact of wrong.facts) this.#graph.remove(fact)
      const opposite = { from: wrong.to, to: wrong.from }
      const refuted = { premises: [reason], guesses }
      const cycle = this.#graph.cycleWith(opposite)
      if (cycle === undefined) return this.#add(opposite, refuted)
      reason = reasonOf([refuted, ...cycle])
    }
  }
}

function reasonOf(premises: readonly Reason[]): Reason {
  return { premises, guesses: [...new Set(premises.flatMap(({ guesses = [] }) => guesses))] }
}

function causesOf(proof: Reason): readonly Cause[] {
  const reasons = new Set([proof])
  for (const { premises = [] } of reasons) for (const each of premises) reasons.add(each)
  return [...reasons].flatMap(({ cause }) => cause ?? [])
}
