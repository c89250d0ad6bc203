/** Builds a Go program with `go run`, which keeps even the linked program in Go's own cache, unlike `go build`. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { DefinitionError } from '../../../base/definition-error.ts'
import { scratchFile } from '../../../base/scratch.ts'
import { environmentWith, type Recording, record } from '../scripts/recorder.ts'
import { flagValue, type GoBuild } from './go-run.ts'

/**
 * Copies the program to `path` instead of running it. If that is a folder, the program keeps the name that Go has given it.
 * Throws a `DefinitionError` if Go is not installed.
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

/** The flags of the build. `-mod=mod` would let Go edit `go.mod` and `go.sum`, and `-mod=readonly` ignores `vendor` too. */
export function readOnlyFlags(build: GoBuild): readonly string[] {
  const defaults = askGo(build, ['env', 'GOFLAGS'])?.trim().split(/\s+/) ?? []
  return flagValue([...defaults, ...build.flags], '-mod') === 'mod' ? [...build.flags, '-mod=readonly'] : build.flags
}

/** The output of another command of this Go, or `undefined` if it fails. Throws a `DefinitionError` if Go is not installed. */
export function askGo({ directory, env, go }: GoBuild, words: readonly string[]): string | undefined {
  if (!existsSync(directory)) throw new DefinitionError(`\`go -C\` in start names ${directory}, which does not exist`)
  const { error, status, stdout } = spawnSync(go, words, {
    cwd: directory,
    env: { ...environmentWith(env), PWD: directory },
    encoding: 'utf8',
    maxBuffer: Number.POSITIVE_INFINITY,
  })
  if (error && 'code' in error && error.code === 'ENOENT')
    throw new DefinitionError(
      `the command '${go}' is not installed. Install Go (https://go.dev/dl), and put it on PATH`,
    )
  return status === 0 ? stdout : undefined
}
