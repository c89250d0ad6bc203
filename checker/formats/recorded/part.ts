/** Reads a few keys of a store again with other outcomes, so that a rare kind of response costs no pass over the file. */

import { isFields } from '../../base/data/json.ts'
import type { History } from '../../base/history/history.ts'
import { isStoreName } from '../../models/index.ts'
import { Unchecked } from '../events/unchecked.ts'
import type { Entries } from './names/entries.ts'
import { OpenItems } from './names/open-items.ts'
import { forEachOp, keyText, type Op, type Ops, type Reading } from './ops/op.ts'
import type { Read } from './refusal.ts'

interface First {
  readonly ops: Ops
  readonly reading: Reading
  readonly history: History
}

/** Returns `undefined` unless each key can be read and checked by itself. What versions count is inferred from all keys. */
export function partReader(first: First, read: (ops: Ops, reading: Reading) => Read['history']): Read['partOf'] {
  const { reading, history } = first
  const hasCounts = history.events.some(
    ({ output }) => isFields(output) && (output.version ?? output.revision) !== undefined,
  )
  if (!isStoreName(history.model) || reading.isForOwnModel || hasCounts) return undefined
  const { table, options } = reading
  const pipelined = new Set(history.events.flatMap(({ isPipelined, client }) => (isPipelined ? client : [])))
  let byKey: ReadonlyMap<string, readonly number[]> | undefined
  const ops: Op[] = []
  return (keys) => {
    byKey ??= placesByKey(first, ops)
    const places = [...keys].flatMap((key) => byKey?.get(key) ?? []).sort((a, b) => a - b)
    const some = places.map((place) => ops[place] as Op)
    return (entries: Entries) => {
      const inferred = Object.entries(reading.entries).filter(([subject]) => /^(?:read|result):/.test(subject))
      const stated = { ...options, fields: { ...Object.fromEntries(inferred), ...options.fields, ...entries } }
      const open = new OpenItems(stated)
      const own = {
        options: stated,
        open,
        entries: {},
        notes: [],
        unchecked: new Unchecked(),
        learned: new Map(reading.learned),
      }
      const part = read(some, { ...reading, ...own, unknownOptions: [] })
      if (part instanceof Error) return { table, open, history: part }
      // Only the whole history shows which clients do not wait for their responses.
      const events = part.events.map((event) =>
        event.type === 'invoke' && pipelined.has(event.client) ? { ...event, isPipelined: true } : event,
      )
      const model = part.model === 'conditional-kv' ? part.model : history.model
      return { table, open, history: { ...part, model, events } }
    }
  }
}

/** Adds the ops of the keys with open kinds to `kept`, and returns their places there. A completion may lack its key. */
function placesByKey({ ops, reading }: First, kept: Op[]): ReadonlyMap<string, readonly number[]> {
  const places = new Map<string, number[]>()
  for (const { keys = [] } of reading.open.all.values()) for (const key of keys) places.set(key, [])
  const ofProcess: (number[] | undefined)[] = []
  forEachOp(ops, (op) => {
    if (op.type === 'invoke') ofProcess[op.process] = places.get(keyText(op.key))
    ofProcess[op.process]?.push(kept.push(op) - 1)
  })
  return places
}
