/** @module-tag slow */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { record } from '../../../results/findings/store.ts'
import { soughtOf } from '../../../results/findings/wanted.ts'
import { cluesIn } from '../../../results/store/failure.ts'
import { listRuns, readWithoutHistory } from '../../../results/store/load.ts'
import { simulatedExample } from '../../investigate/shrink/example.ts'
import { simulate } from '../../run/parallel/finished-run.ts'
import { simulatedRuns } from '../schedule/planned-runs.ts'
import { FailedRuns } from './failed-runs.ts'

test('a finding keeps its first run, or else its plan, if the simulation that stores its run is stopped', async () => {
  const read = (name: string) => readFileSync(join(import.meta.dirname, '../../tests/fixtures/stores', name), 'utf8')
  const code = read('forgetful.mjs').replace(
    '  response.end',
    'globalThis.served = (globalThis.served ?? 0) + 1\nif (served > 50 && !value && Math.random() < 0.3) data.delete(key)\n$&',
  )
  const system = join(projectWith({ 'forgetful.mjs': code, 'kv.yaml': read('forgetful.yaml') }), 'kv.yaml')
  const seeds = simulatedRuns({ system, seed: 'v6-plain-1', durationMs: 1_000, faults: [] }, 1)
  const { simulated, ...finished } = await simulate({ ...seeds.at(0), isTry: true })
  const [root, failed, stop] = [projectWith({}), new FailedRuns(), new AbortController()]
  failed.add(finished)
  const campaign = { name: 'night', runs: [finished.run], finished: 1 }
  const finding = record(root, { type: 'failed', campaign })[0] ?? expect.unreachable()

  const stopped = failed.storedAsItIs(finding, { root, signal: stop.signal })
  stop.abort()
  expect(await stopped).toMatchObject({ plan: finished.plan })
  expect(listRuns(root)).toEqual([])

  const whole = await failed.storedAsItIs(finding, { root, signal: new AbortController().signal })
  expect(listRuns(root)).toEqual([whole?.run])

  // A search that finds nothing smaller does not store the run a second time.
  const stored = { plan: finished.plan, repeat: undefined, simulated, dir: failed.dirOf(finished.run.id) }
  const trials = { mode: 'sim', root, signal: new AbortController().signal, jobs: 1 } as const
  const same = await simulatedExample(stored, soughtOf(finished.run.failures[0]!), { trials, forMs: 0 })
  expect([same?.run, listRuns(root)]).toEqual([whole?.run, [whole?.run]])

  const local = new FailedRuns()
  local.add({ ...finished, simulated: simulated! })
  const once = await local.storedAsItIs(finding, { root, signal: stop.signal })
  expect(readWithoutHistory(join(root, once!.run!)).outcome).toMatchObject({
    outcome: 'illegal',
    notes: expect.arrayContaining([expect.stringContaining('simulated only once')]),
  })

  // The time of a search ends before its best plan is repeated.
  const limit = new AbortController()
  const search = { trials, forMs: 10_000, signal: limit.signal, onProgress: () => limit.abort() }
  const shrunk = await simulatedExample(
    { plan: finished.plan, repeat: undefined },
    soughtOf(finished.run.failures[0]!),
    search,
  )
  expect([limit.signal.aborted, cluesIn(readWithoutHistory(join(root, shrunk!.run!)).outcome)?.trail]).toEqual([
    true,
    expect.anything(),
  ])
})
