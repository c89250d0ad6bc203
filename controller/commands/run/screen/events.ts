/** Prints the events of a campaign while it goes on, above a line of progress. */
import { styleText } from 'node:util'
import type { Refusal } from '../../../../cluster/interfaces/runtime.ts'
import { applicable } from '../../../../results/analysis/coverage/suite-rows.ts'
import { type CampaignRun, idOf } from '../../../../results/findings/finding.ts'
import { outcomeWord, plural } from '../../../../results/format/figures.ts'
import { visible } from '../../../../results/format/html.ts'
import { isFailure, outcomes } from '../../../../results/store/outcome.ts'
import { notSimulatedText } from '../../../../results/text/campaign/of-campaign.ts'
import type { CampaignEvent, PartBegan, RunEnded } from '../../../campaign/events.ts'
import { withRemedy } from '../../../run/simulate/trial.ts'
import { Progress } from './progress.ts'

type Events = AsyncIterable<CampaignEvent>

/** Prints a line for each part, for each real run, and for the first simulated failure of each kind. */
export function showRuns(events: Events, dir: string): Promise<void> {
  const causes = new Causes()
  /** The simulation's error of the setup waits for the first real run, which may print the same error. */
  let waiting: string[] = []
  return show(events, new Progress({ listsRealRuns: true }), (event) => {
    if (event.type === 'part began') {
      const refusal = event.refusal ? [refusalText(event.refusal)] : []
      if (event.refusal?.isOfSetup) waiting = refusal.splice(0)
      return [...refusal, partLine(event, dir)]
    }
    if (event.type !== 'run ended') return []
    const { run } = event
    const refusal = waiting.splice(0)
    const cause = causes.of(event)
    return [...(run.setupErrorKind ? [] : refusal), ...(cause === undefined ? [] : [runLine(run) + cause])]
  })
}

/** Prints only failed runs. The cause of a bug is left to the result, which describes it. */
export function showFailures(events: Events): Promise<void> {
  const causes = new Causes()
  return show(events, new Progress({ listsRealRuns: false }), (event) => {
    if (event.type !== 'run ended' || !isFailure(event.run.outcome)) return []
    const cause = causes.of(event)
    const isBug = outcomes[event.run.outcome].exitCode === 1
    return cause === undefined ? [] : [runLine(event.run) + (isBug ? '' : cause)]
  })
}

async function show(events: Events, progress: Progress, linesOf: (event: CampaignEvent) => string[]): Promise<void> {
  try {
    for await (const event of events) {
      // Only the first failure is announced before its run ends.
      if (event.type === 'failure noticed' && progress.failed === 0) progress.print(`${idOf(event.run)} ${event.text}`)
      const note = noteOf(event)
      if (note !== undefined) progress.print(visible(note))
      for (const line of linesOf(event)) progress.print(line)
      progress.update(event)
    }
  } finally {
    progress.stop()
  }
}

function noteOf(event: CampaignEvent): string | undefined {
  switch (event.type) {
    case 'run outdated':
      return `${event.run.id} runs again, because the store changed during that run (${outcomeWord(event.run.outcome)})`
    case 'old code began':
      return `running the old code ${event.source}`
    case 'reproducer passed':
      return `the reproducer of ${event.signature} no longer fails, so this campaign has found another bug`
    case 'retest refused':
      return `${event.signature} cannot be retested: ${event.why}`
    default:
      return undefined
  }
}

function partLine({ firstId, left, planned, suite }: PartBegan, dir: string): string {
  const tests = suite ? ` with a suite of ${plural(applicable(suite).length, 'test')}, and then` : ''
  const what = Number.isFinite(left) ? `${left} of ${planned.count} runs left,` : `starting${tests}`
  return `${what} from ${firstId}; the campaign is in ${dir}`
}

function refusalText(refusal: Refusal): string {
  return styleText('yellow', notSimulatedText(withRemedy(refusal)).split('\n').map(visible).join('\n'))
}

function runLine(run: CampaignRun): string {
  const line = `${idOf(run).padEnd(48)} ${outcomeWord(run.outcome).padEnd(10)} ${run.seconds.toFixed(1)} s`
  return run.dir === undefined ? line : `${line}  ${run.dir}`
}

class Causes {
  /** The titles of the errors of the setup that have been printed in full. */
  readonly #setupErrors = new Set<string | undefined>()

  /** The indented lines below that of a run. `undefined` for a simulated run that has nothing new to say. */
  of({ isFirstOfKind, run }: RunEnded): string | undefined {
    const isNewError = run.setupErrorKind !== undefined && !this.#setupErrors.has(run.title)
    if (run.mode === 'sim' && !isFirstOfKind && !isNewError) return undefined
    if (isNewError) this.#setupErrors.add(run.title)
    if (run.outcome === 'valid' && run.title === undefined) return ''
    const text = run.setupErrorKind === undefined || isNewError ? run.cause : run.title
    return `\n${text}`.replaceAll('\n', '\n  ')
  }
}
