/**
 * Remembers the files that the nodes of a failed simulation have opened, although git ignores them. Such a file adds to the
 * fingerprint only once it differs from what the nodes saw first. So the discovery itself is no edit.
 */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { makeDirectory } from '../../base/make-directory.ts'
import { nameFor, remembered, writeWhole } from '../../base/scratch.ts'
import { userDirectory } from '../../base/user-directories.ts'
import { realPathOf } from '../../definitions/project/files/list-files.ts'
import { isWithin } from '../../machine/confinement/write-rule.ts'
import { contentOf } from './project-code.ts'

/** `counted` has the files that are in the fingerprint anyway. */
export function noteOpened(project: string, paths: readonly string[], counted: ReadonlyMap<string, string>): void {
  const others = paths.map(realPathOf).filter((path) => isWithin(path, project) && !counted.has(path))
  const hashes = Object.fromEntries(others.map((path) => [path, contentOf(path)]))
  try {
    makeDirectory(dirname(fileOf(project)), 0o700)
    writeWhole(fileOf(project), JSON.stringify({ ...hashes, ...openedIn(project) }))
  } catch {
    // Without a cache, these files count as on real processes.
  }
}

/** The first hash of each file, by its path. */
export function openedIn(project: string): Record<string, string> {
  try {
    return JSON.parse(readFileSync(fileOf(project), 'utf8'))
  } catch {
    return {}
  }
}

export function editsOfOpened(project: string): [path: string, hash: string][] {
  const editOf = ([path, first]: [string, string]): [string, string][] =>
    contentOf(path) === first ? [] : [[path, contentOf(path) ?? '']]
  return remembered(['opened', project], () => Object.entries(openedIn(project)).flatMap(editOf))
}

function fileOf(project: string): string {
  return join(userDirectory('XDG_CACHE_HOME') ?? '/dev/null', 'opened', nameFor(project))
}
