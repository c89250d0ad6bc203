/**
 * Native addons cannot be simulated. A package that tries one while it loads gets an error, so that it can fall back to
 * JavaScript. The store's own code never gets that error, because it might fall back to something less durable.
 */
import Module from 'node:module'
import { inspect } from 'node:util'
import type { Refusal } from '../../../interfaces/runtime.ts'
import { importerOf, packageOf } from './importers.ts'
import { importedUrls } from './modules.ts'
import { frames, isInPackage } from './own-code.ts'
import { exited, type Process } from './process.ts'
import { describe, refuse } from './refusals.ts'
import { addonRemedy } from './remedies.ts'
import { type Original, outside, replace, replaceIo } from './replace.ts'

const message = 'native addons are not simulated'

interface Attempt {
  refusal(): Refusal
  readonly uptimeUs: number
  /** Set when a module has finished loading in spite of the error. */
  isHandled?: boolean
}

/** The last addon that each process has tried. */
const attempts = new WeakMap<Process, Attempt>()
/** The id of the first process that has tried one. A store that needs the addon fails already there. */
const firstPids = new WeakMap<Process['machine'], number>()

export function failAddons(): void {
  replaceIo(process, 'dlopen', (self, _module: unknown, path: string) => {
    const what = `loads the native addon ${path}`
    const remedy = addonRemedy(path)
    if (!isLoadingPackage()) refuse(self, what, remedy)
    if (!firstPids.has(self.machine)) firstPids.set(self.machine, self.options.pid)
    attempts.set(self, { refusal: refusalFor(describe(self, what), remedy), uptimeUs: self.uptimeUs })
    throw Object.assign(new Error(`${path}: ${message}`), { code: 'ERR_DLOPEN_FAILED' })
  })
  const load: Original = replace(Module, '_load', (self, name: string, parent?: Module, ...more: unknown[]) => {
    const before = attempts.get(self)
    const newAttempt = () => (attempts.get(self) === before ? undefined : attempts.get(self))
    try {
      const exports = load(name, parent, ...more)
      const attempt = newAttempt()
      if (attempt) attempt.isHandled = true
      return exports
    } catch (error) {
      const attempt = newAttempt()
      if (attempt === undefined || attempt.isHandled || isInPackage(parent?.filename ?? '')) throw error
      const { why, remedy } = attempt.refusal()
      self.refuse(why, remedy)
      throw exited
    }
  })
}

/** Returns the refusal if a process exits for lack of an addon: right after a first attempt, or with its error. */
export function missedAddon(self: Process, error: unknown): Refusal | undefined {
  const attempt = attempts.get(self)
  if (attempt === undefined) return undefined
  const isAtOnce = firstPids.get(self.machine) === self.options.pid && attempt.uptimeUs === self.uptimeUs
  return isAtOnce || inspect(error).includes(message) ? attempt.refusal() : undefined
}

/** Adds the program's import if its code is not on the stack. That reads files, so it waits until the addon is missed. */
function refusalFor(why: string, remedy: string | undefined): () => Refusal {
  const files = frames().filter((frame) => !frame.startsWith('node:'))
  const name = files.every(isInPackage) ? packageOf(files.at(-1) ?? '') : undefined
  const urls = importedUrls()
  return () => {
    const importer = name && outside(() => importerOf(name, urls))
    return { why: importer ? `${why}, imported from ${importer}` : why, remedy }
  }
}

/** False if the store's own code has called a function that needs the addon, such as the constructor of a database. */
function isLoadingPackage(): boolean {
  const all = frames()
  const own = all.findIndex((frame) => !frame.startsWith('node:') && !isInPackage(frame))
  return own < 0 || (all[own - 1]?.startsWith('node:internal/modules/') ?? false)
}
