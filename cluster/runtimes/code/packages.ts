/** Finds the packages that are installed for a project, from which its nodes may read. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { entriesOf, realPathOf, upwardsFrom } from '../../definitions/project/files/list-files.ts'

/**
 * The npm packages that a project declares, with their dependencies. Most development packages are tools, so they count without
 * theirs. A project without a manifest may use all that it has installed.
 */
export function packagesOf(project: string): string[] {
  const installed = (names: readonly string[], from: string): string[] =>
    names
      .filter((name) => name !== 'faultline' && !name.startsWith('.'))
      .flatMap(
        (name) =>
          upwardsFrom(from)
            .map((each) => join(each, 'node_modules', name))
            .find(existsSync) ?? [],
      )
      .map(realPathOf)
  const needed = ['dependencies', 'optionalDependencies']
  const all = entriesOf(join(project, 'node_modules')).map(({ name }) => name)
  const found = new Set(installed(declaredIn(project, needed) ?? all, project))
  for (const each of found) for (const other of installed(declaredIn(each, needed) ?? [], each)) found.add(other)
  return [...found, ...installed(declaredIn(project, ['devDependencies']) ?? [], project)]
}

/** Returns `undefined` without a readable manifest. */
function declaredIn(directory: string, fields: readonly string[]): string[] | undefined {
  try {
    const manifest = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'))
    return fields.flatMap((field) => Object.keys(manifest[field] ?? {}))
  } catch {
    return undefined
  }
}
