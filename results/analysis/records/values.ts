/** Follows the value of an anomaly through the history: where it vanished, or where else it was written. */
import type { HistoryEvent, Json, Matched } from 'porcupine-ts/formats'
import { isFields } from '../../store/fields.ts'
import { isTransaction, type ShownOperation } from '../../store/operations.ts'
import type { Fact } from '../../store/origin.ts'

/** What became of the value that one operation of an example showed and a later one lacked. */
export type Fate = Vanished | Returned

export interface Vanished {
  readonly type: 'vanished'
  /** The last operation that showed the value. */
  readonly had: Matched
  /** The operations that began after that one had returned, and lacked the value, in the order of their responses. */
  readonly lacked: readonly [Matched, ...Matched[]]
}

/** The value was seen again, and stayed. */
export interface Returned {
  readonly type: 'returned'
  /** The first operation that showed it after the example. */
  readonly shown: Matched
}

/** Returns `undefined` if the example has no such value. */
export function fateOf(example: readonly ShownOperation[], history: readonly Matched[]): Fate | undefined {
  const operations = recordedOf(example, history).filter(isOk)
  const pairs = operations.flatMap((earlier) =>
    operations.filter((later) => precedes(earlier, later)).map((later) => ({ earlier, later })),
  )
  for (const pair of pairs.toSorted((a, b) => returnOf(b.earlier) - returnOf(a.earlier))) {
    const ofKey = history.filter(({ invocation }) => invocation.key === pair.later.invocation.key)
    const shows = elementTest(pair, ofKey) ?? registerTest(pair, ofKey)
    if (shows === undefined) continue
    const succeeded = ofKey.filter(isOk)
    const had = succeeded.findLast((each) => shows(each) === true) ?? pair.earlier
    const [lacked, ...others] = succeeded
      .filter((each) => precedes(had, each) && shows(each) === false)
      .toSorted((a, b) => returnOf(a) - returnOf(b))
    if (lacked !== undefined) return { type: 'vanished', had, lacked: [lacked, ...others] }
    const shown = succeeded.find((each) => precedes(pair.later, each) && shows(each) === true)
    return shown && { type: 'returned', shown }
  }
  return undefined
}

/** The last request before a phantom read that sent its value to another key. */
export function otherKeyOf(example: readonly ShownOperation[], history: readonly Matched[]): Fact | undefined {
  const [read] = recordedOf(example, history)
  const [seen] = read === undefined ? [] : seenBy(read)
  if (read === undefined || seen === undefined) return undefined
  const writer = history.findLast(
    (each) =>
      each.invocation.key !== read.invocation.key &&
      each.invocation.timeUs <= returnOf(read) &&
      sentBy(each).some(({ value }) => value === seen.value),
  )
  const { key, timeUs = 0 } = writer?.invocation ?? {}
  return key === undefined ? undefined : { type: 'other-key', key, value: JSON.stringify(seen.value), timeUs }
}

export function withoutFailed(example: readonly ShownOperation[], history: readonly Matched[]): ShownOperation[] {
  const failed = history.filter(({ completion }) => completion?.type === 'fail')
  return example.filter((each) => recordedOf([each], failed).length === 0)
}

/** The values that an operation tried to write or to add, each with its key. */
export function writtenBy(operation: Matched): { readonly key: string; readonly value: Json }[] {
  return sentBy(operation).map(({ part, value }) => ({ key: part || (operation.invocation.key ?? ''), value }))
}

interface Pair {
  readonly earlier: Matched
  readonly later: Matched
}

/** Whether an operation shows the value. `undefined` if it says nothing about it. */
type Test = (operation: Matched) => boolean | undefined

/** For sets, lists and appended strings, which only grow. */
function elementTest({ earlier, later }: Pair, history: readonly Matched[]): Test | undefined {
  for (const { part, value } of seenBy(later)) {
    const additions = history.flatMap(sentBy).filter((each) => each.part === part && each.isAdded)
    const known = [
      ...sentBy(earlier).flatMap((each) => (each.part === part && each.isAdded ? [each.value] : [])),
      ...additions.flatMap((added) =>
        seenBy(earlier).some((each) => each.part === part && contains(each.value, added.value)) ? [added.value] : [],
      ),
    ]
    const element = known.find((each) => !contains(value, each))
    if (element === undefined) continue
    return (operation) => {
      if (operation === earlier) return true
      const seen = seenBy(operation).find((each) => each.part === part)
      return seen && contains(seen.value, element)
    }
  }
  return undefined
}

/**
 * For registers. An operation lacks the value if it saw the old value of the example, or one that had been seen before
 * and is never sent again. Once one of the two values is sent again, no operation proves a lack.
 */
