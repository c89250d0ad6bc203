/** Free ports for programs that cannot choose one and report it. */
import { randomInt } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { tryLock } from '../base/lock.ts'
import type { Address } from './messages.ts'

/** The system gives ports above these to outgoing connections, so a restarted node might find its port taken. */
const range = { from: 10_000, to: 32_000 }

/**
 * The nodes of a concurrent run may be dead or not started yet, so their ports look free. Each process therefore locks a
 * block of ports, and uses it up before it takes another. It keeps the locks of its last blocks.
 */
const blockSize = 100
const keptBlocks = 3
const locks: (() => void)[] = []
let block: number[] = []
/** The ports that this process returned last. */
let recent: readonly number[] = []

/** Returns ports that no socket on this machine uses now. */
export function freePorts(count: number): number[] {
  const used = localPorts('self')
  const ports = new Set<number>()
  while (ports.size < count) {
    const port = block.pop()
    if (port === undefined) block = nextBlock()
    else if (!used.has(port) && !recent.includes(port)) ports.add(port)
  }
  recent = [...ports, ...recent].slice(0, 1000)
  return [...ports]
}

/** If other processes have locked all blocks, it shares one. The ports are shuffled, so that no program relies on their order. */
function nextBlock(): number[] {
  const blocks = (range.to - range.from) / blockSize
  const first = randomInt(blocks)
  let from = 0
  for (let at = first, unlock: (() => void) | undefined; unlock === undefined && at < first + blocks; at++) {
    from = range.from + (at % blocks) * blockSize
    unlock = tryLock(`ports-${from}`)
    if (unlock !== undefined && locks.push(unlock) > keptBlocks) locks.shift()?.()
  }
  const ports: number[] = []
  for (let at = 0; at < blockSize; at++) ports.splice(randomInt(at + 1), 0, from + at)
  return ports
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
