/** Logs and watches as a named model. Its procedure checks the rules of `check-log.ts`, and orders no operations. */
import type { LogRules, ObjectModel } from '../object-model.ts'
import type { Decision } from '../procedure.ts'
import { type CheckedLog, checkLog } from './check-log.ts'
import { codec, functions, type LogInput, type LogOperation, type LogOutput } from './operations.ts'
import { describeOperation, proofOf, sentenceOf } from './sentences.ts'
import type { LogAnomalyKind } from './violation.ts'

/** The reason of an unknown verdict if there is nothing to check. */
export const nothingPolled = 'no poll returned an entry, so the history proves nothing'

export const log = logWith({})

/** The whole history is one partition, because a poll can cover several keys and the final polls follow all writes. */
function logWith(rules: LogRules): ObjectModel<null, LogInput, LogOutput> {
  const results = new WeakMap<readonly LogOperation[], CheckedLog>()
  const checked = (operations: readonly LogOperation[]): CheckedLog => {
    const result = results.get(operations) ?? checkLog(operations, rules)
    results.set(operations, result)
    return result
  }
  return {
    summary: 'logs and watches: send, put, delete (return a position), poll, watch (from a position; return entries)',
    functions,
    codec,
    withRules: logWith,
    init: () => null,
    step() {
      throw new TypeError('a log is checked by rules about positions, and has no sequential steps')
    },
    describeOperation,
    procedures: [{ name: 'log rules', decide: (_model, operations) => decisionOf(checked(operations), operations) }],
    explain(_core, at, { operations }) {
      const { anomalies, entries } = checked(operations)
      const [first] = anomalies
      if (first === undefined) return undefined
      const damage = anomalies.map(({ kind, count }) => `${number(count)} ${damageNames[kind]}`).join(', ')
      const text = `${sentenceOf(first.example, first.key, at)} Of ${entriesText(entries)}: ${damage}.`
      return { kind: first.kind, text, operations: proofOf(first.example) }
    },
  }
}

function decisionOf({ anomalies, polled, unpolled }: CheckedLog, operations: readonly LogOperation[]): Decision {
  const base = { order: [], isReplayed: true, explored: 0 }
  const [first] = anomalies
  if (first !== undefined) {
    return { ...base, verdict: 'illegal', unconfirmedCore: proofOf(first.example).map((op) => operations.indexOf(op)) }
  }
  if (polled === 0) return { ...base, verdict: 'unknown', reason: nothingPolled }
  if (unpolled === 0) return { ...base, verdict: 'valid' }
  const reason =
    `no rule is broken, but ${entriesText(unpolled)} ${unpolled === 1 ? 'was' : 'were'} acknowledged and never polled. ` +
    'The final polls must read each key from its beginning, and wait for its last entry'
  return { ...base, verdict: 'unknown', reason }
}

const damageNames: Readonly<Record<LogAnomalyKind, string>> = {
  'phantom entry': 'never written',
  'aborted read': 'from failed writes',
  'lost write': 'lost',
  divergence: 'at the position of another entry',
  'duplicate entry': 'duplicated',
  'reordered entries': 'reordered',
  'skipped entry': 'skipped',
  'order against real time': 'against real time',
  'unseen tail': 'unseen',
}

function entriesText(count: number): string {
  return count === 1 ? '1 entry' : `${number(count)} entries`
}

function number(count: number): string {
  return count.toLocaleString('en-US')
}
