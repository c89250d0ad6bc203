/** Decides whether an isolation level allows a history of transactions, and proves it by an order or by a contradiction. */

import type { Model, Procedure } from '../../base/model.ts'
import type { IsolationLevel } from '../../base/object-model.ts'
import { isPending, precedesInProcess } from '../../base/operation.ts'
import { type Decision, type Limits, refuseForMemory } from '../../base/procedure.ts'
import { replayIndexes } from '../check/replay.ts'
import { search } from '../general/search.ts'
import { endOf, type Point } from './graph/graph.ts'
import { type Arranged, Arranger } from './graph/order.ts'
import { distinctLevels, implies, rules } from './spec/levels.ts'
import {
  checkResponse,
  responseOf,
  sessionOf,
  type Transaction,
  type TxnHistory,
  type TxnInput,
  type TxnOutput,
  type TxnState,
  type TxnValue,
} from './spec/transaction.ts'

type Store = Model<TxnState, TxnInput, TxnOutput>

/** Decides the histories of one store at one level. */
export function isolationProcedure(
  level: IsolationLevel,
  { initial, failed }: Omit<TxnHistory, 'transactions'>,
): Procedure<TxnState, TxnInput, TxnOutput> {
  return {
    name: 'transaction graph',
    decide(model, transactions, limits) {
      transactions.forEach(checkResponse)
      // If such a transaction takes effect, a linearization must fit its reads. Only the general search knows this rule.
      const hasLateReads = transactions.some((each) => each.output !== responseOf(each))
      if (hasLateReads && rules[level].follows === 'time') return undefined
      const store = transactions[0]?.input.key
      const history = { transactions, initial, failed: () => failed().filter(({ input }) => input.key === store) }
      return refuseForMemory(transactions, limits) ?? decide(model, history, level, limits)
    },
  }
}

/**
 * If the search at the given level reaches its budget, each stronger level gets the same budget. Only the largest use is
 * charged. So a history that is valid at one level is never unknown at a weaker one.
 */
function decide(model: Store, history: TxnHistory, level: IsolationLevel, limits: Limits): Decision {
  const { transactions } = history
  const isStrict = rules[level].follows === 'time'
  const arranger = new Arranger(history)
  let explored = 0
  const arrange = (each: IsolationLevel): Arranged => {
    const found = arranger.arrange(each, limits)
    explored = Math.max(explored, Math.min(found.explored, limits.budget))
    if (found.verdict === 'valid') replay(model, transactions, found.order, each)
    return found
  }
  const own = arrange(level)
  if (own.verdict === 'illegal')
    return { verdict: 'illegal', order: [], unconfirmedCore: own.proof().members, explored }
  // The order for a weaker level is not a linearization, since it may contradict the times.
  const valid = (order: readonly number[] = []): Decision => ({ verdict: 'valid', order, isReplayed: true, explored })
  if (own.verdict === 'valid') return valid(isStrict ? linearizationOf(transactions, own.order) : [])
  const stronger = distinctLevels.filter((each) => implies(each, level) && !implies(level, each))
  if (stronger.some((each) => !limits.isOver() && arrange(each).verdict === 'valid')) return valid()
  if (arranger.dependenciesAt('strict-serializable').isAmbiguous) {
    // Strict serializability is linearizability. With few keys and values, the general search decides it sooner.
    const { stuck, ...found } = search(model, transactions, limits)
    explored = Math.max(explored, Math.min(found.explored, limits.budget))
    // The search treats transactions whose times touch as concurrent, so its order may contradict a session.
    const isUsable =
      found.verdict !== 'valid' || rules[level].follows === 'none' || keepsSessions(transactions, found.order)
    if (isUsable && isStrict) return { ...found, ...(stuck === undefined ? {} : { stuck }), explored }
    if (isUsable && found.verdict === 'valid' && replayIndexes(model, transactions, found.order, 'whole') === undefined)
      return valid()
  }
  return { ...own, order: [], explored }
}

function keepsSessions(transactions: readonly Transaction[], order: readonly number[]): boolean {
  const sessions = new Sessions()
  return order.flatMap((index) => transactions[index] ?? []).every((each) => !sessions.begin(each).hasPassed(each))
}

/** Follows the sessions through an order of their transactions. */
class Sessions {
  /** For each session, the transaction with the latest times that has begun. */
  readonly #latest = new Map<string, Transaction>()

  begin(transaction: Transaction): this {
    const session = sessionOf(transaction)
    const latest = this.#latest.get(session)
    const isLater = latest === undefined || (transaction.call - latest.call || transaction.return - latest.return) > 0
    if (isLater) this.#latest.set(session, transaction)
    return this
  }

  /** Whether a transaction has begun that must follow this one. */
  hasPassed(transaction: Transaction): boolean {
    return precedesInProcess(transaction, this.#latest.get(sessionOf(transaction)) ?? transaction)
  }
}

/** The transactions of an order, without the pending ones at its end. */
function linearizationOf(transactions: readonly Transaction[], order: readonly Point[]): readonly number[] {
  const indexes = order.map((point) => point >> 1).filter((index) => index < transactions.length)
  const isAcknowledged = (index: number) => transactions[index] !== undefined && !isPending(transactions[index])
  return indexes.slice(0, indexes.findLastIndex(isAcknowledged) + 1)
}

/**
 * Replays the begins and ends against the model: all reads happen at the begin, and all changes at the end. Throws an
 * error unless every read is right, no other transaction changed the same keys in between, and the order fits the times
 * that the level respects. The levels without a snapshot have no state to replay.
 */
function replay(
  model: Store,
  transactions: readonly Transaction[],
  order: readonly Point[],
  level: IsolationLevel,
): void {
  const { reads, follows } = rules[level]
  if (reads === 'dirty' || reads === 'committed') return
  const store = new Map<string, { readonly value: TxnValue; readonly place: number }>()
  const running = new Map<Transaction, { readonly state: TxnState; readonly place: number }>()
  const sessions = new Sessions()
  let latestCall = Number.NEGATIVE_INFINITY
  const refuse = ({ id }: Transaction, problem: string): never => {
    throw new Error(`the transaction graph has a wrong order: ${id} ${problem}`)
  }
  for (const [place, point] of order.entries()) {
    const transaction = transactions[point >> 1]
    if (transaction === undefined) continue
    const { input, call } = transaction
    if (point % 2 === 0) {
      const present: Record<string, TxnValue> = Object.create(null)
      for (const { key } of input.parts) {
        const held = store.get(key)
        if (held !== undefined) present[key] = held.value
      }
      const state = model.step(present, input, responseOf(transaction))[0] ?? refuse(transaction, 'read something else')
      running.set(transaction, { state, place })
      latestCall = Math.max(latestCall, call)
      if (follows !== 'none') sessions.begin(transaction)
    }
    if (point !== endOf(point >> 1, reads)) continue
    if (follows === 'time' && transaction.return < latestCall) refuse(transaction, 'comes too late')
    if (follows !== 'none' && sessions.hasPassed(transaction)) refuse(transaction, 'comes too late in its session')
    const began = running.get(transaction) ?? refuse(transaction, 'has not begun')
    for (const { f, key } of input.parts) {
      if (f === 'r') continue
      const changed = store.get(key)?.place ?? -1
      if (changed > began.place && changed !== place) refuse(transaction, `overwrites ${key}`)
      store.set(key, { value: began.state[key] ?? null, place })
    }
    running.delete(transaction)
  }
}
