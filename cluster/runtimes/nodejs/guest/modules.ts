/** Gives each program its own instances of its modules, and runs its main module. */
import Module from 'node:module'
import { pathToFileURL } from 'node:url'
import { builtin } from './internals.ts'
import { Process, type Program } from './process.ts'
import { refuse } from './refusals.ts'
import { perProgram } from './replace.ts'
import { compileTypeScript } from './typescript.ts'

interface EsmLoader {
  readonly loadCache: { readonly constructor: new () => object }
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

const isProgram = (): boolean => Process.current?.options.program !== undefined

/** Must be called as the process. */
export function runProgram(self: Process, { launcher, preloads, script }: Program): void {
  if (launcher) compileTypeScript()
  const load = async (): Promise<void> => {
    for (const name of preloads) await esmLoader().import(name, pathToFileURL(script).href, Object.create(null))
    // Not within this promise job, because ticks run before promise jobs after the main module.
    self.post(() => Module.runMain(script))
  }
  load().catch((error: unknown) => self.fail(error))
}
