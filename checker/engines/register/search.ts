/**
 * Decides whether the history of one register is legal, even if values repeat: whether the operations can take effect
 * one after another, each between its call and its return, so that all outputs are right.
 *
 * THE PROBLEM. A read of 2 does not show which write of 2 it saw, and with fifty clients there may be many. Trying all
 * orders (Wing & Gong 1993) takes too long, and the problem is NP-complete (Gibbons & Korach 1997). So this is a
 * depth-first search with six rules, which exclude most orders but never all legal ones, a memory of configurations
 * that failed (Lowe 2017), and a plan that decides which move is tried first.
 *
 * Operations are reads, writes, *swaps* (a compare-and-set that found what it expected) and *refusals* (one that did
 * not, and whose output does not contain the value that it found). An operation without an answer is *pending*: it
 * takes effect at any time after its call, or never. A write is *visible* if its value was there for a while, and
 * *hidden* if it took effect directly before a visible write, so that no operation met its value. An operation is
 * *open* while it is called and has no effect yet.
 *
 * THE SEARCH passes the returns one after another. The present value and the open operations at such a point are a
 * *configuration*. The operation whose return comes next is *due*. If it has taken effect already, its return is
 * passed. If not, the search tries the moves that the rules allow, one after another.
 *
 * THE RULES exclude moves. If a configuration can be completed, it can still be completed after one of the other moves.
 *
 * 1. *Just in time*: moves are made only while the due operation is open. In any order, operations that take effect
 *    before a return, but are not needed for it, can wait until after it.
 * 2. *Reads at once*: a read of the present value takes effect at once, and so does a refusal by another value. They
 *    change nothing, so no other operation notices.
 * 3. *Hidden writes*: a write that was open when another one became visible can be hidden by that one at any time
 *    before its own return. So it needs no decision until it is due. Then it is hidden or, if an operation that is
 *    called later may need its value, becomes visible.
 * 4. *Only awaited values*: a write becomes visible before it is due only if an open operation waits for its value. A
 *    refusal waits for any value except the present one. Without such an operation, the write can take effect later. A
 *    pending swap takes effect only if an open operation waits for its result; then the value it expects is awaited
 *    too. One exception: before a swap replaces the present value, an open write of that same value may become visible,
 *    so that it hides other writes. After the swap it could no longer do so.
 * 5. *One for all*: of open operations that do the same, the first to return goes first, and a pending one only if
 *    there is no other. In any order the two can change places.
 * 6. *No needed value is lost*: the present value is not replaced, and the due write not hidden, if an operation
 *    must still observe that value and no remaining operation can write it in time.
 *
 * THE MEMORY contains configurations whose moves all failed. A new configuration is given up at once if any way to
 * complete it would also complete one of these (`covers`).
 *
 * THE PLAN. A wrong choice may have consequences only hundreds of returns later, for example if the last write of a
 * value was used for a read that could have used an earlier one. So a search without progress goes back some returns,
 * further after repeated failures, and plans the next thousand returns together: which operation writes the value that
 * each observer needs (`search-plan.ts`). The plan only changes which move is tried first. A wrong plan costs time, but
 * cannot cause a wrong verdict.
 *
 * AN EXAMPLE. The register holds 0.
 *
 *     a  write 1        ├──────────────────┤
 *     b  write 2           ├─────┤
 *     c  swap 1 to 3          ├───────────────────┤
 *     d  read 2                     ├───┤
 *     e  read 3                                      ├────┤
 *
 * First, b is due. It cannot be hidden, because no write became visible since its call, so one move is to make it
 * visible. Another move is to make a visible first, because c waits for 1 (rule 4). The more urgent move is tried
 * first: b, and the value is 2. When d is called, it takes effect at once (rule 2). Now a is due. It could be hidden by
 * b (rule 3), but c must still observe 1, and no other operation writes it (rule 6). So a becomes visible. Then c is
 * due and changes 1 to 3, which e reads. The order is b, d, a, c, e.
 *
 * If a had become visible first, it could not hide b, because d must read 2, and b could not replace 1, because c needs
 * it (both by rule 6). So c changes 1 to 3. Now b can neither be hidden nor replace 3, which e must read and no other
 * operation writes. There is no move, and the search goes back.
 *
 * `search-moves.test.ts` compares the rules with brute force, configuration by configuration.
 */

import type { KvInput, KvOutput, KvState } from '../../base/history/kv-operations.ts'
import type { Procedure } from '../../base/model.ts'
import { type Decision, type Limits, outOfBudget, outOfTime, refuseForMemory } from '../../base/procedure.ts'
import { orderOfBlocks } from './block-order.ts'
import { blocksOf } from './blocks.ts'
import { likelyHistory } from './likely.ts'
import { none, type RegisterHistory, registerHistory } from './operations.ts'
import {
  afterMove,
  type Configuration,
  covers,
  firstConfiguration,
  historyOf,
  type Move,
  orderOf,
  type SearchedOperation,
  type SearchHistory,
} from './search-history.ts'
import { Moves } from './search-moves.ts'
import { type Draw, Plan } from './search-plan.ts'

