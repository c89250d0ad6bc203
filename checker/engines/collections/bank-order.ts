/**
 * Guesses a linearization of a bank. Transfers commute, so only the order of the reads matters, and which transfers lie
 * between two reads. These must add up to the difference of the two. The guess goes from read to read, each time to the
 * one that the fewest transfers explain.
 *
 * A wrong move may show only many reads later, and a dead end can have millions of sets of transfers to try. So the search
 * does not exhaust one position before it backtracks. It shares its work among all positions, and prefers the far ones.
 *
 * It is incomplete: without an order, nothing is known. An order that it finds is replayed against the model.
 */
import { Agenda } from '../general/agenda.ts'

export interface BankStep {
  /** The position in the partition. */
  readonly index: number
  readonly call: number
  /** Infinite if the transfer is indeterminate. */
  readonly return: number
}

/** Accounts are numbered from 0. */
export interface BankRead extends BankStep {
  readonly balances: readonly number[]
}

export interface BankTransfer extends BankStep {
  readonly from: number
  readonly to: number
  /** At least 0. */
  readonly amount: number
}

type Step = BankRead | BankTransfer

interface Move {
  readonly transfers: readonly BankTransfer[]
  readonly read: BankRead
}

/** The state after a move. */
interface Position {
  /** `undefined` before the first read. */
  readonly move: Move | undefined
  /** How many operations have begun, in the order of their calls. */
  readonly begun: number
  /** The latest call among the operations in the order. */
  readonly latestCall: number
  /** The operations that have begun and are not in the order yet. */
  readonly reads: readonly BankRead[]
  readonly transfers: readonly BankTransfer[]
  /** Transfers that may lie before the first read, which accepts any balances. They go there unless a move needs them. */
  readonly early: ReadonlySet<BankTransfer>
}

/** A position that the search has reached, with the moves that it has not tried yet. */
interface Branch {
  readonly position: Position
  readonly parent: Branch | undefined
  /** The number of reads in the order. */
  readonly depth: number
  /** Yields `undefined` from time to time, so that other branches get a turn. */
  readonly moves: Generator<Move | undefined, undefined>
  /** The sets of transfers that were tried here, and the moves that were found. */
  steps: number
  children: number
  priority: number
}

interface Search {
  /** The most transfers of a move that timed out long before. Each one multiplies the work by their number. */
  readonly maxLate: number
  /** How many more sets of transfers may be tried. */
  steps: number
}

/** The search gives up after this many steps without getting further. */
const maxSteps = 1_000_000

/** Returns the indexes in a legal order, or `undefined`. Reads must have returned. */
export function guessOrder(steps: readonly Step[], isOver: () => boolean): readonly number[] | undefined {
  const byCall = steps.toSorted(earlierCall)
  const order = orderOf(byCall, 0, isOver) ?? orderOf(byCall, 2, isOver)
  let latestCall = Number.NEGATIVE_INFINITY
  for (const step of order ?? []) {
    // The early transfers were placed without regard to each other.
    if (step.return < latestCall) return undefined
    latestCall = Math.max(latestCall, step.call)
  }
  return order?.map(({ index }) => index)
}

function orderOf(byCall: readonly Step[], maxLate: number, isOver: () => boolean): readonly Step[] | undefined {
  const empty = { move: undefined, begun: 0, latestCall: Number.NEGATIVE_INFINITY, reads: [], transfers: [] }
  const start = withBegun({ ...empty, early: new Set() }, byCall)
  const search = { maxLate, steps: maxSteps }
  const agenda = new Agenda<Branch>(Number.POSITIVE_INFINITY)
  const postpone = (branch: Branch) => agenda.add(Object.assign(branch, { priority: priorityOf(branch) }), 0)
  const reach = (position: Position, parent?: Branch) => {
    const depth = parent === undefined ? 0 : parent.depth + 1
    postpone({ position, parent, depth, moves: movesFrom(position, search), steps: 0, children: 0, priority: 0 })
  }
  reach({ ...start, early: new Set(start.transfers.filter(isAcknowledged)) })
  const visited = new Set<string>()
  let deepest = 0
  for (let branch = agenda.take(); branch !== undefined && search.steps > 0 && !isOver(); branch = agenda.take()) {
    if (branch.position.reads.length === 0) return stepsTo(branch)
    if (branch.depth > deepest) [deepest, search.steps] = [branch.depth, maxSteps]
    const before = search.steps
    const { done, value: move } = branch.moves.next()
    if (done) continue
    branch.steps += before - search.steps
    if (move !== undefined) branch.children++
    postpone(branch)
    if (move === undefined) continue
    const position = withBegun(after(branch.position, move), byCall)
    // Positions that differ only in their indeterminate transfers are rarely worth a second visit.
    const open = [...position.reads, ...position.transfers.filter(isAcknowledged)]
    const name = `${position.begun} ${move.read.balances} ${open.map(({ index }) => index)}`
    if (!visited.has(name)) reach(position, branch)
    visited.add(name)
  }
  return undefined
}

/**
 * A branch gets twice the steps of one that is 8 reads behind it. The first move of a position is usually right, so each
 * move that was found leaves it an eighth of its share. Only the first reads are all equally likely.
 */
function priorityOf({ depth, steps, children }: Branch): number {
  return depth / 8 - Math.log2(100 + steps) - (depth === 0 ? 0 : 3 * children)
}

/** The whole order, from a branch that has placed all reads. */
function stepsTo(last: Branch): readonly Step[] {
  const { early } = last.position
  const moves: Move[] = []
  for (let branch: Branch | undefined = last; branch?.position.move; branch = branch.parent)
    moves.push(branch.position.move)
  const left = last.position.transfers.filter(isAcknowledged)
  return [
    ...left.filter((each) => early.has(each)),
    ...moves.toReversed().flatMap(({ transfers, read }) => [...transfers.toSorted(earlierCall), read]),
    ...left.filter((each) => !early.has(each)),
  ]
}

