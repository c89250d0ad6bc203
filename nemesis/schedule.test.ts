import { describe, expect, test } from 'vitest'
import { seededRandom } from '../cluster/base/random.ts'
import type { EventWithoutTime } from '../cluster/interfaces/events.ts'
import { resolveNodes } from '../cluster/interfaces/fault.ts'
import type { FaultCommands } from '../cluster/interfaces/system.ts'
import { Scheduler } from '../cluster/runtimes/sim/scheduler.ts'
import { type Script, ScriptedSystem } from '../workloads/fixtures/scripted-system.ts'
import { drawFaults } from './draw.ts'
import type { PlannedFault, Trigger, TriggerEvent } from './plan/plan.ts'
import { basicFaults as registry } from './registry.ts'
import { Schedule } from './schedule.ts'

const all = { pick: 'all', draw: 0 }

function planned(id: string, fault: string, begin: number | Trigger, forMs: number, target = all): PlannedFault {
  return { id, fault, target, begin: typeof begin === 'number' ? { atMs: begin } : begin, forMs }
}

/** The run begins at 1 s of the clock, so that a forgotten offset makes a test fail. */
function run(faults: readonly PlannedFault[], script: Partial<Script> = {}) {
  const scheduler = new Scheduler()
  scheduler.runUntil(1_000_000)
  const system = new ScriptedSystem({ nodes: ['n1'], scheduler, ...script })
  const schedule = new Schedule({ known: registry, faults, system, clock: scheduler, startUs: 1_000_000 })
  const at = (ms: number) => scheduler.runUntil(1_000_000 + ms * 1000)
  return { system, schedule, at }
}

test('a fault begins at its time and ends after its duration', () => {
  const { system, schedule, at } = run([planned('f1', 'kill', 100, 50)])
  at(99)
  expect(system.actions).toEqual([])
  at(1000)
  expect(system.actions).toEqual(['kill n1', 'restart n1'])
  expect(schedule.evidence()).toEqual([
    {
      planned: planned('f1', 'kill', 100, 50),
      beganUs: 100_000,
      endedUs: 150_000,
      resolved: { nodes: ['n1'], links: [], text: 'n1' },
      effect: 'n1 died',
    },
  ])
})

test('a cut took effect even if its links are healed seconds after its end', () => {
  const target = { pick: 'isolate-one', draw: 0 }
  const clock = new Scheduler()
  const system = new ScriptedSystem({ nodes: ['n1', 'n2'], scheduler: clock })
  const links = system.controls.links!
  Object.assign(system.controls, { links: { ...links, heal: (cut: never) => clock.after(3e6, () => links.heal(cut)) } })
  const schedule = new Schedule({
    known: registry,
    faults: [planned('f1', 'partition', 100, 50, target)],
    system,
    clock,
    startUs: 0,
  })
  clock.runUntil(10e6)
  expect(schedule.evidence()[0]?.effect).toContain('2 of 2 cut links')
})

test('slow commands shorten neither a fault, nor the calm time after it, nor the main phase', () => {
  const clock = new Scheduler()
  const system = new ScriptedSystem({ nodes: ['n1'], scheduler: clock })
  const commands: FaultCommands = {
    whenFinished: (done) => void clock.after(system.actions.at(-1) === 'kill n1' ? 1_700_000 : 1_200_000, done),
    observed: ({ fromUs, untilUs }) => ({ result: 'confirmed', text: `from ${fromUs / 1000} to ${untilUs / 1000}` }),
  }
  const faults = [planned('f1', 'kill', 100, 1800), planned('f2', 'kill', 2400, 100)]
  const schedule = new Schedule({
    known: registry,
    faults,
    system: Object.assign(system, { commands }),
    clock,
    startUs: 0,
  })
  let endUs = 0
  schedule.after(3_000_000, () => {
    endUs = clock.monotonicUs()
  })
  clock.runUntil(20_000_000)
  expect(schedule.evidence()).toMatchObject([
    { beganUs: 1_800_000, endedUs: 4_800_000, effect: 'from 1800 to 3600' },
    { beganUs: 7_000_000, endedUs: 8_300_000, effect: 'from 7000 to 7100' },
  ])
  expect(endUs).toBe(8_800_000)
})

