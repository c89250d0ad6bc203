/**
 * The one loop of `test`, `simulate`, `campaign` and `nightly`. It takes plans and the policy of its campaign, and yields
 * events. The time only keeps runs from beginning, so no result is dropped.
 */

import { writeFileSync } from 'node:fs'
import type { Mode } from '../../cluster/interfaces/runtime.ts'
import { withEnd } from '../../nemesis/plan/plan.ts'
import { findingOf } from '../../results/findings/grouping.ts'
import { isExplained } from '../../results/findings/known-issues.ts'
import { isFailure } from '../../results/store/outcome.ts'
import { nowOf, withTimeLimit } from '../investigate/try-plans.ts'
import { isOfTwoVersions } from '../run/code-fingerprint.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import type { PlannedRun, PlannedRuns } from '../run/parallel/planned-run.ts'
import type { TestRuns } from '../run/parallel/test-runs.ts'
import { WaitInterrupted } from '../run/project-turn.ts'
import { endingAfterRule } from '../run/session/end-policy.ts'
import { stallCpuMs } from '../run/simulate/costly-stall.ts'
import { isIsolated } from '../run/simulate/simulate.ts'
import type { Campaign } from './campaign.ts'
import { type CampaignEvent, type Emit, eventsOf } from './events.ts'
import { MajorityWaits } from './majority-waits.ts'
import { Budget } from './work/budget.ts'
import { WorkQueue } from './work-queue.ts'

/** Runs of one mode. */
export interface Part {
  readonly planned: PlannedRuns
  /** Their runs come before the planned ones. */
  readonly tests?: TestRuns | undefined
  /** No run begins after this time, apart from the first. It also limits the work on findings. */
  readonly forMs?: number | undefined
}

/** After so many repeats, a run counts although the store has changed during it. */
const mostRepeats = 3
/** A part without a list of runs ends after so many failures of the tester in a row, as more would only fill the disk. */
const mostBrokenRuns = 5
/** Without a time limit, the waits that cannot fail are those of a campaign of this length. */
const untimedMs = 180_000

/** Does one part after another. An error ends only its part, and the campaign keeps it for its end. */
export function loop(campaign: Campaign, parts: Iterable<Part>): AsyncGenerator<CampaignEvent> {
  return eventsOf((emit) => doParts(campaign, parts, emit).catch((error: unknown) => campaign.fail(error)))
}

async function doParts(campaign: Campaign, parts: Iterable<Part>, emit: Emit): Promise<void> {
  const { policy, signal } = campaign.options
  const queue = new WorkQueue(campaign, emit)
  const waitsByMode = new Map<Mode, MajorityWaits>()
  for (const part of parts) {
    const waits = waitsByMode.getOrInsert(part.planned.mode, new MajorityWaits(part.forMs ?? untimedMs))
    const runs = new PartRuns(campaign, part, { emit, queue, waits })
    await runs.doAll()
    if (signal.aborted || campaign.responses.mistake || (runs.isOver && policy.stopsAtFailure)) return
  }
}

/** What all parts of a campaign share. */
interface Shared {
  readonly emit: Emit
  readonly queue: WorkQueue
  readonly waits: MajorityWaits
}

interface Attempt {
  readonly planned: PlannedRun
  readonly repeats: number
}

class PartRuns {
  /** Whether a failure, an error or a mistake in the definition has ended the runs. */
  isOver = false
  readonly #campaign: Campaign
  readonly #part: Part
  readonly #shared: Shared
  readonly #budget: Budget
  /** Interrupts the runs beside the one that has ended this part. They do not count. */
  readonly #answered = new AbortController()
  readonly #signal: AbortSignal
  /** The runs in progress, by their ids. */
  readonly #running = new Map<string, Attempt>()
  /** The runs during which the store has changed. Their plans come next. */
  readonly #edited: Attempt[] = []
  /** The work on findings for which time is reserved. */
  #pending: ReturnType<WorkQueue['pending']> = []
  #hasBegun = false
  #ended = 0
  #hasFailed = false
  /** The latest runs in a row in which the tester has failed. */
  #broken = 0

