/** The system calls on files, in the form in which the binding of `node:fs` receives them. They throw a `FileError`. */

import { constants } from 'node:fs'
import { resolve } from 'node:path'
import { Directory, type Entry, File, FileError, SocketFile } from '../machine/files.ts'
import { atFailpoint } from './failpoints.ts'
import { create, type Path, pathOf, touched } from './file-names.ts'
import { passStep } from './file-steps.ts'
import type { Process } from './process.ts'
import { refuse } from './refusals.ts'
import { ownedByProcess } from './replace.ts'
import { StackTaker } from './stack-taker.ts'

type Position = number | bigint | null | undefined

interface Opening {
  readonly flags: number
  /** The permissions of a new file. */
  readonly mode?: number
}

export interface OpenFile {
  /** A number stands for standard output or error, and 0 for `/dev/null`. */
  readonly entry: Entry | number
  readonly path: string
  readonly flags: number
  position: number
}

const { O_APPEND, O_CREAT, O_DIRECTORY, O_DSYNC, O_EXCL, O_RDWR, O_SYNC, O_TRUNC, O_WRONLY } = constants
const { S_IFCHR, S_IFDIR, S_IFREG, S_IFSOCK } = constants
const entryTypes = { unknown: 0, file: 1, directory: 2, socket: 5 }
const devices: Readonly<Record<string, number>> = { '/dev/null': 0, '/dev/stdout': 1, '/dev/stderr': 2 }
const device = Object.assign(new File(), { permissions: 0o666, links: 1 })

export const openFiles = ownedByProcess(
  () => new Map<number, OpenFile>([0, 1, 2].map((fd) => [fd, { entry: fd, path: '', flags: O_RDWR, position: 0 }])),
)

export function opened(self: Process, fd: number): OpenFile {
  const file = openFiles(self).get(fd)
  if (file === undefined) throw new FileError('EBADF')
  return file
}

export function open(self: Process, given: Path, flags: number, mode = 0o666): number {
  const path = pathOf(self, given)
  const entry = deviceAt(path) ?? entryToOpen(self, path, { flags, mode })
  if (flags & O_EXCL) self.machine.files.shared.lock(self.machine.id, path)
  else if (flags & O_TRUNC && entry instanceof File) self.machine.files.shared.write(self.machine.id, path, 'replace')
  return addOpenFile(self, { entry, path, flags, position: 0 })
}

export function deviceAt(path: string): number | undefined {
  return devices[path]
}

/** Returns its descriptor. */
export function addOpenFile(self: Process, file: OpenFile): number {
  const files = openFiles(self)
  let fd = 17
  while (files.has(fd)) fd++
  files.set(fd, file)
  return fd
}

function entryToOpen(self: Process, path: string, { flags, mode }: Opening): Entry {
  const { files } = self.machine
  if (/^\/dev\/(?!shm\/)/.test(path)) refuse(self, `opens ${path}`)
  if (flags & O_CREAT && (flags & O_EXCL || files.find(path) === undefined)) {
    const created = atFailpoint(self, 'open', path, () => create(self, path, new File(), mode))
    passStep(self, 'open', path)
    return created
  }
  const entry = files.get(path)
  if (flags & O_DIRECTORY && entry instanceof File) throw new FileError('ENOTDIR')
  if (entry.realPath !== undefined) self.hasLoadedCode = true
  if (!(flags & (O_WRONLY | O_RDWR))) return entry
  if (entry instanceof Directory) throw new FileError('EISDIR')
  self.machine.checkChange?.({ path, isOfName: false })
  const wasReal = entry.realPath !== undefined
  files.adopt(entry)
  if (wasReal) StackTaker.active?.disk.adopted(self, path)
  if (flags & O_TRUNC) {
    atFailpoint(self, 'open', path, () => resize(self, { path, entry }, 0))
    passStep(self, 'open', path)
  }
  return entry
}

export function close(self: Process, fd: number): void {
  if (!openFiles(self).delete(fd)) throw new FileError('EBADF')
}

export function read(self: Process, fd: number, into: Uint8Array, position: Position): number {
  const file = opened(self, fd)
  if (file.entry instanceof Directory) throw new FileError('EISDIR', 'read')
  if (file.flags & O_WRONLY) throw new FileError('EBADF', 'read')
  if (typeof file.entry === 'number') return 0
  self.machine.files.shared.read(self.machine.id, file.path)
  const at = isGiven(position) ? Number(position) : file.position
  const part = file.entry.content.subarray(at, at + into.length)
  into.set(part)
  StackTaker.active?.disk.called(self, { path: file.path, entry: file.entry }, { type: 'read' })
  if (!isGiven(position)) file.position += part.length
  return part.length
}

