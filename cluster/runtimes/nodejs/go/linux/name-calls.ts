/** The system calls on the names of files. */
import { constants } from 'node:fs'
import * as calls from '../../guest/file-calls.ts'
import { link, mkdir, remove, rename } from '../../guest/file-names.ts'
import { refuse } from '../../guest/refusals.ts'
import { wallUs } from '../../guest/time.ts'
import { Directory, type Entry, File } from '../../machine/files.ts'
import { checkedSize, directoryOf, pathAt, writeSpace, writeStats } from './file-calls.ts'
import { failure, type Kernel, type SystemCall, succeed } from './kernel.ts'
import { resolverFile } from './name-server.ts'
import type { CallName } from './numbers.ts'
import { onDisk } from './on-disk.ts'

const currentDirectory = -100
const removesDirectory = 0x200
const noReplace = 1
const temporaryFile = 0o20000000
const [timeIsNow, timeIsKept] = [2 ** 30 - 1, 2 ** 30 - 2]

function onName(kernel: Kernel, syscall: string, path: string, run: () => unknown): number {
  return onDisk(kernel, { kind: syscall === 'rename' ? 'rename' : 'name', syscall, given: [path], run })
}

function entryAt(kernel: Kernel, directory: number, name: number): Entry | number {
  const path = pathAt(kernel, directory, name)
  return resolverFile(kernel.self, path) ?? calls.deviceAt(path) ?? kernel.self.machine.files.get(path)
}

const renameAt: SystemCall = (kernel, [fromDirectory, from, toDirectory, to, flags]) => {
  const [source, target] = [pathAt(kernel, fromDirectory, from), pathAt(kernel, toDirectory, to)]
  if (flags > noReplace) refuse(kernel.self, 'exchanges two files')
  if (flags === noReplace && kernel.self.machine.files.find(target)) return failure('EEXIST')
  return onName(kernel, 'rename', source, () => rename(kernel.self, source, target))
}

const changeMode: SystemCall = (kernel, [directory, name, mode]) =>
  succeed(calls.changeInode(kernel.self, pathAt(kernel, directory, name), { permissions: mode & 0o777 }))

export const nameCalls = {
  openat(kernel, [directory, name, flags, mode]) {
    const { self } = kernel
    const path = pathAt(kernel, directory, name)
    const ofResolver = resolverFile(self, path)
    if (ofResolver) return calls.addOpenFile(self, { entry: ofResolver, path, flags: 0, position: 0 })
    if (flags & temporaryFile) return failure('EOPNOTSUPP')
    return onName(kernel, 'open', path, () => calls.open(self, path, flags, mode))
  },
  newfstatat: (kernel, [directory, name, address]) => writeStats(kernel, entryAt(kernel, directory, name), address),
  faccessat: (kernel, [directory, name]) => succeed(entryAt(kernel, directory, name)),
  fchownat: (kernel, [directory, name]) => succeed(entryAt(kernel, directory, name)),
  statfs(kernel, [name, address]) {
    entryAt(kernel, currentDirectory, name)
    return writeSpace(kernel, address)
  },
  mkdirat(kernel, [directory, name, mode]) {
    const path = pathAt(kernel, directory, name)
    return onName(kernel, 'mkdir', path, () => mkdir(kernel.self, path, mode, false))
  },
  unlinkat(kernel, [directory, name, flags]) {
    const path = pathAt(kernel, directory, name)
    const kind = flags & removesDirectory ? 'directory' : 'file'
    // Go tries both kinds of removal, so the wrong one is no event.
    const entry = kernel.self.machine.files.find(path)
    if (entry instanceof Directory && kind === 'file') return failure('EISDIR')
    if (kind === 'directory' && !(entry instanceof Directory)) return failure(entry ? 'ENOTDIR' : 'ENOENT')
    return onName(kernel, kind === 'file' ? 'unlink' : 'rmdir', path, () => remove(kernel.self, path, kind))
  },
  renameat: (kernel, [a, b, c, d]) => renameAt(kernel, [a, b, c, d, 0, 0]),
  renameat2: renameAt,
  linkat(kernel, [fromDirectory, from, toDirectory, to]) {
    const [source, target] = [pathAt(kernel, fromDirectory, from), pathAt(kernel, toDirectory, to)]
    return onName(kernel, 'link', source, () => link(kernel.self, source, target))
  },
  symlinkat: ({ self }) => refuse(self, 'creates a symbolic link'),
  readlinkat(kernel, [directory, name, address, length]) {
    if (kernel.memory.text(name) === '/proc/self/exe')
      return kernel.memory.bytes.write(kernel.executable, address, length)
    entryAt(kernel, directory, name)
    return failure('EINVAL')
  },
  truncate(kernel, [name, size]) {
    const { self } = kernel
    const path = pathAt(kernel, currentDirectory, name)
    const run = (): void =>
      calls.withFile(self, path, { flags: constants.O_WRONLY }, (fd) =>
        calls.truncate(self, fd, checkedSize(kernel, size)),
      )
    return onDisk(kernel, { kind: 'truncate', syscall: 'truncate', given: [path], run })
  },
  fchmod: ({ self }, [fd, mode]) => succeed(calls.changeInode(self, fd, { permissions: mode & 0o777 })),
  fchmodat: changeMode,
  fchmodat2: changeMode,
  utimensat(kernel, [directory, name, times]) {
    const { memory, self } = kernel
    const timeAt = (field: string, address: number): object => {
      const ns = times === 0 ? timeIsNow : memory.int64(address + 8)
      if (ns === timeIsKept) return {}
      return { [field]: ns === timeIsNow ? wallUs(self) : memory.int64(address) * 1e6 + Math.floor(ns / 1000) }
    }
    const file = name === 0 ? directory : pathAt(kernel, directory, name)
    return succeed(
      calls.changeInode(self, file, { ...timeAt('accessedUs', times), ...timeAt('modifiedUs', times + 16) }),
    )
  },
  getcwd: ({ memory, self }, [address, length]) => memory.bytes.write(`${self.cwd}\0`, address, length),
  chdir(kernel, [name]) {
    if (entryAt(kernel, currentDirectory, name) instanceof File) return failure('ENOTDIR')
    kernel.self.cwd = pathAt(kernel, currentDirectory, name)
    return 0
  },
  fchdir: ({ self }, [fd]) => succeed(Object.assign(self, { cwd: directoryOf(self, fd) })),
} satisfies Partial<Record<CallName, SystemCall>>
