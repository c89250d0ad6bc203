/**
 * A campaign: plans in, results out, whether they are simulated or run on real processes. Each part takes turns
 * between its runs and the work on their findings, which `work/queue.ts` orders.
 */

import { appendFileSync, existsSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import pc from 'picocolors'
import { UsageError } from '../../cluster/base/usage.ts'
import { warn } from '../../cluster/base/warnings.ts'
import type { Refusal } from '../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { removeRun } from '../../results/catalog/prune.ts'
import { readRow } from '../../results/catalog/run-list.ts'
import { type CampaignRun, idOf, isPlanned } from '../../results/findings/finding.ts'
import { findingOf } from '../../results/findings/grouping.ts'
import { isExplained } from '../../results/findings/known-issues.ts'
import { runsOf } from '../../results/findings/reproducers.ts'
import { cluesOf, isOpen, rowOf, statusText } from '../../results/findings/rows.ts'
import { failureNamed } from '../../results/findings/signatures.ts'
import { count, plural } from '../../results/format/figures.ts'
import { visible } from '../../results/format/html.ts'
import { SiteWriter } from '../../results/html/campaign/write.ts'
import { reasonOf, StoreError, wrapStoreError } from '../../results/store/disk.ts'
import { isFailure, outcomes } from '../../results/store/outcome.ts'
import { setupErrorRuns } from '../../results/text/campaign/notable-runs.ts'
import { type CampaignSummary, type Canary, notSimulatedText } from '../../results/text/campaign/of-campaign.ts'
import { summaryFiles } from '../../results/text/run/of-run.ts'
import { longestTimerMs, nowOf, withTimeLimit } from '../investigate/try-plans.ts'
import { NotSimulated } from '../planning/inputs/parts.ts'
import { type DoRuns, doRuns, doRunsHere } from '../run/parallel/do-runs.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import type { PlannedRun, PlannedRuns } from '../run/parallel/planned-run.ts'
import { clustersAtOnce, type RealOptions } from '../run/parallel/real-runs.ts'
import { WaitInterrupted } from '../run/project-turn.ts'
import type { Ending } from '../run/session/end-policy.ts'
import { stallCpuMs } from '../run/simulate/costly-stall.ts'
import { isIsolated } from '../run/simulate/simulate.ts'
import { withRemedy } from '../run/simulate/trial.ts'
import { annotate, isOnGitHub, showProgress } from '../terminal/display.ts'
import { DiskLimit } from './disk-limit.ts'
import { wasEdited } from './edited-run.ts'
import { type Ending as CampaignEnding, endingText } from './ending.ts'
import { ResponseTests } from './first-anomaly.ts'
import { LongRuns } from './long-runs.ts'
import { MajorityWaits } from './majority-waits.ts'
import { freeReserve, growReserve } from './reserve.ts'
import { CampaignResults, finishedFile, type ResultsOptions } from './results.ts'
import { ValidExamples } from './valid-examples.ts'
import { Budget, firstRunMs, stopMs } from './work/budget.ts'
import { CampaignFindings } from './work/campaign-findings.ts'
import { type QueueOptions, WorkQueue } from './work/queue.ts'

export interface CampaignOptions extends Omit<ResultsOptions, 'known'>, QueueOptions {
  /** Does the runs. Default: this machine. */
  readonly doRuns?: DoRuns
  /** Otherwise valid runs only leave their line in the list of runs, except those of `ValidExamples`. */
  readonly keepsValid?: boolean
  /** Limits the size of all runs and nightly campaigns. Default: no limit. */
  readonly maxBytes?: number
  readonly canary?: Canary
  readonly consent?: RealOptions['consent']
}

export interface PartOptions {
  /** Limits the runs and the work on their findings together. Only the first run may end later: see `firstRunMs`. */
  readonly forMs?: number | undefined
}

/** A healthy system of usual speed ends a liveness check, or its recovery, sooner than this. */
const suspiciousWaitMs = 20_000
const writeEveryMs = 10_000
/** A campaign without a list of runs ends after so many failures of the tester in a row, as more would only fill the disk. */
const mostBrokenRuns = 5

export class Campaign {
  readonly results: CampaignResults
  readonly #options: CampaignOptions
  readonly #queue: WorkQueue
  /** Results that could not be repeated or stored. */
  readonly #problems = new Set<string>()
  /** The titles of the errors of the setup that have been printed. */
  readonly #setupErrors = new Set<string | undefined>()
  readonly #responses: ResponseTests
  readonly #validExamples: ValidExamples
  readonly #site: SiteWriter
  readonly #disk: DiskLimit | undefined
  /** Waits for the first real run, which may print the same error. */
  #simulatedSetupError: string | undefined
  #isDiskFull = false
  #crash: unknown
  #writtenMs = 0
  #failed = 0
  #hasFoundBug = false
  /** CI kills a cancelled job after some seconds, so the summaries do not wait for the runs to stop. */
  readonly #onInterrupt = (): void => void this.#write()

  constructor(options: CampaignOptions) {
    this.#options = options
    const findings = new CampaignFindings(options.root, (error) => this.#report(error))
    const { root, dir, maxBytes, system, jobs, doTries = doRunsHere } = options
    const needed = (): string[] => [...runsOf([...findings.all, ...this.results.earlier]), ...this.#neededRuns()]
    const runsAtOnce = (): number => clustersAtOnce(system, jobs)
    this.#disk = maxBytes === undefined ? undefined : new DiskLimit({ root, dir, maxBytes, needed, runsAtOnce })
    this.results = new CampaignResults({ ...options, maxListed: this.#disk?.maxListed, known: () => findings.all })
    this.results.canary = options.canary
    this.#validExamples = new ValidExamples(this.results, options.root)
    this.#responses = new ResponseTests(options.signal)
    this.#site = new SiteWriter({ dir, root, maxReportBytes: this.#disk?.siteBytes })
    this.#queue = new WorkQueue(
      {
        results: this.results,
        findings,
        addRun: (finished) => this.#add(finished),
        addProblem: (text) => this.#problems.add(text),
        onIdle: () => this.makeRoom(),
        onError: (error) => this.fail(error),
      },
      { ...options, doTries: this.#withinLimit(doTries, { isTry: true }) },
    )
    // Also checks early that the summaries can be written. A continued campaign already has them, and needs what they say.
    if (!existsSync(join(options.dir, summaryFiles.json))) {
      this.results.write({ isCutShort: true })
      this.#write() // A disk that has no room for the site must not prevent the runs.
    }
    options.signal.addEventListener('abort', this.#onInterrupt)
  }

  /** Does a part of the campaign. An error ends this part only; `end` reports it. */
  async run(planned: PlannedRuns, { forMs = Number.POSITIVE_INFINITY }: PartOptions = {}): Promise<void> {
    if (this.#responses.mistake) return
    const { mode } = planned
    // A listed run counts as done, so it must be whole. A worker may begin its run much later.
    const cutsRuns = mode === 'real' && !Number.isFinite(planned.count) && this.#options.doRuns === undefined
    const budget = new Budget({ ...planned, cutsRuns }, forMs, () => nowOf(this.#options))
    const waits = new MajorityWaits(forMs)
    this.results.begin(planned, { isTimed: Number.isFinite(forMs) })
    if (mode === 'real') this.#list(this.results.runs(), writeFileSync)
    const { left } = this.results
    const first = `from ${this.results.firstOpenId}`
    const what = Number.isFinite(left) ? `${left} of ${planned.count} runs left, ${first}` : `starting ${first}`
    const search = `Searching${mode === 'sim' ? ' in simulation' : ''} for ${Math.round(forMs / 1000)} s, ${first}.`
    console.log(this.#options.isLoop ? search : `${what}; the campaign is in ${this.#options.dir}`)
    this.#write()
    // The findings may need less than the time that was reserved for them. Further runs then get the rest.
    for (let isFirst = true, mayGoOn = true; mayGoOn; isFirst = false) {
      mayGoOn = await this.#doRuns(planned, budget, { isFirst, waits })
      const workBeganMs = performance.now()
      await this.#queue.work(budget).catch((error: unknown) => {
        mayGoOn = false
        this.fail(error)
      })
      if (mode === 'real') this.results.findingMs += performance.now() - workBeganMs
      mayGoOn &&= !this.#options.signal.aborted && budget.hasTimeForRun(this.#queue.pending(budget))
      mayGoOn &&= mode === 'real' || (this.results.notSimulated === undefined && this.#crash === undefined)
    }
    await this.#storeValidExamples(withTimeLimit(this.#options.signal, budget.leftMs)).catch((error: unknown) =>
      this.fail(error),
    )
    const unused = this.results.left > 0 && !this.#options.signal.aborted ? budget.unusedText() : undefined
    if (unused !== undefined) console.log(unused)
  }

  /** Returns whether only the time has ended the runs. */
  async #doRuns(
    planned: PlannedRuns,
    budget: Budget,
    round: { isFirst: boolean; waits: MajorityWaits },
  ): Promise<boolean> {
    const { consent, isLoop, root, keepGoing = true } = this.#options
    const { mode } = planned
    const timeUp = new AbortController()
    const signal = AbortSignal.any([this.#options.signal, timeUp.signal])
    let timer: NodeJS.Timeout | undefined
    const startTimer = (leastMs = 0): void => {
      clearTimeout(timer)
      if ((mode === 'real' || isIsolated(planned.system)) && budget.leftMs < longestTimerMs)
        timer = setTimeout(() => timeUp.abort(), Math.max(leastMs, budget.leftMs - (mode === 'real' ? stopMs : 0)))
    }
    if (!round.isFirst) startTimer()
    else if (mode === 'sim') startTimer(firstRunMs)
    const longRuns = new LongRuns()
    /** The simulated runs that have failed, and have not ended yet. */
    const failing = new Set<string>()
    const state = (): string =>
      `${plural(this.results.finished, 'run')}, ${count(this.#failed + failing.size)} failed${longRuns.progressText()}`
    const progress = mode === 'sim' ? showProgress(state) : undefined
    const print = progress?.print ?? console.log
    let pending = this.#queue.pending(budget)
    let [given, ended, broken] = [0, 0, 0]
    let isOver = false
    /** The first real run, until it has ended. No timer stops it. */
    let firstId: string | undefined
    const hasTime = (): boolean => !signal.aborted && budget.hasTimeForRun(pending)
    try {
      await this.#withinLimit(this.#options.doRuns ?? doRuns, { isTry: false })({
        mode,
        root,
        signal,
        jobs: this.#options.jobs,
        ...(isLoop && { removesInterrupted: true }),
        ...(consent && { consent }),
        // The first run always begins, so that a short campaign has a result.
        next: () => {
          const mayBegin = !isOver && (hasTime() || (round.isFirst && given === 0 && !signal.aborted))
          given += Number(mayBegin)
          const next = mayBegin ? this.results.next() : undefined
          if (next && mode === 'sim' && !this.#options.doRuns) longRuns.update(next, 0)
          if (round.isFirst && given === 1 && mode === 'real') firstId = next?.id
          if (next === undefined) return undefined
          const afterMs = next.id !== firstId && mayBeCut(next.plan) ? budget.faultsEndMs(pending) : undefined
          return round.waits.limited({ ...next, ending: { ...this.#endingOf(next, budget), afterMs } })
        },
        onFailure: (run, text) => {
          if (failing.size === 0 && !this.#hasFoundBug) print(`${idOf(run)} ${text}`)
          failing.add(run.id)
        },
        isAnswered: () => isOver,
        isTimeOver: () => signal.aborted || (ended > 0 && !hasTime()),
        onProgress: (run, seconds) => longRuns.update(run, seconds),
        onCutShort: (finished) => (mode === 'real' ? this.#addOpenWait(finished) : longRuns.cutShort(finished)),
        onFinished: async (finished) => {
          longRuns.end(finished.run.id)
          // A real run that Ctrl-C or the first failure has interrupted lacks its final reads.
          if (isLoop && mode === 'real' && finished.outcome.isInterrupted && (isOver || this.#options.signal.aborted))
            return
          if (isLoop && wasEdited(finished, print)) return void failing.delete(finished.run.id)
          // With workers, this machine may be unable to start the nodes.
          const mayTest = mode === 'sim' || this.#options.doRuns === undefined
          const isDiscredited =
            this.#responses.isMisread(finished) ||
            (mayTest && (await this.#responses.discredits(finished, mode, print)))
          failing.delete(finished.run.id)
          if (isDiscredited) {
            this.results.mistake = this.#responses.mistake?.text
            isOver = true
            return
          }
          const { run } = finished
          ended++
          budget.addRun(
            run.seconds - round.waits.learn(finished) / 1000,
            isFailure(run.outcome) ? undefined : run.spent,
          )
          if (run.id === firstId) firstId = undefined
          // A worker may lose the first run.
          if (firstId === undefined || this.#options.doRuns) startTimer()
          if (isFailure(run.outcome)) this.#failed++
          this.#hasFoundBug ||= outcomes[run.outcome].exitCode === 1
          planned.learn?.(finished.plan, finished.outcome)
          const text = this.#add(finished)
          // The end of the screen describes the failure of the loop.
          if (text !== undefined)
            print(isLoop && outcomes[run.outcome].exitCode === 1 ? (text.split('\n')[0] ?? '') : text)
          // Only a run that gets a line can change the findings that are pending.
          if (text !== undefined) pending = this.#queue.pending(budget)
          broken = run.outcome === 'harness' ? broken + 1 : 0
          isOver ||= broken >= mostBrokenRuns && !Number.isFinite(planned.count)
          isOver ||= !keepGoing && isFailure(run.outcome) && !isExplained(run, this.results.findings())
          if (isOver && isLoop) timeUp.abort()
          if (text !== undefined && isFailure(run.outcome)) {
            await this.#queue.save(budget)
            this.#write() // A campaign that is killed now still shows the reproducer.
          }
          // With a time limit, the examples cannot wait until the end.
          if (run.outcome === 'valid' && Number.isFinite(budget.leftMs)) await this.#storeValidExamples(signal)
        },
      })
      const isFirst = this.results.finished === 0 && timeUp.signal.aborted
      if (signal.aborted && !(isOver && isLoop)) for (const line of longRuns.stoppedLines({ isFirst })) print(line)
      return !isOver && ended > 0 && !hasTime() && this.results.left > 0
    } catch (error) {
      // A part that never got its turn must not pass.
      if (error instanceof WaitInterrupted && round.isFirst && ended === 0) this.#problems.add(error.message)
      else this.fail(error)
      return false
    } finally {
      clearTimeout(timer)
      progress?.stop()
    }
  }

  /**
   * The user waits for the first failure. Later runs go on after theirs, because a frequent bug would hide all others. A
   * simulation ends early only if any failure ends the campaign, which one with a known issue does not.
   */
  #endingOf({ mode, plan }: PlannedRun, budget: Budget): Ending {
    const { doRuns: workers, isLoop, keepGoing = true, modes } = this.#options
    if (this.#hasFoundBug || (isLoop && mode === 'real' && this.hasKnownIssues)) return {}
    if (mode === 'real') return budget.cutsRuns && mayBeCut(plan) ? { atFailure: 'heal' } : {}
    if (workers || !isIsolated(plan.system.name)) return {}
    // A nightly campaign runs unattended, and spares its runs the monitor.
    if (modes.includes('real')) return { stallCpuMs }
    return { atFailure: keepGoing || this.hasKnownIssues ? 'note' : 'heal', stallCpuMs }
  }

  get hasKnownIssues(): boolean {
    const { earlier, label } = this.results
    const withIssues = [
      ...(this.#options.issues?.keys() ?? []),
      ...earlier.flatMap(({ issue, signature }) => (issue ? signature : [])),
    ]
    return withIssues.some((signature) => failureNamed({ signature }).system === label)
  }

  /** Adds a failed run of an earlier plan. Returns whether it ends the campaign, which a known issue does not. */
  async addRerun(finished: FinishedRun, print: (line: string) => void): Promise<boolean> {
    const { mode = 'real' } = finished.run
    // The definition was tested when its finding was new.
    const isTested = finished.run.failures.every((failure) => findingOf(failure, this.results.earlier))
    if (
      this.#responses.isMisread(finished) ||
      (!isTested && (await this.#responses.discredits(finished, mode, print)))
    ) {
      this.results.mistake = this.#responses.mistake?.text
      return true
    }
    this.#add({ ...finished, run: { ...finished.run, isRerun: true } })
    await this.#queue.save({ leftMs: Number.POSITIVE_INFINITY })
    return !isExplained(finished.run, this.results.findings())
  }

  /** A run without a verdict does not count, but a pass must not hide that its cluster seemed to be stuck. */
  #addOpenWait({ outcome: { openWaitMs = 0 }, run: { id, repeat } }: FinishedRun): void {
    if (openWaitMs >= suspiciousWaitMs && repeat !== undefined)
      this.results.openWaits.push({ id, seconds: Math.floor(openWaitMs / 1000), repeat })
  }

  #storeValidExamples(signal: AbortSignal): Promise<void> {
    const { keepGoing = true } = this.#options
    return this.#validExamples.store(signal, { wantsPassedRun: keepGoing || this.#failed === 0 })
  }

  /** Removes old results if the limit calls for that. No run may be in progress. */
  async makeRoom(): Promise<void> {
    await this.#disk?.whileIdle().catch((error: unknown) => this.fail(error))
  }

  #withinLimit(run: DoRuns, kind: { readonly isTry: boolean }): DoRuns {
    return this.#disk?.around(run, kind) ?? run
  }

  #neededRuns(): string[] {
    const examples = [...this.results.hints.rows(), ...this.results.passedRuns].flatMap(({ dir }) => dir ?? [])
    return [...this.#queue.failedRuns.dirs(), ...examples].map((dir) => basename(dir))
  }

  /** Keeps an error for `end`, so that the results of earlier runs are still reported. */
  fail(error: unknown): void {
    if (error instanceof NotSimulated) this.results.unrepeatedFailure ??= error.refusal.unrepeatedFailure
    if (error instanceof StoreError) this.#report(error)
    else if (error instanceof NotSimulated && this.#options.modes.includes('real')) this.giveUpSimulation(error.refusal)
    else if (error instanceof WaitInterrupted) warn(error.message)
    else this.#crash ??= error
  }

  /** Remembers that a result could not be stored. Throws errors that do not come from the disk. */
  #report(error: unknown): void {
    if (!(error instanceof StoreError)) throw error
    this.#isDiskFull ||= error.isDiskFull
    this.#problems.add(`a result could not be stored: ${reasonOf(error)}`)
  }

  /** Says why the system cannot be simulated. This changes no exit code. `isExpected`: its definition or options rule it out. */
  giveUpSimulation(refusal: Refusal, { isExpected = false }: { readonly isExpected?: boolean } = {}): void {
    if (this.results.notSimulated !== undefined) return
    const why = withRemedy(refusal)
    this.results.notSimulated = why
    this.results.hasDroppedSimulation = !isExpected
    if (!isExpected) annotate('warning', 'The simulation was dropped', why)
    const text = pc.yellow(notSimulatedText(why).split('\n').map(visible).join('\n'))
    if (refusal.isOfSetup) this.#simulatedSetupError = text
    else console.log(text)
  }

  /** Returns the line to print: one for each real run, and one for the first simulated failure of each kind. */
  #add(finished: FinishedRun): string | undefined {
    const { run } = finished
    this.results.add(run)
    this.results.unrepeatedFailure ??= finished.unrepeatedFailure
    if (finished.functions) this.results.functions.add(finished.functions)
    this.#validExamples.add(finished)
    if (run.mode === 'real') this.#list([run], appendFileSync)
    const isFirst = this.#queue.failedRuns.add(finished)
    if (isFirst || run.mode === 'real' || performance.now() - this.#writtenMs > writeEveryMs) this.#write()
    const { root, keepsValid = true } = this.#options
    const isKept = keepsValid || this.#validExamples.needs(run.id)
    if (!isKept && run.outcome === 'valid' && run.dir !== undefined && existsSync(run.dir))
      removeRun(root, readRow(root, basename(run.dir)))
    if (this.#simulatedSetupError && !run.setupErrorKind) console.log(this.#simulatedSetupError)
    this.#simulatedSetupError = undefined
    const isNewError = run.setupErrorKind !== undefined && !this.#setupErrors.has(run.title)
    if (run.mode === 'sim' && !isFirst && !isNewError) return undefined
    if (isNewError) this.#setupErrors.add(run.title)
    const text = run.setupErrorKind === undefined || isNewError ? run.cause : run.title
    const cause = run.outcome === 'valid' && run.title === undefined ? '' : `\n  ${text}`
    return (
      `${idOf(run).padEnd(48)} ${run.outcome.padEnd(10)} ${run.seconds.toFixed(1)} s  ${run.dir ?? ''}`.trimEnd() +
      cause
    )
  }

  /**
   * Prints the results, writes the summary and returns the exit code. Throws an error that has ended a part, unless it
   * came from the disk. `next` are the options that continue the campaign.
   */
  end(next?: string): number {
    const ending = this.#closed(next)
    console.log(endingText(ending))
    if (this.#crash !== undefined) throw this.#crash
    return ending.summary.exitCode
  }

  /** Like `end`, for a caller that prints the results itself. */
  close(): CampaignEnding {
    const ending = this.#closed()
    if (this.#crash !== undefined) throw this.#crash
    return ending
  }

  #closed(next?: string): CampaignEnding {
    const { root, signal, dir } = this.#options
    signal.removeEventListener('abort', this.#onInterrupt)
    const { left } = this.results
    // A refused command would be refused again.
    const mayContinue =
      next !== undefined && left > 0 && !(this.#crash instanceof UsageError) && !this.#responses.mistake
    const rest = signal.aborted ? 'interrupted' : 'later seeds were not run'
    const unfinished = Number.isFinite(left) ? `${count(left)} more were not run` : rest
    const summary = this.#write({ isOver: true })
    const findings = this.results.findings().map((finding) => rowOf(finding, root))
    for (const row of findings.filter(({ hits }) => hits > 0 && isOnGitHub()))
      annotate(isOpen(row) ? 'error' : 'notice', row.signature, `${statusText(row)}: ${row.cause}`, cluesOf(row))
    for (const { cause, title = '' } of setupErrorRuns(summary)) annotate('error', title, cause)
    for (const problem of this.#problems) console.log(pc.red(problem))
    if (this.#responses.mistake) console.log(pc.yellow(this.#responses.mistake.text))
    return {
      summary: { ...summary, findings },
      dir,
      root,
      continuation: mayContinue ? `${unfinished}; continue with ${next}` : undefined,
      problems: this.#problems.size,
      diskWarning: this.#disk?.warning(),
    }
  }

  /** Lists real runs in `finished.jsonl`, which other programs can follow. An error is only reported. */
  #list(runs: readonly CampaignRun[], write: (file: string, text: string) => void): void {
    const lines = runs
      .filter((run) => run.mode === 'real' && isPlanned(run))
      .map(({ id, outcome, cause, signature, dir, seconds }) =>
        JSON.stringify({ id, outcome, cause, signature, dir, seconds }),
      )
    const file = join(this.#options.dir, finishedFile)
    try {
      wrapStoreError(file, () => write(file, lines.map((line) => `${line}\n`).join('')))
    } catch (error) {
      this.#report(error)
    }
  }

  /** Writes the summaries and the site. An error is only reported, so that a full disk does not hide the results. */
  #write({ isOver = false, isRetry = false } = {}): CampaignSummary {
    this.#writtenMs = performance.now()
    const codes = [
      ...(this.#problems.size === 0 ? [] : [outcomes.harness.exitCode]),
      ...(this.#responses.mistake ? [this.#responses.mistake.exitCode] : []),
      ...(this.#crash === undefined ? [] : [crashExitCode]),
    ]
    const { dir, signal } = this.#options
    const isCutShort = !isOver || signal.aborted
    if (isOver) freeReserve(dir)
    try {
      const summary = this.results.write({ isCutShort, codes, incomplete: this.#incomplete(isOver) })
      this.#site.write(
        summary,
        this.results.findings(),
        signal.aborted ? 'interrupted' : isOver ? 'ended' : 'unfinished',
      )
      if (isOver) this.results.recordPass(summary)
      else growReserve(dir)
      return summary
    } catch (error) {
      this.#report(error)
      // The summaries may still fit, even if the site does not.
      freeReserve(dir)
      if (!isRetry) return this.#write({ isOver, isRetry: true })
      return this.results.summary({ isCutShort, codes, incomplete: this.#incomplete(isOver) })
    }
  }

  #incomplete(isOver: boolean): CampaignSummary['incomplete'] {
    const hasLostRun = this.results.runs().some(({ outcome, isDiskFull }) => outcome === 'harness' && isDiskFull)
    if (this.#isDiskFull || hasLostRun) return 'disk-full'
    if (this.#options.signal.aborted) return 'interrupted'
    if (!isOver) return 'unfinished'
    return this.#crash !== undefined || this.#problems.size > 0 ? 'error' : undefined
  }
}

/** The exit code of the command line for a crash of faultline. */
const crashExitCode = 255

/** The share of successes in a few seconds says nothing, and the restart at the end of some scenarios must take place. */
function mayBeCut({ availability, faults, scenarios }: Plan): boolean {
  return availability === undefined && (scenarios === undefined || faults.length === 0)
}
