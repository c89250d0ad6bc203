/**
 * Keeps the runs and the nightly campaigns within `--limit` while a campaign goes on. Nodes write as much as they like, so
 * room is made before they start, for runs as large as the largest so far.
 */
import { readdirSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { prune, type SizedRun, sizedRuns } from '../../results/catalog/prune.ts'
import { bytesOf, compressSparseFiles, sizeText } from '../../results/catalog/space.ts'
import { runsOf } from '../../results/findings/reproducers.ts'
import { readFindings } from '../../results/findings/store.ts'
import { hasDirectory } from '../../results/html/campaign/shown.ts'
import { defaultReportBytes } from '../../results/html/campaign/write.ts'
import type { DoRuns } from '../run/parallel/do-runs.ts'
import {
  type CampaignPlace,
  limitedBytes,
  markAsLimited,
  removeEarlierReports,
  shrinkEarlier,
} from './limited-campaigns.ts'

export interface DiskOptions extends CampaignPlace {
  readonly maxBytes: number
  /** The names of the runs that this campaign still needs. The reproducers of stored findings always stay. */
  readonly needed: () => readonly string[]
  /** How many runs may be in progress at once. */
  readonly runsAtOnce: () => number
}

/** The shares of the limit: the most for earlier campaigns, the site and `summary.json`, and the least for new runs. */
const shares = { campaigns: 0.25, site: 0.1, summary: 0.02, newRuns: 0.1 }
/** The size of a failed simulated run in `summary.json`. */
const listedBytes = 2_000

export class DiskLimit {
  readonly siteBytes: number
  /** How many simulated runs `summary.json` may list. */
  readonly maxListed: number
  readonly #options: DiskOptions
  /** A run that is not in this set may be in progress, wait to be counted, or be the best try of a search. */
  #released = new Set<string>()
  /** Runs are measured once, as thousands of them would block the clients of a run in this process. */
  #runs: readonly SizedRun[] = []
  readonly #compressed = new Set<string>()
  #largestBytes = 0
  #peakBytes = 0
  #changedMs = 0
  #turn: Promise<void> = Promise.resolve()

  constructor(options: DiskOptions) {
    this.#options = options
    markAsLimited(options)
    this.siteBytes = Math.min(defaultReportBytes, options.maxBytes * shares.site)
    this.maxListed = Math.ceil((options.maxBytes * shares.summary) / listedBytes)
  }

  /** Makes room while no run or search is in progress. The runs that are needed now stay until the next call. */
  async whileIdle(): Promise<void> {
    const needed = this.#options.needed()
    this.#released = new Set(readdirSync(this.#options.root).filter((name) => !needed.includes(name)))
    await this.#inTurn([])
  }

  /** Makes room after each of these runs. A try belongs to its search, so it is not released. */
  around(doRuns: DoRuns, { isTry }: { readonly isTry: boolean }): DoRuns {
    return (options) =>
      doRuns({
        ...options,
        removesInterrupted: true,
        onFinished: async (finished) => {
          const { dir } = finished.run
          if (dir !== undefined) this.#measure(dir)
          await options.onFinished(finished)
          if (dir !== undefined) await this.#inTurn([basename(dir)])
          // Few simulated runs are stored, and the name of each new run changes the directory.
          else if (statSync(this.#options.root).mtimeMs !== this.#changedMs) await this.#inTurn([])
          if (dir !== undefined && !isTry) this.#released.add(basename(dir))
        },
      })
  }

  /** `undefined` if each measurement was within the limit. */
  warning(): string | undefined {
    const { maxBytes } = this.#options
    if (this.#peakBytes <= maxBytes) return undefined
    return `--limit ${sizeText(maxBytes)} is too small: the runs in progress and the results that must stay took ${sizeText(this.#peakBytes)}`
  }

  /** Learns the size of a run that has just ended, before its files are removed or compressed. */
  #measure(dir: string): void {
    this.#largestBytes = Math.max(this.#largestBytes, bytesOf(dir))
    this.#peakBytes = Math.max(this.#peakBytes, this.#usedBytes())
  }

  /** Runs end side by side, and one must not be removed while it is compressed. */
  #inTurn(ended: readonly string[]): Promise<void> {
    const work = async (): Promise<void> => {
      for (const name of [...ended, ...this.#needed()]) {
        if (this.#compressed.has(name) || !hasDirectory(this.#options.root, name)) continue
        await compressSparseFiles(join(this.#options.root, name))
        this.#compressed.add(name)
        this.#runs = this.#runs.filter(({ row }) => row.name !== name)
      }
      this.#makeRoom()
      this.#changedMs = statSync(this.#options.root).mtimeMs
    }
    this.#turn = this.#turn.then(work, work)
    return this.#turn
  }

  #needed(): Set<string> {
    return new Set([...runsOf(readFindings(this.#options.root)), ...this.#options.needed()])
  }

  #makeRoom(): void {
    const { root, maxBytes } = this.#options
    const usedBytes = this.#usedBytes()
    const targetBytes = maxBytes - this.#reservedBytes()
    if (usedBytes <= targetBytes) return
    shrinkEarlier(this.#options, maxBytes * shares.campaigns)
    const needed = this.#needed()
    const keep = new Set(
      this.#runs.map(({ row }) => row.name).filter((name) => needed.has(name) || !this.#released.has(name)),
    )
    const runBytes = targetBytes - this.#otherBytes()
    const { afterBytes } = prune(root, { maxBytes: runBytes, keep, isDryRun: false }, this.#runs)
    if (afterBytes > runBytes) removeEarlierReports(this.#options)
    this.#peakBytes = Math.max(this.#peakBytes, this.#usedBytes())
  }

  /** One more run than those at once covers a larger run than before, or a further cluster. */
  #reservedBytes(): number {
    const { maxBytes, runsAtOnce } = this.#options
    const begun = this.#runs.filter(({ row }) => row.state === 'open' && !this.#released.has(row.name))
    const runBytes = this.#largestBytes * (runsAtOnce() + 1) - sum(begun.map(({ bytes }) => bytes))
    return this.siteBytes + Math.max(runBytes, maxBytes * shares.newRuns)
  }

  #usedBytes(): number {
    const unchanged = this.#runs.filter(({ row }) => row.state === 'judged' && this.#released.has(row.name))
    this.#runs = sizedRuns(this.#options.root, unchanged)
    return sum(this.#runs.map(({ bytes }) => bytes)) + this.#otherBytes()
  }

  /** The campaigns, and the files that all runs share. */
  #otherBytes(): number {
    const { root } = this.#options
    const shared = readdirSync(root).flatMap((name) => (/\.jsonl?$/.test(name) ? join(root, name) : []))
    return limitedBytes(this.#options) + sum(shared.map(bytesOf))
  }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0)
}
