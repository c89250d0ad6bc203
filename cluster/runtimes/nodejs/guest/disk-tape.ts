/**
 * Records the calls of the nodes on their files. The files of a node are those in its directory, and those that it has
 * changed elsewhere. A change from outside, such as a power cut or a wipe, is recorded as the state that it leaves.
 */

import { join } from 'node:path'
import type { Clock } from '../../../base/clock.ts'
import { fileBelow } from '../../../interfaces/disk-steps.ts'
import type { Stack } from '../../../interfaces/stacks.ts'
import {
  type DiskState,
  type DiskStep,
  diskBytesAtMost,
  type FileEffect,
  type Instant,
  instantAt,
  memoryOf,
} from '../../../interfaces/tape.ts'
import type { MachineClock } from '../../node-clock.ts'
import type { DiskCall } from '../machine/disk.ts'
import { Directory, type Entry, type File, SocketFile } from '../machine/files.ts'
import type { Machine } from '../machine/machine.ts'
import type { Process } from './process.ts'

interface Owner {
  readonly machine: Machine & { readonly clock: MachineClock }
  readonly directory: string
  readonly otherPaths: Set<string>
  readonly steps: DiskStep[]
  isRetired: boolean
}

/** `path` is absolute. For an open file, it is the one with which the file was opened. */
interface Target {
  readonly path: string
  readonly entry: Entry | undefined
}

export class DiskTape {
  readonly #clock: Clock
  readonly #stack: () => Stack | undefined
  readonly #owners = new Map<Machine, Owner>()
  readonly #presentPaths = new WeakMap<Entry, string>()
  #bytes = 0

  /** `stack` returns that of the call which takes effect now. */
  constructor(clock: Clock, stack: () => Stack | undefined) {
    this.#clock = clock
    this.#stack = stack
  }

