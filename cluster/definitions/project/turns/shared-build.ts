/**
 * Lets a command use the build on which another command is running, instead of waiting to repeat it. Parallel test files
 * would otherwise run one after another. In doubt, a build is not shared, which only costs that wait.
 */
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { nameFor } from '../../../base/scratch.ts'

export interface Build {
  readonly project: string
  /** Equal for builds that can replace each other. */
  readonly recipe: unknown
  /** The variables of the definition. */
  readonly env: Readonly<Record<string, string | null>>
  /** The folder in which each step records its `status`, and the values of its variables as `inputs`. */
  readonly stepFolders: readonly string[]
  /** The build gets this folder in place of the node's directory. */
  readonly standIn: string
}

const mostFiles = 20_000
/** These change while tests run. */
const notSource = /\/(node_modules|\.git|results\/(runs|campaigns))$/
const workerId = /^(VITEST_(POOL|WORKER)|JEST_WORKER|NODE_TEST_WORKER)_ID$/
const plainSuccess = Object.entries({ status: '0\n', inputs: '' })

/** A hash of the build's steps, its variables and the project's files. `undefined` if those cannot all be listed. */
export function stampOf({ env, project, recipe }: Build): string | undefined {
  const variables = Object.entries({ ...process.env, ...env }).filter(([name]) => !workerId.test(name))
  const paths = [project]
  const files: unknown[] = []
  try {
    for (const path of paths) {
      if (paths.length > mostFiles) return undefined
      const stats = statSync(path)
      if (!stats.isDirectory()) files.push([path, stats.ctimeMs, stats.size])
      else
        paths.push(...readdirSync(path).flatMap((name) => (notSource.test(join(path, name)) ? [] : join(path, name))))
    }
  } catch {
    return undefined
  }
  return nameFor([recipe, variables.sort(), files])
}

/** Whether each step of a finished build has succeeded, and none depends on the node. */
export function isShareable({ standIn, stepFolders }: Build): boolean {
  const has = (file: string, text: string): boolean => existsSync(file) && readFileSync(file, 'utf8') === text
  const isPlain = (folder: string): boolean => plainSuccess.every(([name, text]) => has(join(folder, name), text))
  return stepFolders.every(isPlain) && existsSync(standIn) && readdirSync(standIn).length === 0
}

/** The script then skips these steps, as it does for the second node. */
export function markAsBuilt({ stepFolders }: Build): void {
  for (const folder of stepFolders) for (const [name, text] of plainSuccess) writeFileSync(join(folder, name), text)
}
