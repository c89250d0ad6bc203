/** Finds the folders from which nodes may read: their projects, and the packages that are installed for them. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { delimiter, dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { packageRoot } from '../../base/package-root.ts'
import { remembered } from '../../base/scratch.ts'
import { entriesOf, isSharedFolder, realPathOf } from '../../definitions/project/list-files.ts'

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

export interface Python {
  /** The interpreter, and the variables of its command. */
  readonly program: string
  readonly env: Readonly<Record<string, string | null>>
  readonly directory: string
}

const printsPath = `import sys
for path in sys.path[1:]:
  if path.endswith('-packages') or not path.startswith(sys.base_prefix + '/lib'): print(path)`

/** Asks the interpreter, which knows its environment. Leaves out the standard library. */
export function searchPathOf({ directory, env, program }: Python): string[] {
  const given = env.PYTHONPATH ?? process.env.PYTHONPATH ?? ''
  const usual = remembered(['search path', program, directory, process.env.PATH], () => {
    const options = { cwd: directory, encoding: 'utf8', timeout: 60_000 } as const
    const { error, stdout } = spawnSync(program, ['-E', '-c', printsPath], options)
    return error ? [] : stdout.split('\n').filter(Boolean)
  })
  return [...given.split(delimiter).flatMap((path) => (path === '' ? [] : resolve(directory, path))), ...usual]
}

/** Whether a folder of Python's search path has the packages of the whole machine or user. */
export function isOfMachine(folder: string): boolean {
  return folder.endsWith('-packages') && !existsSync(join(folder, '../../../pyvenv.cfg'))
}

function upwardsFrom(directory: string): string[] {
  return dirname(directory) === directory ? [directory] : [directory, ...upwardsFrom(dirname(directory))]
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
