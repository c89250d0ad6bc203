/** Runs a Go program as a simulated process. `overlay/runtime.go` has the other side of the imports and exports. */
import { inspect } from 'node:util'
import { frameText } from '../guest/own-code.ts'
import { exited, type GoProgram, type Process, type Program, type Task } from '../guest/process.ts'
import { variablesOf } from '../guest/process-object.ts'
import { refuse } from '../guest/refusals.ts'
import { outside } from '../guest/replace.ts'
import { callSites } from '../guest/user-frames.ts'
import { GoClock } from './clock.ts'
import { Frames } from './frames.ts'
import { type Imports, instanceOf } from './instances.ts'
import { Kernel } from './linux/kernel.ts'
import { Memory } from './linux/memory.ts'
import { dieOfSignal, fillRandom, systemCall } from './linux/system-calls.ts'
import type { Exports } from './linux/wasm.ts'
import { Switches } from './switches.ts'

/** An address in a program's memory that holds zeros. It stands for the arguments, which the program asks for later. */
const zeros = 4096

/** Must be called as the process. */
export function runGo(self: Process, { args, go }: Program): void {
  if (go) new Host(self, go, args).start()
}

class Host {
  readonly #self: Process
  readonly #exports: Exports
  readonly #memory: Memory
  readonly #kernel: Kernel
  readonly #clock: GoClock
  readonly #switches: Switches
  readonly #frames: Frames
  /** The arguments and the variables that the program has not read yet. `undefined` ends each list. */
  readonly #strings: (string | undefined)[]
  #timer: Task | undefined
  #isRunning = false

  constructor(self: Process, program: GoProgram, args: readonly string[]) {
    const executable = `/faultline/bin/${program.name}`
    // The runtime would try to start threads.
    const variables = Object.entries(variablesOf(self)).flatMap(([name, value]) =>
      name === 'GOMAXPROCS' ? [] : `${name}=${value}`,
    )
    this.#self = self
    this.#strings = [executable, ...args, undefined, ...variables, undefined]
    const imports = { gojs: this.#runtimeImports(), host: this.#ownImports() }
    const { exports, module, recycle } = outside(() => instanceOf(program.file, imports))
    // A process may die in the middle of a call, whose callers still read its memory.
    self.onDeath(() => self.machine.clock.after(0, recycle))
    this.#exports = exports
    this.#memory = new Memory(this.#exports)
    this.#clock = new GoClock(self)
    this.#kernel = new Kernel({
      self,
      memory: this.#memory,
      executable,
      resume: () => this.#resume(),
      callingFunction: () => this.#frames.callingFunction(),
    })
    this.#switches = new Switches(self)
    this.#frames = new Frames({ exports: this.#exports, memory: this.#memory, module, program })
  }

  start(): void {
    const self = this.#self
    self.resources.add({ hasRef: () => true, release: () => this.#kernel.release() })
    self.ownFrames = () => (this.#isRunning ? this.#frames.own() : [])
    self.interruptedFrames = () => this.#frames.inTrace(callSites().join('\n'))
    self.goroutines = () => (self.isDead ? [] : this.#frames.goroutines())
    this.#enter(() => this.#exports.run(0, zeros))
  }

  #resume(): void {
    this.#enter(this.#exports.resume)
  }

  /** The goroutines run until all of them wait. */
  #enter(run: () => void): void {
    const self = this.#self
    if (self.isDead) return
    this.#switches.beginStep()
    this.#isRunning = true
    try {
      run()
    } catch (error) {
      if (self.isDead) return
      if (error instanceof RangeError && error.message === 'Maximum call stack size exceeded')
        this.#refuseRecursion(error)
      else self.failInternally(inspect(error))
    } finally {
      this.#isRunning = false
    }
  }

  #refuseRecursion({ stack = '' }: Error): void {
    const [frame] = this.#frames.inTrace(stack)
    const place = frame ? ` in ${frameText(frame)}` : ''
    this.#self.refuse(`a goroutine of ${this.#self.machine.id} recurses${place} more deeply than WebAssembly allows`)
  }

  /** Go's own imports get the stack pointer, above which are their arguments and results. */
  #runtimeImports(): Imports[string] {
    const self = this.#self
    const numberAt = (sp: number, offset: number): number => this.#memory.int64((sp >>> 0) + offset)
    return {
      'runtime.wasmExit': (sp: number) => {
        self.exit(this.#memory.int32((sp >>> 0) + 8))
        throw exited
      },
      'runtime.wasmWrite': (sp: number) =>
        self.options.onOutput(
          numberAt(sp, 8),
          this.#memory.copy(numberAt(sp, 16), this.#memory.int32((sp >>> 0) + 24)),
        ),
      'runtime.resetMemoryDataView': () => this.#memory.refresh(),
      'runtime.nanotime1': (sp: number) => this.#memory.setInt64((sp >>> 0) + 8, this.#clock.monotonicNs()),
      'runtime.walltime': (sp: number) => this.#clock.writeWallTime(this.#memory, (sp >>> 0) + 8),
      'runtime.getRandomData': (sp: number) => fillRandom(self, this.#memory.view(numberAt(sp, 8), numberAt(sp, 16))),
    }
  }

  #ownImports(): Imports[string] {
    const self = this.#self
    return {
      call: (goroutine: number, number: number, a: number, b: number, c: number, d: number, e: number, f: number) => {
        this.#kernel.caller = goroutine >>> 0
        const result = systemCall(this.#kernel, number, [a, b, c, d, e, f])
        if (self.isDead) throw exited
        return result
      },
      unknown: () => refuse(self, 'uses a part of Go that exists only for JavaScript'),
      outOfMemory: () => refuse(self, 'asks for more memory than the 4 GB of WebAssembly'),
      result: (goroutine: number) => this.#kernel.resultOf(goroutine >>> 0),
      nextEvent: () => this.#kernel.nextEvent(),
      watch: (fd: number, poller: number) => this.#kernel.watch(fd, poller >>> 0),
      unhandledSignal: (signal: number) => dieOfSignal(self, signal),
      idle: (untilNs: number) => this.#sleepUntil(untilNs),
      nextString: (address: number) => this.#nextString(address >>> 0),
      switch: () => this.#switches.nextNs(),
      tick: () => this.#clock.tick(),
      isOwn: (file: number, length: number) => this.#frames.isOwn(this.#memory.text(file >>> 0, length)),
      frame: (name: number, nameLength: number, file: number, fileLength: number, line: number) =>
        this.#frames.addFrame([name, nameLength], [file, fileLength], line),
      goroutine: (state: number, length: number, waitedNs: number) =>
        this.#frames.addGoroutine(this.#memory.text(state, length), waitedNs),
    }
  }

  /** Without an address, returns the length of the next string. */
  #nextString(address: number): number {
    const text = this.#strings[0]
    if (text === undefined || address > 0) this.#strings.shift()
    if (text === undefined) return -1
    return address > 0 ? this.#memory.bytes.write(text, address) : Buffer.byteLength(text)
  }

  #sleepUntil(ns: number): void {
    const dueUs = ns === 0 ? undefined : this.#clock.uptimeUsAt(ns)
    if (dueUs === this.#timer?.dueUs) return
    if (this.#timer) this.#self.cancel(this.#timer)
    this.#timer = dueUs === undefined ? undefined : this.#self.at(dueUs, this.#onTimer)
  }

  readonly #onTimer = (): void => {
    this.#timer = undefined
    this.#resume()
  }
}
