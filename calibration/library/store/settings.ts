/** The arguments of a node, each as `name=value`, and its timeouts. */
import { allBugs, type BugName } from '../bugs.ts'

export const me = argument('id')
export const directory = argument('dir')
export const ownAddress = argument('listen')
/** The address of each other node, by its id. */
export const peers = new Map(
  argument('peers')
    .split(',')
    .filter(Boolean)
    .map((peer) => {
      const [id = '', address = ''] = peer.split('@')
      return [id, address]
    }),
)
export const majority = Math.floor((peers.size + 1) / 2) + 1

const bug = argument('bug')
if (bug !== 'none' && !Object.hasOwn(allBugs, bug)) throw new Error(`${bug} is not a bug in bugs.ts`)

export const hasBug = (name: BugName): boolean => bug === name
export const usesLease = argument('reads') === 'lease' || bug.startsWith('lease-')
export const relaysWrites = argument('relay') === 'true' || bug.startsWith('relay-')
export const snapshotEvery = Number(argument('snapshotEvery'))
export const chunksPerSnapshot = Number(argument('chunks'))

export const tickMs = 100
export const electionMs = 400
export const leaseMs = 300
export const rpcMs = Number(argument('rpcMs'))

export const now = (): number => performance.now()

function argument(name: string): string {
  const word = process.argv.find((each) => each.startsWith(`${name}=`))
  if (word === undefined) throw new Error(`the argument ${name}=VALUE is missing`)
  return word.slice(name.length + 1)
}
