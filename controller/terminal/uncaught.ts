/**
 * Errors that no code catches, such as an `error` event of a client library or a promise that is never awaited. The
 * command line passes them to the runs in progress, which end as `harness`. The library installs no handler, because
 * the process belongs to its caller.
 */
import { fileURLToPath } from 'node:url'
import { packageRoot } from '../../cluster/base/package-root.ts'
import { describeThrown } from '../../cluster/interfaces/user-code.ts'
import { readable } from '../../cluster/machine/processes/program-output.ts'

export interface UncaughtHandlers {
  /** Called for an error in faultline's own code. The state of a run is then unknown, so it cannot be ended in order. */
  onBug(error: unknown): void
  /** Called for any other error. `isInRun`: a run has taken it as the cause of its outcome. */
  onMistake(what: string, isInRun: boolean): void
}

const listeners = new Set<(what: string) => void>()

/** Calls `listener` for each uncaught error, until the returned function is called. */
export function onUncaught(listener: (what: string) => void): () => void {
  listeners.add(listener)
  return () => void listeners.delete(listener)
}

/** Replaces the default of Node.js, which exits with 1, the code of an illegal history. */
export function handleUncaught({ onBug, onMistake }: UncaughtHandlers): void {
  const report = (how: string, error: unknown): void => {
    const what = readable(`${how}: ${describeThrown(error)}`)
    onMistake(what, listeners.size > 0)
    for (const listener of listeners) listener(what)
  }
  process.on('uncaughtException', (error) =>
    isOwnBug(error) ? onBug(error) : report('an error was not caught', error),
  )
  // The stack does not show who forgot the `await`: users also call faultline's clients.
  process.on('unhandledRejection', (error) => report('a rejected promise was not awaited', error))
}

const ownFolders = ['checker', 'cluster', 'workloads', 'nemesis', 'results', 'controller', 'dist'].flatMap((name) => {
  const url = new URL(`${name}/`, packageRoot)
  return [url.href, fileURLToPath(url)]
})

/** Whether faultline threw the error without a call from the user's code. A failed system call is not a bug. */
export function isOwnBug(error: unknown): boolean {
  if (!(error instanceof Error) || 'syscall' in error) return false
  const frames = (error.stack ?? '').split('\n').filter((line) => /^\s+at (?!.*\bnode:).*:\d+:\d+\)?$/.test(line))
  const isOwn = (frame: string): boolean => ownFolders.some((folder) => frame.includes(folder))
  return isOwn(frames[0] ?? '') && frames.every((frame) => isOwn(frame) || frame.includes('/node_modules/'))
}
