/**
 * Reads the kernel's tables of TCP sockets. To list the connections of any network, the kernel walks through a hash table
 * of the whole machine, which takes milliseconds. Checks that poll must therefore read as little as possible.
 */

import { readdirSync, readFileSync, readlinkSync, readSync } from 'node:fs'
import { openedFile } from '../../base/open-file.ts'
import type { Address } from './messages.ts'

type Pid = number | 'self'

interface Socket {
  /** In hexadecimal, as in the table. */
  readonly address: string
  readonly port: number
  readonly isListening: boolean
  readonly inode: string
}

/** Whether a server accepts connections at this IPv4 address or at `::1`. */
export function isListening({ host, port }: Address): boolean {
  return isListeningAtAny([host], port)
}

/** The same for one of several addresses, in the network of the process `pid`. It reads the tables only once. */
export function isListeningAtAny(hosts: readonly string[], port: number, pid: Pid = 'self'): boolean {
  const wanted = ['00000000', ...hosts.map(hexOf)]
  return listenersOf(pid).some((socket) => socket.port === port && wanted.some((end) => socket.address.endsWith(end)))
}

function hexOf(host: string): string {
  const [a = 0, b = 0, c = 0, d = 0] = host.split('.').map(Number)
  return host === '::1' ? `${'0'.repeat(24)}01000000` : Buffer.of(d, c, b, a).toString('hex').toUpperCase()
}

/** The ports on which servers listen in the network of a process. */
export function listeningPorts(pid: number): readonly number[] {
  return [...new Set(listenersOf(pid).map(({ port }) => port))]
}

/** Whether the process itself listens on a TCP port. `undefined` if it has exited, or belongs to another user. */
export function ownsListener(pid: number): boolean | undefined {
  try {
    const directory = `/proc/${pid}/fd`
    const files = readdirSync(directory).map((fd) => unlessMissing(() => readlinkSync(`${directory}/${fd}`)))
    const listeners = tables.flatMap(({ table }) => readListeners(`/proc/${pid}/net/${table}`))
    return listeners.some(({ inode }) => files.includes(`socket:[${inode}]`))
  } catch {
    return undefined
  }
}

/** The local ports of all sockets in the network of this process. */
export function usedPorts(): ReadonlySet<number> {
  const sockets = tables.flatMap(({ table }) => socketsIn(textOf(`/proc/self/net/${table}`)))
  return new Set(sockets.map(({ port }) => port))
}

/** A kernel without IPv6 has only the first one. */
const tables = [
  { table: 'tcp', counters: 'sockstat' },
  { table: 'tcp6', counters: 'sockstat6' },
]
/** One socket may close while another opens, which leaves their number unchanged. */
const trustedMs = 500
const forgottenMs = 60_000
const known = new Map<string, { readonly inUse: string; readonly timeMs: number; readonly sockets: Socket[] }>()

/** The table of a node's own network is read again only if the number of its sockets has changed, or after a while. */
function listenersOf(pid: Pid): Socket[] {
  if (pid === 'self') return tables.flatMap(({ table }) => readListeners(`/proc/self/net/${table}`))
  const timeMs = performance.now()
  for (const [path, entry] of known) if (timeMs - entry.timeMs > forgottenMs) known.delete(path)
  return tables.flatMap(({ table, counters }) => {
    const path = `/proc/${pid}/net/${table}`
    const [, inUse = ''] = /^TCP6?: inuse (\d+)/m.exec(textOf(`/proc/${pid}/net/${counters}`)) ?? []
    const last = known.get(path) ?? { inUse: '0', timeMs, sockets: [] }
    const isCurrent = inUse !== '' && inUse === last.inUse && timeMs - last.timeMs < trustedMs
    const entry = isCurrent ? last : { inUse, timeMs, sockets: readListeners(path) }
    known.set(path, entry)
    return entry.sockets
  })
}

const chunk = Buffer.alloc(2048)

/** The table begins with the listening sockets, so it is read only up to the first connection. */
function readListeners(path: string): Socket[] {
  using file = unlessMissing(() => openedFile(path))
  if (file === undefined) return []
  let text = ''
  for (;;) {
    const length = readSync(file.fd, chunk)
    text += chunk.toString('latin1', 0, length)
    const sockets = socketsIn(text)
    const listeners = sockets.filter((socket) => socket.isListening)
    if (length === 0 || listeners.length < sockets.length) return listeners
  }
}

function socketsIn(text: string): Socket[] {
  const rows = text.matchAll(/^ *\d+: ([0-9A-F]+):([0-9A-F]{4}) [0-9A-F]+:[0-9A-F]{4} (..)(?: +\S+){5} +(\d+) /gm)
  return Array.from(rows, ([, address = '', port = '', state, inode = '']) => ({
    address,
    port: Number.parseInt(port, 16),
    isListening: state === '0A',
    inode,
  }))
}

function textOf(path: string): string {
  return unlessMissing(() => readFileSync(path, 'latin1')) ?? ''
}

/** The files of a process vanish when it exits, also between a check that they exist and their opening. */
function unlessMissing<Result>(open: () => Result): Result | undefined {
  try {
    return open()
  } catch (error) {
    if (['ENOENT', 'ESRCH', 'ENXIO'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined
    throw error
  }
}
