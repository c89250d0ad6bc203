/** The line of progress of a campaign: how far its runs have come, or the task on a finding. */
import type { Mode } from '../../../../cluster/interfaces/runtime.ts'
import { applicable, inState } from '../../../../results/analysis/coverage/suite-rows.ts'
import { count, plural } from '../../../../results/format/figures.ts'
import { isFailure } from '../../../../results/store/outcome.ts'
import type { CampaignEvent, Totals } from '../../../campaign/events.ts'
import type { TaskName } from '../../../campaign/work/task.ts'
import { progressText as shrinkText } from '../../../investigate/shrink/shrink.ts'
import { progressText as retestText } from '../../../investigate/verify/text.ts'
import { type ProgressLine, showProgress } from '../../../terminal/display.ts'
import { LongRuns } from './long-runs.ts'

const doing: Record<TaskName, string> = {
  'confirm by run': 'confirming',
  confirm: 'confirming',
  recheck: 'retesting',
  'try alone': 'preparing the reproducer of',
  // The line says `shrinking` only once a search has begun, for which there may be no time.
  shrink: 'preparing the reproducer of',
  retest: 'retesting',
}

export class Progress {
  readonly #listsRealRuns: boolean
  readonly #longRuns = new LongRuns()
  readonly #startMs = performance.now()
  /** The simulated runs that have failed, and have not ended yet. */
  readonly #failing = new Set<string>()
  #endedFailures = 0
  #mode: Mode = 'sim'
  #totals: Totals = { finished: 0, tests: [] }
  /** The name of the finding that the current task works on. */
  #signature = ''
  #task = ''
  #isAlone = false
  #line: ProgressLine | undefined

  /** If each real run gets a line at its end, only a long wait needs one before. */
  constructor({ listsRealRuns }: { readonly listsRealRuns: boolean }) {
    this.#listsRealRuns = listsRealRuns
  }

  get failed(): number {
    return this.#endedFailures + this.#failing.size
  }

  update(event: CampaignEvent): void {
    switch (event.type) {
      case 'part began':
        this.#mode = event.planned.mode
        this.#totals = event
        return this.#show(() => this.#runsText())
      case 'run began':
        return this.#longRuns.update(event.run, { nowUs: 0 })
      case 'run progressed':
        return this.#longRuns.update(event.run, event.progress)
      case 'failure noticed':
        return void this.#failing.add(event.run.id)
      case 'run ended':
        this.#totals = event
        this.#endedFailures += Number(isFailure(event.run.outcome))
        return this.#forget(event.run.id)
      case 'run dropped':
      case 'run outdated':
        return this.#forget(event.run.id)
      case 'task began': {
        const startMs = performance.now()
        this.#signature = event.signature
        this.#isAlone = event.task === 'try alone'
        this.#task = `${doing[event.task]} ${event.signature}`
        return this.#show(() => `${this.#task}, ${timeSince(startMs)}`)
      }
      case 'shrink progressed':
        return this.#describeTask(this.#isAlone ? 'reproducing' : 'shrinking', shrinkText(event.progress))
      case 'retest progressed':
        return this.#describeTask('retesting', retestText(event.progress))
      case 'confirm progressed':
        return this.#describeTask('confirming', `${plural(event.tries, 'try', 'tries')} on real processes`)
      case 'task ended':
        return this.#show(() => this.#runsText())
    }
  }

  /** Prints a line that stays. */
  print(text: string): void {
    if (this.#line) this.#line.print(text)
    else console.log(text)
  }

  stop(): void {
    this.#line?.stop()
  }

  #show(text: () => string | undefined): void {
    this.stop()
    this.#line = showProgress(text)
  }

  #forget(id: string): void {
    this.#longRuns.end(id)
    this.#failing.delete(id)
  }

  #describeTask(verb: string, text: string): void {
    this.#task = `${verb} ${this.#signature}: ${text}`
  }

  #runsText(): string | undefined {
    const longRun = this.#longRuns.progressText()
    if (this.#mode === 'real' && this.#listsRealRuns && longRun === '') return undefined
    const all = applicable(this.#totals.tests)
    const left = inState(all, 'not run').length
    const done = left > 0 ? `${count(all.length - left)} of ${plural(all.length, 'test')} done, ` : ''
    const runs = `${plural(this.#totals.finished, 'run')}, ${count(this.failed)} failed`
    return `${done}${runs}, ${timeSince(this.#startMs)}${longRun}`
  }
}

function timeSince(startMs: number): string {
  return `after ${Math.round((performance.now() - startMs) / 1000)} s`
}
