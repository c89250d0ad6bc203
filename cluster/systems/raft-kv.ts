/**
 * The systems of this project: our own Raft store, and two small ones that test the tester. Their code is loaded only
 * when one of them runs.
 */

import { hiddenByTcp } from '../local/unsupported-faults.ts'
import { raftKvOptions, staleReplicaOptions } from '../raft-kv/node/options.ts'
import type { SystemKind, UnsupportedFaults } from '../system-kind.ts'

export { bugs } from '../raft-kv/bugs/index.ts'
export { drawOptions } from '../raft-kv/node/options.ts'

const notMarked = 'these nodes mark their own crash points, and have none at writes and renames'
const tracedPoints: UnsupportedFaults = {
  'crash-point:before-write': notMarked,
  'crash-point:before-rename': notMarked,
}

/** The built-in Raft key-value store, which can have the known bugs. */
export const raftKvSystem = builtInSystem('raft-kv', 'peers', {
  summary: 'a key-value store replicated by Raft',
  nodes: { default: 5, min: 1, max: 9 },
  options: raftKvOptions,
  supportsBugs: true,
  hasMembers: true,
  movesLeader: true,
  hasSessions: true,
  // Shorter time-outs, as in simulation, would only replace leaders all the time on a busy machine.
  vary: {
    nodes: [3, 3, 5],
    options: {
      preVote: [true, false],
      checkQuorum: [true, false],
      maxEntriesPerAppend: [1, 4, 64],
      snapshotEvery: [20, 60, 500],
      keepEntries: [0, 10, 50],
    },
  },
})

/** One node, trivially correct. It has no peers, so faults cut it off from its clients. */
export const singleCopySystem = builtInSystem('single-copy', 'clients', {
  summary: 'a single node with a log; trivially correct',
  nodes: { default: 1, min: 1, max: 1 },
  options: {},
  supportsBugs: false,
  withoutFaults: () => ({
    ...hiddenByTcp,
    ...tracedPoints,
    'crash-point:before-snapshot': 'the node takes no snapshots',
    'crash-point:after-snapshot': 'the node takes no snapshots',
  }),
})

/** Asynchronous replication, wrong on purpose. */
export const staleReplicaSystem = builtInSystem('stale-replica', 'peers', {
  summary: 'asynchronous replication with reads from every node; deliberately incorrect',
  nodes: { default: 3, min: 2, max: 9 },
  options: staleReplicaOptions,
  supportsBugs: false,
})

/** The faults that have no effect on a single node. */
const withoutPeers: UnsupportedFaults = {
  partition: 'a single node has no links to other nodes',
  weather: 'a single node has no links to other nodes',
  'crash-point:before-send': 'a single node sends no messages',
  'crash-point:after-send': 'a single node sends no messages',
}

/** A system whose nodes run a program of this project. It works in both modes. */
function builtInSystem(
  program: 'raft-kv' | 'single-copy' | 'stale-replica',
  links: 'peers' | 'clients',
  rest: Omit<SystemKind, 'real' | 'simulatedLinks' | 'operations'>,
): SystemKind {
  return {
    withoutFaults: (_options, nodes) => ({
      'disk:truncate': 'these nodes cannot distinguish a truncated log from one that a crash left incomplete',
      ...tracedPoints,
      ...(nodes === 1 ? withoutPeers : {}),
    }),
    ...rest,
    operations: ['read', 'write', 'delete', 'append', 'cas', 'txn'],
    async real(setup) {
      const { auditTraces, childEntry } = await import('../raft-kv/index.ts')
      const { realSystem } = await import('../local/program-runner.ts')
      return realSystem({ ...setup, program, links, childEntry, audit: auditTraces })
    },
    simulatedLinks: links,
  }
}
