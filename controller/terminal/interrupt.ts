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

/** Each command calls this once. */
export function interruptSignal(): Interrupt {
  const controller = new AbortController()
  const waiting = new Set<() => void>()
  let count = 0
  let lastMs = Number.NEGATIVE_INFINITY
  let isTerminated = false
  const onSignal = (signal: NodeJS.Signals): void => {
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
  process.on('SIGINT', onSignal)
  process.on('SIGTERM', onSignal)
  return {
    signal: controller.signal,
    next: () => (isTerminated ? Promise.resolve() : new Promise((resolve) => waiting.add(resolve))),
  }
}
