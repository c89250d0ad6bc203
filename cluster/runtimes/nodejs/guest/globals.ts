/** Gives each program its own `process`, console, `fetch` and global variables, although all run in one thread. */
import type Http from 'node:http'
import { resolve } from 'node:path'
import { PassThrough, Writable } from 'node:stream'
import { parseEnv } from 'node:util'
import { Directory } from '../machine/files.ts'
import { binding, builtin, builtinModule, newUndici, resetAsyncContext } from './internals.ts'
import { ownCode } from './own-code.ts'
import { exited, Process } from './process.ts'
import { refuse } from './refusals.ts'
import { isPerProgram, outside, ownedByProcess, perProgram, replace } from './replace.ts'

export function separateProcessObjects(): void {
  // The tester must not create these streams from simulated handles.
  void [process.stdout, process.stderr]
  perProgram(process, 'argv', ({ options: { program } }) => [
    process.execPath,
    program?.script,
    ...(program?.args ?? []),
  ])
  perProgram(process, 'execArgv', () => [])
  perProgram(process, 'env', environmentOf)
  perProgram(process, 'pid', (self) => self.options.pid)
  perProgram(process, 'ppid', () => 1)
  perProgram(process, 'title', () => 'node')
  perProgram(process, 'stdin', standardInput)
  perProgram(process, 'stdout', (self) => output(self, 1))
  perProgram(process, 'stderr', (self) => output(self, 2))
  perProgram(process, '_events', () => Object.create(null))
  perProgram(process, '_eventsCount', () => 0)
  replace(process, 'cwd', (self) => self.cwd)
  replace(process, 'chdir', (self, path: string) => {
    if (!(self.machine.files.find(resolve(self.cwd, path)) instanceof Directory))
      throw Object.assign(new Error(`ENOENT: no such file or directory, chdir '${path}'`), { code: 'ENOENT' })
    self.cwd = resolve(self.cwd, path)
  })
  replace(process, 'umask', () => 0o022)
  replace(process, 'loadEnvFile', (_self, path: string = '.env') => {
    const text = builtin<typeof import('node:fs')>('node:fs').readFileSync(path, 'utf8')
    for (const [name, value] of Object.entries(parseEnv(text))) process.env[name] ??= value
  })
  perProgram(process, 'exit', (self) => (exitCode?: number) => exit(self, Number(exitCode ?? process.exitCode ?? 0)))
  replace(process, 'reallyExit', exit)
  replace(process, 'abort', (self) => exit(self, 134))
  replace(process, 'kill', (self, pid: number, signal: unknown) => {
    if (signal !== 0) refuse(self, 'sends a signal')
    // Programs ask in this way whether the owner of a lock file is alive.
    if (pid !== self.options.pid) throw Object.assign(new Error('kill ESRCH'), { code: 'ESRCH' })
    return true
  })
  // Node.js calls this for errors in promise jobs, and for rejections that no listener has handled.
  replace(process, '_fatalException', (self, error: unknown, isRejection: boolean) => {
    self.fail(error, isRejection ? 'unhandledRejection' : 'uncaughtException')
    resetAsyncContext()
    return true
  })
  // Libraries sleep in this way.
  replace(Atomics, 'wait', (self, array: Int32Array, at: number, value: number, ms: number = Infinity) => {
    if (array[at] !== value) return 'not-equal'
    self.block(Number.isFinite(ms) ? Math.round(ms * 1000) : refuse(self, 'waits for a thread'))
    return 'timed-out'
  })
  replace(binding('util'), 'sleep', (self, ms: number) => self.block(ms * 1000))
}

function exit(self: Process, exitCode: number): never {
  process.exitCode = undefined
  self.exit(exitCode)
  throw exited
}

function environmentOf({ cwd, options }: Process): object {
  const variables = { ...outside(() => ({ ...process.env })), PWD: cwd, ...options.program?.env }
  return new Proxy(variables, { set: (target, name, value) => Reflect.set(target, name, String(value)) })
}

/** As on real processes, the input never ends, so a program that reads it stays alive. */
export const standardInput = ownedByProcess((self) => {
  const input = new PassThrough()
  self.resources.add({ hasRef: () => input.readableFlowing === true || input.listenerCount('readable') > 0 })
  return Object.assign(input, { fd: 0, ref: () => input, unref: () => input })
})

function output(self: Process, fd: number): Writable {
  const stream = new Writable({
    write(bytes: Buffer, _encoding, done) {
      if (!self.isDead) self.options.onOutput(fd, bytes)
      done()
    },
  })
  return Object.assign(stream, { fd })
}

