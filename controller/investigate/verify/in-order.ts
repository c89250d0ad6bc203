/**
 * Passes simulated tries on in the order of their plans, whose ids count from 1. A time limit then drops all tries after
 * the first unfinished one, as it does with one job. Keeping the quick ones would bias a rate or a count of passes.
 */
export function inOrder<Finished extends { readonly run: { readonly id: string } }>(
  onTry: (finished: Finished) => void,
  isUrgent: (finished: Finished) => boolean,
): (finished: Finished) => void {
  const waiting = new Map<number, Finished | undefined>()
  let nextId = 1
  return (finished) => {
    const skipsQueue = isUrgent(finished)
    if (skipsQueue) onTry(finished)
    waiting.set(Number(finished.run.id), skipsQueue ? undefined : finished)
    for (; waiting.has(nextId); waiting.delete(nextId++)) {
      const first = waiting.get(nextId)
      if (first) onTry(first)
    }
  }
}
