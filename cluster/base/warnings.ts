/**
 * Warnings for the user. The command line prints each one once; `run` of the library returns them in its result. Runs store
 * the warnings that were given while their definition was loaded (`controller/run/setup-warnings.ts`).
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { masked } from './secrets.ts'

const collected = new AsyncLocalStorage<string[]>()
const printed = new Set<string>()

export function warn(text: string): void {
  const warnings = collected.getStore()
  if (warnings !== undefined) return void warnings.push(text)
  if (!wasPrinted(text)) console.error(text)
  printed.add(text)
}

/** A stored warning has its secrets masked. */
export function wasPrinted(text: string): boolean {
  return printed.has(text) || [...printed].some((each) => masked(each) === masked(text))
}

/** Adds the warnings of `work`, and of all that it starts, to `warnings`. Concurrent calls do not see each other's. */
export function collectingWarnings<Result>(warnings: string[], work: () => Result): Result {
  return collected.run(warnings, work)
}
