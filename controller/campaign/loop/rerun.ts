/** Runs the plans of earlier findings until one fails. Only the failed runs become runs of the campaign. */

import { rmSync } from 'node:fs'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { plural } from '../../../results/format/figures.ts'
import { visible } from '../../../results/format/html.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { withTimeLimit, withUsualEnd } from '../../investigate/try-plans.ts'
import { isOfTwoVersions } from '../../run/code-fingerprint.ts'
import { doRuns } from '../../run/parallel/do-runs.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { asWord, type PlannedRun } from '../../run/parallel/planned-run.ts'
import type { RealOptions } from '../../run/parallel/real-runs.ts'
import { showProgress } from '../../terminal/display.ts'
import type { Campaign } from '../campaign.ts'
import { type Earlier, furtherReruns, type Rerun, storedReruns } from './reruns.ts'

export interface Reran extends Rerun {
  readonly finished: FinishedRun
}

export interface Reruns {
  readonly done: readonly Reran[]
  /** A failure, or a mistake in the definition, has ended the campaign. */
  readonly isOver: boolean
  /** The run whose nodes could not be started or reached. It is no finding. */
  readonly broken?: FinishedRun
}

interface RerunOptions extends Pick<RealOptions, 'consent' | 'jobs' | 'root' | 'signal'> {
  readonly campaign: Campaign
  /** Limits the new seeds and nearby plans. Each stored plan runs in any case. */
  readonly forMs: number
}

const modes: readonly Mode[] = ['sim', 'real']

export async function rerun(all: readonly Earlier[], options: RerunOptions): Promise<Reruns> {
  const runner = new Runner(options)
  const [first, ...others] = storedReruns(all)
  // This run is the most likely to fail, so it gets the machine to itself.
  if (first) await runner.run([first], { mode: first.mode, jobs: 1 })
  for (const mode of modes)
    await runner.run(
      others.filter((each) => each.mode === mode),
      { mode },
    )
  const signal = withTimeLimit(options.signal, options.forMs)
  for (const mode of modes) await runner.run(furtherReruns(all, mode), { mode, signal })
  return runner
}

/** A run must get beyond a known issue, and the share of successes in a few seconds says nothing. */
export function mayEndEarly({ availability }: Plan, { hasKnownIssues }: Campaign): boolean {
  return !hasKnownIssues && availability === undefined
}

/**
 * Whether the user saved a file during the run. A node that restarts then loads code that is half edited, so the run says
 * nothing about either version. Prints a line if so.
 */
export function wasEdited({ run }: FinishedRun, print: (line: string) => void): boolean {
  const isEdited = isOfTwoVersions(run.codeFingerprint)
  if (isEdited) print(visible(`${run.id} is not counted (${run.outcome}), because the store changed during it`))
  return isEdited
}

export function progressText(finished: number): string {
  const state = finished === 0 ? 'the first is still running' : `${plural(finished, 'run')} finished`
  return `rerunning the plans that failed before: ${state}`
}

class Runner implements Reruns {
  readonly done: Reran[] = []
  isOver = false
  broken?: FinishedRun
  readonly #options: RerunOptions
  /** Ends the runs beside a failed one. */
  readonly #stop = new AbortController()
  readonly #begun = new Map<string, Rerun>()

  constructor(options: RerunOptions) {
    this.#options = options
  }

  async run(reruns: Iterable<Rerun>, part: { readonly mode: Mode } & Partial<RealOptions>): Promise<void> {
    const options = { ...this.#options, ...part }
    const signal = AbortSignal.any([options.signal, this.#stop.signal])
    const left = reruns[Symbol.iterator]()
    const progress = showProgress(() => progressText(this.done.length))
    let isAnnounced = this.#options.campaign.hasKnownIssues
    await doRuns({
      ...options,
      signal,
      removesInterrupted: true,
      next: () => (signal.aborted ? undefined : this.#planned(left.next().value)),
      onFailure({ id }, text) {
        if (!isAnnounced) progress.print(`${visible(id)} ${text}`)
        isAnnounced = true
      },
      // With this listener, a failed simulation keeps what its report needs.
      onCutShort: () => undefined,
      // A run that has failed by the time limit still counts.
      onFinished: (finished) =>
        this.#options.signal.aborted || this.#stop.signal.aborted
          ? discard(finished)
          : this.#add(finished, progress.print),
    }).finally(progress.stop)
  }

  #planned(next: Rerun | undefined): PlannedRun | undefined {
    if (next === undefined) return undefined
    const { kind, mode, plan } = next
    const id = `rerun ${this.#begun.size + 1} (${kind})`
    this.#begun.set(id, next)
    const { campaign } = this.#options
    // A stored simulation already says how it ends, and then repeats exactly.
    const endsEarly = (kind !== 'stored plan' || mode === 'real') && mayEndEarly(plan, campaign)
    return {
      id,
      mode,
      group: asWord(plan.workload.name),
      plan: campaign.hasKnownIssues ? withUsualEnd(plan) : plan,
      ending: { atFailure: endsEarly ? 'heal' : 'note' },
      isLikelyToFail: this.#begun.size === 1,
    }
  }

  async #add(finished: FinishedRun, print: (line: string) => void): Promise<void> {
    if (wasEdited(finished, print)) return discard(finished)
    const { campaign } = this.#options
    const { id, mode, outcome, seconds } = finished.run
    const asked = this.#begun.get(id)
    if (asked) this.done.push({ ...asked, finished })
    const isFailed = outcomes[outcome].exitCode === 1 || finished.outcome.misreadResponses !== undefined
    if (!isFailed && outcome !== 'harness') {
      if (mode === 'real') print(`${id.padEnd(48)} ${outcome.padEnd(10)} ${seconds.toFixed(1)} s`)
      return discard(finished)
    }
    if (!isFailed || !campaign.hasKnownIssues) this.#stop.abort()
    if (!isFailed) this.broken = finished
    const isOver = !isFailed || (await campaign.addRerun(finished, print))
    this.isOver ||= isOver
    if (isOver) this.#stop.abort()
  }
}

function discard({ run: { dir } }: FinishedRun): void {
  if (dir !== undefined) rmSync(dir, { recursive: true, force: true })
}
