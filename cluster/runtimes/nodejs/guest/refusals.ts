/** Ends the simulation when a program uses something that is not simulated, and names the program's line. */
import { createHook } from 'node:async_hooks'
import { fileURLToPath } from 'node:url'
import { binding, builtin, builtinModule } from './internals.ts'
import { ownCode } from './own-code.ts'
import { exited, Process } from './process.ts'
import { type Original, replace } from './replace.ts'

/** `what` completes a sentence about the process, such as `starts a thread`. */
export function refuse(self: Process, what: string): never {
  report(self, what)
  throw exited
}

function report(self: Process, what: string): void {
  self.options.host.refuse(describe(self, what))
  self.kill()
}

/** A sentence about what the process does now, and where. */
export function describe({ machine }: Process, what: string): string {
  const who = machine.id === 'clients' ? 'the client of the definition' : machine.id
  const places = callers()
  const own = places.find((place) => !place.includes('/node_modules/'))
  const [first] = places
  if (first === undefined) return `${who} ${what}`
  return `${who} ${what} at ${first}${own === undefined || own === first ? '' : `, called from ${own}`}`
}

/** The files and lines of the current callback, without those of Node.js and of the simulator. */
export function callers(): string[] {
  const { prepareStackTrace, stackTraceLimit } = Error
  Object.assign(Error, { prepareStackTrace: undefined, stackTraceLimit: 100 })
  const { stack = '' } = new Error()
  Object.assign(Error, { prepareStackTrace, stackTraceLimit })
  const [callback = ''] = stack.split(/^ +at (?:Process\.)?#run /m)
  return Array.from(callback.matchAll(/^ +at (?:.*? \()?((?:file:\/\/)?\/.*?):(\d+):\d+\)?$/gm))
    .map(([, file = '', line]) => `${file.startsWith('file:') ? fileURLToPath(file) : file}:${line}`)
    .filter((place) => !ownCode.test(place))
}

export function refuseTheRealWorld(): void {
  const refuseAll = (what: string, owner: object | undefined, names: readonly string[]): void => {
    for (const name of names) if (owner) replace(owner, name, (self) => refuse(self, what))
  }
  const methods = (name: string, type: string): object | undefined =>
    binding<Record<string, { prototype: object } | undefined>>(name)[type]?.prototype
  refuseAll('starts a child process', methods('process_wrap', 'Process'), ['spawn'])
  refuseAll('starts a child process', binding('spawn_sync'), ['spawn'])
  refuseAll('starts a child process', process, ['execve'])
  refuseConstructor('starts a thread', builtin('node:worker_threads'), 'Worker')
  refuseAll('starts a thread', methods('worker', 'Worker'), ['startThread'])
  refuseAll('starts a thread for module hooks', builtin('node:module'), ['register'])
  refuseAll('uses a MessageChannel', methods('messaging', 'MessagePort'), ['postMessage'])
  refuseAll('waits for a thread', Atomics, ['waitAsync'])
  refuseAll('uses UDP', methods('udp_wrap', 'UDP'), ['bind', 'bind6', 'connect', 'connect6', 'send', 'send6', 'open'])
  refuseAll('uses UDP', builtin('node:dgram'), ['createSocket'])
  refuseAll('uses TLS', methods('crypto', 'SecureContext'), ['init'])
  refuseAll('uses TLS', binding('tls_wrap'), ['wrap'])
  refuseAll('watches a file', methods('fs_event_wrap', 'FSEvent'), ['start'])
  refuseAll('watches a file', methods('fs', 'StatWatcher'), ['start'])
  refuseAll('asks a name server', binding('cares_wrap'), ['getnameinfo'])
  const resolver = methods('cares_wrap', 'ChannelWrap') ?? {}
  const queries = Object.getOwnPropertyNames(resolver).filter((name) => /^(query|getHostByAddr)/.test(name))
  refuseAll('asks a name server', resolver, queries)
  refuseAll('opens a port for a debugger', binding('inspector'), ['open'])
  refuseAll('writes a diagnostic file', binding('report'), ['writeReport'])
  refuseAll('writes a diagnostic file', builtin('node:v8'), ['writeHeapSnapshot', 'setHeapSnapshotNearHeapLimit'])
  refuseAll('changes its user', process, ['setuid', 'seteuid', 'setgid', 'setegid', 'setgroups', 'initgroups'])
  replace(process, 'dlopen', (self, _module: unknown, path: string) => refuse(self, `loads the native addon ${path}`))
  refuseNativeModules()
}

/** These modules reach files or sockets from native code. */
function refuseNativeModules(): void {
  const compile: Original = replace(
    Object.getPrototypeOf(builtinModule('fs')),
    'compileForPublicLoader',
    function (this: { id: string }, self) {
      if (/^(wasi|quic|dtls|ffi|trace_events)$/.test(this.id)) refuse(self, `loads node:${this.id}`)
      return compile.call(this)
    },
  )
  if (process.versions.sqlite === undefined) return
  // Libraries load this module without using it.
  const sqlite = binding('sqlite')
  for (const name of Object.keys(sqlite))
    if (name.startsWith('Database')) refuseConstructor('uses node:sqlite', sqlite, name)
}

function refuseConstructor(what: string, owner: object, name: string): void {
  const construct: ProxyHandler<Original>['construct'] = (type, given, target) =>
    Process.current ? refuse(Process.current, what) : Reflect.construct(type, given, target)
  Reflect.set(owner, name, new Proxy(Reflect.get(owner, name), { construct }))
}

/** Native objects whose calls are simulated, refused above, or never wait for the real event loop. */
const harmless =
  /^(PROMISE|ZLIB|BLOBREADER|HTTP.*|JSSTREAM|FSREQCALLBACK|DNSCHANNEL|GETADDRINFOREQWRAP|(TCP|PIPE)CONNECTWRAP|(WRITE|SHUTDOWN|PROCESS|UDP|FSEVENT|QUERY)WRAP|STATWATCHER|MESSAGEPORT|WORKER|ELDHISTOGRAM|\w+REQUEST)$/

/**
 * Refuses every other kind of native handle or request, also those of future versions of Node.js. This slows a run
 * down. Returns a function that ends it.
 */
export function refuseUnknownResources(): () => void {
  const { asyncWrapProviders } = builtin<{ asyncWrapProviders: object }>('node:async_hooks')
  const unknown = new Set(Object.keys(asyncWrapProviders).filter((type) => !harmless.test(type)))
  const callbacks = {
    trackPromises: false,
    init(_id: number, type: string): void {
      if (Process.current && unknown.has(type)) report(Process.current, `uses a native resource of the type ${type}`)
    },
  }
  const hook = createHook(callbacks).enable()
  return () => void hook.disable()
}
