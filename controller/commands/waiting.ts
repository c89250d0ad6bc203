/** What all commands have in common while they take long: they show that they are alive, and they can be stopped. */
import type { Command } from 'commander'
import { limitWaits } from '../../cluster/definitions/project/turns/wait-limit.ts'
import { startHeartbeat } from '../terminal/heartbeat.ts'
import { isInterrupted, withDefaultSignals } from '../terminal/interrupt.ts'
import { commands } from './index.ts'

let stopHeartbeat: (() => void) | undefined

/** Call this before the action of a command, and the returned function after it. */
export function watchCommand(command: Command): () => void {
  const { for: forMs = Number.POSITIVE_INFINITY } = command.opts<{ for?: number }>()
  // `launch.js` notices the end of npm or of the launcher only while the thread is not blocked.
  const parent = process.env.npm_command !== undefined || process.connected ? process.ppid : undefined
  const isOrphan = (): boolean => parent !== undefined && parent !== process.ppid
  limitWaits({ isOver: () => performance.now() > forMs || isInterrupted() || isOrphan(), block: withDefaultSignals })
  if (!commands[command.name()]?.delaysHeartbeat) beginHeartbeat(command)
  return () => stopHeartbeat?.()
}

export function beginHeartbeat(command: Command): void {
  const stream = heartbeatStreamOf(command)
  stopHeartbeat = stream && startHeartbeat(stream)
}

/** Progress belongs in standard output, because cron and scripts take any text in standard error for trouble. */
export function heartbeatStreamOf(command: Command): 'stdout' | 'stderr' | undefined {
  // `check` parses its own flags.
  const has = (flag: string): boolean => Boolean(command.getOptionValue(flag)) || command.args.includes(`--${flag}`)
  const { isServer, printsData } = commands[command.name()] ?? {}
  if (isServer || ['json', 'quiet', 'inspect', 'watch'].some(has)) return undefined
  return printsData || has('trace') ? 'stderr' : 'stdout'
}
