/**
 * Finds the node that has made a connection. Many systems know one address for each node, so all peers connect to the
 * same port of a proxy. The kernel's table of connections names the socket, and `/proc/PID/fd` its process.
 */
import { readdirSync, readlinkSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { processTree } from '../processes/process-tree.ts'
import type { NodeId } from '../system/system.ts'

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

export class ConnectionOwners {
  /** Each node with the processes that were found when they were last looked up. */
  readonly #nodes = new Map<NodeId, NodeProcesses & { tree: readonly number[] }>()

  /** Replaces the earlier processes of the node. */
  set(node: NodeId, { directory, pids }: NodeProcesses): void {
    this.#nodes.set(node, { directory, pids, tree: pids })
  }

  /** All living processes of all nodes. */
  processes(): number[] {
    return [...this.#nodes.values()].flatMap(({ directory, pids }) => processTree(pids, directory))
  }

  /** Returns the node, or `undefined` if a process outside the system has made the connection, or none has it any more. */
  async find(ports: PortPair): Promise<NodeId | undefined> {
    const inode = inodeOf(await tcp(), ports) ?? inodeOf(await tcp6(), ports)
    if (inode === undefined) return undefined
    return this.#holderOf(inode) ?? this.#holderAmongNew(inode)
  }

  #holderOf(inode: string): NodeId | undefined {
    for (const [node, { tree }] of this.#nodes) if (tree.some((pid) => hasSocket(pid, inode))) return node
    return undefined
  }

  #holderAmongNew(inode: string): NodeId | undefined {
    for (const each of this.#nodes.values()) each.tree = processTree(each.pids, each.directory)
    return this.#holderOf(inode)
  }
}

/**
 * Returns a function that reads one of the kernel's tables. That takes up to 10 ms, so all that ask during one reading
 * share the next one.
 */
function tableOf(name: string): () => Promise<string> {
  let reading = Promise.resolve('')
  let next: Promise<string> | undefined
  return () => {
    next ??= reading.then(() => {
      next = undefined
      reading = readFile(`/proc/net/${name}`, 'latin1').catch(() => '') // A kernel without IPv6 has no `tcp6`.
      return reading
    })
    return next
  }
}

const tcp = tableOf('tcp')
const tcp6 = tableOf('tcp6')

/** Finds the client's end of a connection, whose ports are those of the listening end the other way round. */
function inodeOf(table: string, { localPort, remotePort }: PortPair): string | undefined {
  const client = new RegExp(
    `^ *\\d+: [0-9A-F]+:${hex(remotePort)} [0-9A-F]+:${hex(localPort)} (?:\\S+ +){6}(\\d+) `,
    'm',
  )
  const inode = client.exec(table)?.[1]
  return inode === '0' ? undefined : inode // 0: the client has closed it already.
}

function hex(port: number): string {
  return port.toString(16).toUpperCase().padStart(4, '0')
}

function hasSocket(pid: number, inode: string): boolean {
  const directory = `/proc/${pid}/fd`
  try {
    return readdirSync(directory).some((fd) => linkOf(`${directory}/${fd}`) === `socket:[${inode}]`)
  } catch {
    return false // The process has ended.
  }
}

function linkOf(path: string): string | undefined {
  try {
    return readlinkSync(path)
  } catch {
    return undefined // The file was closed after the directory had been read.
  }
}