  /** `undefined` if they needed too much memory. */
  steps(): DiskStep[] | undefined {
    if (this.#bytes > diskBytesAtMost) return undefined
    const all = [...this.#owners.values()].flatMap(({ steps }) => steps)
    return all.sort((a, b) => a.at.timeUs - b.at.timeUs || a.at.order - b.at.order)
  }

  /** Blocking calls take a process ahead of the simulation's clock. */
  now({ machine, aheadUs }: Process): Instant {
    return instantAt(this.#clock.monotonicUs() + (this.#owners.get(machine)?.machine.clock.trueUs(aheadUs) ?? 0))
  }

  starting(machine: Owner['machine'], directory: string): void {
    if (this.#bytes > diskBytesAtMost) return
    const { otherPaths = new Set<string>(), steps = [] } = this.#owners.get(machine) ?? {}
    this.#owners.set(machine, { machine, directory, otherPaths, steps, isRetired: false })
    this.state(machine, 'start')
  }

  /** A blocking call takes effect also if its node dies before it returns. It then has the time of that death. */
  dying(machine: Machine): void {
    endBy(this.#owners.get(machine)?.steps ?? [], this.#clock.monotonicUs())
  }

  /** Until its next start, the removal of the machine's files is a wipe. */
  retiring(machine: Machine): void {
    const owner = this.#owners.get(machine)
    if (owner) owner.isRetired = true
  }

  state(machine: Machine, cause: DiskState['cause']): void {
    const owner = this.#owners.get(machine)
    if (owner === undefined) return
    const at = instantAt(this.#clock.monotonicUs())
    const last = owner.steps.at(-1)
    // A wipe removes one file after the other.
    if (last?.type === 'state' && last.cause === cause && last.at.timeUs === at.timeUs) {
      owner.steps.pop()
      this.#bytes -= memoryOf(last)
    }
    const found = [owner.directory, ...owner.otherPaths].flatMap((path) =>
      machine.files.isReal(path) ? [] : filesIn({ path, entry: machine.files.find(path) }),
    )
    for (const { path, entry } of found) this.#presentPaths.set(entry, path)
    const files = found.map(({ path, entry }) => ({
      path: nameOf(owner, path),
      inode: entry.number,
      bytes: new Uint8Array(entry.content),
    }))
    this.#add(owner, { type: 'state', node: machine.id, at, cause, files })
  }

  /** Must be called after a change of a name. That of a directory counts for each of its files. */
  named(self: Process, target: Target, effect: FileEffect): void {
    for (const file of filesIn(target)) {
      const to = effect.type === 'rename' ? effect.to + file.path.slice(target.path.length) : undefined
      if (effect.type !== 'remove') this.#presentPaths.set(file.entry, to ?? file.path)
      this.#record(self, file, to === undefined ? effect : { type: 'rename', to })
    }
  }

  /** Must be called after any other call. Real files, such as modules, are not on the node's disk. */
  called(self: Process, { path, entry }: Target, effect: FileEffect): void {
    if (entry?.realPath === undefined)
      this.#record(self, { path: (entry && this.#presentPaths.get(entry)) ?? path, entry }, effect)
  }

  /** Must be called when a call begins. Returns the functions that record its end as a sync, or as an error. */
  begin(
    self: Process,
    { path, entry }: { path: string; entry: Entry | number | undefined },
    { kind, syscall = kind }: { kind: DiskCall; syscall?: string },
  ): { synced(): void; failed(code: string): void } | undefined {
    if (typeof entry === 'number') return undefined
    const { files } = self.machine
    const began = this.now(self)
    return {
      synced: () => this.called(self, { path, entry }, { type: 'sync', began }),
      failed: (code) => {
        // Many programs create their directory at each start, and ignore this error.
        if (syscall === 'mkdir' && code === 'EEXIST') return
        // A recursive `rm` of Node.js learns from this error that it must empty the directory first.
        if (syscall === 'rmdir' && code === 'ENOTEMPTY') return
        const call = kind === 'name' || code === 'ENOENT' ? syscall : kind
        const found = entry ?? (files.isReal(path) ? undefined : files.find(path))
        this.called(self, { path, entry: found }, { type: 'error', call, code })
      },
    }
  }

  /** A real file that a node has opened for writing brings its content to that node's disk. */
  adopted({ machine }: Process, path: string): void {
    this.#owners.get(machine)?.otherPaths.add(path)
    this.state(machine, 'other')
  }

  #record(self: Process, { path, entry }: Target, effect: FileEffect): void {
    if (self.isDead) return
    const isChange = !['read', 'sync', 'error'].includes(effect.type)
    const changed = effect.type === 'rename' ? [path, effect.to] : isChange ? [path] : []
    const owner = this.#owners.get(self.machine)
    for (const other of this.#owners.values()) {
      // Nodes may share a log file outside their directories.
      const isHit = changed.some((each) => fileBelow(other.directory, each) || (!owner && other.otherPaths.has(each)))
      if (other !== owner && isHit) this.state(other.machine, other.isRetired ? 'wipe' : 'other')
    }
    if (owner === undefined) return
    for (const each of changed) if (!fileBelow(owner.directory, each)) owner.otherPaths.add(each)
    this.#add(owner, {
      node: owner.machine.id,
      at: this.now(self),
      path: nameOf(owner, path),
      inode: entry?.number ?? 0,
      stack: this.#stack(),
      ...effect,
      ...(effect.type === 'rename' && { to: nameOf(owner, effect.to) }),
      // `Buffer.from` would take memory from the pool of the programs.
      ...(effect.type === 'write' && { bytes: new Uint8Array(effect.bytes) }),
    })
  }

  #add({ steps }: Owner, step: DiskStep): void {
    endBy(steps, step.at.timeUs)
    steps.push(step)
    this.#bytes += memoryOf(step)
    if (this.#bytes > diskBytesAtMost) this.#owners.clear()
  }
}

/** Moves the steps that are ahead of this time back to it. */
function endBy(steps: DiskStep[], timeUs: number): void {
  const limited = (instant: Instant): Instant => ({ ...instant, timeUs: Math.min(instant.timeUs, timeUs) })
  for (const step of steps.splice(steps.findLastIndex(({ at }) => at.timeUs <= timeUs) + 1))
    steps.push({ ...step, at: limited(step.at), ...(step.type === 'sync' && { began: limited(step.began) }) })
}

function filesIn({ path, entry }: Target): { path: string; entry: File }[] {
  if (entry instanceof Directory)
    return [...entry.entries].flatMap(([name, child]) => filesIn({ path: join(path, name), entry: child }))
  return entry === undefined || entry instanceof SocketFile ? [] : [{ path, entry }]
}

function nameOf({ directory }: Owner, path: string): string {
  return fileBelow(directory, path) ?? path
}