  constructor(campaign: Campaign, part: Part, shared: Shared) {
    const { planned, forMs = Number.POSITIVE_INFINITY } = part
    this.#campaign = campaign
    this.#part = part
    this.#shared = shared
    this.#signal = AbortSignal.any([campaign.options.signal, this.#answered.signal])
    this.#budget = new Budget(planned, forMs, () => nowOf(campaign.options))
  }

  async doAll(): Promise<void> {
    const { options, validExamples } = this.#campaign
    this.#begin()
    // The findings may need less than the time that was reserved for them. Further runs then get the rest.
    for (let mayGoOn = true; mayGoOn;) {
      const isOutOfTime = await this.#doRuns()
      mayGoOn = (await this.#workOnFindings()) && isOutOfTime && this.#hasTime()
    }
    // The user who waits for a failure, or for the next part of a suite, would also wait for this simulation.
    const wantsPassedRun = this.#part.planned.count > 0 && !(options.policy.stopsAtFailure && this.#hasFailed)
    await validExamples
      .store(withTimeLimit(options.signal, this.#budget.leftMs), { wantsPassedRun })
      .catch((error: unknown) => this.#campaign.fail(error))
  }

  #begin(): void {
    const { files, refusal, results } = this.#campaign
    const { forMs, planned, tests } = this.#part
    results.begin(planned, { isTimed: forMs !== undefined, tests })
    if (planned.mode === 'real') files.list(results.runs(), writeFileSync)
    const { firstOpenId: firstId, left } = results.order
    const { totals } = this.#campaign
    this.#shared.emit({ type: 'part began', planned, left, firstId, suite: tests?.rows(), refusal, ...totals })
    files.write()
    this.#pending = this.#shared.queue.pending(this.#budget)
  }

  /** Returns whether only the time has ended the runs. */
  async #doRuns(): Promise<boolean> {
    const { doRuns, files, options, results } = this.#campaign
    const { consent, jobs, policy, root } = options
    const { emit } = this.#shared
    const endedBefore = this.#ended
    try {
      await doRuns({
        mode: this.#part.planned.mode,
        root,
        signal: this.#signal,
        jobs,
        removesInterrupted: !policy.keepsValid,
        ...(consent && { consent }),
        next: () => this.#next(),
        isAnswered: () => this.isOver,
        isTimeOver: () => options.signal.aborted || (this.#ended > 0 && !this.#hasTime()),
        onProgress: (run, progress) => emit({ type: 'run progressed', run, progress }),
        onFailure: (run, text) => emit({ type: 'failure noticed', run, text }),
        onCutShort: ({ run }) => emit({ type: 'run dropped', run }),
        onFinished: (finished) => this.#take(finished),
      })
      return !this.isOver && this.#ended > endedBefore && !this.#hasTime() && results.order.left > 0
    } catch (error) {
      // A part that never got its turn must not pass.
      if (error instanceof WaitInterrupted && this.#ended === 0) files.problems.add(error.message)
      else this.#campaign.fail(error)
      this.isOver = true
      return false
    }
  }

  /** Returns whether further runs are possible. */
  async #workOnFindings(): Promise<boolean> {
    const { files, results } = this.#campaign
    const { queue } = this.#shared
    const isReal = this.#part.planned.mode === 'real'
    const beganMs = performance.now()
    try {
      await queue.work(this.#budget)
      this.#pending = queue.pending(this.#budget)
      return isReal || (results.notSimulated === undefined && files.crash === undefined)
    } catch (error) {
      this.#campaign.fail(error)
      return false
    } finally {
      if (isReal) results.findingMs += performance.now() - beganMs
    }
  }

  #hasTime(): boolean {
    return !this.#campaign.options.signal.aborted && this.#budget.hasTimeForRun(this.#pending)
  }

  #next(): PlannedRun | undefined {
    const { options, results } = this.#campaign
    if (this.isOver || options.signal.aborted) return undefined
    // The first run always begins, so that a short campaign has a result.
    if (!this.#hasTime() && this.#hasBegun && this.#edited.length === 0) return undefined
    const { planned, repeats } = this.#edited.shift() ?? { planned: results.next(), repeats: 0 }
    if (planned === undefined) return undefined
    this.#running.set(planned.id, { planned, repeats })
    this.#shared.emit({ type: 'run began', run: planned })
    this.#hasBegun = true
    return this.#shared.waits.limited(this.#withEnd(planned))
  }

  /** A run ends at its failure only if the campaign does. Otherwise a frequent or known bug would hide all others. */
  #withEnd(planned: PlannedRun): PlannedRun {
    const { mode, plan } = planned
    const { hasKnownIssues, options } = this.#campaign
    const ends = options.policy.stopsAtFailure && !hasKnownIssues && plan.availability === undefined
    if (mode === 'real' && !hasKnownIssues)
      return { ...planned, plan: endingAfterRule(ends ? withEnd(plan, { atViolation: 'hurry' }) : plan) }
    if (mode === 'real' || !isIsolated(plan.system.name) || this.#hasFailed) return planned
    return { atFailure: ends ? 'end' : 'announce', ...planned, ending: { stallCpuMs } }
  }

  async #take(arrived: FinishedRun): Promise<void> {
    const { failedRuns, files, options, results, validExamples } = this.#campaign
    const { emit, queue, waits } = this.#shared
    const { planned } = this.#part
    if (this.#isOutdated(arrived)) return emit({ type: 'run outdated', run: arrived.run })
    const proven = waits.proven(arrived)
    const finished = queue.postpones(proven) ? proven : await failedRuns.explained(proven, { signal: this.#signal })
    const { run } = finished
    if (!(await this.#counts(finished))) return emit({ type: 'run dropped', run })
    const hasFailed = isFailure(run.outcome)
    this.#ended++
    this.#hasFailed ||= hasFailed
    this.#budget.addRun(run.seconds - waits.learn(finished) / 1000)
    if (run.repeat) planned.learn?.(finished.plan, finished.outcome)
    const ended = this.#campaign.add(finished)
    emit(ended)
    this.#broken = run.outcome === 'harness' ? this.#broken + 1 : 0
    if (this.#broken >= mostBrokenRuns && !Number.isFinite(planned.count)) this.isOver = true
    if (options.policy.stopsAtFailure && hasFailed && !isExplained(run, results.findings())) this.#stopAt(finished)
    // Simulated failures may come by the thousand, and only the first of a kind changes the findings that need work.
    if (ended.isFirstOfKind || run.mode === 'real') this.#pending = queue.pending(this.#budget)
    if (ended.isFirstOfKind || (run.mode === 'real' && hasFailed)) {
      await queue.save(this.#budget)
      files.write() // A campaign that is killed now still shows the reproducer.
    }
    // With a time limit, the examples cannot wait until the end.
    if (run.outcome === 'valid' && Number.isFinite(this.#budget.leftMs)) await validExamples.store(options.signal)
  }

  /** A node that restarts after the user has saved a file loads code that is half edited. Queues such a run again. */
  #isOutdated({ run }: FinishedRun): boolean {
    const begun = this.#running.get(run.id)
    this.#running.delete(run.id)
    if (!isOfTwoVersions(run.codeFingerprint) || begun === undefined || begun.repeats >= mostRepeats) return false
    this.#edited.push({ ...begun, repeats: begun.repeats + 1 })
    return true
  }

  /** Whether a run says something about the store. */
  async #counts(finished: FinishedRun): Promise<boolean> {
    const { options, responses, results } = this.#campaign
    const { outcome, run } = finished
    const { mode = 'real' } = run
    if (this.#answered.signal.aborted) return false
    // A real run that Ctrl-C has ended lacks its final reads, so it could give the one reported failure a wrong name.
    if (options.policy.stopsAtFailure && options.signal.aborted && mode === 'real' && outcome.isInterrupted)
      return false
    // The definition was tested when a finding was new. With workers, this machine may be unable to start the nodes.
    const isTested = run.isRerun && run.failures.every((failure) => findingOf(failure, results.earlier))
    const mayTest = !isTested && (mode === 'sim' || options.doRuns === undefined)
    if (!responses.isMisread(finished) && !(mayTest && (await responses.discredits(finished, mode)))) return true
    results.mistake = responses.mistake?.text
    this.#stopAt(finished)
    return false
  }

  /** A simulated seed lets the lower ones end, so that the same seeds always report the same failure. */
  #stopAt({ run }: FinishedRun): void {
    this.isOver = true
    if (run.mode === 'real' || run.repeat === undefined) this.#answered.abort()
  }
}
