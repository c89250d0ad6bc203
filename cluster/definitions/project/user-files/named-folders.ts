/**
 * Finds the user's files that nodes could reach: those of the project, and those that a variable names. `DATA_DIR=./data` is
 * harmless if the store resolves it from its working directory, and leads to the user's data if it resolves it from its own
 * file. So a folder with the user's files is protected under any name.
 */
import { readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, delimiter, dirname, isAbsolute, resolve } from 'node:path'
import { remembered } from '../../../base/scratch.ts'
import type { DefinedNode } from '../../definition.ts'
import { isSharedFolder, isWithin, listProjectFiles, realPathOf, statsOf, upwardsFrom } from '../list-files.ts'
import { commandsOf, type NodeCommand, startOf, variablesIn } from '../node-start.ts'
import { isWritable, type Setting, suggestsData } from '../own-data/destinations.ts'
import { ofManager, settingsInFile } from '../own-data/guard.ts'
import { envFilesOf, type InProject, isFile, projectDirectories, wordsOf } from '../project-files.ts'
import { neededFolders, readNotes } from './output-notes.ts'

/** An existing folder or file that a variable names. */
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
  /** The folders from each project down to its programs, from which those may resolve a path. */
  readonly programFolders: readonly string[]
  /** These hold files of the user, or are meant for data. */
  readonly folders: readonly NamedFolder[]
  /** The other named folders. Nodes may keep logs there, or exchange files with their clients. */
  readonly outputs: readonly string[]
  /** The paths that the definition lets the nodes change. */
  readonly allowed: readonly string[]
  /** The full paths that `start` has, such as a folder for the nodes' data on another disk. */
  readonly inStart: readonly string[]
  /** How the definition and the variables write the projects and the named folders, each with its real path. */
  readonly spellings: readonly (readonly [spelled: string, path: string])[]
}

interface Variable extends Setting {
  readonly source: string
}

const exported = 'your environment'
/** These describe the user's session, configure faultline or Node.js, or are search paths. */
const ofSession =
  /^((OLD)?PWD$|XDG_(?!DATA_HOME|STATE_HOME)|FAULTLINE_|NODE_COMPILE_CACHE$|(NODE_|PYTHON|LD_LIBRARY_|CLASS)?PATH$)/
/** These files only keep an empty folder in version control. */
const placeholder = /^(README.*|\.(git)?keep|\.DS_Store)$/i
/** A larger file is not searched for the name of a variable, unless a command names it. */
const mostSearchedBytes = 1 << 20

/** `directory` is the project of a definition without a file, if a command names a file there. */
export function userFilesOf(definition: InProject, nodes: readonly DefinedNode[], directory = '.'): UserFiles {
  const all = nodes.map((node) => userFilesOfNode(definition, node, realPathOf(directory)))
  return {
    projects: [...new Set(all.flatMap(({ projects }) => projects))],
    programFolders: all.flatMap(({ programFolders }) => programFolders),
    folders: [...new Map(all.flatMap(({ folders }) => folders).map((each) => [JSON.stringify(each), each])).values()],
    outputs: [...new Set(all.flatMap(({ outputs }) => outputs))],
    allowed: all.flatMap(({ allowed }) => allowed),
    inStart: all.flatMap(({ inStart }) => inStart),
    spellings: all.flatMap(({ spellings }) => spellings),
  }
}

/** The files at or below a path that no run or build has created. A command lists them once, before its nodes start. */
export function filesOfUser(top: string): string[] {
  return remembered(['files of the user', top], () => {
    const notes = readNotes()
    const paths = isFile(top) ? [top] : [...listProjectFiles(top).keys()]
    return paths.filter((path) => !placeholder.test(basename(path)) && !notes.get(path)?.isNew)
  })
}

/**
 * The folders and files to cover with overlays. A rename works only within one mount, and clients do not see through an
 * overlay. So the directories of the nodes, programs and outputs stay real, as do those above. Their files are covered one by one.
 */
export function pathsToCover(files: UserFiles, nodeDirectory: string): string[] {
  const { allowed, folders, outputs, programFolders, projects } = files
  const own = [...allowed, realPathOf(nodeDirectory)]
  const learned = neededFolders()
  const real = new Set([...programFolders, ...outputs, ...learned, ...own].flatMap(upwardsFrom))
  const ofProjects = projects.flatMap(filesOfUser).map((path) => upwardsFrom(path).findLast((each) => !real.has(each)))
  // A file of a named folder may be a link that leads out of it.
  const named = folders.flatMap(({ path }) =>
    [...own, ...learned].some((each) => isWithin(each, path)) ? filesOfUser(path) : [path, ...filesOfUser(path)],
  )
  const all = new Set([...new Set([...ofProjects, ...named])].flatMap((path) => (path ? realPathOf(path) : [])))
  return [...all].filter(
    (path) =>
      statsOf(path) &&
      !isSharedFolder(path) &&
      !own.some((each) => isWithin(path, each) || isWithin(each, path)) &&
      !upwardsFrom(dirname(path)).some((each) => all.has(each)),
  )
}

