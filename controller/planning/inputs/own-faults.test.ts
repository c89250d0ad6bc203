import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { faultsOf } from '../../../nemesis/plan/plan.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { judge } from '../../run/judge/judge.ts'
import { runSimulated } from '../../run/simulate/simulate.ts'
import { planOf } from '../planner/planner.ts'
import { withTasks } from './fewer-faults.ts'
import { faultsFor, partsOf, systemNamed } from './parts.ts'
import { checkedPlan } from './read-plan.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-own-faults-'))
afterAll(() => rmSync(root, { recursive: true }))

const started = "ports: { http: both }\nstart: 'true'"
const running = "nodes: { a: '127.0.0.1:1', b: '127.0.0.1:1' }"
const manual = readFileSync(join(import.meta.dirname, '../../../docs/definitions.md'), 'utf8')

let files = 0
function yaml(faults: string, nodes = started): string {
  const path = join(root, `${++files}.yaml`)
  const operations = "operations: { read: { request: 'GET /{key}' }, write: { request: 'PUT /{key}' } }"
  writeFileSync(path, `${nodes}\n${operations}\n${faults}`)
  return path
}

const system = yaml('faults: { flush: { begin: echo done, targets: [leader, n3] } }')
const seeds = Array.from({ length: 12 }, (_none, at) => String(at))

test.each([
  ['kill:n2', { pick: 'these', nodes: ['n2'] }],
  ['partition:n3', { pick: 'these', nodes: ['n3'] }],
  ['pause:follower', { pick: 'follower' }],
  ['disk:n2', { nodes: ['n2'] }],
  ['clock:back:follower', { pick: 'back', at: 'follower' }],
  ['crash-point:after-sync:n1', { pick: 'after-sync', nodes: ['n1'] }],
])('%s hits only that node, at fixed times and in scenarios', async (choice, target) => {
  for (const hasScenarios of [false, true]) {
    const options = { seed: '1', isSimulated: true, nodes: 3, clients: 2, durationMs: 6000, hasScenarios }
    const plan = withTasks(planOf({ ...options, faults: [choice], workloadOptions: { rate: 5 } }), () => [])
    expect(checkedPlan(JSON.parse(JSON.stringify(plan)), { mode: 'real' })).toEqual(plan)
    for (const planned of faultsOf(plan)) expect(planned.target).toMatchObject(target)
    const { evidence, events } = await runSimulated(plan)
    const [{ beganUs = 0, resolved } = {}] = evidence
    const leader = events.findLast(
      (each) => each.timeUs < beganUs && each.type === 'trace' && 'role' in each.event && each.event.role === 'leader',
    )
    const followers = ['n1', 'n2', 'n3'].filter((node) => leader?.type === 'trace' && node !== leader.node)
    expect(resolved?.nodes).toEqual([expect.toBeOneOf('nodes' in target ? target.nodes : followers)])
  }
})

test.each([
  [
    'kill:n4',
    'expected kill: followed by one of leader, one, minority, majority, all, follower, or by one of n1, n2, n3',
  ],
  ['kill:leader:n1', 'expected kill: followed by one of'],
  ['disk:slow:n1:n2', 'or by one of leader, follower, one, n1, n2, n3, or by both'],
  ['weather:n1', 'expected weather: followed by one of'],
  ['clock:fast:n1', 'which this system does not support'],
  ['flush:leeder', "given fault 'flush:leeder'"],
  ['flsh', 'Try: --faults flush'],
])('--faults %s is refused', (choice, text) => {
  expect(() => planOf({ seed: '1', system, faults: [choice] })).toThrow(text)
})

test('an own fault is drawn with its targets, or with the one that is chosen, and its plan can be read again', () => {
  const picks = (choice: string) =>
    seeds.flatMap((seed) => {
      const plan = planOf({ seed, system, faults: [choice] })
      expect(checkedPlan(plan, { mode: 'real' })).toEqual(plan)
      return plan.faults.map(({ target }) => target.nodes?.join() ?? target.pick)
    })
  expect(new Set(picks('flush'))).toEqual(new Set(['leader', 'n3']))
  expect(new Set([...picks('flush:follower'), ...picks('flush:n1')])).toEqual(new Set(['follower', 'n1']))
})

