/** The system calls that take any descriptor: that of a file, a socket or a pipe. */
import { constants } from 'node:fs'
import * as calls from '../../guest/file-calls.ts'
import { refuse } from '../../guest/refusals.ts'
import { readFile, writeFile } from './file-calls.ts'
import { failure, type Kernel, pending, type SystemCall } from './kernel.ts'
import { lockCalls, releaseLocks } from './locks.ts'
import type { CallName } from './numbers.ts'
import { pipeOf } from './pipe.ts'

const commands = { duplicate: 0, getDescriptorFlags: 1, setDescriptorFlags: 2, getFlags: 3, setFlags: 4 }
const [duplicateCloseOnExec, setPipeSize] = [1030, 1031]

export const descriptorCalls = {
  read(kernel, [fd, address, length]) {
    const into = kernel.memory.view(address, length)
    // As on real processes, the standard input never ends.
    if (fd === 0 && calls.opened(kernel.self, fd).entry === 0) return pending
    return kernel.channels.get(fd)?.read(into) ?? readFile(kernel, fd, into)
  },
  write: (kernel, [fd, address, length]) => write(kernel, fd, kernel.memory.copy(address, length)),
  writev(kernel, [fd, vectors, count]) {
    const { memory } = kernel
    const partAt = (at: number): Buffer =>
      memory.view(memory.int64(vectors + 16 * at), memory.int64(vectors + 16 * at + 8))
    return write(kernel, fd, Buffer.concat(Array.from({ length: count }, (_none, at) => partAt(at))))
  },
  close: (kernel, [fd]) => close(kernel, fd),
  dup: (kernel, [fd]) => calls.addOpenFile(kernel.self, duplicated(kernel, fd)),
  dup2: (kernel, [fd, target]) => duplicateAs(kernel, fd, target),
  dup3: (kernel, [fd, target]) => duplicateAs(kernel, fd, target),
  pipe2(kernel, [address]) {
    for (const [at, end] of pipeOf(kernel).entries()) kernel.memory.setInt32(address + 4 * at, kernel.add(end))
    return 0
  },
  ioctl: () => failure('ENOTTY'),
  flock: lockCalls.flock,
  fcntl(kernel, given) {
    const [fd, command, argument] = given
    const flags = kernel.channels.has(fd)
      ? constants.O_RDWR | constants.O_NONBLOCK
      : calls.opened(kernel.self, fd).flags
    if (command === commands.getFlags) return flags
    if (command === commands.setFlags && (argument ^ flags) & constants.O_APPEND)
      refuse(kernel.self, 'changes whether an open file is appended to')
    if (command === commands.duplicate || command === duplicateCloseOnExec)
      return calls.addOpenFile(kernel.self, duplicated(kernel, fd))
    return command <= commands.setFlags || command === setPipeSize ? 0 : lockCalls.fcntl(kernel, given)
  },
} satisfies Partial<Record<CallName, SystemCall>>

function write(kernel: Kernel, fd: number, bytes: Buffer): number {
  return kernel.channels.get(fd)?.write(bytes) ?? writeFile(kernel, fd, bytes)
}

function close(kernel: Kernel, fd: number): number {
  const channel = kernel.channels.get(fd)
  if (channel) {
    kernel.channels.delete(fd)
    channel.poller = 0
    channel.close()
    return 0
  }
  const file = calls.opened(kernel.self, fd)
  calls.close(kernel.self, fd)
  releaseLocks(kernel, file)
  return 0
}

function duplicated({ channels, self }: Kernel, fd: number): calls.OpenFile {
  return channels.has(fd) ? refuse(self, 'duplicates a socket or a pipe') : calls.opened(self, fd)
}

function duplicateAs(kernel: Kernel, fd: number, target: number): number {
  const [file, files] = [duplicated(kernel, fd), calls.openFiles(kernel.self)]
  if (fd !== target && files.has(target)) close(kernel, target)
  files.set(target, file)
  return target
}
