/** The end of a part of a campaign: new findings get an example, the run that shows them best, and others are retested. */

import { existsSync, rmSync } from 'node:fs'
import { basename } from 'node:path'
import type { Mode } from '../../cluster/system/runtime.ts'
import { faultsOf, type Plan } from '../../nemesis/plan.ts'
import { findingNamed } from '../../results/findings/causes.ts'
import type { RunFailure } from '../../results/findings/failures.ts'
import type { CampaignRun, Example, Finding } from '../../results/findings/finding.ts'
import { failuresIn, isNamedAfter } from '../../results/findings/grouping.ts'
import { readFindings, removeJoined, storeFindings } from '../../results/findings/store.ts'
import { type Sought, soughtOf } from '../../results/findings/wanted.ts'
import { visible } from '../../results/report/html.ts'
import { reasonOf } from '../../results/store/disk.ts'
import { readWithoutHistory } from '../../results/store/load.ts'
import type { RunWithoutHistory } from '../../results/store/run.ts'
import { StoreError } from '../../results/store/store.ts'
import type { FinishedRun } from '../batch/finished-run.ts'
import { keepingOthers, longestTimerMs, type Trials } from '../batch/try-plans.ts'
import { realExample, simulatedExample } from '../findings/example.ts'
import { type Progress, progressText, type Search } from '../findings/shrink.ts'
import { NotSimulated } from '../plan/parts.ts'
import { Interrupted, runSimulated, type SimulatedRun } from '../simulate/simulate.ts'
import { storeSimulated } from '../simulate/store-simulated.ts'
import { showProgress } from '../terminal/display.ts'
import type { CampaignSettings } from '../verify/options.ts'
import type { Standing, Try } from '../verify/series.ts'
import { passesText } from '../verify/text.ts'
import type { Budget, Pending } from './budget.ts'
import type { CampaignResults } from './results.ts'
import { needsRetest, retest } from './retest.ts'

export interface ExamplesOptions extends CampaignSettings, Pick<Trials, 'root' | 'signal' | 'nowMs' | 'jobs'> {
  /** The directory of the campaign. */
  readonly dir: string
  /** Otherwise the campaign ends with the first failure, whose run is stored as it is. Default: true. */
  readonly keepGoing?: boolean
  /** Does the tries of searches and retests. Default: this machine. */
  readonly doTries?: Trials['doRuns']
}

export interface ReviewOptions {
  readonly budget: Budget
  /** Called with the failures that searches and retests have found. Returns the text to print. */
  readonly onOther: (finished: FinishedRun) => string
}

/** The longest time between two lines of progress, if the output is no terminal. */
const progressMs = 60_000

/** A reproducer that has passed so many tries was measured, and rarely fails. */
const tellingTries = 20

export class Examples {
  /** Examples that could not be repeated or stored. */
  readonly problems: string[] = []
  readonly #results: CampaignResults
  readonly #options: ExamplesOptions
  /** The signatures of findings that have an example, and the runs that were stored at once as the first of their kind. */
  readonly #seen = new Set<string>()
  readonly #first = new Map<string, string>()
  /** The work that this process has done on each finding, such as `retests raft-kv/stuck`. */
  readonly #done = new Set<string>()
  readonly #unstored: { readonly found: Finding; readonly finished: FinishedRun }[] = []
  /** For each signature, the shortest simulated run with such a failure, as it is the easiest to understand. */
  readonly #shortest = new Map<string, FinishedRun>()

  constructor(results: CampaignResults, options: ExamplesOptions) {
    this.#results = results
    this.#options = options
  }