describe('faults that overlap', () => {
  const script = { nodes: ['n1', 'n2'] }
  const draws = Array.from({ length: 20 }, (_, draw) => ({ pick: 'one', draw }))
  const view = { ...script, links: [], leader: undefined }
  const first = draws.find((target) => resolveNodes(target, view).text === 'n1') ?? all
  const links = ['n1>n2', 'n2>n1']

  test.each<[string, PlannedFault[], string[]]>([
    [
      'two kills: the node is dead until both have ended',
      [planned('f1', 'kill', 0, 100), planned('f2', 'kill', 50, 100, first)],
      ['kill n1', 'kill n2', '100', 'restart n2', '150', 'restart n1'],
    ],
    [
      'two pauses: the node is frozen until both have ended',
      [planned('f1', 'pause', 0, 200), planned('f2', 'pause', 50, 50)],
      ['pause n1', 'pause n2', '100', '150', '200', 'resume n1', 'resume n2'],
    ],
    [
      'two partitions: the common links are cut until both have ended',
      [
        planned('f1', 'partition', 0, 100, { pick: 'halves', draw: 0 }),
        planned('f2', 'partition', 50, 100, { pick: 'isolate-leader', draw: 0 }),
      ],
      [...links.map((link) => `cut ${link}`), '100', '150', ...links.map((link) => `heal ${link}`)],
    ],
    [
      'a kill during a pause: the restarted node is frozen again',
      [planned('f1', 'pause', 0, 200, first), planned('f2', 'kill', 50, 50, first)],
      ['pause n1', 'kill n1', '100', 'restart n1', 'pause n1', '150', '200', 'resume n1'],
    ],
    [
      'a pause during a kill: the node is frozen after its restart',
      [planned('f1', 'kill', 0, 100, first), planned('f2', 'pause', 50, 100, first)],
      ['kill n1', '100', 'restart n1', 'pause n1', '150', 'resume n1'],
    ],
    [
      'a pause that begins and ends during a kill: the node is never frozen',
      [planned('f1', 'kill', 0, 200, first), planned('f2', 'pause', 50, 50, first)],
      ['kill n1', '100', '150', '200', 'restart n1'],
    ],
  ])('%s', (_title, faults, expected) => {
    const { system, schedule, at } = run(faults, script)
    system.elect('n1', 1)
    const seen: string[] = []
    const note = () => seen.push(...system.actions.splice(0))
    for (const ms of [100, 150, 200]) {
      at(ms - 1)
      note()
      if (expected.includes(`${ms}`)) seen.push(`${ms}`)
    }
    at(1000)
    note()
    expect(seen).toEqual(expected)
    expect(schedule.evidence().map(({ effect }) => effect === undefined)).toEqual(
      // A pause that begins and ends while the node is dead has no effect.
      faults.map(({ fault, forMs }) => fault === 'pause' && forMs === 50 && faults[0]?.fault === 'kill'),
    )
  })
})

test('a dead leader is no longer the target of faults on the leader', () => {
  const leader = { pick: 'leader', draw: 0 }
  const { system, schedule, at } = run(
    [
      planned('f1', 'kill', 0, 100, leader),
      planned('f2', 'pause', 50, 10, leader),
      planned('f3', 'pause', 150, 10, leader),
    ],
    { nodes: ['n1', 'n2', 'n3'] },
  )
  system.elect('n1', 1)
  at(1000)
  expect(schedule.evidence().map(({ resolved }) => resolved?.text)).toEqual([
    'n1 (the leader)',
    expect.stringMatching(/^n\d \(chosen at random, as no leader was known\)$/),
    'n1 (the leader)',
  ])
})

test('leaving one fault out does not change the others', () => {
  const script = { nodes: ['n1', 'n2', 'n3', 'n4', 'n5'] }
  const faults = [
    planned('f1', 'kill', 0, 100, { pick: 'minority', draw: 11 }),
    planned('f2', 'partition', 50, 100, { pick: 'bridge', draw: 12 }),
    planned('f3', 'pause', 70, 100, { pick: 'one', draw: 13 }),
  ]
  const whole = run(faults, script)
  whole.at(1000)
  for (const left of faults) {
    const rest = run(
      faults.filter((fault) => fault !== left),
      script,
    )
    rest.at(1000)
    expect(rest.schedule.evidence()).toEqual(whole.schedule.evidence().filter(({ planned }) => planned !== left))
  }
})

