/**
 * A simulated disk. Operations run one after another, each with a latency. A kill cancels the waiting ones and
 * interrupts the current one at a random point, so a node must survive a kill at any byte. A power cut also loses
 * unsynced data. The disk can be made slow or failing, and single bits can be flipped.
 */

import type { Random } from '../../base/random.ts'
import type { Disk } from '../../interfaces/program/env.ts'
import { Latency, type Scheduler } from '../../runtimes/sim/scheduler.ts'
import { Files } from './files.ts'
import type { TapedDisk } from './tape.ts'

interface Operation {
  /** For the trace, such as `append`. */
  readonly what: string
  /** Its file, or `.` for the directory. */
  readonly name: string
  /** Does the operation, and returns the call that tells the node. */
  perform(): () => void
  /** Does a part of it, as if the node was killed in the middle. */
  interrupt(): void
  fail(error: Error): void
}

type Call = Pick<Operation, 'what' | 'name'>

/** Runs a callback in the node, unless that incarnation of the node has ended. */
type Enter = (run: () => void) => void

/** The disk of one node, which keeps its files when the node dies. */
export class SimDisk {
  readonly #scheduler: Scheduler
  readonly #syncLatency: Latency
  /** Separate streams, so that faults do not change the latencies. */
  readonly #crashRandom: Random
  readonly #flipRandom: Random
  readonly #onOperation: ((what: string) => void) | undefined
  readonly #tape: TapedDisk | undefined
  #files: Files
  #queue: { readonly operation: Operation; readonly enter: Enter }[] = []
  #isRunning = false
  /** Raised by each kill, so that an interrupted operation does not end the first one of the next incarnation. */
  #incarnation = 0
  #slowUs = 0
  #failure: 'eio' | 'enospc' | undefined
  #hasReturnedFault = false
  #counts = { slowed: 0, failed: 0 }

  constructor(scheduler: Scheduler, random: Random, onOperation?: (what: string) => void, tape?: TapedDisk) {
    this.#tape = tape
    this.#files = new Files(tape)
    this.#scheduler = scheduler
    this.#syncLatency = new Latency(random, () => 30_000)
    this.#crashRandom = random.fork('crash')
    this.#flipRandom = random.fork('flip')
    this.#onOperation = onOperation
  }

  /** A wipe replaces them. */
  get files(): Files {
    return this.#files
  }

  /** Whether the disk has returned an error or a flipped bit since it was last opened. */
  get hasReturnedFault(): boolean {
    return this.#hasReturnedFault
  }

  /** Opens the disk for one incarnation of the node. */
  open(enter: Enter): Disk {
    this.#hasReturnedFault = false
    const files = this.#files
    this.#tape?.state('start', files)
    const random = this.#crashRandom
    const push = (operation: Operation): void => {
      this.#queue.push({ operation, enter })
      this.#beginNext()
    }
    const read = <T>(
      { what, name }: Call,
      none: T,
      get: () => T,
      done: (error: Error | undefined, result: T) => void,
    ): void =>
      push({
        what,
        name,
        perform() {
          const result = get()
          return () => done(undefined, result)
        },
        interrupt: () => undefined,
        fail: (error) => done(error, none),
      })
    const change = ({ what, name }: Call, run: () => unknown, done: (error?: Error) => void): void =>
      push({
        what,
        name,
        perform() {
          const result = run()
          return result instanceof Error ? () => done(result) : done
        },
        interrupt: () => void (random.chance(0.5) && run()),
        fail: done,
      })
    return {
      list: (done) => read({ what: 'list', name: '.' }, [], () => files.list(), done),
      size: (name, done) => read({ what: 'size', name }, 0, () => files.get(name)?.length ?? 0, done),
      read: (name, offset, length, done) =>
        read(
          { what: 'read', name },
          new Uint8Array(),
          () => {
            const file = files.get(name)
            if (file) this.#tape?.called(name, file, { type: 'read' })
            if (file?.hasFlipIn(offset, length)) this.#hasReturnedFault = true
            return file?.read(offset, length) ?? new Uint8Array()
          },
          done,
        ),
      append: (name, bytes, done) =>
        push({
          what: 'append',
          name,
          perform() {
            files.append(name, bytes)
            return done
          },
          interrupt: () => files.append(name, bytes.subarray(0, random.below(bytes.length + 1))),
          fail: done,
        }),
      truncate: (name, length, done) => change({ what: 'truncate', name }, () => files.truncate(name, length), done),
      rename: (name, to, done) =>
        change(
          { what: 'rename', name },
          () => (files.rename(name, to) ? undefined : new Error(`no such file: ${name}`)),
          done,
        ),
      remove: (name, done) => change({ what: 'remove', name }, () => files.remove(name), done),
      sync: (what, done) =>
        what === 'directory'
          ? change({ what: 'sync', name: '.' }, () => files.syncDirectory(), done)
          : change({ what: 'sync', name: what.file }, () => files.sync(what.file), done),
    }
  }

