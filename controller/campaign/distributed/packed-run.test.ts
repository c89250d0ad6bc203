import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { expect, test } from 'vitest'
import { files, readRun } from '../../../results/store/store.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { runSimulated } from '../../run/simulate/simulate.ts'
import { storeSimulated } from '../../run/simulate/store-simulated.ts'
import { packRun, receiveRun } from './queue.ts'

test('a run arrives with its files', { tags: ['slow'] }, async () => {
  const root = mkdtempSync(join(tmpdir(), 'faultline-packed-'))
  try {
    const plan = planOf({ system: 'stale-replica', faults: [], durationMs: 2_000, seed: '1' })
    const worker = join(root, 'worker')
    const { dir } = storeSimulated(plan, await runSimulated(plan), { root: worker, repeat: 'run' })
    const runs = join(root, 'runs')
    const received = receiveRun(runs, packRun(dir))
    expect({ ...readRun(received), dir, name: basename(dir) }).toEqual(readRun(dir))
    expect(existsSync(join(received, files.page))).toBe(true)
  } finally {
    rmSync(root, { recursive: true })
  }
})
