/** The way of each call on a file, for programs in any language: its latency, the faults that hit it, and its record. */
import { getSystemErrorMap, inspect } from 'node:util'
import type { Disk, DiskCall } from '../machine/disk.ts'
import { File, FileError } from '../machine/files.ts'
import { during, meetingOf, unharmed } from './failpoints.ts'
import * as calls from './file-calls.ts'
import { type Path, pathOf } from './file-names.ts'
import { errno } from './internals.ts'
import type { FailedCall } from './meter.ts'
import { exited, type Process } from './process.ts'
import { StackTaker } from './stack-taker.ts'

export interface FileCall {
  readonly kind: DiskCall
  /** The name in error messages. Default: that of the binding's function. */
  readonly syscall?: string
  /** The index of the argument that says where a write begins. */
  readonly positionAt?: number
  run(self: Process, ...given: never[]): unknown
}

export interface BegunCall {
  /** How long the call takes. */
  readonly us: number
  /** Gives the call its effect. Throws an error with the `code` of a failed call. */
  complete(): unknown
  /** May delay the end further. */
  readonly stall?: (done: () => void) => void
}

interface Invocation {
  /** The first is a path or a descriptor. */
  readonly given: readonly unknown[]
  readonly isBlocking: boolean
}

export function beginCall(self: Process, call: FileCall, { given, isBlocking }: Invocation): BegunCall {
  const { disk, files } = self.machine
  const [target] = given as [Path | number]
  const open = typeof target === 'number' ? calls.openFiles(self).get(target) : undefined
  const path = typeof target === 'number' ? (open?.path ?? '') : pathOf(self, target)
  const isReal = open ? typeof open.entry === 'number' || open.entry.realPath !== undefined : files.isReal(path)
  // Logging and loading modules take no time, and no fault hits them.
  const isOnDisk = !isReal || (open === undefined && call.kind === 'write' && !path.startsWith('/dev/'))
  const synced = call.kind === 'sync' && open?.entry instanceof File ? open.entry : undefined
  const endSync = synced && disk.beginSync(synced, self)
  const pass = (point: Parameters<Process['machine']['pass']>[0]): void => {
    const { isDead: wasDead } = self
    if (isOnDisk) self.machine.pass(point)
    if (self.isDead && !wasDead) throw exited
  }
  const file = (typeof open?.entry === 'object' && open.entry.path) || path
  const failed = isOnDisk ? failedCall(disk, call, { open, given }) : undefined
  const isSpared = failed !== undefined && isBlocking && self.budget?.spares(self, failed)
  const retryUs = (failed && !isSpared && self.budget?.failureUs(self, failed)) || 0
  const taped = isOnDisk ? StackTaker.active?.disk.begin(self, { path, entry: open?.entry }, call) : undefined
  // A call on a file that does not exist fails anyway, unless it creates that file.
  const isMissing = open === undefined && call.kind !== 'write' && isOnDisk && files.find(path) === undefined
  const mayChange = call.kind !== 'name' || /^(open|unlink|rm)/.test(call.syscall ?? '')
  const holdsProcess = isBlocking && !self.options.program?.go
  const meeting = isOnDisk && mayChange ? meetingOf(self, holdsProcess) : undefined
  const passage = call.kind === 'name' || isMissing ? unharmed : (meeting?.(call.kind, file) ?? unharmed)
  const takeEffect = (): unknown => {
    if (synced) disk.checkSync(synced, file, self)
    // A write is checked when its file is open, and its length is known.
    else if (call.kind !== 'name' && call.kind !== 'write') disk.check({ call: call.kind, file })
    const result = during(self, meeting, () => call.run(self, ...(given as never[])))
    endSync?.()
    if (call.kind === 'sync') taped?.synced()
    return result
  }
  const fd = typeof target === 'number' ? target : undefined
  const calling = { syscall: call.syscall ?? '', kind: call.kind, path, fd, throws: holdsProcess }
  const watched = isOnDisk ? StackTaker.active?.calls.calling(self, calling) : undefined
  const complete = (): unknown => {
    try {
      watched?.takeEffect()
      if (call.kind !== 'read' && call.kind !== 'name') pass(`before-${call.kind === 'truncate' ? 'write' : call.kind}`)
      if (target === '' && call.syscall !== 'mkdtemp') throw new FileError('ENOENT')
      disk.isSpared = isSpared || !isOnDisk
      const result = passage(takeEffect)
      if (call.kind === 'sync') pass('after-sync')
      return result
    } catch (error) {
      endSync?.(true)
      if (error instanceof FileError) {
        const failure = systemError(error, call, given)
        taped?.failed(error.code)
        watched?.fail(failure)
        throw failure
      }
      if (error instanceof Error && 'syscall' in error) throw error // A real file could not be read.
      self.failInternally(inspect(error))
      throw exited
    } finally {
      watched?.end()
    }
  }
  if (!isOnDisk) return { us: 0, complete }
  const { faults } = disk
  const isStalled =
    (call.kind !== 'name' && faults.stalls({ call: call.kind, file })) ||
    (call.kind === 'write' && open && calls.syncsWrites(open) && faults.stalls({ call: 'sync', file }))
  return {
    us: disk.latencyUs(call.kind, path, isBlocking) + retryUs,
    ...(synced && !isBlocking && { stall: (done: () => void) => disk.afterSlowSync(file, done) }),
    ...(isStalled && { stall: (done: () => void) => void faults.untilRepair(done) }),
    complete,
  }
}

/** Returns `undefined` unless a fault of the disk would fail this call now. */
function failedCall(
  disk: Disk,
  { kind, positionAt }: FileCall,
  { open, given }: { readonly open: calls.OpenFile | undefined; readonly given: readonly unknown[] },
): FailedCall | undefined {
  const error = kind === 'name' ? undefined : disk.faults.errorOf(kind)
  const position = positionAt === undefined ? null : (given[positionAt] as number | null)
  if (error === 'enospc' && open && calls.beginsInAllocatedSpace(open, position)) return undefined
  const [, data] = given
  let bytes = 0
  if (kind === 'write' && typeof data === 'string') bytes = data.length
  if (kind === 'write' && ArrayBuffer.isView(data)) bytes = data.byteLength
  return error && { what: `a ${kind} on its ${error === 'enospc' ? 'full' : 'failing'} disk`, bytes }
}

function systemError({ code, syscall: onOpenFile }: FileError, call: FileCall, given: readonly unknown[]): Error {
  const [, text] = getSystemErrorMap().get(errno(code)) ?? []
  const syscall = onOpenFile ?? call.syscall ?? ''
  const count = onOpenFile || typeof given[0] === 'number' ? 0 : /^(rename|link|copyfile)$/.test(syscall) ? 2 : 1
  const paths = given.slice(0, count).map((each) => Buffer.from(each as Path).toString())
  const [path, dest] = paths
  const error = new Error(`${code}: ${text}, ${syscall}${paths.map((each) => ` '${each}'`).join(' ->')}`)
  return Object.assign(error, { errno: errno(code), code, syscall }, count > 0 && { path }, count > 1 && { dest })
}
