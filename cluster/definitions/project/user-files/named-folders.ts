/**
 * Finds the existing folders that the variables of a node name. `DATA_DIR=./data` is harmless if the store resolves it from its
 * working directory, and leads to the user's data if it resolves it from its own file. Only a run shows which, so such a
 * folder is protected instead of refused. A protection can break a correct store, so only folders with data get one.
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
  /** `start` gives the variable another value, which most programs prefer. */
  readonly isOverridden: boolean
}

/** All paths are free of links. */
export interface UserFiles {
  readonly projects: readonly string[]
  /** The folders with the user's data. */
  readonly folders: readonly NamedFolder[]
  /** The named folders for temporary files, logs and the like. */
  readonly outputs: readonly string[]
  /** The paths that the variables in `allowOutside` name. */
  readonly allowed: readonly string[]
}

interface Variable extends Setting {
  readonly source: string
}

const exported = 'your environment'
/** These describe the user's session or configure faultline. */
const ofSession = /^((OLD)?PWD$|XDG_|FAULTLINE_)/
/** These files only keep an empty folder in version control. */
const placeholder = /^(README.*|\.(git)?keep|\.DS_Store)$/i

export function userFilesOf(definition: InProject, nodes: readonly DefinedNode[]): UserFiles {
  const all = definition[definedIn] === undefined ? [] : nodes.map((node) => userFilesOfNode(definition, node))
  return {
    projects: [...new Set(all.flatMap(({ projects }) => projects))],
    folders: [...new Map(all.flatMap(({ folders }) => folders).map((each) => [JSON.stringify(each), each])).values()],
    outputs: all.flatMap(({ outputs }) => outputs),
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
  const folders: NamedFolder[] = []
  const outputs: string[] = []
  for (const { name, path, source, value } of named) {
    const purpose = purposeOf(name)
    if (purpose === 'tools' || ofManager.test(name) || ofSession.test(name) || allowed.includes(path)) continue
    if (!statsOf(path)?.isDirectory() || isSharedFolder(path) || needed.some((each) => isWithin(each, path))) continue
    // A full path in the definition says that the nodes shall use the folder.
    if (isAbsolute(value) && written.includes(value)) continue
    if (purpose !== 'data' && bases.includes(path)) continue
    if (!isInProject(path) && /^\/(dev(?!\/shm)|proc|sys|run)(\/|$)/.test(path)) continue
    // Most exported variables belong to other programs.
    const isOfMachine = source === exported && !isInProject(path)
    const isUnnamed = purpose === undefined && purposeOf(basename(path)) !== 'data'
    if (isOfMachine && (isUnnamed || /CACHE/i.test(name) || !isWritable(path))) continue
    const use = useOf(name, path)
    if (use === 'output') outputs.push(path)
    if (use === 'data') folders.push({ path, variable: name, source, isOverridden: (inStart[name] ?? value) !== value })
  }
  return { projects, folders, outputs, allowed }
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

/**
 * Asks the name of the variable, then that of the folder, and then its files. An empty folder has no data to lose. Sources
 * are input, and `NODE_ENV=test` names their folder by chance.
 */
function useOf(variable: string, folder: string): ReturnType<typeof purposeOf> {
  const suggested = [variable, basename(folder)].map(purposeOf).find((each) => each && each !== 'any folder')
  if (suggested !== undefined) return suggested
  const files = [...listProjectFiles(folder).keys()].filter((path) => !placeholder.test(basename(path)))
  if (files.length === 0) return 'output'
  return files.filter((path) => sourceFile.test(path)).length <= files.length / 2 ? 'data' : 'input'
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
