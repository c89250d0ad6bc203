/** The nodes of `txn-node.ts`, which serve Maelstrom's transactions. */
import { fileURLToPath } from 'node:url'
import type { MaelstromDefinition } from '../../index.ts'

const program = fileURLToPath(new URL('./txn-node.ts', import.meta.url))

export default {
  protocol: 'maelstrom',
  workload: 'txn-rw-register',
  options: {
    layout: { summary: 'replicas or primary', default: 'replicas' },
    bug: { summary: 'none, no-replication, keeps-aborted or mixes-writes', default: 'none' },
  },
  start: ({ options }) => [process.execPath, program, String(options.layout), String(options.bug)],
} satisfies MaelstromDefinition
