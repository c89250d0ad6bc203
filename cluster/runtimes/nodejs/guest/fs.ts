/** Replaces the binding below `node:fs`. Callbacks, promises, streams and the module loader run unchanged above it. */
import type Fs from 'node:fs'
import { join } from 'node:path'
import { getSystemErrorMap } from 'node:util'
import type { DiskCall } from '../machine/disk.ts'
import { Directory, File, FileError, type RealFiles } from '../machine/files.ts'
import * as calls from './file-calls.ts'
import { binding, builtin, errno, type Request } from './internals.ts'
import { exited, type Process } from './process.ts'
import { refuse } from './refusals.ts'
import { type Original, outside, replace } from './replace.ts'

type Path = calls.Path

interface Call {
  readonly kind: DiskCall
  /** The name in error messages. Default: that of the binding's function. */
  readonly syscall?: string
  /** The real function answers for paths that the simulation has not changed. */
  readonly readsRealFiles?: boolean
  run(self: Process, ...given: never[]): unknown
}

/** What programs find there describes the real machine. Not every system has these directories. */
const hidden = /^\/(proc|sys)(\/|$)/

export const realFiles: RealFiles = {
  kindOf(path) {
    const stats = outside(() => !hidden.test(path) && fs().existsSync(path) && fs().statSync(path))
    return stats === false ? undefined : stats.isDirectory() ? 'directory' : stats.isFile() ? 'file' : undefined
  },
  read: (path) => outside(() => fs().readFileSync(path)),
  list: (path) => outside(() => fs().readdirSync(path)),
}

const fs = (): typeof Fs => builtin('node:fs')

const on = (kind: DiskCall, run: Call['run'], syscall?: string): Call => ({ kind, run, ...(syscall && { syscall }) })
const lookUp = (run: Call['run']): Call => ({ kind: 'name', run, readsRealFiles: true })
const find = (self: Process, path: Path) => self.machine.files.find(calls.pathOf(self, path))
const ifExists = on('name', (self, file: Path | number) => void calls.entryOf(self, file))
const sync = on('sync', ifExists.run)

const stat = lookUp((self, path: Path, isBig: boolean, _request: unknown, mustExist = true) =>
  mustExist || find(self, path) ? calls.statsOf(calls.entryOf(self, path), isBig) : undefined,
)

const change = (set: (entry: File | Directory, ...given: number[]) => unknown): Call =>
  on('name', (self, file: Path | number, ...given: number[]) => {
    const entry = calls.entryOf(self, file)
    if (typeof entry !== 'number') set(entry, ...given)
  })
const chmod = change((entry, mode) => Object.assign(entry, { permissions: mode & 0o777 }))
const utimes = change((entry, _accessed, modified) => Object.assign(entry, { modifiedUs: Math.round(modified * 1e6) }))

const bytesOf = (view: ArrayBufferView, offset?: number | null, length?: number | null): Uint8Array =>
  new Uint8Array(view.buffer, view.byteOffset + (offset ?? 0), length ?? view.byteLength - (offset ?? 0))