/** The search goes back after this many choices without progress: before it has a plan, and with a plan. */
const firstChoiceLimit = 200
const choiceLimit = 50
/** The search goes back by up to about this many returns. */
const returnsBack = 16
/** After going back this often without progress, it doubles `returnsBack` and multiplies `choiceLimit` by this factor. */
const timesAlike = 3
const choiceLimitGrowth = 1.3
/** Maximum number of configurations for finding the first return that no order passes. */
const refineBudget = 20_000
/** Default limit for the size of the memory, and the approximate size of a configuration in it. */
const defaultBytes = 1 << 29
const bytesEach = 200

export const registerSearch: Procedure<KvState, KvInput, KvOutput> = {
  name: 'register search',
  decide(model, operations, limits) {
    const history = registerHistory(model, operations)
    return history && (refuseForMemory(operations, limits) ?? decideRegister(history, limits))
  },
}

export function decideRegister(history: RegisterHistory, limits: Limits): Decision {
  const blocks = blocksOf(history)
  if (blocks === 'contradictory') return { verdict: 'illegal', order: [], explored: 0 }
  const order = orderOfBlocks(history, blocks)
  return order === undefined ? searchLikelyFirst(history, limits) : { verdict: 'valid', order, explored: 0 }
}

/** The likely history gets up to half of the budget. Only a valid verdict counts from it. */
export function searchLikelyFirst(history: RegisterHistory, limits: Limits): Decision {
  const likely = likelyHistory(history)
  if (likely === undefined) return searchRegister(history, limits)
  const search = new DepthFirstSearch(historyOf(likely), limits)
  const verdict = search.run(Math.floor(limits.budget / 2))
  const { explored, farthest } = search
  if (verdict === 'valid') return { verdict, order: orderOf(farthest.trail), explored }
  const exact = searchRegister(history, { ...limits, budget: limits.budget - explored })
  return { ...exact, explored: explored + exact.explored }
}

export function searchRegister(given: RegisterHistory, limits: Limits): Decision {
  const history = historyOf(given)
  const search = new DepthFirstSearch(history, limits)
  const verdict = search.run(limits.budget)
  const { explored, farthest } = search
  if (verdict === 'valid') return { verdict, order: orderOf(farthest.trail), explored }
  if (verdict === 'illegal') return { verdict, explored, ...firstImpassable(history, search, limits) }
  const { byReturn } = history
  const limit = explored < limits.budget ? outOfTime : outOfBudget
  const progress = `the best order found passes ${farthest.passed} of ${byReturn.length} returns`
  const stuck = byReturn[farthest.passed]?.operation
  return {
    verdict,
    order: orderOf(farthest.trail),
    explored,
    ...limit,
    progress,
    ...(stuck === undefined ? {} : { stuck }),
  }
}

/**
 * Returns the operation whose return no order passes, and an order that passes all returns before it. Finds them by
 * bisection, because every prefix of a legal history is legal.
 */
function firstImpassable(history: SearchHistory, whole: DepthFirstSearch, limits: Limits) {
  const { byReturn } = history
  let { farthest } = whole
  let stuck = byReturn.findIndex((each) => each.return >= whole.impassable)
  let left = refineBudget
  for (let isFirst = true; farthest.passed < stuck && left > 0; isFirst = false) {
    // First tests whether all returns before `stuck` can be passed, which is usually so.
    const returns = isFirst ? stuck : (farthest.passed + stuck + 1) >> 1
    const search = new DepthFirstSearch({ ...history, byReturn: byReturn.slice(0, returns) }, limits)
    const verdict = search.run(left)
    left -= search.explored
    if (search.farthest.passed > farthest.passed) farthest = search.farthest
    if (verdict === 'unknown') break
    if (verdict === 'illegal') stuck = byReturn.findIndex((each) => each.return >= search.impassable)
  }
  return { order: orderOf(farthest.trail), stuck: byReturn[stuck]?.operation ?? 0 }
}

/** A configuration with several moves. Those before `next` were tried. */
interface Choice {
  readonly configuration: Configuration
  readonly moves: readonly Move[]
  next: number
}

class DepthFirstSearch {
  /** Configurations with several moves that were visited. */
  explored = 0
  /** The configuration that passed the most returns. */
  farthest: Configuration
  readonly #history: SearchHistory
  readonly #limits: Limits
  readonly #moves: Moves
  readonly #dead: DeadConfigurations
  readonly #draw: Draw
  /** The choices that led to the present configuration. */
  #choices: Choice[] = []
  #plan: Plan | undefined
  /** The maximum number of returns passed since the search last went back, and the value of `explored` at that time. */
  #reached = 0
  #progressAt = 0
  /** How often it went back since `farthest` changed. */
  #timesBack = 0

