/** Knows the stack of each call on a node's disk, and follows what a program does after a fault has struck one. */
import type Fs from 'node:fs'
import { resolve } from 'node:path'
import type { Stack, Stacks, StruckCall } from '../../../interfaces/stacks.ts'
import { instantAt } from '../../../interfaces/tape.ts'
import type { DiskCall } from '../machine/disk.ts'
import type { File } from '../machine/files.ts'
import { CatchSites } from './catch-sites.ts'
import { builtin } from './internals.ts'
import { Process } from './process.ts'
import type { UserFrames } from './user-frames.ts'

type Hit = Parameters<Stacks['ofHit']>[0]

interface Calling {
  readonly syscall: string
  readonly kind: DiskCall
  readonly path: string
  readonly fd: number | undefined
  /** The program would get its error as an exception. */
  readonly throws: boolean
}

/** A call may take effect in a later callback. */
export interface WatchedCall {
  takeEffect(): void
  fail(error: Error): void
  end(): void
}

interface Writing {
  readonly file: File
  readonly offset: number
  readonly bytes: Uint8Array
}

interface Struck {
  readonly order: number
  readonly stack: Stack | undefined
  isThrown?: true
  rest?: NonNullable<StruckCall['rest']>
  catchSite?: () => StruckCall['caught']
}

export class DiskStacks {
  /** The stack of the call that takes effect now. */
  current: Stack | undefined
  readonly #frames: UserFrames
  readonly #catches: CatchSites
  /** By path, or by node and descriptor: the last stack that opened the file, or used its stream. */
  readonly #askers = new Map<string, Stack>()
  /** By `keyOf` its hit. */
  readonly #struck = new Map<string, Struck>()
  /** The record of the call that takes effect now. The attempt to write the rest of a short write continues that one. */
  #struckNow: Struck | undefined
  /** The bytes that the last short write of a process has left out. */
  readonly #rests = new WeakMap<Process, Writing & { readonly struck: Struck }>()
  readonly #cleanups: (() => void)[] = []

  constructor(frames: UserFrames) {
    this.#frames = frames
    this.#catches = new CatchSites(frames)
    // `pipe` and `pipeline` call `on`.
    for (const method of ['write', 'end', 'on'] as const) this.#watchStreams(method)
  }

  close(): void {
    this.#catches.close()
    for (const cleanup of this.#cleanups.splice(0)) cleanup()
  }

  ofHit(hit: Hit): StruckCall | undefined {
    const struck = this.#struck.get(keyOf(hit))
    if (struck === undefined) return undefined
    const { catchSite, ...known } = struck
    const caught = catchSite?.()
    return { ...known, ...(caught && { caught }) }
  }

  /** Must be called when a call begins. */
  calling(self: Process, { syscall, kind, path, fd, throws }: Calling): WatchedCall | undefined {
    const descriptor = `${self.machine.id} ${fd}`
    if (syscall === 'close') this.#askers.delete(descriptor)
    if (kind === 'name' && !/^(open|unlink|rm)/.test(syscall)) return undefined
    // Streams and the later steps of `fs.writeFile` have no frame of the program.
    const stack = this.#frames.current() ?? this.#askers.get(descriptor) ?? this.#askers.get(path)
    if (stack && kind === 'name' && syscall === 'open' && !self.options.program?.go) this.#askers.set(path, stack)
    return {
      takeEffect: () => {
        this.current = stack
        this.#struckNow = undefined
      },
      fail: (error) => {
        if (this.#struckNow === undefined || self.options.program?.go) return
        this.#struckNow.catchSite ??= this.#catches.follow(error, throws)
        if (throws) this.#struckNow.isThrown = true
      },
      end: () => {
        this.current = undefined
      },
    }
  }

  /** Must be called when a fault strikes a call. */
  striking(hit: Hit): void {
    const struck = { order: instantAt(hit.timeUs).order, stack: this.current ?? this.#frames.current() }
    this.#struck.set(keyOf(hit), struck)
    this.#struckNow ??= struck
  }

  /** `check` throws if the disk fails this write, and returns the number of bytes that a short one keeps. */
  writing(self: Process, write: Writing, check: () => number | undefined): number | undefined {
    const rest = this.#rests.get(self)
    const retried = rest && contains(write, rest) ? rest.struck : undefined
    if (retried) retried.rest = 'failed'
    this.#struckNow ??= retried
    const kept = check()
    if (retried && kept === undefined) {
      retried.rest = 'written'
      this.#rests.delete(self)
      this.#struckNow = undefined
    }
    const struck = this.#struckNow
    if (struck && kept !== undefined) {
      struck.rest = 'omitted'
      const bytes = new Uint8Array(write.bytes.subarray(kept))
      this.#rests.set(self, { file: write.file, offset: write.offset + kept, bytes, struck })
    }
    return kept
  }

  truncating(self: Process, file: File, size: number): void {
    const rest = this.#rests.get(self)
    if (rest?.file !== file || size >= rest.offset) return
    rest.struck.rest = 'truncated'
    this.#rests.delete(self)
  }

  #watchStreams(method: 'write' | 'end' | 'on'): void {
    const { prototype } = builtin<typeof Fs>('node:fs').WriteStream
    const note = ({ path, fd }: { path?: unknown; fd?: unknown }): void => {
      const self = Process.current
      const stack = self?.options.program && this.#frames.current()
      if (stack) this.#askers.set(path ? resolve(self.cwd, String(path)) : `${self.machine.id} ${fd}`, stack)
    }
    const inherited = Object.getPrototypeOf(prototype)
    const value = function (this: Fs.WriteStream, ...given: unknown[]): unknown {
      note(this)
      return Reflect.apply(inherited[method], this, given)
    }
    Object.defineProperty(prototype, method, { value, writable: true, configurable: true })
    this.#cleanups.push(() => prototype[method] === value && Reflect.deleteProperty(prototype, method))
  }
}

function keyOf({ node, timeUs, effect, call, file }: Hit): string {
  return [node, timeUs, effect, call, file].join(' ')
}

/** Whether a write puts the bytes of `part` in their place. */
function contains(write: Writing, part: Writing): boolean {
  const from = part.offset - write.offset
  return write.file === part.file && from >= 0 && part.bytes.every((byte, at) => write.bytes[from + at] === byte)
}
