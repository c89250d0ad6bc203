/** Loads the user's modules. */
import { existsSync, statSync } from 'node:fs'
import { createRequire } from 'node:module'
import { inspect } from 'node:util'
import { DefinitionError } from './definition-error.ts'

const maxMegabytes = 64

/** Unlike `import`, this returns at once, so a system can be looked up like a built-in one. `subject` begins its error. */
export function loadModule(path: string, subject = 'it'): unknown {
  if (existsSync(path) && statSync(path).size > maxMegabytes * 1e6)
    throw new DefinitionError(`${subject} has more than ${maxMegabytes} MB, which is the limit`)
  try {
    return createRequire(import.meta.url)(path)
  } catch (error) {
    const text = error instanceof Error ? (error.stack ?? error.message) : inspect(error)
    throw new DefinitionError(`${subject} cannot be loaded: ${text.split('\n').slice(0, 6).join('\n')}`, {
      cause: error,
    })
  }
}
