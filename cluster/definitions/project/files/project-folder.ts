/** Finds the project to which a definition or a source file belongs, in any language. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { packageRoot } from '../../../base/package-root.ts'
import { isSharedFolder, realPathOf, upwardsFrom } from './list-files.ts'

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
