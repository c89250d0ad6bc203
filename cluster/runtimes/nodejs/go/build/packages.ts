/** Asks the `go` command which files each package of a program has on a platform. */
import { spawnSync } from 'node:child_process'
import type { GoBuild } from '../../../../definitions/project/go/go-run.ts'
import { environmentWith } from '../../../../definitions/project/scripts/recorder.ts'

export interface Module {
  readonly Path: string
  readonly Version?: string
  readonly Dir?: string
  readonly GoMod?: string
}

/** The fields of `go list -json`. */
export interface Package {
  readonly ImportPath: string
  readonly Dir?: string
  readonly Standard?: true
  readonly Module?: Module
  readonly GoFiles?: readonly string[]
  readonly CgoFiles?: readonly string[]
  readonly SFiles?: readonly string[]
}

export type Packages = ReadonlyMap<string, Package>

/** The `go` command has failed. The message has its output. */
export class GoFailed extends Error {}

const fields = ['ImportPath', 'Dir', 'Standard', 'Module', 'GoFiles', 'CgoFiles', 'SFiles']

/** The packages of the program, by their import paths. `only` lists these packages instead. */
export function packagesOn(platform: string, build: GoBuild, only?: readonly string[]): Packages {
  const [GOOS = '', GOARCH = ''] = platform.split('/')
  const listed = only ? ['-find', ...only] : ['-deps', ...build.targets]
  const words = ['list', '-e', '-buildvcs=false', `-json=${fields}`, ...build.flags, ...listed]
  const output = askGo({ ...build, env: { ...build.env, GOOS, GOARCH } }, words)
  const all: Package[] = JSON.parse(`[${output.replaceAll('\n}\n{', '},{')}]`)
  return new Map(all.map((each) => [each.ImportPath, each]))
}

/** Returns the standard output of a `go` command. */
export function askGo({ directory, env, go }: GoBuild, words: readonly string[]): string {
  const options = { cwd: directory, env: { ...environmentWith(env), PWD: directory }, maxBuffer: 1 << 28 }
  const { error, status, stderr, stdout } = spawnSync(go, words, { ...options, encoding: 'utf8' })
  if (status !== 0) throw new GoFailed(error?.message ?? stderr.trim())
  return stdout
}