test('leaving one fault out does not change the others of a drawn plan', () => {
  const script = {
    nodes: ['n1', 'n2', 'n3', 'n4', 'n5'],
    controls: ['crash', 'pause', 'links', 'weather', 'power', 'disk', 'clock'],
  } as const
  const faults = drawFaults({
    faults: ['clock', 'kill', 'partition', 'power'],
    random: seededRandom(3),
    durationMs: 120_000,
    nodes: 5,
    // Faults must not overlap here, because overlapping faults share their evidence.
    calmMs: 8000,
    lengthScale: 0.2,
  })
  const evidence = (planned: readonly PlannedFault[]) => {
    const { system, schedule, at } = run(planned, script)
    system.elect('n1', 1)
    at(120_000)
    schedule.heal()
    return schedule.evidence()
  }
  const whole = evidence(faults)
  expect(faults.length).toBeGreaterThan(8)
  for (const left of faults) {
    const isLeft = ({ id }: PlannedFault) => id === left.id
    expect(evidence(faults.filter((fault) => !isLeft(fault)))).toEqual(whole.filter(({ planned }) => !isLeft(planned)))
  }
})

test('everything that is broken at the end of the main phase is repaired after it', () => {
  const script = {
    nodes: ['n1', 'n2', 'n3'],
    controls: ['crash', 'pause', 'links', 'weather', 'power', 'disk', 'clock'],
  } as const
  for (let seed = 0; seed < 100; seed++) {
    const faults = drawFaults({
      faults: Object.keys(registry),
      random: seededRandom(seed),
      durationMs: 20_000,
      nodes: 3,
      intensity: 4,
    })
    const { system, schedule, at } = run(faults, script)
    at(3000 + seed * 150)
    schedule.heal()
    at(30_000)
    // The last action on each node, link, disk and clock.
    const last = new Map<string, string>()
    for (const action of system.actions) {
      const [word = '', what = '', ...rest] = action.split(' ')
      const kind = {
        kill: 'life',
        power: 'life',
        restart: 'life',
        arm: 'arm',
        pause: 'ice',
        resume: 'ice',
        heal: 'cut',
      }
      if (word === 'clear') for (const link of [what, ...rest]) last.set(`weather ${link}`, 'clear')
      else if (word === 'disk' || word === 'clock') last.set(`${word} ${what}`, rest[0] ?? '')
      else last.set(`${kind[word as keyof typeof kind] ?? word} ${what}`, word)
      // A restart disarms; a killed node is not frozen when it comes back.
      if (word === 'restart') last.delete(`arm ${what}`)
      if (word === 'kill' || word === 'power') last.delete(`ice ${what}`)
    }
    const whole = ['restart', 'resume', 'heal', 'clear', 'reset']
    expect([...last].filter(([, word]) => !whole.includes(word))).toEqual([])
  }
})

test('a stopped schedule begins and ends no faults, even if it is healed later', () => {
  const { system, schedule, at } = run([planned('f1', 'pause', 0, 50), planned('f2', 'kill', 100, 50)], {
    controls: ['crash', 'pause'],
  })
  at(20)
  schedule.stop()
  at(200)
  system.emit({ type: 'node-dead', node: 'n1', wanted: true, how: 'disk: EIO', cause: 'disk' })
  schedule.heal()
  at(300)
  expect(system.actions).toEqual(['pause n1'])
  expect(schedule.evidence()).toMatchObject([
    { beganUs: 0, effect: 'n1 froze' },
    { skipped: 'the run ended before it could begin' },
  ])
})

test('a node that notices its broken disk only after the heal is restarted', () => {
  const { system, schedule, at } = run([planned('f1', 'disk', 0, 50, { pick: 'error', draw: 1 })], {
    controls: ['crash', 'disk'],
  })
  at(100)
  system.emit({ type: 'node-dead', node: 'n1', wanted: true, how: 'disk: EIO', cause: 'disk' })
  at(200)
  schedule.stop()
  system.emit({ type: 'node-dead', node: 'n1', wanted: true, how: 'disk: EIO', cause: 'disk' })
  at(300)
  expect(system.actions).toEqual(['disk n1 eio', 'disk n1 heal', 'restart n1'])
})

test('a power cut counts although it has rolled back the files only long after its end', () => {
  const { system, schedule, at } = run([planned('f1', 'power', 0, 50)], { controls: ['crash', 'power'] })
  Object.assign(system.controls.power ?? {}, { cut: () => undefined })
  Object.assign(system.controls.crash ?? {}, { restart: () => undefined })
  at(3000)
  system.emit({ type: 'node-dead', node: 'n1', wanted: true, how: 'power cut', lostBytes: 7 })
  expect(schedule.evidence()).toMatchObject([{ effect: 'n1 lost power; n1 lost 7 unsynced bytes' }])
})

