/** Does the planned runs of a campaign. Each part takes turns between its runs and the work on their findings. */

import { writeFileSync } from 'node:fs'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { idOf } from '../../results/findings/finding.ts'
import { isExplained } from '../../results/findings/known-issues.ts'
import { count, plural } from '../../results/format/figures.ts'
import { isFailure, outcomes } from '../../results/store/outcome.ts'
import { longestTimerMs, nowOf, withTimeLimit } from '../investigate/try-plans.ts'
import type { DoRuns } from '../run/parallel/do-runs.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import type { PlannedRun, PlannedRuns } from '../run/parallel/planned-run.ts'
import type { RealOptions } from '../run/parallel/real-runs.ts'
import { WaitInterrupted } from '../run/project-turn.ts'
import type { Ending } from '../run/session/end-policy.ts'
import { stallCpuMs } from '../run/simulate/costly-stall.ts'
import { isIsolated } from '../run/simulate/simulate.ts'
import { showProgress } from '../terminal/display.ts'
import type { CampaignFiles } from './campaign-files.ts'
import type { ResponseTests } from './first-anomaly.ts'
import { LongRuns } from './long-runs.ts'
import { MajorityWaits } from './majority-waits.ts'
import type { CampaignResults } from './results.ts'
import type { ValidExamples } from './valid-examples.ts'
import { Budget, firstRunMs, stopMs } from './work/budget.ts'
import type { QueueOptions, WorkQueue } from './work/queue.ts'

export interface SearchOptions extends QueueOptions, Pick<RealOptions, 'consent'> {
  readonly dir: string
  /** Does the runs. Default: this machine. */
  readonly doRuns?: DoRuns
}

export interface PartOptions {
  /** Limits the runs and the work on their findings together. Only the first run may end later: see `firstRunMs`. */
  readonly forMs?: number | undefined
  /** The first line on the screen. Default: the runs that are left, and the directory of the campaign. */
  readonly heading?: string
  /** The caller describes the bug, so its run gets only one line. Default: false. */
  readonly omitsCause?: boolean
  /** The last run interrupts those beside it, and interrupted runs leave no files and no result. Default: false. */
  readonly stopsAtOnce?: boolean
  /** Whether a finished run is left out of the results. Default: none is. */
  readonly isIgnored?: (finished: FinishedRun, print: (line: string) => void) => boolean
  /** Whether a real run ends its faults at its first failure. Default: if a time limit may cut it too. */
  readonly endsAtFailure?: (plan: Plan) => boolean
}

/** The campaign for which the runs are done. */
interface Host {
  readonly results: CampaignResults
  readonly queue: WorkQueue
  readonly files: CampaignFiles
  readonly responses: ResponseTests
  readonly validExamples: ValidExamples
  readonly doRuns: DoRuns
  /** Returns the line to print. */
  addRun(finished: FinishedRun): string | undefined
  onError(error: unknown): void
  hasKnownIssues(): boolean
}

interface Round extends PartOptions {
  readonly isFirst: boolean
  readonly waits: MajorityWaits
}

/** A healthy system of usual speed ends a liveness check, or its recovery, sooner than this. */
const suspiciousWaitMs = 20_000
/** A campaign without a list of runs ends after so many failures of the tester in a row, as more would only fill the disk. */
const mostBrokenRuns = 5

export class Search {
  readonly #host: Host
  readonly #options: SearchOptions
  #failed = 0
  #hasFoundBug = false

  constructor(host: Host, options: SearchOptions) {
    this.#host = host
    this.#options = options
  }

