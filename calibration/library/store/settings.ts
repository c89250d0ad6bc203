/** The arguments of a node, each as `name=value`, and its timeouts. */
import { allBugs, type BugName } from '../bugs.ts'

/** A founder's member id is the name of its node, such as `n3`. A node that joins adds a generation, as in `n3.1`. */
export const me = argument('id')
export const nameOf = (id: string): string => id.replace(/\..*/, '')
export const ownName = nameOf(me)
export const directory = argument('dir')
export const ownAddress = argument('listen')
/** The address of each other node, member or not, by its name. */
export const peers = new Map(
  argument('peers')
    .split(',')
    .filter(Boolean)
    .map((peer) => {
      const [name = '', address = ''] = peer.split('@')
      return [name, address]
    }),
)

const bug = argument('bug')
if (bug !== 'none' && !Object.hasOwn(allBugs, bug)) throw new Error(`${bug} is not a bug in bugs.ts`)

export const hasBug = (name: BugName): boolean => bug === name
export const usesLease = argument('reads') === 'lease' || bug.startsWith('lease-')
export const relaysWrites = argument('relay') === 'true' || bug.startsWith('relay-')
export const joinsByItself = process.argv.includes('joins=itself')
export const snapshotEvery = Number(argument('snapshotEvery'))
export const chunksPerSnapshot = Number(argument('chunks'))

/** The shortest election timeout. The longest is twice as long. */
export const electionMs = Number(argument('electionMs', '400'))
export const tickMs = electionMs / 4
export const leaseMs = electionMs - tickMs
export const rpcMs = Number(argument('rpcMs'))

export const now = (): number => performance.now()

function argument(name: string, byDefault?: string): string {
  const value = process.argv.find((each) => each.startsWith(`${name}=`))?.slice(name.length + 1) ?? byDefault
  if (value === undefined) throw new Error(`the argument ${name}=VALUE is missing`)
  return value
}
