import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { planOf } from '../../planning/planner/planner.ts'
import { doRuns, type RunsOptions } from './do-runs.ts'
import type { FinishedRun } from './finished-run.ts'
import type { PlannedRun } from './planned-run.ts'
import { clustersAtOnce, doReal } from './real-runs.ts'

let root = ''
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'faultline-jobs-'))
})
afterEach(() => rmSync(root, { recursive: true, force: true }))

function planned(system: string, durationMs: number): PlannedRun {
  const plan = planOf({ system, seed: 'v6-plain-1', faults: [], durationMs, clients: 3 })
  return { id: system, mode: 'real', group: '', plan }
}

async function sideBySide(runs: PlannedRun[], options: Partial<RunsOptions> = {}): Promise<FinishedRun[]> {
  const seen: FinishedRun[] = []
  const { signal } = new AbortController()
  const onFinished = (finished: FinishedRun) => seen.push(finished)
  await doRuns({ mode: 'real', root, signal, jobs: 2, next: () => runs.shift(), onFinished, ...options })
  return seen
}

const histories = () =>
  readdirSync(root).filter((name) => name !== 'latest' && existsSync(join(root, name, 'history.jsonl')))

test('a run finishes beside one that is still in progress, and an interrupt ends the other', {
  tags: ['slow'],
}, async () => {
  const interrupt = new AbortController()
  const seen: FinishedRun[] = []
  const onFinished = (finished: FinishedRun) => seen.push(finished) && interrupt.abort()
  const runs = [planned('single-copy', 600_000), { ...planned('single-copy', 1_000), id: 'short' }]
  await sideBySide(runs, { onFinished, signal: interrupt.signal, removesInterrupted: true })
  expect(seen.map(({ run }) => run.id)).toEqual(['short'])
  expect(seen[0]?.outcome.verdict).toBe('valid')
  expect(histories()).toHaveLength(1)
})

test('an interrupt reaches the run in a child process', { tags: ['slow'] }, async () => {
  const interrupt = new AbortController()
  const runs = [planned('single-copy', 600_000), planned('single-copy', 600_000)]
  const ended = sideBySide(runs, { signal: interrupt.signal })
  await vi.waitUntil(() => histories().length === 2, { timeout: 30_000 })
  interrupt.abort()
  expect(await ended).toEqual([])
  for (const name of histories())
    expect(JSON.parse(readFileSync(join(root, name, 'outcome.json'), 'utf8')).isInterrupted).toBe(true)
})

test('an error in a child process keeps its kind, and ends the other runs', { tags: ['slow'] }, async () => {
  const long = planned('single-copy', 600_000)
  const broken = { ...long, plan: { ...long.plan, workload: { name: 'no-such-workload', options: {} } } }
  await expect(sideBySide([long, broken])).rejects.toMatchObject({
    name: 'UsageError',
    usage: { given: expect.stringContaining('no-such-workload') },
  })
})

test('a child process that ends in a run is named, and is not taken for a bug of faultline', {
  tags: ['slow'],
}, async () => {
  const long = planned('single-copy', 600_000)
  const system = join(root, 'exits.mjs')
  writeFileSync(system, 'process.exit(7)')
  const exiting = { ...long, id: 'second', plan: { ...long.plan, system: { ...long.plan.system, name: system } } }
  const options = { root, signal: AbortSignal.timeout(600_000), jobs: 2 }
  const interrupt = new AbortController()
  const first = doReal(long, { ...options, signal: interrupt.signal })
  await expect(doReal(exiting, options)).rejects.toThrow('the run second, whose process ended with exit code 7')
  interrupt.abort()
  await first
})

test('a cluster that already runs gets one run at a time', () => {
  const system = join(root, 'cluster.yaml')
  writeFileSync(system, 'nodes: { a: "127.0.0.1:1" }\noperations:\n  read: { request: "GET /{key}" }\n')
  expect(clustersAtOnce(system, 'auto')).toBe(1)
  expect(() => clustersAtOnce(system, 2)).toThrow('one run at a time')
})
