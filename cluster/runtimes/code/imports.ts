/**
 * Finds the modules that a script of Node.js or Python may load, from its text. The modules that a run has loaded would differ
 * between runs. In doubt, a whole package counts: a file too many only restarts a proof, and a missing one hides an edit.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, realpathSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import { delimiter, dirname, join, resolve } from 'node:path'
import type { CodeFiles } from './code-files.ts'

export const javaScript = /\.[cm]?[jt]sx?$/
const ofPackage = /\.([cm]?[jt]sx?|node|wasm)$/
const ofPython = /\.(py|so)$/

/** A specifier ends before its first variable, so `./commands/${name}.js` names a directory. */
const specifiers = /\b(?:from|import|require)\s*\(?\s*['"`]([^'"`$\s]+)/g
const computedImport = /\b(?:require|import)\((?!\s*(['"])[^'"]*\1\s*[,)])/
/** Workers and child processes. */
const quotedScripts = /['"`]\/?([\w./-]+\.(?:[cm]?[jt]s|wasm|py))['"`]/g

/** Adds a script, and all that it imports. */
export function addJavaScript(files: CodeFiles, script: string): void {
  const [pending, packages, unread] = [[script], new Set<string>(), [] as string[]]
  /** Its sources are not read, because its manifest lists what they import. */
  const addPackage = (directory: string): void => {
    const real = realpathSync(directory)
    if (packages.has(real)) return
    packages.add(real)
    unread.push(...files.below(real, ofPackage))
    for (const name of dependenciesOf(files, real)) addInstalled(name, real)
  }
  const addInstalled = (name: string, from: string): boolean => {
    const folder = join('node_modules', /^(@[^/]*\/)?[^/]*/.exec(name)?.[0] ?? name)
    const [parent] = files.above(from, [join(folder, 'package.json'), join(folder, 'index.js')])
    if (parent !== undefined) addPackage(join(parent, folder))
    return parent !== undefined
  }
  for (const each of pending) {
    const path = files.add(each)
    if (path === undefined || (each !== script && !javaScript.test(path))) continue
    const [text, directory] = [readFileSync(path, 'utf8'), dirname(path)]
    let isComputed = computedImport.test(text)
    for (const name of matches(text, specifiers).filter((name) => !isBuiltin(name))) {
      if (/^[./]/.test(name)) {
        const base = resolve(directory, name)
        const found = modulesAt(files, base)
        pending.push(...found)
        if (found.length === 0 && name.startsWith('.') && files.isDirectory(base)) addPackage(base)
      } else if (!addInstalled(name, directory)) {
        // The name may be an alias for a file of the project.
        isComputed ||= name.startsWith('#') || files.above(directory, ['tsconfig.json']).length > 0
      }
    }
    pending.push(...matches(text, quotedScripts).map((name) => resolve(directory, name)))
    if (isComputed) addPackage(files.above(directory, ['package.json'])[0] ?? directory)
  }
  // A file that is added is not read again, so these come last.
  for (const path of unread) files.add(path)
}

function modulesAt(files: CodeFiles, base: string): string[] {
  const typed = base.replace(/\.([cm]?)js$/, '.$1ts')
  const endings = ['.js', '.ts', '.json', '.cjs', '.mjs', '.tsx', '.node']
  const named = [...new Set([base, typed])].filter((path) => files.isFile(path))
  if (named.length > 0) return named
  const indexes = files.isFile(join(base, 'package.json')) ? [] : ['/index.js', '/index.ts']
  return [...endings, ...indexes].map((ending) => base + ending).filter((path) => files.isFile(path))
}

function dependenciesOf(files: CodeFiles, directory: string): string[] {
  const path = join(directory, 'package.json')
  const manifest = files.isFile(path) ? JSON.parse(readFileSync(path, 'utf8')) : {}
  return Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies })
}

export interface Python {
  /** The interpreter, and the variables of its command. */
  readonly program: string
  readonly env: Readonly<Record<string, string | null>>
  readonly directory: string
}

const fromImports = /\bfrom[ \t]+(\w+)[\w.]*[ \t]+import\b/g
const plainImports = /(?:^|[;:])[ \t]*import[ \t]+([\w., \t]+)/gm
const computedModule = /\b(import_module|__import__|runpy|spec_from_file_location|iter_modules)\b/

/** Adds scripts and modules by their names, and all that they import. Returns whether one of them exists. */
export function addPython(files: CodeFiles, start: { scripts: string[]; modules: string[] }, python: Python): boolean {
  const directories = new Set([python.directory, ...searchPathOf(python)])
  const [names, pending, searched] = [new Set(start.modules), [...start.scripts], new Set<string>()]
  // A later file may add a directory, in which the earlier names are searched too.
  const search = (): string[] =>
    [...directories]
      .flatMap((directory) => [...names].map((name) => join(directory, name)))
      .filter((base) => !searched.has(base) && searched.add(base))
      .flatMap((base) => [`${base}.py`, ...files.below(base, ofPython)].filter((path) => files.isFile(path)))
  pending.push(...search())
  for (const each of pending) {
    const path = files.add(each)
    // The imports of an installed package would lead to most of the others.
    if (path === undefined || /\.so$|\/(site|dist)-packages\//.test(path)) continue
    const [text, directory] = [readFileSync(path, 'utf8'), dirname(path)]
    const imported = [...matches(text, fromImports), ...matches(text, plainImports).flatMap((list) => list.split(','))]
    const before = names.size + directories.size
    for (const name of imported) names.add(/\w+/.exec(name)?.[0] ?? '__main__')
    if (start.scripts.includes(each)) directories.add(directory)
    for (const added of addedToPath(text, directory)) directories.add(added)
    pending.push(...matches(text, quotedScripts).map((name) => resolve(directory, name)))
    if (computedModule.test(text)) pending.push(...files.below(directory, ofPython))
    if (names.size + directories.size > before) pending.push(...search())
  }
  return pending.length > 0
}

/** The directories that a line such as `sys.path.insert(0, os.path.join(here, '..', 'lib'))` may mean. */
function addedToPath(text: string, directory: string): string[] {
  if (!text.includes('sys.path')) return []
  const lines = text.split('\n').filter((line) => /sys\.path|__file__/.test(line))
  const names = ['.', ...lines.map((line) => join('.', ...matches(line, /['"]([^'"]*)['"]/g)))]
  const absolute = lines.flatMap((line) => matches(line, /['"](\/[^'"]+)['"]/g))
  return [...absolute, ...['.', '..', '../..'].flatMap((up) => names.map((name) => resolve(directory, up, name)))]
}

const searchPaths = new Map<string, string[]>()
const printsPath = `import sys
for path in sys.path[1:]:
  if path.endswith('-packages') or not path.startswith(sys.base_prefix + '/lib'): print(path)`

/** Asks the interpreter, which knows its environment. Leaves out the standard library. */
function searchPathOf({ directory, env, program }: Python): string[] {
  const given = env.PYTHONPATH ?? process.env.PYTHONPATH ?? ''
  const key = JSON.stringify([program, directory, process.env.PATH])
  if (!searchPaths.has(key)) {
    const options = { cwd: directory, encoding: 'utf8', timeout: 60_000 } as const
    const { error, stdout } = spawnSync(program, ['-E', '-c', printsPath], options)
    searchPaths.set(key, error ? [] : stdout.split('\n').filter(Boolean))
  }
  const own = given.split(delimiter).flatMap((path) => (path === '' ? [] : resolve(directory, path)))
  return [...own, ...(searchPaths.get(key) ?? [])]
}

function matches(text: string, pattern: RegExp): string[] {
  return Array.from(text.matchAll(pattern), ([, found = '']) => found)
}
