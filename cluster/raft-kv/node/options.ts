/** The options of our own systems. Plans, the command line and simulated swarms can set them. */

import type { OptionSpec } from '../../base/settings.ts'

export const raftKvOptions = {
  tickMs: { summary: 'length of a tick in ms', default: 25, min: 1 },
  heartbeatTicks: { summary: 'ticks between the heartbeats of a leader', default: 3, min: 1 },
  electionTicks: {
    summary: 'shortest election timeout in ticks; the longest is almost twice that',
    default: 12,
    min: 2,
  },
  voteTimeoutTicks: { summary: 'timeout of a vote request in ticks', default: 4, min: 1 },
  preVote: { summary: 'find out whether an election could succeed before raising the term', default: true },
  checkQuorum: { summary: 'a leader that does not hear from a quorum steps down', default: true },
  noopOnElection: { summary: 'a leader starts its term with an empty entry', default: true },
  maxEntriesPerAppend: { summary: 'maximum number of entries in one append request', default: 64, min: 1 },
  maxUncommittedEntries: {
    summary: 'maximum number of uncommitted proposals; further ones are refused',
    default: 1024,
    min: 1,
  },
  snapshotEvery: {
    summary: 'minimum number of entries between snapshots (0: no snapshots); the log must also outgrow the last one',
    default: 500,
  },
  snapshotChunk: { summary: 'minimum number of characters in a chunk of a snapshot', default: 500_000, min: 1 },
  keepEntries: { summary: 'entries kept before a snapshot, for followers that lag', default: 50 },
  requestTimeoutMs: { summary: 'timeout of a client request on the node, in ms', default: 5000, min: 1 },
} as const satisfies Record<string, OptionSpec>

export type RaftKvOptions = {
  readonly [Name in keyof typeof raftKvOptions]: (typeof raftKvOptions)[Name]['default'] extends boolean
    ? boolean
    : number
}

export const staleReplicaOptions = {
  lagMs: { summary: 'delay before a change is sent to the replicas, in ms', default: 100 },
} as const satisfies Record<string, OptionSpec>