const table: Readonly<Record<string, Call>> = {
  open: on('name', calls.open),
  openFileHandle: on(
    'name',
    (self, path: Path, flags: number) => fileHandle(self, calls.open(self, path, flags)),
    'open',
  ),
  close: on('name', calls.close),
  read: on('read', (self, fd: number, into: ArrayBufferView, offset: number, length: number, at: number) =>
    calls.read(self, fd, bytesOf(into, offset, length), at),
  ),
  readBuffers: on('read', (self, fd: number, views: ArrayBufferView[], at: number | null) =>
    views.reduce((sum, view) => sum + calls.read(self, fd, bytesOf(view), typeof at === 'number' ? at + sum : null), 0),
  ),
  readFileUtf8: on(
    'read',
    (self, file: Path | number, flags: number) =>
      calls.withFile(self, file, flags, (fd) => calls.readRest(self, fd).toString()),
    'open',
  ),
  writeBuffer: on(
    'write',
    (self, fd: number, from: ArrayBufferView, offset: number, length: number, at: number) =>
      calls.write(self, fd, bytesOf(from, offset, length), at),
    'write',
  ),
  writeBuffers: on(
    'write',
    (self, fd: number, views: ArrayBufferView[], at: number) =>
      calls.write(self, fd, Buffer.concat(views.map((view) => bytesOf(view))), at),
    'write',
  ),
  writeString: on(
    'write',
    (self, fd: number, text: string, at: number, encoding: BufferEncoding) =>
      calls.write(self, fd, Buffer.from(text, Buffer.isEncoding(encoding) ? encoding : 'utf8'), at),
    'write',
  ),
  writeFileUtf8: on(
    'write',
    (self, file: Path | number, text: string, flags: number) =>
      void calls.withFile(self, file, flags, (fd) => calls.write(self, fd, Buffer.from(text), null)),
    'open',
  ),
  ftruncate: on('write', calls.truncate),
  copyFile: on('write', calls.copy, 'copyfile'),
  ...{ fsync: sync, fdatasync: sync, stat, lstat: stat },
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
  realpath: lookUp((self, path: Path) => calls.entryOf(self, path) && calls.pathOf(self, path)),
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
  readdirRecursive: on('name', (self, path: Path, _encoding: string, withTypes: boolean) =>
    withTypes ? refuse(self, 'lists a directory recursively with file types') : namesBelow(self, path),
  ),
  mkdir: on('name', (self, given: Path, _mode: number, isRecursive: boolean) => {
    const path = calls.pathOf(self, given)
    return isRecursive ? self.machine.files.addDirectories(path) : void self.machine.files.add(path, new Directory())
  }),
  mkdtemp: on('name', (self, prefix: Path) => {
    const path = Buffer.from(prefix).toString() + self.random.between(36 ** 5, 36 ** 6 - 1).toString(36)
    self.machine.files.add(calls.pathOf(self, path), new Directory())
    return path
  }),
  rename: on('rename', (self, from: Path, to: Path) =>
    self.machine.files.rename(calls.pathOf(self, from), calls.pathOf(self, to)),
  ),
  link: on('name', (self, from: Path, to: Path) => {
    const entry = calls.entryOf(self, from)
    if (!(entry instanceof File)) throw new FileError('EPERM')
    self.machine.files.add(calls.pathOf(self, to), entry)
  }),
  unlink: on('name', (self, path: Path) => calls.removeName(self, path, 'file')),
  rmdir: on('name', (self, path: Path) => calls.removeName(self, path, 'directory')),
  rmSync: on('name', (self, path: Path) => find(self, path) && self.machine.files.remove(calls.pathOf(self, path))),
  ...{ chmod, fchmod: chmod, utimes, futimes: utimes, lutimes: utimes },
  ...{ chown: ifExists, fchown: ifExists, lchown: ifExists },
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
    if (/^[a-z]/.test(name)) replace(files, name, refusal)
    else if (name.endsWith('Job')) replace(value.prototype, 'run', refusal)
  }
  for (const name of ['opendir', 'opendirSync'])
    simulate(binding('fs_dir'), name, on('name', directoryHandle, 'opendir'))
  avoidJobs()
}

/** A call blocks, unless one of its arguments is a request or asks for a promise. */
function simulate(owner: object, name: string, call: Call): void {
  const { FSReqCallback, kUsePromises } = binding<FsBinding>('fs')
  const real = replace(owner, name, (self, ...given: unknown[]) => {
    if (self.isDead) throw exited
    const request = given.find((each) => each instanceof FSReqCallback)
    const isBlocking = request === undefined && !given.includes(kUsePromises)
    const plain = isBlocking
      ? given
      : given.map((each) => (each === request || each === kUsePromises ? undefined : each))
    const { us, complete } = begin(self, { ...call, syscall: call.syscall ?? name }, { real, given: plain, isBlocking })
    if (isBlocking) {
      self.block(us)
      return complete()
    }
    const settle = (succeed: (result: unknown) => void, fail: (error: unknown) => void): void =>
      self.inPool(() => {
        let result: unknown
        try {
          result = complete()
        } catch (error) {
          return self.isDead ? undefined : fail(error)
        }
        succeed(result)
      }, us)
    if (request === undefined) return new Promise(settle)
    return settle(
      (result) => (result === undefined ? request.oncomplete(null) : request.oncomplete(null, result)),
      (error) => request.oncomplete(error),
    )
  })
}

