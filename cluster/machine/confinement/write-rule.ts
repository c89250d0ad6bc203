/** Where one node may write. Real processes and the simulation ask the same function. */
import { dirname, join } from 'node:path'

/** All paths are absolute, and free of links. */
export interface WriteRule {
  /** The node's directory and log, and the paths that its definition names. */
  readonly named: readonly string[]
  readonly temporary: readonly string[]
  /** These folders may lie in temporary space, but are no part of it: a project in `/tmp`, or another node's directory. */
  readonly kept: readonly string[]
  /** The existing paths that contain `named` and `temporary`. The kernel can only allow writing to such a path and all below it. */
  readonly roots: readonly string[]
}

/** A change of a name creates, removes or replaces an entry of a folder. Any other one changes content or attributes. */
export interface Change {
  readonly path: string
  readonly isOfName: boolean
}

export function mayChange({ kept, named, roots, temporary }: WriteRule, { isOfName, path }: Change): boolean {
  const isTemporaryIn = (space: string): boolean =>
    isWithin(path, space) && !kept.some((each) => each !== space && isWithin(each, space) && isWithin(path, each))
  return (
    (named.some((each) => isWithin(path, each)) || temporary.some(isTemporaryIn)) &&
    roots.some((root) => isWithin(isOfName ? dirname(path) : path, root))
  )
}

export function isWithin(path: string, folder: string): boolean {
  return join(path, '/').startsWith(join(folder, '/'))
}

/** Leaves out each path that lies in another one. */
export function outermost(paths: readonly string[]): string[] {
  return [...new Set(paths)].filter((path) => !paths.some((other) => other !== path && isWithin(path, other)))
}