function userFilesOfNode(definition: InProject, node: DefinedNode, directory: string): UserFiles {
  const given = definition.start(node)
  const start = startOf(definition, node, given)
  const commands = Object.values(start.commands)
  const lines = commands.map(({ words }) => words)
  const programs = wordsOf(lines)
    .flatMap((word) => realPathOf(resolve(directory, word)))
    .filter(isFile)
  const projects = projectDirectories(definition, lines).map(realPathOf)
  if (projects.length === 0 && programs.some((path) => isWithin(path, directory))) projects.push(directory)
  const isInProject = (path: string): boolean => projects.some((project) => isWithin(path, project))
  const bases = [
    ...new Set([...projects, ...programs.flatMap((each) => upwardsFrom(dirname(each)).filter(isInProject))]),
  ]
  const variables = commands.flatMap((each) => variablesOf(each, envFilesOf(definition, [each.words], start.files)))
  const named = variables.flatMap((each) => pathsIn(each.value, bases).map((path) => ({ ...each, path })))

  // A full path in the definition says that the nodes shall use it.
  const written = Object.values(commandsOf(given)).flat().join(' ')
  const { allowOutside = [] } = definition
  const allowed = [
    ...named.flatMap(({ name, path }) => (allowOutside.includes(name) ? path : [])),
    ...allowOutside.flatMap((name) => pathsIn(name, projects)),
  ]
  const ofStart = Object.fromEntries(lines.flatMap((words) => Object.entries(variablesIn(words))))
  // A folder with a part of PATH is the installation of a tool.
  const tools = (process.env.PATH ?? '').split(delimiter).filter(isAbsolute)
  const needed = [...bases, dirname(node.dir), ...tools].map(realPathOf)
  const candidates = named.filter(({ name, path, source }) => {
    if (ofManager.test(name) || ofSession.test(name)) return false
    if (isSharedFolder(path) || isWithin(path, realPathOf(dirname(node.dir)))) return false
    if (needed.some((each) => isWithin(each, path))) return false
    if (!isInProject(path) && /^\/(dev(?!\/shm)|proc|sys|run)(\/|$)/.test(path)) return false
    return source !== exported || isWritable(path)
  })
  // Most exported variables belong to other programs.
  const doubtful = candidates.flatMap(({ name, source }) => (source === exported && !suggestsData(name) ? name : []))
  const unread = unmentioned(doubtful, projects, programs)
  const folders: NamedFolder[] = []
  const outputs: string[] = []
  for (const { name, path, source, value } of candidates) {
    if (allowed.some((each) => isWithin(path, each)) || (source === exported && unread.includes(name))) continue
    if (isAbsolute(value) && written.includes(value)) allowed.push(path)
    else if (filesOfUser(path).length === 0 && !suggestsData(name)) outputs.push(path)
    else folders.push({ path, variable: name, source, isOverridden: (ofStart[name] ?? value) !== value })
  }
  const inStart = Array.from(written.matchAll(/(?<=^|[\s='"])\/[^\s'",;]+/g), ([path]) => realPathOf(path))
  const values = named.flatMap(({ path, value }) => (folders.some((each) => each.path === path) ? pathIn(value) : []))
  const spellings = [...projectDirectories(definition, lines), ...projects, ...values]
    .filter((path) => /^~?\/./.test(path))
    .map((path) => [path.replace(/\/+$/, ''), realPathOf(expanded(path))] as const)
  return {
    projects,
    programFolders: bases,
    folders,
    outputs,
    allowed,
    inStart: inStart.filter((path) => !isSharedFolder(path)),
    spellings,
  }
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

/** The variables that the store does not read. Each of its files is read at most once, as a project can be large. */
function unmentioned(names: readonly string[], projects: readonly string[], programs: readonly string[]): string[] {
  if (names.length === 0) return []
  const isSmall = (path: string): boolean => (statsOf(path)?.size ?? Infinity) <= mostSearchedBytes
  const own = programs.filter((path) => projects.some((project) => isWithin(path, project)))
  return remembered(['unmentioned', names, projects], () => {
    let left = names.map((name) => ({ name, pattern: patternOf(name) }))
    for (const path of [...own, ...projects.flatMap(filesOfUser).filter(isSmall)]) {
      if (left.length === 0) break
      const text = textOf(path)
      left = left.filter(({ pattern }) => !pattern.test(text))
    }
    return left.map(({ name }) => name)
  })
}

/** A library may add a prefix, so `KV_LOG_DIR` is also found as `logDir`. */
function patternOf(name: string): RegExp {
  const ending = name.match(/[a-z\d]+/gi)?.slice(-2) ?? []
  return ending.length > 1 ? new RegExp(ending.join('[-_.]?'), 'i') : new RegExp(`\\b${ending[0]}\\b`)
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    return '' // The nodes cannot read it either.
  }
}

function pathsIn(value: string, bases: readonly string[]): string[] {
  const path = expanded(pathIn(value))
  const paths = new Set(path === '' ? [] : bases.map((base) => resolve(base, path)))
  return [...paths].filter((each) => isFile(each) || statsOf(each)?.isDirectory()).map(realPathOf)
}

/** A value may be a URL, such as `file:./data?mode=rwc`. */
function pathIn(value: string): string {
  return value.replace(/^[\w:]+:(?:\/\/)?([./][^?]*).*/s, '$1')
}

function expanded(path: string): string {
  return path.replace(/^~(?=\/|$)/, () => homedir())
}
