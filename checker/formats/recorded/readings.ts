/**
 * Checks each reading of the open items of a file, and refuses the file if the verdicts differ. A read with `ok: false`
 * may have failed, or found its key absent. After a write, the first is harmless and the second a lost write, so no guess
 * is safe.
 */

import { groupBy } from '../../base/data/group-by.ts'
import type { History, ReadOptions } from '../../base/history/history.ts'
import { decodedOperations, HistoryError, pairs, readValue } from '../../base/history/pairs.ts'
import { ModelError } from '../../base/model-error.ts'
import type { Verdict } from '../../base/result.ts'
import { checkInClientOrder } from '../../engines/check/ties.ts'
import { plainKv } from '../../models/conditional-step.ts'
import { isObjectName, isStoreName, objects, withInitial } from '../../models/index.ts'
import { eventFor } from '../events/functions.ts'
import { withRefusals } from '../events/normalize.ts'
import { keysOf } from '../events/numbers.ts'
import { expandDrains } from '../events/order.ts'
import { FormatError } from '../text/text.ts'
import { type Entries, openMark, optionFor } from './names/entries.ts'
import { type Choice, type OpenItem, subjectsOf } from './names/open-items.ts'
import { type Read, refusalOf } from './refusal.ts'

/** Reads the file with these further entries. */
export type Reread = (entries: Entries) => Read

/** The result of one reading, or of all readings of some items. */
interface Checked {
  readonly verdict: Verdict
  /** The entries of the reading that blames the fewest keys, and their number. */
  readonly entries: Entries
  readonly illegalKeys: number
  /** The items on which the verdict depends. The verdict is then that of `entries`. */
  readonly deciding: readonly OpenItem[]
}

/** Items with more readings are left to the user. */
const maxReadings = 100

export function settled(reread: Reread, options: ReadOptions): History {
  const first = reread({})
  const items = [...first.open.all.values()]
  if (items.length === 0) return historyIn(first)
  if (items.length > maxReadings) throw refusalOf(first, reread, items)
  // Another meaning of a function may explain a response that is not understood.
  const mayBeChecked =
    !first.open.needsUser || items.some(({ subject, problem }) => subject.startsWith('f:') && !problem)
  const readings = new Readings(reread, options)
  const checked = mayBeChecked ? readings.check(first, {}, new Set()) : undefined
  if (checked === undefined && first.open.needsUser) throw refusalOf(first, reread, items)
  // No reading fits the model, and the check will say why.
  if (checked === undefined) return historyIn(first)
  const asked = [...readings.asked.values()]
  if (checked.deciding.length > 0) throw refusalOf(first, reread, [...checked.deciding, ...asked])
  const history = historyIn(isTaken(checked.entries, first) ? first : reread(checked.entries))
  // A saved mapping must not turn this reading into a statement about other files. `--convert` needs that of a lock.
  const marks = subjectsOf(asked).flatMap((subject) => (subject === 'lock:release' ? [] : [[subject, openMark]]))
  const note = `the explanation rests on ${optionFor(checked.entries)}; the other readings give no legal history either`
  const hasNote = checked.verdict === 'illegal' && Object.keys(checked.entries).length > 0
  return {
    ...history,
    ...(history.mapping && { mapping: { ...history.mapping, ...Object.fromEntries(marks) } }),
    notes: hasNote ? [...history.notes, note] : history.notes,
  }
}

/** Each method returns `undefined` if no reading fits the model. */
class Readings {
  /** The open items of all readings. */
  readonly asked = new Map<string, OpenItem>()
  readonly #reread: Reread
  readonly #options: ReadOptions
  #count = 0

  constructor(reread: Reread, options: ReadOptions) {
    this.#reread = reread
    this.#options = options
  }

