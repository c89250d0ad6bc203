/** Asks git for the revision of the tested store. */
import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve, sep } from 'node:path'
import { git } from '../../cluster/base/git.ts'
import type { SystemKind } from '../../cluster/interfaces/system-kind.ts'
import { isDefinitionFile } from '../../cluster/systems/load.ts'
import { campaignsRootOf, type Revision } from '../../results/store/run.ts'
import { inlineSystem } from '../planning/inputs/parts.ts'
import { gitState } from './environment.ts'

/** Returns `undefined` if no repository says which code runs, as for an installed server or a cluster that already runs. */
export function revisionOf(system: string, kind: SystemKind, root: string): Revision | undefined {
  if (kind.runtimes.real?.startsNodes === false) return undefined
  if (isDefinitionFile(system)) return revisionAt(system, root)
  if (system === inlineSystem || kind.source === 'project') return revisionAt('.', root)
  return kind.source === 'faultline' ? gitState() : undefined
}

/**
 * The revision of the repository that contains `given`, a definition or `.`. As in `git describe --dirty`, untracked files
 * are no changes, unless the definition is one. Neither are the results in `root`, which may have been committed.
 */
export function revisionAt(given: string, root: string): Revision | undefined {
  const path = realPath(given)
  const [dir, name] = given === '.' ? [path, '.'] : [dirname(path), `./${basename(path)}`]
  const [top, commit] = git(dir, 'rev-parse', '--show-toplevel', 'HEAD')?.split('\n') ?? []
  if (top === undefined || commit === undefined) return undefined
  if (!git(dir, '--literal-pathspecs', 'ls-files', name)) {
    // An ignored definition, such as one in node_modules, is no part of this repository.
    return git(dir, 'check-ignore', name) ? undefined : { commit, dirty: true }
  }
  const changes = git(dir, 'status', '--porcelain', '-z', '--no-renames', '--untracked-files=no')
  if (changes === undefined) return undefined
  const outputs = [root, campaignsRootOf(root)].map(realPath).filter((output) => !isWithin(path, output))
  const changed = changes.split('\0').flatMap((line) => (line === '' ? [] : join(top, line.slice('XY '.length))))
  return { commit, dirty: changed.some((file) => !outputs.some((output) => isWithin(file, output))) }
}

function realPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : resolve(path)
}

function isWithin(path: string, dir: string): boolean {
  return `${path}${sep}`.startsWith(`${dir}${sep}`)
}
