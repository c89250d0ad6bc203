/** Runs the `build` of a definition. It takes its turn and is remembered as the builds in a script of `package.json` are. */
import { DefinitionError } from '../../base/definition-error.ts'
import { remembered } from '../../base/scratch.ts'
import { originalOf } from './scripts/last-command.ts'
import { failureText, record } from './scripts/recorder.ts'
import { buildGeneration } from './turns/last-build.ts'
import { buildInTurn, turnProjectOf, useProject } from './turns/turns.ts'

/** Runs a line of shell once for each command. Throws a `DefinitionError` with the output if it fails. */
export function runBuild(line: string, directory: string): void {
  // The kept code of a failure is already built, and its copy has links into today's project.
  if (originalOf(directory) !== directory) return
  useProject(directory)
  const project = turnProjectOf(directory)
  const recipe = [directory, line]
  const run = (isBuilt: boolean): { readonly problem?: string } => {
    if (isBuilt) return {}
    const recording = record({ words: ['/bin/sh', '-c', line], env: {}, directory })
    return recording.failure ? { problem: failureText('the build', recording) } : {}
  }
  const { problem } = remembered(['definition build', recipe, buildGeneration(project)], () =>
    buildInTurn({ project, recipe, env: {}, stepFolders: [] }, run),
  )
  if (problem !== undefined) throw new DefinitionError(problem)
}
