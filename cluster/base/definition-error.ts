import { masked } from './secrets.ts'

/** A mistake in a definition, which no repetition would change. */
export class DefinitionError extends Error {
  constructor(message: string, options?: ErrorOptions) {
    super(masked(message), options)
  }
}

/** A result of the wrong type. It is a failure of the system instead if the same operation has worked before. */
export class MalformedResult extends DefinitionError {}
