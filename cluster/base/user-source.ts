/** `defineWorkload` and `defineFault` wrap the user's functions. They note what they were given, so that an edit is noticed. */
import { fileURLToPath } from 'node:url'

/** A symbol, because the hashes of a definition's fields, which runs store, leave out such keys. */
export const userSource = Symbol.for('faultline.userSource')

export interface UserSource {
  readonly file: string
  readonly fields: object
}

/** The file that has called this function. */
export function callerOf(called: (...args: never[]) => unknown): string {
  const holder = { stack: '' }
  Error.captureStackTrace(holder, called)
  const [, file = 'an unknown file'] = /^\s+at (?:.*? \()?(.+?):\d+:\d+\)?$/m.exec(holder.stack) ?? []
  return file.startsWith('file:') ? fileURLToPath(file) : file
}

export function withSource<Part extends object>(part: Part, source: UserSource): Part {
  return { ...part, [userSource]: source }
}
