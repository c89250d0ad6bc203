/**
 * Makes a build for WebAssembly compile the files that each package has on Linux. The program then makes the system calls of
 * Linux, and no library can fall back to a stub for other systems, such as one that syncs nothing. There are two exceptions:
 *
 * 1. The runtime, and the packages below it, stay those for WebAssembly.
 * 2. A library with assembly for amd64 gets its files for Linux on a similar processor, for which hardly any has assembly.
 *    The standard library has its own for WebAssembly.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { listPackages, type Package } from '../../../../definitions/project/go/go-command.ts'
import type { GoBuild } from '../../../../definitions/project/go/go-run.ts'
import { overlayFile } from './edits.ts'

/** The text of each file by its path, or `undefined` to hide it. */
export type Overlay = Map<string, string | undefined>

export interface Selection {
  /** All packages of the program. */
  readonly packages: readonly Package[]
  /** The packages whose files differ from those that Go would take. */
  readonly changes: readonly Change[]
}

interface Change {
  readonly package: Package
  readonly added: readonly string[]
  readonly hidden: readonly string[]
}

const [native, portable] = ['linux/amd64', 'linux/mips64le']

/** The assembly of these packages only enters the kernel, and the overlay has a replacement for it. */
const systemCalls = /^syscall$|(^|\/)golang\.org\/x\/sys\/unix$/

export function selectFiles(build: GoBuild): Selection {
  const runtime = packagesOn('js/wasm', { ...build, targets: ['runtime'] })
  const listed = { native: packagesOn(native, build), portable: packagesOn(portable, build) }
  const names = [...new Set([...listed.native.keys(), ...listed.portable.keys()])].filter(
    (name) => !runtime.has(name) && !name.startsWith('internal/runtime/'),
  )
  const completed = (platform: string, known = packagesOn(platform, build)): ReadonlyMap<string, Package> => {
    const targets = names.filter((name) => !known.has(name))
    return new Map([...known, ...(targets.length > 0 ? packagesOn(platform, { ...build, targets }, '-find') : [])])
  }
  const [onLinux, known] = [completed(native, listed.native), completed('js/wasm')]
  const packages = names.flatMap((name) => {
    const [own, usual] = [onLinux.get(name), known.get(name)]
    if (own && systemCalls.test(name)) return { ...own, SFiles: [] }
    if (String(own?.SFiles) === String(usual?.SFiles)) return own ?? []
    const other = own?.Standard ? undefined : listed.portable.get(name)
    return (String(other?.SFiles) === String(usual?.SFiles) && other) || usual || []
  })
  const changes = packages.flatMap((own) => {
    const [wanted, given] = [new Set(filesOf(own)), new Set(filesOf(known.get(own.ImportPath) ?? own))]
    const [added, hidden] = [[...wanted.difference(given)], [...given.difference(wanted)]]
    return added.length + hidden.length > 0 ? { package: own, added, hidden } : []
  })
  return { packages, changes }
}

/** By their import paths. `platform` is such as `linux/amd64`. */
function packagesOn(platform: string, build: GoBuild, flag: '-deps' | '-find' = '-deps'): Map<string, Package> {
  const [GOOS = '', GOARCH = ''] = platform.split('/')
  const all = listPackages({ ...build, env: { ...build.env, GOOS, GOARCH } }, flag)
  return new Map(all.map((each) => [each.ImportPath, each]))
}

function filesOf({ GoFiles = [], SFiles = [] }: Package): string[] {
  return [...GoFiles, ...SFiles]
}

/** `directory` is where the build finds the package. `edited` has the files whose text is not that on the disk. */
export function overlayOf(change: Change, directory: string, edited: ReadonlyMap<string, string>): Overlay {
  const overlay: Overlay = new Map(change.hidden.map((name) => [join(directory, name), undefined]))
  for (const name of change.added) {
    const path = join(directory, name)
    const text = edited.get(path) ?? readFileSync(path, 'utf8')
    // The name of a file, such as `sync_linux.go`, is a constraint too.
    overlay.set(path.replace(/(\.[^/]*)$/, '_$1'), `//line ${path}:1\n${withoutConstraints(text)}`)
  }
  const { ImportPath: name } = change.package
  // Only a package with an assembly file may declare a function without a body.
  if (systemCalls.test(name))
    overlay.set(join(directory, 'faultline.s'), name === 'syscall' ? '' : overlayFile('unix.s'))
  return overlay
}

/** A version that the constraint requires is also that of the file's language, so it stays. */
function withoutConstraints(text: string): string {
  return text.replace(/^\uFEFF/, '').replace(/^\/\/( \+build|go:build) .*/gm, (line) => {
    const [, version] = /(?:go:build|&&) (go1\.\d+)(?= &&|\s*$)/.exec(line) ?? []
    return version ? `//go:build ${version}` : '//'
  })
}
