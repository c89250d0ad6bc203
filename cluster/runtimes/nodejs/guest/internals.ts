/** Access to the internals of Node.js, with the types of the parts that the guest uses. It needs `--expose-internals`. */
import { createRequire } from 'node:module'

/** An entry in the internal table of the built-in modules of Node.js. */
interface BuiltinModule {
  readonly constructor: { readonly map: ReadonlyMap<string, BuiltinModule> }
  compileForInternalLoader(): unknown
}

let anyModule: BuiltinModule | undefined

export function builtinModule(name: string): BuiltinModule {
  anyModule ??= createRequire(import.meta.url)('internal/modules/helpers').loadBuiltinModule('fs') as BuiltinModule
  const found = anyModule.constructor.map.get(name.replace(/^node:/, ''))
  if (found === undefined) throw new Error(`Node.js ${process.version} has no module ${name}`)
  return found
}

/** Loads a built-in or internal module. The guest imports few of them, because the order of loading matters. */
export function builtin<Exports>(name: string): Exports {
  return builtinModule(name).compileForInternalLoader() as Exports
}

/** Makes the next user of a module load it again. Earlier users keep their instance. */
export function unload(name: string): void {
  Object.assign(builtinModule(name), { loaded: false, exports: {}, module: undefined, exportKeys: undefined })
}

interface Bindings {
  internalBinding<Binding>(name: string): Binding
  readonly primordials: object
}

export function binding<Binding = Record<string, unknown>>(name: string): Binding {
  return builtin<Bindings>('internal/test/binding').internalBinding(name)
}

/** Runs all pending `nextTick` callbacks and promise jobs. It does nothing useful inside a promise job. */
export const drain: () => void = Reflect.get(process, '_tickCallback')

/** Node.js does this after an uncaught exception, which leaves its stack of asynchronous contexts unbalanced. */
export function resetAsyncContext(): void {
  builtin<{ clearAsyncIdStack(): void }>('internal/async_hooks').clearAsyncIdStack()
  builtin<{ set(frame: undefined): void }>('internal/async_context_frame').set(undefined)
}

export interface PriorityQueue<Item> {
  insert(item: Item): void
  peek(): Item | undefined
  removeAt(position: number): void
}

/** A binary heap. Positions start at 1. */
export function priorityQueue<Item>(
  compare: (a: Item, b: Item) => number,
  setPosition: (item: Item, position: number) => void,
): PriorityQueue<Item> {
  return new (builtin<new (...given: unknown[]) => PriorityQueue<Item>>('internal/priority_queue'))(
    compare,
    setPosition,
  )
}

/** The negative number of an error such as `ECONNRESET`. */
export function errno(code: string): number {
  return binding<Record<string, number>>('uv')[`UV_${code}`] ?? -1
}

const compiled = new Map<string, (...given: unknown[]) => void>()

/** A new instance of an internal module, with its own state. `require` gives it the other modules. */
export function newInstance(name: string, require: (name: string) => unknown = builtin): Record<string, unknown> {
  const { internalBinding, primordials } = builtin<Bindings>('internal/test/binding')
  type Builtins = { compileFunction(id: string): (...given: unknown[]) => void }
  const load = compiled.get(name) ?? binding<Builtins>('builtins').compileFunction(name)
  compiled.set(name, load)
  const module = { exports: {} }
  load(module.exports, require, module, process, internalBinding, primordials)
  return module.exports
}

/** A new instance of the library behind `fetch`, with its own connections and timers. */
export function newUndici(): Record<string, unknown> {
  return newInstance('internal/deps/undici/undici')
}

/** A request to libuv. */
export interface Request {
  oncomplete(...result: unknown[]): void
}
