/** Simulates the core of docs/raft-library.md in the host, with the habits of other libraries. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { trailLines } from '../../../results/headline/trail.ts'
import { summaryText } from '../../../results/headline/words.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { runSimulated } from '../../run/simulate/simulate.ts'

const repository = join(import.meta.dirname, '../../..')
const core = readFileSync(join(repository, 'docs/example/host/core.mts'), 'utf8')
const template = (name: string) => readFileSync(join(repository, 'cluster/runtimes/raft-host', name), 'utf8')

async function simulate(program: string, options: Partial<PlanOptions> = {}, takesStacks = false) {
  const files = {
    'core.mts': core,
    'raft-host.mts': template('raft-host.mts'),
    'my-raft.yaml': template('my-raft.yaml'),
  }
  const system = join(projectWith({ ...files, 'my-raft.mts': program }), 'my-raft.yaml')
  const short = { seed: 'v6-plain-1', clients: 3, durationMs: 8000, faultLengthMs: 1500, calmMs: 1500 }
  const plan = planOf({ ...short, system, isSimulated: true, workloadOptions: { rate: 15 }, ...options })
  return (await runSimulated(plan, { takesStacks })).outcome
}

/** `options` and `node` replace fields of the usual program. */
const hosted = ({ options = '', node = '' }) => `
import assert from 'node:assert/strict'
import { createRaft } from './core.mts'
import { serve } from './raft-host.mts'
await serve((host) => {
  let reply
  const raft = createRaft({ ...host, saved: host.load(), machine: host, ${options} })
  const status = () => ({ isLeader: raft.role() === 'leader', term: raft.term() })
  return { receive: raft.step, submit: raft.propose, tick: raft.tick, tickMs: 100, status, ${node} }
})`

const uncaughtCalls = {
  options: `send: (to, m) => m.type.endsWith('Reply') ? (reply = m) : host.call(to, m).then((r) => raft.step(r, to))`,
  node: 'receive: async (m, from) => (raft.step(m, from), reply)',
}
const lateErrors = {
  node: `submit(command) { raft.propose(command); if (Math.random() < 0.2) throw new Error('not the leader') }`,
}
const bigTerms = {
  options: 'send: (to, m) => host.send(Number(to), { ...m, term: BigInt(m.term) })',
  node: 'receive: (m, from) => raft.step({ ...m, term: Number(m.term + 0n) }, from)',
}
const swallowedErrors = { options: 'save(state) { try { host.save(state) } catch {} }' }

test.for([
  ['one-way messages', {}, 'append', 'power:all'],
  ['calls whose failures it does not catch', uncaughtCalls, 'register', 'kill:leader'],
  ['errors after it has taken a command', lateErrors, 'append', 'partition:isolate-leader'],
  ['terms of the type bigint', bigTerms, 'register', 'partition:isolate-leader'],
  ['no handling of disk errors', swallowedErrors, 'register', 'disk:error'],
] as const)('a correct core with %s passes a full audit', { tags: ['slow'] }, async ([, parts, workload, fault]) => {
  const outcome = await simulate(hosted(parts), { workload, faults: [fault] })
  expect(outcome.outcome, summaryText(outcome)).toBe('valid')
  expect(outcome.faults.tookEffect).toBeGreaterThan(0)
  expect(outcome.audited?.uncheckedRules).toEqual([])
  expect(outcome.audited?.blindSpots).toEqual([])
  expect(outcome.audited?.understood).toBe(outcome.audited?.messages)
})

test.for([
  ['forgets its log', { options: 'save: (state) => host.save({ ...state, log: [] })' }, 'illegal'],
  ['has a defect', { node: 'tick: () => (raft.term() === 2 ? reply.term : raft.tick())' }, 'node-crash'],
] as const)('a core that %s fails', { tags: ['slow'] }, async ([, parts, expected]) => {
  const outcome = await simulate(hosted(parts), { workload: 'append', faults: ['power:all'] })
  expect(outcome.outcome, summaryText(outcome)).toBe(expected)
})

test('values keep their types in a call, also to the node itself', { tags: ['slow'] }, async () => {
  const values = `[Buffer.of(255), Uint8Array.of(0), new Map([[-(2n ** 70n), new Set([Infinity])]]), new Date(1), '\\t5']`
  const node = `receive: (m, from, method) => (method === 'echo' ? m : raft.step(m, from)),
    async submit(command) { assert.deepEqual(await host.call(host.id, ${values}, 'echo'), ${values}); raft.propose(command) }`
  const outcome = await simulate(hosted({ node }), { faults: [], durationMs: 2000 })
  expect(outcome.outcome, summaryText(outcome)).toBe('valid')
})

test.for([
  ['only defines a library', "import './core.mts'", true],
  ['runs without a port', 'setInterval(() => {}, 1000)', true],
  ['listens on another port', "import { createServer } from 'node:net'; createServer().listen(9)", false],
  ['is not filled in', template('my-raft.mts'), false],
] as const)('the advice for a program that %s follows from its ports', { tags: ['slow'] }, async (row) => {
  const [, program, isAdvised] = row
  const { cause = '', outcome } = outcomeJson(await simulate(program))
  expect(outcome).toBe('harness')
  expect(/opened no port at all.*docs\/raft-library\.md/.test(cause), cause).toBe(isAdvised)
})

test.for([
  ['refuses each vote', `m.type === 'RequestVoteReply' ? { ...m, voteGranted: false } : m`, 'stuck', 'vote refused'],
  ['never responds to a vote', `m.type === 'RequestVoteReply' ? undefined : m`, 'harness', 'type:RequestVote,'],
] as const)('a core that %s gets a trail of its elections', { tags: ['slow'] }, async ([, sent, expected, row]) => {
  const options = `send(to, m) { const sent = ${sent}; if (sent) host.send(to, sent) }`
  const { audited, clues, outcome, title } = outcomeJson(await simulate(hosted({ options }), { faults: [] }, true))
  expect([outcome, title]).toEqual([expected, expected === 'stuck' ? 'No election succeeded in 120 s' : undefined])
  if (expected === 'stuck') expect(audited?.blindSpots).toEqual([])
  expect(trailLines(clues?.trail ?? []).join()).toContain(row)
})