describe('a fault that waits for', () => {
  const on = (on: TriggerEvent): Trigger => ({ on, notBeforeMs: 100, afterMs: 20 })

  test.each<[TriggerEvent, (world: ReturnType<typeof run>) => void]>([
    ['leader-elected', ({ system }) => system.elect('n1', 1)],
    ['write-acknowledged', ({ schedule }) => schedule.acknowledged()],
    [
      'snapshot-taken',
      ({ system }) => system.emit({ type: 'trace', node: 'n1', event: { type: 'snapshot-taken', index: 5 } }),
    ],
  ])('%s begins once, after the first such event that counts', (trigger, happen) => {
    const world = run([planned('f1', 'kill', on(trigger), 30)])
    for (const ms of [50, 110, 115, 300]) {
      world.at(ms)
      happen(world)
    }
    world.at(1000)
    expect(world.system.actions).toEqual(['kill n1', 'restart n1'])
    expect(world.schedule.evidence()).toMatchObject([{ beganUs: 130_000, endedUs: 160_000 }])
  })

  test('the third event ignores events before its time', () => {
    const third: Trigger = { on: 'write-acknowledged', notBeforeMs: 100, nth: 3, afterMs: 20 }
    const world = run([planned('f1', 'kill', third, 30), planned('f2', 'pause', { ...third, nth: 5 }, 30)])
    for (const ms of [50, 110, 115, 300, 400]) {
      world.at(ms)
      world.schedule.acknowledged()
    }
    world.at(1000)
    world.schedule.heal()
    expect(world.schedule.evidence()).toMatchObject([
      { beganUs: 320_000, endedUs: 350_000 },
      {
        skipped:
          "it waited for 5 events 'write-acknowledged' after the first 100 ms of the main phase, but there were only 4",
      },
    ])
  })

  test('an event that never comes is skipped, with the reason', () => {
    const { system, schedule, at } = run([planned('f1', 'kill', on('snapshot-taken'), 30)])
    system.elect('n1', 1)
    at(1000)
    schedule.heal()
    expect(schedule.evidence()).toEqual([
      {
        planned: planned('f1', 'kill', on('snapshot-taken'), 30),
        skipped: "there was no event 'snapshot-taken' after the first 100 ms of the main phase",
      },
    ])
    expect(system.actions).toEqual([])
  })
})

describe('healing', () => {
  test('ends all active faults and begins no more, even if it is called twice', () => {
    const { system, schedule, at } = run([
      planned('f1', 'pause', 0, 500),
      planned('f2', 'kill', 400, 500),
      planned('f3', 'kill', { on: 'leader-elected', notBeforeMs: 0, afterMs: 300 }, 500),
    ])
    at(100)
    system.elect('n1', 1)
    at(200)
    schedule.heal()
    schedule.heal()
    at(2000)
    schedule.stop()
    expect(system.actions).toEqual(['pause n1', 'resume n1'])
    expect(schedule.active()).toEqual([])
    expect(schedule.evidence().map(({ endedUs, skipped }) => skipped ?? endedUs)).toEqual([
      200_000,
      'the main phase ended before its start time',
      'the main phase ended before it could begin',
    ])
    expect(system.listeners).toBe(0)
  })

  test('a partition that is ended by the heal still has its evidence', () => {
    const { schedule, at } = run([planned('f1', 'partition', 0, 5000, { pick: 'isolate-one', draw: 0 })], {
      nodes: ['n1', 'n2', 'n3'],
    })
    at(100)
    expect(schedule.evidence()[0]).not.toHaveProperty('effect')
    schedule.heal()
    expect(schedule.evidence()[0]?.effect).toBe('on 4 of 4 cut links, 8 frames were blocked')
  })
})

