/** Replaces the binding below `node:fs`. Callbacks, promises, streams and the module loader run unchanged above it. */
import type Fs from 'node:fs'
import { join } from 'node:path'
import type { DiskCall } from '../machine/disk.ts'
import { Directory, FileError, type RealFiles } from '../machine/files.ts'
import { unwind } from './after-death.ts'
import { type BegunCall, beginCall, type FileCall } from './disk-call.ts'
import * as calls from './file-calls.ts'
import { create, find, link, mkdir, type Path, pathOf, remove, rename } from './file-names.ts'
import { binding, builtin, errno, type Request } from './internals.ts'
import type { Process } from './process.ts'
import { refuse } from './refusals.ts'
import { type Original, outside, replaceIo } from './replace.ts'

interface Call extends FileCall {
  /** The real function answers for paths that the simulation has not changed. */
  readonly readsRealFiles?: boolean
}

/** What programs find there describes the real machine. Not every system has these directories. */
const hidden = /^\/(proc|sys)(\/|$)/

export const realFiles: RealFiles = {
  kindOf(path) {
    const stats = outside(() => !hidden.test(path) && fs().existsSync(path) && fs().statSync(path))
    if (stats === false) return undefined
    if (stats.isDirectory()) return 'directory'
    return stats.isFile() ? 'file' : undefined
  },
  read: (path) => outside(() => fs().readFileSync(path)),
  list: (path) => outside(() => fs().readdirSync(path)),
}

const fs = (): typeof Fs => builtin('node:fs')

const on = (kind: DiskCall, run: Call['run'], syscall?: string): Call => ({ kind, run, ...(syscall && { syscall }) })
const lookUp = (run: Call['run']): Call => ({ kind: 'name', run, readsRealFiles: true })
const ifExists = on('name', (self, file: Path | number) => void calls.entryOf(self, file))
const writeAt = (positionAt: number, run: Call['run']): Call => ({ ...on('write', run, 'write'), positionAt })
const sync = on('sync', calls.sync)

const stat = lookUp((self, path: Path, isBig: boolean, _request: unknown, mustExist = true) =>
  mustExist || find(self, path) ? calls.statsOf(calls.entryOf(self, path), isBig) : undefined,
)

const chmod = on('name', (self, file: Path | number, mode: number) =>
  calls.changeInode(self, file, { permissions: mode & 0o777 }),
)
const utimes = on('name', (self, file: Path | number, accessed: number, modified: number) =>
  calls.changeInode(self, file, { accessedUs: Math.round(accessed * 1e6), modifiedUs: Math.round(modified * 1e6) }),
)

const bytesOf = (view: ArrayBufferView, offset?: number | null, length?: number | null): Uint8Array =>
  new Uint8Array(view.buffer, view.byteOffset + (offset ?? 0), length ?? view.byteLength - (offset ?? 0))

