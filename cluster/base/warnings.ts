/** Warnings for the user. The command line prints them at once; `run` of the library returns them in its result. */
import { AsyncLocalStorage } from 'node:async_hooks'

const collected = new AsyncLocalStorage<string[]>()

export function warn(text: string): void {
  const warnings = collected.getStore()
  if (warnings === undefined) console.error(text)
  else warnings.push(text)
}

/** Adds the warnings of `work`, and of all that it starts, to `warnings`. Concurrent calls do not see each other's. */
export function collectingWarnings<Result>(warnings: string[], work: () => Result): Result {
  return collected.run(warnings, work)
}
