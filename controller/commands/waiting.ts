/** What all commands have in common while they take long: they show that they are alive, and they can be stopped. */
import type { Command } from 'commander'
import { limitWaits } from '../../cluster/definitions/project/turns/wait-limit.ts'
import { startHeartbeat } from '../terminal/heartbeat.ts'
import { isInterrupted, withDefaultSignals } from '../terminal/interrupt.ts'

/** The traits of a command that decide about its heartbeat. */
export interface HeartbeatTraits {
  /** The command is idle until it gets a request, so it has no heartbeat. */
  readonly isServer?: true
  /** The command is mostly so short that a thread would cost much of its time, so it calls `beginHeartbeat` itself. */
  readonly delaysHeartbeat?: true
  /** Its standard output is meant for a file or a program, so its heartbeat goes to standard error. */
  readonly printsData?: true
}

let heartbeatStream: 'stdout' | 'stderr' | undefined
let stopHeartbeat: (() => void) | undefined

/** Call this before the action of a command, and the returned function after it. */
export function watchCommand(command: Command, traits: HeartbeatTraits = {}): () => void {
  const { for: forMs = Number.POSITIVE_INFINITY } = command.opts<{ for?: number }>()
  // `launch.js` notices the end of npm or of the launcher only while the thread is not blocked.
  const parent = process.env.npm_command !== undefined || process.connected ? process.ppid : undefined
  const isOrphan = (): boolean => parent !== undefined && parent !== process.ppid
  limitWaits({ isOver: () => performance.now() > forMs || isInterrupted() || isOrphan(), block: withDefaultSignals })
  heartbeatStream = heartbeatStreamOf(command, traits)
  if (!traits.delaysHeartbeat) beginHeartbeat()
  return () => stopHeartbeat?.()
}

export function beginHeartbeat(): void {
  stopHeartbeat = heartbeatStream && startHeartbeat(heartbeatStream)
}

/** Progress belongs in standard output, because cron and scripts take any text in standard error for trouble. */
export function heartbeatStreamOf(command: Command, traits: HeartbeatTraits): 'stdout' | 'stderr' | undefined {
  // `check` parses its own flags.
  const has = (flag: string): boolean => Boolean(command.getOptionValue(flag)) || command.args.includes(`--${flag}`)
  const { isServer, printsData } = traits
  if (isServer || ['json', 'quiet', 'inspect', 'watch'].some(has)) return undefined
  return printsData || has('trace') ? 'stderr' : 'stdout'
}
