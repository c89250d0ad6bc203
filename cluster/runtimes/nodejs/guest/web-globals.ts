/** The globals from the Web platform that have state, or read the real clock. Each program gets its own, or is refused. */
import { processors } from './entropy.ts'
import { binding, builtin, newInstance, newUndici } from './internals.ts'
import { Process } from './process.ts'
import { refuse, refuseConstructor } from './refusals.ts'
import { ownedByProcess, perProgram, replace } from './replace.ts'

const ofUndici = [
  'fetch',
  'FormData',
  'Headers',
  'Request',
  'Response',
  'WebSocket',
  'CloseEvent',
  'ErrorEvent',
  'MessageEvent',
]

export function separateWebGlobals(): void {
  const undiciOf = ownedByProcess(newUndici)
  for (const name of ofUndici) if (name in globalThis) perProgram(globalThis, name, (self) => undiciOf(self)[name])
  separateStorage()
  simulateTimestamps()
  separateNavigator()
  // The locks, channels and URLs below belong to the real process, so they would be shared, and outlive a node.
  for (const name of ['request', 'query'])
    replace(binding('locks'), name, (self) => refuse(self, 'uses navigator.locks'))
  for (const owner of [builtin<object>('node:worker_threads'), globalThis])
    refuseConstructor('uses a BroadcastChannel', owner, 'BroadcastChannel')
  replace(URL, 'createObjectURL', (self) => refuse(self, 'uses URL.createObjectURL'))
  // These functions would complete on another thread.
  for (const name of ['compileStreaming', 'instantiateStreaming'])
    replace(Reflect.get(globalThis, 'WebAssembly'), name, (self) => refuse(self, `uses WebAssembly.${name}`))
}

function separateNavigator(): void {
  const moduleOf = ownedByProcess(() => newInstance('internal/navigator'))
  perProgram(globalThis, 'Navigator', (self) => moduleOf(self).Navigator)
  perProgram(globalThis, 'navigator', (self) =>
    Object.defineProperty(moduleOf(self).navigator, 'hardwareConcurrency', { value: processors }),
  )
}

/** A build of Node.js without SQLite has neither kind of storage. */
function separateStorage(): void {
  if (!('sessionStorage' in globalThis)) return
  perProgram(globalThis, 'sessionStorage', () => newInstance('internal/webstorage').sessionStorage)
  // Nodes inherit this flag from NODE_OPTIONS. Without it, Node.js has no `localStorage`.
  const file = builtin<{ getOptionValue(flag: string): string }>('internal/options').getOptionValue(
    '--localstorage-file',
  )
  perProgram(globalThis, 'localStorage', (self) => (file ? refuse(self, 'uses localStorage') : undefined))
}

function simulateTimestamps(): void {
  const { get: realStamp } = Object.getOwnPropertyDescriptor(Event.prototype, 'timeStamp') ?? {}
  const stamps = new WeakMap<Event, number>()
  Object.defineProperty(Event.prototype, 'timeStamp', {
    // Node.js creates events where they cannot be seen, so the first reading stands for the creation.
    get(this: Event): number {
      if (Process.current && !stamps.has(this)) stamps.set(this, performance.now())
      return stamps.get(this) ?? realStamp?.call(this)
    },
  })
  const SimulatedFile = new Proxy(File, {
    construct(real, given, target) {
      const [bits, name, options] = given
      const lastModified = options?.lastModified ?? Date.now()
      return Reflect.construct(real, given.length < 2 ? given : [bits, name, { ...options, lastModified }], target)
    },
  })
  File.prototype.constructor = SimulatedFile
  for (const owner of [builtin<object>('node:buffer'), globalThis]) Reflect.set(owner, 'File', SimulatedFile)
}
