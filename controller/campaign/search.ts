/**
 * The one loop of `test`, `simulate`, `campaign` and `nightly`. It takes the runs of a part from their source until that is
 * empty, the time is over, or a failure ends the campaign. The time only keeps runs from beginning, so no result is dropped.
 */

import { writeFileSync } from 'node:fs'
import type { Mode } from '../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { applicable, inState } from '../../results/analysis/coverage/suite-rows.ts'
import { idOf } from '../../results/findings/finding.ts'
import { findingOf } from '../../results/findings/grouping.ts'
import { isExplained } from '../../results/findings/known-issues.ts'
import { count, outcomeWord, plural } from '../../results/format/figures.ts'
import { visible } from '../../results/format/html.ts'
import { isFailure, outcomes } from '../../results/store/outcome.ts'
import { nowOf, withTimeLimit } from '../investigate/try-plans.ts'
import { isOfTwoVersions } from '../run/code-fingerprint.ts'
import type { DoRuns } from '../run/parallel/do-runs.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import type { PlannedRun, PlannedRuns, TestRuns } from '../run/parallel/planned-run.ts'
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
import { Budget } from './work/budget.ts'
import type { QueueOptions, WorkQueue } from './work/queue.ts'

export interface SearchOptions extends QueueOptions, Pick<RealOptions, 'consent'> {
  readonly dir: string
  /** Does the runs. Default: this machine. */
  readonly doRuns?: DoRuns
}

export interface PartOptions {
  /** Their runs come before the planned ones. */
  readonly tests?: TestRuns | undefined
  /** No run begins after this time, apart from the first. It also limits the work on findings. */
  readonly forMs?: number | undefined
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

/** The state of one part. */
interface Part {
  readonly planned: PlannedRuns
  readonly tests: TestRuns | undefined
  readonly budget: Budget
  readonly waits: MajorityWaits
  readonly longRuns: LongRuns
  /** The simulated runs that have failed, and have not ended yet. */
  readonly failing: Set<string>
  /** The runs in progress, by their ids. */
  readonly running: Map<string, Attempt>
  /** The runs during which the store has changed. Their plans come next. */
  readonly edited: Attempt[]
  /** The work on findings for which time is reserved. */
  pending: ReturnType<WorkQueue['pending']>
  given: number
  ended: number
  /** The latest runs in a row in which the tester has failed. */
  broken: number
  print(line: string): void
}

interface Attempt {
  readonly planned: PlannedRun
  readonly repeats: number
}

/** After so many repeats, a run counts although the store has changed during it. */
const mostRepeats = 3
/** A campaign without a list of runs ends after so many failures of the tester in a row, as more would only fill the disk. */
const mostBrokenRuns = 5
/** The edit loop has no time limit. Its waits that cannot fail are those of a campaign of this length. */
const editLoopMs = 180_000

export class Search {
  readonly #host: Host
  readonly #options: SearchOptions
  /** Interrupts the runs beside the one that has ended the edit loop. */
  readonly #answered = new AbortController()
  /** The reruns, the suite and the search of the edit loop share one long wait. */
  readonly #waits = new Map<Mode, MajorityWaits>()
  readonly #startMs = performance.now()
  #failed = 0
  #hasFoundBug = false
  #isOver = false

  constructor(host: Host, options: SearchOptions) {
    this.#host = host
    this.#options = options
  }

  /** Whether a failure, a mistake in the definition or an interrupt has ended the campaign. */
  get isOver(): boolean {
    return this.#isOver || this.#options.signal.aborted
  }

  async run(planned: PlannedRuns, options: PartOptions): Promise<void> {
    const { files, onError, queue, responses, results } = this.#host
    const { signal } = this.#options
    if (responses.mistake) return
    const part = this.#begin(planned, options)
    const { budget } = part
    // The findings may need less than the time that was reserved for them. Further runs then get the rest.
    for (let mayGoOn = true; mayGoOn;) {
      mayGoOn = await this.#doRuns(part)
      const workBeganMs = performance.now()
      await queue.work(budget).catch((error: unknown) => {
        mayGoOn = false
        onError(error)
      })
      if (planned.mode === 'real') results.findingMs += performance.now() - workBeganMs
      part.pending = queue.pending(budget)
      mayGoOn &&= !signal.aborted && budget.hasTimeForRun(part.pending)
      mayGoOn &&= planned.mode === 'real' || (results.notSimulated === undefined && files.crash === undefined)
    }
    await this.#storeValidExamples(withTimeLimit(signal, budget.leftMs)).catch(onError)
  }

