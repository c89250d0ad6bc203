import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { UsageError } from '../../../cluster/base/usage.ts'
import { collectingWarnings } from '../../../cluster/base/warnings.ts'
import { isPlan } from '../../../nemesis/plan/plan-schema.ts'
import { planOf } from '../planner/planner.ts'
import { checkedPlan, readPlan } from './read-plan.ts'

const dir = mkdtempSync(join(tmpdir(), 'faultline-plan-'))
afterAll(() => rmSync(dir, { recursive: true }))

const file = join(dir, 'plan.json')
const plan = planOf({ seed: '7', bug: 'leader-local-read', durationMs: 60_000 })
const fault = { ...plan.faults[0]!, id: 'f1' }

function readBack(text: string): ReturnType<typeof readPlan> {
  writeFileSync(file, text)
  return readPlan(file, { mode: 'real' })
}

test('a plan is also read from the format of the files in regressions/', () => {
  expect(readBack(JSON.stringify({ note: 'why', expect: { outcome: 'illegal' }, plan }))).toEqual(plan)
})

test('a misspelled field gets a warning, and a drawn plan gets none', () => {
  const warnings: string[] = []
  collectingWarnings(warnings, () => readBack(JSON.stringify(plan)))
  expect(warnings).toEqual([])
  const faults = [{ ...fault, target: { ...fault.target, isLosy: true } }]
  collectingWarnings(warnings, () => readBack(JSON.stringify({ ...plan, faults })))
  expect(warnings).toEqual([expect.stringMatching(/faults\[0\]\.target has no field 'isLosy', so it .* 'isLossy'\?$/)])
})

test('mistakes in a liveness check are answered with its stored names', () => {
  const warnings: string[] = []
  collectingWarnings(warnings, () => readBack(JSON.stringify({ ...plan, livenessCheck: [] })))
  expect(warnings).toEqual([expect.stringContaining("Did you mean 'examination'?")])
  expect(() => readBack(JSON.stringify({ ...plan, examination: [{ task: 'catchup' }] }))).toThrow(/catch-up, idle/)
})

test('the pick `these` needs known nodes and a fault that supports it', () => {
  const planWith = (name: string, nodes: readonly string[]) =>
    JSON.stringify({ ...plan, faults: [{ ...fault, fault: name, target: { pick: 'these', draw: 0, nodes } }] })
  expect(readBack(planWith('kill', ['n1', 'n3'])).faults).toHaveLength(1)
  expect(() => readBack(planWith('kill', ['n9']))).toThrow(/`nodes` among n1, n2, n3/)
  expect(() => readBack(planWith('kill', []))).toThrow(UsageError)
  expect(() => readBack(planWith('clock', ['n1']))).toThrow(UsageError)
})

test('a stored plan is read back unchanged', () => {
  expect(plan.faults.some(({ begin }) => 'on' in begin)).toBe(true)
  expect(readBack(JSON.stringify(plan))).toEqual(plan)
})

test('given options replace those of a plan, and a wrong one is not blamed on the plan', () => {
  writeFileSync(file, JSON.stringify(plan))
  const withSet = (set: Record<string, string>) => readPlan(file, { mode: 'real', set })
  const { bug: _bug, ...system } = plan.system
  expect(withSet({ tickMs: '37', bug: '' })).toEqual({
    ...plan,
    system: { ...system, options: { ...system.options, tickMs: 37 } },
  })
  expect(() => withSet({ tikMs: '37' })).toThrow(/^(?!.*--plan).*tikMs/s)
})

test('given options change the expected isolation level, unless the plan has asked for another one', () => {
  const stored = planOf({ seed: '7', system: 'postgresql', workload: 'transactions' })
  const levelAfter = (options: object) => {
    const workload = { ...stored.workload, options: { ...stored.workload.options, ...options } }
    const use = { mode: 'real', set: { isolation: 'read committed' } } as const
    return checkedPlan({ ...stored, faults: [], scenarios: undefined, workload }, use).workload.options.isolation
  }
  expect(stored.workload.options.isolation).toMatch(/serializable/)
  expect(levelAfter({})).toBe('read-committed')
  expect(levelAfter({ isolation: 'snapshot-isolation' })).toBe('snapshot-isolation')
})

