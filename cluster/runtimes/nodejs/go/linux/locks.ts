/** Locks on whole files, by `flock` and by `fcntl`. As in Linux, the two kinds do not see each other. */
import { type OpenFile, opened, openFiles } from '../../guest/file-calls.ts'
import { refuse } from '../../guest/refusals.ts'
import type { Entry } from '../../machine/files.ts'
import { again, failure, type Kernel, pending, type SystemCall } from './kernel.ts'

interface Lock {
  readonly kind: 'flock' | 'fcntl'
  /** A classic lock of `fcntl` belongs to its process, and any other to its open file. */
  readonly owner: OpenFile | Kernel
  readonly kernel: Kernel
  readonly mode: 'shared' | 'exclusive' | 'none'
}

interface Locks {
  held: Lock[]
  waiting: { readonly lock: Lock; readonly goroutine: number }[]
}

const byFile = new WeakMap<Entry, Locks>()

const flockModes: Readonly<Record<number, Lock['mode']>> = { 1: 'shared', 2: 'exclusive', 8: 'none' }
const withoutWaiting = 4
const fcntlModes = ['shared', 'exclusive', 'none'] as const
const commands = { get: 5, set: 6, wait: 7 }
/** The same commands for a lock of an open file are so much higher. */
const ofOpenFile = 31

export const lockCalls = {
  flock(kernel, [fd, operation]) {
    const file = opened(kernel.self, fd)
    const mode = flockModes[operation & ~withoutWaiting]
    if (mode === undefined) return failure('EINVAL')
    return request(file, { kind: 'flock', owner: file, kernel, mode }, !(operation & withoutWaiting))
  },
  fcntl(kernel, [fd, given, address]) {
    const { memory, self } = kernel
    const command = given > ofOpenFile ? given - ofOpenFile : given
    if (command < commands.get || command > commands.wait) refuse(self, `uses the command ${given} of fcntl`)
    if (memory.int64(address + 8) !== 0 || memory.int64(address + 16) !== 0) refuse(self, 'locks a part of a file')
    const file = opened(self, fd)
    const mode = fcntlModes[memory.bytes.readInt16LE(address)] ?? 'none'
    const lock: Lock = { kind: 'fcntl', owner: given > ofOpenFile ? file : kernel, kernel, mode }
    if (command !== commands.get) return request(file, lock, command === commands.wait)
    memory.bytes.writeInt16LE(fcntlModes.indexOf(obstacleTo(lock, locksOf(file))?.mode ?? 'none'), address)
    return 0
  },
} satisfies Record<string, SystemCall>

/** Must be called when a descriptor of this file has been closed. */
export function releaseLocks(kernel: Kernel, file: OpenFile): void {
  const locks = typeof file.entry === 'number' ? undefined : byFile.get(file.entry)
  if (locks === undefined) return
  const isStillOpen = openFiles(kernel.self)
    .values()
    .some((each) => each === file)
  release(locks, ({ owner }) => owner === kernel || (owner === file && !isStillOpen))
}

function request(file: OpenFile, lock: Lock, waits: boolean): number {
  const { kernel } = lock
  const locks = locksOf(file)
  kernel.cleanups.add(cleanupOf(locks, kernel))
  if (obstacleTo(lock, locks) === undefined) {
    take(locks, lock)
    release(locks, () => false)
    return 0
  }
  if (!waits) return again
  locks.waiting.push({ lock, goroutine: kernel.caller })
  return pending
}

function cleanupOf(locks: Locks, kernel: Kernel): () => void {
  return () => {
    locks.waiting = locks.waiting.filter(({ lock }) => lock.kernel !== kernel)
    release(locks, (lock) => lock.kernel === kernel)
  }
}

function take(locks: Locks, lock: Lock): void {
  locks.held = locks.held.filter(({ kind, owner }) => kind !== lock.kind || owner !== lock.owner)
  if (lock.mode !== 'none') locks.held.push(lock)
}

/** Also grants the locks that no longer have to wait. */
function release(locks: Locks, isReleased: (lock: Lock) => boolean): void {
  locks.held = locks.held.filter((lock) => !isReleased(lock))
  for (const waiter of locks.waiting.splice(0)) {
    const { goroutine, lock } = waiter
    if (obstacleTo(lock, locks)) locks.waiting.push(waiter)
    else {
      take(locks, lock)
      lock.kernel.complete(goroutine, 0)
    }
  }
}

function obstacleTo({ kind, mode, owner }: Lock, { held }: Locks): Lock | undefined {
  if (mode === 'none') return undefined
  return held.find((each) => each.kind === kind && each.owner !== owner && [mode, each.mode].includes('exclusive'))
}

function locksOf({ entry }: OpenFile): Locks {
  const none = { held: [], waiting: [] }
  return typeof entry === 'number' ? none : byFile.getOrInsert(entry, none)
}
