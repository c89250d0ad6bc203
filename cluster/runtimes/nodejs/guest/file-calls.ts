/** The system calls on files, in the form in which the binding of `node:fs` receives them. They throw a `FileError`. */
import { constants } from 'node:fs'
import { resolve } from 'node:path'
import { Directory, type Entry, File, FileError } from '../machine/files.ts'
import type { Process } from './process.ts'
import { refuse } from './refusals.ts'
import { ownedByProcess } from './replace.ts'

export type Path = string | Uint8Array
type Position = number | bigint | null | undefined

export interface OpenFile {
  /** A number stands for standard output or error, and 0 for `/dev/null`. */
  readonly entry: Entry | number
  readonly path: string
  readonly flags: number
  position: number
}

const { O_APPEND, O_CREAT, O_DSYNC, O_EXCL, O_RDWR, O_TRUNC, O_WRONLY, S_IFCHR, S_IFDIR, S_IFREG } = constants
const entryTypes = { unknown: 0, file: 1, directory: 2 }
const devices: Readonly<Record<string, number>> = { '/dev/null': 0, '/dev/stdout': 1, '/dev/stderr': 2 }

export const openFiles = ownedByProcess(
  () => new Map<number, OpenFile>([0, 1, 2].map((fd) => [fd, { entry: fd, path: '', flags: O_RDWR, position: 0 }])),
)

export function pathOf(self: Process, path: Path): string {
  return resolve(self.cwd, typeof path === 'string' ? path : Buffer.from(path).toString())
}

function opened(self: Process, fd: number): OpenFile {
  const file = openFiles(self).get(fd)
  if (file === undefined) throw new FileError('EBADF')
  return file
}

export function open(self: Process, given: Path, flags: number): number {
  const path = pathOf(self, given)
  const files = openFiles(self)
  const entry = devices[path] ?? entryToOpen(self, path, flags)
  let fd = 17
  while (files.has(fd)) fd++
  files.set(fd, { entry, path, flags, position: 0 })
  return fd
}

function entryToOpen(self: Process, path: string, flags: number): Entry {
  const { files } = self.machine
  if (/^\/dev\/(?!shm\/)/.test(path)) refuse(self, `opens ${path}`)
  if (flags & O_CREAT && (flags & O_EXCL || files.find(path) === undefined))
    return touched(self, files.add(path, new File()))
  const entry = files.get(path)
  if (entry.realPath !== undefined) self.hasLoadedCode = true
  if (!(flags & (O_WRONLY | O_RDWR))) return entry
  if (entry instanceof Directory) throw new FileError('EISDIR')
  files.adopt(entry)
  if (flags & O_TRUNC) resize(self, entry, 0)
  return entry
}

export function close(self: Process, fd: number): void {
  if (!openFiles(self).delete(fd)) throw new FileError('EBADF')
}

export function read(self: Process, fd: number, into: Uint8Array, position: Position): number {
  const file = opened(self, fd)
  if (file.entry instanceof Directory) throw new FileError('EISDIR')
  if (file.flags & O_WRONLY) throw new FileError('EBADF')
  if (typeof file.entry === 'number') return 0
  const at = isGiven(position) ? Number(position) : file.position
  const part = file.entry.content.subarray(at, at + into.length)
  into.set(part)
  if (!isGiven(position)) file.position += part.length
  return part.length
}

export function readRest(self: Process, fd: number): Buffer {
  const { entry, position } = opened(self, fd)
  const rest = Buffer.allocUnsafe(entry instanceof File ? Math.max(0, entry.size - position) : 0)
  read(self, fd, rest, null)
  return rest
}

export function write(self: Process, fd: number, bytes: Uint8Array, position: Position): number {
  const file = opened(self, fd)
  const { entry, flags } = file
  if (entry instanceof Directory || !(flags & (O_WRONLY | O_RDWR))) throw new FileError('EBADF')
  if (typeof entry === 'number') {
    if (entry > 0) self.options.onOutput(entry, bytes)
    return bytes.length
  }
  const { disk } = self.machine
  const at = flags & O_APPEND ? entry.size : isGiven(position) ? Number(position) : file.position
  disk.willChange(entry, at)
  touched(self, entry).write(bytes, at)
  if (!isGiven(position)) file.position = at + bytes.length
  if (flags & O_DSYNC) disk.beginSync(entry)()
  return bytes.length
}

export function truncate(self: Process, fd: number, size: number): void {
  const { entry, flags } = opened(self, fd)
  if (!(entry instanceof File) || !(flags & (O_WRONLY | O_RDWR))) throw new FileError('EINVAL')
  resize(self, entry, size)
}

function resize(self: Process, file: File, size: number): void {
  self.machine.disk.willChange(file, size)
  touched(self, file).resize(size)
}

/** Calls `use` with a descriptor, and closes it if it was opened for this. */
export function withFile<Result>(
  self: Process,
  file: Path | number,
  flags: number,
  use: (fd: number) => Result,
): Result {
  if (typeof file === 'number') return use(file)
  const fd = open(self, file, flags)
  try {
    return use(fd)
  } finally {
    close(self, fd)
  }
}

export function copy(self: Process, from: Path, to: Path, mode: number): void {
  const content = withFile(self, from, 0, (fd) => readRest(self, fd))
  const flags = O_WRONLY | O_CREAT | O_TRUNC | (mode & constants.COPYFILE_EXCL ? O_EXCL : 0)
  withFile(self, to, flags, (fd) => write(self, fd, content, null))
}

export function entryOf(self: Process, file: Path | number): Entry | number {
  return typeof file === 'number' ? opened(self, file).entry : self.machine.files.get(pathOf(self, file))
}

/** The fields of `fs.Stats`, in the order of the binding. */
export function statsOf(entry: Entry | number, isBig: boolean): Float64Array | BigInt64Array {
  const { number = 0, modifiedUs = 0, permissions = 0o666 } = typeof entry === 'number' ? {} : entry
  const type = entry instanceof File ? S_IFREG : entry instanceof Directory ? S_IFDIR : S_IFCHR
  const size = entry instanceof File ? entry.size : 0
  const time = [Math.floor(modifiedUs / 1e6), (modifiedUs % 1e6) * 1000]
  const fields = [1, type | permissions, 1, 0, 0, 0, 4096, number, size, Math.ceil(size / 512)]
  fields.push(...time, ...time, ...time, ...time)
  return isBig ? BigInt64Array.from(fields, BigInt) : Float64Array.from(fields)
}

/** The names in a directory, and their types. */
export function list(self: Process, given: Path): [names: string[], types: number[]] {
  const { files } = self.machine
  const path = pathOf(self, given)
  const names = files.list(path)
  const typeOf = (name: string): number => {
    // With an unknown type, Node.js asks `lstat`, which does not read a real file into memory.
    if (files.isReal(resolve(path, name))) return entryTypes.unknown
    return files.get(resolve(path, name)) instanceof File ? entryTypes.file : entryTypes.directory
  }
  return [names, names.map(typeOf)]
}

export function removeName(self: Process, given: Path, kind: 'file' | 'directory'): void {
  const { files } = self.machine
  const path = pathOf(self, given)
  if (kind === 'file' && files.get(path) instanceof Directory) throw new FileError('EISDIR')
  if (kind === 'directory' && files.list(path).length > 0) throw new FileError('ENOTEMPTY')
  files.remove(path)
}

export function touched<Touched extends Entry>(self: Process, entry: Touched): Touched {
  entry.modifiedUs = self.machine.clock.wallUs()
  return entry
}

function isGiven(position: Position): boolean {
  return position !== null && position !== undefined && position >= 0
}
