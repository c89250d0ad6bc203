/** Finds the installed programs of third-party systems. */
import { accessSync, constants, existsSync, statSync } from 'node:fs'
import { delimiter, resolve } from 'node:path'
import { DefinitionError } from '../base/definition-error.ts'
import { execaSync } from '../base/lazy-packages.ts'
import { readable } from '../machine/processes/program-output.ts'
import type { DefinedNode, SystemDefinition } from './definition.ts'

/** Returns the path of the first program of this name on `PATH`, or else in one of the `fallbacks`. */
export function findProgram(name: string, fallbacks: readonly string[] = []): string | undefined {
  const directories = [...(process.env.PATH ?? '').split(delimiter).filter(Boolean), ...fallbacks]
  return directories.map((directory) => resolve(directory, name)).find(isExecutable)
}

/** Throws a `DefinitionError` if a program or file that the definition needs is missing. */
export function checkNeeds({ needs = [], install }: Pick<SystemDefinition, 'needs' | 'install'>): void {
  const missing = needs.find((name) => (name.includes('/') ? !existsSync(name) : findProgram(name) === undefined))
  if (missing === undefined) return
  throw new DefinitionError(`'${missing}' is not installed${install === undefined ? '' : `. Install it: ${install}`}`)
}

/** The first line that a version command prints. */
export function printedVersion(
  command: SystemDefinition['version'],
  options: DefinedNode['options'],
): string | undefined {
  const line = typeof command === 'function' ? command(options) : (command ?? [])
  if (!Array.isArray(line))
    throw new DefinitionError("version returned no command; expected one such as ['etcd', '--version']")
  const [file, ...words] = line.map(String)
  if (file === undefined) return undefined
  const { all = '' } = execaSync(file, words, { reject: false, all: true })
  return readable(all.split('\n', 1)[0] ?? '').trim()
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}
