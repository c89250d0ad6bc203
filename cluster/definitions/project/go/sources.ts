/** Asks Go which of the user's own files it compiles, and which programs a project has. */
import { copyFileSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { DefinitionError } from '../../../base/definition-error.ts'
import { makeDirectory } from '../../../base/make-directory.ts'
import { remembered, scratchFolder } from '../../../base/scratch.ts'
import { isFile, realPathOf, upwardsFrom } from '../files/list-files.ts'
import { askGo, fileFields, listPackages } from './go-command.ts'
import { flagValue, type GoBuild } from './go-run.ts'

/**
 * The inputs of a build outside the standard library and the module cache, each with the path of a copy. The copies are made
 * once for each command, as the program is, so later edits do not reach them. Empty if Go cannot list the files.
 *
 * Call this before a build. Otherwise the copies could have an edit that the program lacks.
 */
export function goSourcesOf(build: GoBuild): Map<string, string> {
  const copyAll = (): [path: string, copy: string][] => {
    const folder = scratchFolder(['copies of Go sources', build])
    return unlessGoFails(() => inputsOf(build)).map((path) => {
      makeDirectory(dirname(join(folder, path)), 0o700)
      copyFileSync(path, join(folder, path))
      return [path, join(folder, path)]
    })
  }
  return new Map(remembered(['Go sources', build], copyAll))
}

export interface MainPackage {
  readonly importPath: string
  /** As `go run` takes it in the given directory, such as `./cmd/kvd`. */
  readonly target: string
}

/** The programs of the module around this directory. Empty without a module, or without Go. */
export function mainPackagesOf(given: string): MainPackage[] {
  const directory = realPathOf(given)
  const root = upwardsFrom(directory).find((each) => isFile(join(each, 'go.mod')) || isFile(join(each, 'go.work')))
  if (root === undefined) return []
  // Advice is not worth a download.
  const env = { GOOS: 'linux', GOPROXY: 'off' }
  const targets = [isFile(join(root, 'go.mod')) ? './...' : 'work']
  const all = unlessGoFails(() => listPackages({ go: 'go', directory: root, flags: [], targets, env }, '-find'))
  return all
    .filter(({ Name }) => Name === 'main')
    .map(({ Dir = root, ImportPath }) => {
      const path = relative(directory, Dir) || '.'
      return { importPath: ImportPath, target: /^\.\.?(\/|$)/.test(path) ? path : `./${path}` }
    })
}

function inputsOf(build: GoBuild): string[] {
  const settings: Record<string, string> = JSON.parse(askGo(build, ['env', '-json']))
  const { GOMOD = '', GOMODCACHE = '', GOWORK = '' } = settings
  const isOwn = (path: string): boolean => !path.startsWith(`${GOMODCACHE}/`) || GOMODCACHE === ''
  const packages = listPackages({ ...build, env: { ...build.env, GOOS: 'linux' } }, '-deps').filter(
    ({ Standard }) => !Standard,
  )
  const sources = packages.flatMap((each) =>
    fileFields.flatMap((field) => each[field] ?? []).map((name) => resolve(each.Dir ?? build.directory, name)),
  )
  const modules = [GOMOD, flagValue(build.flags, '-modfile'), ...packages.map(({ Module }) => Module?.GoMod)]
  const manifests = [GOWORK, ...modules]
    .flatMap((path) => (path ? resolve(build.directory, path) : []))
    .flatMap((path) => [path, sumsOf(path), join(dirname(path), 'vendor/modules.txt')])
  return [...new Set([...sources, ...manifests])].filter((path) => isOwn(path) && isFile(path))
}

/** The checksums of `go.mod` are in `go.sum`, and those of `go.work` in `go.work.sum`. */
function sumsOf(manifest: string): string {
  return join(dirname(manifest), `${basename(manifest, '.mod')}.sum`)
}

/** The build reports that. */
function unlessGoFails<Item>(list: () => Item[]): Item[] {
  try {
    return list()
  } catch (error) {
    if (error instanceof DefinitionError) return []
    throw error
  }
}