  constructor(history: SearchHistory, limits: Limits) {
    this.#history = history
    this.#limits = limits
    this.#moves = new Moves(history)
    this.#dead = new DeadConfigurations(limits.maxBytes ?? defaultBytes)
    this.#draw = drawFrom(1 + 2 * limits.attempt)
    this.farthest = firstConfiguration(history)
    // An earlier attempt without a plan gave no verdict.
    if (limits.attempt > 0) this.#plan = new Plan(history, this.farthest, this.#draw)
  }

  /** After the verdict `illegal`: a return that no order passes. */
  get impassable(): number {
    return this.#moves.impassable
  }

  run(budget: number): 'valid' | 'illegal' | 'unknown' {
    const history = this.#history
    let configuration: Configuration | undefined = this.farthest
    for (let steps = 1; configuration !== undefined; steps++) {
      if (configuration.passed > this.farthest.passed) {
        this.farthest = configuration
        this.#timesBack = 0
      }
      const due = history.byReturn[configuration.passed]
      if (due === undefined) return 'valid'
      if (this.explored >= budget || ((steps & 1023) === 0 && this.#limits.isOver())) return 'unknown'
      const moves = this.#moves.from(configuration, due)
      const [first] = moves
      if (first !== undefined && moves.length === 1) {
        configuration = afterMove(configuration, first, history)
      } else if (first !== undefined && !this.#dead.has(configuration)) {
        configuration = this.#choose(configuration, moves, due)
      } else {
        configuration = this.#tryNext()
      }
    }
    return 'illegal'
  }

  #choose(configuration: Configuration, moves: Move[], due: SearchedOperation): Configuration | undefined {
    this.explored++
    if (configuration.passed > this.#reached) {
      this.#reached = configuration.passed
      this.#progressAt = this.explored
    }
    if (this.#plan?.isEnding(configuration)) this.#plan = new Plan(this.#history, configuration, this.#draw)
    this.#plan?.favour(moves, configuration, due)
    this.#choices.push({ configuration, moves, next: 0 })
    const rounds = Math.floor(this.#timesBack / timesAlike)
    const maxChoices = this.#plan === undefined ? firstChoiceLimit : choiceLimit * choiceLimitGrowth ** rounds
    const isWithinLimit = this.explored - this.#progressAt <= maxChoices
    return isWithinLimit ? this.#tryNext() : this.#goBack()
  }

  /** Returns the configuration after the next untried move. Choices whose moves have all failed are dead. */
  #tryNext(): Configuration | undefined {
    for (let choice = this.#choices.at(-1); choice !== undefined; choice = this.#choices.at(-1)) {
      const move = choice.moves[choice.next++]
      if (move !== undefined) return afterMove(choice.configuration, move, this.#history)
      this.#dead.add(choice.configuration)
      this.#choices.pop()
    }
    return undefined
  }

  /** Goes back to an earlier choice, and makes a new plan there. Dead configurations stay in the memory. */
  #goBack(): Configuration | undefined {
    const rounds = Math.floor(++this.#timesBack / timesAlike)
    const passed = this.#reached - (this.#draw() % (returnsBack * 2 ** rounds))
    let choice = this.#choices.pop()
    while (choice !== undefined && choice.configuration.passed > passed && this.#choices.length > 0) {
      choice = this.#choices.pop()
    }
    if (choice === undefined) return undefined
    const { configuration } = choice
    this.#reached = configuration.passed
    this.#progressAt = this.explored
    this.#plan = new Plan(this.#history, configuration, this.#draw)
    return configuration
  }
}

/** Configurations that cannot be completed. They may be forgotten at any time, which only makes the search slower. */
class DeadConfigurations {
  readonly #byHash = new Map<number, Configuration[]>()
  readonly #maxBytes: number
  #bytes = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  add(configuration: Configuration): void {
    this.#bytes += bytesEach + 8 * (configuration.open.length + configuration.used.length)
    if (this.#bytes > this.#maxBytes) {
      this.#byHash.clear()
      this.#bytes = 0
    }
    const hash = hashOf(configuration)
    const others = this.#byHash.get(hash)
    const dead = { ...configuration, trail: undefined }
    if (others === undefined) this.#byHash.set(hash, [dead])
    else others.push(dead)
  }

  /** Whether a dead configuration covers this one, which then cannot be completed either. */
  has(configuration: Configuration): boolean {
    return this.#byHash.get(hashOf(configuration))?.some((dead) => covers(dead, configuration)) ?? false
  }
}

/** Returns the same hash for two configurations if one can cover the other. */
function hashOf({ passed, state, open }: Configuration): number {
  let hash = Math.imul(passed, 0x9e3779b1) ^ Math.imul(state + 1, 0x85ebca6b)
  for (const { meets, puts, number } of open) {
    if (meets === none || puts === none) continue
    hash = Math.imul(hash ^ number, 0xc2b2ae35)
    hash ^= hash >>> 15
  }
  return hash
}

/** Random numbers from a seed, which decide what is tried first. Xorshift (Marsaglia 2003). */
function drawFrom(seed: number): Draw {
  let state = seed | 1
  return () => {
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    return state >>> 0
  }
}
