import { expect, test } from 'vitest'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { register } from '../../workloads/built-in/kv.ts'
import { ScriptedSystem } from '../../workloads/fixtures/scripted-system.ts'
import type { Recovery } from '../plan/plan.ts'
import { checkFullRecovery } from './absent-nodes.ts'
import { probesOf } from './baseline.ts'

test.each([
  ['a node that starts slowly is awaited', 3, undefined, 3],
  ['a node that never comes back is named after the bound', 99, { nodes: ['n2'], isByCommand: false }, 5],
])('%s', (_title, backAtS, absent, endS) => {
  const clock = new Scheduler()
  const system = Object.assign(new ScriptedSystem({ nodes: ['n1', 'n2'], scheduler: clock }), {
    absentNodes: () => (clock.monotonicUs() < backAtS * 1_000_000 ? ['n2'] : []),
  })
  const results: [Recovery['absent'], number][] = []
  const done = (recovery: Recovery) => void results.push([recovery.absent, Math.floor(clock.monotonicUs() / 1_000_000)])
  checkFullRecovery({
    ...probesOf({ opTimeoutMs: 1000 }, register, ['write', 'read']),
    system,
    clock,
    boundMs: 5000,
    done,
  })
  clock.runUntil(10_000_000)
  expect(results).toEqual([[absent, endS]])
})