  /** Returns whether only the time has ended the runs. */
  async #doRuns(part: Part): Promise<boolean> {
    const { doRuns, files, onError, results } = this.#host
    const { consent, isEditLoop, jobs, root } = this.#options
    const { mode } = part.planned
    const signal = AbortSignal.any([this.#options.signal, this.#answered.signal])
    const hasTime = (): boolean => !signal.aborted && part.budget.hasTimeForRun(part.pending)
    // Outside the edit loop, each real run gets a line at its end, so only a long wait needs one before.
    const isShown = (): boolean => mode === 'sim' || isEditLoop || part.longRuns.progressText() !== ''
    const progress = showProgress(() => (isShown() ? this.#progressText(part) : undefined))
    part.print = progress.print
    const endedBefore = part.ended
    try {
      await doRuns({
        mode,
        root,
        signal,
        jobs,
        removesInterrupted: isEditLoop,
        ...(consent && { consent }),
        // The first run always begins, so that a short campaign has a result.
        next: () =>
          !this.isOver && (hasTime() || part.given === 0 || part.edited.length > 0) ? this.#next(part) : undefined,
        isAnswered: () => this.#isOver,
        isTimeOver: () => signal.aborted || (part.ended > 0 && !hasTime()),
        onProgress: (run, now) => part.longRuns.update(run, now),
        onFailure: (run, text) => this.#announce(run, text, part),
        onCutShort: ({ run }) => part.longRuns.end(run.id),
        onFinished: (finished) => this.#take(finished, part),
      })
      return !this.#isOver && part.ended > endedBefore && !hasTime() && results.order.left > 0
    } catch (error) {
      // A part that never got its turn must not pass.
      if (error instanceof WaitInterrupted && part.ended === 0) files.problems.add(error.message)
      else onError(error)
      this.#isOver = true
      return false
    } finally {
      progress.stop()
    }
  }

  #begin(planned: PlannedRuns, { forMs = Number.POSITIVE_INFINITY, tests }: PartOptions): Part {
    const { files, queue, results } = this.#host
    const { dir, doRuns: workers, isEditLoop } = this.#options
    // A listed run counts as done, so it must be whole. A worker may begin its run much later.
    const cutsRuns = planned.mode === 'real' && !Number.isFinite(planned.count) && workers === undefined
    const budget = new Budget({ ...planned, cutsRuns }, forMs, () => nowOf(this.#options))
    this.#isOver = false
    results.begin(planned, { isTimed: Number.isFinite(forMs), tests })
    if (planned.mode === 'real') files.list(results.runs(), writeFileSync)
    const { firstOpenId, left } = results.order
    const suite = tests ? ` with a suite of ${plural(applicable(tests.rows()).length, 'test')}, and then` : ''
    const what = Number.isFinite(left) ? `${left} of ${planned.count} runs left,` : `starting${suite}`
    if (!isEditLoop) console.log(`${what} from ${firstOpenId}; the campaign is in ${dir}`)
    files.write()
    const state = { longRuns: new LongRuns(), failing: new Set<string>(), given: 0, ended: 0, broken: 0 }
    const waits = this.#waits.get(planned.mode) ?? new MajorityWaits(isEditLoop ? editLoopMs : forMs)
    this.#waits.set(planned.mode, waits)
    return {
      ...state,
      running: new Map(),
      edited: [],
      planned,
      tests,
      budget,
      waits,
      pending: queue.pending(budget),
      print: console.log,
    }
  }

  #next(part: Part): PlannedRun | undefined {
    const { planned: next, repeats } = part.edited.shift() ?? { planned: this.#host.results.next(), repeats: 0 }
    if (next === undefined) return undefined
    part.running.set(next.id, { planned: next, repeats })
    if (next.mode === 'sim' && !this.#options.doRuns) part.longRuns.update(next, { nowUs: 0 })
    const afterMs = part.given++ > 0 && mayBeCut(next.plan) ? part.budget.faultsEndMs(part.pending) : undefined
    return part.waits.limited({ ...next, ending: { ...this.#endingOf(next, part), ...next.ending, afterMs } })
  }

  /**
   * The user waits for the first failure. Later runs go on after theirs, because a frequent bug would hide all others. A
   * run must get beyond a known issue, and the share of successes in a few seconds says nothing.
   */
  #endingOf({ mode, plan }: PlannedRun, { budget }: Part): Ending {
    const { doRuns: workers, isEditLoop, keepGoing = true, modes } = this.#options
    const hasKnownIssues = this.#host.hasKnownIssues()
    const stopsCampaign = !keepGoing && !hasKnownIssues
    if (mode === 'real') {
      const endsEarly = isEditLoop
        ? stopsCampaign && plan.availability === undefined
        : budget.cutsRuns && mayBeCut(plan)
      return { ...(endsEarly && !this.#hasFoundBug && { atFailure: 'heal' }), endsAfterRule: !hasKnownIssues }
    }
    if (this.#hasFoundBug || workers || !isIsolated(plan.system.name)) return {}
    // A nightly campaign runs unattended, and spares its runs the monitor.
    return modes.includes('real') ? { stallCpuMs } : { atFailure: stopsCampaign ? 'heal' : 'note', stallCpuMs }
  }

  #announce(run: PlannedRun, text: string, { failing, print }: Part): void {
    if (failing.size === 0 && !this.#hasFoundBug) print(`${idOf(run)} ${text}`)
    failing.add(run.id)
  }

  #progressText({ failing, longRuns, tests }: Part): string {
    const { results } = this.#host
    const all = applicable(results.order.tests())
    const left = inState(all, 'not run').length
    const done = tests && left > 0 ? `${count(all.length - left)} of ${plural(all.length, 'test')} done, ` : ''
    const runs = `${plural(results.finished, 'run')}, ${count(this.#failed + failing.size)} failed`
    return `${done}${runs}, after ${Math.round((performance.now() - this.#startMs) / 1000)} s${longRuns.progressText()}`
  }

  async #take(finished: FinishedRun, part: Part): Promise<void> {
    const { addRun, files, queue, results } = this.#host
    const { isEditLoop, keepGoing = true, signal } = this.#options
    const { budget, planned } = part
    const { run } = finished
    part.longRuns.end(run.id)
    const counts = await this.#counts(finished, part)
    part.failing.delete(run.id)
    if (!counts) return
    const hasFailed = isFailure(run.outcome)
    part.ended++
    budget.addRun(run.seconds - part.waits.learn(finished) / 1000, hasFailed ? undefined : run.spent)
    this.#failed += Number(hasFailed)
    this.#hasFoundBug ||= outcomes[run.outcome].exitCode === 1
    if (run.repeat) planned.learn?.(finished.plan, finished.outcome)
    const text = addRun(finished)
    part.broken = run.outcome === 'harness' ? part.broken + 1 : 0
    if (part.broken >= mostBrokenRuns && !Number.isFinite(planned.count)) this.#end()
    if (!keepGoing && hasFailed && !isExplained(run, results.findings())) this.#end()
    // Only a run that gets a line can change the findings that are pending.
    if (text !== undefined) part.pending = queue.pending(budget)
    if (text !== undefined && !isEditLoop) part.print(text)
    if (text !== undefined && hasFailed) {
      // The result of the edit loop describes the bug.
      if (isEditLoop) part.print(outcomes[run.outcome].exitCode === 1 ? (text.split('\n')[0] ?? '') : text)
      await queue.save(budget)
      files.write() // A campaign that is killed now still shows the reproducer.
    }
    // With a time limit, the examples cannot wait until the end.
    if (run.outcome === 'valid' && Number.isFinite(budget.leftMs)) await this.#storeValidExamples(signal)
  }

  /** Whether a run says something about the store. */
  async #counts(finished: FinishedRun, part: Part): Promise<boolean> {
    const { print } = part
    const { responses, results } = this.#host
    const { doRuns: workers, isEditLoop } = this.#options
    const { outcome, run } = finished
    const { mode = 'real' } = run
    // A real run that Ctrl-C or the first failure has interrupted lacks its final reads.
    if (isEditLoop && this.isOver && mode === 'real' && outcome.isInterrupted) return false
    // A node that restarts after the user has saved a file loads code that is half edited.
    const begun = part.running.get(run.id)
    part.running.delete(run.id)
    if (isEditLoop && isOfTwoVersions(run.codeFingerprint) && begun && begun.repeats < mostRepeats) {
      print(visible(`${run.id} runs again, because the store changed during that run (${outcomeWord(run.outcome)})`))
      part.edited.push({ ...begun, repeats: begun.repeats + 1 })
      return false
    }
    // The definition was tested when a finding was new. With workers, this machine may be unable to start the nodes.
    const isTested = run.isRerun && run.failures.every((failure) => findingOf(failure, results.earlier))
    const mayTest = !isTested && (mode === 'sim' || workers === undefined)
    if (!responses.isMisread(finished) && !(mayTest && (await responses.discredits(finished, mode)))) return true
    results.mistake = responses.mistake?.text
    this.#end()
    return false
  }

  #end(): void {
    this.#isOver = true
    if (this.#options.isEditLoop) this.#answered.abort()
  }

  #storeValidExamples(signal: AbortSignal): Promise<void> {
    const { isEditLoop, keepGoing = true } = this.#options
    return this.#host.validExamples.store(signal, { wantsPassedRun: keepGoing || (this.#failed === 0 && !isEditLoop) })
  }
}

/** The share of successes in a few seconds says nothing, and the restart at the end of some scenarios must take place. */
function mayBeCut({ availability, faults, scenarios }: Plan): boolean {
  return availability === undefined && (scenarios === undefined || faults.length === 0)
}
