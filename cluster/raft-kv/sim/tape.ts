/** Records the requests of clients and the disk calls of the built-in nodes, for the trail of a failure. */
import type { Clock } from '../../base/clock.ts'
import type { NodeId } from '../../interfaces/system.ts'
import {
  type ClientExchange,
  type DiskState,
  type DiskStep,
  diskBytesAtMost,
  type FileEffect,
  type Instant,
  instantAt,
  memoryOf,
  type NodeTape,
} from '../../interfaces/tape.ts'

interface Files {
  list(): readonly string[]
  get(name: string): { readonly length: number; read(offset: number, length: number): Uint8Array } | undefined
}

/** The part of the tape that one disk writes. */
export interface TapedDisk {
  now(): Instant
  /** `file` is absent for the directory, and if there is no such file. */
  called(path: string, file: object | undefined, effect: FileEffect): void
  state(cause: DiskState['cause'], files: Files): void
}

interface SentExchange extends ClientExchange {
  /** When the client sent its request. */
  readonly sentUs: number
}

export class SimTape implements NodeTape {
  disk: DiskStep[] | undefined = []
  readonly #clock: Clock
  /** By node, and the time at which the client got the response. */
  readonly #exchanges = new Map<string, SentExchange[]>()
  readonly #inodes = new WeakMap<object, number>()
  #lastInode = 0
  #bytes = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  now(): Instant {
    return instantAt(this.#clock.monotonicUs())
  }

  /** Must be called when the response reaches its client. */
  returned(node: NodeId, exchange: SentExchange): void {
    const key = `${node} ${this.#clock.monotonicUs()}`
    this.#exchanges.getOrInsert(key, []).push(exchange)
  }

  exchangeOf({ node, callUs, returnUs }: Parameters<NodeTape['exchangeOf']>[0]): ClientExchange | undefined {
    // An operation in a session may end with a later attempt.
    const possible = this.#exchanges.get(`${node} ${returnUs}`)?.filter(({ sentUs }) => sentUs >= callUs) ?? []
    const own = possible.length > 1 ? possible.filter(({ sentUs }) => sentUs === callUs) : possible
    return own.length === 1 ? own[0] : undefined
  }

  diskOf(node: NodeId): TapedDisk {
    return {
      now: () => this.now(),
      called: (path, file, effect) => this.#add({ node, at: this.now(), path, inode: this.#inodeOf(file), ...effect }),
      state: (cause, all) => {
        const files = all.list().flatMap((path) => {
          const file = all.get(path)
          return file ? { path, inode: this.#inodeOf(file), bytes: file.read(0, file.length) } : []
        })
        this.#add({ type: 'state', node, at: this.now(), cause, files })
      },
    }
  }

  #inodeOf(file: object | undefined): number {
    if (file === undefined) return 0
    return this.#inodes.getOrInsertComputed(file, () => ++this.#lastInode)
  }

  #add(step: DiskStep): void {
    this.disk?.push(step)
    this.#bytes += memoryOf(step)
    if (this.#bytes > diskBytesAtMost) this.disk = undefined
  }
}
