/** How a whole file uses its words and flags. This rules out readings: an error that writes have, too, is no absent key. */

import type { Json } from '../../../base/data/json.ts'
import { errorPattern } from '../../events/left-out.ts'
import { outcomeIn } from '../names/statuses.ts'
import { forEachOp, type Op, type Ops, type Reading } from '../ops/op.ts'
import { actionOf, type Claim, returnedBy } from './claims.ts'

export interface File extends Reading {
  readonly isStore: boolean
  readonly hasStatuses: boolean
  readonly hasOkFlags: boolean
  /** Whether each read returns one written value, as it does in a register or a queue. */
  readonly readsWholeValues: boolean
  /** Whether the model is a built-in one. The user's own model may expect any word as a response. */
  readonly isBuiltIn: boolean
  /** Whether an object can become empty again, and reads return whole written values. */
  readonly hasRemovals: boolean
  /** Absent if the user has stated no status. */
  readonly stated: ((word: string) => string | undefined) | undefined
  /** Takes a pass over the file, so plain records do without it. */
  habits(): Habits
}

export interface Habits {
  /** All arguments. */
  readonly written: ReadonlySet<Json>
  /** The values that reads return, but nothing writes. */
  readonly unwritten: readonly Json[]
  /** The words of all statuses and errors. */
  readonly statuses: ReadonlySet<string>
  /** Whether a read clearly found nothing. */
  readonly showsAbsence: boolean
  /** Whether changes return words such as ok or timeout. */
  readonly returnsWords: boolean
  /** How many completions of an action have a trait: the word of a claim, `says MEANING`, `ok status`, `ok flag of NAME`, `bare not-ok` or `any`. */
  count(action: ReturnType<typeof actionOf>, trait: string): number
}

export function habitsOf(ops: Ops, claimsOf: (op: Op) => readonly Claim[]): Habits {
  const [written, returned, statuses] = [new Set<Json>(), new Set<Json>(), new Set<string>()]
  const counts = new Map<string, Map<string, number>>()
  const found = { showsAbsence: false, returnsWords: false }
  forEachOp(ops, (op) => {
    const action = actionOf(op.f)
    if (op.type === 'invoke') {
      if (action !== 'read') written.add(action === 'cas' && Array.isArray(op.value) ? op.value[1] : returnedBy(op))
      return
    }
    const traits = counts.get(action) ?? new Map<string, number>()
    counts.set(action, traits)
    const see = (trait: string) => traits.set(trait, (traits.get(trait) ?? 0) + 1)
    const [claims, value] = [claimsOf(op), returnedBy(op)]
    if (op.type === 'ok') see('any')
    for (const { source, word, says } of claims) {
      see(says === 'error' ? errorPattern(word, op.key) : word)
      see(`says ${says}`)
      if (source !== 'flag') statuses.add(word)
      if (source === 'status' && says === 'ok') see('ok status')
      if (source === 'flag' && says === 'ok') see(`ok flag of ${op.name}`)
      if (says === 'not-ok' && claims.every((each) => each.source === 'flag' && each.says !== 'info'))
        see('bare not-ok')
    }
    if (action !== 'read') found.returnsWords ||= outcomeIn(value) !== undefined && !written.has(value)
    else if (op.type === 'ok' && claims.every(({ says }) => /^(?:ok|found|not-found|missing)$/.test(says))) {
      if (value === null || claims.some(({ says }) => says === 'missing' || says === 'not-found'))
        found.showsAbsence = true
      else if (!written.has(value)) returned.add(value)
    }
  })
  const unwritten = [...returned].filter((value) => !written.has(value))
  return { ...found, written, unwritten, statuses, count: (action, trait) => counts.get(action)?.get(trait) ?? 0 }
}
