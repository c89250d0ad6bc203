/** Names the strongest isolation levels that a history keeps, and an anomaly that breaks the weakest of the other ones. */

import { type Focus, mapFocus } from '../../base/focus.ts'
import { type Arrow, type IsolationLevel, type Item, isolationLevels } from '../../base/object-model.ts'
import { byCall } from '../../base/operation.ts'
import { namedText } from '../../base/text/named.ts'
import { anomalyOf } from './anomaly.ts'
import { type Extent, extentOf } from './extent.ts'
import { focusOf } from './focus.ts'
import { Arranger, type Proof } from './graph/order.ts'
import { describe, levelName, listOf, noOrder } from './sentences.ts'
import { checkLevel, distinctLevels, implies } from './spec/levels.ts'
import { checkResponse, type FailedTransaction, type Transaction, type TxnHistory } from './spec/transaction.ts'

export interface IsolationExplanation {
  /**
   * The strongest of read committed, snapshot isolation, serializable and strict serializable that the history keeps.
   * `undefined` if it keeps none of them, or if finding the level would take too long.
   */
  readonly strongest: IsolationLevel | undefined
  /** All levels that the history is known to keep. */
  readonly kept: readonly IsolationLevel[]
  /** The weakest level that the history is known to break. It is the promised one or weaker, if that one is broken. */
  readonly broken: IsolationLevel | undefined
  /** The anomaly that breaks this level, such as `write skew`; `undefined` if no level is broken. */
  readonly kind: string | undefined
  readonly text: string
  /** `text` without the kind at its start. Absent if `text` does not begin with the kind. */
  readonly description?: string | undefined
  /** The transactions of the anomaly, and those whose reads prove it. They break the level even without all others. */
  readonly operations: readonly Transaction[]
  /** Absent if no single transaction is wrong. */
  readonly focus?: Focus<Transaction>
  /** For a cycle: why each transaction must come before the next one. */
  readonly arrows?: readonly Arrow[]
  /** For a wrong read: how many of the transactions with a response have a read of this kind. */
  readonly extent?: Extent
}

export interface IsolationContext {
  /** The value of every key at the start. By default the keys are absent. */
  readonly initial?: Item | null
  /** The level that was promised. An anomaly that breaks it is preferred. By default strict serializability. */
  readonly promised?: IsolationLevel
  /** Transactions that failed. A read of their changes is an aborted read. */
  readonly failed?: readonly FailedTransaction[]
  /** Whether the keys certainly began with `initial`. By default, a garbage read gets the advice to check that. */
  readonly isInitialKnown?: boolean
}

/** For each level, if the reads do not show all dependencies. */
const limits = { budget: 500_000, isOver: () => false }

/** An anomaly of more transactions is hard to follow. */
const maxPlain = 6

/** Each of these implies the next one. */
const classicLevels = ['strict-serializable', 'serializable', 'snapshot-isolation', 'read-committed'] as const

/** Returns `undefined` if deciding the promised level would take too long. */
export function explainIsolation(
  transactions: readonly Transaction[],
  context: IsolationContext = {},
): IsolationExplanation | undefined {
  const { initial = null, promised = 'strict-serializable', failed = [], isInitialKnown = false } = context
  checkLevel(promised)
  transactions.forEach(checkResponse)
  const history = { transactions: transactions.map(inOneStore), initial, failed: () => failed.map(inOneStore) }
  const arranger = new Arranger(history)
  const { kept, proofs } = decideLevels(arranger)
  const allBroken = [...proofs.keys()]
  const broken =
    allBroken.findLast((level) => implies(promised, level)) ?? (kept.includes(promised) ? allBroken.at(-1) : undefined)
  if (broken === undefined && !kept.includes(promised)) return undefined
  const isBroken = (level: IsolationLevel) => allBroken.some((each) => implies(level, each))
  const isDecided = (level: IsolationLevel) => kept.includes(level) || isBroken(level)
  const headline = headlineOf(promised, { kept, broken }, distinctLevels.every(isDecided))
  const best = classicLevels.find((level) => !isBroken(level))
  const levels = { strongest: best !== undefined && kept.includes(best) ? best : undefined, kept, broken }
  const proof = broken && proofs.get(broken)?.()
  if (broken === undefined || proof === undefined) return { ...levels, kind: undefined, text: headline, operations: [] }
  const anomaly = anomalyOf(history, broken, proof)
  const { kind, text, reasons } = describe(anomaly, { ...history, isInitialKnown }, broken)
  const extent = anomaly.read && extentOf(kind, history, arranger.dependenciesAt(broken))
  const operations = anomaly.members.flatMap((index) => transactions[index] ?? []).sort(byCall)
  const placeOf = (index: number) => operations.findIndex(({ id }) => id === anomaly.transactions[index]?.id)
  const arrows = reasons?.map(({ from, to, text }) => ({ from: placeOf(from), to: placeOf(to), text }))
  const focus = mapFocus(focusOf(anomaly), (index) => operations[placeOf(index)])
  const isTangled = kind === noOrder || operations.length > maxPlain
  const hasOther = isTangled && !kept.includes(promised) && !implies(broken, promised)
  const sentences = [text, headline, ...(hasOther ? simplerAnomaly(history, arranger, promised) : [])]
  return {
    ...levels,
    ...(kind === noOrder ? { kind, text: sentences.join(' ') } : namedText(kind, sentences.join(' '))),
    operations,
    ...(focus && { focus: withOwnKey(focus) }),
    ...(arrows && { arrows }),
    ...(extent && { extent }),
  }
}

