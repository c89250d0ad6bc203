import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import type { RealRuntime } from '../../cluster/interfaces/runtime.ts'
import { isLocked } from '../../results/store/disk.ts'
import { partsOf } from '../planning/inputs/parts.ts'
import { planOf } from '../planning/planner/planner.ts'
import { prepareRun } from './prepare.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-prepare-'))
afterAll(() => rmSync(root, { recursive: true }))

test('the directory of a run is unlocked if its system cannot be created', async () => {
  const dir = join(root, 'latest')
  const real: RealRuntime = {
    startsNodes: true,
    controls: [],
    create: () => Promise.reject(new Error(`no nodes in a directory that is ${isLocked(dir) ? 'locked' : 'free'}`)),
  }
  const plan = planOf({ system: 'raft-kv', seed: 'v6-plain-1', faults: [] })
  const parts = partsOf(plan)
  const system = { ...parts.system, runtimes: { real } }
  const prepared = prepareRun(plan, { root, parts: { ...parts, system }, signal: new AbortController().signal })
  await expect(prepared).rejects.toThrow('no nodes in a directory that is locked')
  expect(isLocked(dir)).toBe(false)
})