/** Removes the simulator from the stack traces of programs. They print them, and some send them to their clients. */
export function hideOwnFrames(): void {
  type Prepare = (global: object, error: Error, frames: NodeJS.CallSite[]) => unknown
  const { prepareStackTraceCallback: prepare } = builtin<{ prepareStackTraceCallback: Prepare }>('internal/errors')
  const isOwn = (frame: NodeJS.CallSite): boolean => ownCode.test(frame.getFileName() ?? '')
  binding<{ setPrepareStackTraceCallback(prepare: Prepare): void }>('errors').setPrepareStackTraceCallback(
    (global, error, frames) => {
      if (Process.current?.options.program === undefined) return prepare(global, error, frames)
      const loop = frames.findIndex((frame) => frame.getFunctionName() === '#run' && isOwn(frame))
      const shown = frames.filter((frame, at) => !isOwn(frame) && (loop < 0 || at < loop || frame.isAsync()))
      return prepare(global, error, shown)
    },
  )
}

const webGlobals = ['fetch', 'FormData', 'Headers', 'Request', 'Response', 'WebSocket']

export function separateGlobals(): void {
  // These come first. A look at `Response` loads `undici`, which then defines its dispatcher for good.
  for (const version of [1, 2])
    perProgram(globalThis, Symbol.for(`undici.globalDispatcher.${version}`), () => undefined)
  catchNewGlobals()
  const { Console } = console
  const consoleOf = ownedByProcess(() => Object.assign(new Console(process.stdout, process.stderr), { Console }))
  const undiciOf = ownedByProcess(newUndici)
  perProgram(globalThis, 'console', consoleOf)
  for (const name of webGlobals) perProgram(globalThis, name, (self) => undiciOf(self)[name])
  const { Agent } = builtin<typeof Http>('node:http')
  perProgram(
    builtin('_http_agent'),
    'globalAgent',
    () => new Agent({ keepAlive: true, scheduling: 'lifo', timeout: 5000 }),
  )
  builtin('node:console')
  perProgram(builtinModule('console'), 'exports', consoleOf)
  // An ES module gets a copy of the properties: `import { argv } from 'node:process'`.
  for (const name of ['process', 'console', 'http']) perProgram(builtinModule(name), 'module', () => undefined)
}

function catchNewGlobals(): void {
  const setOwn = (key: PropertyKey, value: unknown): boolean => {
    if (!isPerProgram(globalThis, key)) perProgram(globalThis, key)
    return Reflect.set(globalThis, key, value)
  }
  // An assignment to a missing property reaches the prototype.
  const trap = new Proxy(Object.getPrototypeOf(globalThis), {
    set: (target, key, value, receiver) =>
      receiver === globalThis && Process.current?.options.program
        ? setOwn(key, value)
        : Reflect.set(target, key, value, receiver),
  })
  Object.setPrototypeOf(globalThis, trap)
  // Also outside of a simulation, where loading `undici` would otherwise give all programs one pool of connections.
  const { defineProperty } = Object
  Object.defineProperty = (owner, key, given) => {
    const isOwn =
      owner === globalThis && 'value' in given && (Process.current?.options.program || isPerProgram(globalThis, key))
    return isOwn && setOwn(key, given.value) ? owner : defineProperty(owner, key, given)
  }
}

/**
 * Watches the built-in objects that libraries patch while they are loaded. `graceful-fs`, for example, replaces
 * `process.cwd` with a function that remembers its first result.
 */
export class SharedObjects {
  readonly #values = new Map<object, { readonly name: string; readonly values: Map<string, unknown> }>()

  constructor() {
    const modules = ['fs', 'fs/promises', 'http', 'net', 'module'].map((name) => [name, builtin(`node:${name}`)])
    const owners: Record<string, object> = {
      globalThis,
      process,
      Date,
      Math,
      JSON,
      Error,
      ...Object.fromEntries(modules),
    }
    for (const [name, owner] of Object.entries(owners)) this.#values.set(owner, { name, values: valuesOf(owner) })
  }

  /** Makes each change a private one of the current program. */
  separate(): void {
    for (const { owner, key, before, value } of this.#changes()) {
      if (!Reflect.defineProperty(owner, key, { value: before, configurable: true })) continue
      perProgram(owner, key)
      Reflect.set(owner, key, value)
    }
  }

  /** The name of a property that has changed since it was last separated. */
  firstChange(): string | undefined {
    return this.#changes()[0]?.name
  }

  /** New properties do not count. Those of `globalThis` are caught at once, and the others are mostly polyfills. */
  #changes(): { name: string; owner: object; key: string; before: unknown; value: unknown }[] {
    return [...this.#values].flatMap(([owner, { name, values }]) =>
      [...valuesOf(owner)]
        .filter(([key, value]) => values.has(key) && !Object.is(values.get(key), value))
        .map(([key, value]) => ({ name: `${name}.${key}`, owner, key, before: values.get(key), value })),
    )
  }
}

/** The functions and classes. Other values, such as `Error.stackTraceLimit`, are settings that all programs share. */
function valuesOf(owner: object): Map<string, unknown> {
  const properties = Object.entries(Object.getOwnPropertyDescriptors(owner))
  return new Map(properties.flatMap(([key, { value }]) => (typeof value === 'function' ? [[key, value]] : [])))
}
