/** A socket of netlink, which lists the network interfaces of the machine and their addresses. It has no routes. */
import { again, Channel, type Kernel } from './kernel.ts'

const types = { done: 3, link: 16, getLinks: 18, address: 20, getAddresses: 22 }
const attributes = { address: 1, local: 2, name: 3, mtu: 4 }
const [isUp, isLoopback, isRunning] = [0x1, 0x8, 0x40]

export class Netlink extends Channel {
  readonly #kernel: Kernel
  readonly #responses: Buffer[] = []

  constructor(kernel: Kernel) {
    super()
    this.#kernel = kernel
  }

  read(into: Buffer): number {
    return this.#responses.shift()?.copy(into) ?? again
  }

  write(request: Buffer): number {
    const { id, names } = this.#kernel.self.machine
    const addresses = new Set(['127.0.0.1', names?.addresses.get(id) ?? '127.0.0.1'])
    const type = request.readUInt16LE(4)
    const respond = (kind: number, ...parts: Buffer[]): void => {
      const body = Buffer.concat(parts)
      this.#responses.push(Buffer.concat([words(16 + body.length, kind, request.readUInt32LE(8), 0), body]))
    }
    for (const [at, text] of [...addresses].entries()) {
      const ip = Buffer.from(text.split('.').map(Number))
      if (type === types.getLinks) respond(types.link, ...linkOf(at + 1, ip))
      if (type === types.getAddresses)
        respond(
          types.address,
          Buffer.from([2, at === 0 ? 8 : 24, 0, 0]),
          words(at + 1),
          attribute(attributes.address, ip),
          attribute(attributes.local, ip),
        )
    }
    respond(types.done, words(0))
    return request.length
  }

  close(): void {
    this.#responses.length = 0
  }
}

function linkOf(index: number, ip: Buffer): Buffer[] {
  const isFirst = index === 1
  return [
    words(0, index, isUp | isRunning | (isFirst ? isLoopback : 0), 0),
    attribute(attributes.name, Buffer.from(isFirst ? 'lo\0' : 'eth0\0')),
    attribute(attributes.mtu, words(isFirst ? 65_536 : 1500)),
    attribute(attributes.address, isFirst ? Buffer.alloc(6) : Buffer.from([2, 0, ...ip])),
  ]
}

function attribute(type: number, value: Buffer): Buffer {
  return Buffer.concat([words(4 + value.length + (type << 16)), value, Buffer.alloc(-value.length & 3)])
}

function words(...values: number[]): Buffer {
  return Buffer.from(Uint32Array.from(values).buffer)
}