test('a stored plan of the simulation is read back unchanged', () => {
  for (const seed of ['1', '2', '3', '4', '5']) {
    const swarm = planOf({ worldSeed: 'w', seed: `v6-${seed}`, isSimulated: true })
    expect(readBack(JSON.stringify(swarm))).toEqual(swarm)
  }
})

test('missing options get the values of the bug or defaults', () => {
  const { system, workload } = plan
  const short = {
    ...plan,
    system: { ...system, options: { tickMs: 10 } },
    workload: { ...workload, options: { keys: 2 } },
  }
  expect(readBack(JSON.stringify(short))).toEqual({
    ...plan,
    system: { ...system, options: { ...system.options, tickMs: 10 } },
    workload: { ...workload, options: { ...workload.options, keys: 2 } },
  })
})

test.each<[string, unknown]>([
  ['the plan is 7; expected an object', 7],
  ['plan is 3; expected a version up to 2', { ...plan, plan: 3 }],
  ['plan is missing; expected a version up to 2', {}],
  ['seed is 7; expected a string', { ...plan, seed: 7 }],
  ['system is "raft-kv"; expected an object', { ...plan, system: 'raft-kv' }],
  ['system.options is null; expected an object', { ...plan, system: { ...plan.system, options: null } }],
  ['system.nodes is "3"; expected a number', { ...plan, system: { ...plan.system, nodes: '3' } }],
  ['system.bug is 1; expected a string', { ...plan, system: { ...plan.system, bug: 1 } }],
  ["system 'raft'; expected one of raft-kv, single-copy", { ...plan, system: { ...plan.system, name: 'raft' } }],
  ["bug 'none'; expected one of stepdown", { ...plan, system: { ...plan.system, bug: 'none' } }],
  ['1 to 9 nodes for raft-kv', { ...plan, system: { ...plan.system, nodes: 99 } }],
  ["option 'tick' of system 'raft-kv'", { ...plan, system: { ...plan.system, options: { tick: 1 } } }],
  ['workload.options is missing; expected an object', { ...plan, workload: { name: 'register' } }],
  ["workload 'set'; expected one of register, append", { ...plan, workload: { ...plan.workload, name: 'set' } }],
  ["option 'keyz' of workload 'register'", { ...plan, workload: { name: 'register', options: { keyz: 1 } } }],
  ['clients is 2.5; expected a whole number', { ...plan, clients: 2.5 }],
  ['--clients 10001; expected at most 10000 clients', { ...plan, clients: 10_001 }],
  ['clients is 0; expected a whole number above 0', { ...plan, clients: 0 }],
  ['durationMs is "30000"; expected a number above 0', { ...plan, durationMs: '30000' }],
  ['durationMs is 1000000000000000; expected at most a week', { ...plan, durationMs: 1e15 }],
  ['opTimeoutMs is 1000000000000000; expected at most a week', { ...plan, opTimeoutMs: 1e15 }],
  ['recoveryMs is 1000000000000000; expected at most a week', { ...plan, recoveryMs: 1e15 }],
  ['opTimeoutMs is -1; expected a number above 0', { ...plan, opTimeoutMs: -1 }],
  ['recoveryMs is missing; expected a number above 0', { ...plan, recoveryMs: undefined }],
  ['faults is an empty object; expected a list', { ...plan, faults: {} }],
  ['faults[1].id is 2; expected a string', { ...plan, faults: [fault, { ...fault, id: 2 }] }],
  [
    'faults[0].target.at is "two"; expected one of leader, one, minority, all',
    { ...plan, faults: [{ ...fault, target: { pick: 'slow', at: 'two', draw: 0 } }] },
  ],
  ['faults[0].target.draw is missing; expected a number', { ...plan, faults: [{ ...fault, target: { pick: 'one' } }] }],
  ['faults[0].forMs is -5; expected a number of at least 0', { ...plan, faults: [{ ...fault, forMs: -5 }] }],
  [
    'faults[0].begin is missing; expected an object with atMs, or with on',
    { ...plan, faults: [{ ...fault, begin: undefined }] },
  ],
  ['faults[0].begin.atMs is 1000000000; expected a time within', withBegin({ atMs: 1e9 })],
  ['faults[0].begin.atMs is -1; expected a time within', withBegin({ atMs: -1 })],
  ['faults[0].begin.notBeforeMs is missing', { ...plan, faults: [{ ...fault, begin: { on: 'leader-elected' } }] }],
  [
    'faults[0].forMs is 604800001; expected at most a week (604800000 ms)',
    { ...plan, faults: [{ ...fault, forMs: 604_800_001 }] },
  ],
  [
    'faults[0].begin.afterMs is 1000000000000; expected at most a week',
    withBegin({ on: 'leader-elected', notBeforeMs: 0, afterMs: 1e12 }),
  ],
  [
    'faults[0].begin.notBeforeMs is 1000000000000; expected at most a week',
    withBegin({ on: 'leader-elected', notBeforeMs: 1e12, afterMs: 0 }),
  ],
  [
    'faults[0].begin.nth is 0; expected a whole number above 0',
    withBegin({ on: 'leader-elected', notBeforeMs: 0, nth: 0, afterMs: 0 }),
  ],
  [
    'faults[0].begin.on is "full-moon"; expected one of leader-elected',
    withBegin({ on: 'full-moon', notBeforeMs: 0, afterMs: 0 }),
  ],
  [
    "f1: target 'everything' of partition; expected one of isolate-leader",
    { ...plan, faults: [{ ...fault, fault: 'partition', target: { pick: 'everything', draw: 1 } }] },
  ],
  [
    "faults[1].id is 'f1'; expected an id that no other entry has",
    {
      ...plan,
      faults: [
        { ...fault, id: 'f1' },
        { ...fault, id: 'f1' },
      ],
    },
  ],
  ['sweep is "yes"; expected true or false', { ...plan, sweep: 'yes' }],
  ['world is "harsh"; expected an object', { ...plan, world: 'harsh' }],
  ['world.seed is 7; expected a string', { ...plan, world: { seed: 7 } }],
  ['world.encodesMessages is 1; expected true or false', { ...plan, world: { encodesMessages: 1 } }],
  ['world.crashPoints is 2; expected a probability from 0 to 1', { ...plan, world: { crashPoints: 2 } }],
  ["fault 'fire'; expected one of partition, kill, pause", { ...plan, faults: [{ ...fault, fault: 'fire' }] }],
])('%s', (problem, damaged) => {
  const usage = usageOf(() => readBack(JSON.stringify(damaged)))
  expect(usage.given).toContain(`--plan ${file}: `)
  expect(usage.given).toContain(problem)
  expect(usage.type).toBe('--plan results/runs/latest/plan.json')
})

test('a file that does not exist or is not JSON is refused with the reason', () => {
  expect(usageOf(() => readPlan(join(dir, 'absent.json'), { mode: 'real' })).given).toContain('ENOENT')
  expect(usageOf(() => readBack('{"plan": 1,')).given).toContain('JSON')
})

test('a stored run opens if its plan is outside of the limits for a new run, but not if a field has the wrong type', () => {
  expect(isPlan({ ...plan, durationMs: 1e15, clients: 0, faults: [fault, { ...fault, forMs: -1 }] })).toBe(true)
  expect(isPlan({ ...plan, durationMs: '30000' })).toBe(false)
})

function withBegin(begin: unknown): unknown {
  return { ...plan, faults: [{ ...fault, begin }] }
}

function usageOf(run: () => unknown): UsageError['usage'] {
  try {
    run()
  } catch (error) {
    if (error instanceof UsageError) return error.usage
    throw error
  }
  throw new Error('nothing was refused')
}
