/**
 * The systems of this project: our own Raft store, and two small ones that test the tester. Their code is loaded only
 * when one of them runs.
 */

import type { Control } from '../interfaces/fault.ts'
import type { ClusterSettings, Reasons, SearchRanges, SimulatedRuntime } from '../interfaces/runtime.ts'
import { allReports, type SystemKind } from '../interfaces/system-kind.ts'
import { bugs } from '../raft-kv/bugs/index.ts'
import { raftKvOptions, staleReplicaOptions } from '../raft-kv/node/options.ts'
import { search } from '../raft-kv/search.ts'
import { attemptsPerTimeout } from '../runtimes/session-client.ts'
import { basicControls, fixedCluster, hiddenByTcp, noLinks, whyNoUpgrade } from '../runtimes/unsupported-faults.ts'

export { bugs }

const notMarked = 'these nodes mark their own crash points, and have none at writes and renames'
const noSnapshots = bothSnapshotPoints('these nodes take no snapshots')
const noSignals = 'simulated nodes get no signals, so it needs real processes'
const notTruncated = {
  'disk:truncate': 'these nodes cannot distinguish a truncated log from one that a crash left incomplete',
}

/** The controls that have no effect on a single node. */
const withoutPeers: Reasons = {
  links: noLinks,
  weather: noLinks,
  'crashPoint:before-send': 'a single node sends no messages',
  'crashPoint:after-send': 'a single node sends no messages',
}

/** The built-in Raft key-value store, which can have the known bugs. */
export const raftKvSystem = builtInSystem({
  program: 'raft-kv',
  links: 'peers',
  unsupported: ({ nodes, options }) => ({
    ...notTruncated,
    ...(nodes === 1 && withoutPeers),
    ...(options.snapshotEvery === 0 && noSnapshots),
  }),
  search,
  summary: 'a key-value store replicated by Raft',
  protocol: 'raft',
  audit: false, // The traces show more.
  nodes: { default: 5, min: 1, max: 9 },
  options: raftKvOptions,
  bugs,
  sessions: { attempts: attemptsPerTimeout },
  frequentSnapshots: { options: { snapshotEvery: 20, keepEntries: 0 } },
  hasOpenSize: true,
  payloads: { isDrawn: true },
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
export const singleCopySystem = builtInSystem({
  program: 'single-copy',
  links: 'clients',
  unsupported: () => ({ ...fixedCluster, ...hiddenByTcp, ...noSnapshots }),
  summary: 'a single node with a log; trivially correct',
  nodes: { default: 1, min: 1, max: 1 },
  options: {},
  lacks: ['snapshots'],
})

/** Asynchronous replication, wrong on purpose. */
export const staleReplicaSystem = builtInSystem({
  program: 'stale-replica',
  links: 'peers',
  unsupported: () => ({ ...fixedCluster, ...notTruncated }),
  summary: 'asynchronous replication with reads from every node; deliberately incorrect',
  nodes: { default: 3, min: 2, max: 9 },
  options: staleReplicaOptions,
  lacks: ['failover', 'snapshots', 'disk', 'crash points'],
})

const onlySyncs = 'a simulated black box has crash points only at syncs'
const notImitated = 'the simulated black box does not imitate it'

/** Simulates the Raft store, and shows of it only what a definition shows of real processes. */
export const blackBoxRuntime: SimulatedRuntime = {
  isImitation: true,
  controls: [...basicControls, 'holds', 'power', 'members'],
  reasons: ({ nodes }) => ({
    ...(nodes === 1 && withoutPeers),
    ...bothSnapshotPoints(onlySyncs),
    diskSteps: onlySyncs,
    'crashPoint:before-send': onlySyncs,
    'crashPoint:after-send': onlySyncs,
    'crashPoint:before-write': onlySyncs,
    'crashPoint:before-rename': onlySyncs,
    clock: notImitated,
    'disk:flip': notImitated,
    'disk:truncate': notImitated,
    stop: noSignals,
    upgrade: noSignals,
    leadership: fixedCluster.leadership,
    wipe: fixedCluster.wipe,
  }),
  async create(setup) {
    const { programs, simulation } = await import('../raft-kv/index.ts')
    // An empty `bug` is the default of the definition's option.
    const options = setup.options.bug === '' ? {} : setup.options
    return simulation({ ...setup, options, program: programs['raft-kv'], links: 'peers', isBlackBox: true })
  },
}

interface BuiltIn extends Omit<SystemKind, 'runtimes' | 'operations' | 'isBlackBox' | 'reports'> {
  readonly program: 'raft-kv' | 'single-copy' | 'stale-replica'
  /** The links that faults may cut. */
  readonly links: 'peers' | 'clients'
  /** Why controls do not work, in both runtimes. */
  unsupported(cluster: ClusterSettings): Reasons
  readonly search?: SearchRanges
}

/** A system whose nodes run a program of this project, as processes or in simulation. */
function builtInSystem({ program, links, unsupported, search, ...kind }: BuiltIn): SystemKind {
  const controls: readonly Control[] = [...basicControls, 'holds', 'power', 'clock', 'members', 'leadership']
  const reasons = (cluster: ClusterSettings): Reasons => ({
    'crashPoint:before-write': notMarked,
    'crashPoint:before-rename': notMarked,
    diskSteps: notMarked,
    wipe: 'its Raft does not survive the loss of a disk',
    ...unsupported(cluster),
  })
  return {
    ...kind,
    operations: ['read', 'write', 'delete', 'append', 'cas', 'txn'],
    isBlackBox: false,
    source: 'faultline',
    reports: allReports,
    usualFaults: ['partition', 'kill', 'pause', 'power', 'weather', 'clock', 'disk', 'crash-point'],
    usualWorkloads: ['register', 'append'],
    runtimes: {
      real: {
        startsNodes: true,
        isParallel: true,
        statusPath: '/status',
        controls: [...controls, 'stop', 'upgrade'],
        reasons: (cluster) => ({ ...reasons(cluster), upgrade: whyNoUpgrade(kind.options, cluster.options) }),
        async create(setup) {
          const { auditTraces, childEntry } = await import('../raft-kv/index.ts')
          const { realSystem } = await import('../runtimes/local/program-runner.ts')
          return realSystem({ ...setup, program, links, childEntry, audit: auditTraces })
        },
      },
      sim: {
        ...(search && { search }),
        controls,
        reasons: (cluster) => ({ ...reasons(cluster), ...notTruncated, stop: noSignals, upgrade: noSignals }),
        async create(setup) {
          const { programs, simulation } = await import('../raft-kv/index.ts')
          return simulation({ ...setup, program: programs[program], links })
        },
      },
    },
  }
}

function bothSnapshotPoints(reason: string): Reasons {
  return { 'crashPoint:before-snapshot': reason, 'crashPoint:after-snapshot': reason }
}