function registerTest({ earlier, later }: Pair, history: readonly Matched[]): Test | undefined {
  const [old] = seenBy(later)
  const current = heldAfter(earlier)
  if (old === undefined || current === undefined || current === old.value || !isScalar(old.value)) return undefined
  const fromUs = earlier.invocation.timeUs
  const sent = history
    .filter(
      (each) => each !== earlier && each.invocation.timeUs > returnOf(earlier) && each.completion?.type !== 'fail',
    )
    .flatMap((each) => sentBy(each).map(({ value }) => ({ value, timeUs: each.invocation.timeUs })))
  const againUs = sent.find(({ value }) => value === current || value === old.value)?.timeUs
  const older = new Set([null, ...history.filter((each) => isOk(each) && returnOf(each) < fromUs).map(heldAfter)])
  for (const { value } of sent) older.delete(value)
  const isSentAgain = sent.some(({ value }) => value === current)
  return (operation) => {
    if (operation === later) return false
    const [seen] = seenBy(operation)
    if (seen?.value === current && !isSentAgain) return true
    if (againUs !== undefined && returnOf(operation) >= againUs) return undefined
    if (operation === earlier || seen?.value === current) return true
    return seen !== undefined && (seen.value === old.value || older.has(seen.value)) ? false : undefined
  }
}

/** A value of one key. `part` is the key within a transaction, and otherwise empty. */
interface Access {
  readonly part: string
  readonly value: Json
  readonly isAdded?: boolean
}

/** The values that an operation tried to write or to add. A delete writes `null`. */
function sentBy({ invocation }: Matched): Access[] {
  const { f, value } = invocation
  if (isTransaction(invocation)) return partsOf(value, 'append').map((each) => ({ ...each, isAdded: true }))
  if (f === 'delete') return [{ part: '', value: null }]
  if (value === undefined) return []
  if (f === 'cas' && Array.isArray(value)) return [{ part: '', value: value[1] ?? null }]
  if (f === 'append' || f === 'add') return [{ part: '', value, isAdded: true }]
  return f === 'write' ? [{ part: '', value }] : []
}

/** The values that a successful operation found. */
function seenBy({ invocation, completion }: Matched): Access[] {
  if (completion?.type !== 'ok') return []
  const { output } = completion
  const value = fieldOf(output, 'value')
  if (isTransaction(invocation)) return partsOf(value, 'r')
  const expected = Array.isArray(invocation.value) ? invocation.value[0] : undefined
  const byCas = fieldOf(output, 'swapped') === true ? expected : fieldOf(output, 'found')
  if (invocation.f !== 'cas' && invocation.f !== 'read') return []
  const byRead = isFields(output) ? value : output
  const found = invocation.f === 'cas' ? byCas : byRead
  return found === undefined ? [] : [{ part: '', value: found }]
}

/** The value of a register right after a successful operation. */
function heldAfter(operation: Matched): Json | undefined {
  const isRefused = fieldOf(operation.completion?.output, 'swapped') === false
  const [held] = [...(isRefused ? [] : sentBy(operation)), ...seenBy(operation)]
  return held !== undefined && held.part === '' && !held.isAdded && isScalar(held.value) ? held.value : undefined
}

function partsOf(transaction: Json | undefined, f: string): Access[] {
  return (Array.isArray(transaction) ? transaction : []).flatMap((part) =>
    Array.isArray(part) && part[0] === f ? [{ part: String(part[1]), value: part[2] ?? null }] : [],
  )
}

function fieldOf(output: HistoryEvent['output'], name: string): Json | undefined {
  return Object.entries(isFields(output) ? output : {}).find(([each]) => each === name)?.[1]
}

/** Appended words end in a space, so `1 ` is not a part of `21 `. */
function contains(collection: Json, element: Json): boolean {
  if (Array.isArray(collection)) return collection.includes(element)
  if (typeof collection !== 'string' || typeof element !== 'string') return false
  return element.endsWith(' ') ? ` ${collection}`.includes(` ${element}`) : collection.includes(element)
}

export function recordedOf(example: readonly ShownOperation[], history: readonly Matched[]): Matched[] {
  return history.filter(({ invocation }) =>
    example.some(({ process, callUs }) => process === invocation.process && callUs === invocation.timeUs),
  )
}

function isScalar(value: Json): boolean {
  return value === null || typeof value !== 'object'
}

function isOk({ completion }: Matched): boolean {
  return completion?.type === 'ok'
}

function returnOf({ completion }: Matched): number {
  return completion?.timeUs ?? Number.POSITIVE_INFINITY
}

function precedes(earlier: Matched, later: Matched): boolean {
  return returnOf(earlier) < later.invocation.timeUs
}
