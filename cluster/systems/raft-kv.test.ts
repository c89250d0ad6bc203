import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { workload } from '../interfaces/workload.fixture.ts'
import { realClock } from '../machine/processes/clock.ts'
import { raftKvSystem } from './raft-kv.ts'

test('a system of processes audits the traces that its nodes have written', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'faultline-audited-'))
  const setup = { nodes: ['n1', 'n2'], options: {}, directory, logDirectory: directory, clock: realClock(), seed: '1' }
  const system = await raftKvSystem.runtimes.real!.create({ ...setup, workload })
  for (const node of setup.nodes) {
    const leads = { timeUs: 3_000_000, node, type: 'role', role: 'leader', term: 2 }
    writeFileSync(join(directory, `${node}.trace.jsonl`), `${JSON.stringify(leads)}\n`)
  }
  expect(system.audited?.(1_000_000).invariant).toMatchObject({ name: 'election-safety', timeUs: 2_000_000 })
  rmSync(directory, { recursive: true })
})
