/** Free ports for programs that cannot choose one and report it. */
import { randomInt } from 'node:crypto'
import { tryLock } from '../../base/lock.ts'
import { usedPorts } from './socket-table.ts'

/**
 * The system gives ports above these to outgoing connections, so a restarted node might find its port taken. Below them
 * lies 10080, the highest port to which `fetch` refuses to connect.
 */
const range = { from: 10_100, to: 32_000 }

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
  const used = usedPorts()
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
