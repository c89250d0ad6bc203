/** Scenarios wait for held messages. A hold that misses its message on some store silently disables them there. */

import { join } from 'node:path'
import { expect, test } from 'vitest'
import { seededRandom } from '../cluster/base/random.ts'
import { type HeldMessage, heldMessages } from '../cluster/interfaces/hold.ts'
import { checkedPlan } from '../controller/planning/inputs/read-plan.ts'
import { runSimulated } from '../controller/run/simulate/simulate.ts'
import type { Step } from '../nemesis/plan/scenario.ts'
import { Script } from '../nemesis/scenarios/script.ts'
import { summaryText } from '../results/headline/words.ts'

interface Store {
  /** A built-in system, or a definition in this folder. */
  readonly system: string
  readonly options: Readonly<Record<string, string | number | boolean>>
  /** The messages that the store never sends. */
  readonly lacks?: readonly HeldMessage[]
}

const nodes = 3
const durationMs = 26_000
const oddRaft = 'systems/odd-raft.yaml'
const snapshots = ['snapshot', 'installed'] as const

const stores: readonly Store[] = [
  { system: 'library/kv.yaml', options: { snapshotEvery: 10, chunks: 3 } },
  { system: 'streaming/kv.yaml', options: {} },
  { system: 'pipelined/kv.yaml', options: { snapshotEvery: 10, trailingLogs: 5 } },
  { system: 'raft-kv', options: { snapshotEvery: 10, keepEntries: 0, preVote: true } },
  { system: oddRaft, options: { habits: 'none' }, lacks: ['pre-vote', ...snapshots] },
  { system: oddRaft, options: { habits: 'prevote+proto' }, lacks: snapshots },
  { system: oddRaft, options: { habits: 'prevote+rpc' }, lacks: snapshots },
  { system: oddRaft, options: { habits: 'prevote+grpc' }, lacks: snapshots },
]

const title = 'each hold catches its message on every store: $system $options'

test.for(stores)(title, { tags: ['long'] }, async (store) => {
  const { system, options, lacks = [] } = store
  const name = system.endsWith('.yaml') ? join(import.meta.dirname, system) : system
  const plan = {
    plan: 2,
    seed: '1',
    system: { name, nodes, options },
    workload: { name: 'register', options: { rate: 3 } },
    clients: 3,
    durationMs,
    opTimeoutMs: 500,
    recoveryMs: 15_000,
    faults: [],
    scenarios: { failoverMs: 1000, list: [{ id: 's1', name: 'every-hold', steps: everyHold() }] },
  }
  const caught = new Set<HeldMessage>()
  const { outcome } = await runSimulated(checkedPlan(plan, { mode: 'sim' }), {
    onSystem: (event) => {
      if (event.type === 'message-held') caught.add(event.message)
    },
  })
  const expected = Object.keys(heldMessages).filter((message) => !['any', ...lacks].includes(message))
  expect([...caught].sort()).toEqual(expected.sort())
  expect(outcome.outcome, summaryText(outcome)).toBe('valid')
})

/** Brings about each message once. Only one hold is active at a time, because the oldest one would hide the others. */
function everyHold(): Step[] {
  const script = new Script({ faults: [], without: [], nodes, random: seededRandom('1') })
  const all = script.choose('leader', nodes)
  const catchDuring = (message: HeldMessage, cause: () => void) => {
    const hold = script.hold('first', message, all)
    cause()
    script.held(hold, 3)
    script.end(hold)
  }
  for (const message of ['entries', 'commit', 'ack', 'stored'] as const) {
    const leader = script.choose('leader', 1)
    catchDuring(message, () => script.write(leader, 3))
    script.writes(3, [])
  }
  const nextTerm = script.hold('first', 'next-term', all)
  for (let left = 2; left > 0; left--) {
    script.endSoon(script.hit('kill', all))
    script.failover([])
  }
  script.end(nextTerm)
  for (const message of ['pre-vote', 'vote', 'candidacy', 'voted'] as const) {
    const leader = script.choose('leader', 1)
    const cut = script.hit('partition', leader)
    catchDuring(message, () => undefined)
    script.failover([leader])
    script.end(cut)
    script.wait(0.5, 0.5)
  }
  for (const message of snapshots) {
    const follower = script.choose('follower', 1)
    const kill = script.hit('kill', follower)
    script.manyWrites([follower], 5)
    catchDuring(message, () => script.end(kill))
    script.wait(0.5, 0.5)
  }
  return script.steps
}
