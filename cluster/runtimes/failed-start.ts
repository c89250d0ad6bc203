/** Hints for a start that has failed, on real processes and in the simulation: a missing file, no port, or too little time. */
import { existsSync, statSync } from 'node:fs'
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path'
import type { DefinedNode, SystemDefinition } from '../definitions/definition.ts'
import { startOf } from '../definitions/project/node-start.ts'
import { type InProject, projectDirectories } from '../definitions/project/project-files.ts'

type Timed = Pick<SystemDefinition, 'defaults' | 'startTimeoutMs'>

/** Some systems need ten seconds to find each other. */
const defaultStartMs = 30_000

/** The start includes the first election, which takes about as long as a recovery. */
export function startLimitMs({ defaults, startTimeoutMs }: Timed): number {
  return startTimeoutMs ?? Math.max(defaultStartMs, 2 * (defaults?.recoveryMs ?? 0))
}

export function timeAdvice(definition: Timed): string {
  return `Hint from faultline: if the start is only slow, write \`startTimeoutMs: ${2 * startLimitMs(definition)}\` in the definition.`
}

/** For a program that may be no server at all. `seen` says what the runtime has observed. */
export function serverAdvice(seen: string): string {
  return `Hint from faultline: ${seen}. If the program is a Raft library without a server, \`npx faultline init --host\` writes one (docs/raft-library.md).`
}

/** For a start whose time has run out after all nodes were ready. */
export function lateAfterReady({ limitMs, readyMs }: { readonly limitMs: number; readonly readyMs: number }): string {
  const share = `${Math.round(readyMs / 100) / 10} s of the ${limitMs / 1000} s`
  return `the start ran out of time. The nodes needed ${share} to become ready, and the first requests or steps did not finish in the rest`
}

/** How Node.js, its flag `--env-file`, Python, Go and Java report a file that does not exist. */
const missingFile =
  /no such file or directory(?:, \w+|:) '([^']+)'|node: (\S+): not found|\bopen (\S+): no such file or directory|(?<!\S)(\S+) \(no such file or directory\)|(?:NoSuchFileException:|Unable to access jarfile|JAR manifest missing :) (\S+)/gi
const missingClass = /(?:Could not find or load main class|NoClassDefFoundError:) (\S+)$/m
const missingModule = /Cannot find (?:module|package) '([^']+)'/

/** Names a file of the project that the end of a node's log shows as missing. */
export function missingFileAdvice(log: string, definition: InProject, node: DefinedNode): string | undefined {
  const commands = Object.values(startOf(definition, node).commands).map(({ words }) => words)
  const directories = projectDirectories(definition, commands)
  if (directories.length === 0) return undefined
  const inProject = (name: string) => directories.map((directory) => resolve(directory, name)).find(existsSync)
  const place = directories.join(' or ')
  const nameOf = (path: string): string =>
    [node.dir, ...directories]
      .map((directory) => relative(directory, resolve(node.dir, path)))
      .find((name) => !name.startsWith('..')) ?? path
  const listed = (name: string): string =>
    `\`projectFiles: [${[...(definition.projectFiles ?? []), name].join(', ')}]\``
  const listing = (name: string): string =>
    `${node.id} runs in its own directory, and does not find ${inProject(name)} there. If nodes only read it, write ${listed(name)}.`

  const ofModule = (path: string): string | undefined => {
    if (path.startsWith('.')) return undefined // The error names the module that imports it.
    if (!isAbsolute(path)) return `${path} is not installed. If it is a package, run \`npm install\` in ${place}.`
    const name = nameOf(path)
    if (isAbsolute(name)) return undefined
    return inProject(name)
      ? listing(name)
      : `there is no ${name} in ${place}. If a build creates it, put that command into \`build\`.`
  }
  const ofFile = (path: string): string | undefined => {
    const name = nameOf(path)
    if (isAbsolute(name) || name === '') return undefined
    const isOwn = resolve(node.dir, path) === join(node.dir, name)
    const found = inProject(name)
    if (isOwn && found && statSync(found).isFile()) return listing(name)
    const folder = found ? name : dirname(name)
    if (!isOwn || folder === '.' || !inProject(folder)) return found ? undefined : `there is no ${name} in ${place}.`
    const hasFiles = Object.keys(definition.files?.(node) ?? {}).length > 0
    const empty = hasFiles ? `add \`'${folder}/.keep': ''\` to \`files\`` : `write \`files: { ${folder}/.keep: '' }\``
    return `${node.id} runs in its own directory, which has no folder ${folder}. For an empty one, ${empty}. If nodes read its files, write ${listed(folder)}.`
  }

  const [, module] = missingModule.exec(log) ?? []
  const [, javaClass] = missingClass.exec(log) ?? []
  const file = [...log.matchAll(missingFile)].at(-1)?.slice(1).find(Boolean)
  const template = ['.env.example', '.env.sample', '.env.template'].map(inProject).find(Boolean)
  const lacksEnv = template !== undefined && !inProject('.env')
  const hints = [
    module ? ofModule(module) : file && ofFile(file),
    javaClass &&
      `${node.id} runs in its own directory, and does not find ${javaClass}. Build it first, and write \`java -cp PATHS\` in \`start\`, with paths from ${place} (docs/recipes.md#a-store-on-the-jvm).`,
    lacksEnv && !module && `the project has ${basename(template)}, but no .env. If the nodes need one, copy it.`,
  ]
  return hints.flatMap((hint) => (hint ? `Hint from faultline: ${hint}` : [])).join('\n') || undefined
}
