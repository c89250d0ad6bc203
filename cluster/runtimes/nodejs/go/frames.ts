/** Asks a Go program for its stacks, and tells the store's own frames from those of libraries. */
import { dirname } from 'node:path'
import type { SourceLine } from '../../../interfaces/stacks.ts'
import type { Waiting } from '../../../interfaces/waiting.ts'
import type { GoProgram } from '../guest/process.ts'
import type { Memory } from './linux/memory.ts'
import { type Exports, type Module, wasm } from './linux/wasm.ts'

type Frame = Waiting['frames'][number]
type GoString = readonly [address: number, length: number]

interface FramesOptions {
  readonly exports: Exports
  readonly memory: Memory
  readonly module: Module
  readonly program: GoProgram
}

/** Go's linker gives the first function this index in its addresses. */
const firstFunction = 0x1000

export class Frames {
  readonly #options: FramesOptions
  readonly #ownDirectories: ReadonlySet<string>
  /** By address. The names of functions and files are constants. */
  readonly #texts = new Map<number, string>()
  #frames: Frame[] = []
  #goroutines: Waiting[] = []

  constructor(options: FramesOptions) {
    this.#options = options
    this.#ownDirectories = new Set(options.program.ownDirectories)
  }

  isOwn(file: string): boolean {
    return this.#ownDirectories.has(dirname(file))
  }

  /** The stack of the goroutine that has called the host. */
  all(): Frame[] {
    this.#frames = []
    this.#options.exports.stack()
    return this.#frames
  }

  own(): SourceLine[] {
    return ownIn(this.all())
  }

  callingFunction(): string {
    return this.all().find(({ name = '' }) => !/^(stack$|runtime\.)|Syscall\w*$/.test(name))?.name ?? 'unknown code'
  }

  /** The first lines of the functions in a stack trace of V8. Go does not know where an interrupted goroutine is. */
  inTrace(trace: string): SourceLine[] {
    const { exports, module } = this.#options
    const imports = wasm.Module.imports(module).length
    this.#frames = []
    for (const [, index] of trace.matchAll(/wasm-function\[(\d+)\]/g))
      exports.function(BigInt(Number(index) - imports + firstFunction) << 16n)
    const own = ownIn(this.#frames)
    return own.length > 0 ? own : this.#frames
  }

  goroutines(): Waiting[] {
    this.#goroutines = []
    this.#options.exports.goroutines()
    return this.#goroutines
  }

  addGoroutine(state: string, waitedNs: number): void {
    this.#frames = []
    this.#goroutines.push({ state, frames: this.#frames, waitedUs: Math.round(waitedNs / 1000) })
  }

  addFrame(name: GoString, file: GoString, line: number): void {
    const path = this.#text(file)
    // `example.com/kv/raft.(*Node).tick` becomes `raft.(*Node).tick`.
    const short = this.#text(name)
      .replace(/\[.*\]/, '')
      .replace(/^.*\//, '')
    this.#frames.push({ name: short, file: path, line, isOwn: this.isOwn(path) })
  }

  #text([address, length]: GoString): string {
    return this.#texts.getOrInsertComputed(address, () => this.#options.memory.text(address, length))
  }
}

function ownIn(frames: readonly Frame[]): SourceLine[] {
  return frames.flatMap(({ isOwn, ...frame }) => (isOwn ? frame : []))
}
