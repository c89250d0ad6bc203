/**
 * Applies the entries `read:empty` and `lock:release`. Unless the user states them, they follow from the whole file. The
 * mapping then shows them, and a note names the line that decided.
 */

import { isFields, type Json } from '../../../base/data/json.ts'
import { functionOf } from '../../events/functions.ts'
import { keysOf } from '../../events/numbers.ts'
import type { Draft } from '../../events/order.ts'
import { statedAs } from '../names/entries.ts'
import type { Reading } from '../ops/op.ts'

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

/** The owner of a lock is the value of an operation, or else its `client`. Most events have a client only if one overlaps itself. */
export function settleOwners(events: readonly Draft[], { options, entries, notes }: Reading): void {
  const unowned = events.filter(({ type, value }) => type === 'invoke' && value === undefined)
  if (unowned.length === 0) return
  const stated = statedAs('lock', 'release', options)
  const meaning = stated ?? (unowned.every(({ client }) => client !== undefined) ? 'holder' : 'anyone')
  entries['lock:release'] = meaning
  for (const event of unowned) {
    if (meaning === 'holder') event.client ??= event.process
    else if (event.client !== undefined) event.value = true // An unknown owner.
  }
  if (stated === undefined) notes.push(...(meaning === 'holder' ? aboutOverlap(events) : aboutStrangers(unowned)))
}

const orOwner = 'or --fields value=NAME if a field holds the owner'

function aboutOverlap(events: readonly Draft[]): readonly string[] {
  const overlap = events.find(({ process, client = process }) => client !== process)
  const reason = `as a client calls again before its response in line ${overlap?.line}`
  return [
    `only the client that acquired a lock was allowed to release it, ${reason}; pass --fields lock:release=anyone to allow all, ${orOwner}`,
  ]
}

function aboutStrangers(invocations: readonly Draft[]): readonly string[] {
  const holders = new Set<string>()
  for (const { f, key, process, client = process, line } of invocations) {
    if (functionOf(['acquire'], f) === 'acquire') holders.add(`${client} ${key}`)
    else if (!holders.has(`${client} ${key}`))
      return [
        `a release by a client that never acquired the lock was allowed, first in line ${line}; pass --fields lock:release=holder to forbid that, ${orOwner}`,
      ]
  }
  return []
}
