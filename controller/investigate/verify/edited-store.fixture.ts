/** A simulated Node.js store that is edited between the search and `verify`, for tests and the benchmark. */
import assert from 'node:assert/strict'
import { cpSync, mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { asOneCommand } from '../../../cluster/base/scratch.ts'
import { soughtOf } from '../../../results/findings/wanted.ts'
import { readWithoutHistory } from '../../../results/store/store.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { doRunsHere } from '../../run/parallel/do-runs.ts'
import { simulate } from '../../run/parallel/finished-run.ts'
import { simulatedExample } from '../shrink/example.ts'
import type { Trials } from '../try-plans.ts'
import { type Reproducer, reproducerOfRun } from './reproducer.ts'
import type { Made } from './verifier.ts'
import { type Verification, verify } from './verify.ts'

/** The settings at the head of `journal.mjs`. */
export type Edits = Readonly<Record<string, number | boolean>>

interface SearchOptions {
  /** Searches use the same seeds, so each variant has other settings. Default: 0. */
  readonly variant?: number
  /** The limit, in simulated time. */
  readonly seconds: number
}

const settings = { faults: ['kill'], durationMs: 3_000, calmMs: 1_500 }

export class EditedStore {
  readonly #dir: string

  constructor(parent: string) {
    this.#dir = mkdtempSync(join(parent, 'store-'))
    for (const file of ['journal.mjs', 'journal.yaml'])
      cpSync(join(import.meta.dirname, '../../tests/fixtures/stores', file), join(this.#dir, file))
  }

  edit(edits: Edits): void {
    writeFileSync(join(this.#dir, 'edits.json'), JSON.stringify(edits))
  }

  /** Shrinks the first run that loses a value. Only a new command notices an edit of `edits.json`. */
  reproducer(options: SearchOptions): Promise<Reproducer> {
    return asOneCommand(() => this.#search(options))
  }

  async #search({ variant = 0, seconds }: SearchOptions): Promise<Reproducer> {
    const system = join(this.#dir, 'journal.yaml')
    for (let seed = 1 + 1_000 * variant; ; seed++) {
      const plan = planOf({
        ...settings,
        clients: 3 - (variant % 2),
        faultLengthMs: 300 + 7 * variant,
        system,
        seed: `plain-${seed}`,
        isSimulated: true,
        workloadOptions: { rate: 10 + (variant % 5), keys: 3 },
      })
      const { run } = await simulate({ id: '1', mode: 'sim', group: '', plan })
      const failure = run.failures.find(({ symptoms }) => !symptoms.includes('phantom'))
      if (failure === undefined) continue
      const trials = this.#trials()
      const sought = soughtOf(failure)
      const example = await simulatedExample({ plan, repeat: undefined }, sought, { trials, forMs: seconds * 1000 })
      assert(example?.run !== undefined)
      return reproducerOfRun(trials.root, readWithoutHistory(join(trials.root, example.run)), sought.finding)
    }
  }

  /** One command without earlier tries. The first failure decides the answer, and ends the command. */
  verify(reproducer: Reproducer, { name, seconds }: { name: string; seconds: number }): Promise<Verification> {
    const decided = new AbortController()
    const trials = { ...this.#trials(), signal: decided.signal }
    return asOneCommand(() =>
      verify(reproducer, {
        trials,
        forMs: seconds * 1000,
        nearby: 0,
        nextSeed: seedsOf(name),
        onTry: untilFailure(decided),
      }),
    )
  }

  /** The clock advances by the simulated time, so that all machines get the same results. */
  #trials(): Trials {
    let nowMs = 0
    return {
      mode: 'sim',
      jobs: 1,
      root: mkdtempSync(join(this.#dir, 'runs-')),
      signal: new AbortController().signal,
      nowMs: () => nowMs,
      doRuns: (options) =>
        doRunsHere({
          ...options,
          onFinished(finished) {
            nowMs += finished.run.seconds * 1000
            // Without its mode, a failed try is not repeated in a new process to store it, which takes a second.
            const { mode: _mode, ...run } = finished.run
            return options.onFinished({ ...finished, run })
          },
        }),
    }
  }
}

/** The first failure of the current code decides the answer, so a benchmark needs no further tries. */
export function untilFailure(decided: AbortController): (made: Made) => void {
  return ({ result, step }) => step !== 'old rate' && result === 'failed' && decided.abort()
}

export function seedsOf(name: string): () => string {
  let count = 0
  return () => `${name} ${++count}`
}
