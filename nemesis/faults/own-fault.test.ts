import { setImmediate as turn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { defineFault, type FaultDefinition } from '../../cluster/definitions/define-fault.ts'
import type { DefinedNode } from '../../cluster/interfaces/defined-node.ts'
import { AttemptFailed, type FaultContext } from '../../cluster/interfaces/fault-code.ts'
import type { NodeAccess } from '../../cluster/interfaces/system.ts'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { ScriptedSystem } from '../../workloads/fixtures/scripted-system.ts'
import type { PlannedFault } from '../plan/plan.ts'
import { basicFaults as faults } from '../registry.ts'
import { Schedule } from '../schedule.ts'

const never = () => new Promise<never>(() => {})

function planned(fault: string, atMs: number, forMs: number, node = 'n1'): PlannedFault {
  return { id: `${fault}${atMs}`, fault, target: { pick: 'these', draw: 7, nodes: [node] }, begin: { atMs }, forMs }
}

/** Runs the fault `own` on a simulated clock. A client is the name of its node. */
function run(definition: Omit<FaultDefinition, 'name'>, plan = [planned('own', 100, 500)]) {
  const clock = new Scheduler()
  const system = new ScriptedSystem({ nodes: ['n1', 'n2', 'n3'], scheduler: clock })
  const access: NodeAccess = {
    nodes: system.nodes.map((id) => ({ id }) as DefinedNode),
    open: ({ id }) => ({ client: Promise.resolve(id), close: () => void system.connections.push(`close ${id}`) }),
  }
  const mistakes: string[] = []
  const schedule: Schedule = new Schedule({
    faults: plan,
    system: Object.assign(system, { access }),
    clock,
    startUs: 0,
    known: { ...faults, own: defineFault({ name: 'own', ...definition }) },
    onMistake(what) {
      mistakes.push(what)
      schedule.heal() // As the session does.
    },
  })
  async function at(ms: number): Promise<void> {
    while (clock.monotonicUs() < ms * 1000) {
      clock.runUntil(clock.monotonicUs() + 50_000)
      await turn()
    }
  }
  return { system, schedule, mistakes, at }
}

test('begin gets its nodes, the leader and a client, and end follows at the planned time', async () => {
  const { at, schedule, system } = run({
    begin: ({ all, draw, leader, node, withClient }) =>
      withClient(node, (client) => `${client} of ${all.length}, led by ${leader?.id}, draw ${draw}`),
    end: ({ node }) => system.actions.push(`end ${node.id}`),
  })
  system.elect('n3', 1)
  await at(550)
  expect([system.actions, system.connections, schedule.hasOpenFaults()]).toEqual([[], ['close n1'], true])
  await at(1000)
  expect([system.actions, schedule.hasOpenFaults()]).toEqual([['end n1'], false])
  expect(schedule.evidence()).toMatchObject([
    { isOwn: true, beganUs: 100_000, endedUs: 600_000, effect: 'n1 of 3, led by n3, draw 7' },
  ])
})

test.each([undefined, null, false, ''] as const)('a fault whose begin returns %j had no effect', async (evidence) => {
  const { at, mistakes, schedule } = run({ begin: () => evidence })
  await at(200)
  const [{ effect, endedUs } = {}] = schedule.evidence()
  expect([effect, endedUs, mistakes]).toEqual([undefined, 100_000, []])
})

test.each<[string, FaultDefinition['begin'], string]>([
  ['is refused', ({ node, withClient }) => withClient(node, () => Promise.reject(new Error('refused'))), 'n1: refused'],
  ['times out', ({ node, withClient }) => withClient(node, never), 'n1: no response within 5 s'],
  ['fails in fetch', ({ attempt }) => attempt(() => Promise.reject(new TypeError('lost', { cause: 1 }))), 'lost'],
  ['outlasts begin', ({ attempt }) => attempt(never, 60_000), 'begin did not return within 20 s'],
  ['is given up', () => Promise.reject(new AttemptFailed('no leader')), 'no leader'],
])('an attempt that %s leaves the fault unconfirmed, and the run goes on', async (_what, begin, unconfirmed) => {
  const { at, mistakes, schedule, system } = run({ begin, end: () => system.actions.push('end') })
  await at(21_000)
  expect([schedule.evidence()[0]?.unconfirmed, mistakes, system.actions]).toEqual([unconfirmed, [], ['end']])
})

test.each<[string, (context: FaultContext) => unknown, RegExp]>([
  ['throws', () => Promise.reject(new Error('oops')), /threw in begin: Error: oops \(.*own-fault\.test\.ts:\d+\)$/],
  ['is wrong within an attempt', ({ attempt }) => attempt(() => Object(1).missing()), /threw in begin: TypeError/],
  ['hangs', never, /hung: begin did not return within 20 s$/],
  ['returns no sentence', () => ({ ok: true }), /expected the evidence as a sentence$/],
  ['holds in an unknown way', ({ hold }) => hold('stop' as 'kill'), /hold\('stop'\): expected kill, pause or/],
])('code that %s is a mistake that names its file, and all faults still end', async (_what, wrong, text) => {
  const { at, mistakes, schedule, system } = run(
    {
      async begin(context) {
        await context.hold('pause')
        return (await wrong(context)) as string
      },
      end: () => system.actions.push('end'),
    },
    [planned('kill', 0, 60_000, 'n2'), planned('own', 100, 60_000)],
  )
  await at(21_000)
  expect(mistakes).toEqual([expect.stringMatching(text)])
  expect(schedule.evidence()[1]?.mistake).toBe(mistakes[0])
  expect(mistakes[0]).toContain(`the fault own (${import.meta.filename}) `)
  expect(system.actions).toEqual(['kill n2', 'pause n1', 'restart n2', 'end', 'resume n1'])
  expect(schedule.hasOpenFaults()).toBe(false)
})

test('an endless loop is stopped', async () => {
  const { at, mistakes } = run({
    timeoutMs: 20,
    begin() {
      for (;;);
    },
  })
  await at(200)
  expect(mistakes).toEqual([expect.stringContaining('hung: begin did not return within 0.02 s')])
})

test('code that has reached its limit is told so, and can no longer touch the nodes', async () => {
  const { at, system } = run({
    async begin({ hold, signal }) {
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
      system.actions.push('aborted')
      await hold('kill')
      return 'late'
    },
  })
  await at(21_000)
  expect(system.actions).toEqual(['aborted'])
})

test.each([
  [40_000, []],
  [Number.POSITIVE_INFINITY, [expect.stringContaining('could not be healed: the node is down')]],
])('end is repeated while its attempt fails (for %d ms), with a limit after the heal', async (downMs, expected) => {
  let isDown = true
  const { at, mistakes, schedule } = run({
    begin: () => 'done',
    end: ({ attempt }) => attempt(() => isDown && Promise.reject(new Error('the node is down'))),
  })
  await at(30_000)
  expect([schedule.hasOpenFaults(), mistakes]).toEqual([true, []])
  schedule.heal()
  await at(40_000)
  isDown = downMs > 40_000
  await at(52_000)
  expect([schedule.hasOpenFaults(), mistakes]).toEqual([false, expected])
  expect(schedule.evidence()[0]?.mistake).toBeUndefined()
})

test('a node that an own fault and a kill both hold restarts when both have ended, and both took effect', async () => {
  const { at, schedule, system } = run({ begin: ({ hold }) => hold('kill').then(() => 'held') }, [
    planned('own', 100, 500),
    planned('kill', 300, 600),
  ])
  await at(800)
  expect(system.actions).toEqual(['kill n1'])
  await at(1000)
  expect(system.actions).toEqual(['kill n1', 'restart n1'])
  expect(schedule.evidence().map(({ effect }) => effect)).toEqual(['held', 'n1 died'])
})

test('release ends what is held on some nodes, and the end of the fault all else', async () => {
  const { at, system } = run({
    async begin({ all, hold, nodes, release }) {
      await hold('pause', all.slice(1, 2))
      await hold('partition')
      release(nodes)
      return 'held'
    },
  })
  await at(500)
  const links = ['n1>n2', 'n1>n3', 'n2>n1', 'n3>n1']
  expect(system.actions).toEqual([
    'pause n2',
    ...links.map((link) => `cut ${link}`),
    ...links.map((link) => `heal ${link}`),
  ])
  await at(700)
  expect(system.actions.slice(9)).toEqual(['resume n2'])
})

test.each(['leader', 'follower', 'one'])('the target %s is a living node, if there is one', async (pick) => {
  const own = [0, 1, 2, 3].map((draw) => ({ ...planned('own', 100 * (draw + 1), 1), target: { pick, draw } }))
  const kills = [planned('kill', 0, 900, 'n1'), planned('kill', 1, 900, 'n3'), planned('kill', 380, 900, 'n2')]
  const { at, schedule } = run({ begin: ({ node }) => node.id }, [...own, ...kills])
  await at(500)
  const hit = schedule.evidence().map(({ effect }) => effect)
  expect(hit.slice(0, 4)).toEqual(['n2', 'n2', 'n2', expect.stringMatching(/^n\d$/)])
})

test('the simulation refuses an own fault', () => {
  const clock = new Scheduler()
  const system = new ScriptedSystem({ nodes: ['n1'], scheduler: clock })
  const known = { own: defineFault({ name: 'own', begin: () => 'done' }) }
  expect(() => new Schedule({ faults: [planned('own', 0, 1)], known, system, clock, startUs: 0 })).toThrow(
    'given the fault own in a simulation; expected built-in faults',
  )
})

test('an own fault never overlaps itself', async () => {
  const plan = [planned('own', 100, 500), planned('own', 300, 100, 'n2'), planned('own', 700, 100)]
  const { at, schedule } = run({ begin: () => 'done', end() {} }, plan)
  await at(1000)
  const results = schedule.evidence().map(({ effect, skipped }) => effect ?? skipped)
  expect(results).toEqual(['done', 'an earlier own had not ended', 'done'])
})

test.each<[object, string]>([
  [{ name: 'a:b' }, `a fault has the name "a:b"; expected a word such as 'step-down'`],
  [{ begin: undefined }, 'the fault own: begin is missing; expected a function or a command'],
  [{ end: 'true' }, 'the fault own: end is "true"; expected a function, like begin'],
  [{ targets: [] }, 'the fault own: targets is an empty list; expected a list of one, minority'],
  [{ timeoutMs: 0 }, 'the fault own: timeoutMs is 0; expected a number above 0'],
  [{ target: 'one' }, "the fault own: it has no field 'target'; did you mean 'targets'?"],
])('defineFault refuses %j', (wrong, text) => {
  expect(() => defineFault({ name: 'own', begin: () => 'done', ...wrong })).toThrow(text)
})

test('occurrences of a fault share their state', async () => {
  const { at, schedule } = run(
    { begin: ({ state }) => `number ${state.set('count', Number(state.get('count') ?? 0) + 1).get('count')}` },
    [planned('own', 100, 100), planned('own', 400, 100)],
  )
  await at(600)
  expect(schedule.evidence().map(({ effect }) => effect)).toEqual(['number 1', 'number 2'])
})
