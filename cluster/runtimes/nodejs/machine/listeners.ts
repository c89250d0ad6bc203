/** The listening sockets of all machines, and the addresses that each of them covers. */
import type { Endpoint } from '../../../interfaces/controls.ts'

export interface Address {
  readonly address: string
  /** A name, for a Unix socket. */
  readonly port: number | string
}

export interface Binding extends Address {
  /** Default: the address `::` also covers IPv4. */
  readonly isIpv6Only?: boolean
}

export class Listeners<Listener extends Binding> {
  readonly #byPort = new Map<string, readonly Listener[]>()

  /** Returns a function that removes the listener, or `undefined` if its address is in use. */
  add(machine: Endpoint, added: Listener): (() => void) | undefined {
    const others = () => this.at(machine, added.port).filter((each) => each !== added)
    if (this.isInUse(machine, added)) return undefined
    this.#byPort.set(`${machine} ${added.port}`, [...others(), added])
    return () => void this.#byPort.set(`${machine} ${added.port}`, others())
  }

  isInUse(machine: Endpoint, wanted: Binding): boolean {
    return this.at(machine, wanted.port).some((other) => covers(other, wanted.address) || covers(wanted, other.address))
  }

  at(machine: Endpoint, port: Address['port']): readonly Listener[] {
    return this.#byPort.get(`${machine} ${port}`) ?? []
  }

  /** A connection to a wildcard address goes to loopback. */
  find(machine: Endpoint, { address, port }: Address): Listener | undefined {
    const target = address === '0.0.0.0' ? '127.0.0.1' : address === '::' ? '::1' : address
    return this.at(machine, port).find((each) => covers(each, target))
  }
}

export function isIpv6(address: string): boolean {
  return unmapped(address).includes(':')
}

function covers({ address: bound, isIpv6Only }: Binding, address: string): boolean {
  if (bound === '::') return !isIpv6Only || isIpv6(address)
  return bound === '0.0.0.0' ? !isIpv6(address) : unmapped(bound) === unmapped(address)
}

function unmapped(address: string): string {
  return address.replace(/^::ffff:/, '')
}
