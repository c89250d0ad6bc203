/**
 * Keeps the verdicts of the mappings that 0.7.0 and 0.8.0 printed. These releases took the first reading of some items
 * without asking, so their mappings have no entry for them. A file that would now be refused gets a verdict in two cases:
 *
 * 1. The first reading is illegal. That was the verdict of the release, and it passes nothing.
 * 2. A response has an unknown field that the release dropped, and all likely meanings of that field give one verdict.
 *
 * A pass that another reading makes illegal stays refused, because the mapping never stated the reading that passes.
 */

import type { History, ReadOptions } from '../../base/history/history.ts'
import { plural } from '../../base/text/plural.ts'
import { type Entries, optionFor, versionEntry } from './names/entries.ts'
import { checkOne, type Reread, settled } from './readings.ts'
import { attempt, type MappingError, type Read } from './refusal.ts'

/** Returns `undefined` if the refusal stays. */
export function underEarlierMapping(refusal: MappingError, reread: Reread, options: ReadOptions): History | undefined {
  const { fields = {} } = options
  if (options.reader !== undefined || !isEarlier(fields, refusal.mapping)) return undefined
  const rereadLeniently: Reread = (entries) => withDroppedFields(reread(entries))
  const first = rereadLeniently({})
  if (first.open.needsUser) return undefined
  const items = [...first.open.all.values()]
  const isIllegal = checkOne(first, {}, options)?.verdict === 'illegal'
  const hasDropped = items.some(({ isDropped }) => isDropped)
  const history = isIllegal ? first.history : hasDropped ? attempt(() => settled(rereadLeniently, options)) : refusal
  if (history instanceof Error) return undefined
  const taken: Entries = Object.assign({}, ...items.map(({ choices }) => choices[0]?.entries))
  const note =
    `this mapping of 0.8.0 or earlier leaves ${plural(items.length, 'item')} open, read as ${optionFor(taken)}; ` +
    `to see the other readings, add ${optionFor(versionEntry)}`
  // With the current version in it, the printed mapping would be refused.
  return { ...history, mapping: fields, notes: [...history.notes, note] }
}

/** A mapping that a release printed names each role and function of its file. Since 0.9.0, it also has a version. */
function isEarlier(given: Entries, current: Entries): boolean {
  const subjects = Object.keys(current).filter((subject) => !subject.includes(':') || subject.startsWith('f:'))
  const hasVersion = Object.keys(versionEntry).some((subject) => subject in given)
  return !hasVersion && subjects.length > 0 && subjects.every((subject) => subject in given)
}

/** Turns the advice for each dropped field into readings that are checked. The reader has taken `unused`. */
function withDroppedFields(read: Read): Read {
  for (const { problem: _, ...item } of read.open.all.values()) {
    if (!item.isDropped) continue
    const place = ({ entries }: { entries: Entries }) => Number(entries[item.subject] !== 'unused')
    read.open.all.set(item.subject, { ...item, choices: item.choices.toSorted((a, b) => place(a) - place(b)) })
  }
  return read
}
