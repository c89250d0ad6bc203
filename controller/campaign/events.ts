/** The facts that the loop reports while a campaign goes on. Each command words them for its own screen. */
import { EventEmitter, on } from 'node:events'
import type { Refusal } from '../../cluster/interfaces/runtime.ts'
import type { TestRow } from '../../results/analysis/coverage/suite-rows.ts'
import type { CampaignRun } from '../../results/findings/finding.ts'
import type { PlannedRun, PlannedRuns } from '../run/parallel/planned-run.ts'
import type { RunProgress } from '../run/progress.ts'
import type { TaskEvent, TaskName } from './work/task.ts'

export type CampaignEvent =
  | PartBegan
  | { readonly type: 'run began'; readonly run: PlannedRun }
  | { readonly type: 'run progressed'; readonly run: PlannedRun; readonly progress: RunProgress }
  /** A simulation has failed, and has not ended yet. */
  | { readonly type: 'failure noticed'; readonly run: PlannedRun; readonly text: string }
  | RunEnded
  /** The run does not count, because it was cut short, or because the definition misreads its responses. */
  | { readonly type: 'run dropped'; readonly run: CampaignRun }
  /** The run does not count, because the store was edited meanwhile. Its plan comes next. */
  | { readonly type: 'run outdated'; readonly run: CampaignRun }
  | { readonly type: 'task began'; readonly task: TaskName; readonly signature: string }
  | TaskEvent
  | { readonly type: 'task ended' }

export interface PartBegan extends Totals {
  readonly type: 'part began'
  readonly planned: PlannedRuns
  /** The number of planned runs without a result, and the first of them. A resumed campaign has done the others. */
  readonly left: number
  readonly firstId: string | undefined
  /** The tests that come before the planned runs. */
  readonly suite: readonly TestRow[] | undefined
  /** Why the campaign has given up its simulation. */
  readonly refusal: Refusal | undefined
}

/** Also reports a try of a task that has found another failure. */
export interface RunEnded extends Totals {
  readonly type: 'run ended'
  readonly run: CampaignRun
  /** No earlier run of the campaign had one of its failures. */
  readonly isFirstOfKind: boolean
}

/** How far the whole campaign has come. */
export interface Totals {
  readonly finished: number
  readonly tests: readonly TestRow[]
}

export type Emit = (event: CampaignEvent) => void

/** Yields the events of `work`, whose runs go on side by side and never wait for the reader. */
export async function* eventsOf(work: (emit: Emit) => Promise<void>): AsyncGenerator<CampaignEvent> {
  const emitter = new EventEmitter()
  const events = on(emitter, 'event', { close: ['end'] })
  const done = work((event) => emitter.emit('event', event))
  void Promise.allSettled([done]).then(() => emitter.emit('end'))
  for await (const [event] of events) yield event
  await done
}
