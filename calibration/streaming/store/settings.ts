/** The arguments of a node, each as `--name value`, and its timeouts and limits. */
import assert from 'node:assert'
import { allBugs, type BugName } from '../bugs.ts'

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
    .map((peer) => {
      const [name = '', address = ''] = peer.split('=')
      return [name, addressOf(address)]
    }),
)
export const quorum = Math.floor((peers.size + 1) / 2) + 1

const bug = argument('bug')
assert(bug === 'none' || Object.hasOwn(allBugs, bug), `unknown bug ${bug}`)

export const hasBug = (name: BugName): boolean => bug === name

export const tickMs = 50
export const heartbeatTicks = 2
/** The shortest election timeout. The longest is twice as long. */
export const electionTicks = 10
/** The leader probes a follower again after this many ticks without an acknowledgement. */
export const stallTicks = 10
/** The most appends in flight to one follower. */
export const windowSize = 16
/** The most entries in one append. */
export const batchSize = 8
export const snapshotEvery = 30
/** The number of entries before its snapshot that a leader keeps. Followers keep no such entries. */
export const trailingEntries = 10
export const segmentBytes = 2048
export const connectTimeoutMs = 1000
export const idleLinkMs = 2000
export const requestTimeoutMs = 3000

function argument(name: string): string {
  const at = process.argv.indexOf(`--${name}`)
  const value = process.argv[at + 1]
  assert(at >= 0 && value !== undefined, `the argument --${name} VALUE is missing`)
  return value
}

function addressOf(text: string): Address {
  const [host = '', port] = text.split(':')
  return { host, port: Number(port) }
}
