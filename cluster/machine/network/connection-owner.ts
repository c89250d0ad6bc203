/**
 * Finds the node that has made a connection. Many systems know one address for each node, so all peers connect to the
 * same port of a proxy. The kernel's table of connections names the socket, and `/proc/PID/fd` its process.
 *
 * Reading a table, or looking for the processes of one node, takes several milliseconds. So all connections that wait
 * share one lookup, and processes are searched only for a socket that is open and that no known process has.
 */
import { closeSync, existsSync, openSync, readdirSync, readlinkSync, readSync } from 'node:fs'
import type { Endpoint } from '../../interfaces/controls.ts'
import type { NodeId } from '../../interfaces/system.ts'
import { processTree } from '../processes/process-tree.ts'

/** The two ports of a connection on this machine, as its listening end sees them. */
export interface PortPair {
  readonly localPort: number
  readonly remotePort: number
}

/** How to find the processes of a node, see `processTree`. */
export interface NodeProcesses {
  readonly pids: readonly number[]
  readonly directory: string
}

interface Question {
  /** The ports as the table shows them for the client's end. */
  readonly row: string
  answer(owner: Endpoint | undefined): void
}

/** A lookup stops all proxies, so the next one waits this many times its duration. Its connections wait too. */
const pauseFactor = 4
const maxPauseMs = 40

export class ConnectionOwners {
  /** Each node with the processes that were found when they were last looked up. */
  readonly #nodes = new Map<NodeId, NodeProcesses & { tree: readonly number[] }>()
  #waiting: Question[] = []
  /** The table that had the last socket comes first. Java uses sockets of IPv6 for all connections. */
  #tables = ['tcp', 'tcp6']
  #nextLookupMs = 0
  /** Whether a connection was closed before it was found. Lookups must then be as early as possible. */
  #hasMissed = false

  /** Replaces the earlier processes of the node. */
  set(node: NodeId, { directory, pids }: NodeProcesses): void {
    this.#nodes.set(node, { directory, pids, tree: pids })
  }

  /** All living processes of all nodes. */
  processes(): number[] {
    return [...this.#nodes.values()].flatMap(({ directory, pids }) => processTree(pids, directory))
  }

  /** Whether a process that was started for the node has ended, which ends the node. */
  isDead(node: NodeId): boolean {
    return this.#nodes.get(node)?.pids.some((pid) => !existsSync(`/proc/${pid}`)) ?? false
  }

  /** Returns `clients` for a process outside the system, and `undefined` if the connection was closed already. */
  find({ localPort, remotePort }: PortPair): Promise<Endpoint | undefined> {
    return new Promise((answer) => {
      // Node.js accepts one connection in each turn of its loop. The timer lets it accept all that wait.
      if (this.#waiting.push({ row: `${hex(remotePort)} ${hex(localPort)}`, answer }) === 1)
        setTimeout(() => this.#answerAll(), this.#hasMissed ? 1 : Math.max(1, this.#nextLookupMs - performance.now()))
    })
  }

  #answerAll(): void {
    const startMs = performance.now()
    const strangers = this.#answerKnown(this.#waiting.splice(0))
    this.#nextLookupMs = performance.now() + Math.min(pauseFactor * (performance.now() - startMs), maxPauseMs)
    if (strangers.length === 0) return
    for (const each of this.#nodes.values()) each.tree = processTree(each.pids, each.directory)
    for (const { answer } of this.#answerKnown(strangers)) answer('clients')
  }

  /**
   * Returns the connections that no known process has. The sockets of the processes are listed first, so a connection that
   * is still open in the table was also open in that list.
   */
  #answerKnown(questions: readonly Question[]): Question[] {
    const owners = new Map<string, Endpoint>()
    for (const [node, { tree }] of this.#nodes) for (const inode of tree.flatMap(socketsOf)) owners.set(inode, node)
    const inodes = this.#inodesOf(questions.map(({ row }) => row))
    return questions.filter(({ row, answer }) => {
      const inode = inodes.get(row) ?? closed
      // The parent is the controller, whose clients may follow a redirect to a proxy.
      const owner = owners.get(inode) ?? (socketsOf(process.ppid).includes(inode) ? 'clients' : undefined)
      if (owner === undefined && inode !== closed) return true
      if (owner === undefined) this.#hasMissed = true
      answer(owner)
      return false
    })
  }

  #inodesOf(rows: readonly string[]): Map<string, string> {
    const inodes = new Map<string, string>()
    // The state 06 is TIME_WAIT.
    const wanted = new RegExp(
      `:(${rows.map((row) => row.replace(' ', ' \\w+:')).join('|')}) (?!06)(?:\\S+ +){6}(\\d+) `,
      'g',
    )
    for (const table of this.#tables) {
      for (const lines of linesOf(table)) {
        for (const [, ports = '', inode = closed] of lines.matchAll(wanted)) {
          const row = ports.replace(/ \w+:/, ' ')
          if (!inodes.has(row)) inodes.set(row, inode)
        }
        if (!rows.every((row) => inodes.has(row))) continue
        if (table !== this.#tables[0]) this.#tables = this.#tables.toReversed()
        return inodes
      }
    }
    return inodes
  }
}

/** The inode of a socket that no process has. */
const closed = '0'

/** Reads one of the kernel's tables only as far as the caller asks, many lines at a time. */
function* linesOf(table: string): Generator<string> {
  let file: number
  try {
    file = openSync(`/proc/net/${table}`, 'r')
  } catch {
    return // A kernel without IPv6 has no `tcp6`.
  }
  try {
    const buffer = Buffer.allocUnsafe(65_536)
    let rest = ''
    for (let count = readSync(file, buffer); count > 0; count = readSync(file, buffer)) {
      const text = rest + buffer.toString('latin1', 0, count)
      const end = text.lastIndexOf('\n') + 1
      yield text.slice(0, end)
      rest = text.slice(end)
    }
  } finally {
    closeSync(file)
  }
}

function hex(port: number): string {
  return port.toString(16).toUpperCase().padStart(4, '0')
}

/** The inodes of the sockets of a process. */
function socketsOf(pid: number): string[] {
  const directory = `/proc/${pid}/fd`
  try {
    return readdirSync(directory).flatMap((fd) => /^socket:\[(\d+)\]$/.exec(linkOf(`${directory}/${fd}`))?.[1] ?? [])
  } catch {
    return [] // The process has ended.
  }
}

function linkOf(path: string): string {
  try {
    return readlinkSync(path)
  } catch {
    return '' // The file was closed after the directory had been read.
  }
}
