/** What simulated campaigns of the Raft store draw. */

import type { Random } from '../base/random.ts'
import type { SearchRanges } from '../interfaces/runtime.ts'
import type { World } from '../interfaces/world.ts'
import type { RaftKvOptions } from './node/options.ts'

const percent = { 3: 42, 5: 42, 4: 8, 7: 5, 1: 3 }

const mixes = {
  rate: [5, 10, 20, 20, 40],
  keys: [1, 2, 4, 4, 8],
  previousReads: [0, 0.2, 0.3, 0.5],
  anyReads: [0, 0.2, 0.4],
  reads: [20, 45, 60],
  writes: [15, 30, 60],
  cas: [0, 20, 40],
  deletes: [0, 5, 15],
  appends: [30, 50, 80],
}

export const search: SearchRanges = {
  nodes: ([3, 5, 4, 7, 1] as const).flatMap((size) => Array<number>(percent[size]).fill(size)),
  durationsMs: numbers(20, 30).map((seconds) => seconds * 1000),
  clients: numbers(3, 10),
  opTimeoutsMs: [500, 1000, 1000, 2000],
  // Keys are replaced after few ops, because the time to check a key can grow faster than its history.
  workloadOptions: {
    register: { ...mixes, opsPerKey: numbers(6, 20) },
    append: { ...mixes, opsPerKey: numbers(5, 12) },
  },
  drawOptions,
  drawWorld,
}

/** Draws unusual options, as many bugs show only while some feature is off. */
function drawOptions(random: Random): Partial<RaftKvOptions> {
  const draw = (label: string): Random => random.fork(`option ${label}`)
  const heartbeatTicks = draw('heartbeatTicks').pick([1, 2, 3, 3, 4])
  // At least three heartbeats must be lost before an election starts, or leaders would be replaced all the time.
  const electionTicks = Math.max(6, heartbeatTicks * draw('electionTicks').between(3, 6))
  return {
    tickMs: draw('tickMs').pick([10, 25, 25, 40]),
    heartbeatTicks,
    electionTicks,
    voteTimeoutTicks: draw('voteTimeoutTicks').between(2, Math.max(2, Math.floor(electionTicks / 2))),
    preVote: draw('preVote').chance(0.6),
    checkQuorum: draw('checkQuorum').chance(0.6),
    maxEntriesPerAppend: draw('maxEntriesPerAppend').pick([1, 4, 64]),
    snapshotEvery: draw('snapshotEvery').pick([0, 20, 60, 500]),
    snapshotChunk: draw('snapshotChunk').pick([50, 500, 65536]),
    keepEntries: draw('keepEntries').pick([0, 10, 50]),
  }
}

/** Random kills at crash points are so rare that a majority of nodes is up most of the time. */
function drawWorld(random: Random, nodes: number): World {
  return {
    encodesMessages: random.fork('encoding').chance(0.125),
    crashPoints: nodes > 1 ? random.fork('crash points').pick([0, 0, 0, 0.00003, 0.0001, 0.0003]) : 0,
  }
}

function numbers(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_none, at) => from + at)
}
