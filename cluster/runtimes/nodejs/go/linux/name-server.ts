/** What Go's own resolver asks for: three files, and a name server. Neither depends on the real machine. */
import { dnsPacket } from '../../../../base/lazy-packages.ts'
import { addressOf, hostnameOf } from '../../guest/dns.ts'
import type { Process } from '../../guest/process.ts'
import { refuse } from '../../guest/refusals.ts'
import { File } from '../../machine/files.ts'
import type { Address } from '../../machine/listeners.ts'
import { again, Channel, type Kernel } from './kernel.ts'

/** Loaded before any run, during which the files are simulated. Only a simulating process imports this module. */
const dns = dnsPacket()
const dnsPort = 53
const unknownName = 3

const resolverFiles: Readonly<Record<string, (self: Process) => string>> = {
  '/etc/resolv.conf': () => 'nameserver 127.0.0.53\n',
  '/etc/nsswitch.conf': () => 'hosts: files dns\n',
  '/etc/hosts': (self) => {
    const names = new Set(['localhost', hostnameOf(self), ...(self.machine.names?.addresses.keys() ?? [])])
    return Array.from(names, (name) => `${addressOf(self, name)} ${name}\n`).join('')
  },
}

export function resolverFile(self: Process, path: string): File | undefined {
  const text = resolverFiles[path]?.(self)
  if (text === undefined) return undefined
  const file = Object.assign(new File(), { realPath: path, path, links: 1 })
  file.write(Buffer.from(text), 0)
  return file
}

/** A socket of UDP. It may ask the name server, or only connect, as programs do to learn their own address. */
export class Datagrams extends Channel {
  readonly family: number
  remote: Address | undefined
  readonly #kernel: Kernel
  readonly #responses: Buffer[] = []

  constructor(kernel: Kernel, family: number) {
    super()
    this.#kernel = kernel
    this.family = family
  }

  get local(): Address {
    const { self } = this.#kernel
    return { address: addressOf(self, hostnameOf(self)), port: 32_767 }
  }

  read(into: Buffer): number {
    return this.#responses.shift()?.copy(into) ?? again
  }

  /** gRPC asks for the other records of each host, and does without them. */
  write(bytes: Buffer): number {
    const { self } = this.#kernel
    if (this.remote?.port !== dnsPort) refuse(self, 'uses UDP')
    const { id, questions = [] } = dns.decode(bytes)
    const asked = questions.filter(({ type }) => type === 'A')
    const answers = asked.map(({ name }) => ({ type: 'A', name, data: addressOf(self, name) }) as const)
    const flags = dns.RECURSION_AVAILABLE | (answers.length === 0 ? unknownName : 0)
    this.#responses.push(dns.encode({ type: 'response', id, flags, questions, answers }))
    return bytes.length
  }

  close(): void {
    this.#responses.length = 0
  }
}
