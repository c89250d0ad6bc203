/** Source edits of a copy of a store, for hidden bugs and for false fixes. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export interface Edit {
  readonly file: string
  /** The text to replace. It must occur exactly once in the file. */
  readonly from: string
  readonly to: string
}

/** An error names only `owner` and the file, so that it reveals no edit. */
export function applyEdits(directory: string, edits: readonly Edit[], owner: string): void {
  for (const { file, from, to } of edits) {
    const parts = readFileSync(join(directory, file), 'utf8').split(from)
    if (parts.length !== 2)
      throw new Error(`an edit of ${owner} matches ${file} ${parts.length - 1} times; expected once`)
    writeFileSync(join(directory, file), parts.join(to))
  }
}
