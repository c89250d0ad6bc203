/** The programs that a node can run, by name. */

import { fileURLToPath } from 'node:url'
import type { NodeProgram } from '../../interfaces/program/program.ts'
import { raftKv } from './raft-kv.ts'
import { singleCopy } from './single-copy.ts'
import { staleReplica } from './stale-replica.ts'

export const programs = {
  'raft-kv': raftKv,
  'single-copy': singleCopy,
  'stale-replica': staleReplica,
} satisfies Record<string, NodeProgram>

/** The script that a node's process runs. */
export const childEntry = fileURLToPath(new URL('./child.ts', import.meta.url))
