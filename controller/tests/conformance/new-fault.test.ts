import { expect, test } from 'vitest'
import { defineFault } from '../../../cluster/definitions/define-fault.ts'
import { type DiskDamage, needOf, resolveNodes } from '../../../cluster/interfaces/fault.ts'
import { whyUnmet } from '../../../cluster/interfaces/runtime.ts'
import { runningCluster } from '../../../cluster/runtimes/already-running/cluster.ts'
import { maelstromSystem } from '../../../cluster/runtimes/maelstrom/system.ts'
import { systems } from '../../../cluster/systems/index.ts'
import { basicFaults, builtInFaults, diskHarmOf, faultsWith, traitsOf } from '../../../nemesis/registry.ts'
import { setupOf } from '../../../nemesis/setup.ts'
import { workloads } from '../../../workloads/index.ts'
import { withTasks } from '../../planning/inputs/fewer-faults.ts'
import { planOf } from '../../planning/planner/planner.ts'

// No runtime knows the names of these faults.
const onDisk = (name: string, damage: DiskDamage) =>
  defineFault({
    name,
    summary: '',
    picks: { one: 1 },
    resolve: resolveNodes,
    action: () => ({ control: 'disk', damage }),
    effect: () => undefined,
  })
const readOnly = onDisk('read-only', { fails: 'enospc' })
const shorten = onDisk('shorten', 'truncate')

const running = runningCluster({ nodes: { n1: {}, n2: {}, n3: {} }, connect() {}, operations: {} } as never)
const maelstrom = maelstromSystem({ start: () => ['node'] } as never)

test.each([
  ['read-only', 'the built-in store', readOnly, systems['raft-kv'].runtimes.sim, undefined],
  ['read-only', 'a running cluster', readOnly, running.runtimes.real, 'did not start the nodes'],
  ['read-only', 'Maelstrom', readOnly, maelstrom.runtimes.real, 'would forget its data'],
  ['read-only', 'a runtime without disks', readOnly, { controls: ['crash'] as const }, 'cannot inject it'],
  ['shorten', 'the built-in store', shorten, systems['raft-kv'].runtimes.sim, 'a truncated log'],
])('the support for %s in %s follows from its action', (_name, _runtime, fault, runtime, reason) => {
  const why = whyUnmet(needOf(fault)!, runtime!, { nodes: 3, options: { amnesia: true } })
  expect(why).toEqual(reason && expect.stringContaining(reason))
})

test('the runtime prepares its nodes for the controls of a fault that it does not know', () => {
  const plan = withTasks(planOf({ seed: 'v6-plain-1', faults: ['kill'] }), () => [])
  const renamed = { ...plan, faults: plan.faults.map((each) => ({ ...each, fault: 'read-only' })) }
  const { usedControls } = setupOf(renamed, workloads.register, { 'read-only': readOnly })
  expect(usedControls).toEqual(['disk'])
})

test('an own fault keeps every name but those of the eight basic faults, and inherits no trait', () => {
  const names = ['partition', 'kill', 'pause', 'power', 'weather', 'clock', 'disk', 'crash-point']
  expect(Object.keys(basicFaults)).toEqual(names)
  for (const name of Object.keys(builtInFaults).filter((each) => !names.includes(each))) {
    const own = defineFault({ name, begin: () => 'done' })
    expect(faultsWith(systems.etcd, [own])[name]).toBe(own)
    expect(traitsOf(name, true)).toEqual({})
  }
})

test.each([
  ['disk', 'slow', 'delay'],
  ['disk', 'full', 'errors'],
  ['disk', 'error', 'errors'],
  ['disk', 'flip', 'corruption'],
  ['disk', 'truncate', 'corruption'],
  ['clock', 'slow', undefined],
  ['my-fault', 'full', undefined],
])('the action of %s:%s says what it does to disks: %s', (fault, pick, harm) => {
  expect(diskHarmOf({ fault, target: { pick, draw: 0 } })).toBe(harm)
})
