/**
 * The user's workloads, faults and decoders belong to the definition, although they have their own files. An edit of one
 * can make a failure disappear while the store stays as it was.
 */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, relative, resolve } from 'node:path'
import { isObject } from '../../../cluster/base/schema.ts'
import { type UserSource, userSource } from '../../../cluster/base/user-source.ts'
import { realPathOf, statsOf } from '../../../cluster/definitions/project/list-files.ts'
import { headOf, scripts } from '../../../cluster/runtimes/code/code-files.ts'
import { type FieldHashes, hashOf } from './field-hashes.ts'

export interface OwnFile {
  /** Its key among the hashes of the definition, such as `./tickets.mjs`. */
  readonly name: string
  readonly hash: string
  /** Absent for the argument of `defineWorkload` or `defineFault`, which counts by itself, wherever it is written. */
  readonly path?: string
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
  const sources = ['workloads', 'faults'].flatMap((list) =>
    [at(list)]
      .flat()
      .flatMap(sourceOf)
      .map((source) => ({ ...source, list })),
  )
  const workloads = [at('workloads'), at('workload'), at('defaults', 'workload'), at('vary', 'workloads')].flat()
  const faults = [at('faults'), ...sources.map((source) => source.fields)].flatMap(stringsIn)
  const named = [...workloads, at('messages', 'decode'), ...faults.flatMap((command) => command.split(/[\s'"]+/))]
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

/** These scripts and the modules that they import, with names that start in `directory`. */
export function filesFrom(paths: readonly string[], directory: string): OwnFile[] {
  return [...withImports(paths)].map(([path, text]) => ({
    name: `./${relative(directory, path)}`,
    hash: hashOf(text.replace(/\s+/g, '')),
    path,
  }))
}

/**
 * The contents of these scripts and of the modules that they import from their own package, by real path. Loading a module
 * would execute it, so this reads the text, and may list a module whose import is commented out.
 */
export function withImports(paths: readonly string[]): Map<string, string> {
  const texts = new Map<string, string>()
  const open = paths.filter((path) => isScript(realPathOf(path)))
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    const path = realPathOf(next)
    if (texts.has(path)) continue
    const text = readFileSync(path, 'utf8')
    texts.set(path, text)
    for (const [, specifier = ''] of text.matchAll(
      /\b(?:from|import|require)\s*\(?\s*['"]((?:\.\.?\/|#)[^'"]+)['"]/g,
    )) {
      const found = candidatesFor(specifier, path).find(isModule)
      if (found !== undefined) open.push(found)
    }
  }
  return texts
}

const endings = ['.js', '.ts', '.json', '/index.js', '/index.ts']

/** The files that an import in `importer` may mean. Node.js resolves a name such as `#model` from `imports` in package.json. */
function candidatesFor(specifier: string, importer: string): string[] {
  if (specifier.startsWith('#')) {
    try {
      return [createRequire(importer).resolve(specifier)]
    } catch {
      return [] // A missing module is reported by the run that needs it.
    }
  }
  const base = resolve(dirname(importer), specifier)
  return [base, base.replace(/js$/, 'ts'), ...endings.map((ending) => base + ending)]
}

/** A script may import its settings from a JSON file. */
function isModule(path: string): boolean {
  return path.endsWith('.json') ? statsOf(path)?.isFile() === true : isScript(path)
}

/** A compiled program is left out, because the build of the store changes it too. */
function isScript(path: string): boolean {
  try {
    return statsOf(path)?.isFile() === true && (headOf(path, 2) === '#!' || scripts.test(path) || path.endsWith('.sh'))
  } catch {
    return false // A file that cannot be read is reported by the run that needs it.
  }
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