  async run(planned: PlannedRuns, part: PartOptions): Promise<void> {
    const { files, onError, queue, responses, results } = this.#host
    const { forMs = Number.POSITIVE_INFINITY } = part
    if (responses.mistake) return
    const { mode } = planned
    // A listed run counts as done, so it must be whole. A worker may begin its run much later.
    const cutsRuns = mode === 'real' && !Number.isFinite(planned.count) && this.#options.doRuns === undefined
    const budget = new Budget({ ...planned, cutsRuns }, forMs, () => nowOf(this.#options))
    const waits = new MajorityWaits(forMs)
    results.begin(planned, { isTimed: Number.isFinite(forMs) })
    if (mode === 'real') files.list(results.runs(), writeFileSync)
    const { left } = results
    const first = `from ${results.firstOpenId}`
    const what = Number.isFinite(left) ? `${left} of ${planned.count} runs left, ${first}` : `starting ${first}`
    console.log(part.heading ?? `${what}; the campaign is in ${this.#options.dir}`)
    files.write()
    // The findings may need less than the time that was reserved for them. Further runs then get the rest.
    for (let isFirst = true, mayGoOn = true; mayGoOn; isFirst = false) {
      mayGoOn = await this.#doRuns(planned, budget, { ...part, isFirst, waits })
      const workBeganMs = performance.now()
      await queue.work(budget).catch((error: unknown) => {
        mayGoOn = false
        onError(error)
      })
      if (mode === 'real') results.findingMs += performance.now() - workBeganMs
      mayGoOn &&= !this.#options.signal.aborted && budget.hasTimeForRun(queue.pending(budget))
      mayGoOn &&= mode === 'real' || (results.notSimulated === undefined && files.crash === undefined)
    }
    await this.#storeValidExamples(withTimeLimit(this.#options.signal, budget.leftMs)).catch(onError)
    const unused = results.left > 0 && !this.#options.signal.aborted ? budget.unusedText() : undefined
    if (unused !== undefined) console.log(unused)
  }

  /** Returns whether only the time has ended the runs. */
  async #doRuns(planned: PlannedRuns, budget: Budget, round: Round): Promise<boolean> {
    const { addRun, doRuns, files, onError, queue, responses, results } = this.#host
    const { consent, root, keepGoing = true } = this.#options
    const { omitsCause, stopsAtOnce } = round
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
      `${plural(results.finished, 'run')}, ${count(this.#failed + failing.size)} failed${longRuns.progressText()}`
    // Each real run gets a line at its end, so only a long wait needs one before.
    const progress = showProgress(() => (mode === 'sim' || longRuns.progressText() ? state() : undefined))
    const { print } = progress
    let pending = queue.pending(budget)
    let [given, ended, broken] = [0, 0, 0]
    let isOver = false
    /** The first real run, until it has ended. No timer stops it. */
    let firstId: string | undefined
    const hasTime = (): boolean => !signal.aborted && budget.hasTimeForRun(pending)
    try {
      await doRuns({
        mode,
        root,
        signal,
        jobs: this.#options.jobs,
        removesInterrupted: stopsAtOnce,
        ...(consent && { consent }),
        // The first run always begins, so that a short campaign has a result.
        next: () => {
          const mayBegin = !isOver && (hasTime() || (round.isFirst && given === 0 && !signal.aborted))
          given += Number(mayBegin)
          const next = mayBegin ? results.next() : undefined
          if (next && mode === 'sim' && !this.#options.doRuns) longRuns.update(next, { nowUs: 0 })
          if (round.isFirst && given === 1 && mode === 'real') firstId = next?.id
          if (next === undefined) return undefined
          const afterMs = next.id !== firstId && mayBeCut(next.plan) ? budget.faultsEndMs(pending) : undefined
          return round.waits.limited({ ...next, ending: { ...this.#endingOf(next, budget, round), afterMs } })
        },
        onFailure: (run, text) => {
          if (failing.size === 0 && !this.#hasFoundBug) print(`${idOf(run)} ${text}`)
          failing.add(run.id)
        },
        isAnswered: () => isOver,
        isTimeOver: () => signal.aborted || (ended > 0 && !hasTime()),
        onProgress: (run, now) => longRuns.update(run, now),
        onCutShort: (finished) => {
          if (mode === 'sim') return longRuns.cutShort(finished)
          longRuns.end(finished.run.id)
          this.#addOpenWait(finished)
        },
        onFinished: async (finished) => {
          longRuns.end(finished.run.id)
          // A real run that Ctrl-C or the first failure has interrupted lacks its final reads.
          const isStopped = stopsAtOnce && (isOver || this.#options.signal.aborted)
          if (isStopped && mode === 'real' && finished.outcome.isInterrupted) return
          if (round.isIgnored?.(finished, print)) return void failing.delete(finished.run.id)
          // With workers, this machine may be unable to start the nodes.
          const mayTest = mode === 'sim' || this.#options.doRuns === undefined
          const isDiscredited =
            responses.isMisread(finished) || (mayTest && (await responses.discredits(finished, mode, print)))
          failing.delete(finished.run.id)
          if (isDiscredited) {
            results.mistake = responses.mistake?.text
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
          const text = addRun(finished)
          if (text !== undefined)
            print(omitsCause && outcomes[run.outcome].exitCode === 1 ? (text.split('\n')[0] ?? '') : text)
          // Only a run that gets a line can change the findings that are pending.
          if (text !== undefined) pending = queue.pending(budget)
          broken = run.outcome === 'harness' ? broken + 1 : 0
          isOver ||= broken >= mostBrokenRuns && !Number.isFinite(planned.count)
          isOver ||= !keepGoing && isFailure(run.outcome) && !isExplained(run, results.findings())
          if (isOver && stopsAtOnce) timeUp.abort()
          if (text !== undefined && isFailure(run.outcome)) {
            await queue.save(budget)
            files.write() // A campaign that is killed now still shows the reproducer.
          }
          // With a time limit, the examples cannot wait until the end.
          if (run.outcome === 'valid' && Number.isFinite(budget.leftMs)) await this.#storeValidExamples(signal)
        },
      })
      const isFirst = results.finished === 0 && timeUp.signal.aborted
      if (mode === 'sim' && signal.aborted && !(isOver && stopsAtOnce))
        for (const line of longRuns.stoppedLines({ isFirst })) print(line)
      return !isOver && ended > 0 && !hasTime() && results.left > 0
    } catch (error) {
      // A part that never got its turn must not pass.
      if (error instanceof WaitInterrupted && round.isFirst && ended === 0) files.problems.add(error.message)
      else onError(error)
      return false
    } finally {
      clearTimeout(timer)
      progress.stop()
    }
  }

  /**
   * The user waits for the first failure. Later runs go on after theirs, because a frequent bug would hide all others. A
   * simulation ends early only if any failure ends the campaign, which one with a known issue does not.
   */
  #endingOf({ mode, plan }: PlannedRun, budget: Budget, { endsAtFailure }: Round): Ending {
    const { doRuns: workers, keepGoing = true, modes } = this.#options
    if (mode === 'real') {
      const heals = !this.#hasFoundBug && budget.cutsRuns && (endsAtFailure ?? mayBeCut)(plan)
      // A rule that is a known issue would cut every run short.
      return { ...(heals && { atFailure: 'heal' }), endsAfterRule: !this.#host.hasKnownIssues() }
    }
    if (this.#hasFoundBug || workers || !isIsolated(plan.system.name)) return {}
    // A nightly campaign runs unattended, and spares its runs the monitor.
    if (modes.includes('real')) return { stallCpuMs }
    return { atFailure: keepGoing || this.#host.hasKnownIssues() ? 'note' : 'heal', stallCpuMs }
  }

  /** A run without a verdict does not count, but a pass must not hide that its cluster seemed to be stuck. */
  #addOpenWait({ outcome: { openWaitMs = 0 }, run: { id, repeat } }: FinishedRun): void {
    if (openWaitMs >= suspiciousWaitMs && repeat !== undefined)
      this.#host.results.openWaits.push({ id, seconds: Math.floor(openWaitMs / 1000), repeat })
  }

  #storeValidExamples(signal: AbortSignal): Promise<void> {
    const { keepGoing = true } = this.#options
    return this.#host.validExamples.store(signal, { wantsPassedRun: keepGoing || this.#failed === 0 })
  }
}

/** The share of successes in a few seconds says nothing, and the restart at the end of some scenarios must take place. */
function mayBeCut({ availability, faults, scenarios }: Plan): boolean {
  return availability === undefined && (scenarios === undefined || faults.length === 0)
}
