/** The sweep: kills the leader, reads all keys from its successor, and restarts the killed node. One round for each node. */
import type { LeaderTracker } from '../../../cluster/interfaces/events.ts'
import { membersOf, votersOf } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { RunWait } from '../../../nemesis/run-wait.ts'
import { triggerEventOf } from '../../../nemesis/triggers.ts'
import { type FinalReads, type FinalReadsOptions, finalMs } from './final-reads.ts'
import type { SessionState } from './state.ts'

/** `abandoned`: the sweep is impossible, or was interrupted. `frozen`: `--fail-fast` ended it while a node was down. */
export type SweepEnd = 'complete' | 'abandoned' | 'frozen'

export interface SweepOptions extends Pick<FinalReadsOptions, 'system' | 'clock' | 'kind'> {
  readonly state: Pick<SessionState, 'wait'>
  readonly leaders: LeaderTracker
  readonly reads: FinalReads
  readonly isInterrupted: () => boolean
  /** Whether no further round may begin. The rounds so far are then a complete sweep. */
  readonly isOutOfTime: () => boolean
  readonly isFrozen: () => boolean
  /** Called before the first kill. */
  readonly onBegin: () => void
  readonly done: (end: SweepEnd) => void
}

export function sweep(options: SweepOptions, round = 1): void {
  const { system, kind, leaders, reads, done } = options
  const leader = leaders.newest
  const { crash } = system.controls
  // A third-party system that never changed its leader may not be able to.
  const mayFailOver = !kind.isBlackBox || leaders.previous !== undefined
  if (!mayFailOver || !crash || leader === undefined || options.isInterrupted()) return done('abandoned')
  const members = membersOf(system)
  // Of fewer than three voters, none can be spared.
  if (votersOf(system).length < Math.min(3, system.nodes.length)) return done('abandoned')
  if (options.isOutOfTime()) return done(round > 1 ? 'complete' : 'abandoned')
  if (round > members.length) return done('complete')
  if (round === 1) options.onBegin()
  const waitFor = (what: RunWait['what']): void => {
    options.state.wait = { what, sinceUs: options.clock.monotonicUs(), limitMs: finalMs }
  }
  crash.kill(leader)
  // Before the election, the reads would use up their attempts.
  const isElected = (event: SystemEvent): boolean => triggerEventOf(event) === 'leader-elected'
  waitFor('election')
  awaitEvent(options, isElected, () => {
    waitFor('reads')
    reads.readAgain(`sweep ${round}`, () => {
      if (options.isFrozen()) return done('frozen')
      crash.restart(leader)
      // Killing the next node earlier could leave no majority.
      const isBack = (event: SystemEvent): boolean => event.type === 'node-ready' && event.node === leader
      waitFor('restart')
      awaitEvent(options, isBack, () => sweep(options, round + 1))
    })
  })
}

/** Goes on after the first such event, or after `finalMs` without one. */
function awaitEvent(
  { clock, system }: SweepOptions,
  isAwaited: (event: SystemEvent) => boolean,
  next: () => void,
): void {
  const goOn = (): void => {
    unsubscribe()
    cancel()
    next()
  }
  const unsubscribe = system.subscribe((event) => {
    if (isAwaited(event)) goOn()
  })
  const cancel = clock.after(finalMs * 1000, goOn)
}
