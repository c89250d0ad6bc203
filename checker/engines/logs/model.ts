/** Logs and watches as a named model. Its procedure checks the rules of `check-log.ts`, and orders no operations. */
import type { LogRules, ObjectModel } from '../../base/object-model.ts'
import type { Decision } from '../../base/procedure.ts'
import { namedText } from '../../base/text/named.ts'
import { plural } from '../../base/text/plural.ts'
import { type CheckedLog, checkLog } from './check-log.ts'
import { codec, functions, type LogInput, type LogOperation, type LogOutput } from './operations.ts'
import { describeOperation, focusOf, proofOf, sentenceOf } from './sentences.ts'
import type { LogAnomalyKind } from './violation.ts'

/** The reason of an unknown verdict if there is nothing to check. */
export const nothingPolled = 'no poll returned an entry, so the history proves nothing'

export const logEngine = 'log rules'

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
    needsFinalReads: true,
    monitor: 'log',
    extentUnit: 'entries',
    withRules: logWith,
    init: () => null,
    step() {
      throw new TypeError('a log is checked by rules about positions, and has no sequential steps')
    },
    describeOperation,
    procedures: [{ name: logEngine, decide: (_model, operations) => decisionOf(checked(operations), operations) }],
    explain(_core, at, { operations }) {
      const result = checked(operations)
      const [first, ...others] = result.anomalies.map(({ kind, key, example, count }) => {
        const named = namedText(kind, sentenceOf(example, key, at))
        const focus = { ...focusOf(example), key }
        return { ...named, key, focus, operations: proofOf(example), extent: { count, of: result.entries } }
      })
      if (first === undefined) return summaryOf(result)
      return { ...first, text: `${first.text} ${damageOf(result)}`, example: first.text, others }
    },
  }
}

function damageOf({ anomalies, entries }: CheckedLog): string {
  const parts = anomalies.map(
    ({ kind, count }) => `${number(count)} ${count === 1 ? 'is' : 'are'} ${damageNames[kind]}`,
  )
  return `Of ${entriesText(entries)}, ${new Intl.ListFormat('en-GB').format(parts)}.`
}

/** Says how much a valid history has shown. */
function summaryOf({ entries, keys, polled, removed, finals }: CheckedLog): string {
  const all = `the polls returned ${number(polled)} of ${entriesText(entries)} in ${plural(keys, 'key')}`
  const rest = removed === 0 ? '' : `; the system announced the removal of the ${number(removed)} that no poll returned`
  return `${all}, and the final polls ${number(finals)}${rest}`
}

function decisionOf(result: CheckedLog, operations: readonly LogOperation[]): Decision {
  const base = { order: [], isReplayed: true, explored: 0 }
  const [first] = result.anomalies
  if (first !== undefined) {
    return { ...base, verdict: 'illegal', unconfirmedCore: proofOf(first.example).map((op) => operations.indexOf(op)) }
  }
  const reason = missingEvidence(result)
  if (reason === undefined) return { ...base, verdict: 'valid' }
  return { ...base, verdict: 'unknown', reason, obstacle: { kind: result.polled === 0 ? 'vacuous' : 'incomplete' } }
}

/** Why a history that breaks no rule is still not valid. */
function missingEvidence({ polled, unpolled, lagging: [lagging] }: CheckedLog): string | undefined {
  if (polled === 0) return nothingPolled
  const advice = 'The final polls must read each key from its beginning, and wait for its last entry'
  if (unpolled > 0) {
    const were = unpolled === 1 ? 'was' : 'were'
    return `no rule is broken, but ${entriesText(unpolled)} ${were} acknowledged and never polled. ${advice}`
  }
  if (lagging === undefined) return undefined
  const ofKey = lagging.key === '' ? '' : ` of key ${lagging.key}`
  return `no rule is broken, but ${lagging.node} had not returned the last entry${ofKey} when the polls stopped. ${advice}`
}

const damageNames: Readonly<Record<LogAnomalyKind, string>> = {
  'phantom entry': 'unexplained by any write',
  'aborted read': 'from a failed write',
  'lost write': 'lost',
  divergence: 'at the position of another entry',
  'duplicate entry': 'duplicated',
  'reordered entries': 'reordered',
  'skipped entry': 'skipped',
  'reordered writes': 'placed before an earlier write of the same client',
  'order against real time': 'ordered against real time',
  'unseen tail': 'unseen',
  'unrequested key': 'returned by a poll of other keys',
}

function entriesText(count: number): string {
  return count === 1 ? '1 entry' : `${number(count)} entries`
}

function number(count: number): string {
  return count.toLocaleString('en-US')
}
