/** One pass over the ops that finds which of the later steps apply. Most histories need none, and go straight to events. */

import { isFields, type Json } from '../../../base/data/json.ts'
import { isTxnFunction, plainName, remembered, takesNothing } from '../../events/functions.ts'
import { functionIn, isCondition, isCount, kindOf, knownName } from '../names/conditions.ts'
import { hasParts, isTransaction } from '../names/shapes.ts'
import { errorIn, outcomeIn, statusIn } from '../names/statuses.ts'
import { forEachOp, type Ops, type Reading } from './op.ts'

export interface Survey {
  readonly functions: readonly string[]
  /** Whether a change returned a word such as ok or timeout. */
  readonly hasWords: boolean
  readonly hasTransactions: boolean
  /** Whether the record of a whole delete has a value. */
  readonly hasDeleteValues: boolean
  /** Whether a value or an outcome says something that only `conditions/` can read. */
  readonly hasConditions: boolean
}

export function surveyOf(ops: Ops, { options }: Reading): Survey {
  const functions = new Set<string>()
  const swaps = new Set<Json | undefined>()
  const found = { hasWords: false, hasTransactions: false, hasDeleteValues: false, hasConditions: false }
  const kindNamed = remembered((name: string) => kindOf(knownName(name, options)))
  forEachOp(ops.unusual ?? ops, ({ type, f, value, answer, error }) => {
    functions.add(f)
    found.hasWords ||= type === 'ok' && f !== 'read' && outcomeIn(value) !== undefined && !takesNothing(f)
    found.hasDeleteValues ||= type === 'invoke' && value !== null && f !== 'write' && functionIn(f)?.[0] === 'delete'
    if (f === 'delete') {
      found.hasConditions ||= type === 'ok' && (value !== null || answer.exists !== undefined)
      found.hasConditions ||= errorIn(error ?? answer.outcome) === 'missing'
    }
    if (f === 'cas' && type === 'ok') swaps.add(answer.done)
    if (typeof value !== 'object') return
    found.hasTransactions ||= hasParts(value) || isTransaction(value)
    if (!isFields(value)) return
    for (const name in value) {
      const kind = kindNamed(name)
      if (kind === undefined) continue
      if (kind === 'done' && f === 'cas') swaps.add(value[name])
      found.hasConditions ||=
        isCondition(kind) ||
        knownName(name, options) !== plainName(name) ||
        (kind === 'tag' && (!isCount(plainName(name)) || typeof value[name] === 'string')) ||
        (kind === 'status' && statusIn(value[name]) !== undefined && outcomeIn(value[name]) === undefined)
    }
  })
  // Go leaves out a flag that is false.
  found.hasConditions ||= swaps.has(true) && !swaps.has(false)
  found.hasTransactions ||= [...functions].some(isTxnFunction)
  return { ...found, functions: [...functions] }
}
