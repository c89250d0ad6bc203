/**
 * The work of a campaign on its findings. The queue is not stored: the findings say which tasks are due, so a later
 * campaign takes up what this one had no time for. A campaign does each task at most once for each finding.
 */

import { findingNamed } from '../../results/findings/causes.ts'
import type { Example, Finding } from '../../results/findings/finding.ts'
import { exampleIn, isSeen } from '../../results/findings/findings.ts'
import { findingOf } from '../../results/findings/grouping.ts'
import type { FindingEvent } from '../../results/findings/life-cycle.ts'
import { hasName } from '../../results/findings/relation.ts'
import { headlineOfRow, rowOf } from '../../results/findings/rows.ts'
import { shownBy, showsOtherCode } from '../../results/findings/shown-run.ts'
import { StoreError } from '../../results/store/disk.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { keepingOthers, showing, withTimeLimit } from '../investigate/try-plans.ts'
import { rateEvents } from '../investigate/verify/stored-rates.ts'
import { NotSimulated } from '../planning/inputs/parts.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import { WaitInterrupted } from '../run/project-turn.ts'
import { Interrupted } from '../run/simulate/simulate.ts'
import type { Campaign } from './campaign.ts'
import type { Emit } from './events.ts'
import type { Budget } from './work/budget.ts'
import type { Part, Task, TaskName, Turn } from './work/task.ts'

interface Item {
  readonly task: Task
  readonly finding: Finding
}

export class WorkQueue {
  readonly #campaign: Campaign
  readonly #emit: Emit
  readonly #done = new Set<string>()
  /** The findings for which a task has stored a run in place of the one that failed. */
  readonly #replaced = new Set<string>()
  /** The failed simulations that count although they have not been repeated yet. */
  readonly #postponed: FinishedRun[] = []
  #saved: Promise<void> = Promise.resolve()

  constructor(campaign: Campaign, emit: Emit) {
    this.#campaign = campaign
    this.#emit = emit
  }

  /** Whether a failed simulation is explained only after a task has looked for a shorter one. Then `save` does that. */
  postpones(finished: FinishedRun): boolean {
    const { hasKnownIssues, options, results } = this.#campaign
    const { failures, mode, outcome } = finished.run
    if (mode !== 'sim' || outcomes[outcome].exitCode !== 1) return false
    if (!options.policy.tasks.some(({ precedesStoring }) => precedesStoring)) return false
    // Only a new finding can be taken back without a trace.
    if (hasKnownIssues || failures.some((failure) => findingOf(failure, results.earlier))) return false
    this.#postponed.push(finished)
    return true
  }

  /** Stores the failures so far, and a run for each kind that has none. They are then known even if the campaign is killed. */
  save(budget: Budget): Promise<void> {
    // Runs end side by side, and two of them must not both store a first run.
    const save = (): Promise<void> => this.#save(budget)
    this.#saved = this.#saved.then(save, save)
    return this.#saved
  }

  /** The next task of each finding, if it needs time. */
  pending(budget: Budget): TaskName[] {
    const part = this.#partOf(budget)
    return this.#due(part).flatMap(({ task, finding }) => (task.isInstant?.(finding, part) ? [] : task.name))
  }

  /** Does all tasks that are due, also those for the findings that their tries discover. */
  async work(budget: Budget): Promise<void> {
    const { findings, results } = this.#campaign
    await this.save(budget)
    for (;;) {
      await this.#campaign.makeRoom()
      const [item] = this.#due(this.#partOf(budget))
      if (item === undefined) break
      try {
        await this.#do(item, budget)
      } catch (error) {
        this.#tolerate(error)
      } finally {
        this.#done.add(keyOf(item))
        await this.save(budget)
      }
    }
    const missed = results.findings().flatMap(({ signature, example, sightings }): FindingEvent[] => {
      const by = sightings.at(-1)
      return by?.status === 'not seen' && example.mode === budget.mode ? [{ type: 'missed', signature, by }] : []
    })
    findings.record(...missed)
  }

