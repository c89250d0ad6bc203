import { expect, test } from 'vitest'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { ScriptedSystem } from '../../workloads/fixtures/scripted-system.ts'
import { workloadNamed } from '../../workloads/index.ts'
import { baselineNotes, measureBaseline, probeKey, probesOf } from './baseline.ts'

test('without one leader, the advice names `leads` before shards and arbiters', () => {
  expect(baselineNotes({ hasOneLeader: false, behind: [], refusals: [] })).toEqual([
    expect.stringMatching(/Check `leads`.*`group`.*`servesClients`/),
  ])
})

test('the baseline leaves the key of the recovery absent, so that a compare-and-set must write there', () => {
  const clock = new Scheduler()
  const system = new ScriptedSystem({ nodes: ['n1', 'n2'], scheduler: clock })
  const probes = probesOf({ opTimeoutMs: 1000 }, workloadNamed('register'), ['read', 'cas'])
  measureBaseline({ ...probes, system, clock, done: () => undefined })
  while (clock.step());
  const keys = system.calls.map(({ request }) => request.key)
  expect([keys.length > 0, keys.includes(probeKey), probes.probes(1)[0]?.key]).toEqual([true, false, probeKey])
})
