/** Decides which operations have a response that the user's own model can judge. */

import { isFields, type Json } from '../../../base/data/json.ts'
import { plainName } from '../../events/functions.ts'
import { statedAs } from '../names/entries.ts'
import { likelyRole, type Role } from '../names/roles.ts'
import { isNothing } from '../names/shapes.ts'
import { isError, outcomeIn } from '../names/statuses.ts'
import { descriptions } from '../outcomes/kinds.ts'
import type { Layout, Parts, Recording } from './layout.ts'

/**
 * Whether the operation has a response. A status such as `conflict` or 412 is a response, which only the model can judge.
 * So is an error inside the response, unless it names a timeout.
 */
export function outcomeOf(layout: Recording, row: number, parts: Parts): 'ok' | 'fail' | 'info' {
  const { options, open } = layout
  const { response } = parts
  const answer = layout.answerAt(row)
  const status = [answer.outcome, ...withRoles(parts.others, 'outcome')]
  const words = [
    answer.error,
    ...withRoles(response, 'error', 'outcome'),
    ...status,
    typeof response === 'string' ? response : null,
  ]
  for (const word of options.keepsRecords ? [...words, ...wordsIn(layout.recordAt(row))] : words) {
    const stated = isNothing(word) ? undefined : statedAs('status', String(word), options)
    if (stated !== undefined) return stated === 'fail' || stated === 'info' ? stated : 'ok'
  }
  if (options.keepsRecords) return 'ok'
  const saidBy = (word: Json | undefined) => {
    const said = outcomeIn(word)
    // A harness writes no end for an operation that is still pending.
    const mayBeState =
      /^pending$/i.test(String(word)) || (layout.holdsStates && !/^(?:time|deadline|info|indet)/i.test(String(word)))
    if ((said !== 'fail' && said !== 'info') || !mayBeState) return said
    return open.ask('status', String(word), row, {
      [said]: descriptions[said],
      value: 'it is a response, which your model judges',
    })
  }
  if (status.some((each) => saidBy(each) === 'fail') || answer.failed === true) return 'fail'
  const isOpen = (each: Json | undefined) =>
    typeof each === 'number' ? each === 408 || (each >= 500 && each < 600) : saidBy(each) === 'info'
  if ([answer.unknown, ...withRoles(response, 'unknown')].includes(true)) return 'info'
  if ([...status, ...withRoles(response, 'outcome')].some(isOpen)) return 'info'
  const isLost = (error: Json) => (typeof error === 'number' ? isOpen(error) : outcomeIn(error) === 'info')
  return withRoles(response, 'error').some(isLost) || (isError(answer.error) && status.every(isNothing)) ? 'info' : 'ok'
}

/** Whether a status may be the state of an object, such as `pending` for a job. It has a word that is no outcome, and never says ok. */
export function holdsStates({ table, partsOf, answerAt }: Layout): boolean {
  const words = new Set<Json | undefined>()
  for (const row of table.rows()) {
    const { others, response } = partsOf(row)
    for (const word of [answerAt(row).outcome, ...withRoles(others, 'outcome'), ...withRoles(response, 'outcome')])
      words.add(word)
  }
  const texts = [...words].filter((word) => typeof word === 'string' && word !== '').map(String)
  return (
    !texts.some((word) => /^:?(?:ok|success)$/i.test(word)) && texts.some((word) => (outcomeIn(word) ?? 'ok') === 'ok')
  )
}

function withRoles(fields: Json | undefined, ...roles: readonly Role[]): readonly Json[] {
  const entries = Object.entries(isFields(fields) ? fields : {})
  return entries.flatMap(([name, value]) => (roles.includes(likelyRole(plainName(name), {}) ?? 'value') ? [value] : []))
}

/** The strings in a record, at any depth. */
function wordsIn(value: Json | undefined): readonly string[] {
  return typeof value === 'string' ? [value] : isFields(value) ? Object.values(value).flatMap(wordsIn) : []
}
