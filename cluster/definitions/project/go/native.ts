/** Builds the package of `go run` for this machine. Later edits of the source take effect in the next command. */
import { randomUUID } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DefinitionError } from '../../../base/definition-error.ts'
import { programFolder, remembered } from '../../../base/scratch.ts'
import { failureText } from '../scripts/recorder.ts'
import { linkGo } from './go-command.ts'
import type { GoBuild, GoRun } from './go-run.ts'
import { goSourcesOf } from './sources.ts'

type Result = { readonly path: string } | { readonly problem: string }

/** The words that start a real process. Those of `go run` are replaced by the built program. */
export function nativeWords({
  go,
  words,
}: {
  readonly go?: GoRun
  readonly words: readonly string[]
}): readonly string[] {
  if (go === undefined) return words
  const variables = Object.entries(go.env).map(([name, value]) => `${name}=${value}`)
  return [...(variables.length > 0 ? ['env', ...variables] : []), nativeProgramOf(go.build), ...go.args]
}

/** Returns the path of the program. Throws a `DefinitionError` with the compiler's output if the build fails. */
export function nativeProgramOf(build: GoBuild): string {
  const result = remembered(['native Go program', build], () => compile(build))
  if ('problem' in result) throw new DefinitionError(result.problem)
  return result.path
}

function compile(build: GoBuild): Result {
  const folder = programFolder(randomUUID())
  if (folder === undefined)
    return { problem: `a Go program cannot be executed in ${tmpdir()}. Set TMPDIR to a folder without noexec` }
  const subject = `the build of \`go run ${build.targets.join(' ')}\``
  goSourcesOf(build)
  const recording = linkGo(build, folder)
  if (recording.failure) return { problem: failureText(subject, recording) }
  const [name] = readdirSync(folder)
  return name === undefined ? { problem: `${subject} has made no program` } : { path: join(folder, name) }
}