  /**
   * Stores the first failure of each finding at once, so that it is known even if the campaign is killed. Returns whether
   * this run was the first. A simulated run has to be repeated for that, which `storeFirsts` does.
   */
  addFirst(finished: FinishedRun): boolean {
    const { mode, seconds, dir } = finished.run
    const keyOf = ({ signature, formerSignature = '' }: RunFailure): string => `${signature} ${formerSignature}`
    const failures = failuresIn(finished.run)
    for (const key of mode === 'sim' ? failures.map(keyOf) : [])
      if (seconds < (this.#shortest.get(key)?.run.seconds ?? Number.POSITIVE_INFINITY))
        this.#shortest.set(key, finished)
    const firsts = failures.filter(({ signature }) => !this.#seen.has(signature))
    for (const { signature } of firsts) this.#seen.add(signature)
    for (const found of firsts.length === 0 ? [] : this.#results.findings()) {
      // A known finding has an example already.
      if (found.example.run !== undefined || !firsts.some((failure) => isNamedAfter(failure, found))) continue
      if (dir === undefined) this.#unstored.push({ found, finished })
      else this.#storeFinding(found, finished.plan, dir)
    }
    return firsts.length > 0
  }

  async storeFirsts(): Promise<void> {
    const { root } = this.#options
    const runs = new Map<Plan, SimulatedRun>()
    for (const { found, finished } of this.#unstored.splice(0)) {
      const { plan, run } = finished
      const simulated = runs.get(plan) ?? (await runSimulated(plan))
      runs.set(plan, simulated)
      const stored = await storeSimulated(plan, simulated, { root, repeat: run.repeat ?? '' }).catch(ignoreStoreError)
      if (stored === undefined) continue
      this.#first.set(found.signature, stored.dir)
      this.#storeFinding(found, plan, stored.dir)
    }
  }

  #storeFinding(found: Finding, plan: Plan, dir: string): void {
    try {
      storeFindings(this.#options.root, [{ ...found, example: { ...found.example, run: basename(dir), plan } }])
    } catch (error) {
      ignoreStoreError(error)
    }
  }

  /** How many findings the next review would work on. */
  pending(mode: Mode): Pending {
    const { keepGoing = true } = this.#options
    const works = this.#findingsIn(mode).map((finding) => this.#workOn(finding))
    const countOf = (work: keyof Pending): number => works.filter((each) => each === work).length
    return { shrinks: keepGoing ? countOf('shrinks') : 0, retests: countOf('retests') }
  }

  /** Shrinks the reproducers of new findings, and retests the known findings that were not seen. */
  async review(mode: Mode, { budget, onOther }: ReviewOptions): Promise<void> {
    const { root, signal, jobs, nowMs, doTries, keepGoing = true } = this.#options
    const findings = this.#findingsIn(mode)
    let state = ''
    const show = (text: string): void => {
      state = text
    }
    const startMs = performance.now()
    const progress = showProgress(
      () => `${state}, after ${Math.round((performance.now() - startMs) / 1000)} s`,
      progressMs,
    )
    const add = (finished: FinishedRun): void => {
      const before = this.#results.findings()
      const text = onOther(finished)
      if (text !== '') progress.print(text)
      // The review goes on with the new findings.
      findings.push(...this.#results.findings().filter(({ signature }) => !findingNamed(before, signature)))
    }
    const isKept = keepingOthers(this.#results.findings(), add)
    const trials = { mode, root, signal, jobs, isKept, ...(nowMs && { nowMs }), ...(doTries && { doRuns: doTries }) }
    const retested = async (finding: Finding, forMs: number): Promise<Finding> => {
      const onTry = (_tried: Try, standing: Standing): void =>
        show(`retesting ${finding.signature}: ${passesText(standing)}`)
      const { failure, problem, ...result } = await retest(finding, this.#options, { trials, forMs, onTry })
      if (problem !== undefined) progress.print(visible(`${finding.signature} cannot be retested: ${problem}`))
      if (failure !== undefined) add(failure)
      return result.finding
    }
    let refusal: NotSimulated | undefined
    const shrunk = async (finding: Finding, forMs: number): Promise<Finding> => {
      const onProgress = (now: Progress): void => show(`shrinking ${finding.signature}: ${progressText(now)}`)
      const timeUp = keepGoing && budget.leftMs < longestTimerMs ? [AbortSignal.timeout(Math.ceil(budget.leftMs))] : []
      const search = { trials, forMs, onProgress, signal: AbortSignal.any([signal, ...timeUp]) }
      try {
        return { ...finding, example: await this.#exampleOf(finding, search) }
      } catch (error) {
        // The finding keeps its first run, and the others are still reviewed.
        if (error instanceof NotSimulated) refusal ??= error
        else if (error instanceof Interrupted) await this.storeFirsts()
        else throw error
        return { ...finding, example: (findingNamed(readFindings(root), finding.signature) ?? finding).example }
      }
    }
    const reviewed: Finding[] = []
    try {
      for (const listed of findings) {
        const finding = this.#current(listed)
        const work = this.#workOn(finding)
        if (work === undefined) {
          reviewed.push(finding)
          continue
        }
        // A real run that could not be carried out is stored as it is. Its faults are rarely the reason.
        const isBroken = work === 'shrinks' && mode === 'real' && finding.outcome === 'harness'
        const forMs = keepGoing && !isBroken ? budget.msFor(work, this.pending(mode)) : 0
        this.#done.add(`${work} ${finding.signature}`)
        show(`${work === 'retests' ? 'retesting' : 'shrinking'} ${finding.signature}`)
        reviewed.push(await (work === 'retests' ? retested : shrunk)(finding, forMs))
      }
    } finally {
      progress.stop()
      this.#store(reviewed)
    }
    if (refusal !== undefined) throw refusal
  }

  /** The tries of a review may have shown the finding since it was listed. */
  #current(finding: Finding): Finding {
    return findingNamed(this.#results.findings(), finding.signature) ?? finding
  }

  /** Retests that had no time in the last campaign come before the others. */
  #findingsIn(mode: Mode): Finding[] {
    const placeOf = ({ sightings }: Finding): number =>
      sightings.at(-1)?.hits === 0 ? 1 + Number(Boolean(sightings.at(-2)?.retest?.passes)) : 0
    return this.#results
      .findings()
      .filter(({ sightings, example }) => sightings.at(-1)?.hits !== 0 || example.mode === mode)
      .sort((a, b) => placeOf(a) - placeOf(b))
  }

  #workOn(finding: Finding): keyof Pending | undefined {
    const { hits, status } = finding.sightings.at(-1) ?? {}
    const isShrunk = status === 'known' && wasSearched(finding.example)
    const before = findingNamed(this.#results.known, finding.signature)
    const isReviewed =
      before?.signature === finding.signature &&
      before.sightings.at(-1)?.campaign === basename(this.#options.dir) &&
      Boolean(finding.example.rate?.tries)
    const work = needsRetest(finding) ? 'retests' : hits === 0 || isShrunk || isReviewed ? undefined : 'shrinks'
    return this.#done.has(`${work} ${finding.signature}`) ? undefined : work
  }

  async #exampleOf(finding: Finding, search: Search & { readonly signal: AbortSignal }): Promise<Example> {
    const { signature, example } = finding
    const [shortest] = [...this.#shortest.values()]
      .flatMap((finished) => soughtFor(finished.run, finding).map((sought) => ({ ...finished, sought })))
      .sort((a, b) => a.run.seconds - b.run.seconds)
    if (shortest === undefined) {
      const simplest = this.#simplestRun(finding)
      return simplest === undefined ? example : realExample(simplest.stored, simplest.sought, search)
    }
    const { plan, run, sought } = shortest
    const repeat = run.repeat ?? ''
    try {
      // Real runs can regroup the simulated failures into a new finding, so this may be the review of the real part.
      const trials: Trials = { ...search.trials, mode: 'sim' }
      const found = await simulatedExample({ plan, repeat }, sought, { ...search, trials })
      if (found !== undefined) return found
      this.problems.push(`a second run did not reproduce ${signature}; to repeat it, run ${repeat}`)
    } catch (error) {
      this.report(error)
    }
    return example
  }

  #store(reviewed: readonly Finding[]): void {
    const { dir, root } = this.#options
    const isOld = ({ signature }: Finding): boolean => findingNamed(reviewed, signature) === undefined
    this.#results.known = [...this.#results.known.filter(isOld), ...reviewed]
    let joined: readonly Finding[] = []
    try {
      if (reviewed.length > 0)
        storeFindings(
          root,
          reviewed.map((finding) => this.#current(finding)),
        )
      joined = removeJoined(root, basename(dir), this.#results.findings())
    } catch (error) {
      this.report(error)
    }
    for (const [signature, first] of this.#first) {
      const { run } = findingNamed(reviewed, signature)?.example ?? {}
      const isReplaced = run !== undefined && run !== basename(first)
      if (isReplaced || findingNamed(joined, signature)) rmSync(first, { recursive: true, force: true })
    }
  }

  /** The failed real run with the fewest faults. */
  #simplestRun(finding: Finding): { sought: Sought; stored: RunWithoutHistory } | undefined {
    const kept = this.#results.runs().flatMap((run) => {
      const { dir } = run
      const [sought] = soughtFor(run, finding)
      return sought && dir !== undefined && existsSync(dir) ? [{ sought, stored: readWithoutHistory(dir) }] : []
    })
    return kept.sort((a, b) => faultsOf(a.stored.plan).length - faultsOf(b.stored.plan).length)[0]
  }

  /** Remembers that a result could not be stored. Throws errors that do not come from the disk. */
  report(error: unknown): void {
    if (!(error instanceof StoreError)) throw error
    const problem = `a result could not be stored: ${reasonOf(error)}`
    if (!this.problems.includes(problem)) this.problems.push(problem)
  }
}

/** False if the campaign was killed or had too little time. A later one that sees the finding then searches again. */
export function wasSearched({ rate }: Pick<Example, 'rate'>): boolean {
  return rate !== undefined && (rate.hits > 0 || rate.tries >= tellingTries)
}

/** The failures of a run that can become the reproducer of this finding. */
function soughtFor(run: CampaignRun, finding: Finding): Sought[] {
  return failuresIn(run).flatMap((failure) => (isNamedAfter(failure, finding) ? soughtOf(failure, [finding]) : []))
}

/** The end of this part of the campaign tries again, and reports the error. */
function ignoreStoreError(error: unknown): undefined {
  if (!(error instanceof StoreError)) throw error
}
