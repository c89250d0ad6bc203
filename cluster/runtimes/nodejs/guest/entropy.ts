/** Removes what would differ between two runs: random numbers, the thread pool, the garbage collector and the machine. */
import type Crypto from 'node:crypto'
import { crc32 } from 'node:zlib'
import { hostnameOf } from './dns.ts'
import { binding, builtin } from './internals.ts'
import { Process } from './process.ts'
import { refuse } from './refusals.ts'
import { type Original, replace } from './replace.ts'

type Bytes = ArrayBufferView | ArrayBuffer

export const processors = 2

export function simulateRandomness(): void {
  const crypto = builtin<typeof Crypto>('node:crypto')
  replace(Math, 'random', fraction)
  const withCallback = <Given extends unknown[]>(name: string, compute: (self: Process, ...given: Given) => unknown) =>
    replace(crypto, name, (self, ...given: unknown[]) => {
      const done = typeof given.at(-1) === 'function' ? (given.pop() as Original) : undefined
      const result = compute(self, ...(given as Given))
      return done ? self.inPool(() => done(null, result)) : result
    })
  for (const name of ['randomBytes', 'pseudoRandomBytes'])
    withCallback(name, (self, size: number) => fill(self, Buffer.alloc(size)))
  for (const name of ['randomFill', 'randomFillSync']) withCallback(name, fill)
  const randomInt: Original = withCallback('randomInt', (self, first: number, second?: number) => {
    const [min, max] = second === undefined ? [0, first] : [first, second]
    if (!(Number.isSafeInteger(min) && Number.isSafeInteger(max) && min < max)) randomInt(min, max) // Throws.
    return min + Math.floor(fraction(self) * (max - min))
  })
  for (const name of ['pbkdf2', 'scrypt', 'hkdf'])
    withCallback(name, (_self, ...given) => Reflect.get(crypto, `${name}Sync`)(...given))
  const webCrypto = Object.getPrototypeOf(crypto.webcrypto)
  replace(webCrypto, 'getRandomValues', (self, bytes: Bytes) => fill(self, bytes))
  for (const owner of [crypto, webCrypto]) replace(owner, 'randomUUID', uuid)
  replace(crypto, 'randomUUIDv7', (self) => {
    const time = Date.now().toString(16).padStart(12, '0')
    return `${time.slice(0, 8)}-${time.slice(8)}-7${uuid(self).slice(15)}`
  })
  for (const { prototype } of [crypto.ECDH, crypto.DiffieHellman, crypto.DiffieHellmanGroup])
    replace(prototype, 'generateKeys', (self) => refuse(self, 'lets OpenSSL generate a key'))
  refuseOtherJobs()
}

function fraction({ random }: Process): number {
  return (random.uint32() * 2 ** 21 + (random.uint32() >>> 11)) / 2 ** 53
}

/** `offset` and `size` count the elements of a typed array. */
function fill<Filled extends Bytes>(self: Process, target: Filled, offset = 0, size?: number): Filled {
  const all = ArrayBuffer.isView(target)
    ? new Uint8Array(target.buffer, target.byteOffset, target.byteLength)
    : new Uint8Array(target)
  const width = 'BYTES_PER_ELEMENT' in target ? Number(target.BYTES_PER_ELEMENT) : 1
  const end = size === undefined ? all.length : (offset + size) * width
  for (let at = offset * width, bits = 0; at < end; at++, bits >>>= 8) {
    if ((at - offset * width) % 4 === 0) bits = self.random.uint32()
    all[at] = bits
  }
  return target
}

