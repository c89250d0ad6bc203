/** A node can write only in its own directory, in temporary space, and in the paths that `allowOutside` names. */
import { existsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, isAbsolute, join, resolve } from 'node:path'
import { homeDirectory, userDirectory } from '../../../base/user-directories.ts'
import type { WriteRule } from '../../../machine/confinement/write-rule.ts'
import type { DefinedNode } from '../../definition.ts'
import { realPathOf, upwardsFrom } from '../files/list-files.ts'
import { type NodeStart, variablesIn } from '../node-start.ts'
import { settingsInFile } from '../own-data/guard.ts'
import { definedIn, envFilesOf, type InProject, projectDirectories } from '../project-files.ts'

export interface Project {
  readonly definition: InProject
  /** The project of a definition without a file. Default: the current directory. */
  readonly workingDirectory?: string | undefined
}

/** A node's log must be added, if it has a file. */
export function writeRuleOf(project: Project, node: DefinedNode, start: NodeStart): WriteRule {
  const nodes = withoutLinks(dirname(node.dir))
  const temporary = temporarySpace(project)
  const named = allowedPaths(project, start)
  return {
    named: [withoutLinks(node.dir), ...named],
    // The folder of the nodes also has the files through which faultline sets their clocks.
    temporary: [nodes, ...temporary],
    kept: [...keptFolders(project), ...node.others.map(({ dir }) => withoutLinks(dir))],
    roots: [nodes, ...temporary, ...named.map(nearestExisting)],
  }
}

/** The folders directly in temporary space that hold the project or the user's home. */
export function keptFolders(project: Project): string[] {
  const spaces = temporarySpace(project)
  const above = [directoryOf(project), home()].flatMap(upwardsFrom)
  return above.filter((folder) => spaces.includes(dirname(folder)) && existsSync(folder))
}

/** The directory of the definition, and those of the packages whose scripts it starts. */
export function projectsOf(project: Project, { commands }: NodeStart): string[] {
  const lines = Object.values(commands).map(({ words }) => words)
  return [...new Set([directoryOf(project), ...projectDirectories(project.definition, lines).map(realPathOf)])]
}

export function directoryOf({ definition, workingDirectory = '.' }: Project): string {
  return realPathOf(definition[definedIn] ?? workingDirectory)
}

/** The path need not exist. */
export function withoutLinks(path: string): string {
  return existsSync(path) ? realPathOf(path) : join(withoutLinks(dirname(path)), basename(path))
}

/** Includes the devices, and the caches without which `go run` and `npx` do not start. */
function temporarySpace(project: Project): string[] {
  const { env } = process
  const caches = [
    dirname(userDirectory('XDG_CACHE_HOME') ?? ''),
    env.npm_config_cache ?? join(home(), '.npm'),
    env.GOMODCACHE ?? join(env.GOPATH ?? join(home(), 'go'), 'pkg/mod'),
    env.GOCACHE ?? '',
    env.NODE_COMPILE_CACHE ?? '',
  ]
  const chosen = [tmpdir(), ...caches].filter((path) => isAbsolute(path) && existsSync(path)).map(realPathOf)
  const own = [directoryOf(project), home()]
  return [...['/tmp', '/dev', '/dev/shm', '/proc'].map(realPathOf), ...chosen.filter((path) => !own.includes(path))]
}

/** An entry of `allowOutside` is a path, a flag, or a variable whose value may be a path. */
function allowedPaths(project: Project, start: NodeStart): string[] {
  const { allowOutside = [] } = project.definition
  if (allowOutside.length === 0) return []
  const settings = Object.values(start.commands).flatMap(({ env, words }) => {
    const own = { ...env, ...variablesIn(words) }
    const inFiles = envFilesOf(project.definition, [words], start.files).flatMap((path) => settingsInFile(path, own))
    const flags = words.map((word, at) => /^(-[^=]*)=(.*)/s.exec(word)?.slice(1) ?? [words[at - 1], word])
    const pairs = [...Object.entries({ ...process.env, ...own }), ...flags.filter(([name]) => name?.startsWith('-'))]
    return [...inFiles, ...pairs.map(([name, value]) => ({ name, value }))]
  })
  const pathsOf = (text: string): string[] =>
    projectsOf(project, start).map((base) => withoutLinks(resolve(base, text.replace(/^~(?=\/|$)/, home))))
  return allowOutside.flatMap((entry) => {
    if (entry === '') return [] // An empty entry would resolve to the whole project.
    const values = settings.flatMap(({ name, value }) => (name === entry && value ? pathIn(value) : []))
    const isSetting = /^(-|[A-Z][A-Z\d_]*$)/.test(entry)
    // The value of a variable may also be an address, so it must exist or have a slash.
    return [
      ...values.flatMap((value) => pathsOf(value).filter((path) => existsSync(path) || /^[^:]*\//.test(value))),
      ...pathsOf(entry).filter((path, at) => existsSync(path) || (at === 0 && !isSetting)),
    ]
  })
}

function home(): string {
  return realPathOf(homeDirectory() ?? '/')
}

function nearestExisting(path: string): string {
  return upwardsFrom(path).find(existsSync) ?? '/'
}

/** A value may be a URL, such as `file:./data?mode=rwc`. */
function pathIn(value: string): string {
  return value.replace(/^[\w:]+:(?:\/\/)?([.][^?]*|\/(?!\/)[^?]*).*/s, '$1')
}
