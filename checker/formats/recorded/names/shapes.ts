/** Recognizes the shapes of recorded values. */

import { isFields, type Json } from '../../../base/data/json.ts'
import { partIn } from '../../../engines/transactions/codec.ts'

export function isNothing(value: Json | undefined): boolean {
  return value === undefined || value === null || value === ''
}

/** Whether a value is a list of reads, writes and appends, in any spelling. */
export function hasParts(value: Json | undefined): boolean {
  return Array.isArray(value) && value.length > 0 && value.every((each) => partIn(each) !== undefined)
}

/** Whether a value is a list such as `[[:r 1 nil] [:w 2 3]]`. */
export function isTransaction(value: Json | undefined): boolean {
  const isPart = (each: Json) => Array.isArray(each) && each.length === 3 && /^:?(?:r|w|append)$/.test(String(each[0]))
  return Array.isArray(value) && value.length > 0 && value.every(isPart)
}

/** Whether a response has a list, also for one of several keys. A poll of a queue returns a single item. */
export function hasList(value: Json | undefined): boolean {
  return (isFields(value) ? Object.values(value) : [value]).some(Array.isArray)
}
