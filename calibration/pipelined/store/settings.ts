/** The arguments of a node, each as `name=value`, and its timeouts. */
import { type BugName, bugs } from '../bugs.ts'

export interface Address {
  readonly host: string
  readonly port: number
}

export const me = argument('id')
export const directory = argument('dir')
export const httpAddress = addressOf(argument('http'))
export const raftAddress = addressOf(argument('raft'))
/** The address of each other node, by its name. The members never change. */
export const peers = new Map(
  argument('peers')
    .split(',')
    .filter(Boolean)
    .map((peer) => {
      const [name = '', address = ''] = peer.split('@')
      return [name, addressOf(address)]
    }),
)
export const quorum = Math.floor((peers.size + 1) / 2) + 1

const bug = argument('bug')
if (bug !== 'none' && !Object.hasOwn(bugs, bug)) throw new Error(`${bug} is not a bug in bugs.ts`)

export const hasBug = (name: BugName): boolean => bug === name
export const snapshotEvery = Number(argument('snapshotEvery'))
/** The number of entries before a snapshot that stay in the log for slow followers. */
export const trailingLogs = Number(argument('trailingLogs'))

export const heartbeatMs = 100
/** The shortest election timeout. The longest is twice as long. */
export const electionMs = 300
/** A leader steps down after this time without contact to a quorum. Reads do not rely on it. */
export const leaderLeaseMs = 1000
export const rpcTimeoutMs = 1000

export const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

function argument(name: string): string {
  const word = process.argv.find((each) => each.startsWith(`${name}=`))
  if (word === undefined) throw new Error(`the argument ${name}=VALUE is missing`)
  return word.slice(name.length + 1)
}

function addressOf(text: string): Address {
  const [host = '', port] = text.split(':')
  return { host, port: Number(port) }
}
