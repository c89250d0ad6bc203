/** Ends the simulation when a program uses something that is not simulated, and names the program's line. */
import { createHook } from 'node:async_hooks'
import type Children from 'node:child_process'
import type Domains from 'node:domain'
import type Tls from 'node:tls'
import { SimulationRefused } from '../../../interfaces/runtime.ts'
import { binding, builtin, builtinModule } from './internals.ts'
import { frameText, place } from './own-code.ts'
import { exited, Process } from './process.ts'
import { sqliteRemedy, threadRemedy } from './remedies.ts'
import { type Original, replace, replaceIo } from './replace.ts'

/** `what` completes a sentence about the process, such as `starts a thread`. */
export function refuse(self: Process, what: string, remedy?: string): never {
  if (self.guards.size > 0) {
    const refusal = new SimulationRefused(`its code ${what}${place()}, which is not simulated`, { remedy })
    for (const guard of self.guards) guard(refusal)
    throw refusal
  }
  self.refuse(describe(self, what), remedy)
  throw exited
}

/** Implements `NodeAccess.guard`. Libraries wrap errors, so the refusal also takes a second way. */
export function guarded<Result>(self: Process, run: () => Promise<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    self.guards.add(reject)
    void run()
      .then(resolve, reject)
      .finally(() => self.guards.delete(reject))
  })
}

/** A sentence about what the process does now, and where. */
export function describe({ machine, ownFrames }: Process, what: string): string {
  const [ofGo] = ownFrames?.() ?? []
  const who = machine.id === 'clients' ? 'the client of the definition' : machine.id
  return `${who} ${what}${ofGo ? ` in ${frameText(ofGo)}` : place()}`
}

export function refuseTheRealWorld(): void {
  const refuseAll = (what: string, owner: object | undefined, names: readonly string[]): void => {
    for (const name of names) if (owner) replaceIo(owner, name, (self) => refuse(self, what))
  }
  const methods = (name: string, type: string): object | undefined =>
    binding<Record<string, { prototype: object } | undefined>>(name)[type]?.prototype
  refuseAll('starts a child process', methods('process_wrap', 'Process'), ['spawn'])
  refuseAll('starts a child process', binding('spawn_sync'), ['spawn'])
  // The pipes of a child are created first, and would be refused without naming it.
  refuseAll('starts a child process', builtin<typeof Children>('node:child_process').ChildProcess.prototype, ['spawn'])
  refuseAll('starts a child process', process, ['execve'])
  refuseConstructor('starts a thread', builtin('node:worker_threads'), 'Worker', threadRemedy)
  refuseAll('starts a thread', methods('worker', 'Worker'), ['startThread'])
  refuseAll('starts a thread for module hooks', builtin('node:module'), ['register'])
  refuseAll('uses a MessageChannel', methods('messaging', 'MessagePort'), ['postMessage'])
  refuseAll('waits for a thread', Atomics, ['waitAsync'])
  refuseAll('uses UDP', methods('udp_wrap', 'UDP'), ['bind', 'bind6', 'connect', 'connect6', 'send', 'send6', 'open'])
  refuseAll('uses UDP', builtin('node:dgram'), ['createSocket'])
  refuseAll('uses TLS', methods('tls_wrap', 'TLSWrap'), ['start'])
  refuseAll('watches a file', methods('fs_event_wrap', 'FSEvent'), ['start'])
  refuseAll('watches a file', methods('fs', 'StatWatcher'), ['start'])
  // Native code would read the real file.
  for (const name of ['openAsBlob', 'openAsBlobSync']) refuseAll(`uses fs.${name}`, builtin('node:fs'), [name])
  refuseAll('measures its memory', builtin('node:vm'), ['measureMemory'])
  refuseAll('opens a port for a debugger', binding('inspector'), ['open'])
  refuseAll('controls a debugger', process, ['_debugProcess', '_debugEnd'])
  refuseAll('sends a signal', process, ['_kill'])
  refuseAll('writes a diagnostic file', binding('report'), ['writeReport'])
  refuseAll('writes a diagnostic file', builtin('node:v8'), ['writeHeapSnapshot', 'setHeapSnapshotNearHeapLimit'])
  refuseAll('changes its user', process, ['setuid', 'seteuid', 'setgid', 'setegid', 'setgroups', 'initgroups'])
  // Node.js would call this listener from the real event loop.
  const listen: Original = replace(MessagePort.prototype, 'addEventListener', function (self, ...given: unknown[]) {
    return given[0] === 'close' ? refuse(self, 'uses a MessageChannel') : listen.apply(this, given)
  })
  refuseTls()
  refuseNativeModules()
}

/** A TLS socket without a connection is allowed. `got` creates one while it loads, to find an internal class. */
function refuseTls(): void {
  const { Server, TLSSocket } = builtin<typeof Tls>('node:tls')
  replace(Server.prototype, 'setSecureContext', (self) => refuse(self, 'uses TLS'))
  const wrap: Original = replace(
    TLSSocket.prototype,
    '_wrapHandle',
    function (this: { _tlsOptions: Tls.TLSSocketOptions }, self, socket?: { stream?: object }, ...more: unknown[]) {
      if (socket?.stream === undefined || this._tlsOptions.isServer) refuse(self, 'uses TLS')
      return wrap.call(this, socket, ...more)
    },
  )
}

/** These modules reach files or sockets from native code, or keep state for the whole thread. */
function refuseNativeModules(): void {
  const compile: Original = replace(
    Object.getPrototypeOf(builtinModule('fs')),
    'compileForPublicLoader',
    function (this: { id: string }, self) {
      if (/^(wasi|quic|dtls|ffi|trace_events)$/.test(this.id)) refuse(self, `loads node:${this.id}`)
      const exports = compile.call(this)
      // Libraries load this module without using it.
      if (this.id === 'domain')
        replace(builtin<typeof Domains>('domain').Domain.prototype, 'enter', (user) => refuse(user, 'uses node:domain'))
      return exports
    },
  )
  if (process.versions.sqlite === undefined) return
  // Libraries load this module without using it.
  const sqlite = binding('sqlite')
  for (const name of Object.keys(sqlite))
    if (name.startsWith('Database')) refuseConstructor('uses node:sqlite', sqlite, name, () => sqliteRemedy)
}

export function refuseConstructor(
  what: string,
  owner: object,
  name: string,
  remedyNow?: () => string | undefined,
): void {
  const construct: ProxyHandler<Original>['construct'] = (type, given, target) =>
    Process.current ? refuse(Process.current, what, remedyNow?.()) : Reflect.construct(type, given, target)
  Reflect.set(owner, name, new Proxy(Reflect.get(owner, name), { construct }))
}

/** Native objects whose calls are simulated, refused above, or never wait for the real event loop. */
const harmless =
  /^(PROMISE|ZLIB|BLOBREADER|HTTP.*|JSSTREAM|FSREQCALLBACK|DNSCHANNEL|GETADDRINFOREQWRAP|(TCP|PIPE)CONNECTWRAP|(WRITE|SHUTDOWN|PROCESS|UDP|FSEVENT|QUERY|TLS)WRAP|STATWATCHER|MESSAGEPORT|WORKER|ELDHISTOGRAM|\w+REQUEST)$/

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
      if (Process.current && unknown.has(type))
        Process.current.refuse(describe(Process.current, `uses a native resource of the type ${type}`))
    },
  }
  const hook = createHook(callbacks).enable()
  return () => void hook.disable()
}
