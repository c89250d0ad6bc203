/** The symbolic links in the path of a definition, such as `current/kv.yaml`. */
import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'

/** A typed path with a link: absolute, and from the directory of runs. */
export interface Link {
  readonly path: string
  readonly fromRoot: string
}

export function linksIn(paths: readonly string[], root: string): Link[] {
  const linked = [...new Set(paths)].filter((path) => realFile(path) !== path)
  return linked.map((path) => ({ path, fromRoot: relative(typedPath(root), path) }))
}

/** The absolute path with its links. After `cd current`, only the shell's `PWD` still has that link. */
export function typedPath(given: string): string {
  const path = resolve(process.env.PWD ?? '', given)
  return realFile(path) === realFile(given) ? path : resolve(given)
}

/** A link to a file in another directory stays, because the commands of a definition run beside the link. */
export function realFile(given: string): string {
  const path = resolve(given)
  if (!existsSync(path)) return path
  const [real, dir] = [realpathSync(path), realpathSync(dirname(path))]
  return dirname(real) === dir ? real : join(dir, basename(path))
}
