/** Reads the small files that users write: definitions, plans and known issues. */
import { readFileSync } from 'node:fs'

/** Throws an error of the class `Refusal` if the file is not UTF-8. The caller's message names the file. */
export function readText(path: string, Refusal: new (message: string) => Error = Error): string {
  const bytes = readFileSync(path)
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes)
  } catch {
    throw new Refusal('this file is not UTF-8; save it as UTF-8')
  }
}
