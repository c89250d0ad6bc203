/**
 * Converts Ctrl-C and SIGTERM to an abort signal. After the first one, a run heals all faults, stops its nodes, and
 * still checks its history.
 */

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
const listeners = new Set<(signal: NodeJS.Signals) => void>()

/**
 * Each command calls this once. With `isAfterPlanning`, signals end the process at once until the caller first awaits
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
    listeners.add(onSignal)
    for (const signal of signals) process.on(signal, onSignal)
  }
  if (isAfterPlanning) queueMicrotask(listen)
  else listen()
  return {
    signal: controller.signal,
    next: () => (isTerminated ? Promise.resolve() : new Promise((resolve) => waiting.add(resolve))),
  }
}

/** From now on, Ctrl-C and SIGTERM end the process at once again. For work that leaves nothing to clean up. */
export function endAtSignals(): void {
  for (const listener of listeners) for (const signal of signals) process.off(signal, listener)
  listeners.clear()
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
