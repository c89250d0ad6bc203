/**
 * Files in a program's memory. WebAssembly has no pages to share, so a mapping is a copy that follows each write to its file.
 * What the program writes into a shared mapping reaches the file when a call could see it there, or when the process dies.
 */
import { constants } from 'node:fs'
import * as calls from '../../guest/file-calls.ts'
import type { Process } from '../../guest/process.ts'
import { refuse } from '../../guest/refusals.ts'
import { ownedByProcess } from '../../guest/replace.ts'
import { type Entry, File } from '../../machine/files.ts'
import { failure, type Kernel, type SystemCall } from './kernel.ts'
import type { CallName } from './numbers.ts'
import { onDisk } from './on-disk.ts'

interface Mapping {
  readonly address: number
  /** The bytes that it has in the program's memory. */
  readonly length: number
  readonly file?: MappedFile
}

interface MappedFile {
  readonly entry: File
  readonly offset: number
  readonly open: calls.OpenFile
  readonly isWritten: boolean
  readonly follow: (from: number, to: number) => void
}

const [mayWrite, isShared, isFixed, isAnonymous, waitsForDisk] = [2, 1, 0x10, 0x20, 4]
const pageBytes = 4096
/** Databases map gigabytes for a small file. No program may touch a page after the file's end, so these need no memory. */
const reservedBytes = 64 << 20

const mappingsOf = ownedByProcess(() => new Map<number, Mapping>())
const succeeds: SystemCall = () => 0

export const mappingCalls = {
  mmap(kernel, [, asked, protection, flags, fd, offset]) {
    const { memory, self } = kernel
    if (flags & isFixed) refuse(self, 'maps memory at a fixed address')
    const open = flags & isAnonymous ? undefined : calls.opened(self, fd | 0)
    const isWritten = (protection & mayWrite) !== 0 && (flags & isShared) !== 0
    if (asked === 0 || offset % pageBytes !== 0) return failure('EINVAL')
    if (open && !(open.entry instanceof File)) return failure('ENODEV')
    if (open && isWritten && !(open.flags & constants.O_RDWR)) return failure('EACCES')
    const entry = open?.entry instanceof File ? open.entry : undefined
    for (const { file, length } of mappingsOf(self).values()) {
      const overlaps = file && file.entry === entry && offset < file.offset + length && file.offset < offset + asked
      if (overlaps && (isWritten || file.isWritten)) refuse(self, 'maps a part of a file twice, and may write to it')
    }
    const length = entry ? Math.min(asked, Math.max(reservedBytes, 2 * entry.size)) : asked
    const address =
      (length < 2 ** 31 && memory.allocate(length)) || refuse(self, 'maps more memory than WebAssembly has')
    const follow = (from: number, to: number): void => {
      if (to - offset > length && length < asked)
        self.refuse(`${self.machine.id} maps a file that grows beyond ${length >> 20} MB`)
      const [start, end] = [Math.max(from, offset), Math.min(to, offset + length)]
      if (start >= end || entry === undefined) return
      const target = memory.view(address + start - offset, end - start)
      target.fill(0, entry.content.subarray(start, end).copy(target))
    }
    const mapping = { address, length, ...(open && entry && { file: { entry, offset, open, isWritten, follow } }) }
    if (entry) {
      storeMappings(kernel, entry)
      follow(offset, entry.size)
      entry.watchers = [...(entry.watchers ?? []), follow]
    }
    if (mappingsOf(self).size === 0) kernel.cleanups.add(() => unmapAll(kernel))
    mappingsOf(self).set(address, mapping)
    return address
  },
  munmap(kernel, [address]) {
    const mapping = mappingsOf(kernel.self).get(address) ?? refuse(kernel.self, 'unmaps a part of a mapping')
    unmap(kernel, mapping)
    kernel.memory.free(address, mapping.length)
    return 0
  },
  mremap: ({ self }) => refuse(self, 'resizes a mapping with mremap'),
  msync(kernel, [address, length, flags]) {
    const { self } = kernel
    const mapping = mappingAt(self, address)
    if (mapping === undefined) return failure('ENOMEM')
    store(kernel, mapping, { from: address - mapping.address, to: address - mapping.address + length })
    if (mapping.file === undefined || !(flags & waitsForDisk)) return 0
    // A mapping outlives the descriptor of its file.
    const fd = calls.addOpenFile(self, mapping.file.open)
    const run = (): void => {
      calls.sync(self, fd)
      calls.close(self, fd)
    }
    return onDisk(kernel, { kind: 'sync', syscall: 'msync', given: [fd], run })
  },
  madvise: succeeds,
  mprotect({ self }, [address, , protection]) {
    const file = mappingAt(self, address)?.file
    return file && !file.isWritten && protection & mayWrite ? refuse(self, 'makes a mapping writable') : 0
  },
  mlock: succeeds,
  munlock: succeeds,
} satisfies Partial<Record<CallName, SystemCall>>

/** Must be called before a file is read or synced. */
export function storeMappings(kernel: Kernel, entry: Entry | number): void {
  if (!(entry instanceof File && entry.watchers)) return
  for (const mapping of mappingsOf(kernel.self).values()) if (mapping.file?.entry === entry) store(kernel, mapping)
}

function mappingAt(self: Process, address: number): Mapping | undefined {
  return mappingsOf(self)
    .values()
    .find((each) => address >= each.address && address < each.address + each.length)
}

/** Writes the pages that differ from the file. They are then in the page cache, and not yet synced. */
function store({ memory, self }: Kernel, { address, file, length }: Mapping, range = { from: 0, to: length }): void {
  if (!file?.isWritten) return
  const { entry, offset, open } = file
  const visit = (from: number, to: number): void => {
    const own = memory.view(address + from, to - from)
    if (own.equals(entry.content.subarray(offset + from, offset + to))) return
    if (to - from <= pageBytes)
      return calls.storePage(self, { path: open.path, entry }, Buffer.from(own), offset + from)
    const middle = from + Math.ceil((to - from) / 2 / pageBytes) * pageBytes
    visit(from, middle)
    visit(middle, to)
  }
  const end = Math.min(Math.ceil(range.to / pageBytes) * pageBytes, length, entry.size - offset)
  if (range.from < end) visit(range.from, end)
}

function unmap(kernel: Kernel, mapping: Mapping): void {
  const { entry, follow } = mapping.file ?? {}
  store(kernel, mapping)
  if (entry) entry.watchers = entry.watchers?.filter((each) => each !== follow)
  mappingsOf(kernel.self).delete(mapping.address)
}

function unmapAll(kernel: Kernel): void {
  for (const mapping of mappingsOf(kernel.self).values()) unmap(kernel, mapping)
}
