/**
 * Decides which files of its project a node finds in its own directory: the `.env` files of a Node.js program, and those in
 * `projectFiles`. Other files may be data from an earlier start by hand, which a new node must not see.
 */
import { existsSync, lstatSync, readdirSync, statSync, symlinkSync } from 'node:fs'
import { basename, dirname, isAbsolute, join, normalize } from 'node:path'
import { DefinitionError } from '../../base/definition-error.ts'
import { makeDirectory } from '../../base/make-directory.ts'
import type { SystemDefinition } from '../definition.ts'
import { possiblePaths } from '../shell-text.ts'
import { isFile } from './files/list-files.ts'
import { nodeProgram } from './project-paths.ts'
import { directoryWith } from './scripts/package-manager.ts'

/** The key of the directory in a definition that was loaded. Built-in systems have no project. */
export const definedIn = Symbol('definedIn')

export type InProject = Pick<SystemDefinition, 'allowOutside' | 'build' | 'files' | 'projectFiles' | 'start'> & {
  readonly [definedIn]?: string
}

/** The words of each command of one node. */
type Commands = readonly (readonly string[])[]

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
 * The path of each file or folder, by its name in the node's directory. Throws a `DefinitionError` if one of
 * `projectFiles` is missing.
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
  return found
}

/**
 * The files of variables that a node may read: those among its `files`, those that its commands name, and the `.env` of the
 * project, which libraries of all languages find from the program's own file. A template has only examples.
 */
export function envFilesOf(definition: InProject, commands: Commands, files: ReadonlyMap<string, string>): string[] {
  const directories = projectDirectories(definition, commands)
  const named = wordsOf(commands)
    .map((word) => word.replace(/^--env-file[\w-]*=/, ''))
    .filter(isAbsolute)
  const programs = named.filter((path) => directories.some((directory) => path.startsWith(`${directory}/`)))
  const beside =
    programs.length === 0 ? [] : [...directories, ...programs.map(dirname)].map((each) => join(each, '.env'))
  return [...new Set([...files.values(), ...named, ...beside])].filter(
    (path) =>
      /(^|\.)env(\.|$)/.test(basename(path)) &&
      !/\.(example|sample|template|dist|[cm]?[jt]s)$/.test(path) &&
      isFile(path),
  )
}

/** Leaves existing files alone. Links keep the content out of the run's directory, and are removed before it is stored. */
export function linkProjectFiles(files: ReadonlyMap<string, string>, directory: string): void {
  for (const [name, source] of files) {
    const path = join(directory, name)
    makeDirectory(dirname(path))
    if (lstatSync(path, { throwIfNoEntry: false }) === undefined) symlinkSync(source, path)
  }
}

/** Also splits the line of a shell. */
export function wordsOf(commands: Commands): string[] {
  return commands.flatMap((command) =>
    command.flatMap((word, at) => (command[at - 1] === '-c' ? (word.match(possiblePaths) ?? []) : word)),
  )
}

/** A folder with such a name is an environment of Python. */
function envFilesIn(directory: string): string[] {
  const names = existsSync(directory) ? readdirSync(directory) : []
  return names.filter((name) => /^\.env(\.|$)/.test(name) && isFile(join(directory, name)))
}

/** Each node gets its own folders, so the files that it adds to them stay separate. */
function filesBelow(name: string, path: string): (readonly [name: string, path: string])[] {
  if (!statSync(path).isDirectory()) return [[name, path]]
  const names = readdirSync(path).filter((each) => existsSync(join(path, each)))
  return names.flatMap((each) => filesBelow(join(name, each), join(path, each)))
}
