/** Runs tasks side by side, where each task is chosen only when there is room for it. */
import PQueue from 'p-queue'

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
  const queue = new PQueue()
  const errors: unknown[] = []
  const fail = (error: unknown): unknown => errors.push(error) === 1 && onError?.()
  const fill = (): void => {
    try {
      while (errors.length === 0 && (queue.pending === 0 || queue.pending < limit())) {
        const task = next(queue.pending)
        if (task === undefined) return
        void queue.add(() => task.catch(fail))
      }
    } catch (error) {
      fail(error)
    }
  }
  queue.addEventListener('next', fill)
  using _poll = setInterval(fill, pollMs)
  fill()
  while (queue.pending > 0) await queue.onIdle()
  if (errors.length > 0) throw errors[0]
}
