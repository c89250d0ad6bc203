/** Builds a Go program for the simulation, once for each command. It changes neither the project nor the toolchain. */
import { writeFileSync } from 'node:fs'
import { basename, join, relative, resolve } from 'node:path'
import { nameFor, remembered, scratchFolder } from '../../../../base/scratch.ts'
import { askGo, GoFailed, linkGo, listPackages, type Package } from '../../../../definitions/project/go/go-command.ts'
import { flagValue, type GoBuild } from '../../../../definitions/project/go/go-run.ts'
import { nativeProgramOf } from '../../../../definitions/project/go/native.ts'
import { goSourcesOf } from '../../../../definitions/project/go/sources.ts'
import { type Refusal, SimulationRefused } from '../../../../interfaces/runtime.ts'
import type { GoProgram } from '../../guest/process.ts'
import { editedLibrary, knownVersions, UnknownSource } from './edits.ts'
import { type Overlay, overlayOf, selectFiles } from './linux-files.ts'
import { linkTo, replacing } from './module-cache.ts'

type GoEnv = Readonly<Record<(typeof settings)[number], string>>

const settings = ['GOVERSION', 'GOROOT', 'GOMOD', 'GOWORK', 'GOMODCACHE', 'GOFLAGS', 'CGO_ENABLED'] as const
const unsimulatedFlag = /^--?(race|msan|asan|overlay|exec|buildmode|linkshared)(=(?!false)|$)/

/** Throws `SimulationRefused` if the program can only run as a real process, and a `DefinitionError` if it does not compile. */
export function simulatedProgramOf(build: GoBuild): GoProgram {
  const result = remembered(['simulated Go', build], (): GoProgram | Refusal => {
    try {
      goSourcesOf(build) // The fingerprint must be that of the files which are compiled now.
      return built(build)
    } catch (error) {
      if (error instanceof SimulationRefused) return error.refusal
      if (!(error instanceof GoFailed)) throw error
      nativeProgramOf(build) // Throws if the mistake is in the program itself.
      return { why: `its Go code does not build for WebAssembly:\n${error.message}` }
    }
  })
  if ('why' in result) throw new SimulationRefused(result.why, result)
  return result
}

function built(given: GoBuild): GoProgram {
  const go: GoEnv = JSON.parse(askGo(given, ['env', '-json', ...settings]))
  refuseUnknown(go, given)
  const isInCache = (path = ''): boolean => path.startsWith(`${go.GOMODCACHE}/`)
  const root = isInCache(go.GOROOT) ? linkTo(go.GOROOT) : go.GOROOT
  const build = {
    ...given,
    go: join(root, 'bin/go'),
    env: { ...given.env, GOROOT: root, GOTOOLCHAIN: 'local', CGO_ENABLED: '0' },
  }
  if (go.CGO_ENABLED === '1') refuseCgo(build)
  const { changes, packages } = selectFiles(build)
  const edited = libraryOf(go, root)
  const modules = changes.flatMap(({ package: { Dir, Module } }) => (Module && isInCache(Dir) ? Module : []))
  const moduleFile = go.GOWORK.replace(/^off$/, '') || (flagValue(build.flags, '-modfile') ?? go.GOMOD)
  const overlay: Overlay = new Map([...edited, ...replacing(modules, resolve(build.directory, moduleFile), build)])
  for (const change of changes) {
    const { Dir = '', Module: { Dir: top = '' } = {} } = change.package
    const directory = isInCache(Dir) ? join(linkTo(top), relative(top, Dir)) : Dir
    for (const [path, text] of overlayOf(change, directory, edited)) overlay.set(path, text)
  }
  const folder = scratchFolder(['simulated Go files', given])
  const file = join(folder, 'program.wasm')
  // Stacks need the whole paths of the files.
  const flags = [...build.flags, '-trimpath=false', `-overlay=${written(overlay, folder)}`]
  const { failure, output } = linkGo({ ...build, flags, env: { ...build.env, GOOS: 'js', GOARCH: 'wasm' } }, file)
  if (failure) throw new GoFailed(output)
  const own = packages.filter((each) => isOwn(each, build) && !isInCache(each.Dir))
  return { file, name: programName(build), ownDirectories: own.flatMap(({ Dir }) => Dir ?? []) }
}

function refuseUnknown({ GOFLAGS, GOVERSION }: GoEnv, { flags }: GoBuild): void {
  const { newest, oldest } = knownVersions
  const minor = Number(/go1\.(\d+)/.exec(GOVERSION)?.[1])
  if (!(minor >= oldest && minor <= newest))
    throw new SimulationRefused(`its Go is ${GOVERSION}, and faultline can simulate Go 1.${oldest} to 1.${newest}`, {
      remedy: 'install one of these versions',
    })
  const flag = [...flags, ...GOFLAGS.split(' ')].find((each) => unsimulatedFlag.test(each))
  if (flag) throw new SimulationRefused(`it is built with ${flag.split('=')[0]}, which needs real processes`)
}

/** Without cgo, such a package would be left out, or be a stub. The standard library has complete replacements. */
function refuseCgo(build: GoBuild): void {
  const all = listPackages({ ...build, env: { ...build.env, GOOS: 'linux', CGO_ENABLED: '1' } }, '-deps')
  const user = all.find(({ CgoFiles, Standard }) => CgoFiles && !Standard)
  if (user)
    throw new SimulationRefused(`the package ${user.ImportPath} uses cgo in ${user.CgoFiles?.[0]}`, {
      remedy: 'put `CGO_ENABLED=0` before `go run` if the store works without it',
    })
}

function libraryOf({ GOVERSION }: GoEnv, root: string): Map<string, string> {
  try {
    return editedLibrary(join(root, 'src'))
  } catch (error) {
    if (!(error instanceof UnknownSource)) throw error
    throw new SimulationRefused(`faultline does not know the file ${error.message} of ${GOVERSION}`, {
      remedy: 'upgrade faultline, or install another release of Go',
    })
  }
}

/** A module in `vendor` has no directory. Without modules, the store is the code below the directory of the build. */
function isOwn({ Dir = '', Module, Standard }: Package, { directory }: GoBuild): boolean {
  if (Module) return Module.Dir !== undefined
  return !Standard && !/^\.\.|(^|\/)vendor\//.test(relative(directory, Dir))
}

function programName({ directory, targets: [first = ''] }: GoBuild): string {
  return basename(join(directory, first), '.go')
}

/** Returns the path of the file for `-overlay`. */
function written(overlay: Overlay, folder: string): string {
  const places = Array.from(overlay, ([path, text]) => {
    if (text === undefined) return [path, '']
    const place = join(folder, nameFor(path))
    writeFileSync(place, text)
    return [path, place]
  })
  const file = join(folder, 'overlay.json')
  writeFileSync(file, JSON.stringify({ Replace: Object.fromEntries(places) }))
  return file
}
