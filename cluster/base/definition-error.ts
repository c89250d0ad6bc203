import { masked } from './secrets.ts'

/** A mistake in a definition, which no repetition would change. */
export class DefinitionError extends Error {
  constructor(message: string, options?: ErrorOptions) {
    super(masked(message), options)
  }
}
