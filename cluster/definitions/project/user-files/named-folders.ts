/**
 * Finds the existing folders that the variables of a node name. `DATA_DIR=./data` is harmless if the store resolves it from its
 * working directory, and leads to the user's data if it resolves it from its own file. Only a run shows which, so such a
 * folder is protected instead of refused.
 */
import { homedir } from 'node:os'
import { basename, delimiter, dirname, isAbsolute, join, resolve } from 'node:path'
import type { DefinedNode } from '../../definition.ts'
import { isSharedFolder, listProjectFiles, realPathOf, statsOf } from '../list-files.ts'
import { commandsOf, type NodeCommand, startOf, variablesIn } from '../node-start.ts'
import { isWritable, purposeOf, type Setting, sourceFile } from '../own-data/destinations.ts'
import { ofManager, settingsInFile } from '../own-data/guard.ts'
import { definedIn, envFilesOf, type InProject, isFile, projectDirectories, wordsOf } from '../project-files.ts'

export interface NamedFolder {
  readonly path: string
  readonly variable: string
  /** Where the variable is set, such as `.env`. */
  readonly source: string
  /** Whether a change stops the run if no overlay covers the folder. May list its files. */
  isStrict(): boolean
}

/** All paths are free of links. */
export interface UserFiles {
  readonly projects: readonly string[]
  readonly folders: readonly NamedFolder[]
  /** The paths that the variables in `allowOutside` name. */
  readonly allowed: readonly string[]
}

interface Variable extends Setting {
  readonly source: string
}

const exported = 'your environment'
/** These describe the user's session or configure faultline. */
const ofSession = /^((OLD)?PWD$|XDG_|FAULTLINE_)/

export function userFilesOf(definition: InProject, nodes: readonly DefinedNode[]): UserFiles {
  const all = definition[definedIn] === undefined ? [] : nodes.map((node) => userFilesOfNode(definition, node))
  return {
    projects: [...new Set(all.flatMap(({ projects }) => projects))],
    folders: [...new Map(all.flatMap(({ folders }) => folders).map((each) => [JSON.stringify(each), each])).values()],
    allowed: all.flatMap(({ allowed }) => allowed),
  }
}

export function isWithin(path: string, folder: string): boolean {
  return join(path, '/').startsWith(join(folder, '/'))
}

function userFilesOfNode(definition: InProject, node: DefinedNode): UserFiles {
  const given = definition.start(node)
  const start = startOf(definition, node, given)
  const commands = Object.values(start.commands)
  const lines = commands.map(({ words }) => words)
  const projects = projectDirectories(definition, lines).map(realPathOf)
  const isInProject = (path: string): boolean => projects.some((project) => isWithin(path, project))
  const programs = wordsOf(lines).flatMap((word) => (isAbsolute(word) && isFile(word) ? realPathOf(word) : []))
  const bases = [...new Set([...projects, ...programs.flatMap((program) => foldersAbove(program, isInProject))])]
  const variables = commands.flatMap((each) => variablesOf(each, envFilesOf(definition, [each.words], start.files)))
  const named = variables.flatMap((each) => pathsIn(each.value, bases).map((path) => ({ ...each, path })))
  const allowed = named.flatMap(({ name, path }) => (definition.allowOutside?.includes(name) ? path : []))

  const written = Object.values(commandsOf(given)).flat().join(' ')
  const inStart = Object.fromEntries(lines.flatMap((words) => Object.entries(variablesIn(words))))
  // A folder with a part of PATH is the installation of a tool.
  const tools = (process.env.PATH ?? '').split(delimiter).filter(isAbsolute)
  const needed = [...projects, dirname(node.dir), ...tools].map(realPathOf)
  const folders = named.flatMap(({ name, path, source, value }): NamedFolder[] => {
    const purpose = purposeOf(name)
    if (purpose === 'tools' || ofManager.test(name) || ofSession.test(name) || allowed.includes(path)) return []
    if (!statsOf(path)?.isDirectory() || isSharedFolder(path) || needed.some((each) => isWithin(each, path))) return []
    // A full path in the definition says that the nodes shall use the folder.
    if (isAbsolute(value) && written.includes(value)) return []
    // A program may remove its cache, which an overlay would prevent.
    const isCache = /CACHE/i.test(name)
    if (isCache && purpose === 'output') return []
    const isOfMachine = source === exported && !isInProject(path)
    if (isOfMachine && (purpose === 'input' || isCache || !isWritable(path))) return []
    if (!isInProject(path) && /^\/(dev(?!\/shm)|proc|sys|run)(\/|$)/.test(path)) return []
    const isOverridden = (inStart[name] ?? value) !== value
    const isCode = purpose !== 'data' && bases.includes(path)
    const isStrict = (): boolean =>
      !isOverridden && !isCode && !(isOfMachine && purpose === undefined) && mayHoldData(name, path)
    // A package manager builds at each start, and could not remove its old output under an overlay.
    if (commands.some(({ managed }) => managed) && !mayHoldData(name, path)) return []
    return [{ path, variable: name, source, isStrict }]
  })
  return { projects, folders, allowed }
}

/** Includes the overridden values of files, because some programs let the file win. */
function variablesOf({ env = {}, words }: NodeCommand, envFiles: readonly string[]): Variable[] {
  const own = { ...env, ...variablesIn(words) }
  const listed = (values: Readonly<Record<string, string | null | undefined>>, source: string): Variable[] =>
    Object.entries(values).map(([name, value]) => ({ name, value: value ?? '', source }))
  return [
    ...listed(variablesIn(words), '`start`'),
    ...listed(env, 'the script'),
    ...listed(process.env, exported).filter(({ name }) => !(name in own)),
    ...envFiles.flatMap((path) => settingsInFile(path, own).map((each) => ({ ...each, source: basename(path) }))),
  ]
}

/** False for logs and caches, and for a folder that people edit. `NODE_ENV=test` names such a folder by chance. */
function mayHoldData(name: string, folder: string): boolean {
  const purpose = purposeOf(name)
  if (purpose !== undefined && purpose !== 'any folder') return purpose === 'data'
  const files = [...listProjectFiles(folder).keys()]
  return files.filter((path) => sourceFile.test(path)).length <= files.length / 2
}

function pathsIn(value: string, bases: readonly string[]): string[] {
  const path = value.replace(/^[\w:]+:(\/\/)?(?=[./])/, '').replace(/^~(?=\/|$)/, () => homedir())
  const paths = new Set(path === '' ? [] : bases.map((base) => resolve(base, path)))
  return [...paths].filter(statsOf).map(realPathOf)
}

function foldersAbove(path: string, isIncluded: (folder: string) => boolean): string[] {
  const folder = dirname(path)
  return folder !== path && isIncluded(folder) ? [folder, ...foldersAbove(folder, isIncluded)] : []
}