const table: Readonly<Record<string, Call>> = {
  open: on('name', calls.open),
  openFileHandle: on(
    'name',
    (self, path: Path, flags: number, mode: number) => fileHandle(self, calls.open(self, path, flags, mode)),
    'open',
  ),
  close: on('name', calls.close),
  read: on('read', (self, fd: number, into: ArrayBufferView, offset: number, length: number, at: number) =>
    calls.read(self, fd, bytesOf(into, offset, length), at),
  ),
  readBuffers: on('read', (self, fd: number, views: ArrayBufferView[], at: number | null) =>
    views.reduce(
      (sum, view) => sum + calls.read(self, fd, bytesOf(view), typeof at === 'number' && at >= 0 ? at + sum : null),
      0,
    ),
  ),
  readFileUtf8: on(
    'read',
    (self, file: Path | number, flags: number) =>
      calls.withFile(self, file, { flags }, (fd) => calls.readRest(self, fd).toString()),
    'open',
  ),
  writeBuffer: writeAt(4, (self, fd: number, from: ArrayBufferView, offset: number, length: number, at: number) =>
    calls.write(self, fd, bytesOf(from, offset, length), at),
  ),
  writeBuffers: writeAt(2, (self, fd: number, views: ArrayBufferView[], at: number) =>
    calls.write(self, fd, Buffer.concat(views.map((view) => bytesOf(view))), at),
  ),
  writeString: writeAt(2, (self, fd: number, text: string, at: number, encoding: BufferEncoding) =>
    calls.write(self, fd, Buffer.from(text, Buffer.isEncoding(encoding) ? encoding : 'utf8'), at),
  ),
  writeFileUtf8: on(
    'write',
    (self, file: Path | number, text: string, flags: number, mode: number) =>
      void calls.withFile(self, file, { flags, mode }, (fd) => calls.writeAll(self, fd, Buffer.from(text))),
    'open',
  ),
  ftruncate: on('truncate', calls.truncate),
  copyFile: on('write', calls.copy, 'copyfile'),
  fsync: sync,
  fdatasync: sync,
  stat,
  lstat: stat,
  fstat: on('name', (self, fd: number, isBig: boolean) => calls.statsOf(calls.entryOf(self, fd), isBig)),
  statfs: on('name', (_self, _path: Path, isBig: boolean) => {
    const fields = [0xef53, 4096, 4096, 2 ** 24, 2 ** 23, 2 ** 23, 2 ** 20, 2 ** 19]
    return isBig ? BigInt64Array.from(fields, BigInt) : Float64Array.from(fields)
  }),
  access: lookUp(ifExists.run),
  existsSync: lookUp((self, path: Path) => find(self, path) !== undefined),
  internalModuleStat: lookUp((self, path: Path) => {
    const entry = find(self, path)
    return entry === undefined ? errno('ENOENT') : Number(entry instanceof Directory)
  }),
  realpath: lookUp(
    (self, path: Path, encoding: string) =>
      calls.entryOf(self, path) && (encoding === 'buffer' ? Buffer.from(pathOf(self, path)) : pathOf(self, path)),
  ),
  readlink: lookUp((self, path: Path) => {
    throw new FileError(find(self, path) ? 'EINVAL' : 'ENOENT')
  }),
  readdir: on(
    'name',
    (self, path: Path, encoding: string, withTypes: boolean) => {
      const [names, types] = calls.list(self, path)
      const encoded = encoding === 'buffer' ? names.map((name) => Buffer.from(name)) : names
      return withTypes ? [encoded, types] : encoded
    },
    'scandir',
  ),
  readdirRecursive: on('name', listBelow, 'scandir'),
  mkdir: on('name', mkdir),
  mkdtemp: on('name', (self, prefix: Path) => {
    const path = Buffer.from(prefix).toString() + self.random.between(36 ** 5, 36 ** 6 - 1).toString(36)
    create(self, path, new Directory(), 0o700)
    return path
  }),
  rename: on('rename', rename),
  link: on('name', link),
  unlink: on('name', (self, path: Path) => remove(self, path, 'file')),
  rmdir: on('name', (self, path: Path) => remove(self, path, 'directory')),
  rmSync: on('name', (self, path: Path) => find(self, path) && remove(self, path)),
  chmod,
  fchmod: chmod,
  utimes: { ...utimes, syscall: 'utime' },
  futimes: utimes,
  lutimes: utimes,
  chown: ifExists,
  fchown: ifExists,
  lchown: ifExists,
}

/** The module loader calls these for real packages. */
const readOnly = ['legacyMainResolve', 'getFormatOfExtensionlessFile']

interface FsBinding extends Record<string, unknown> {
  readonly FSReqCallback: new () => Request
  readonly kUsePromises: symbol
}

export function simulateFiles(): void {
  const files = binding<FsBinding>('fs')
  for (const [name, call] of Object.entries(table)) simulate(files, name, call)
  for (const [name, value] of Object.entries(files)) {
    if (typeof value !== 'function' || name in table || readOnly.includes(name)) continue
    const refusal = (self: Process): never => refuse(self, `uses the file operation ${name}`)
    if (/^[a-z]/.test(name)) replaceIo(files, name, refusal)
    else if (name.endsWith('Job')) replaceIo(value.prototype, 'run', refusal)
  }
  for (const name of ['opendir', 'opendirSync'])
    simulate(binding('fs_dir'), name, on('name', directoryHandle, 'opendir'))
}

