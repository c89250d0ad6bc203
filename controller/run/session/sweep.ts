/**
 * The sweep reads all keys through each node in turn. Each round kills the nodes that have led, and only then restarts as many
 * as a majority needs. Those have missed the last term, so a node that has not led yet wins the election. In the last round,
 * a restarted node leads.
 */
import assert from 'node:assert/strict'
import type { LeaderTracker } from '../../../cluster/interfaces/events.ts'
import { membersOf, type NodeId, votersOf } from '../../../cluster/interfaces/system.ts'
import type { RunWait } from '../../../nemesis/recovery/run-wait.ts'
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
  readonly isFrozen: () => boolean
  /** Called before the first kill. */
  readonly onBegin: () => void
  readonly done: (end: SweepEnd) => void
}

interface Progress {
  readonly rounds: number
  readonly led: readonly NodeId[]
  /** The earliest death comes first. */
  readonly down: readonly NodeId[]
}

export function sweep(options: SweepOptions, { down, led, rounds }: Progress = { rounds: 0, led: [], down: [] }): void {
  const { system, kind, leaders, reads, done } = options
  const leader = leaders.newest
  const { crash } = system.controls
  const voters = votersOf(system)
  const end = (how: SweepEnd, nodes = down): void => {
    for (const node of nodes) crash?.restart(node)
    done(how)
  }
  // A third-party system that never changed its leader may not be able to.
  const mayFailOver = !kind.isBlackBox || leaders.previous !== undefined
  if (!mayFailOver || !crash || leader === undefined || options.isInterrupted()) return end('abandoned')
  // Of fewer than three voters, none can be spared.
  if (voters.length < Math.min(3, system.nodes.length)) return end('abandoned')
  if (rounds === membersOf(system).length) return end('complete')
  if (rounds === 0) options.onBegin()
  const haveAllLed = voters.every((node) => node === leader || led.includes(node))
  const victims = haveAllLed ? [leader] : [...led, leader]
  const away = [...new Set([...down, ...victims])]
  for (const node of victims) crash.kill(node)
  const minority = Math.floor((voters.length - 1) / 2)
  for (const node of away.splice(0, away.length - minority)) crash.restart(node)
  assert(2 * away.length < voters.length, 'the sweep has left no majority')
  const waitFor = (what: RunWait['what']): void => {
    options.state.wait = { what, sinceUs: options.clock.monotonicUs(), limitMs: finalMs }
  }
  waitFor('election')
  // Before the election, the reads would use up their attempts.
  awaitElection(options, (isElected) => {
    // The remaining nodes may be unable to lead, as a witness is.
    if (!isElected) return end('complete', away)
    waitFor('reads')
    reads.readAgain(`sweep ${rounds + 1}`, () =>
      options.isFrozen() ? done('frozen') : sweep(options, { rounds: rounds + 1, led: victims, down: away }),
    )
  })
}

/** Goes on after the next election, or after `finalMs` without one. */
function awaitElection({ clock, system }: SweepOptions, next: (isElected: boolean) => void): void {
  const goOn = (isElected: boolean): void => {
    unsubscribe()
    cancel()
    next(isElected)
  }
  const unsubscribe = system.subscribe((event) => {
    if (triggerEventOf(event) === 'leader-elected') goOn(true)
  })
  const cancel = clock.after(finalMs * 1000, () => goOn(false))
}
