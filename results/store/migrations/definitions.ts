/** Converts the entries of `definitions.json`. */
import { resolve } from 'node:path'
import { type Link, linksIn } from '../../../cluster/base/links.ts'

interface StoredDefinition {
  readonly label: string
  readonly spellings: string[]
  readonly path: string
  readonly links?: Link[] | undefined
}

/**
 * 0.7.0 stored no link, but its typed paths show one. It gave each target of the link a label, and the first of them comes first.
 * A path counts only if it was typed in the project of the runs, or in a directory above the definition.
 */
export function migratedDefinitions<Stored extends StoredDefinition>(all: readonly Stored[], root: string) {
  const linked = all.map((each) => {
    const starts = [resolve(root, '../..'), ...(each.path.startsWith(`${process.cwd()}/`) ? ['.'] : [])]
    const paths = starts.flatMap((start) => each.spellings.map((name) => resolve(start, name)))
    return { ...each, links: each.links ?? linksIn(paths, root) }
  })
  return linked.sort((a, b) => Number(a.label.includes('@')) - Number(b.label.includes('@')))
}
