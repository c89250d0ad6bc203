/**
 * Transactions that atomically read and change several keys: strict serializability. An operation is a `txn` as Jepsen
 * and Elle record it, `[["r", "x", null], ["w", "y", 1], ["append", "z", 2]]`. The answer is the same list with the
 * values that were read. A key holds either a written value or a list of appended items.
 */
import type { IsolationLevel, ObjectModel } from '../../base/object-model.ts'
import { codec } from './codec.ts'
import { definitionOf, withoutOthers } from './definitions.ts'
import { explainIsolation } from './explain.ts'
import { isolationProcedure } from './isolation.ts'
import { checkLevel } from './spec/levels.ts'
import {
  isResponse,
  isSame,
  type TxnHistory,
  type TxnInput,
  type TxnOutput,
  type TxnPart,
  type TxnState,
  type TxnValue,
  valueAfter,
} from './spec/transaction.ts'

export type { TxnInput, TxnOutput, TxnPart, TxnState, TxnValue }

const functions = ['txn']
const refused: readonly TxnState[] = []

/** Creates the model. The level applies to the procedure, not to `step`. */
function transactionsFrom(
  level: IsolationLevel,
  context: Omit<TxnHistory, 'transactions'>,
): ObjectModel<TxnState, TxnInput, TxnOutput> {
  const { initial } = context
  checkLevel(level)
  return {
    summary: 'transactions over several keys: txn ([["r", key, null], ["w", key, value], ["append", key, item], …])',
    functions,
    extentUnit: 'transactions',
    withInitial: (value) => transactionsFrom(level, { ...context, initial: value }),
    withIsolation: (other, failed = context.failed) => transactionsFrom(other, { initial, failed }),
    init: () => ({}),
    key: ({ key }) => key,
    step(state, input, output) {
      if (output !== undefined && !isResponse(input, output)) return refused
      let next = state
      for (const [place, part] of input.parts.entries()) {
        // A key can have the name of an inherited property.
        const present = (Object.hasOwn(next, part.key) ? next[part.key] : initial) ?? null
        if (part.f === 'r') {
          const seen = output?.[place]
          if (seen !== undefined && !isSame(present, seen)) return refused
        } else next = { ...next, [part.key]: valueAfter(present, part) }
      }
      return [next]
    },
    readOnly: ({ parts }) => parts.every(({ f }) => f === 'r'),
    scope: ({ parts }) => parts.map(({ key }) => key),
    describeOperation: ({ parts }, output) => parts.map((part, place) => describe(part, output?.[place])).join(', '),
    describeState: (state) => JSON.stringify(state),
    procedures: [isolationProcedure(level, context)],
    explain(_core, _at, { operations, failed: allFailed, isInitialKnown = false }) {
      const failed = allFailed()
      const found = explainIsolation(operations, { initial, promised: level, failed, isInitialKnown })
      if (found?.broken === undefined) return found
      const store = found.operations[0]?.input.key
      const readable = found.broken === 'read-uncommitted' ? failed.filter(({ input }) => input.key === store) : []
      const members = found.operations.map((each) => operations.indexOf(each))
      const core = withoutOthers({ transactions: operations, initial, failed: () => readable }, members)
      return { ...found, proof: definitionOf(found.broken, this, core) }
    },
    codec,
  }
}

export const transactions = transactionsFrom('strict-serializable', { initial: null, failed: () => [] })

function describe(part: TxnPart, seen: TxnValue | undefined): string {
  if (part.f === 'r') return `read ${part.key} -> ${seen === undefined ? '?' : JSON.stringify(seen)}`
  return `${part.f === 'w' ? 'write' : 'append'} ${part.key} ${JSON.stringify(part.value)}`
}
