/** Gives each program its own instances of its modules, and runs its main module. */
import { existsSync } from 'node:fs'
import Module from 'node:module'
import { dirname } from 'node:path'
import { pathToFileURL } from 'node:url'
import { runMainModule } from './endings.ts'
import { areHarmless } from './flags.ts'
import { builtin } from './internals.ts'
import { Process, type Program } from './process.ts'
import { refuse } from './refusals.ts'
import { type Original, perProgram, replace } from './replace.ts'
import { compileTypeScript, resolveByLauncher } from './typescript.ts'

interface EsmLoader {
  readonly loadCache: { readonly constructor: new () => object; keys(): Iterable<string> }
  import(url: string, parentUrl: string | undefined, attributes: object): Promise<unknown>
}

const esmLoader = (): EsmLoader =>
  builtin<{ getOrInitializeCascadedLoader(): EsmLoader }>('internal/modules/esm/loader').getOrInitializeCascadedLoader()

export function separateModules(): void {
  const loader = esmLoader()
  const LoadCache = loader.loadCache.constructor
  const extensions: object = Reflect.get(Module, '_extensions')
  perProgram(loader, 'loadCache', () => new LoadCache())
  perProgram(Module, '_cache', () => Object.create(null))
  perProgram(Module, '_extensions', () => Object.assign(Object.create(null), extensions))
  // The cache would write to the real disk.
  replace(Module, 'enableCompileCache', () => ({ status: Module.constants.compileCacheStatus.DISABLED }))
  shareCompiledCode()
  resolveRequiresByLauncher()
  bypassResolveCache()
  // The hooks of the tester must not see the modules of programs.
  const { registerHooks } = Module
  Module.registerHooks = ({ load, resolve }) => {
    if (Process.current && isProgram()) refuse(Process.current, 'registers module hooks')
    return registerHooks({
      ...(load && { load: (url, context, next) => (isProgram() ? next(url, context) : load(url, context, next)) }),
      ...(resolve && {
        resolve: (name, context, next) => (isProgram() ? next(name, context) : resolve(name, context, next)),
      }),
    })
  }
}

/** The URLs of the modules that the current program has imported. */
export function importedUrls(): string[] {
  return [...esmLoader().loadCache.keys()]
}

const isProgram = (): boolean => Process.current?.options.program !== undefined

interface CommonJsLoader {
  wrapSafe(
    file: string,
    source: string,
    module: Module,
    format?: string,
  ): { function?: Original; canParseAsESM?: boolean }
}

/** Compiles each CommonJS file once. Its instances share the optimized code, so a restarted node is fast at once. */
function shareCompiledCode(): void {
  const { wrapSafe } = builtin<CommonJsLoader>('internal/modules/cjs/loader')
  const { makeRequireFunction } = builtin<{ makeRequireFunction(module: Module): unknown }>('internal/modules/helpers')
  const compiled = new Map<string, { readonly source: string; readonly run: Original; readonly holder: Module }>()
  const compile: Original = replace(
    Module.prototype,
    '_compile',
    function (this: Module, _self, source: string, file: string, format?: string) {
      const isShared = isProgram() && (format ?? 'commonjs') === 'commonjs'
      if (isShared && compiled.get(file)?.source !== source) {
        const { function: run, canParseAsESM } = wrapSafe(file, source, this, format)
        // Node.js forgets a source map together with the module for which it was read, but the code outlives this one.
        const holder = new Module(file)
        if (run && !canParseAsESM && Module.getSourceMapsSupport().enabled && source.includes('sourceMappingURL=data:'))
          wrapSafe(file, source, holder, format)
        if (run && !canParseAsESM) compiled.set(file, { source, run, holder })
        else compiled.delete(file)
      }
      const { run } = (isShared && compiled.get(file)) || {}
      if (run === undefined) return compile.call(this, source, file, format)
      return run.call(this.exports, this.exports, makeRequireFunction(this), this, file, dirname(file))
    },
  )
}

/** The hooks of `compileTypeScript` miss some calls. In Node.js 26.0, those include each `require` in an imported file. */
function resolveRequiresByLauncher(): void {
  const resolve: Original = replace(
    Module,
    '_resolveFilename',
    (_self, name: string, parent?: Module, ...more: unknown[]) => {
      const source = parent?.filename && resolveByLauncher(name, pathToFileURL(parent.filename).href)
      return source || resolve.call(Module, name, parent, ...more)
    },
  )
}

/**
 * Node.js remembers the file of each `require`, for all programs. If that file's module is not loaded yet, it assumes a
 * cycle. But `import` creates such modules in advance, for each imported file and for `module.exports = require(…)`.
 * A call without a parent checks.
 */
function bypassResolveCache(): void {
  const files = new Map<string, string>()
  const fileOf = (name: string, parent: Module): string => {
    try {
      return Reflect.get(Module, '_resolveFilename')(name, parent)
    } catch {
      return '' // The loader reports the error.
    }
  }
  const load: Original = replace(Module, '_load', (_self, name: string, parent?: Module, ...more: unknown[]) => {
    if (!parent || !isProgram()) return load(name, parent, ...more)
    const key = `${Process.current?.options.program?.launcher}\0${parent.path}\0${name}`
    const file = files.get(key) ?? fileOf(name, parent)
    files.set(key, file)
    const isWaiting = Reflect.get(Module, '_cache')[file]?.loaded === false
    return isWaiting ? load(file, undefined, ...more) : load(name, parent, ...more)
  })
}

/** Must be called as the process. */
export function runProgram(self: Process, { envFiles = [], launcher, preloads, script }: Program): void {
  loadEnvFiles(self, envFiles)
  if (launcher) compileTypeScript()
  const load = async (): Promise<void> => {
    for (const name of preloads)
      await esmLoader().import(preloadOf(name, script), pathToFileURL(script).href, Object.create(null))
    // Not within this promise job, because ticks run before promise jobs after the main module.
    self.post(() => runMainModule(self, script))
  }
  load().catch((error: unknown) => self.fail(error))
}

/** `--require` allows a name without an extension, also within a package that has no `exports`. */
function preloadOf(name: string, script: string): string {
  if (!/^(@[^/]+\/)?[^/@]+\/(.*\/)?[^./]+$/.test(name)) return name
  try {
    const file = Module.createRequire(script).resolve(name)
    return file.endsWith(`/${name}.js`) ? pathToFileURL(file).href : name
  } catch {
    return name // The loader reports the error.
  }
}

/** The environment wins over the files, and a later file over an earlier one. */
function loadEnvFiles(self: Process, files: NonNullable<Program['envFiles']>): void {
  for (const { path, isOptional } of files.toReversed()) {
    const { NODE_OPTIONS: before } = process.env
    if (existsSync(path)) process.loadEnvFile(path)
    else if (!isOptional) {
      console.error(`node: ${path}: not found`)
      process.exit(9)
    }
    const { NODE_OPTIONS: flags } = process.env
    if (flags !== before && !areHarmless(flags)) refuse(self, `sets NODE_OPTIONS in ${path}`)
  }
}
