/** Gives each program its own console and global variables, although all run in one thread. */
import type AsyncHooks from 'node:async_hooks'
import type Http from 'node:http'
import { builtin, builtinModule } from './internals.ts'
import { Process } from './process.ts'
import { separateProperties } from './properties.ts'
import { type Original, ownedByProcess, perProgram, replace } from './replace.ts'
import { separateWebGlobals } from './web-globals.ts'

export function separateGlobals(): void {
  // The dispatchers are separated first. Reading `Response` loads `undici`, which then defines its dispatcher for good.
  for (const version of [1, 2])
    perProgram(globalThis, Symbol.for(`undici.globalDispatcher.${version}`), () => undefined)
  separateProperties()
  separateAsyncHooks()
  // Only the global console has its class, and the methods for a debugger, such as `timeStamp`.
  const { Console } = console
  const extras = Object.fromEntries(Object.entries(console).filter(([name]) => !(name in Console.prototype)))
  const consoleOf = ownedByProcess(() => Object.assign(new Console(process.stdout, process.stderr), extras))
  perProgram(globalThis, 'console', consoleOf)
  separateWebGlobals()
  const { Agent } = builtin<typeof Http>('node:http')
  perProgram(
    builtin('_http_agent'),
    'globalAgent',
    () => new Agent({ keepAlive: true, scheduling: 'lifo', timeout: 5000 }),
  )
  builtin('node:console')
  perProgram(builtinModule('console'), 'exports', consoleOf)
  // An ES module gets a copy of the properties: `import { argv } from 'node:process'`.
  for (const name of ['process', 'console', 'http', 'perf_hooks'])
    perProgram(builtinModule(name), 'module', () => undefined)
}

/** A hook sees only the resources of its own process. */
function separateAsyncHooks(): void {
  const hooks = builtin<typeof AsyncHooks>('node:async_hooks')
  const { createHook } = hooks
  replace(hooks, 'createHook', (self, callbacks: Record<string, Original | undefined>) => {
    const own = { ...callbacks }
    for (const name of ['init', 'before', 'after', 'destroy', 'promiseResolve']) {
      const call = callbacks[name]
      if (call) own[name] = (...given) => Process.current === self && call.apply(hook, given)
    }
    const hook: AsyncHooks.AsyncHook = createHook(own)
    self.onDeath(() => hook.disable())
    return hook
  })
}
