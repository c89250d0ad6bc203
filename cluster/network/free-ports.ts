/** Free ports for programs that cannot choose one and report it. */
import { randomInt } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import type { Address } from './messages.ts'

/** The system gives ports above these to outgoing connections, so a restarted node might find its port taken. */
const range = { from: 10_000, to: 32_000 }

/** The ports that were returned last. The nodes of a concurrent run may be dead, or not started yet. */
let recent: readonly number[] = []

/** Returns ports that no socket on this machine uses now. */
export function freePorts(count: number): number[] {
  const used = localPorts('self')
  const ports = new Set<number>()
  while (ports.size < count) {
    const port = randomInt(range.from, range.to)
    if (!used.has(port) && !recent.includes(port)) ports.add(port)
  }
  recent = [...ports, ...recent].slice(0, 1000)
  return [...ports]
}

/** Whether a server accepts connections at this IPv4 address or at `::1`, in the network of the process `pid`. */
export function isListening({ host, port }: Address, pid: number | 'self' = 'self'): boolean {
  const [a = 0, b = 0, c = 0, d = 0] = host.split('.').map(Number)
  const address = host === '::1' ? `${'0'.repeat(24)}01000000` : Buffer.of(d, c, b, a).toString('hex').toUpperCase()
  return localPorts(pid, `[0-9A-F]*(?:${address}|00000000)`, '0A').has(port)
}

/** The ports on which servers listen in the network of a process. */
export function listeningPorts(pid: number): readonly number[] {
  return [...localPorts(pid, undefined, '0A')]
}

/** The ports of all sockets, or of those with an address and state as in the kernel's table. */
function localPorts(pid: number | 'self', address = '[0-9A-F]+', state = '..'): ReadonlySet<number> {
  const pattern = new RegExp(`^ *\\d+: ${address}:([0-9A-F]{4}) [0-9A-F]+:[0-9A-F]{4} ${state} `, 'gm')
  const ports = new Set<number>()
  for (const table of [`/proc/${pid}/net/tcp`, `/proc/${pid}/net/tcp6`]) {
    if (!existsSync(table)) continue // A kernel without IPv6 has only the first one.
    for (const [, port = ''] of readFileSync(table, 'latin1').matchAll(pattern)) ports.add(Number.parseInt(port, 16))
  }
  return ports
}
