/**
 * Converts Ctrl-C and SIGTERM to an abort signal. After the first one, a run heals all faults, stops its nodes, and
 * still checks its history.
 */
import { once } from 'node:events'
import { constants } from 'node:os'
import { setImmediate as nextTurn } from 'node:timers/promises'

export interface Interrupt {
  /** Aborted by the first Ctrl-C. */
  readonly signal: AbortSignal
  /** Resolves at the next Ctrl-C. Resolves at once after a SIGTERM, which is usually sent only once. */
  next(): Promise<void>
}

/**
 * Signals within this time count as one. A single Ctrl-C may arrive several times: from the terminal, from npm and from
 * the launcher.
 */
const sameMs = 100

const signals = ['SIGINT', 'SIGTERM'] as const
let hasSignal = false

/**
 * With `isAfterPlanning`, signals end the process at once until the caller first awaits
 * something. Its planning may block the thread for a build, and leaves nothing to clean up.
 */
export function interruptSignal({ isAfterPlanning = false } = {}): Interrupt {
  const controller = new AbortController()
  const waiting = new Set<() => void>()
  let count = 0
  let lastMs = Number.NEGATIVE_INFINITY
  let isTerminated = false
  const onSignal = (signal: NodeJS.Signals): void => {
    hasSignal = true
    isTerminated ||= signal === 'SIGTERM'
    const nowMs = performance.now()
    const isSame = nowMs - lastMs < sameMs
    lastMs = nowMs
    if (isSame) return
    count++
    for (const resolve of waiting) resolve()
    waiting.clear()
    if (count === 1) controller.abort()
    // The third Ctrl-C ends the process at once. The nodes die with it.
    if (count === 3) process.exit(130)
  }
  const listen = (): void => {
    for (const signal of signals) process.on(signal, onSignal)
  }
  if (isAfterPlanning) queueMicrotask(listen)
  else listen()
  return {
    signal: controller.signal,
    next: () => (isTerminated ? Promise.resolve() : new Promise((resolve) => waiting.add(resolve))),
  }
}

/**
 * For work that cannot be cancelled, and leaves nothing to clean up. Returns `undefined` after Ctrl-C or SIGTERM. The work
 * may then still be running, so the command must end the process.
 */
export async function unlessInterrupted<Result>(work: () => Promise<Result>): Promise<Result | undefined> {
  if (hasSignal) return undefined
  const first = Promise.race([once(interruptSignal().signal, 'abort').then(() => undefined), work()])
  await Promise.allSettled([first])
  // Ctrl-C also ends a build that blocks the thread. Its error comes first, and the signal within two turns of the event loop.
  await nextTurn()
  await nextTurn()
  return hasSignal ? undefined : first
}

/** Lets Ctrl-C and SIGTERM end the process with their usual exit codes, but only after its listeners of `exit` have run. */
export function exitOnSignals(): void {
  for (const signal of signals) process.once(signal, () => process.exit(128 + constants.signals[signal]))
}

export function isInterrupted(): boolean {
  return hasSignal
}

/** No listener can run while `wait` blocks the thread, so Ctrl-C and SIGTERM end the process at once during that time. */
export function withDefaultSignals(wait: () => void): void {
  const removed = signals.flatMap((signal) => process.listeners(signal).map((listener) => ({ signal, listener })))
  for (const { signal, listener } of removed) process.off(signal, listener)
  try {
    wait()
  } finally {
    for (const { signal, listener } of removed) process.on(signal, listener)
  }
}
