/** The end of a part of a campaign: new findings get an example, the run that shows them best, and others are looked for. */

import { existsSync, rmSync } from 'node:fs'
import { basename } from 'node:path'
import { UsageError } from '../../cluster/base/usage.ts'
import type { Mode } from '../../cluster/system/runtime.ts'
import { faultsOf, type Plan } from '../../nemesis/plan.ts'
import { findingNamed } from '../../results/findings/causes.ts'
import type { RunFailure } from '../../results/findings/failures.ts'
import type { CampaignRun, Example, Finding, Sighting } from '../../results/findings/finding.ts'
import { passesToExclude, withSighting } from '../../results/findings/findings.ts'
import { failuresIn, isNamedAfter } from '../../results/findings/grouping.ts'
import { removeJoined, storeFindings } from '../../results/findings/store.ts'
import { type Sought, soughtOf } from '../../results/findings/wanted.ts'
import { reasonOf } from '../../results/store/disk.ts'
import { readWithoutHistory } from '../../results/store/load.ts'
import type { RunWithoutHistory } from '../../results/store/run.ts'
import { StoreError } from '../../results/store/store.ts'
import type { FinishedRun } from '../batch/finished-run.ts'
import { keepingOthers, showing, type Trials } from '../batch/try-plans.ts'
import { realExample, repeated, simulatedExample } from '../findings/example.ts'
import { checkedPlan } from '../plan/read-plan.ts'
import { runSimulated } from '../simulate/simulate.ts'
import { storeSimulated } from '../simulate/store-simulated.ts'
import { showProgress } from '../terminal/display.ts'
import type { CampaignResults } from './results.ts'

export interface ExamplesOptions {
  /** The directory of the campaign, and that of the runs. */
  readonly dir: string
  readonly root: string
  readonly signal: AbortSignal
  /** The known bugs of the nodes. */
  readonly bug: string | undefined
}

export interface ReviewOptions {
  /** Limits the time to shrink the plan of a new finding. With 0, its run is stored as it is. */
  readonly shrinkMs: number
  /** Limits the time to look for a known finding. */
  readonly lookMs: number
  /** Called with failures of other findings that this has found. Returns the text to print. */
  readonly onOther: (finished: FinishedRun) => string
}

