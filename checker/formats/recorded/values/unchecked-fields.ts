/** Finds the facts of recorded responses that their events do not carry, so that no model can check them. */

import { isFields, type Json } from '../../../base/data/json.ts'
import type { HistoryEvent, ReadOptions } from '../../../base/history/history.ts'
import { plainName } from '../../events/functions.ts'
import { saysNothing, type Unchecked } from '../../events/unchecked.ts'
import { answerRoleOf, answerRoles, isIgnored, isSkipped } from '../names/roles.ts'
import { isError, outcomeIn } from '../names/statuses.ts'
import type { Op } from '../ops/op.ts'

export interface Completion {
  readonly op: Op
  readonly argument: Json | undefined
  readonly event: HistoryEvent
  /** Whether the reader took an object in the response apart. Otherwise the model receives it whole. */
  readonly isTakenApart: boolean
}

/** Compares a successful op with the event that it became. */
export function addUnchecked(
  { op, argument, event, isTakenApart }: Completion,
  unchecked: Unchecked,
  options: ReadOptions,
) {
  const { f, value, answer } = op
  // A response such as false does not prove that a write had no effect.
  if (event.type === 'info' && value === false) unchecked.add(undefined, f)
  if (event.type === 'info' && answer.done === false && outcomeIn(answer.outcome) === 'ok') unchecked.addRole('done', f)
  if (event.type !== 'ok') return
  let role: keyof typeof answer
  for (role in answer)
    if (!isKept(role, answer[role], event) && !(role === 'exists' && op.status === 'missing'))
      unchecked.addRole(role, f)
  if (!isTakenApart) return
  if (!isFields(value)) {
    const isChecked = typeof value === 'boolean' || isKept('exists', value, event)
    if (f === 'cas' && !isChecked && !saysNothing(value, argument)) unchecked.add(undefined, f)
    return
  }
  for (const name in value) {
    const role = answerRoleOf(name)
    const isDropped = role === undefined ? isSkipped(plainName(name), options) : !isKept(role, value[name], event)
    if (isDropped && value[name] !== null && !isIgnored(plainName(name), options)) unchecked.add(name, f)
  }
}

/** For the readers that use only the value of a response. */
export function addAllAnswers(ops: readonly Op[], unchecked: Unchecked): void {
  for (const { type, f, answer } of ops) {
    if (type !== 'ok') continue
    for (const role of answerRoles) {
      const isEmpty = /error|unknown|failed/.test(role) ? !isError(answer[role]) : saysNothing(answer[role])
      if (!isEmpty) unchecked.addRole(role, f)
    }
  }
}

/** Whether the event has this fact, or the fact follows from it. */
function isKept(role: string, fact: Json | undefined, { f, output }: HistoryEvent): boolean {
  if (fact === undefined || fact === null || role === 'outcome') return true
  const seen = isFields(output) ? output : {}
  const isAbsent = f === 'read' && (seen.value ?? '') === ''
  switch (role) {
    case 'version':
    case 'revision':
      // Programs in Go also write the numbers that a response does not use, as 0.
      return seen[role] === fact || fact === 0
    case 'exists':
      if (f === 'read' && typeof fact === 'boolean') return fact ? seen.value !== null : isAbsent
      return seen.found === fact || seen.existed === fact
    case 'value':
      return f !== 'read' || seen.value === fact || fact === '' || fact === 0
    default:
      return true
  }
}
