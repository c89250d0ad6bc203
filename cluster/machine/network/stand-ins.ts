/**
 * How the proxies get between nodes that are hosts. Each node has a stand-in, a second address that belongs to the
 * bridge. A node's connections to another node are redirected to that node's stand-in, where the proxies listen. They
 * connect onward from the stand-in of the first node, which the receiver translates back.
 *
 *   n1 --> stand-in of n2 (proxies) stand-in of n1 --> n2
 *
 * So the addresses name both nodes of a connection, and a cut still drops the packets of both halves.
 */
import type { TcpNetConnectOpts } from 'node:net'
import type { Link } from '../../interfaces/controls.ts'
import type { NodeId } from '../../interfaces/system.ts'

/** A node on the bridge. */
export interface Place {
  readonly id: NodeId
  readonly host: string
  readonly hostname?: string
  readonly port: Readonly<Record<string, number>>
}

/** The nodes of a connection, and the addresses that the proxies try in order. */
export interface Route extends Link {
  readonly targets: readonly TcpNetConnectOpts[]
}

export const standInOf = (host: string): string => host.replace(/\d+$/, (last) => String(100 + Number(last)))

/** The IPv6 address beside an IPv4 address on the bridge. It exists only within the namespaces. */
export const ipv6Of = (host: string): string => `fd00:fa17::${host.split('.').at(-1)}`

interface Accepted {
  readonly localAddress?: string | undefined
  readonly localPort?: number | undefined
  readonly remoteAddress?: string | undefined
}

/** Returns `undefined` unless the connection leads from a node to a stand-in. */
export function routeOf(places: readonly Place[], accepted: Accepted): Route | undefined {
  const { localAddress = '', localPort: port = 0, remoteAddress = '' } = accepted
  const is = (address: string, host: string): boolean => [host, `::ffff:${host}`, ipv6Of(host)].includes(address)
  const from = places.find(({ host }) => is(remoteAddress, host))
  const to = places.find(({ host }) => is(localAddress, standInOf(host)))
  if (from === undefined || to === undefined) return undefined
  const ipv4 = { host: to.host, port, localAddress: standInOf(from.host) }
  const ipv6 = { host: ipv6Of(to.host), port, localAddress: ipv6Of(standInOf(from.host)) }
  // Without the proxies, a node that is refused at one address of `localhost` would try the other.
  return { from: from.id, to: to.id, targets: localAddress.includes('.') ? [ipv4, ipv6] : [ipv6, ipv4] }
}

/** The rules of a node's chain `out` that redirect its connections. `isAtLoopback`: also those to localhost. */
export function redirections(
  node: Place,
  others: readonly Place[],
  family: 'ip' | 'ip6',
  isAtLoopback: boolean,
): string {
  const addressOf = family === 'ip' ? (host: string) => host : ipv6Of
  const loopback = family === 'ip' ? '127.0.0.1' : '::1'
  const own = Object.values(node.port)
  const rule = (address: string, ports: readonly number[], { host }: Place): string[] =>
    ports.length > 0 ? [`${family} daddr ${address} tcp dport { ${ports} } dnat to ${addressOf(standInOf(host))}`] : []
  return others
    .flatMap((other) => {
      const ports = [...new Set(Object.values(other.port))]
      const atLoopback = isAtLoopback ? ports.filter((port) => !own.includes(port)) : []
      return [...rule(addressOf(other.host), ports, other), ...rule(loopback, atLoopback, other)]
    })
    .join('\n')
}

/** The packets on the bridge that belong to a link: those from its sender to the proxies, and from these onward. */
export function proxiedPackets(from: Place, to: Place): string[] {
  const [sender, receiver] = [standInOf(from.host), standInOf(to.host)]
  return [
    `iifname ${from.id} ip daddr ${receiver}`,
    `iifname ${from.id} ip6 daddr ${ipv6Of(receiver)}`,
    `oifname ${to.id} ip saddr ${sender}`,
    `oifname ${to.id} ip6 saddr ${ipv6Of(sender)}`,
  ].map((match) => `${match} meta l4proto tcp`)
}

/**
 * Bare acknowledgements reach the proxies also during a cut. The proxies pass none of them on. If the last one of a
 * handshake were lost, the connection could be accepted long after its process had died, and be taken for one of the next.
 */
export const bareAcknowledgements = 'tcp flags == ack meta length <= 100'