describe('evidence', () => {
  test('a partition also has the evidence of links that a longer one keeps cut', () => {
    const target = { pick: 'isolate-one', draw: 0 }
    const faults = [planned('f1', 'partition', 0, 100, target), planned('f2', 'partition', 50, 5000, target)]
    const { schedule, at } = run(faults, { nodes: ['n1', 'n2', 'n3'] })
    at(6000)
    const effect = 'on 4 of 4 cut links, 8 frames were blocked'
    expect(schedule.evidence()).toMatchObject([{ effect }, { effect }])
  })

  test('a node that starts with a damaged disk may become ready, or refuse to, long after the fault', () => {
    const flip = planned('f1', 'disk', 0, 100, { pick: 'flip', draw: 0 })
    const effectOf = (end: EventWithoutTime) => {
      const { system, schedule, at } = run([flip], { controls: ['crash', 'disk'] })
      at(1)
      system.emit({ type: 'disk-broken', node: 'n1', how: 'flip', where: 'log byte 3' })
      system.emit({ type: 'node-started', node: 'n1' })
      at(9000)
      expect(schedule.evidence()[0]?.effect).toBeUndefined()
      system.emit(end)
      return schedule.evidence()[0]?.effect
    }
    const died = { type: 'node-dead', node: 'n1', wanted: true } as const
    expect(effectOf({ type: 'node-ready', node: 'n1' })).toBe('n1 started with a flipped bit at log byte 3')
    expect(effectOf({ ...died, how: 'disk: exit 1', cause: 'disk' })).toBe(
      'n1 refused to start because of a flipped bit at log byte 3',
    )
    expect(effectOf({ ...died, how: 'SIGKILL' })).toBeUndefined()
  })

  test('a command that fails only after the end of its fault is the reason why that is unconfirmed', () => {
    const { system, schedule, at } = run([planned('f1', 'clock', 0, 10, { pick: 'ahead', draw: 0 })], {
      controls: ['clock'],
    })
    at(20_000)
    system.emit({ type: 'command-failed', node: 'n2', what: 'another node' })
    system.emit({ type: 'command-failed', node: 'n1', what: 'sleep 100 did not end within 20 s' })
    expect(schedule.evidence()).toMatchObject([{ unconfirmed: 'sleep 100 did not end within 20 s' }])
    expect(schedule.evidence()[0]).not.toHaveProperty('skipped')
  })

  test('a command that fails is not blamed on an earlier fault of its node', () => {
    const faults = [planned('f1', 'kill', 0, 10), planned('f2', 'kill', 100, 10)]
    const { system, schedule, at } = run(faults)
    const commands: FaultCommands = { whenFinished: (done) => done(), observed: () => undefined }
    Object.assign(system, { commands })
    at(99)
    system.controls.crash!.kill = (node) => system.emit({ type: 'command-failed', node, what: 'exit 255' })
    at(200)
    expect(schedule.evidence().map(({ unconfirmed }) => unconfirmed)).toEqual([undefined, 'exit 255'])
  })

  test('a fault is skipped if the system has no control for it', () => {
    const { system, schedule, at } = run([planned('f1', 'pause', 0, 10)], { controls: ['crash'] })
    at(100)
    expect(schedule.evidence()).toEqual([
      { planned: planned('f1', 'pause', 0, 10), skipped: "the system has no control 'pause'" },
    ])
    expect(system.actions).toEqual([])
  })

  test.each([
    ['power', ['power'], 'power'],
    ['crash-point', ['pause'], 'crashPoint'],
    ['disk', ['disk'], 'disk'],
    ['weather', ['links'], 'weather'],
  ] as const)('%s is skipped if the system has only the control %s', (fault, controls, needs) => {
    const [pick = ''] = Object.keys(registry[fault].picks)
    const { schedule, at } = run([planned('f1', fault, 0, 10, { pick, draw: 0 })], { controls })
    at(100)
    expect(schedule.evidence()[0]).toMatchObject({ skipped: `the system has no control '${needs}'` })
  })

  test('a partition is skipped if there are no links', () => {
    const { schedule, at } = run([planned('f1', 'partition', 0, 10, { pick: 'halves', draw: 0 })])
    at(100)
    expect(schedule.evidence()[0]).toMatchObject({ skipped: 'no link to cut' })
  })

  test('an unknown fault is a usage error', () => {
    expect(() => run([planned('f1', 'sharks', 0, 10)])).toThrow(/given fault 'sharks'/)
  })
})

test('a fault that a liveness check releases after the end of the run has no end', () => {
  const { schedule, at } = run([])
  schedule.hold()
  const fault = schedule.beginNow({ id: 'x1.1', fault: 'kill', target: all })
  at(100)
  schedule.stop()
  fault.end()
  expect(schedule.evidence().map(({ beganUs, endedUs }) => [beganUs, endedUs])).toEqual([[0, undefined]])
})