function after({ begun, latestCall, reads, transfers, early }: Position, move: Move): Position {
  // A transfer that began after one of this move had returned cannot lie before the first read.
  const staysEarly = ({ call }: Step) => move.transfers.every((each) => call <= each.return)
  return {
    early: [...early].every(staysEarly) ? early : new Set([...early].filter(staysEarly)),
    move,
    begun,
    latestCall: move.transfers.reduce(
      (latest, { call }) => Math.max(latest, call),
      Math.max(latestCall, move.read.call),
    ),
    reads: reads.filter((each) => each !== move.read),
    transfers: transfers.filter((each) => !move.transfers.includes(each)),
  }
}

/** Adds the operations that begin before any open read has returned. */
function withBegun(position: Position, byCall: readonly Step[]): Position {
  const [reads, transfers] = [[...position.reads], [...position.transfers]]
  let { begun } = position
  for (let step = byCall[begun]; step !== undefined; step = byCall[++begun]) {
    const { call } = step
    if (reads.some((read) => read.return < call)) break
    if ('balances' in step) reads.push(step)
    else transfers.push(step)
  }
  return { ...position, begun, reads, transfers }
}

/** The reads that can come next, each with the transfers before it. Likely moves come first. */
function* movesFrom({ move, latestCall, reads, transfers, early }: Position, search: Search): Branch['moves'] {
  if (move === undefined) return void (yield* reads.map((read) => ({ transfers: [], read })))
  const previous = move.read
  const acknowledged = transfers.filter((each) => isAcknowledged(each) && each.return >= latestCall)
  const due = acknowledged.filter((each) => !early.has(each))
  const oldest = [...reads, ...acknowledged].reduce((first, { call }) => Math.min(first, call), previous.call)
  const timedOut = transfers.filter((each) => !isAcknowledged(each))
  const late = new Set(timedOut.filter(({ call }) => call < oldest))
  const recent = [
    ...acknowledged.toSorted((a, b) => a.return - b.return),
    ...timedOut.filter((each) => !late.has(each)),
  ]
  /** Adds the transfers that had returned when a step began. */
  const closed = (chosen: readonly BankTransfer[], { call }: Step) => [
    ...chosen,
    ...due.filter((each) => each.return < call && !chosen.includes(each)),
  ]

  /** Extends a move by `count` transfers, of which `lateCount` are late, so that they explain its read. */
  function* extended(
    { transfers: chosen, read }: Move,
    candidates: readonly BankTransfer[],
    [count, lateCount]: readonly [number, number],
  ): Generator<Move, undefined> {
    if (search.steps-- <= 0 || lateCount > count) return
    const missing = difference(read, previous, chosen)
    const needed = Math.max(missing.filter((each) => each > 0).length, missing.filter((each) => each < 0).length)
    if (needed === 0 && count === 0) yield { transfers: chosen, read }
    if (needed === 0 || needed > count) return
    const free = candidates.filter((each) => !chosen.includes(each) && (lateCount > 0 || !late.has(each)))
    // Some transfer must change each wrong balance in the right direction. The fewest choices fail soonest.
    const choices = missing.reduce((fewest: readonly BankTransfer[], amount, account) => {
      const fitting = amount === 0 ? fewest : free.filter(({ from, to }) => (amount > 0 ? to : from) === account)
      return fitting.length < fewest.length ? fitting : fewest
    }, free)
    let untried = free
    for (const choice of choices) {
      untried = untried.filter((each) => each !== choice)
      const longer = { transfers: closed([...chosen, choice], choice), read }
      const added = longer.transfers.length - chosen.length
      yield* extended(longer, untried, [count - added, lateCount - Number(late.has(choice))])
    }
  }

  const shortest = reads.map((read) => ({ transfers: closed([], read), read }))
  const found: Move[] = []
  // A move that contains the transfers of an earlier one passes the read of that move, which could come first.
  const passesRead = ({ transfers: all, read }: Move) =>
    found.some((each) => each.read !== read && each.transfers.every((transfer) => all.includes(transfer)))
  // The exception is a read after which an early transfer could no longer be used.
  const passesEarly = ({ transfers: all, read }: Move) =>
    acknowledged.some((each) => !all.includes(each) && [read, ...all].some(({ call }) => each.return < call))
  for (let lateCount = 0; lateCount <= Math.min(search.maxLate, late.size); lateCount++) {
    const candidates = lateCount === 0 ? recent : [...recent, ...late]
    for (let count = 0; count <= recent.length + lateCount; count++) {
      for (const each of shortest) {
        const more = count - each.transfers.length
        if (more < 0 || passesRead(each)) continue
        for (const next of extended(each, candidates, [more, lateCount])) {
          if (passesRead(next)) continue
          if (!passesEarly(next)) found.push(next)
          yield next
        }
        if (more > 2) yield undefined
      }
    }
  }
}

/** What each account lacks for a read, after the previous read and these transfers. */
function difference(read: BankRead, previous: BankRead, transfers: readonly BankTransfer[]): readonly number[] {
  const missing = read.balances.map((balance, account) => balance - (previous.balances[account] ?? 0))
  for (const { from, to, amount } of transfers) {
    missing[from] = (missing[from] ?? 0) + amount
    missing[to] = (missing[to] ?? 0) - amount
  }
  return missing
}

function isAcknowledged({ return: end }: BankStep): boolean {
  return end !== Number.POSITIVE_INFINITY
}

function earlierCall(a: BankStep, b: BankStep): number {
  return a.call - b.call
}
