/** Finds the rewinds of Jepsen's final polls in a notation that does not record them, such as `history.txt`. */

import { isFields, type Json } from '../../../base/data/json.ts'
import type { Draft } from '../../events/order.ts'

/** What the events show of one key. */
interface Partition {
  readonly acknowledged: number[]
  readonly polled: Set<number>
  /** Whether a poll without a recorded result may have received entries. */
  isIncomplete: boolean
  /** The final poll that returned the lowest offset. */
  lowest?: { readonly invocation: Draft; readonly offset: number }
}

/**
 * A new assignment starts at the beginning or at a committed offset, and consumers commit only what they have polled. So
 * the final polls cannot all have started after an acknowledged entry that no poll returned. If there is one, the final
 * poll with the lowest offset gets it as its start.
 */
export function inferRewinds(events: readonly Draft[]): void {
  for (const [key, { acknowledged, polled, isIncomplete, lowest }] of partitionsIn(events)) {
    const from = lowest?.invocation.value
    if (lowest === undefined || isIncomplete || !isFields(from) || from[key] !== null) continue
    const start = acknowledged.reduce((least, each) => (polled.has(each) ? least : Math.min(least, each)), Infinity)
    if (start < lowest.offset) lowest.invocation.value = { ...from, [key]: start }
  }
}

function partitionsIn(events: readonly Draft[]): ReadonlyMap<string, Partition> {
  const partitions = new Map<string, Partition>()
  const of = (key: string): Partition => {
    const known = partitions.get(key) ?? { acknowledged: [], polled: new Set(), isIncomplete: false }
    partitions.set(key, known)
    return known
  }
  const lastSend = events.findLastIndex(({ f, type }) => f === 'send' && (type === 'invoke' || type === 'ok'))
  const open = new Map<number, { readonly invocation: Draft; readonly isFinal: boolean }>()
  for (const [place, event] of events.entries()) {
    const { f, key = '', output, process, type } = event
    if (type === 'invoke') open.set(process, { invocation: event, isFinal: place > lastSend })
    const { invocation = event, isFinal = false } = open.get(process) ?? {}
    const result = isFields(output) ? output.value : undefined
    if (f === 'send' && typeof result === 'number') of(key).acknowledged.push(result)
    if (f !== 'poll' || type === 'invoke') continue
    if (result === undefined) for (const [name] of fieldsIn(invocation.value)) of(name).isIncomplete = true
    for (const [name, pairs] of fieldsIn(result)) {
      const partition = of(name)
      for (const pair of Array.isArray(pairs) ? pairs : []) {
        const offset = Number(pair?.[0])
        partition.polled.add(offset)
        if (isFinal && offset < (partition.lowest?.offset ?? Infinity)) partition.lowest = { invocation, offset }
      }
    }
  }
  return partitions
}

function fieldsIn(value: Json | undefined): readonly [string, Json][] {
  return isFields(value) ? Object.entries(value) : []
}