  #due(part: Part): Item[] {
    const { tasks } = this.#campaign.options.policy
    const items = part.results.findings().flatMap((finding) => {
      const task = this.#nextTask(finding, part)
      return task === undefined ? [] : { task, finding }
    })
    // Retests that had no time in the last campaign come before the others.
    const hadTurn = ({ finding }: Item): number => Number(Boolean(finding.sightings.at(-2)?.retest?.passes))
    return items.sort((a, b) => tasks.indexOf(a.task) - tasks.indexOf(b.task) || hadTurn(a) - hadTurn(b))
  }

  #nextTask(finding: Finding, part: Part): Task | undefined {
    const { tasks } = this.#campaign.options.policy
    return tasks.find((task) => !this.#done.has(keyOf({ task, finding })) && task.isDue(finding, part))
  }

  async #do(item: Item, budget: Budget): Promise<void> {
    const { task, finding } = item
    const { findings, options, results } = this.#campaign
    this.#emit({ type: 'task began', task: task.name, signature: finding.signature })
    const events = await task.run(finding, this.#turnOf(item, budget)).finally(() => this.#emit({ type: 'task ended' }))
    const found = events.findLast((event) => event.type === 'reproduced')?.example
    if (found) this.#blame(finding, found)
    if (task.precedesStoring && found?.run !== undefined) {
      this.#replaced.add(finding.signature)
      events.push(shownBy(finding, found, options.root))
    }
    // A new reproducer competes with the rate that the stored one has now. A try can also show another finding.
    try {
      findings.record(...rateEvents(options.root, results.findings()))
    } finally {
      this.#record(events)
    }
  }

  /** The reproducer may have another test than the one that was in progress when the failure showed. */
  #blame(finding: Finding, example: Example): void {
    const { failedRuns, options, results } = this.#campaign
    const { test } = headlineOfRow(rowOf(finding, options.root, example))
    const run = failedRuns.firstOf(finding)?.run
    const failure = run?.failures.find((each) => findingOf(each, results.findings())?.signature === finding.signature)
    if (!test || !run || !failure) return
    for (const suite of results.order.suites) suite.blame?.(run.id, { signature: failure.signature, test })
  }

  #turnOf({ task, finding }: Item, budget: Budget): Turn {
    const { doTries, files, options, results } = this.#campaign
    const { root, signal, jobs, nowMs } = options
    const part = this.#partOf(budget)
    const addRun = (finished: FinishedRun): void => {
      // An old plan may have an excluded fault that its finding does not need. Other failures may come from that fault.
      if (!results.excludes(finished.plan) || showing(finding)(finished)) this.#emit(this.#campaign.add(finished))
    }
    const isKept = keepingOthers(results.findings(), addRun)
    return {
      ...part,
      trials: { mode: part.mode, root, signal, jobs, isKept, doRuns: doTries, ...(nowMs && { nowMs }) },
      forMs: task.isInstant?.(finding, part) ? 0 : budget.msFor(task.name, this.pending(budget)),
      leftMs: budget.leftMs,
      addRun,
      addProblem: (text) => files.problems.add(text),
      emit: this.#emit,
    }
  }

  async #save(budget: Budget): Promise<void> {
    const { options, results } = this.#campaign
    const waits = (finding: Finding): boolean => this.#nextTask(finding, this.#partOf(budget))?.precedesStoring === true
    if (this.#postponed.length > 0 && !results.findings().some(waits)) await this.#explainPostponed()
    const seen = results.findings().filter(isSeen)
    if (seen.length === 0) return
    const events: FindingEvent[] = [{ type: 'failed', campaign: results.soFar() }]
    const forMs = options.policy.keepsNewest ? Number.POSITIVE_INFINITY : budget.leftMs
    const signal = forMs > 0 ? withTimeLimit(options.signal, forMs) : AbortSignal.abort()
    for (const finding of seen.filter(({ signature }) => !this.#replaced.has(signature)))
      events.push(...(waits(finding) ? this.#planOnly(finding) : await this.#storeRuns(finding, seen, signal)))
    this.#record(events)
  }

  /** A task that has stored a run has shown that the failure repeats. Otherwise the failed run has to show that. */
  async #explainPostponed(): Promise<void> {
    const { failedRuns, options, results } = this.#campaign
    const { signal } = options
    for (const postponed of this.#postponed.splice(0)) {
      if (this.#replaced.size > 0 || !results.runs().some(({ id }) => id === postponed.run.id)) continue
      const explained = await failedRuns
        .explained(postponed, { signal })
        .catch((error: unknown) => this.#tolerate(error))
      this.#campaign.revise(postponed.run, explained)
    }
  }

  /** A finding needs a plan for its reruns, even if the campaign is killed before its run is stored. */
  #planOnly(finding: Finding): FindingEvent[] {
    const first = this.#campaign.failedRuns.firstOf(finding)
    if (first === undefined || finding.example.plan !== undefined) return []
    const example = { ...exampleIn(first.run, first.failure), plan: first.plan, isShrunk: false }
    return [{ type: 'reproduced', signature: finding.signature, example }]
  }

  /** Stores the runs that a finding lacks: a reproducer, its newest failure, and one for each of its other failures. */
  async #storeRuns(finding: Finding, seen: readonly Finding[], signal: AbortSignal): Promise<FindingEvent[]> {
    const { failedRuns, options, results } = this.#campaign
    const { policy, root } = options
    const { signature, sightings, otherRuns = {} } = finding
    const place = { root, signal }
    const tolerate = (error: unknown): undefined => this.#tolerate(error)
    const events: FindingEvent[] = []
    // The new run shows that the finding does not need the excluded faults of its reproducer.
    const replaces = results.setAside(finding) !== undefined && !sightings.at(-1)?.hasOnlyJoined
    const isNeeded = replaces || !finding.example.run
    const example = isNeeded ? await failedRuns.storedAsItIs(finding, place).catch(tolerate) : undefined
    if (example) events.push({ type: 'reproduced', signature, example, replaces })
    const first = failedRuns.firstWithCauseOf(finding)
    const isNewest = policy.keepsNewest || showsOtherCode(finding, root, first?.run.codeFingerprint)
    const newest = isNewest ? await failedRuns.storedAsItIs(finding, place, first).catch(tolerate) : undefined
    if (newest?.run) events.push(shownBy(finding, newest, root))
    for (const kind of Object.keys(sightings.at(-1)?.others ?? {})) {
      if (hasName(kind, ...Object.keys(otherRuns)) || findingNamed(seen, kind)) continue
      const run = await failedRuns.storedWith(kind, place).catch(tolerate)
      if (run !== undefined) events.push({ type: 'illustrated', signature, kind, run })
    }
    return events
  }

  /** A simulated run that was stored only as a reproducer is removed when a better one replaces it. */
  #record(events: readonly FindingEvent[]): void {
    const { results, findings } = this.#campaign
    for (const { mode, run } of events.flatMap((event) => (event.type === 'reproduced' ? event.example : [])))
      if (mode === 'sim' && run !== undefined && !results.refersTo(run)) findings.keepWhileUsed(run)
    findings.record(...events)
  }

  /** After these errors, the finding keeps the reproducer that it has. Throws all others. */
  #tolerate(error: unknown): undefined {
    if (error instanceof StoreError || error instanceof NotSimulated) this.#campaign.fail(error)
    else if (!(error instanceof Interrupted || error instanceof WaitInterrupted)) throw error
  }

  #partOf({ mode, leftMs }: Budget): Part {
    const { failedRuns, options, results } = this.#campaign
    const isQuick = options.policy.stopsAtFailure && !Number.isFinite(leftMs)
    return { mode, modes: options.modes, isQuick, settings: options, results, failedRuns }
  }
}

function keyOf({ task, finding }: Item): string {
  return `${task.name} ${finding.signature}`
}
