/** `defineWorkload`, `defineFault` and `defineScenario` note what they were given, so that an edit is noticed. */
import { fileURLToPath } from 'node:url'

/** A symbol, because the hashes of a definition's fields, which runs store, leave out such keys. */
export const userSource = Symbol.for('faultline.userSource')

export interface UserSource {
  readonly file: string
  readonly fields: object
}

/** The file that has called this function. */
export function callerOf(called: (...args: never[]) => unknown): string {
  return placeOfCaller(called).file
}

export function placeOfCaller(called: (...args: never[]) => unknown): { file: string; line: number } {
  const holder = { stack: '' }
  Error.captureStackTrace(holder, called)
  const [, file = 'an unknown file', line = 0] = /^\s+at (?:.*? \()?(.+?):(\d+):\d+\)?$/m.exec(holder.stack) ?? []
  return { file: file.startsWith('file:') ? fileURLToPath(file) : file, line: Number(line) }
}

export function withSource<Part extends object>(part: Part, source: UserSource): Part {
  return { ...part, [userSource]: source }
}
