/**
 * A store inside the controller, so that a run reaches millions of operations within minutes. Its only node is an idle
 * process. When the controller exits, it prints its processor time and its peak memory.
 */
import type { TxnPart } from '../../cluster/interfaces/operation.ts'
import { type DefinedNode, defineSystem } from '../../index.ts'

const values = new Map<string, string | number>()
const lists = new Map<string, readonly number[]>()
let reads = 0

process.on('exit', () => {
  const { maxRSS, systemCPUTime, userCPUTime } = process.resourceUsage()
  const seconds = Math.round((systemCPUTime + userCPUTime) / 1e6)
  console.log(`controller: ${seconds} s of processor time, ${Math.round((maxRSS * 1024) / 1e6)} MB at its peak`)
})

export default defineSystem<DefinedNode['options']>({
  summary: 'a store in the memory of the controller',
  nodes: 1,
  hosts: false,
  retries: true, // This store responds while its node is unreachable, which would be taken for a retry.
  options: { wrongRead: { summary: 'the number of a read that returns a value that was never written', default: 0 } },
  ports: { idle: 'clients' },
  start: ({ port }) => [
    process.execPath,
    '-e',
    `net.createServer((each) => each.destroy()).listen(${port.idle}, '127.0.0.1')`,
  ],
  connect: ({ options }) => options,
  operations: {
    read: ({ wrongRead }, key) => (++reads === wrongRead ? -1 : values.get(key)),
    write: (_, key, value) => values.set(key, value),
    delete: (_, key) => values.delete(key),
    append: (_, key, text) => values.set(key, `${values.get(key) ?? ''}${text}`),
    add: (_, key, amount) => values.set(key, Number(values.get(key) ?? 0) + amount),
    cas(_, key, from, to) {
      const isExpected = (values.get(key) ?? null) === from
      if (isExpected) values.set(key, to)
      return isExpected
    },
    txn: (_, parts) => parts.map(execute),
  },
})

function execute(part: TxnPart): TxnPart {
  const [f, key, item] = part
  const list = lists.get(key) ?? []
  if (f === 'r') return [f, key, list]
  lists.set(key, [...list, item])
  return part
}