/** A call blocks, unless one of its arguments is a request or asks for a promise. */
function simulate(owner: object, name: string, call: Call): void {
  const { FSReqCallback, kUsePromises } = binding<FsBinding>('fs')
  const { getValidatedFd } = builtin<{ getValidatedFd(fd: unknown): number }>('internal/fs/utils')
  const takesFd = /^(f\w+|close|read(Buffers)?|write(Buffers?|String))$/.test(name)
  const simulated = (self: Process, ...given: unknown[]): unknown => {
    if (self.isDead) unwind(self)
    if (takesFd) getValidatedFd(given[0])
    const request = given.find((each) => each instanceof FSReqCallback)
    const isBlocking = request === undefined && !given.includes(kUsePromises)
    const plain = isBlocking
      ? given
      : given.map((each) => (each === request || each === kUsePromises ? undefined : each))
    const { us, complete, stall } =
      (call.readsRealFiles && onRealFile(self, real, plain)) ||
      beginCall(self, { ...call, syscall: call.syscall ?? name }, { given: plain, isBlocking })
    if (isBlocking) {
      self.block(us)
      if (stall) stall(self.hang())
      return complete()
    }
    const settle = (succeed: (result: unknown) => void, fail: (error: unknown) => void): void =>
      self.inPool(
        () => {
          let result: unknown
          try {
            result = complete()
          } catch (error) {
            return self.isDead ? undefined : fail(error)
          }
          succeed(result)
        },
        us,
        stall,
      )
    if (request === undefined) return new Promise(settle)
    return settle(
      (result) => (result === undefined ? request.oncomplete(null) : request.oncomplete(null, result)),
      (error) => request.oncomplete(error),
    )
  }
  // The modules of a definition may still load or log while the real event loop turns.
  const isHarmless = (target: unknown, flags: unknown): boolean =>
    call.readsRealFiles ||
    target === 1 ||
    target === 2 ||
    /^(fstat|read|close)$/.test(name) ||
    ((call.syscall ?? name) === 'open' && flags === 0)
  const real = replaceIo(owner, name, simulated, isHarmless)
}

function onRealFile(self: Process, real: Original, [target, ...others]: readonly unknown[]): BegunCall | undefined {
  if (target === '') return { us: 0, complete: () => real(target, ...others) }
  const path = pathOf(self, target as Path)
  const isReal = self.machine.files.isReal(path) && !hidden.test(path)
  return isReal ? { us: 0, complete: () => real(path, ...others) } : undefined
}

/** With types, it returns the names, their types, the number of names in each directory, and these directories. */
function listBelow(self: Process, root: Path, _encoding: string, withTypes: boolean): unknown[] {
  const directories = ['']
  const lists = []
  for (const directory of directories) {
    const [names] = calls.list(self, join(pathOf(self, root), directory))
    const paths = names.map((name) => join(directory, name))
    const entries = paths.map((path) => find(self, join(pathOf(self, root), path)))
    directories.push(...paths.filter((_path, at) => entries[at] instanceof Directory))
    lists.push({ names, paths, types: entries.map(calls.typeOf) })
  }
  if (!withTypes) return lists.flatMap(({ paths }) => paths)
  const counts = lists.map(({ names }) => names.length)
  return [lists.flatMap(({ names }) => names), lists.flatMap(({ types }) => types), counts, directories]
}

/** What `fs.promises.open` wraps. */
function fileHandle(self: Process, fd: number): object {
  const closeSync = (): void => calls.close(self, fd)
  const close = () => new Promise<void>((resolve) => self.inPool(resolve, 0)).then(closeSync)
  return { fd, close, closeSync, getAsyncId: () => 0, releaseFD: () => fd }
}

/** What `fs.opendir` wraps. A read returns names and types in turns, and `null` at the end. */
function directoryHandle(self: Process, path: Path): object {
  const [names, types] = calls.list(self, path)
  const left = names.flatMap((name, at) => [name, types[at]])
  const answer = (result: unknown, request?: Request): unknown =>
    request ? self.inPool(() => request.oncomplete(null, result), 0) : result
  return {
    read: (_encoding: string, _size: number, request?: Request) =>
      answer(left.length === 0 ? null : left.splice(0), request),
    close: (request?: Request) => answer(undefined, request),
  }
}
