/** Writes the summaries and the site of a campaign, and keeps the errors outside of its runs that they must mention. */

import { join } from 'node:path'
import { type CampaignRun, isPlanned } from '../../results/findings/finding.ts'
import type { SiteWriter } from '../../results/html/campaign/write.ts'
import { reasonOf, StoreError, wrapStoreError } from '../../results/store/disk.ts'
import { outcomes } from '../../results/store/outcome.ts'
import type { CampaignSummary } from '../../results/text/campaign/of-campaign.ts'
import type { ResponseTests } from './first-anomaly.ts'
import { freeReserve, growReserve } from './reserve.ts'
import { type CampaignResults, finishedFile, type ResultsOptions } from './results.ts'

interface FilesOptions extends Pick<ResultsOptions, 'dir'> {
  readonly signal: AbortSignal
  readonly results: CampaignResults
  readonly responses: ResponseTests
  readonly site: SiteWriter
}

const writeEveryMs = 10_000
/** The exit code of the command line for a crash of faultline. */
const crashExitCode = 255

export class CampaignFiles {
  /** Results that could not be repeated or stored. */
  readonly problems = new Set<string>()
  /** The first error that has ended a part, and did not come from the disk. */
  crash: unknown
  readonly #options: FilesOptions
  #isDiskFull = false
  #writtenMs = 0

  constructor(options: FilesOptions) {
    this.#options = options
  }

  get isStale(): boolean {
    return performance.now() - this.#writtenMs > writeEveryMs
  }

  /** Remembers that a result could not be stored. Throws errors that do not come from the disk. */
  report(error: unknown): void {
    if (!(error instanceof StoreError)) throw error
    this.#isDiskFull ||= error.isDiskFull
    this.problems.add(`a result could not be stored: ${reasonOf(error)}`)
  }

  /** Lists real runs in `finished.jsonl`, which other programs can follow. An error is only reported. */
  list(runs: readonly CampaignRun[], write: (file: string, text: string) => void): void {
    const lines = runs
      .filter((run) => run.mode === 'real' && isPlanned(run))
      .map(({ id, outcome, cause, signature, dir, seconds }) =>
        JSON.stringify({ id, outcome, cause, signature, dir, seconds }),
      )
    const file = join(this.#options.dir, finishedFile)
    try {
      wrapStoreError(file, () => write(file, lines.map((line) => `${line}\n`).join('')))
    } catch (error) {
      this.report(error)
    }
  }

  /** Writes the summaries and the site. An error is only reported, so that a full disk does not hide the results. */
  write({ isOver = false, isRetry = false } = {}): CampaignSummary {
    this.#writtenMs = performance.now()
    const { dir, responses, results, signal, site } = this.#options
    const codes = [
      ...(this.problems.size === 0 ? [] : [outcomes.harness.exitCode]),
      ...(responses.mistake ? [responses.mistake.exitCode] : []),
      ...(this.crash === undefined ? [] : [crashExitCode]),
    ]
    const isCutShort = !isOver || signal.aborted
    if (isOver) freeReserve(dir)
    try {
      const summary = results.write({ isCutShort, codes, incomplete: this.#incomplete(isOver) })
      site.write(summary, results.findings(), signal.aborted ? 'interrupted' : isOver ? 'ended' : 'unfinished')
      if (isOver) results.recordPass(summary)
      else growReserve(dir)
      return summary
    } catch (error) {
      this.report(error)
      // The summaries may still fit, even if the site does not.
      freeReserve(dir)
      if (!isRetry) return this.write({ isOver, isRetry: true })
      return results.summary({ isCutShort, codes, incomplete: this.#incomplete(isOver) })
    }
  }

  #incomplete(isOver: boolean): CampaignSummary['incomplete'] {
    const hasLostRun = this.#options.results
      .runs()
      .some(({ outcome, isDiskFull }) => outcome === 'harness' && isDiskFull)
    if (this.#isDiskFull || hasLostRun) return 'disk-full'
    if (this.#options.signal.aborted) return 'interrupted'
    if (!isOver) return 'unfinished'
    return this.crash !== undefined || this.problems.size > 0 ? 'error' : undefined
  }
}
