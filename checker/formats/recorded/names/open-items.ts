/** Collects the items of a mapping that are neither known exactly nor stated by the user. `readings.ts` deals with them. */

import type { ReadOptions } from '../../../base/history/history.ts'
import { type Entries, statedAs, type Topic } from './entries.ts'

export interface Choice {
  readonly entries: Entries
  /** Completes the sentence "pass these entries if …". */
  readonly text: string
}

export interface OpenItem {
  /** Such as `status:ENOENT` or `field:replica`. */
  readonly subject: string
  /** The row of its first record. */
  readonly row: number
  /** The reader has taken the first one. */
  readonly choices: readonly Choice[]
  /** Set if the item can have any meaning, so that only the user can settle it. Its choices are then only advice. */
  readonly problem?: string
  /** The keys of the operations that have it. Absent if it concerns the whole file. */
  readonly keys?: Set<string>
  /**
   * Set if the other choices would make nearly every correct history illegal, as a counter that is off by one does. They
   * are checked only before a history is called illegal.
   */
  readonly hasUsualChoice?: boolean
}

export class OpenItems {
  readonly all = new Map<string, OpenItem>()
  /** The entries for all other items, as far as the reader got. */
  readonly entries: Record<string, string> = {}
  readonly #options: ReadOptions

  constructor(options: ReadOptions) {
    this.#options = options
  }

  /** Whether some item has no readings that could be checked. */
  get needsUser(): boolean {
    return [...this.all.values()].some(({ problem }) => problem !== undefined)
  }

  /** Returns the stated meaning, or else the first one. `meanings` has a description of each. */
  ask(topic: Topic, name: string, row: number, meanings: Readonly<Record<string, string>>): string {
    const subject = `${topic}:${name}`
    return (
      statedAs(topic, name, this.#options) ??
      meaningIn(this.add({ subject, row, choices: choicesFor(subject, meanings) }))
    )
  }

  /** Returns the item with this subject, which has the choices of all that were added. */
  add(item: OpenItem): OpenItem {
    const known = this.all.get(item.subject) ?? item
    const further = item.choices.filter(({ text }) => !known.choices.some((each) => each.text === text))
    const joined = further.length === 0 ? known : { ...known, choices: [...known.choices, ...further] }
    this.all.set(item.subject, joined)
    return joined
  }
}

export function choicesFor(subject: string, meanings: Readonly<Record<string, string>>): readonly Choice[] {
  return Object.entries(meanings).map(([meaning, text]) => ({ entries: { [subject]: meaning }, text }))
}

/** The meaning that the reader has taken. */
export function meaningIn({ subject, choices }: OpenItem): string {
  return choices[0]?.entries[subject] ?? ''
}

/** The subjects of the entries that settle these items. */
export function subjectsOf(items: readonly OpenItem[]): readonly string[] {
  return items.flatMap(({ choices }) => Object.keys(choices[0]?.entries ?? {}))
}