interface Invocation {
  readonly real: Original
  readonly given: readonly unknown[]
  readonly isBlocking: boolean
}

/** Returns how long the call takes, and the function that gives it its effect. */
function begin(
  self: Process,
  call: Call,
  { real, given, isBlocking }: Invocation,
): { us: number; complete(): unknown } {
  const { disk, files } = self.machine
  const [target] = given as [Path | number]
  const open = typeof target === 'number' ? calls.openFiles(self).get(target) : undefined
  const path = typeof target === 'number' ? (open?.path ?? '') : calls.pathOf(self, target)
  const isReal = open ? typeof open.entry === 'number' || open.entry.realPath !== undefined : files.isReal(path)
  if (isReal && call.readsRealFiles && !hidden.test(path))
    return { us: 0, complete: () => real(path, ...given.slice(1)) }
  // Logging and loading modules take no time, and no fault hits them.
  const isOnDisk = !isReal || (open === undefined && call.kind === 'write' && !path.startsWith('/dev/'))
  const endSync = call.kind === 'sync' && open?.entry instanceof File ? disk.beginSync(open.entry) : undefined
  const pass = (point: Parameters<Process['machine']['pass']>[0]): void => {
    if (isOnDisk) self.machine.pass(point)
    if (self.isDead) throw exited
  }
  return {
    us: isOnDisk ? disk.latencyUs(call.kind, path, isBlocking) : 0,
    complete() {
      try {
        if (call.kind !== 'read' && call.kind !== 'name') pass(`before-${call.kind}`)
        if (isOnDisk) disk.check(call.kind)
        const result = call.run(self, ...(given as never[]))
        endSync?.()
        if (call.kind === 'sync') pass('after-sync')
        return result
      } catch (error) {
        throw error instanceof FileError ? systemError(error.code, call.syscall, target) : error
      }
    },
  }
}

function systemError(code: string, syscall: string | undefined, target: Path | number): Error {
  const [, text] = getSystemErrorMap().get(errno(code)) ?? []
  const path = typeof target === 'number' ? undefined : Buffer.from(target).toString()
  const error = new Error(`${code}: ${text}, ${syscall}${path === undefined ? '' : ` '${path}'`}`)
  return Object.assign(error, { errno: errno(code), code, syscall }, path && { path })
}

function namesBelow(self: Process, root: Path): string[] {
  const [names] = calls.list(self, root)
  for (const name of names) {
    const path = join(calls.pathOf(self, root), name)
    if (find(self, path) instanceof Directory) names.push(...calls.list(self, path)[0].map((each) => join(name, each)))
  }
  return names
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

type FileOptions = { readonly flag?: string; readonly flush?: boolean } | undefined

/** Given a path, these functions do all their work in one native job. Given an open file, they use the calls above. */
function avoidJobs(): void {
  const { promises } = fs()
  for (const [name, usual] of Object.entries({ readFile: 'r', writeFile: 'w', appendFile: 'a' })) {
    const optionsIn = (given: unknown[]) => given[usual === 'r' ? 0 : 1] as FileOptions
    const withCallback: Original = replace(fs(), name, (_self, file: Fs.PathOrFileDescriptor, ...given: unknown[]) => {
      const done = given.at(-1)
      if (typeof file === 'number' || typeof done !== 'function') return withCallback(file, ...given)
      return fs().open(file, optionsIn(given)?.flag ?? usual, (error, fd) => {
        if (error) return done(error)
        withCallback(fd, ...given.slice(0, -1), (...result: unknown[]) => fs().close(fd, () => done(...result)))
      })
    })
    const promised: Original = replace(
      promises,
      name,
      async (_self, file: Fs.PathLike | { fd: number }, ...given: unknown[]) => {
        if (typeof file === 'object' && 'fd' in file) return promised(file, ...given)
        const handle = await promises.open(file, optionsIn(given)?.flag ?? usual)
        try {
          const result = await promised(handle, ...given)
          if (optionsIn(given)?.flush) await handle.sync()
          return result
        } finally {
          await handle.close()
        }
      },
    )
  }
}