export function readRest(self: Process, fd: number): Buffer {
  const { entry, position } = opened(self, fd)
  const rest = Buffer.allocUnsafe(entry instanceof File ? Math.max(0, entry.size - position) : 0)
  read(self, fd, rest, null)
  return rest
}

/** Returns a short count if the write fills the disk. */
export function write(self: Process, fd: number, asked: Uint8Array, given: Position): number {
  const position = typeof given === 'bigint' ? null : given // Node.js takes a bigint only for reads.
  const file = opened(self, fd)
  const { entry, flags } = file
  if (entry instanceof Directory || !(flags & (O_WRONLY | O_RDWR))) throw new FileError('EBADF', 'write')
  if (typeof entry === 'number') {
    if (entry > 0) self.options.onOutput(entry, asked)
    return asked.length
  }
  const { disk, files, id } = self.machine
  const at = offsetOf(file, entry, position)
  if (asked.length === 0 && at > entry.size) return 0
  passStep(self, 'write', file.path)
  const call = { call: 'write', file: entry.path, offset: at, askedBytes: asked.length } as const
  const check = (): number | undefined => asked.length && disk.check(call, entry.spaceAt(at, asked.length))
  const watch = asked.length > 0 ? StackTaker.active?.calls : undefined
  const bytes = asked.subarray(
    0,
    watch ? watch.writing(self, { file: entry, offset: at, bytes: asked }, check) : check(),
  )
  if (!(flags & O_EXCL)) files.shared.write(id, file.path, flags & O_APPEND ? 'append' : 'overwrite')
  disk.write(touched(self, entry), bytes, at)
  const tape = StackTaker.active?.disk
  tape?.called(self, { path: file.path, entry }, { type: 'write', offset: at, bytes })
  if (!isGiven(position)) file.position = at + bytes.length
  if (syncsWrites(file)) {
    disk.checkSync(entry, entry.path, self)
    disk.beginSync(entry, self)()
    tape?.called(self, { path: file.path, entry }, { type: 'sync', began: tape.now(self) })
  }
  return bytes.length
}

/** Whether a write at this position would begin in allocated space, and so not fail on a full disk. */
export function beginsInAllocatedSpace(file: OpenFile, position: Position): boolean {
  const { entry } = file
  return entry instanceof File && entry.spaceAt(offsetOf(file, entry, position), 1).allocatedBytes > 0
}

function offsetOf(file: OpenFile, { size }: File, position: Position): number {
  if (file.flags & O_APPEND) return size
  return typeof position === 'number' && isGiven(position) ? position : file.position
}

/** Writes as the functions for whole files do, which try the rest after a short write. */
export function writeAll(self: Process, fd: number, bytes: Uint8Array): void {
  const count = write(self, fd, bytes, null)
  if (count < bytes.length) writeAll(self, fd, bytes.subarray(count))
}

export function truncate(self: Process, fd: number, size: number): void {
  const { entry, flags, path } = opened(self, fd)
  if (!(entry instanceof File) || !(flags & (O_WRONLY | O_RDWR))) throw new FileError('EINVAL')
  passStep(self, 'truncate', path)
  resize(self, { path, entry }, size)
}

/** Reserves space on the disk up to `end`, so that no write there finds the disk full. */
export function allocate(self: Process, fd: number, { end, keepsSize }: { end: number; keepsSize: boolean }): void {
  const { entry, flags, path } = opened(self, fd)
  if (!(entry instanceof File) || !(flags & (O_WRONLY | O_RDWR))) throw new FileError('EBADF')
  if (end <= entry.size) return
  const askedBytes = end - entry.size
  const call = { call: 'write', file: entry.path, offset: entry.size, askedBytes } as const
  if ((self.machine.disk.check(call, entry.spaceAt(entry.size, askedBytes)) ?? askedBytes) < askedBytes)
    throw new FileError('ENOSPC')
  if (keepsSize) return
  passStep(self, 'truncate', path)
  resize(self, { path, entry }, end)
  entry.removeHoles(call.offset, end)
}