export class Examples {
  /** Examples that could not be repeated or stored. */
  readonly problems: string[] = []
  readonly #results: CampaignResults
  readonly #options: ExamplesOptions
  /** The signatures of findings that have an example, and the runs that were stored at once as the first of their kind. */
  readonly #seen = new Set<string>()
  readonly #first = new Map<string, string>()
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
    for (const { found, finished } of this.#unstored.splice(0)) {
      const { plan, run } = finished
      const stored = await storeSimulated(plan, await runSimulated(plan), { root, repeat: run.repeat ?? '' }).catch(
        ignoreStoreError,
      )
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

  /** Gives new findings an example, and repeats the examples of known findings that were not seen. */
  async review(mode: Mode, { shrinkMs, lookMs, onOther }: ReviewOptions): Promise<void> {
    const { dir, root, signal, bug } = this.#options
    const all = this.#results.findings()
    const findings = all.filter(({ sightings, example }) => sightings.at(-1)?.hits !== 0 || example.mode === mode)
    let work = ''
    const startMs = performance.now()
    const progress = showProgress(() => `${work}, after ${Math.round((performance.now() - startMs) / 1000)} s`)
    const isKept = keepingOthers(all, (finished) => {
      progress.print(onOther(finished))
      // The review goes on with the new findings.
      const isNew = ({ signature }: Finding): boolean => findingNamed([...all, ...findings], signature) === undefined
      findings.push(...this.#results.findings().filter(isNew))
    })
    const trials = { mode, root, signal, isKept }
    const search = { trials, forMs: shrinkMs }
    const exampleOf = async (finding: Finding): Promise<Example> => {
      const { signature, example } = finding
      work = `shrinking the reproducer of ${signature}`
      const before = this.#results.known.find((each) => each.signature === signature)?.sightings.at(-1)
      // An earlier part of this campaign has already shrunk it.
      if (before?.campaign === basename(dir) && example.rate !== undefined) return example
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
        const found = await simulatedExample({ plan, repeat }, sought, search)
        if (found !== undefined) return found
        this.problems.push(`a second run did not reproduce ${signature}; to repeat it, run ${repeat}`)
      } catch (error) {
        this.report(error)
      }
      return example
    }
    const onLook = (signature: string): void => {
      work = `retesting ${signature}`
    }
    const options = { trials, exampleOf, onLook, bug, forMs: lookMs }
    const reviewed = await reviewFindings(findings, options).finally(progress.stop)
    const isOld = ({ signature }: Finding): boolean => findingNamed(reviewed, signature) === undefined
    this.#results.known = [...this.#results.known.filter(isOld), ...reviewed]
    let joined: readonly Finding[] = []
    try {
      if (reviewed.length > 0) storeFindings(root, reviewed)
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

/** The failures of a run that can become the reproducer of this finding. */
function soughtFor(run: CampaignRun, finding: Finding): Sought[] {
  return failuresIn(run).flatMap((failure) => (isNamedAfter(failure, finding) ? soughtOf(failure, [finding]) : []))
}

/** The end of this part of the campaign tries again, and reports the error. */
function ignoreStoreError(error: unknown): undefined {
  if (!(error instanceof StoreError)) throw error
}

interface LookOptions {
  readonly trials: Trials
  readonly exampleOf: (finding: Finding) => Promise<Example>
  /** Called before the example of a finding is repeated. */
  readonly onLook?: (signature: string) => void
  /** The known bugs of the campaign's nodes. Examples are repeated without a bug that is not among them. */
  readonly bug: string | undefined
  /** Limits the time for the runs that repeat an example. */
  readonly forMs: number
}

/** Gives each new finding an example, and repeats the examples of findings that were not seen: are they gone? */
export async function reviewFindings(findings: readonly Finding[], options: LookOptions): Promise<Finding[]> {
  const reviewed: Finding[] = []
  for (const finding of findings) {
    const last = finding.sightings.at(-1)
    // The example of a campaign that was killed or interrupted is not small yet, and has not been repeated.
    const { tries = 0 } = finding.example.rate ?? {}
    if (last?.status === 'not seen') reviewed.push(await lookAgain(finding, last, options))
    else if (last?.hits === 0 || (last?.status === 'known' && tries > 0)) reviewed.push(finding)
    else reviewed.push({ ...finding, example: await options.exampleOf(finding) })
  }
  return reviewed
}

/** Repeats the example with new seeds until it fails, or until it has passed often enough to be gone. */
async function lookAgain(finding: Finding, last: Sighting, options: LookOptions): Promise<Finding> {
  const { plan, rate } = finding.example
  if (plan === undefined || rate === undefined || rate.hits === 0 || !canRun(plan)) return finding
  const { bug, ...system } = plan.system
  const planNow = bug === undefined || options.bug?.split(',').includes(bug) ? plan : { ...plan, system }
  const enoughTries = passesToExclude(rate)
  options.onLook?.(finding.signature)
  // The same bug may leave other evidence now, so a try that failed in another way is not a pass.
  let hasFailed = false
  const { hits, tries } = await repeated(planNow, options.trials, {
    isHit(finished) {
      hasFailed ||= finished.run.signature !== undefined
      return showing(finding)(finished)
    },
    isOver: ({ hits, tries }) => hits.length > 0 || tries >= enoughTries,
    forMs: options.forMs,
  })
  if (hits.length > 0) return withSighting(finding, { ...last, status: 'known' })
  return hasFailed || tries < enoughTries ? finding : withSighting(finding, { ...last, status: 'gone' })
}

/** The file of an example's workload may have been moved or changed since. That must not end each later campaign. */
function canRun(plan: Plan): boolean {
  if (!plan.workload.isOwn) return true
  try {
    checkedPlan(plan)
    return true
  } catch (error) {
    if (error instanceof UsageError) return false
    throw error
  }
}
