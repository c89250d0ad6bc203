/**
 * Finds the code of a store from the commands of its definition, in any language. That is each program or configuration file
 * that a command or its shell scripts name, and the projects of the definition and of those sources (`project-code.ts`).
 * With Docker or ssh, or if no program is found, the code is unknown.
 */
import { readFileSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import { commandId } from '../../base/scratch.ts'
import type { Options } from '../../base/settings.ts'
import type { SystemDefinition } from '../../definitions/definition.ts'
import { findProgram } from '../../definitions/programs.ts'
import { isSharedFolder, realPathOf } from '../../definitions/project/files/list-files.ts'
import { projectOf } from '../../definitions/project/files/project-folder.ts'
import { goSourcesOf } from '../../definitions/project/go/sources.ts'
import { startOf } from '../../definitions/project/node-start.ts'
import { definedIn, type InProject } from '../../definitions/project/project-files.ts'
import { commandsIn } from '../../definitions/shell-text.ts'
import type { StoreCode } from '../../interfaces/system-kind.ts'
import { simulatedNodes } from '../nodejs/views.ts'
import { CodeFiles, compiled, configuration, digestOf, hashOf, headOf, isSource, scripts } from './code-files.ts'
import { withImports } from './imports.ts'
import { editsOfOpened, noteOpened, openedIn } from './opened-files.ts'
import { ProjectCode } from './project-code.ts'

const remote = /^(docker(-compose)?|podman|nerdctl|kubectl|ssh|vagrant|lxc|incus)$/
/** These programs find the sources of their project by themselves, as `python -m` does. */
const buildTool =
  /^(go|cargo|mvnw?|gradlew?|sbt|lein|cl(j|ojure)|mix|rebar3|dotnet|make|just|zig|stack|cabal|p?npm|yarn)$/
/** These programs of the machine only run another one. */
const launcher =
  /^(env|nice|nohup|numactl|prlimit|runuser|setpriv|setsid|stdbuf|strace|su|sudo|taskset|time(out)?|unshare|(ba|da|z|k)?sh|(python|pypy)[\d.]*|node(js)?|npx|tsx|ts-node.*|deno|bunx?|uvx?|poetry|pipenv|java|ruby|bundle|php|perl|lua(jit)?|elixir|erl|escript|bb)$/
const utility = /^(cat|echo|kill|printf|rm|sleep|tail|tee|true)$/

type Definition = InProject & Pick<SystemDefinition, 'hostname' | 'hosts' | 'ports'>

/** One version of a store. The fault `upgrade` runs a second one. */
export interface Version {
  readonly definition: Definition
  readonly options: Options
}

/** The last search for each list of commands. */
const searches = new Map<string, { readonly code: StoreCode | undefined; isCurrent(): boolean }>()

/**
 * The code of so many nodes, or `undefined` if it cannot be known. Relative paths start in `directory`. The store is
 * built first, so this may throw a `DefinitionError`.
 */
export function codeOf(versions: readonly Version[], count: number, directory: string): StoreCode | undefined {
  const nodes = Array.from({ length: count }, (_none, at) => `n${at + 1}`)
  const starts = versions.flatMap(({ definition, options }) =>
    simulatedNodes(definition, { nodes, options }).map((node) => startOf(definition, node)),
  )
  const builds = versions.flatMap(({ definition }) => definition.build ?? [])
  const named = starts.map(({ commands, files }) => [commands, [...files]])
  const key = JSON.stringify([directory, process.env.PATH, builds, named])
  const last = searches.get(key)
  if (last?.isCurrent()) return last.code
  const own = versions.flatMap(({ definition }) => definition[definedIn] ?? []).map(projectOf)
  const [search, command] = [new Search(directory), commandId()]
  const { files, folders } = search
  for (const folder of own) if (!isSharedFolder(folder)) folders.add(folder)
  const commands = starts.flatMap((start) => Object.values(start.commands))
  const isKnown = commands.every(({ go, words }) => search.add(words, true) || go !== undefined)
  const built = new Map(commands.flatMap(({ go }) => (go ? [...goSourcesOf(go.build)] : [])))
  const programs = [...files.hashes.keys()].filter((path) => !configuration.test(basename(path)))
  for (const path of starts.flatMap((start) => [...start.files.values()])) files.add(path)
  for (const folder of builds.flatMap((line) => sourceFoldersOf(line, directory))) folders.add(folder)
  const isCompiled = search.isCompiled && builds.length === 0 && built.size === 0
  const reach = { folders: [...folders], modules: [...withImports(programs).keys(), ...built.keys()], isCompiled }
  const project = isKnown && !search.isRemote ? new ProjectCode(reach) : undefined
  const edits = String(project?.edits())
  const code = project && codeIn(project, { ...reach, built, files, programs, home: projectOf(directory) })
  searches.set(key, {
    code,
    isCurrent: () => command === commandId() && files.isCurrent() && edits === String(project?.edits()),
  })
  return code
}

/** The projects that a build names, as in `make -C ../server`. Its programs are not the store's. */
function sourceFoldersOf(build: string, directory: string): string[] {
  const search = new Search(directory)
  search.add(['sh', '-c', build], false)
  return [...search.folders]
}

function codeIn(
  project: ProjectCode,
  found: Pick<StoreCode, 'built' | 'programs'> & { files: CodeFiles; modules: string[]; home: string },
): StoreCode {
  const { built, files, home, modules, programs } = found
  // The project knows which scripts a build or a node has written.
  const named = [...files.hashes].filter(([path]) => !scripts.test(path))
  const hashes = new Map([...editsOfOpened(home), ...project.hashes(), ...named])
  const all = [...new Set([...hashes.keys(), ...modules, ...Object.keys(openedIn(home))])]
  // The copies stand for the program. After an edit during a command, its old program must not count as the new code.
  const copies = Array.from(built.values(), (copy) => [copy, hashOf(copy, commandId())] as const)
  const digests = new Map<string, string>()
  return {
    digest(definition: string): string {
      const path = realPathOf(definition)
      return digests.getOrInsertComputed(path, () => digestOf(new Map([...hashes, ...copies]), path))
    },
    files: all,
    programs,
    built,
    noteOpened: (paths) => noteOpened(home, paths, hashes),
  }
}

/** Collects what commands name. */
class Search {
  readonly files = new CodeFiles()
  readonly folders = new Set<string>()
  isCompiled = false
  isRemote = false
  /** A relative path may start in any directory that was named before it, as by `cd`. */
  readonly #directories: Set<string>
  /** The scripts that are being read. One may call itself. */
  readonly #open = new Set<string>()

  constructor(directory: string) {
    this.#directories = new Set([directory])
  }

  /** Returns whether it has found code. A program on PATH counts only in the main command, as the others prepare the node. */
  add(words: readonly string[], isMain: boolean): boolean {
    // Any installed program may be a wrapper, as in `faketime +1d my-store`. So programs end only at the first file of code.
    let [isFound, isProgram, findsSources, hasShell] = [false, true, false, false]
    for (const [at, word] of words.entries()) {
      if (hasShell && isProgram && /^-\w*c$/.test(words[at - 1] ?? ''))
        return this.#addShellText(word.replaceAll('$@', () => words.slice(at + 2).join(' '))) || isFound
      const name = isProgram ? basename(word) : ''
      hasShell ||= /^((ba|da|z|k)?sh|su|runuser)$/.test(name)
      findsSources ||= buildTool.test(name) || name === '-m'
      this.isRemote ||= remote.test(name) && !isFound
      isProgram &&= !findsSources
      if (buildTool.test(name) || launcher.test(name)) continue
      const onPath = isProgram && isMain && /^\w[^/=]*$/.test(word) ? findProgram(word) : undefined
      const hasCode = (onPath ? [onPath] : this.#pathsOf(word)).map((path) => this.#addPath(path)).includes(true)
      isFound ||= hasCode
      isProgram &&= !hasCode || onPath !== undefined
    }
    if (findsSources) this.isCompiled = false
    const projects = findsSources ? [...this.#directories].map(projectOf).filter((each) => !isSharedFolder(each)) : []
    for (const project of projects) this.folders.add(project)
    return isFound || projects.length > 0
  }

  /** A variable before a slash is taken for the script's directory. A quoted word may become several, as in `ARGS="-jar kv.jar"`. */
  #addShellText(text: string): boolean {
    const fieldsOf = (word: string, at: number, all: readonly string[]): string[] => {
      const expanded = word.replace(/\$\(dirname\)|\$(\w+|\{[^}]*\})(?=\/)/g, '.')
      return all[at - 1] === '-c' ? [expanded] : (expanded.match(/\S+/g) ?? [])
    }
    const commands = commandsIn(text)
      .map(({ words }) => words.flatMap(fieldsOf))
      .filter((words) => words.length > 0 && !utility.test(words[0] ?? ''))
    return commands.map((words) => this.add(words, words.includes('exec') || words === commands.at(-1))).includes(true)
  }

  /** The paths that a word may name, as in `--config=store.toml` or `a.jar:lib/*`. */
  #pathsOf(word: string): string[] {
    const names = word.split(/[=:,]/).filter((name) => /^[^-\d]|\//.test(name))
    return names.flatMap((name) => [...this.#directories].map((each) => resolve(each, name.replace(/\*$/, ''))))
  }

  /** Returns whether the path has code. A directory may be a class path, or hold shared libraries. */
  #addPath(path: string): boolean {
    if (this.files.isDirectory(path) && !isSharedFolder(path)) {
      this.#directories.add(path)
      return this.files
        .below(path, compiled)
        .map((each) => this.#addPath(each) && /\.(jar|class)$/.test(each))
        .includes(true)
    }
    if (!this.files.isFile(path)) return false
    const head = headOf(path)
    const isShell = path.endsWith('.sh') || /^#!.*\b(ba|da|z|k)?sh\b/.test(head)
    const isScript = !isShell && (isSource(path) || head.startsWith('#!'))
    const isBinary = head.startsWith('\x7fELF') || compiled.test(path)
    if (isShell || isScript || isBinary || configuration.test(basename(path))) this.files.add(path)
    // The directory itself is added too, because git may ignore it, and the list of a large project may not reach it.
    if (isScript) this.folders.add(projectOf(dirname(realPathOf(path)))).add(dirname(realPathOf(path)))
    this.isCompiled ||= isBinary
    if (!isShell || this.#open.has(path)) return isScript || isBinary
    this.#open.add(path)
    this.#directories.add(dirname(path))
    const isFound = this.#addShellText(readFileSync(path, 'utf8'))
    this.#open.delete(path)
    return isFound
  }
}
