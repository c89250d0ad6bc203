/** Carries TCP connections between the network of the nodes and the tester's machine. */
import { existsSync, readFileSync } from 'node:fs'
import { connect, type Socket, type TcpNetConnectOpts } from 'node:net'
import type { Address } from './messages.ts'

/** Connects to the address, and passes data, ends and resets on in both directions. Returns the new connection. */
export function relay(client: Socket, to: TcpNetConnectOpts): Socket {
  const server = connect({ ...to, allowHalfOpen: true, noDelay: true })
  client.allowHalfOpen = true
  client.pipe(server)
  server.pipe(client)
  client.on('error', () => server.resetAndDestroy())
  server.on('error', () => client.resetAndDestroy())
  return server
}

/** Where a server is reached that listens on all addresses or on the loopback, by its address in the kernel's tables. */
const reachedAt: Readonly<Record<string, string>> = {
  '00000000': '127.0.0.1',
  '0100007F': '127.0.0.1',
  '00000000000000000000000000000000': '127.0.0.1',
  '00000000000000000000000001000000': '::1',
  '0000000000000000FFFF00000100007F': '127.0.0.1',
}

/** The servers that programs on this machine reach as `localhost`, by their ports. It reads tables and connects to none. */
export function localServers(): ReadonlyMap<number, Address> {
  const servers = new Map<number, Address>()
  for (const table of ['/proc/net/tcp6', '/proc/net/tcp'].filter(existsSync)) {
    // The state 0A is LISTEN.
    for (const [, address = '', hex = ''] of readFileSync(table, 'utf8').matchAll(/: (\w+):(\w+) \w+:\w+ 0A /g)) {
      const [host, port] = [reachedAt[address], Number.parseInt(hex, 16)]
      if (host !== undefined) servers.set(port, { host, port })
    }
  }
  return servers
}
