/** Tells the history of a log or a watch from that of a queue, which also has `send` and `poll`, and finds its positions. */

import { isFields, type Json } from '../../../base/data/json.ts'
import type { HistoryEvent } from '../../../base/history/history.ts'
import { isPosition } from '../../../engines/logs/operations.ts'
import { plainName } from '../../events/functions.ts'
import { hasList } from './shapes.ts'

type Op = Required<Pick<HistoryEvent, 'type' | 'f' | 'value'>>

/** The names of a field that holds the position of a write. */
export const positionNames = ['offset', 'position', 'revision', 'rev', 'modrevision']

export function isPoll(f: string): boolean {
  return f === 'poll' || f === 'watch'
}

export function isOfLog(ops: () => readonly Op[], functions: readonly string[]): boolean {
  const known = functions.includes('watch') ? ['write', 'delete', 'watch'] : ['send', 'poll']
  if (!functions.every((f) => known.includes(f))) return false
  const polls = ops().filter(({ f }) => isPoll(f))
  const results = polls.flatMap(({ type, value }) => (type === 'ok' ? [value] : []))
  const hasStart = polls.some(({ type, value }) => type === 'invoke' && value !== null)
  // If all starts are unknown, only the form of the entries shows a log.
  return results.some(hasList) && (hasStart || results.every(hasPositions))
}

function hasPositions(result: Json): boolean {
  if (isFields(result)) return result.removedBefore !== undefined
  return Array.isArray(result) && result.every((entry) => Array.isArray(entry) && isPosition(entry[0]))
}

/** The position in the response of a write, which may be an object such as `{ "offset": 3 }`. */
export function logPositionIn(response: Json): Json {
  const [[name, position] = ['', null], ...others] = Object.entries(isFields(response) ? response : {})
  return positionNames.includes(plainName(name)) && others.length === 0 ? position : response
}
