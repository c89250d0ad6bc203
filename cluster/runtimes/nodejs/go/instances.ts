/**
 * Compiles each program once, and reuses the instances of its dead processes. V8 frees the memory of an instance only in a
 * full collection, and these would take a quarter of a run's time.
 */
import { readFileSync } from 'node:fs'
import { setFlagsFromString } from 'node:v8'
import { type Exports, type Module, wasm } from './linux/wasm.ts'

/** The functions of each module that a program imports. */
export type Imports = Readonly<Record<string, Readonly<Record<string, ((...given: number[]) => unknown) | undefined>>>>

export interface Instance {
  readonly module: Module
  readonly exports: Exports
  /** The program must not run any more. */
  recycle(): void
}

interface Compiled {
  readonly module: Module
  readonly idle: Reusable[]
  /** The memory of a program that has not run yet. */
  image?: Buffer
}

interface Reusable {
  readonly exports: Exports
  /** In the order of the module's imports. */
  readonly targets: ((...given: number[]) => unknown)[]
}

const pageBytes = 65_536
/** Each growth costs V8 a step of its collector. Most stores need no more than this, and untouched pages are free. */
const firstHeapBytes = 24 << 20
const largestReusedBytes = 256 << 20
/** Each function of Go is one large loop. These optimizations take longer for it than they gain. */
const flags = ['--no-wasm-loop-unrolling', '--no-wasm-loop-peeling']

/** V8's copy of a program and its machine code, in relation to the file. */
const codeFactor = 12

const byFile = new Map<string, Compiled>()

/** The memory that Go programs need even without a leak: that with which their instances begin, and their code. */
export const goMemory = { instanceBytes: 0, codeBytes: 0 }

/** Returns an instance whose program has not run yet. Must be called outside of all processes. */
export function instanceOf(file: string, imports: Imports): Instance {
  const compiled = byFile.getOrInsertComputed(file, compile)
  const { idle, module } = compiled
  const instance = reset(idle.pop(), compiled) ?? create(compiled)
  const { exports, targets } = instance
  for (const [at, { module: from, name }] of wasm.Module.imports(module).entries())
    targets[at] = imports[from]?.[name] ?? (() => imports.host?.unknown?.())
  const recycle = (): void => {
    targets.length = 0
    if (exports.mem.buffer.byteLength <= largestReusedBytes) idle.push(instance)
  }
  return { module, exports, recycle }
}

function compile(file: string): Compiled {
  for (const flag of flags) setFlagsFromString(flag)
  const bytes = readFileSync(file)
  goMemory.codeBytes += codeFactor * bytes.length
  return { module: new wasm.Module(bytes), idle: [] }
}

function create(compiled: Compiled): Reusable {
  const targets: Reusable['targets'] = []
  const imports: Record<string, Record<string, unknown>> = {}
  for (const [at, { module: from, name }] of wasm.Module.imports(compiled.module).entries())
    imports[from] = { ...imports[from], [name]: (...given: number[]) => targets[at]?.(...given) }
  const { exports } = new wasm.Instance(compiled.module, imports)
  compiled.image ??= Buffer.from(new Uint8Array(exports.mem.buffer))
  exports.mem.grow(firstHeapBytes / pageBytes)
  goMemory.instanceBytes += exports.mem.buffer.byteLength
  return { exports, targets }
}

/** Go takes its addresses in order, so more memory than at first changes nothing. */
function reset(instance: Reusable | undefined, { image }: Compiled): Reusable | undefined {
  if (instance === undefined || image === undefined) return undefined
  const memory = Buffer.from(instance.exports.mem.buffer)
  memory.fill(0, image.copy(memory))
  return instance
}
