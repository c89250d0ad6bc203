/**
 * The user's workloads, faults, scenarios and decoders belong to the definition, although they have their own files. An edit of one
 * can make a failure disappear while the store stays as it was.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { basename, dirname, relative, resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { isObject } from '../../../cluster/base/schema.ts'
import { type UserSource, userSource } from '../../../cluster/base/user-source.ts'
import { realPathOf } from '../../../cluster/definitions/project/files/list-files.ts'
import { readNotes } from '../../../cluster/definitions/project/files/output-notes.ts'
import { projectOf } from '../../../cluster/definitions/project/files/project-folder.ts'
import { isWithin } from '../../../cluster/machine/confinement/write-rule.ts'
import { isScript, withImports } from '../../../cluster/runtimes/code/imports.ts'
import { contentOf, listStoreFiles } from '../../../cluster/runtimes/code/project-code.ts'
import { type FieldHashes, hashOf } from './field-hashes.ts'

export interface OwnFile {
  /** Its key among the hashes of the definition, such as `./tickets.mjs`. */
  readonly name: string
  readonly hash: string
  /** Absent for the argument of `defineWorkload` or `defineFault`, which counts by itself, wherever it is written. */
  readonly path?: string
}

/** The files that were read while modules were loaded, each with the stack of its reader. */
const reads: { readonly path: string; readonly stack: string }[] = []

/** Loads modules, and observes which files they read meanwhile. */
export function observingReads<Result>(load: () => Result): Result {
  const { readFileSync } = fs
  fs.readFileSync = new Proxy(readFileSync, {
    apply(read, _self, [file, options]) {
      const path = file instanceof URL ? fileURLToPath(file) : String(file)
      // A module may keep this function after its load.
      if (fs.readFileSync !== readFileSync) reads.push({ path: resolve(path), stack: new Error().stack ?? '' })
      return read(file, options)
    },
  })
  syncBuiltinESMExports()
  try {
    return load()
  } finally {
    fs.readFileSync = readFileSync
    syncBuiltinESMExports()
  }
}

/** The stored hashes of a definition's fields, without those of the user's workload and fault files. */
export function fieldsIn(hashes: FieldHashes): FieldHashes {
  return Object.fromEntries(Object.entries(hashes).filter(([name]) => !name.startsWith('./')))
}

/** `fields` are those of the definition in `file`, as its author wrote them. */
export function ownFilesOf(fields: unknown, file: string): OwnFile[] {
  const definition = realPathOf(file)
  const directory = dirname(definition)
  const at = (...path: readonly string[]): unknown =>
    path.reduce((value, name) => (isObject(value) ? value[name] : undefined), fields)
  const sources = ['workloads', 'faults', 'scenarios'].flatMap((list) =>
    [at(list)]
      .flat()
      .flatMap(sourceOf)
      .map((source) => ({ ...source, list })),
  )
  const workloads = [at('workloads'), at('workload'), at('defaults', 'workload'), at('vary', 'workloads')].flat()
  const faults = [at('faults'), ...sources.map((source) => source.fields)].flatMap(stringsIn)
  const named = [
    ...workloads,
    ...stringsIn(at('scenarios')),
    at('messages', 'decode'),
    ...faults.flatMap((command) => command.split(/[\s'"]+/)),
  ]
  const paths = [...named, ...sources.map((source) => source.file)]
    .flatMap((name) => (typeof name === 'string' ? realPathOf(resolve(directory, name)) : []))
    .filter((path) => path !== definition && isScript(path))
  return [
    ...filesFrom(paths, directory).filter(({ path }) => path !== definition),
    ...sources.map(({ fields: own, list }) => ({
      name: `./${basename(definition)}#${list}.${'name' in own ? own.name : ''}`,
      hash: hashOf(own),
    })),
  ]
}

/** These scripts, the modules that they import and the data files that they read, with names that start in `directory`. */
export function filesFrom(paths: readonly string[], directory: string): OwnFile[] {
  const modules = withImports(paths)
  return [
    ...[...modules].map(([path, text]) => ({ path, hash: hashOf(text.replace(/\s+/g, '')) })),
    ...dataFilesOf(modules, directory).map((path) => ({ path, hash: hashOf(contentOf(path)) })),
  ].map((file) => ({ ...file, name: `./${relative(directory, file.path)}` }))
}

/** A read during a run comes too late to be observed, so a file also counts if a string in a module ends with its name. */
function dataFilesOf(modules: ReadonlyMap<string, string>, directory: string): string[] {
  if (modules.size === 0) return []
  const [project, notes] = [projectOf(directory), readNotes()]
  const places = [...modules.keys()].flatMap((path) => [`${path}:`, `${pathToFileURL(path)}:`])
  const read = reads
    .filter(({ stack }) => places.some((each) => stack.includes(each)))
    .map(({ path }) => realPathOf(path))
  const names = new Set([...modules.values()].flatMap((text) => text.match(/(?<=['"`/])[^'"`/\s]+(?=['"`])/g) ?? []))
  const named = [...listStoreFiles(project).keys()].filter((path) => names.has(basename(path)))
  const own = read.filter((path) => isWithin(path, project) && !path.includes('/node_modules/'))
  return [...new Set([...own, ...named])].filter((path) => !modules.has(path) && !isScript(path) && !notes.has(path))
}

function sourceOf(part: unknown): UserSource[] {
  return isObject(part) && userSource in part ? [part[userSource] as UserSource] : []
}

/** The strings of a fault in YAML, of a list of them, or of the argument of `defineFault`. */
function stringsIn(value: unknown, depth = 0): string[] {
  if (typeof value === 'string') return [value]
  const isNested = typeof value === 'object' && value !== null && depth < 3
  return isNested ? Object.values(value).flatMap((each) => stringsIn(each, depth + 1)) : []
}
