/**
 * Finds the code that the commands of a definition run, in any language:
 *
 * | the command names                          | its code is                                         |
 * | a binary or a jar, also on PATH            | that file                                           |
 * | a source file, or a tool such as `go run`  | its project, see `project-code.ts`                  |
 * | a shell, or a script for one               | that of each command in it                          |
 * | Docker or ssh, or nothing of the above     | unknown                                             |
 *
 * The project of the definition counts too, and so do the configuration files that a command names.
 */
import { readFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { commandId } from '../../base/scratch.ts'
import type { Options } from '../../base/settings.ts'
import type { SystemDefinition } from '../../definitions/definition.ts'
import { findProgram } from '../../definitions/programs.ts'
import { isSharedFolder, realPathOf } from '../../definitions/project/list-files.ts'
import { type NodeStart, startOf } from '../../definitions/project/node-start.ts'
import { definedIn, type InProject } from '../../definitions/project/project-files.ts'
import { withoutVariables } from '../../definitions/project/project-paths.ts'
import { commandsIn } from '../../definitions/shell-text.ts'
import type { StoreCode } from '../../interfaces/system-kind.ts'
import { simulatedNodes } from '../nodejs/views.ts'
import { CodeFiles, compiled, compiledSources, configuration, digestOf, headOf, scripts } from './code-files.ts'
import { isOfMachine, type Python, projectOf, searchPathOf } from './folders.ts'
import { ProjectCode } from './project-code.ts'

const remote = /^(docker(-compose)?|podman|nerdctl|kubectl|ssh|vagrant|lxc|incus)$/
const prefix = /^(env|exec|\w+=.*|-.*)$/s
/** These programs only run another one. */
const wrapper = /^(nice|nohup|numactl|prlimit|runuser|setpriv|setsid|stdbuf|strace|su|sudo|taskset|time(out)?|unshare)$/
const shell = /^(ba|da|z|k)?sh$/
/** The next word is a line for the shell. */
const lineFlag = /^-\w*c$/
const python = /^(python|pypy)[\d.]*$/
const buildTool =
  /^(go|cargo|mvnw?|gradlew?|sbt|lein|cl(j|ojure)|mix|rebar3|dotnet|make|just|zig|stack|cabal|p?npm|yarn)$/
/** These programs are never the store itself. */
const launcher =
  /^(node(js)?|npx|tsx|ts-node.*|deno|bunx?|uvx?|poetry|pipenv|java|ruby|bundle|php|perl|lua(jit)?|elixir|erl|escript|bb)$/
const utility = /^(cat|echo|kill|printf|rm|sleep|tail|tee|true)$/

/** The code cannot be known. */
class UnknownCode extends Error {}

type Definition = InProject & Pick<SystemDefinition, 'hostname' | 'hosts' | 'ports'>

/** One version of a store. The fault `upgrade` runs a second one. */
export interface Version {
  readonly definition: Definition
  readonly options: Options
}

/** The last search for each list of commands. */
const searches = new Map<string, { readonly code: StoreCode | undefined; isCurrent(): boolean }>()

/**
 * The code of so many nodes, or `undefined` if it cannot be known. Relative paths start in `directory`. A script of
 * `package.json` is built first, so this may throw a `DefinitionError`.
 */
export function codeOf(versions: readonly Version[], count: number, directory: string): StoreCode | undefined {
  const nodes = Array.from({ length: count }, (_none, at) => `n${at + 1}`)
  const starts = versions.flatMap(({ definition, options }) =>
    simulatedNodes(definition, { nodes, options }).map((node) => startOf(definition, node)),
  )
  const key = JSON.stringify([directory, process.env.PATH, starts.map(({ commands, files }) => [commands, [...files]])])
  const last = searches.get(key)
  if (last?.isCurrent()) return last.code
  const own = versions.flatMap(({ definition }) => definition[definedIn] ?? []).map(projectOf)
  const folders = new Set(own.filter((folder) => !isSharedFolder(folder)))
  const [files, command] = [new CodeFiles(), commandId()]
  const reach = { folders, compiles: false, builds: false }
  const isKnown = addStarts(starts, { files, reach, directory, directories: [directory], env: {} })
  const project = isKnown ? new ProjectCode({ ...reach, folders: [...folders] }) : undefined
  const stamp = project?.stamp()
  const hashes = new Map([...(project?.hashes() ?? []), ...files.hashes])
  const digests = new Map<string, string>()
  const code = project && {
    digest(definition: string): string {
      const path = realPathOf(definition)
      const digest = digests.get(path) ?? digestOf(hashes, path)
      digests.set(path, digest)
      return digest
    },
    files: [...hashes.keys()],
    programs: [...files.hashes.keys()].filter((path) => !configuration.test(basename(path))),
    noteOutput: (startedAtMs: number) => project.noteOutput(startedAtMs),
  }
  searches.set(key, {
    code,
    isCurrent: () => command === commandId() && files.isCurrent() && stamp === project?.stamp(),
  })
  return code
}

/** Where a command runs. */
interface Place extends Omit<Python, 'program'> {
  readonly files: CodeFiles
  /** The search fills this `Reach`. */
  readonly reach: { readonly folders: Set<string>; compiles: boolean; builds: boolean }
  /** A script for a shell may also name files from its own directory. */
  readonly directories: readonly string[]
}

/** Returns whether the code is known. */
function addStarts(starts: readonly NodeStart[], place: Place): boolean {
  try {
    for (const { commands, files } of starts) {
      for (const { env = {}, words } of Object.values(commands))
        if (!addCommand(words, { ...place, env }, { isMain: true })) return false
      for (const path of files.values()) addFile(path, place)
    }
    return true
  } catch (error) {
    if (error instanceof UnknownCode) return false
    throw error
  }
}

/** Returns whether it has found code. A program on PATH counts only in the main command, as the others prepare the node. */
function addCommand(command: readonly string[], outer: Place, { isMain }: { isMain: boolean }): boolean {
  const start = command.findIndex((word) => !prefix.test(word.replace(/^\/usr\/bin\//, '')))
  if (start === -1) return false
  const [program = '', ...args] = command.slice(start)
  const place = { ...outer, env: { ...outer.env, ...withoutVariables(command).env } }
  const name = basename(program)
  if (remote.test(name)) throw new UnknownCode()
  const startsShell = shell.test(name) || name === 'su' || (name === 'runuser' && !args.includes('-u'))
  const lineAt = startsShell ? args.findIndex((word) => lineFlag.test(word)) : -1
  const [line = '', , ...parameters] = args.slice(lineAt + 1)
  if (lineAt >= 0)
    return addShellText(
      line.replaceAll('$@', () => parameters.join(' ')),
      place,
    )
  const named = args.flatMap((word) => pathsOf(word, place))
  if (buildTool.test(name)) return addBuild(name, named, place)
  const isTool = [shell, python, launcher, utility, wrapper].some((pattern) => pattern.test(name))
  const onPath = isMain && !program.includes('/') ? findProgram(program) : undefined
  const own = isTool ? [] : onPath ? [onPath] : pathsOf(program, place)
  const interpreter = python.test(name) ? program : undefined
  const modules = interpreter && args.includes('-m') ? args.flatMap((word) => /^[a-z_]\w*/i.exec(word) ?? []) : []
  // Any installed program may be a wrapper, as in `faketime +1d my-store`.
  const innerAt = wrapper.test(name) || (onPath && !isTool) ? args.findIndex(isProgram) : -1
  return [
    innerAt >= 0 && addCommand(args.slice(innerAt), place, { isMain }),
    ...[...own, ...named].map((path) => addFile(path, place, interpreter)),
    modules.length > 0 && addPython(program, modules, place),
    addLibraries(args, place),
  ].includes(true)
}

function isProgram(word: string): boolean {
  return shell.test(basename(word)) || (!word.includes('/') && findProgram(word) !== undefined)
}

function addShellText(text: string, outer: Place): boolean {
  const commands = commandsIn(text)
    .map(({ words }) =>
      words.flatMap((word, at) => (lineFlag.test(words[at - 1] ?? '') ? expanded(word) : fieldsOf(word))),
    )
    .filter((words) => words.length > 0 && !utility.test(words[0] ?? ''))
  let [place, isFound] = [outer, false]
  for (const words of commands) {
    const [first, next = ''] = words
    const [directory = place.directory] = pathsOf(next, place).filter((path) => place.files.isDirectory(path))
    if (first === 'cd') place = { ...place, directory, directories: [directory, ...place.directories] }
    else if (first === 'export') place = { ...place, env: { ...place.env, ...withoutVariables(words.slice(1)).env } }
    else if (addCommand(words, place, { isMain: words.includes('exec') || words === commands.at(-1) })) isFound = true
  }
  return isFound
}

/** A variable before a slash is taken for the script's directory. */
function expanded(word: string): string {
  return word.replace(/\$\(dirname\)|\$(\w+|\{[^}]*\})(?=\/)/g, '.')
}

/** A quoted word may become several arguments later, as in `ARGS="-jar kv.jar"`. */
function fieldsOf(word: string): string[] {
  return expanded(word).match(/\S+/g) ?? []
}

/** The paths that a word may name, as in `--config=store.toml` or `a.jar:lib/*`. */
function pathsOf(word: string, { directories }: Place): string[] {
  const names = word.split(/[=:,]/).filter((name) => /^[^-\d]|\//.test(name))
  return names.flatMap((name) => directories.map((directory) => resolve(directory, name.replace(/\*$/, ''))))
}

/** Returns whether the file is code. */
function addFile(path: string, place: Place, interpreter?: string): boolean {
  const { files } = place
  if (!files.isFile(path)) return false
  const head = headOf(path)
  const [, runner = ''] = /^#!\s*(?:\S*\/env\s+(?:-S\s+)?)?(\S+)/.exec(head) ?? []
  if (path.endsWith('.sh') || shell.test(basename(runner))) return addShellScript(path, place)
  if (path.endsWith('.py') || python.test(basename(runner))) addPython(interpreter ?? (runner || 'python3'), [], place)
  const isSource = scripts.test(path) || compiledSources.test(path) || runner !== ''
  const isCode = isSource || head.startsWith('\x7fELF') || compiled.test(path)
  if (isCode || configuration.test(basename(path))) files.add(path)
  if (isSource) addProject(dirname(realPathOf(path)), place)
  place.reach.compiles ||= compiledSources.test(path)
  return isCode
}

/** The directory itself is added too, because the list of a large project may not reach it. */
function addProject(directory: string, { reach }: Place): void {
  reach.folders.add(projectOf(directory)).add(realPathOf(directory))
}

/** Adds the search path. Of the machine's own packages, only these modules count. Returns whether one of them exists. */
function addPython(program: string, modules: readonly string[], place: Place): boolean {
  const { directory, files, reach } = place
  const folders = searchPathOf({ ...place, program })
  const bases = [directory, ...folders].flatMap((folder) => modules.map((name) => join(folder, name)))
  const packages = bases.filter((base) => files.below(base, /\.py$/).length > 0)
  const single = bases.map((base) => `${base}.py`).filter((path) => files.isFile(path))
  for (const folder of [...packages, ...folders]) if (!isOfMachine(folder)) reach.folders.add(realPathOf(folder))
  for (const path of single) files.add(path)
  if ([...packages, ...single].some((path) => dirname(path) === directory)) addProject(directory, place)
  return packages.length + single.length > 0
}

/** The scripts that are being read. One may call itself. */
const openScripts = new Set<string>()

function addShellScript(path: string, place: Place): boolean {
  if (openScripts.has(path)) return false
  place.files.add(path)
  openScripts.add(path)
  try {
    return addShellText(readFileSync(path, 'utf8'), { ...place, directories: [dirname(path), ...place.directories] })
  } finally {
    openScripts.delete(path)
  }
}

/** Adds the projects that the arguments of a build tool name, and that of its directory. */
function addBuild(tool: string, paths: readonly string[], place: Place): boolean {
  const { directory, files, reach } = place
  const named = paths.flatMap((path) => (files.isFile(path) ? dirname(path) : files.isDirectory(path) ? path : []))
  const projects = [directory, ...named].map(projectOf).filter((folder) => !isSharedFolder(folder))
  for (const project of projects) reach.folders.add(project)
  const sources = paths.filter((path) => compiledSources.test(path) || configuration.test(basename(path)))
  reach.compiles = true
  reach.builds ||= tool !== 'go'
  return sources.map((path) => addFile(path, place)).includes(true) || projects.length > 0
}

/** Adds the class path of Java, and the shared libraries of a binary. */
function addLibraries(args: readonly string[], place: Place): boolean {
  const { env, files } = place
  const lists = args.filter((_word, at) => /^(-cp|-classpath|--(class|module)-path)$/.test(args[at - 1] ?? ''))
  const paths = [...lists, env.CLASSPATH ?? '', env.LD_LIBRARY_PATH ?? ''].flatMap((list) => pathsOf(list, place))
  const found = paths.flatMap((path) => (files.isFile(path) ? path : files.below(path, compiled)))
  for (const path of found) files.add(path)
  return found.some((path) => /\.(jar|class)$/.test(path))
}
