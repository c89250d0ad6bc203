/**
 * A node for Maelstrom's workloads of transactions. Its arguments are the layout and the bug.
 *
 * - `primary`: the first node executes all transactions. That is strictly serializable, but not available in a partition.
 * - `replicas`: each node executes transactions on its own registers, and gossips them. The write of the transaction with
 *   the highest Lamport timestamp wins. That is read committed and totally available (Bailis et al., VLDB 2014).
 */
import { createInterface } from 'node:readline'

type Value = number | readonly number[] | null
type Part = readonly [f: 'r' | 'w' | 'append', key: number, value: Value]

interface Version {
  readonly timestamp: number
  readonly value: Value
}

type Body = { readonly msg_id?: number } & (
  | { readonly type: 'init'; readonly node_id: string; readonly node_ids: readonly string[] }
  | { readonly type: 'txn'; readonly txn: readonly Part[] }
  | { readonly type: 'gossip'; readonly versions: readonly (readonly [number, Version])[] }
)

const [layout, bug] = process.argv.slice(2)
const versions = new Map<number, Version>()
let self = ''
let nodes: readonly string[] = []
let clock = 0
let executed = 0

function send(dest: string, body: object, src = self): void {
  console.log(JSON.stringify({ src, dest, body }))
}

function store(key: number, version: Version): void {
  const present = versions.get(key)?.timestamp ?? version.timestamp
  // With the bug, the oldest transaction wins on odd keys.
  const order = bug === 'mixes-writes' && key % 2 === 1 ? -1 : 1
  if (order * (version.timestamp - present) >= 0) versions.set(key, version)
  clock = Math.max(clock, Math.floor(version.timestamp / nodes.length))
}

function execute(parts: readonly Part[]): object {
  const timestamp = ++clock * nodes.length + nodes.indexOf(self)
  const txn = parts.map(([f, key, value]) => {
    const present = versions.get(key)?.value ?? null
    if (f === 'r') return [f, key, present]
    store(key, { timestamp, value: f === 'w' ? value : [present ?? [], value ?? []].flat() })
    return [f, key, value]
  })
  const isAborted = bug === 'keeps-aborted' && ++executed % 3 === 0
  return isAborted ? { type: 'error', code: 30, text: 'conflict' } : { type: 'txn_ok', txn }
}

function gossip(): void {
  for (const node of nodes) if (node !== self) send(node, { type: 'gossip', versions: [...versions] })
}

createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, body }: { readonly src: string; readonly body: Body } = JSON.parse(line)
  const [primary = self] = nodes
  if (body.type === 'init') {
    self = body.node_id
    nodes = body.node_ids
    if (layout === 'replicas' && bug !== 'no-replication') setInterval(gossip, 100)
    send(src, { type: 'init_ok', in_reply_to: body.msg_id })
  } else if (body.type === 'gossip') for (const [key, version] of body.versions) store(key, version)
  else if (layout === 'primary' && bug !== 'no-replication' && self !== primary) send(primary, body, src)
  else send(src, { ...execute(body.txn), in_reply_to: body.msg_id })
})
