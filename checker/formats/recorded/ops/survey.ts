/** One pass over the ops that finds which of the later steps apply. Most histories need none, and go straight to events. */

import { isFields } from '../../../base/data/json.ts'
import { isTxnFunction, plainName, remembered } from '../../events/functions.ts'
import { functionIn, isCondition, isCount, kindOf, knownName } from '../names/conditions.ts'
import { answerRoleOf } from '../names/roles.ts'
import { hasParts, isTransaction } from '../names/shapes.ts'
import { codeIn } from '../names/statuses.ts'
import { forEachOp, type Ops, type Reading } from './op.ts'

export interface Survey {
  readonly functions: readonly string[]
  /** Whether a write or a compare-and-set stores an object or a list. */
  readonly hasComposites: boolean
  readonly hasTransactions: boolean
  /** The names of the fields inside responses. */
  readonly responseFields: ReadonlySet<string>
  /** Whether the record of a whole delete has a value. */
  readonly hasDeleteValues: boolean
  /** Whether a value or an outcome says something that only `conditions/` can read. */
  readonly hasConditions: boolean
}

export function surveyOf(ops: Ops, { options }: Reading): Survey {
  const [functions, responseFields] = [new Set<string>(), new Set<string>()]
  const found = {
    hasComposites: false,
    hasTransactions: false,
    hasDeleteValues: false,
    hasConditions: false,
  }
  const kindNamed = remembered((name: string) => kindOf(knownName(name, options)))
  forEachOp(ops.unusual ?? ops, ({ type, f, value, answer }) => {
    functions.add(f)
    found.hasDeleteValues ||= type === 'invoke' && value !== null && f !== 'write' && functionIn(f)?.[0] === 'delete'
    if (f === 'delete') {
      found.hasConditions ||= type === 'ok' && (value !== null || answer.exists !== undefined)
    }
    if (typeof value !== 'object' || value === null) return
    if (type === 'invoke')
      found.hasComposites ||=
        f === 'cas'
          ? Object.values(value).some((each) => typeof each === 'object' && each !== null)
          : functionIn(f)?.[0] === 'write'
    found.hasTransactions ||= hasParts(value) || isTransaction(value)
    if (!isFields(value)) return
    for (const name in value) {
      if (type !== 'invoke') responseFields.add(name)
      const kind = kindNamed(name)
      if (kind === undefined) continue
      found.hasConditions ||=
        isCondition(kind) ||
        knownName(name, options) !== plainName(name) ||
        (kind === 'tag' && (!isCount(plainName(name)) || typeof value[name] === 'string')) ||
        (kind === 'status' && (answerRoleOf(name) === undefined || (codeIn(value[name]) ?? 0) > 0))
    }
  })
  found.hasTransactions ||= [...functions].some(isTxnFunction)
  return { ...found, responseFields, functions: [...functions] }
}
