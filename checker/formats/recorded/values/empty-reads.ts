/** Decides what a read of "" means in a key-value store. */

import { type Json, isFields } from '../../../base/data/json.ts'
import { keysOf } from '../../events/numbers.ts'
import { type Draft } from '../../events/order.ts'
import { statedAs } from '../names/entries.ts'
import { type Reading } from '../ops/op.ts'

/**
 * Programs in Go read "" for an absent key. If only other strings are written and nothing is deleted, "" is the initial
 * value. Returns that value, and makes the reads of an absent key agree with it.
 */
export function settleEmptyReads(events: readonly Draft[], { options, entries, notes }: Reading): '' | null {
  const stated = statedAs('read', 'empty', options)
  const hasRead = ({ output }: Draft, value: Json) => isFields(output) && output.value === value
  entries['read:empty'] = 'value'
  if (stated === 'value') return null
  const valuesOf = ({ value }: Draft) => (value === undefined ? [] : [value].flat())
  const obstacle = events.find(
    (event) => event.f === 'delete' || valuesOf(event).some((value) => typeof value !== 'string' || value === ''),
  )
  const isInitial = obstacle === undefined && events.some((event) => valuesOf(event).length > 0)
  const keys = keysOf(events)
  // The last value of a compare-and-set is the one that it stores.
  const storing = new Set(events.flatMap((event, place) => (valuesOf(event).at(-1) === '' ? [keys[place]] : [])))
  if (!isInitial && stated === undefined) {
    const read = events.find((event, place) => hasRead(event, '') && !storing.has(keys[place]))
    const what = obstacle?.f === 'delete' ? 'a delete' : `the value ${JSON.stringify(obstacle?.value)}`
    const reason = obstacle === undefined ? 'nothing is written' : `line ${obstacle.line} has ${what}`
    if (read !== undefined)
      notes.push(
        `the read of "" in line ${read.line} counted as a value, as ${reason}; pass --fields read:empty=absent if it means an absent key`,
      )
    return null
  }
  const [initial, other] = isInitial ? (['', null] as const) : ([null, ''] as const)
  if (stated === undefined && events.some((event) => hasRead(event, null)))
    notes.push('reads of "" and of null both counted as an absent key; pass --fields read:empty=value if "" is a value')
  for (const [place, event] of events.entries())
    if (isFields(event.output) && hasRead(event, other) && !storing.has(keys[place]))
      event.output = { ...event.output, value: initial }
  entries['read:empty'] = 'absent'
  return initial
}
