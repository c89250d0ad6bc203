/** Finds the folders from which nodes may read: their projects, and the packages that are installed for them. */
import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { packageRoot } from '../../base/package-root.ts'
import { entriesOf, isSharedFolder, realPathOf, upwardsFrom } from '../../definitions/project/list-files.ts'

/** The outermost of these manifests describes a workspace. */
const ofWorkspace = ['go.mod', 'Cargo.toml', 'pom.xml', 'build.gradle', 'build.gradle.kts', 'mix.exs', 'deps.edn']
const ofProject = ['package.json', 'pyproject.toml', 'setup.py', 'Gemfile', '.git']
const ownPackage = resolve(fileURLToPath(packageRoot))

/** The workspace, package or repository around a directory, or else that directory. */
export function projectOf(directory: string): string {
  const above = upwardsFrom(realPathOf(directory))
  const inner = above.slice(
    0,
    above.findIndex((each) => isSharedFolder(each) || each === ownPackage),
  )
  const has = (names: readonly string[]) => (folder: string) => names.some((name) => existsSync(join(folder, name)))
  return inner.findLast(has(ofWorkspace)) ?? inner.find(has(ofProject)) ?? realPathOf(directory)
}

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
