/** What Linux keeps for one process besides its open files: its sockets and pipes, and the events that it has not seen yet. */
import assert from 'node:assert/strict'
import { constants } from 'node:os'
import type { Stack } from '../../../../interfaces/stacks.ts'
import type { Process } from '../../guest/process.ts'
import type { Memory } from './memory.ts'

export type Arguments = readonly [number, number, number, number, number, number]

/** Returns the result, a negated error number, or `pending`. It may also throw an error that has a `code`. */
export type SystemCall = (kernel: Kernel, given: Arguments) => number

/** The goroutine waits for `Kernel.complete`. */
export const pending = -4096

const errorNumbers = new Map(Object.entries(constants.errno))

export function failure(code: string): number {
  return -(errorNumbers.get(code) ?? assert.fail(`${code} is no error of Linux`))
}

export const again = failure('EAGAIN')

/** A descriptor that never blocks. Go's poller waits for it. */
export abstract class Channel {
  /** The address of its structure in Go's poller, or 0. */
  poller = 0
  abstract read(into: Buffer): number
  abstract write(bytes: Buffer): number
  abstract close(): void
}

interface KernelOptions {
  readonly self: Process
  readonly memory: Memory
  readonly executable: string
  /** Lets the program take its events. */
  resume(): void
  /** The function that has asked for the current system call, such as `syscall.Setsid`. */
  callingFunction(): string
}

/** The kinds of events, as in `../overlay/runtime.go`. */
const kinds = { readable: 0, writable: 1, callIsDone: 2, signal: 3 }
/** Files have lower descriptors. */
const firstChannel = 1 << 16

export class Kernel {
  readonly self: Process
  readonly memory: Memory
  readonly executable: string
  readonly callingFunction: () => string
  readonly channels = new Map<number, Channel>()
  /** Called when the process dies. */
  readonly cleanups = new Set<() => void>()
  /** The goroutine that makes the current system call. */
  caller = 0
  /** By goroutine: where its handler has begun a response. It lasts until the goroutine reads or closes a socket. */
  readonly responders = new Map<number, Stack | undefined>()
  readonly #resume: () => void
  readonly #results = new Map<number, number>()
  readonly #events: { readonly kind: number; readonly target: Channel | number }[] = []
  #isResumePlanned = false
  #nextFd = firstChannel

  constructor({ callingFunction, executable, memory, resume, self }: KernelOptions) {
    this.self = self
    this.memory = memory
    this.executable = executable
    this.callingFunction = callingFunction
    this.#resume = resume
    self.onSignal = (name) => this.raise(constants.signals[name])
  }

  add(channel: Channel): number {
    this.channels.set(this.#nextFd, channel)
    return this.#nextFd++
  }

  /** Returns an error number. As with epoll, a file cannot be watched. */
  watch(fd: number, poller: number): number {
    const channel = this.channels.get(fd)
    if (channel === undefined) return constants.errno.EPERM
    channel.poller = poller
    return 0
  }

  wake(channel: Channel, state: 'readable' | 'writable'): void {
    this.#add(kinds[state], channel)
  }

  /** Ends the pending call of this goroutine. */
  complete(goroutine: number, result: number): void {
    this.#results.set(goroutine, result)
    this.#add(kinds.callIsDone, goroutine)
  }

  resultOf(goroutine: number): number {
    const result = this.#results.get(goroutine) ?? 0
    this.#results.delete(goroutine)
    return result
  }

  raise(signal: number): void {
    this.#add(kinds.signal, signal << 2)
  }

  /** Returns 0 if there is none. Go reuses the poller of a closed descriptor, so its events are dropped. */
  nextEvent(): number {
    for (let event = this.#events.shift(); event; event = this.#events.shift()) {
      const address = typeof event.target === 'number' ? event.target : event.target.poller
      if (address > 0) return address + event.kind
    }
    return 0
  }

  release(): void {
    for (const channel of this.channels.values()) channel.close()
    for (const cleanup of this.cleanups) cleanup()
  }

  #add(kind: number, target: Channel | number): void {
    this.#events.push({ kind, target })
    if (this.#isResumePlanned) return
    this.#isResumePlanned = true
    // The end of a call goes on with the work of its goroutine.
    this.self.post(this.#takeEvents, kind === kinds.callIsDone ? this.self.causes : undefined)
  }

  readonly #takeEvents = (): void => {
    this.#isResumePlanned = false
    if (this.#events.length > 0) this.#resume()
  }
}

/** Turns the error of a failed call on a file into its number. */
export function resultOf(call: () => number): number {
  try {
    return call()
  } catch (error) {
    if (error instanceof Error && 'code' in error && errorNumbers.has(String(error.code)))
      return failure(String(error.code))
    throw error
  }
}

/** The result of a call that has only an effect. */
export function succeed(_effect: unknown): number {
  return 0
}
