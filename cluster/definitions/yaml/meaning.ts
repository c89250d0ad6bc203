/**
 * Decides what the response to a request in YAML means: a result, a certain failure, or an unknown outcome. Wherever the
 * definition leaves a doubt, the outcome is unknown, because that reading cannot blame a correct system.
 */
import { extract } from '../../base/placeholders.ts'
import type { Received } from '../../interfaces/operation.ts'
import { type Condition, conditionsOf, plainPath } from '../clients/conditions.ts'
import type { FailureFields, OperationFields } from './schema.ts'

export interface Answer extends Received {
  /** The response has a status from 200 to 299, the status `OK` or the exit code 0, or it is a line. */
  readonly isSuccess: boolean
  /** The response has the status 404 or `NOT_FOUND`, for a request that may be about an absent key. */
  readonly isNotFound?: boolean
  /** Present if the body is a line of a client program. Its `type` is its status, and its `value` the default result. */
  readonly clientType?: 'ok' | 'fail' | 'info'
}

export type Meaning =
  | { readonly type: 'result'; readonly value: unknown }
  | { readonly type: 'failed' | 'unknown'; readonly remark?: string }

/** `field` is the path to `fields` in the definition. `shared` is its `surelyFailed` for all requests. */
export function meaningOf(
  field: string,
  fields: OperationFields,
  shared: FailureFields,
): (answer: Answer, context: object) => Meaning {
  const failures = [fields.surelyFailed ?? shared ?? []].flat()
  const statuses = statusesIn(failures)
  const refusals = conditionsOf(
    fields.surelyFailed ? `${field}.surelyFailed` : 'surelyFailed',
    failures.filter((each) => typeof each === 'object'),
  )
  const ok = conditionsOf(`${field}.ok`, fields.ok)
  const absent = conditionsOf(`${field}.absent`, fields.absent)
  const mismatch = conditionsOf(`${field}.mismatch`, fields.mismatch)
  // A refusal may have an empty value too, so an empty value alone cannot overrule `ok`.
  const valuePath = plainPath(fields.value ?? '')
  const explicitlyAbsent = absent.filter(
    ({ hasStatus, paths }) => ok.length === 0 || hasStatus || paths.some((path) => path === '' || path !== valuePath),
  )
  const isSwapWithoutValue = field === 'operations.cas' && fields.value === undefined && ok.length > 0

  return (answer, context) => {
    const holds = (list: readonly Condition[]): boolean => holdsFor(list, answer, context)
    const isNotFound = answer.isNotFound === true && absent.length === 0
    const other = holds(mismatch) ? 'mismatch' : holds(holds(ok) ? absent : explicitlyAbsent) ? 'absent' : undefined
    const isListed = !answer.isSuccess && !isNotFound && statuses.some((status) => status === answer.status)
    if (isListed || refusals.some((refusal) => refusal.holds(answer, context))) {
      if (holds(ok)) return { type: 'unknown', remark: 'it matches both ok and surelyFailed' }
      return { type: 'failed', ...(other && { remark: `it matches ${other}, but surelyFailed comes first` }) }
    }
    if (other !== undefined) return { type: 'result', value: other === 'mismatch' ? false : null }
    if (isNotFound && !holds(ok)) return { type: 'result', value: undefined }
    if (ok.length > 0 ? !holds(ok) : !answer.isSuccess) {
      if (answer.isSuccess) return { type: 'unknown', remark: `it does not match ${field}.ok` }
      const needsStatus = [...mismatch, ...absent].some((each) => each.holds(answer, context))
      const status = answer.clientType ? `type: ${answer.clientType}` : `$status: ${answer.status}`
      return { type: 'unknown', ...(needsStatus && { remark: `to match it, a condition needs ${status}` }) }
    }
    const value = extract(answer.body, fields.value ?? (answer.clientType ? 'value' : ''), context)
    if (isSwapWithoutValue && typeof value !== 'boolean') return { type: 'result', value: true }
    if (absent.length > 0 && fields.value !== undefined && (value ?? null) === null)
      return { type: 'unknown', remark: `it has no ${fields.value}, and does not match ${field}.absent` }
    return { type: 'result', value }
  }
}

export function statusesIn(failures: FailureFields): (number | string)[] {
  return [failures ?? []].flat().filter((each) => typeof each !== 'object')
}

/** The body of an error may look like a result, so a condition covers an error only if it names the status. */
export function holdsFor(list: readonly Condition[], answer: Answer, context: object): boolean {
  const hasStatus = (each: Condition): boolean => (answer.clientType ? each.paths.includes('type') : each.hasStatus)
  return list.some((each) => (answer.isSuccess || hasStatus(each)) && each.holds(answer, context))
}
