/** The system calls on open files. */
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import * as calls from '../../guest/file-calls.ts'
import { pathOf } from '../../guest/file-names.ts'
import type { Process } from '../../guest/process.ts'
import { refuse } from '../../guest/refusals.ts'
import { ownedByProcess } from '../../guest/replace.ts'
import { Directory, type Entry, File, FileError } from '../../machine/files.ts'
import { failure, type Kernel, type SystemCall, succeed } from './kernel.ts'
import { storeMappings } from './mappings.ts'
import type { CallName } from './numbers.ts'
import { onDisk } from './on-disk.ts'

const [seekSet, seekCurrent, seekEnd] = [0, 1, 2]
const keepSize = 1
const largestFileBytes = 2 ** 32
/** The bytes of `linux_dirent64` before the name. */
const direntHead = 19

/** The names that each open directory has still to list. As in ext4, they are ordered by a hash. */
const listings = ownedByProcess(() => new WeakMap<calls.OpenFile, string[]>())

const sync =
  (syscall: string): SystemCall =>
  (kernel, [fd]) => {
    storeMappings(kernel, calls.opened(kernel.self, fd).entry)
    return onDisk(kernel, { kind: 'sync', syscall, given: [fd], run: () => calls.sync(kernel.self, fd) })
  }

export const fileCalls = {
  pread64: (kernel, [fd, address, length, position]) =>
    readFile(kernel, fd, kernel.memory.view(address, length), position),
  pwrite64: (kernel, [fd, address, length, position]) =>
    writeFile(kernel, fd, kernel.memory.copy(address, length), position),
  fsync: sync('fsync'),
  fdatasync: sync('fdatasync'),
  // This call makes nothing durable.
  sync_file_range: ({ self }, [fd]) => succeed(calls.opened(self, fd)),
  fadvise64: ({ self }, [fd]) => succeed(calls.opened(self, fd)),
  ftruncate: (kernel, [fd, size]) =>
    onDisk(kernel, {
      kind: 'truncate',
      syscall: 'ftruncate',
      given: [fd],
      run: () => calls.truncate(kernel.self, fd, checkedSize(kernel, size)),
    }),
  fallocate(kernel, [fd, mode, offset, length]) {
    if (mode > keepSize) return failure('EOPNOTSUPP')
    const run = (): void =>
      calls.allocate(kernel.self, fd, { end: checkedSize(kernel, offset + length), keepsSize: mode === keepSize })
    return onDisk(kernel, { kind: 'write', syscall: 'fallocate', given: [fd], run })
  },
  fstat: (kernel, [fd, address]) =>
    writeStats(kernel, kernel.channels.has(fd) ? 0 : calls.opened(kernel.self, fd).entry, address),
  fstatfs: (kernel, [, address]) => writeSpace(kernel, address),
  fchown: ({ self }, [fd]) => succeed(calls.opened(self, fd)),
  lseek({ channels, self }, [fd, offset, whence]) {
    if (channels.has(fd)) return failure('ESPIPE')
    const file = calls.opened(self, fd)
    if (whence > seekEnd) refuse(self, 'seeks for data or a hole in a file')
    const size = file.entry instanceof File ? file.entry.size : 0
    const position = offset + (whence === seekSet ? 0 : whence === seekCurrent ? file.position : size)
    if (position < 0) return failure('EINVAL')
    listings(self).delete(file)
    file.position = position
    return position
  },
  getdents64({ memory, self }, [fd, address, length]) {
    const file = calls.opened(self, fd)
    if (!(file.entry instanceof Directory)) return failure('ENOTDIR')
    const path = directoryOf(self, fd)
    const names = listings(self).getOrInsertComputed(file, () =>
      self.machine.files.list(path).sort((a, b) => crc32(a) - crc32(b)),
    )
    const buffer = memory.view(address, length).fill(0)
    let at = 0
    for (let name = names[0]; name !== undefined; name = names[0]) {
      const size = (direntHead + Buffer.byteLength(name) + 8) & ~7
      if (at + size > length) break
      // Go skips an entry with the inode 0, and asks for an unknown type itself.
      buffer.writeUInt32LE(1, at)
      buffer.writeUInt16LE(size, at + 16)
      buffer.write(names.shift() ?? '', at + direntHead)
      at += size
    }
    return at
  },
} satisfies Partial<Record<CallName, SystemCall>>

export function readFile(kernel: Kernel, fd: number, into: Buffer, position?: number): number {
  const { self } = kernel
  storeMappings(kernel, calls.opened(self, fd).entry)
  return onDisk(kernel, { kind: 'read', syscall: 'read', given: [fd], run: () => calls.read(self, fd, into, position) })
}

/** The caller must not change `bytes` afterwards. A log line takes no time, and lets no other goroutine run. */
export function writeFile(kernel: Kernel, fd: number, bytes: Buffer, position?: number): number {
  const run = (): number => calls.write(kernel.self, fd, bytes, position)
  if (typeof calls.opened(kernel.self, fd).entry === 'number') return run()
  return onDisk(kernel, { kind: 'write', syscall: 'write', given: [fd, bytes, position], positionAt: 2, run })
}

/** The simulation keeps each file in one buffer. */
export function checkedSize({ self }: Kernel, size: number): number {
  if (size < 0) throw new FileError('EINVAL')
  return size > largestFileBytes ? refuse(self, 'makes a file of more than 4 GB') : size
}

/** The path that a call names with a directory and a string. */
export function pathAt({ memory, self }: Kernel, directory: number, address: number): string {
  const name = memory.text(address)
  if (name === '') throw new FileError('ENOENT')
  return pathOf(self, name.startsWith('/') || directory < 0 ? name : join(directoryOf(self, directory), name))
}

export function directoryOf(self: Process, fd: number): string {
  const { entry, path } = calls.opened(self, fd)
  if (!(entry instanceof Directory)) throw new FileError('ENOTDIR')
  return self.machine.files.find(path) === entry ? path : entry.path
}

export function writeStats({ memory }: Kernel, entry: Entry | number, address: number): number {
  const [device = 0, mode = 0, links = 0, , , , blockSize = 0, inode = 0, size = 0, blocks = 0, ...times] = Array.from(
    calls.statsOf(entry, false) as Float64Array,
  )
  memory.setFields(address, [device, inode, links, mode, 0, 0, size, blockSize, blocks, ...times.slice(0, 6), 0, 0, 0])
  return 0
}

export function writeSpace({ memory }: Kernel, address: number): number {
  const ext4 = 0xef53
  return succeed(memory.setFields(address, [ext4, 4096, 2 ** 24, 2 ** 23, 2 ** 23, 2 ** 20, 2 ** 19, 0, 255, 4096, 0]))
}
