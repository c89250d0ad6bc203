/** What one response says by itself: its status, and its flags such as `found`. */

import type { Tag } from '../../../models/conditional-step.ts'
import { kindOf } from '../names/conditions.ts'
import { codeIn, flagIn, type Status, statusIn } from '../names/statuses.ts'
import type { Recorded } from './exchanges.ts'
import type { Condition } from './tags.ts'

export interface Exchange extends Recorded, Condition {
  readonly f: string
  readonly tag: Tag | undefined
  readonly tagField: string | undefined
  /** The tag that a read named in `If-None-Match`. */
  readonly cached: Tag | undefined
}

/** The name of the flag that a bare response such as `true` is. */
export const result = 'result'
/** The name of the flag that a status is. */
export const status = 'status'

export type Flag = readonly [name: string, value: boolean]

/** Operations of one group use their flags in the same way. */
export function groupOf(exchange: Exchange): string {
  const { f, condition } = exchange
  if (!hasCondition(exchange) || f === 'read') return f
  return `${f}-${condition?.ifExists === false ? 'absent' : 'matching'}`
}

/** A condition that cannot be checked still explains a refusal. */
export function hasCondition({ condition, ambiguity }: Exchange): boolean {
  return condition !== undefined || ambiguity !== undefined
}

export function flagsOf({ f, variant, response, completion, invocation, condition }: Exchange): readonly Flag[] {
  const flags: Flag[] = []
  for (const name in response) {
    const [kind, flag] = [kindOf(name), flagIn(response[name])]
    if (kind === 'done' && !flag && completion?.status === 'applied') continue
    if (flag !== undefined && (kind === 'found' || kind === 'changed' || kind === 'done')) flags.push([name, flag])
  }
  const { value = null, isValueApart = false } = completion ?? {}
  // The completion of an event often repeats its argument.
  const isResult =
    f === 'read' ? variant === 'head' : value !== invocation.value || isValueApart || completion?.row === invocation.row
  const isWord =
    condition !== undefined &&
    f === 'write' &&
    statusIn(value ?? completion?.answer.outcome) === 'ok' &&
    codeIn(value) === undefined
  const flag =
    isWord && response.status === undefined
      ? true
      : typeof value === 'string' && !/^(?:true|false)$/.test(value)
        ? undefined
        : flagIn(value)
  return isResult && flag !== undefined ? [...flags, [result, flag]] : flags
}

/** `undefined` if the response has no status, or only flags. */
export function statusOf({ completion }: Recorded): Status | undefined {
  const { status = statusIn(completion?.answer.outcome) } = completion ?? {}
  return status === 'applied' ? 'ok' : status === 'declined' ? undefined : status
}
