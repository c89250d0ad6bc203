/** Runs the `go` command of a build. Each function throws a `DefinitionError` if Go is not installed. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { whileBuilding } from '../../../base/building.ts'
import { DefinitionError } from '../../../base/definition-error.ts'
import { scratchFile } from '../../../base/scratch.ts'
import { masked } from '../../../base/secrets.ts'
import { environmentWith, type Recording, record } from '../scripts/recorder.ts'
import { flagValue, type GoBuild } from './go-run.ts'

/** The ignored files are among them, because other settings, such as those of the simulation, may select them. */
export const fileFields = [
  'GoFiles',
  'CgoFiles',
  'IgnoredGoFiles',
  'InvalidGoFiles',
  'CFiles',
  'CXXFiles',
  'HFiles',
  'SFiles',
  'SysoFiles',
  'EmbedFiles',
] as const

export interface Module {
  readonly Path: string
  readonly Dir?: string
  readonly GoMod?: string
}

/** The fields of `go list -json`. */
export type Package = Partial<Record<(typeof fileFields)[number], readonly string[]>> & {
  readonly ImportPath: string
  readonly Dir?: string
  readonly Name?: string
  readonly Standard?: true
  readonly Module?: Module
}

/** The message has the output of the command. */
export class GoFailed extends DefinitionError {}

/**
 * Builds the program with `go run`, which keeps even the linked program in Go's own cache, unlike `go build`. Copies it to
 * `path` instead of running it. If that is a folder, the program keeps the name that Go has given it.
 */
export function linkGo(build: GoBuild, path: string): Recording {
  const { directory, env, go, targets } = build
  const copy = scratchFile('copy-program', 'cp -f "$1" "$FAULTLINE_PROGRAM"\n')
  return record({
    words: [go, 'run', ...readOnlyFlags(build), `-exec=/bin/sh '${copy}'`, ...targets],
    env: { ...env, FAULTLINE_PROGRAM: path },
    directory,
  })
}

/** The targets of the build, and with `-deps` the packages that they import. */
export function listPackages(build: GoBuild, flag: '-deps' | '-find'): Package[] {
  const fields = ['Dir', 'ImportPath', 'Name', 'Standard', 'Module', ...fileFields]
  const words = ['list', '-e', flag, `-json=${fields}`, ...readOnlyFlags(build), '-buildvcs=false', ...build.targets]
  // Go prints one indented object after another.
  return JSON.parse(`[${askGo(build, words).replaceAll('\n}\n{', '},{')}]`)
}

/** Returns the standard output. Throws `GoFailed`. */
export function askGo({ directory, env, go }: GoBuild, words: readonly string[]): string {
  if (!existsSync(directory)) throw new DefinitionError(`\`go -C\` in start names ${directory}, which does not exist`)
  const { error, status, stderr, stdout } = whileBuilding(() =>
    spawnSync(go, words, {
      cwd: directory,
      env: { ...environmentWith(env), PWD: directory },
      encoding: 'utf8',
      maxBuffer: Number.POSITIVE_INFINITY,
    }),
  )
  if (error && 'code' in error && error.code === 'ENOENT')
    throw new DefinitionError(
      `the command '${go}' is not installed. Install Go (https://go.dev/dl), and put it on PATH`,
    )
  if (status !== 0) throw new GoFailed(`\`go ${words[0]}\` has failed:\n${masked(error?.message ?? stderr.trim())}`)
  return stdout
}

/** The flags of the build. `-mod=mod` would let Go edit `go.mod` and `go.sum`, and `-mod=readonly` ignores `vendor` too. */
function readOnlyFlags(build: GoBuild): readonly string[] {
  const defaults = askGo(build, ['env', 'GOFLAGS']).trim().split(/\s+/)
  return flagValue([...defaults, ...build.flags], '-mod') === 'mod' ? [...build.flags, '-mod=readonly'] : build.flags
}