/** A page of a mapping reaches the page cache. No fault can fail that. */
export function storePage(self: Process, file: { path: string; entry: File }, bytes: Uint8Array, at: number): void {
  self.machine.disk.write(touched(self, file.entry), bytes, at)
  StackTaker.active?.disk.called(self, file, { type: 'write', offset: at, bytes })
}

export function changeInode(
  self: Process,
  file: Path | number,
  fields: Partial<Pick<Entry, 'permissions' | 'accessedUs' | 'modifiedUs'>>,
): void {
  const entry = entryOf(self, file)
  if (typeof entry === 'number') return
  self.machine.checkChange?.({ path: typeof file === 'number' ? entry.path : pathOf(self, file), isOfName: false })
  Object.assign(entry, fields, { changedUs: self.machine.clock.wallUs() })
}

/** The sync of a file's data takes time, so `Disk.beginSync` handles it. */
export function sync(self: Process, fd: number): void {
  const { entry, path } = opened(self, fd)
  passStep(self, 'sync', path)
  if (entry instanceof Directory) self.machine.watch?.names.synced(entry)
}

/** Whether each write to this file is also a sync. Only on Linux does the first flag include the second. */
export function syncsWrites({ flags }: OpenFile): boolean {
  return (flags & (O_SYNC | O_DSYNC)) !== 0
}

function resize(self: Process, file: { path: string; entry: File }, size: number): void {
  self.machine.disk.resize(touched(self, file.entry), size)
  StackTaker.active?.disk.called(self, file, { type: 'truncate', size })
  StackTaker.active?.calls.truncating(self, file.entry, size)
}

/** Calls `use` with a descriptor, and closes it if it was opened for this. */
export function withFile<Result>(
  self: Process,
  file: Path | number,
  { flags, mode }: Opening,
  use: (fd: number) => Result,
): Result {
  if (typeof file === 'number') return use(file)
  const fd = open(self, file, flags, mode)
  try {
    return use(fd)
  } finally {
    close(self, fd)
  }
}

export function copy(self: Process, from: Path, to: Path, mode: number): void {
  const source = self.machine.files.get(pathOf(self, from))
  if (source instanceof Directory) throw new FileError('EISDIR')
  const content = withFile(self, from, { flags: 0 }, (fd) => readRest(self, fd))
  const flags = O_WRONLY | O_CREAT | O_TRUNC | (mode & constants.COPYFILE_EXCL ? O_EXCL : 0)
  withFile(self, to, { flags, mode: source.permissions }, (fd) => writeAll(self, fd, content))
}

export function entryOf(self: Process, file: Path | number): Entry | number {
  return typeof file === 'number' ? opened(self, file).entry : self.machine.files.get(pathOf(self, file))
}

/** The fields of `fs.Stats`, in the order of the binding. */
export function statsOf(entry: Entry | number, isBig: boolean): Float64Array | BigInt64Array {
  const inode = typeof entry === 'number' ? device : entry
  const type = inode === device ? S_IFCHR : { file: S_IFREG, directory: S_IFDIR, socket: S_IFSOCK }[kindOf(inode)]
  const size = inode instanceof File ? inode.size : 0
  const fields = [1, type | inode.permissions, inode.links, 0, 0, 0, 4096, inode.number, size, Math.ceil(size / 512)]
  for (const us of [inode.accessedUs, inode.modifiedUs, inode.changedUs, inode.createdUs])
    fields.push(Math.floor(us / 1e6), (us % 1e6) * 1000)
  return isBig ? BigInt64Array.from(fields, BigInt) : Float64Array.from(fields)
}

/** The names in a directory, and their types. */
export function list(self: Process, given: Path): [names: string[], types: number[]] {
  const { files } = self.machine
  const path = pathOf(self, given)
  const names = files.list(path)
  // With an unknown type, Node.js asks `lstat`, which does not read a real file into memory.
  const simulated = (entry: string) => (files.isReal(entry) ? undefined : files.get(entry))
  return [names, names.map((name) => typeOf(simulated(resolve(path, name))))]
}

export function typeOf(entry: Entry | undefined): number {
  return entryTypes[entry ? kindOf(entry) : 'unknown']
}

function kindOf(entry: Entry): 'file' | 'directory' | 'socket' {
  return entry instanceof Directory ? 'directory' : entry instanceof SocketFile ? 'socket' : 'file'
}

function isGiven(position: Position): boolean {
  return (typeof position === 'bigint' || Number.isSafeInteger(position)) && Number(position) >= 0
}
