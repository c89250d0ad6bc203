/**
 * Keeps the runs and the campaigns within `--limit` while a campaign goes on. Nodes write as much as they like, so room is
 * made before they start, for runs as large as the largest so far.
 */
import { readdirSync, rmSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { runsOf } from '../../results/findings/reproducers.ts'
import { readFindings } from '../../results/findings/store.ts'
import { removeReports } from '../../results/site/files.ts'
import { defaultReportBytes, SiteWriter } from '../../results/site/write.ts'
import { isLocked, wrapStoreError } from '../../results/store/disk.ts'
import { prune, type SizedRun, sizedRuns } from '../../results/store/list/prune.ts'
import { bytesOf, compressSparseFiles, sizeText } from '../../results/store/list/space.ts'
import { readCampaign } from '../../results/summaries/of-campaign.ts'
import { summaryFiles } from '../../results/summaries/of-run.ts'
import type { DoRuns } from '../batch/do-runs.ts'

export interface DiskOptions {
  readonly root: string
  /** The directory of the campaign. */
  readonly dir: string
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
        if (this.#compressed.has(name)) continue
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
    const { root, dir, maxBytes } = this.#options
    const usedBytes = this.#usedBytes()
    const targetBytes = maxBytes - this.#reservedBytes()
    if (usedBytes <= targetBytes) return
    shrinkCampaigns(this.#options, maxBytes * shares.campaigns)
    const needed = this.#needed()
    const keep = new Set(
      this.#runs.map(({ row }) => row.name).filter((name) => needed.has(name) || !this.#released.has(name)),
    )
    const runBytes = targetBytes - this.#otherBytes()
    const { afterBytes } = prune(root, { maxBytes: runBytes, keep, isDryRun: false }, this.#runs)
    if (afterBytes > runBytes) for (const campaign of endedBeside(dir)) removeReports(campaign)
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
    const { root, dir } = this.#options
    const shared = readdirSync(root).flatMap((name) => (/\.jsonl?$/.test(name) ? join(root, name) : []))
    return sum([dirname(dir), ...shared].map(bytesOf))
  }
}

/** Earlier campaigns lose the reports of their sites. If that is not enough, the oldest nightly ones are removed. */
function shrinkCampaigns({ dir: current, root }: DiskOptions, maxBytes: number): void {
  let bytes = bytesOf(dirname(current)) - bytesOf(current)
  for (const shrink of [removeReports, (dir: string) => removeIfNightly({ dir, root })])
    for (const campaign of bytes > maxBytes ? endedBeside(current) : []) {
      if (bytes <= maxBytes) return
      bytes -= bytesOf(campaign)
      shrink(campaign)
      bytes += bytesOf(campaign)
    }
}

/** Other campaigns may still be resumed. */
function removeIfNightly({ dir, root }: Pick<DiskOptions, 'dir' | 'root'>): void {
  const summary = readCampaign(dir)
  if (!summary?.canary) return
  new SiteWriter({ dir, root }).unlink(summary)
  wrapStoreError(dir, () => rmSync(dir, { recursive: true }))
}

/** The directories of the other campaigns that are not running, the oldest first. */
function endedBeside(current: string): string[] {
  const campaigns = readdirSync(dirname(current), { withFileTypes: true }).flatMap((entry) => {
    const dir = join(dirname(current), entry.name)
    const summary = entry.isDirectory() && statSync(join(dir, summaryFiles.json), { throwIfNoEntry: false })
    return summary && entry.name !== basename(current) && !isLocked(dir) ? { dir, endedMs: summary.mtimeMs } : []
  })
  return campaigns.sort((a, b) => a.endedMs - b.endedMs).map(({ dir }) => dir)
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0)
}
