import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { readRun } from '../../../results/store/store.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { explain } from './explain.ts'
import { runSimulated, type SimulatedRun } from './simulate.ts'
import { storeSimulated } from './store-simulated.ts'

let root: string
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'faultline-near-'))
})
afterAll(() => rmSync(root, { recursive: true, force: true }))

/** Any run that shows the bug, searched once. */
let found: { readonly plan: Plan; readonly run: SimulatedRun } | undefined
async function failing() {
  found ??= await findFailing()
  return found
}

async function findFailing(): Promise<{ plan: Plan; run: SimulatedRun }> {
  for (let seed = 1; seed <= 40; seed++) {
    const plan = planOf({ seed: String(seed), bug: 'leader-local-read', durationMs: 6_000 })
    const run = await runSimulated(plan)
    if (outcomeJson(run.outcome).anomaly) return { plan, run }
  }
  throw new Error('the bug was not seen')
}

const options = () => ({ root, command: 'faultline simulate', repeat: 'faultline simulate --seed 1' })

test('the messages around a failure are stored, on the history’s clock and in order, and the page shows them', {
  tags: ['slow'],
}, async () => {
  const { plan, run } = await failing()
  const { dir } = storeSimulated(plan, await explain(plan, run), options())
  const loaded = readRun(dir)
  const { messages = [] } = loaded
  const failedUs = outcomeJson(run.outcome).anomaly!.core.at(-1)!.returnUs!
  expect(messages.length).toBeGreaterThan(50)
  const near = messages.filter(({ sentUs }) => sentUs > failedUs - 100_000 && sentUs <= failedUs)
  expect(near.at(-1)!.id! - near[0]!.id!).toBe(near.length - 1)
  expect(near[0]!.body).toMatchObject({ from: near[0]!.from, term: near[0]!.term })
  expect(messages.some(({ isHeartbeat, type }) => isHeartbeat && type === 'append-reply')).toBe(true)
  expect(messages.map(({ sentUs }) => sentUs)).toEqual(messages.map(({ sentUs }) => sentUs).sort((a, b) => a - b))
  expect(readFileSync(join(dir, 'report.html'), 'utf8')).toContain('<section class="panel" id="messages">')
})

test('recording the messages does not change a run', { tags: ['slow'] }, async () => {
  const { plan, run } = await failing()
  let seen = 0
  const watched = await runSimulated(plan, { hashes: true, onMessage: () => seen++ })
  expect(watched.digest).toBe((await runSimulated(plan, { hashes: true })).digest)
  expect(watched.history).toEqual(run.history)
  expect(watched.startUs).toBe(run.startUs)
  expect(seen).toBeGreaterThan(1000)
})

test('for a valid run no messages are stored', async () => {
  const plan = planOf({ seed: '1', durationMs: 2_000, faults: [] })
  const run = await runSimulated(plan)
  expect(run.outcome.outcome).toBe('valid')
  const { dir } = storeSimulated(plan, run, options())
  expect(existsSync(join(dir, 'messages.jsonl'))).toBe(false)
  expect(readRun(dir).messages).toBeUndefined()
})

test('messages and events use the same clock: a leader sends its first append when it is elected', {
  tags: ['slow'],
}, async () => {
  const { plan } = await failing()
  const run = await runSimulated(plan, { keepsMessagesAt: [0] })
  const elected = run.events.find(
    (event) => event.type === 'trace' && event.event.type === 'role' && event.event.role === 'leader',
  )
  expect(run.messages!.find(({ type }) => type === 'append-request')?.sentUs).toBe(elected!.timeUs)
})