test('campaigns draw the faults of a definition, and scenarios begin them during other faults', () => {
  const plans = seeds.map((seed) => planOf({ seed: `v6-${seed}`, system, hasScenarios: true }))
  for (const plan of plans) expect(checkedPlan(plan, { mode: 'real' })).toEqual(plan)
  const overlapped = plans
    .flatMap(({ scenarios }) => scenarios?.list ?? [])
    .flatMap(({ steps }) => {
      const at = steps.findIndex((step) => step.step === 'begin' && step.fault === 'flush')
      const before = steps.slice(0, Math.max(0, at))
      const isEnded = (as: string): boolean => before.some((step) => step.step === 'end' && step.fault === as)
      return before.flatMap((step) => (step.step === 'begin' && !isEnded(step.as) ? step.fault : []))
    })
  expect(overlapped).toEqual(expect.arrayContaining(['partition', 'kill', 'pause']))
  expect(faultsOf(planOf({ seed: '1', system })).map(({ fault }) => fault)).not.toContain('flush')
})

test('an anomaly in a run whose fault threw is listed, and does not decide the outcome', {
  tags: ['slow'],
}, async () => {
  const plan = planOf({ seed: '1', system: 'stale-replica', isSimulated: true, durationMs: 4000, faults: ['pause'] })
  const result = await runSimulated(plan)
  expect(result.outcome.outcome).toBe('illegal')
  const evidence = result.evidence.map((each) => ({ ...each, mistake: 'it threw' })).slice(0, 1)
  const { cause, problems, outcome } = outcomeJson(
    judge(plan, partsOf(plan).workload, {
      ...result,
      evidence,
      harness: [{ what: 'it threw', kind: 'fault' }],
    }),
  )
  expect([outcome, cause]).toEqual(['harness', 'it threw'])
  expect(problems?.[0]).toMatchObject({ outcome: 'illegal', type: 'anomaly' })
})

test('a campaign draws only sizes that have the named node', () => {
  const sizes = seeds.map((seed) => planOf({ seed: `v6-${seed}`, faults: ['kill:n5'] }).system.nodes)
  expect(new Set(sizes)).toEqual(new Set([5]))
})

test.each([
  ['{ a: { end: x } }', 'faults.a.begin is missing; expected a command, or an object with request and body'],
  ['{ a: { begin: x, ends: x } }', "faults.a has no field 'ends'; did you mean 'end'?"],
  ['{ a: { begin: POST /x } }', "faults.a.begin is a command; did you mean { request: 'POST /x' }?"],
  ['{ a: { begin: { request: /x } } }', "faults.a.begin.request is '/x'; expected a method and a path"],
  ['{ a: { begin: { command: x, request: GET /x } } }', 'faults.a.begin needs either a command, or a request'],
  ["{ a: { begin: x, evidence: { pattern: '(' } } }", "faults.a.evidence.pattern is '('; expected a regular"],
  ['{ a: { begin: x, targets: [leeder] } }', "given the target 'leeder' of the fault a"],
  ["{ 'a,b': { begin: x } }", 'a fault has the name "a,b"'],
  ['{ kill: { begin: x } }', 'expected a name that no built-in fault has'],
])('faults: %s is refused', (faults, text) => {
  expect(() => planOf({ seed: '1', system: yaml(`faults: ${faults}`), faults: ['a'] })).toThrow(text)
})

test.each([
  ['{ request: POST /x }', 'expected only commands in begin, end and evidence'],
  ["'x {hots}'", '{hots} is unknown; did you mean {host}?'],
])('a running cluster refuses a fault that begins with %s', (begin, text) => {
  expect(() => planOf({ seed: '1', system: yaml(`faults: { a: { begin: ${begin} } }`, running) })).toThrow(text)
})

test('the user of a running cluster is shown the commands of its faults', () => {
  const kind = systemNamed(yaml("faults: { slow: { begin: 'throttle {id}', end: 'free {id}' } }", running))
  expect(kind.runtimes.real?.consent?.({})).toContain('slow (begin) throttle a\n  slow (end) free a')
})

test('the faults in the manual load', () => {
  const [, faults = ''] = /```yaml\n(faults:.*?)```/s.exec(manual) ?? []
  expect(Object.keys(faultsFor(systemNamed(yaml(faults)))).slice(-2)).toEqual(['compact', 'read-only'])
})