  /** Items that concern the whole file come first. Each of their choices gets a new reading, as it may open other items. */
  check(read: Read, given: Entries, chosen: ReadonlySet<string>): Checked | undefined {
    const items = [...read.open.all.values()].filter(({ subject, problem }) => !chosen.has(subject) && !problem)
    for (const item of items) this.asked.set(item.subject, item)
    const item = items.find(({ keys }) => keys === undefined)
    if (item === undefined) return this.#checkKinds(read, items, { given, needsVerdict: chosen.size > 0 })
    const [taken, ...others] = item.choices
    const next = new Set(chosen).add(item.subject)
    const first = this.check(read, item.hasUsualChoice ? given : { ...given, ...taken?.entries }, next)
    if (item.hasUsualChoice && first?.verdict !== 'illegal') return first
    // The caller may have its own model for the recorded names.
    if (first === undefined && !this.#options.verdictOf && !(read.history instanceof Error || read.open.needsUser))
      return undefined
    const all = [first]
    for (const { entries } of others) {
      const stated = { ...given, ...entries }
      if (++this.#count > maxReadings) all.push({ ...undecided, deciding: [item] })
      else all.push(this.check(this.#reread(stated), stated, next))
    }
    if (item.hasUsualChoice && !all.some((each) => each?.verdict === 'valid')) return first
    if (all.every((each) => each === undefined)) return undefined
    // A function that does not fit its responses is ruled out. Any other reading that fails may only hide them.
    return joined(
      all.flatMap((each) => each ?? (item.subject.startsWith('f:') ? [] : undecided)),
      [item],
    )
  }

  /** Keys are independent, so a kind of response is checked only on the keys that have it. */
  #checkKinds(
    read: Read,
    items: readonly OpenItem[],
    { given, needsVerdict }: { given: Entries; needsVerdict: boolean },
  ): Checked | undefined {
    if (read.history instanceof Error || read.open.needsUser) return undefined
    const { checkedKey } = this.#options
    const whole = (entries: Entries) => (isTaken(entries, read) ? read : this.#reread({ ...given, ...entries }))
    const groups = read.partOf
      ? bySharedKeys(items.filter(({ keys }) => checkedKey === undefined || keys?.has(checkedKey)))
      : [items]
    const results: Checked[] = []
    for (const group of groups.filter(({ length }) => length > 0)) {
      const result = this.#checkGroup(
        group,
        read.partOf?.(new Set(group.flatMap(({ keys = [] }) => [...keys]))) ?? whole,
      )
      if (result === undefined) return undefined
      results.push(result)
    }
    const lenient: Entries = Object.assign({}, ...results.map(({ entries }) => entries))
    const [entries, deciding] = [{ ...given, ...lenient }, results.flatMap((each) => each.deciding)]
    const isIllegal = results.some((each) => each.verdict === 'illegal' && each.deciding.length === 0)
    // The caller checks the whole history anyway.
    if (!needsVerdict && deciding.length === 0)
      return { ...undecided, entries, verdict: isIllegal ? 'illegal' : 'unknown' }
    // An anomaly that remains beside the most lenient reading of each group is there under all readings.
    const checked = this.#checkOne(whole(lenient), entries)
    const isLenient = results.every((each) => each.deciding.length === 0 || each.verdict !== 'illegal')
    return (
      checked && { ...checked, deciding: isIllegal || (isLenient && checked.verdict === 'illegal') ? [] : deciding }
    )
  }

  /**
   * An unknown outcome allows every order that a known one allows. So a history that is illegal with unknown outcomes is
   * illegal with all others, and one that is valid with each combination of known outcomes is valid with each mixture.
   */
  #checkGroup(group: readonly OpenItem[], reread: Reread): Checked | undefined {
    const only = (areUnknown: boolean) =>
      group.map(({ choices }) => {
        const some = choices.filter(
          ({ entries }) => /^(?:info|conflict)$/.test(Object.values(entries).join()) === areUnknown,
        )
        return some.length > 0 ? some : choices
      })
    const all = new Map<string, Checked>()
    const [taken = {}] = combinations(group.map(({ choices }) => choices))
    for (const areUnknown of [true, false]) {
      for (const entries of combinations(only(areUnknown))) {
        if (all.has(optionFor(entries))) continue
        if (all.size === maxReadings) return { ...joined([...all.values()], group), deciding: group }
        const read = reread(entries)
        const opened = [...read.open.all.values()].filter(({ subject }) => !this.asked.has(subject))
        const checked = opened.length > 0 ? { ...undecided, deciding: opened } : this.#checkOne(read, entries)
        if (checked === undefined && all.size === 0) return undefined
        const result = joined([...all.set(optionFor(entries), checked ?? undecided).values()], group)
        if (result.deciding.length > 0) return result
      }
      const result = joined([...all.values()], group)
      // The explanation keeps the first reading, unless that blames more keys.
      if (result.verdict === 'illegal')
        return joined([all.get(optionFor(taken)) ?? this.#checkOne(reread(taken), taken) ?? result, result], group)
    }
    return { ...joined([...all.values()], group), entries: {} }
  }

  /** Returns `undefined` if the reading does not fit the model. */
  #checkOne({ history }: Read, entries: Entries): Checked | undefined {
    if (history instanceof Error) return undefined
    try {
      const verdict = verdictOf(history, this.#options)
      const illegalKeys = verdict === 'illegal' ? illegalKeysIn(history, this.#options) : 0
      return { entries, verdict, illegalKeys, deciding: [] }
    } catch (error) {
      if (error instanceof FormatError || error instanceof HistoryError || error instanceof ModelError) return undefined
      throw error
    }
  }
}

const undecided: Checked = { entries: {}, verdict: 'unknown', illegalKeys: Number.POSITIVE_INFINITY, deciding: [] }

/** The explanation must not blame a key that another reading makes legal. */
function joined(all: readonly Checked[], items: readonly OpenItem[]): Checked {
  const best = all.reduce((a, b) => (b.illegalKeys < a.illegalKeys ? b : a))
  const inner = all.flatMap(({ deciding }) => deciding)
  const agree = inner.length === 0 && all.every(({ verdict }) => verdict === best.verdict)
  return { ...best, deciding: agree ? [] : [...items, ...inner] }
}

function* combinations([first, ...others]: readonly (readonly Choice[])[], given: Entries = {}): Iterable<Entries> {
  if (first === undefined) yield given
  else for (const { entries } of first) yield* combinations(others, { ...given, ...entries })
}

/** Two items are in one group if a key has both, also by way of other items. */
function bySharedKeys(items: readonly OpenItem[]): readonly (readonly OpenItem[])[] {
  const groupOf = new Map<string, OpenItem[]>()
  for (const item of items) {
    const group = [...new Set([...(item.keys ?? [])].map((key) => groupOf.get(key) ?? []))].flat().concat(item)
    for (const { keys = [] } of group) for (const key of keys) groupOf.set(key, group)
  }
  return [...new Set(groupOf.values())]
}

/** Whether a reading has taken these meanings. */
function isTaken(entries: Entries, { open }: Read): boolean {
  const taken: Entries = Object.assign({}, ...Array.from(open.all.values(), ({ choices }) => choices[0]?.entries))
  return Object.entries(entries).every(([subject, meaning]) => taken[subject] === meaning)
}

function historyIn({ history }: Read): History {
  if (history instanceof Error) throw history
  return history
}

function verdictOf(history: History, options: ReadOptions): Verdict {
  if (options.verdictOf !== undefined) return options.verdictOf(history)
  const { failedCasObserves, checkedKey, initial = history.initial } = options
  const keys = keysOf(history.events)
  const selected = history.events.filter((_, place) => checkedKey === undefined || keys[place] === checkedKey)
  const events = failedCasObserves ? withRefusals(selected) : selected
  const limits = { maxConfigurations: 20_000_000 }
  if (!isObjectName(history.model))
    return checkInClientOrder(withInitial(plainKv, initial), pairs(events).operations, limits).verdict
  const model = objects[history.model].withInitial?.(initial) ?? objects[history.model]
  const operations = decodedOperations(expandDrains(events.map((each) => eventFor(model.functions, each))), {
    ...model.codec,
    output: (input, output) => model.codec.output(input, readValue(output)),
  })
  return checkInClientOrder(model, operations, limits).verdict
}

/** At least 1. A check of all keys stops at the first illegal one. */
function illegalKeysIn(history: History, options: ReadOptions): number {
  if (!isStoreName(history.model) || options.checkedKey !== undefined) return 1
  const keys = keysOf(history.events)
  let place = 0
  const parts = [...groupBy(history.events, () => keys[place++]).values()]
  if (parts.length === 1) return 1
  return Math.max(1, parts.filter((events) => verdictOf({ ...history, events }, options) === 'illegal').length)
}