function uuid(self: Process): string {
  const hex = fill(self, Buffer.alloc(16)).toString('hex')
  return hex.replace(/(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-a$4-')
}

/** OpenSSL draws its own random numbers, and an asynchronous job would complete in real time. */
function refuseOtherJobs(): void {
  for (const [name, type] of Object.entries(binding<Record<string, { prototype: object }>>('crypto'))) {
    if (!name.endsWith('Job')) continue
    const run: Original = replace(type.prototype, 'run', function (this: object, self) {
      if (/Gen|Random/.test(name)) refuse(self, 'lets OpenSSL generate a key or random bytes')
      const result = 'ondone' in this ? undefined : run.call(this)
      return Array.isArray(result) ? result : refuse(self, 'uses asynchronous cryptography')
    })
  }
}

interface ZlibHandle {
  onWritten?: Original | undefined
  isClosed?: boolean
  writeSync(...given: unknown[]): void
}

/** Compression and WebAssembly would complete on other threads. */
export function simulateThreadPool(): void {
  for (const type of Object.values(binding<Record<string, { prototype?: object }>>('zlib'))) {
    const { prototype = {} } = type
    if (!('writeSync' in prototype)) continue
    const init: Original = replace(prototype, 'init', function (this: ZlibHandle, _self, ...given: unknown[]) {
      this.onWritten = given.find((each): each is Original => typeof each === 'function')
      return init.apply(this, given)
    })
    replace(prototype, 'write', function (this: ZlibHandle, self, ...given: unknown[]) {
      self.inPool(() => {
        if (!this.isClosed) this.writeSync(...given)
        this.onWritten?.()
      })
    })
    const close = replace(prototype, 'close', function (this: ZlibHandle) {
      this.isClosed = true
      close.call(this)
    })
  }
  simulateWebAssembly()
}

interface Wasm {
  readonly Module: new (bytes: Bytes) => object
  readonly Instance: new (module: object, imports: unknown) => object
}

function simulateWebAssembly(): void {
  const wasm: Wasm = Reflect.get(globalThis, 'WebAssembly')
  // Each start of a program that uses `fetch` compiles the same HTTP parser.
  const compiled = new Map<string, object>()
  const compile = (source: Bytes): object => {
    if (!(source instanceof Uint8Array)) return new wasm.Module(source)
    const key = `${source.length} ${crc32(source)}`
    const module = compiled.get(key) ?? new wasm.Module(source)
    compiled.set(key, module)
    return module
  }
  replace(wasm, 'compile', async (_self, source: Bytes) => compile(source))
  replace(wasm, 'instantiate', async (_self, source: Bytes, imports: unknown) => {
    if (source instanceof wasm.Module) return new wasm.Instance(source, imports)
    const module = compile(source)
    return { module, instance: new wasm.Instance(module, imports) }
  })
}

/** A garbage collector that never runs is a legal one. */
export function hideGarbageCollector(): void {
  const kept = new WeakMap<object, unknown>()
  globalThis.WeakRef = new Proxy(WeakRef, {
    construct(real, given, target) {
      const reference = Reflect.construct(real, given, target)
      if (Process.current) kept.set(reference, given[0])
      return reference
    },
  })
  replace(FinalizationRegistry.prototype, 'register', () => undefined)
}

/** Programs report these figures to their clients and peers. */
export function hideMachine(): void {
  const memory = { rss: 8e7, heapTotal: 2e7, heapUsed: 1e7, external: 1e6, arrayBuffers: 1e5 }
  replace(process.memoryUsage, 'rss', () => memory.rss)
  replace(process, 'memoryUsage', () => ({ ...memory }))
  for (const name of ['cpuUsage', 'threadCpuUsage']) replace(process, name, () => ({ user: 0, system: 0 }))
  const withFigures = (owner: object, name: string, figures: object): void => {
    const zeros = (all: object) => Object.fromEntries(Object.keys(all).map((key) => [key, 0]))
    const real: Original = replace(owner, name, () => ({ ...zeros(real() as object), ...figures }))
  }
  withFigures(process, 'resourceUsage', { maxRSS: memory.rss / 1000 })
  const v8 = builtin<object>('node:v8')
  const heap = { total_heap_size: memory.heapTotal, used_heap_size: memory.heapUsed, heap_size_limit: 2 ** 32 }
  withFigures(v8, 'getHeapStatistics', heap)
  replace(v8, 'getHeapSpaceStatistics', () => [])
  replace(process, 'availableMemory', () => 2 ** 32)
  replace(process, 'constrainedMemory', () => 0)
  // The real handles are those of the tester. Libraries for metrics count them.
  for (const name of ['getActiveResourcesInfo', '_getActiveHandles', '_getActiveRequests'])
    replace(process, name, () => [])
  const os = builtin<object>('node:os')
  const cpu = () => ({ model: 'simulated', speed: 1000, times: { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 } })
  const loopback = { address: '127.0.0.1', netmask: '255.0.0.0', family: 'IPv4', mac: '00:00:00:00:00:00' }
  replace(os, 'hostname', hostnameOf)
  replace(Reflect.get(os, 'hostname'), Symbol.toPrimitive, hostnameOf)
  replace(os, 'totalmem', () => 2 ** 33)
  replace(os, 'freemem', () => 2 ** 32)
  replace(os, 'loadavg', () => [0, 0, 0])
  replace(os, 'cpus', () => Array.from({ length: processors }, cpu))
  replace(os, 'availableParallelism', () => processors)
  replace(os, 'networkInterfaces', ({ machine: { id, names } }) => {
    const address = names?.addresses.get(id) ?? loopback.address
    const mac = `02:00:00:00:00:${Number(address.split('.').at(-1)).toString(16).padStart(2, '0')}`
    const own = { address, netmask: '255.255.255.0', family: 'IPv4', mac, internal: false, cidr: `${address}/24` }
    return {
      lo: [{ ...loopback, internal: true, cidr: '127.0.0.1/8' }],
      ...(address !== loopback.address && { eth0: [own] }),
    }
  })
}
