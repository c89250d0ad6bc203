/**
 * The findings as one campaign knows them: those that were stored when it began, and its own events. Each event also goes
 * to the file. The exit code therefore depends neither on other campaigns nor on a full disk.
 */
import type { Finding } from '../../../results/findings/finding.ts'
import { apply, type FindingEvent } from '../../../results/findings/life-cycle.ts'
import { readFindings, record } from '../../../results/findings/store.ts'

export class CampaignFindings {
  readonly #root: string
  readonly #onError: (error: unknown) => void
  #all: readonly Finding[]
  /** The events that the file lacks after an error. The next write includes them. */
  #unwritten: FindingEvent[] = []

  constructor(root: string, onError: (error: unknown) => void) {
    this.#root = root
    this.#onError = onError
    this.#all = readFindings(root)
  }

  get all(): readonly Finding[] {
    return this.#all
  }

  record(...events: readonly FindingEvent[]): void {
    this.#all = events.reduce(apply, this.#all)
    this.#unwritten.push(...events)
    try {
      record(this.#root, ...this.#unwritten)
      this.#unwritten = []
    } catch (error) {
      this.#onError(error)
    }
  }
}
