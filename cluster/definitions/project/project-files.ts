/**
 * Decides which files of its project a node finds in its own directory: the `.env` files of a Node.js program, and those in
 * `projectFiles`. Other files may be data from an earlier start by hand, which a new node must not see.
 */
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync } from 'node:fs'
import { basename, dirname, isAbsolute, join, normalize } from 'node:path'
import { parseEnv } from 'node:util'
import { DefinitionError } from '../../base/definition-error.ts'
import { addSecret, isSecretName } from '../../base/secrets.ts'
import type { CommandLine, SystemDefinition } from '../definition.ts'
import { directoryWith } from './package-scripts.ts'
import { nodeProgram } from './start-command.ts'

/** The key of the directory in a definition that was loaded. Built-in systems have no project. */
export const definedIn = Symbol('definedIn')

export type InProject = Pick<SystemDefinition, 'projectFiles' | 'start'> & { readonly [definedIn]?: string }

/** The commands of one node, by name. */
type Commands = Readonly<Record<string, CommandLine>>

/** The directories in which the files of the project are searched: that of the definition, and the script's package. */
export function projectDirectories(definition: InProject, commands: Commands): string[] {
  const own = definition[definedIn]
  if (own === undefined) return []
  const packages = wordsOf(commands)
    .filter((word) => isAbsolute(word) && /\.[cm]?[jt]sx?$/.test(word) && !word.includes('/node_modules/'))
    .flatMap((script) => directoryWith('package.json', dirname(script)) ?? [])
  return [...new Set([own, ...packages])]
}

/**
 * The path of each file or folder, by its name in the node's directory. The secrets in `.env` files are masked from now on.
 * Throws a `DefinitionError` if one of `projectFiles` is missing.
 */
export function projectFilesOf(definition: InProject, commands: Commands): Map<string, string> {
  const directories = projectDirectories(definition, commands)
  if (directories.length === 0) return new Map()
  const words = wordsOf(commands)
  const isNode = words.some((word) => nodeProgram.test(basename(word)) || /\.[cm]?[jt]s$/.test(word))
  const envNames = isNode ? directories.flatMap(envFilesIn) : []
  const found = new Map<string, string>()
  for (const name of [...envNames, ...(definition.projectFiles ?? [])]) {
    if (isAbsolute(name) || /^\.\.?(\/|$)/.test(normalize(name)))
      throw new DefinitionError(`projectFiles has '${name}'; expected a path within the project, such as config.json`)
    const path = directories.map((directory) => join(directory, name)).find(existsSync)
    if (path === undefined)
      throw new DefinitionError(`projectFiles has '${name}', which is not in ${directories.join(' or ')}`)
    for (const [each, source] of filesBelow(normalize(name), path)) found.set(each, source)
  }
  const named = words.map((word) => word.replace(/^--env-file[\w-]*=/, '')).filter(isAbsolute)
  for (const path of [...found.values(), ...named]) if (/(^|\.)env(\.|$)/.test(basename(path))) maskSecretsIn(path)
  return found
}

/** Leaves existing files alone. Links keep the content out of the run's directory, and are removed before it is stored. */
export function linkProjectFiles(definition: InProject, commands: Commands, directory: string): void {
  for (const [name, source] of projectFilesOf(definition, commands)) {
    const path = join(directory, name)
    mkdirSync(dirname(path), { recursive: true })
    if (lstatSync(path, { throwIfNoEntry: false }) === undefined) symlinkSync(source, path)
  }
}

/** Also splits the line of a shell. */
function wordsOf(commands: Commands): string[] {
  return Object.values(commands).flatMap((command) =>
    command.flatMap((word, at) => (command[at - 1] === '-c' ? String(word).split(/[\s'"();&|<>]+/) : String(word))),
  )
}

/** A folder with such a name is an environment of Python. */
function envFilesIn(directory: string): string[] {
  const isFile = (name: string) => statSync(join(directory, name), { throwIfNoEntry: false })?.isFile()
  return existsSync(directory) ? readdirSync(directory).filter((name) => /^\.env(\.|$)/.test(name) && isFile(name)) : []
}

/** Each node gets its own folders, so the files that it adds to them stay separate. */
function filesBelow(name: string, path: string): (readonly [name: string, path: string])[] {
  if (!statSync(path).isDirectory()) return [[name, path]]
  const names = readdirSync(path).filter((each) => existsSync(join(path, each)))
  return names.flatMap((each) => filesBelow(join(name, each), join(path, each)))
}

/** The values in a template, such as `.env.example`, are ordinary words. */
function maskSecretsIn(path: string): void {
  if (/\.(example|sample|template|[cm]?[jt]s)$/.test(path) || !existsSync(path) || !statSync(path).isFile()) return
  for (const [name, value = ''] of Object.entries(parseEnv(readFileSync(path, 'utf8'))))
    if (isSecretName(name) || name.endsWith('_KEY')) addSecret(value, `{${name} in ${basename(path)}}`)
}
