/** When a simulating process serves the next plan, and when a new one takes its place. */
import { appendFileSync, cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { runtimeOf, systemNamed } from '../../planning/inputs/parts.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { runSimulated } from './simulate.ts'
import { closeIdleProcesses, takeSimulator } from './simulator.ts'
import { simulatedFacts } from './trial.ts'

beforeEach(() => closeIdleProcesses())
afterEach(() => {
  closeIdleProcesses()
  vi.unstubAllEnvs()
})

test('a process above its memory limit returns its run, and is then replaced', { tags: ['long'] }, async () => {
  const project = mkdtempSync(join(tmpdir(), 'faultline-simulator-'))
  onTestFinished(() => rmSync(project, { recursive: true }))
  for (const file of ['primary.mjs', 'primary.yaml'])
    cpSync(join(import.meta.dirname, '../../tests/fixtures/stores', file), join(project, file))
  // All programs share `Math`, so the buffer outlives its run.
  appendFileSync(join(project, 'primary.mjs'), "if (quirk === 'leak') Math.leaked ??= Buffer.alloc(420e6, 1)\n")
  const system = join(project, 'primary.yaml')
  const settings = { system, seed: 'v6-plain-1', faults: [], durationMs: 1000, clients: 2, isSimulated: true }
  const run = (quirk: string) => runSimulated(planOf({ ...settings, systemOptions: { quirk } }))
  const first = takeSimulator(runtimeOf(system, systemNamed(system), 'sim').isolation!.flags)
  first.release()

  const { digest, history } = await run('none')
  expect(first.isOpen).toBe(true)
  expect([(await run('leak')).history, first.isOpen]).toEqual([history, false])
  expect((await run('none')).digest).toBe(digest)
})

test('the process of the probe serves the search', {
  tags: ['long'],
}, async () => {
  const system = join(import.meta.dirname, '../../commands/test/fixtures/store.yaml')
  const { responses } = await simulatedFacts(planOf({ system, seed: 'v6-1', faults: [], isSimulated: true }))
  expect(responses.map(({ type }) => type)).toContain('passed')
  const next = takeSimulator(runtimeOf(system, systemNamed(system), 'sim').isolation!.flags, { coversFunctions: true })
  next.release()
  expect(next.hasCoverage).toBe(true)
})

test.each([
  ['nothing has changed', true, () => takeSimulator([])],
  ['the run needs other flags', false, () => takeSimulator(['--no-deprecation'])],
  ['the run needs the coverage of functions', false, () => takeSimulator([], { coversFunctions: true })],
  [
    'a variable has changed',
    false,
    () => {
      vi.stubEnv('STORE_MODE', 'other')
      return takeSimulator([])
    },
  ],
])('if %s, a waiting process is used again: %s', (_what, isUsed, take) => {
  const first = takeSimulator([])
  first.release()
  const second = take()
  second.release()
  expect([second === first, first.isOpen]).toEqual([isUsed, isUsed])
})
