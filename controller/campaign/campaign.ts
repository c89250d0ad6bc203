/**
 * What a campaign keeps: its results, its findings and their files, within its limit of disk space. `loop.ts` does the runs,
 * and adds them here.
 */

import { appendFileSync, existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { warn } from '../../cluster/base/warnings.ts'
import type { Refusal } from '../../cluster/interfaces/runtime.ts'
import { removeRun } from '../../results/catalog/prune.ts'
import { readRow } from '../../results/catalog/run-list.ts'
import { findingNamed } from '../../results/findings/causes.ts'
import type { CampaignRun } from '../../results/findings/finding.ts'
import { runsOf } from '../../results/findings/reproducers.ts'
import { rowOf } from '../../results/findings/rows.ts'
import { newestRunOf, shownRunOf } from '../../results/findings/shown-run.ts'
import { failureNamed } from '../../results/findings/signatures.ts'
import { SiteWriter } from '../../results/html/campaign/write.ts'
import { StoreError } from '../../results/store/disk.ts'
import type { CampaignSummary, Canary } from '../../results/text/campaign/of-campaign.ts'
import { summaryFiles } from '../../results/text/run/of-run.ts'
import type { Trials } from '../investigate/try-plans.ts'
import type { CampaignSettings } from '../investigate/verify/options.ts'
import { NotSimulated } from '../planning/inputs/parts.ts'
import { type DoRuns, doRuns, doRunsHere } from '../run/parallel/do-runs.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import { clustersAtOnce, type RealOptions } from '../run/parallel/real-runs.ts'
import { WaitInterrupted } from '../run/project-turn.ts'
import { withRemedy } from '../run/simulate/trial.ts'
import { CampaignFiles } from './campaign-files.ts'
import { DiskLimit } from './disk-limit.ts'
import type { RunEnded, Totals } from './events.ts'
import { ResponseTests } from './first-anomaly.ts'
import type { Policy } from './policy.ts'
import { CampaignResults, type ResultsOptions } from './results.ts'
import { ValidExamples } from './valid-examples.ts'
import { CampaignFindings } from './work/campaign-findings.ts'
import { FailedRuns } from './work/failed-runs.ts'

export interface CampaignOptions
  extends Omit<ResultsOptions, 'dirOf' | 'known' | 'policy'>,
    CampaignSettings,
    Pick<Trials, 'signal' | 'nowMs' | 'jobs'>,
    Pick<RealOptions, 'consent'> {
  readonly policy: Policy
  /** Does the planned runs. Default: this machine. */
  readonly doRuns?: DoRuns
  /** Does the tries of the tasks. Default: this machine. */
  readonly doTries?: DoRuns
  /** Limits the size of all runs and nightly campaigns. Default: no limit. */
  readonly maxBytes?: number
  readonly canary?: Canary
}

/** A campaign that has ended. */
export interface Closing {
  /** Its paths start in the current directory. */
  readonly summary: CampaignSummary
  readonly dir: string
  readonly root: string
  /** The results that could not be repeated or stored. */
  readonly problems: readonly string[]
  /** The error that has ended a part, unless it came from the disk. The command throws it after its results. */
  readonly crash?: unknown
  readonly diskWarning?: string | undefined
}

export class Campaign {
  readonly options: CampaignOptions
  readonly results: CampaignResults
  readonly findings: CampaignFindings
  readonly failedRuns = new FailedRuns()
  readonly validExamples: ValidExamples
  readonly responses: ResponseTests
  readonly files: CampaignFiles
  /** Does the runs as the options say, within the limit of disk space. */
  readonly doRuns: DoRuns
  readonly doTries: DoRuns
  /** Why the simulation was given up. */
  refusal: Refusal | undefined
  readonly #disk: DiskLimit | undefined
  /** CI kills a cancelled job after some seconds, so the summaries do not wait for the runs to stop. */
  readonly #onInterrupt = (): void => void this.files.write()

  constructor(options: CampaignOptions) {
    const { root, dir, maxBytes, system, jobs, signal, doRuns: runs = doRuns, doTries: tries = doRunsHere } = options
    this.options = options
    this.findings = new CampaignFindings(root, (error) => this.files.report(error))
    const needed = (): string[] => this.#neededRuns()
    const runsAtOnce = (): number => clustersAtOnce(system, jobs)
    this.#disk = maxBytes === undefined ? undefined : new DiskLimit({ root, dir, maxBytes, needed, runsAtOnce })
    this.doRuns = this.#disk?.around(runs, { isTry: false }) ?? runs
    this.doTries = this.#disk?.around(tries, { isTry: true }) ?? tries
    this.results = new CampaignResults({
      ...options,
      maxListed: this.#disk?.maxListed,
      known: () => this.findings.all,
      dirOf: (id) => this.failedRuns.dirOf(id),
    })
    this.results.canary = options.canary
    this.validExamples = new ValidExamples(this.results.totals, root)
    this.responses = new ResponseTests(signal)
    const site = new SiteWriter({ dir, root, maxReportBytes: this.#disk?.siteBytes })
    this.files = new CampaignFiles({ dir, site, signal, results: this.results, responses: this.responses })
    // Also checks early that the summaries can be written. A continued campaign already has them, and needs what they say.
    if (!existsSync(join(dir, summaryFiles.json))) {
      this.results.write({ isCutShort: true })
      this.files.write() // A disk that has no room for the site must not prevent the runs.
    }
    signal.addEventListener('abort', this.#onInterrupt)
  }

  get hasKnownIssues(): boolean {
    const { earlier, label } = this.results
    const withIssues = [
      ...(this.options.issues?.keys() ?? []),
      ...earlier.flatMap(({ issue, signature }) => (issue ? signature : [])),
    ]
    return withIssues.some((signature) => failureNamed({ signature }).system === label)
  }

  get totals(): Totals {
    return { finished: this.results.finished, tests: this.results.order.tests() }
  }

  add(finished: FinishedRun): RunEnded {
    const { run } = finished
    const { policy, root } = this.options
    this.results.add(run, finished)
    this.results.unrepeatedFailure ??= finished.unrepeatedFailure
    if (finished.functions) this.results.totals.functions.add(finished.functions)
    this.validExamples.add(finished)
    if (run.mode === 'real') this.files.list([run], appendFileSync)
    const isFirstOfKind = this.failedRuns.add(finished)
    if (isFirstOfKind || run.mode === 'real' || this.files.isStale) this.files.write()
    const isKept = policy.keepsValid || this.validExamples.needs(run.id)
    if (!isKept && run.outcome === 'valid' && run.dir !== undefined && existsSync(run.dir))
      removeRun(root, readRow(root, basename(run.dir)))
    return { type: 'run ended', run, isFirstOfKind, ...this.totals }
  }

  /** Replaces a run by its repetition, if it has one. A new finding whose failure has not repeated is deleted. */
  revise(run: CampaignRun, repeated: FinishedRun | undefined): void {
    const { failedRuns, findings, results } = this
    const before = results.findings()
    results.revise(run.id, repeated?.run)
    results.unrepeatedFailure ??= repeated?.unrepeatedFailure
    failedRuns.remove(run.id)
    if (repeated) failedRuns.add(repeated)
    const lost = before.filter(({ signature }) => !findingNamed(results.findings(), signature))
    findings.record(...lost.map(({ signature }) => ({ type: 'deleted', signature }) as const))
  }

  /** Removes old results if the limit calls for that. No run may be in progress. */
  async makeRoom(): Promise<void> {
    await this.#disk?.whileIdle().catch((error: unknown) => this.fail(error))
  }

  /** Keeps an error for `close`, so that the results of earlier runs are still reported. */
  fail(error: unknown): void {
    if (error instanceof NotSimulated) this.results.unrepeatedFailure ??= error.refusal.unrepeatedFailure
    if (error instanceof StoreError) this.files.report(error)
    else if (error instanceof NotSimulated && this.options.modes.includes('real')) this.giveUpSimulation(error.refusal)
    else if (error instanceof WaitInterrupted) warn(error.message)
    else this.files.crash ??= error
  }

  /** This changes no exit code. `isExpected`: the definition or the options rule the simulation out. */
  giveUpSimulation(refusal: Refusal, { isExpected = false }: { readonly isExpected?: boolean } = {}): void {
    if (this.refusal !== undefined) return
    this.refusal = refusal
    this.results.notSimulated = withRemedy(refusal)
    this.results.hasDroppedSimulation = !isExpected
  }

  /** Writes the final summaries. */
  close(): Closing {
    const { dir, policy, root, signal } = this.options
    signal.removeEventListener('abort', this.#onInterrupt)
    const summary = this.files.write({ isOver: true })
    const runOf = policy.keepsNewest ? newestRunOf : shownRunOf
    const findings = this.results.findings().map((finding) => rowOf(finding, root, runOf(finding, root)))
    return {
      summary: { ...summary, findings },
      dir,
      root,
      problems: [...this.files.problems],
      crash: this.files.crash,
      diskWarning: this.#disk?.warning(),
    }
  }

  #neededRuns(): string[] {
    const { hints, passedRuns } = this.results.totals
    const examples = [...hints.rows(), ...passedRuns].flatMap(({ dir }) => dir ?? [])
    const own = [...this.failedRuns.dirs(), ...examples].map((dir) => basename(dir))
    return [...runsOf([...this.findings.all, ...this.results.earlier]), ...own]
  }
}
