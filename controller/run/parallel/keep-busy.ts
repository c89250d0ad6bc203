/** Runs tasks side by side. */

/** A limit may rise while the tasks run. */
const pollMs = 500

/**
 * Keeps up to `limit()` tasks running. `next` gets their number, and starts one more or returns `undefined`. It is asked
 * again after each task, because a result can call for more. Resolves when none runs and `next` starts none.
 *
 * After an error, no further task starts. `onError` can end the others, and the error is thrown when they have ended.
 */
export async function keepBusy(
  limit: () => number,
  next: (running: number) => Promise<unknown> | undefined,
  onError?: () => unknown,
): Promise<void> {
  const errors: unknown[] = []
  let running = 0
  let wake = (): void => undefined
  const fail = (error: unknown): unknown => errors.push(error) === 1 && onError?.()
  const watch = async (task: Promise<unknown>): Promise<void> => {
    running++
    await task.catch(fail)
    running--
    wake()
  }
  const timer = setInterval(() => wake(), pollMs)
  try {
    for (;;) {
      let task: Promise<unknown> | undefined
      try {
        task = errors.length === 0 && (running === 0 || running < limit()) ? next(running) : undefined
      } catch (error) {
        fail(error)
      }
      if (task !== undefined) void watch(task)
      else if (running === 0) break
      else await new Promise<void>((resolve) => (wake = resolve))
    }
  } finally {
    clearInterval(timer)
  }
  if (errors.length > 0) throw errors[0]
}