  /** The node was killed: its waiting operations are lost, and the current one may be partly done. */
  kill(): void {
    const current = this.#isRunning ? this.#queue[0]?.operation : undefined
    if (current && !this.#errorOf(current)) current.interrupt()
    this.#queue = []
    this.#isRunning = false
    this.#incarnation++
  }

  /** Like `kill`, but unsynced data may be lost as well. Returns whether there was any. */
  cutPower(): boolean {
    this.kill()
    return this.#files.losePower(this.#crashRandom)
  }

  /** Deletes all files for good. The node must be dead. */
  wipe(): void {
    this.#files = new Files(this.#tape)
    this.#tape?.state('wipe', this.#files)
  }

  slow(latencyUs: number): void {
    this.#slowUs = latencyUs
  }

  fail(kind: 'eio' | 'enospc'): void {
    this.#failure = kind
  }

  /** Flips one bit and returns its file and byte; `undefined` if there is no suitable bit. */
  flip(): string | undefined {
    return this.#files.flip(this.#flipRandom)
  }

  /** Ends all faults. Returns how many operations were slowed down, and how many failed. */
  heal(): { slowed: number; failed: number } {
    const counts = this.#counts
    this.#slowUs = 0
    this.#failure = undefined
    this.#counts = { slowed: 0, failed: 0 }
    this.#files.repair()
    return counts
  }

  #beginNext(): void {
    const next = this.#queue[0]
    if (this.#isRunning || !next) return
    this.#isRunning = true
    if (this.#slowUs > 0) this.#counts.slowed++
    const latencyUs = next.operation.what === 'sync' ? this.#syncLatency.nextUs() : 20
    const incarnation = this.#incarnation
    this.#scheduler.after(latencyUs + this.#slowUs, () => {
      if (incarnation === this.#incarnation) this.#finish(next.operation, next.enter)
    })
  }

  #finish(operation: Operation, enter: Enter): void {
    const incarnation = this.#incarnation
    this.#queue.shift()
    this.#isRunning = false
    this.#onOperation?.(`disk ${operation.what}`)
    const error = this.#errorOf(operation)
    if (error) {
      this.#hasReturnedFault = true
      this.#counts.failed++
      // A full disk still writes what fits.
      if (this.#failure === 'enospc') operation.interrupt()
      const { what: call, name } = operation
      this.#tape?.called(name, this.#files.get(name), {
        type: 'error',
        call,
        code: this.#failure === 'eio' ? 'EIO' : 'ENOSPC',
      })
    }
    enter(error ? () => operation.fail(error) : operation.perform())
    // The node may have died in this call.
    if (incarnation === this.#incarnation) this.#beginNext()
  }

  #errorOf({ what }: Operation): Error | undefined {
    if (this.#failure === 'eio') return new Error(`EIO: input/output error, ${what}`)
    if (this.#failure === 'enospc' && what === 'append') return new Error('ENOSPC: no space left on device, append')
    return undefined
  }
}
