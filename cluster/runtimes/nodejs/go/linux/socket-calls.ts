/** The system calls on sockets. */
import { create, pathOf } from '../../guest/file-names.ts'
import { refuse } from '../../guest/refusals.ts'
import { FileError, SocketFile } from '../../machine/files.ts'
import type { Address } from '../../machine/listeners.ts'
import { decodeAddress, encodeAddress, families } from './addresses.ts'
import { Netlink } from './interfaces.ts'
import { again, type Channel, failure, type Kernel, type SystemCall } from './kernel.ts'
import { Datagrams } from './name-server.ts'
import type { CallName } from './numbers.ts'
import { Stream } from './stream.ts'

const types = { stream: 1, datagrams: 2, mask: 0xf }
const [tcp, udp] = [6, 17]
const levels = { socket: 1, ipv6: 41 }
const options = { type: 3, error: 4, linger: 13, ipv6Only: 26 }
const [readsOnly, writesOnly] = [0, 1]
const netlinkAddress = Buffer.from([families.netlink, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0])

export const socketCalls = {
  socket(kernel, [family, flags, protocol]) {
    const type = flags & types.mask
    if (family === families.netlink) return kernel.add(new Netlink(kernel))
    if (!Object.values(families).includes(family)) return failure('EAFNOSUPPORT')
    if (![0, tcp, udp].includes(protocol) && type <= types.datagrams) return failure('EPROTONOSUPPORT')
    if (type === types.stream) return kernel.add(new Stream(kernel, family))
    return type === types.datagrams
      ? kernel.add(new Datagrams(kernel, family))
      : refuse(kernel.self, 'opens a raw socket')
  },
  bind(kernel, [fd, address, length]) {
    if (channelOf(kernel, fd) instanceof Netlink) return 0
    const stream = streamOf(kernel, fd)
    const { id, network } = kernel.self.machine
    const local = decodeAddress(kernel.memory.view(address, length))
    if (typeof local.port === 'string') return bindToName(kernel, stream, local.port)
    if (network.route('clients', local) === undefined) return failure('EADDRNOTAVAIL')
    const binding = {
      address: local.address,
      port: local.port || network.ephemeralPort(),
      isIpv6Only: stream.isIpv6Only,
    }
    if (network.isInUse(id, binding)) return failure('EADDRINUSE')
    stream.local = binding
    return 0
  },
  listen(kernel, [fd]) {
    const stream = streamOf(kernel, fd)
    return stream.local ? stream.listen(stream.local) : failure('EINVAL')
  },
  accept4(kernel, [fd, address, length]) {
    const accepted = streamOf(kernel, fd).accept()
    if (accepted === undefined) return again
    writeAddress(kernel, addressBytes(accepted, accepted.remote), [address, length])
    return kernel.add(accepted)
  },
  connect(kernel, [fd, address, length]) {
    const channel = channelOf(kernel, fd)
    const remote = decodeAddress(kernel.memory.view(address, length))
    const port = typeof remote.port === 'string' ? portOfName(kernel, remote.port) : remote.port
    if (!(channel instanceof Datagrams)) return streamOf(kernel, fd).connect({ ...remote, port })
    channel.remote = remote
    return 0
  },
  getsockname(kernel, [fd, address, length]) {
    const channel = channelOf(kernel, fd)
    if (channel instanceof Netlink) return writeAddress(kernel, netlinkAddress, [address, length])
    const socket = channel instanceof Datagrams ? channel : streamOf(kernel, fd)
    const path = socket instanceof Stream && socket.path ? { address: socket.path, port: 0 } : undefined
    return writeAddress(kernel, addressBytes(socket, path ?? socket.local), [address, length])
  },
  getpeername(kernel, [fd, address, length]) {
    const channel = channelOf(kernel, fd)
    const socket = channel instanceof Datagrams ? channel : streamOf(kernel, fd)
    return socket.remote
      ? writeAddress(kernel, addressBytes(socket, socket.remote), [address, length])
      : failure('ENOTCONN')
  },
  shutdown: (kernel, [fd, how]) =>
    streamOf(kernel, fd).shutDown({ reads: how !== writesOnly, writes: how !== readsOnly }),
  // Most options only tune a connection. No link is slow, and none stays silent for as long as a keep-alive waits.
  setsockopt(kernel, [fd, level, option, address]) {
    const [channel, { memory }] = [channelOf(kernel, fd), kernel]
    if (!(channel instanceof Stream)) return 0
    if (level === levels.ipv6 && option === options.ipv6Only) channel.isIpv6Only = memory.int32(address) !== 0
    if (level === levels.socket && option === options.linger)
      channel.resetsAtClose = memory.int32(address) !== 0 && memory.int32(address + 4) === 0
    return 0
  },
  getsockopt(kernel, [fd, level, option, address, length]) {
    const [channel, { memory }] = [channelOf(kernel, fd), kernel]
    memory.view(address, memory.int32(length)).fill(0)
    if (level !== levels.socket || !(channel instanceof Stream)) return 0
    if (option === options.error) memory.setInt32(address, channel.error)
    if (option === options.type) memory.setInt32(address, types.stream)
    return 0
  },
  sendto(kernel, [fd, address, length]) {
    const channel = channelOf(kernel, fd)
    return (channel instanceof Netlink ? channel : streamOf(kernel, fd)).write(kernel.memory.copy(address, length))
  },
  recvfrom(kernel, [fd, address, length, flags, from, fromLength]) {
    const channel = channelOf(kernel, fd)
    if (!(channel instanceof Netlink) || flags !== 0) refuse(kernel.self, 'reads a socket with recvfrom')
    writeAddress(kernel, netlinkAddress, [from, fromLength])
    return channel.read(kernel.memory.view(address, length))
  },
} satisfies Partial<Record<CallName, SystemCall>>

function channelOf({ channels }: Kernel, fd: number): Channel {
  const channel = channels.get(fd)
  if (channel === undefined) throw new FileError('ENOTSOCK')
  return channel
}

function streamOf(kernel: Kernel, fd: number): Stream {
  const channel = channelOf(kernel, fd)
  return channel instanceof Stream ? channel : refuse(kernel.self, 'uses UDP')
}

/** A Unix socket is a port that is named after its file. An abstract name begins with a zero, and has no file. */
function bindToName(kernel: Kernel, stream: Stream, name: string): number {
  const { self } = kernel
  if (!name.startsWith('\0')) {
    if (self.machine.files.find(pathOf(self, name))) return failure('EADDRINUSE')
    create(self, name, new SocketFile())
  }
  stream.path = name
  stream.local = { address: '', port: portOfName(kernel, name) }
  return 0
}

function portOfName({ self }: Kernel, name: string): string {
  return name.startsWith('\0') ? name : `inode ${self.machine.files.get(pathOf(self, name)).number}`
}

function addressBytes({ family }: Stream | Datagrams, address: Address | undefined): Buffer {
  return encodeAddress(family, address ?? { address: family === families.unix ? '' : '::', port: 0 })
}

function writeAddress({ memory }: Kernel, bytes: Buffer, [address, length]: readonly [number, number]): number {
  if (address === 0) return 0
  bytes.copy(memory.view(address, memory.int32(length)))
  memory.setInt32(length, bytes.length)
  return 0
}
