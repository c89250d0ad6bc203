/** Loads the user's modules. */
import { createRequire } from 'node:module'
import { DefinitionError } from './definition-error.ts'

/** Unlike `import`, this returns at once, so a system can be looked up like a built-in one. `subject` begins its error. */
export function loadModule(path: string, subject = 'it'): unknown {
  try {
    return createRequire(import.meta.url)(path)
  } catch (error) {
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
    throw new DefinitionError(`${subject} cannot be loaded: ${text.split('\n').slice(0, 6).join('\n')}`, {
      cause: error,
    })
  }
}