/** A stronger level orders more transactions, so one old read can be a plain anomaly there and a tangle below it. */
function simplerAnomaly(history: TxnHistory, arranger: Arranger, level: IsolationLevel): readonly string[] {
  const found = arranger.arrange(level, limits)
  if (found.verdict !== 'illegal') return []
  const anomaly = anomalyOf(history, level, found.proof())
  const { kind, text, reasons } = describe(anomaly, history, level)
  return reasons === undefined || anomaly.members.length > maxPlain
    ? []
    : [`Another anomaly${kind === noOrder ? '' : ` (${kind})`} breaks ${levelName(level)}.`, text]
}

/** Prefixes each key with the name of its store. */
function inOneStore<T extends FailedTransaction>(transaction: T): T {
  const { key: store, parts } = transaction.input
  if (store === undefined) return transaction
  return {
    ...transaction,
    input: { key: store, parts: parts.map((part) => ({ ...part, key: `${store}/${part.key}` })) },
  }
}

/** Removes the prefix that `inOneStore` has added. */
function withOwnKey(focus: Focus<Transaction>): Focus<Transaction> {
  const store = focus.wrong.input.key
  return store === undefined || focus.key === undefined ? focus : { ...focus, key: focus.key.slice(store.length + 1) }
}

/** Decides the levels from strong to weak. A level that is neither kept nor implies a broken one is undecided. */
function decideLevels(arranger: Arranger) {
  const valid: IsolationLevel[] = []
  const isKept = (level: IsolationLevel) => valid.some((each) => implies(each, level))
  /** Only for the weakest broken levels, since a proof holds on to its whole graph. */
  const proofs = new Map<IsolationLevel, () => Proof>()
  for (const level of distinctLevels) {
    if (isKept(level)) continue
    const found = arranger.arrange(level, limits)
    if (found.verdict === 'valid') valid.push(level)
    if (found.verdict !== 'illegal') continue
    for (const each of proofs.keys()) if (implies(each, level)) proofs.delete(each)
    proofs.set(level, found.proof)
  }
  return { kept: isolationLevels.filter(isKept), proofs }
}

/** Compares the strongest levels that the history keeps with the promised one. */
function headlineOf(
  promised: IsolationLevel,
  { kept, broken = promised }: Pick<IsolationExplanation, 'kept' | 'broken'>,
  isComplete: boolean,
): string {
  const distinct = distinctLevels.filter((level) => kept.includes(level))
  const strongest = distinct.filter((level) => !distinct.some((other) => other !== level && implies(other, level)))
  const names = listOf(strongest.map(levelName))
  if (kept.includes(promised)) {
    if (!isComplete) return `This history keeps at least ${names}.`
    return strongest.length === 1
      ? `The strongest isolation level that this history keeps is ${names}.`
      : `The strongest isolation levels that this history keeps are ${names}.`
  }
  const expected = `${levelName(promised).replace(/^./, (letter) => letter.toUpperCase())} was expected`
  if (!isComplete) return `${expected}, but this history breaks ${levelName(broken)}.`
  return `${expected}, but this history ${names === '' ? 'does not even keep read uncommitted' : `keeps only ${names}`}.`
}
