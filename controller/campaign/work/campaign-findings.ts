/**
 * The findings as one campaign knows them: those that were stored when it began, and its own events. Each event also goes
 * to the file. The exit code therefore depends neither on other campaigns nor on a full disk.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Finding } from '../../../results/findings/finding.ts'
import { apply, type FindingEvent } from '../../../results/findings/life-cycle.ts'
import { runsOf } from '../../../results/findings/reproducers.ts'
import { readFindings, record } from '../../../results/findings/store.ts'

export class CampaignFindings {
  readonly #root: string
  readonly #onError: (error: unknown) => void
  #all: readonly Finding[]
  /** The events that the file lacks after an error. The next write includes them. */
  #unwritten: FindingEvent[] = []
  /** The simulated runs that this campaign has stored only to be reproducers. */
  readonly #offered = new Set<string>()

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
      const stored = record(this.#root, ...this.#unwritten)
      this.#unwritten = []
      this.#removeUnused([...stored, ...this.#all])
    } catch (error) {
      this.#onError(error)
    }
  }

  /** Removes this run after a later event, once no finding needs it. */
  keepWhileUsed(run: string): void {
    this.#offered.add(run)
  }

  #removeUnused(findings: readonly Finding[]): void {
    for (const run of this.#offered) {
      if (runsOf(findings).includes(run)) continue
      rmSync(join(this.#root, run), { recursive: true, force: true })
      this.#offered.delete(run)
    }
  }
}
