import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { verify } from '../../../index.ts'
import { withPlanning } from '../../../nemesis/plan/plan.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { runnablePlan } from './options.ts'
import type { Reproducer } from './reproducer.ts'
import { readReproducer, reproducerText } from './reproducer-file.ts'

let root = ''
beforeEach(() => {
  root = freshRoot()
})
afterEach(() => rmSync(root, { recursive: true }))

/** Followers serve reads from their own state, which shows within a second. */
const plan = planOf({
  seed: 'v6-plain-1',
  isSimulated: true,
  bug: 'follower-local-read',
  faults: [],
  durationMs: 2_000,
  workloadOptions: { rate: 100, keys: 1, anyReads: 0.6 },
})
const reproducer: Reproducer = {
  finding: { signature: 'raft-kv/illegal/stale-read', sightings: [] },
  title: 'Stale read',
  mode: 'sim',
  plan,
  keepsSeed: false,
  rate: { hits: 20, tries: 20 },
  faults: [],
  operations: 500,
}

function saved(changed: Partial<Reproducer> = {}, file = join(root, 'stale-read.yaml')): string {
  writeFileSync(file, reproducerText({ ...reproducer, ...changed }, file))
  return file
}

test.each(['v6-1', 'v6-2', 'v6-3', 'v6-4'])('the plan of the seed %s is read back as it was', (seed) => {
  const drawn = withPlanning(planOf({ seed, isSimulated: true }), { leftOut: undefined })
  expect(runnablePlan(readReproducer(saved({ plan: drawn })).plan, 'sim', {})).toEqual(drawn)
})

test('the file finds the definition after the project was moved', () => {
  const [project, moved] = [join(root, 'project'), join(root, 'moved')]
  mkdirSync(join(project, 'test'), { recursive: true })
  cpSync(join(import.meta.dirname, '../../../docs/example/store.yaml'), join(project, 'store.yaml'))
  const system = { name: join(project, 'store.yaml'), nodes: 3, options: {} }
  const file = saved({ mode: 'real', plan: { ...plan, system } }, join(project, 'test/bug.yaml'))
  expect(readFileSync(file, 'utf8')).toContain('system: { name: ../store.yaml, nodes: 3, options: {} }')
  cpSync(project, moved, { recursive: true })
  expect(resolve(readReproducer(join(moved, 'test/bug.yaml')).plan.system.name)).toBe(join(moved, 'store.yaml'))
})

test('the library finds the bug of a saved reproducer, and confirms its fix', { tags: ['slow'] }, async () => {
  const file = saved()
  const failing = await verify({ file, root })
  expect(failing).toMatchObject({ answer: 'still failing', dir: expect.stringContaining(root) })
  expect(await verify({ file, root, systemOptions: { bug: '' } })).toMatchObject({ answer: 'fixed', passes: 10 })
})

test.each([
  ['faultline-reproducer: 1', 'faultline-reproducer: 2', 'faultline-reproducer: '],
  ['faultline-reproducer: 1', 'nodes: 3', 'it has no field faultline-reproducer. If it is a definition'],
  ['hits: 20', 'hits: 21', 'more hits than tries'],
  ['hits: 20', 'hits: 0', 'failedBefore.hits'],
  ['mustTakeEffect', 'mustTakeAffect', 'mustTake'],
  ['keepsSeed: false', 'keepsSeed: true', 'all simulated tries would be the same'],
  ['clients: 10', 'clients: many', 'clients'],
  ['mode: sim', 'mode: [', 'the reproducer '],
])('a file with %j changed to %j is refused', async (before, after, message) => {
  const file = saved()
  writeFileSync(file, readFileSync(file, 'utf8').replace(before, after))
  await expect(verify({ file, root })).rejects.toThrow(message)
})

test.each([
  [{}, 'verify without a file'],
  [{ file: 'missing.yaml' }, 'the reproducer missing.yaml'],
  [{ file: 'a.yaml', set: {} }, 'systemOptions'],
  [{ file: 'a.yaml', forMs: '5m' }, "forMs: '5m'"],
])('the options %j are refused', async (options, message) => {
  await expect(verify(options as { file: string })).rejects.toThrow(message)
})
