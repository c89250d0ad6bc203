/** Collects the kinds of record that have several plausible meanings. `ambiguity.ts` checks the file under each. */

import type { ReadOptions } from '../../../base/history/history.ts'
import { type Entries, statedAs, type Topic } from './entries.ts'

export interface Question {
  /** Such as `status:ENOENT`. */
  readonly subject: string
  /** The line of its first record. */
  readonly line: number
  /** The reading that asked has taken the first one. */
  readonly choices: readonly { readonly entries: Entries; readonly text: string }[]
}

export class Questions {
  readonly all = new Map<string, Question>()
  readonly #options: ReadOptions

  constructor(options: ReadOptions) {
    this.#options = options
  }

  /** Returns the stated meaning, or else the first one. `meanings` has a description of each. */
  ask(topic: Topic, name: string, line: number, meanings: Readonly<Record<string, string>>): string {
    const stated = statedAs(topic, name, this.#options)
    if (stated !== undefined) return stated
    const subject = `${topic}:${name}`
    const choices = Object.entries(meanings).map(([meaning, text]) => ({ entries: { [subject]: meaning }, text }))
    this.add({ subject, line, choices })
    return this.all.get(subject)?.choices[0]?.entries[subject] ?? ''
  }

  add(question: Question): void {
    if (!this.all.has(question.subject)) this.all.set(question.subject, question)
  }
}
