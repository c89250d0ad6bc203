import { setImmediate as turn } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import type { DefinedNode } from '../cluster/interfaces/defined-node.ts'
import type { NodeId } from '../cluster/interfaces/system.ts'
import { Scheduler } from '../cluster/runtimes/sim/scheduler.ts'
import { ScriptedSystem } from '../workloads/fixtures/scripted-system.ts'
import type { PlannedFault, Trigger } from './plan/plan.ts'
import { builtInFaults } from './registry.ts'
import { Schedule } from './schedule.ts'

const nodes = ['n1', 'n2', 'n3', 'n4', 'n5']

interface Case {
  readonly begin?: Trigger
  /** How the schedule is ended after 1 s. */
  readonly end?: 'heal' | 'stop'
  readonly hasControls?: boolean
  readonly whyNoDamage?: (nodes: readonly NodeId[]) => string | undefined
}

/** Runs one fault on a system that has every control. Returns its evidence, and each use that could change the system. */
async function run(fault: string, pick: string, given: Case) {
  const { begin = { atMs: 100 }, end = 'heal', hasControls = true, whyNoDamage } = given
  const clock = new Scheduler()
  const system = new ScriptedSystem({
    nodes,
    scheduler: clock,
    controls: hasControls ? ['crash', 'pause', 'links', 'power', 'disk', 'clock', 'weather'] : [],
  })
  const { actions, controls } = system
  const noting = (...names: readonly string[]) =>
    Object.fromEntries(names.map((name) => [name, () => void actions.push(name)]))
  const members = nodes.map((node) => ({ id: node, node, isLearner: false }))
  const list = (_to: unknown, done: (listed: typeof members) => void) => clock.after(1000, () => done(members))
  if (hasControls)
    Object.assign(controls, {
      crash: { ...controls.crash, ...noting('stop', 'upgrade') },
      disk: { ...controls.disk, ...noting('truncate'), whyNoDamage },
      diskSteps: noting('watch'),
      holds: noting('begin', 'end'),
      leadership: noting('transfer'),
      wipe: noting('erase'),
      members: { ...noting('add', 'remove', 'promote', 'wipe', 'join', 'mark', 'report'), list },
    })
  Object.assign(system, { access: { nodes: nodes.map((id) => ({ id }) as DefinedNode) } })
  system.elect('n1', 1)
  const planned: PlannedFault = { id: 'f1', fault, target: { pick, draw: 1 }, begin, forMs: 500 }
  const schedule = new Schedule({
    known: builtInFaults,
    faults: [planned],
    system,
    clock,
    startUs: 0,
    checkLiveness: (_tasks, { wipe }) => void wipe?.begin(),
  })
  for (let ms = 100; ms <= 5000; ms += 100) {
    clock.runUntil(ms * 1000)
    if (ms === 1000) schedule[end]()
    schedule.acknowledged()
    await turn()
  }
  return { actions, evidence: schedule.evidence()[0] }
}

const reasons: readonly [string, Case][] = [
  ['the main phase ended before its start time', { begin: { atMs: 2000 } }],
  ['the run ended before it could begin', { begin: { atMs: 2000 }, end: 'stop' }],
  ['there was no event', { begin: { on: 'write-acknowledged', notBeforeMs: 2000, afterMs: 0 } }],
  [
    'the main phase ended before it could begin',
    { begin: { on: 'write-acknowledged', notBeforeMs: 0, afterMs: 2000 } },
  ],
  ['the system has no control', { hasControls: false }],
]

describe.each(Object.entries(builtInFaults))('%s', (name, fault) => {
  const picks = Object.keys(fault.picks)

  test('changes the system if it is not skipped', async () => {
    const { actions, evidence } = await run(name, picks[0] ?? '', {})
    expect(evidence).not.toHaveProperty('skipped')
    expect(actions).not.toEqual([])
  })

  // A fault with code names no control in advance.
  const possible = reasons.filter(([, { hasControls = true }]) => hasControls || 'action' in fault)
  test.each(possible)('does nothing if it is skipped because %s', async (reason, given) => {
    for (const pick of picks) {
      const { actions, evidence } = await run(name, pick, given)
      expect([pick, actions]).toEqual([pick, []])
      expect(evidence).toEqual({ planned: expect.anything(), skipped: expect.stringContaining(reason) })
    }
  })
})

test.each(['flip', 'truncate'])('disk:%s kills no node if the system refuses the damage', async (pick) => {
  expect(await run('disk', pick, { whyNoDamage: () => 'too many' })).toEqual({
    actions: [],
    evidence: { planned: expect.anything(), skipped: 'too many' },
  })
})

test.each(['slow', 'full', 'error'])('disk:%s does not depend on the limits of damage', async (pick) => {
  const { actions } = await run('disk', pick, { whyNoDamage: () => 'too many' })
  expect(actions).toContainEqual(expect.stringMatching(/^disk n\d (slow|enospc|eio)/))
})
