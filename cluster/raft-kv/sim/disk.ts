/**
 * A simulated disk. Operations run one after another, each with a latency. A kill cancels the waiting ones and
 * interrupts the current one at a random point, so a node must survive a kill at any byte. A power cut also loses
 * unsynced data. `docs/disks.md` has its faults.
 */

import assert from 'node:assert/strict'
import type { Random } from '../../base/random.ts'
import { boundedHits, type DiskHit } from '../../interfaces/disk.ts'
import type { Disk } from '../../interfaces/program/env.ts'
import { type DiskCall, DiskFaults } from '../../machine/disk/disk-faults.ts'
import { Latency, type Scheduler } from '../../runtimes/sim/scheduler.ts'
import { Files } from './files.ts'
import type { TapedDisk } from './tape.ts'

const systemCalls = {
  list: 'read',
  size: 'read',
  read: 'read',
  append: 'write',
  truncate: 'truncate',
  rename: 'rename',
  remove: 'remove',
  sync: 'sync',
} as const

interface Operation {
  readonly what: keyof typeof systemCalls
  /** Only for an append. */
  readonly bytes?: Uint8Array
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

interface Observers {
  readonly onOperation?: ((what: string) => void) | undefined
  readonly onHit?: (hit: DiskHit) => void
  readonly tape?: TapedDisk | undefined
}

/** The disk of one node, which keeps its files when the node dies. */
export class SimDisk {
  readonly faults: DiskFaults
  readonly #onHit: (hit: DiskHit) => void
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
  #hasReturnedFault = false

  constructor(scheduler: Scheduler, random: Random, { onHit = () => {}, onOperation, tape }: Observers = {}) {
    this.faults = new DiskFaults(onHit)
    this.#onHit = onHit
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
          bytes,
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
          : change({ what: 'sync', name: what.file }, () => files.sync(what.file, this.#incarnation), done),
    }
  }

  /** The node was killed: its waiting operations are lost, and the current one may be partly done. */
  kill(): void {
    const current = this.#isRunning ? this.#queue[0]?.operation : undefined
    if (current && !this.faults.errorOf(systemCalls[current.what])) current.interrupt()
    this.#queue = []
    this.#isRunning = false
    this.#incarnation++
  }

  /** Like `kill`, but unsynced data may be lost as well. Returns whether there was any. */
  cutPower(): boolean {
    this.kill()
    return this.#files.losePower(this.#crashRandom, boundedHits(this.#onHit))
  }

  /** Deletes all files for good. The node must be dead. */
  wipe(): void {
    this.#files = new Files(this.#tape)
    this.#tape?.state('wipe', this.#files)
  }

  slow(latencyUs: number): void {
    this.#slowUs = latencyUs
  }

  /** Flips one bit and returns its file and byte; `undefined` if there is no suitable bit. */
  flip(): string | undefined {
    const hit = this.#files.flip(this.#flipRandom)
    if (hit) this.#onHit(hit)
    return hit && `${hit.file} byte ${hit.offset}`
  }

  /** Ends all faults. Returns how many operations were slowed down, and how many failed. */
  heal(): { slowed: number; failed: number } {
    this.#slowUs = 0
    this.#files.repair()
    return this.faults.repair()
  }

  #beginNext(): void {
    const next = this.#queue[0]
    if (this.#isRunning || !next) return
    this.#isRunning = true
    if (this.#slowUs > 0) this.faults.counts.slowed++
    const latencyUs = (next.operation.what === 'sync' ? this.#syncLatency.nextUs() : 20) + this.#slowUs
    const incarnation = this.#incarnation
    const finish = (): void => {
      if (incarnation === this.#incarnation) this.#finish(next.operation, next.enter)
    }
    if (!this.faults.stalls(this.#callOf(next.operation))) this.#scheduler.after(latencyUs, finish)
    else this.faults.untilRepair(() => this.#scheduler.after(latencyUs, finish))
  }

  #finish(operation: Operation, enter: Enter): void {
    const incarnation = this.#incarnation
    const { bytes, name, what } = operation
    const oldest = this.#queue.shift()
    assert(this.#isRunning && oldest?.operation === operation, 'a disk operation has ended out of turn')
    this.#isRunning = false
    this.#onOperation?.(`disk ${what}`)
    const struck = this.faults.strike(this.#callOf(operation))
    if (struck === undefined) enter(operation.perform())
    else {
      const [code, text] = struck === 'eio' ? ['EIO', 'input/output error'] : ['ENOSPC', 'no space left on device']
      this.#hasReturnedFault = true
      if (bytes && typeof struck === 'number') this.#files.append(name, bytes.subarray(0, struck))
      if (what === 'sync') this.#files.get(name)?.failSync(incarnation)
      this.#tape?.called(name, this.#files.get(name), { type: 'error', call: what, code })
      enter(() => operation.fail(new Error(`${code}: ${text}, ${what}`)))
    }
    // The node may have died in this call.
    if (incarnation === this.#incarnation) this.#beginNext()
  }

  #callOf({ bytes, name: file, what }: Operation): DiskCall {
    if (bytes) return { call: 'write', file, offset: this.#files.get(file)?.length ?? 0, askedBytes: bytes.length }
    return { call: systemCalls[what], file }
  }
}
