/** Makes a call on the node's disk. Only the goroutine that has made it waits for its end. */
import { beginCall, type FileCall } from '../../guest/disk-call.ts'
import { openFiles, syncsWrites } from '../../guest/file-calls.ts'
import { type Kernel, pending, resultOf } from './kernel.ts'

export interface DiskRequest extends Pick<FileCall, 'kind' | 'positionAt'> {
  readonly syscall: string
  /** A path or a descriptor, and for a write its bytes and its position. */
  readonly given: readonly [string | number, ...unknown[]]
  /** Any result but a number stands for 0. Only a read, or a call on a name, may use the program's memory. */
  run(): unknown
}

export function onDisk(kernel: Kernel, { given, ...call }: DiskRequest): number {
  const { caller, self } = kernel
  const open = typeof given[0] === 'number' ? openFiles(self).get(given[0]) : undefined
  const isSyncedWrite = call.kind === 'write' && open !== undefined && syncsWrites(open)
  const { complete, stall, us } = beginCall(self, call, { given, isBlocking: call.kind !== 'sync' })
  const syncUs = isSyncedWrite ? self.machine.disk.latencyUs('sync', open.path, false) : 0
  const finish = (): number =>
    resultOf(() => {
      const result = complete()
      return typeof result === 'number' ? result : 0
    })
  if (us + syncUs === 0 && stall === undefined) return finish()
  // The goroutine's stack may move while it waits, so a call that fills memory takes effect first.
  const early = call.kind === 'read' || call.kind === 'name' ? finish() : undefined
  self.inPool(() => kernel.complete(caller, early ?? finish()), Math.max(1, us + syncUs), stall)
  return pending
}
