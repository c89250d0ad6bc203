/** @module-tag slow */

import { describe, expect, test } from 'vitest'
import type { Json, Request } from '../../../cluster/interfaces/operation.ts'
import { Scheduler } from '../../../cluster/runtimes/sim/scheduler.ts'
import { defineWorkload } from '../../../index.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { basicFaults as faults } from '../../../nemesis/registry.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { steadyOps } from '../../../workloads/definition/api.ts'
import { workloadOptions } from '../../../workloads/definition/options.ts'
import type { Workload, WorkloadDefinition } from '../../../workloads/definition/workload.ts'
import { type Answer, type Call, ScriptedSystem } from '../../../workloads/fixtures/scripted-system.ts'
import { workloadNamed } from '../../../workloads/index.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { judge } from '../judge/judge.ts'
import type { SessionResult } from '../judge/session-result.ts'
import { Session } from './session.ts'
import { isWrite } from './writes.ts'

/** A single copy that executes the operations of all workloads below. */
function singleCopy(workload: string): (request: Request) => Json | undefined {
  const lists = new Map<Json, Json[]>()
  const listOf = (key: Json): Json[] => lists.get(key) ?? lists.set(key, []).get(key)!
  const poll = (key: string, from: Json) => listOf(key).flatMap((each, at) => (at >= Number(from) ? [[at, each]] : []))
  const part = ([f, key, item]: Json[]): Json => {
    if (f !== 'r') return listOf(key!).push(item!) && [f!, key!, item!]
    return [f, key!, workload === 'txn-rw-register' ? (listOf(key!).at(-1) ?? null) : [...listOf(key!)]]
  }
  return ({ f, key, value = null }) => {
    if (f === 'txn' || f === 'transaction') return (value as Json[][]).map(part)
    if (f === 'add' || f === 'send') return listOf(key).push(value) - 1
    if (f === 'poll' && typeof value === 'number') return poll(key, value)
    if (f === 'poll') return Object.fromEntries(Object.entries(value!).map(([each, from]) => [each, poll(each, from)]))
    if (f !== 'read') return {}
    return workload.endsWith('counter') ? listOf(key).reduce<number>((sum, n) => sum + Number(n), 0) : [...listOf(key)]
  }
}

interface Cluster {
  /** Replaces the response to a write, from the fourth of the five seconds of the main phase on. */
  readonly lateWrite?: (call: Call, system: ScriptedSystem) => Answer | undefined
  readonly plan?: Partial<Plan>
  readonly options?: Record<string, number>
  readonly onStart?: (system: ScriptedSystem, clock: Scheduler) => void
}

function run(given: string | Workload, { lateWrite, onStart, ...cluster }: Cluster = {}) {
  const workload = typeof given === 'string' ? workloadNamed(given) : given
  const clock = new Scheduler()
  const execute = singleCopy(workload.name)
  const answer = (call: Call): Answer => {
    const { request, timeUs } = call
    // A store may keep its offsets elsewhere than its entries.
    const isLateWrite = timeUs > 3e6 && isWrite(workload, request) && request.f !== 'commit_offsets'
    const instead = isLateWrite ? lateWrite?.(call, system) : undefined
    if (instead) return instead
    const value = execute(request) ?? null
    return { type: 'ok', output: workload.operations[request.f]?.returns ? { value } : {} }
  }
  const system: ScriptedSystem = new ScriptedSystem({ nodes: ['n1', 'n2', 'n3'], scheduler: clock, answer })
  const options = { ...workloadOptions(workload), rate: 10, ...cluster.options }
  const drawn = planOf({ seed: 'plain-1', faults: [], durationMs: 5000 })
  const plan = { ...drawn, ...cluster.plan, workload: { name: workload.name, options } }
  let result: SessionResult | undefined
  new Session({
    plan,
    system,
    clock,
    parts: { workload, faults },
    kind: { isBlackBox: true, operations: Object.keys(workload.operations) },
    onHistory: () => undefined,
    onSystem: () => undefined,
    onPhase: () => undefined,
    done: (ended) => (result = ended),
  }).start()
  onStart?.(system, clock)
  while (result === undefined && clock.step());
  return judge(plan, workload, result!)
}

const refusal: Answer = { type: 'fail', error: 'not the leader', contact: 'responded' }
const readOfLog = { f: 'read', key: 'log' }

function ownWorkload(fields: Partial<WorkloadDefinition>): Workload {
  return defineWorkload({
    name: 'own',
    operations: { add: { takes: Number }, read: { returns: (given) => given, readOnly: true } },
    *client({ send }) {
      yield* send.add!('log', 1)
      yield* send.read!('log')
    },
    check: () => undefined,
    ...fields,
  })
}

const builtIn = 'log kafka counter g-set broadcast g-counter pn-counter transactions txn-list-append txn-rw-register'

describe.each<[string, string | Workload]>([
  ...builtIn.split(' ').map((name): [string, string] => [name, name]),
  ['an own workload whose probe reads', ownWorkload({ probe: readOfLog })],
  ['an own workload without a probe', ownWorkload({})],
])('with %s, a cluster that still serves reads', (_title, workload) => {
  test.each<Answer>([refusal, 'silent'])('is stuck if it accepts no write: %j', (answer) => {
    const { cause, outcome } = outcomeJson(run(workload, { lateWrite: () => answer }))
    expect([outcome, cause]).toEqual(['stuck', expect.stringContaining('no write succeeded (last error: ')])
  })

  test('has recovered when it accepts a write again', () => {
    const { outcome, recovery } = run(workload, { lateWrite: ({ timeUs }) => (timeUs < 9e6 ? refusal : undefined) })
    expect([outcome, Math.round((recovery?.servedMs ?? 0) / 1000)]).toEqual(['valid', 4])
  })
})

describe('a correct cluster is valid if', () => {
  const onlyAtN3 = ({ node }: Call): Answer | undefined => (node === 'n3' ? undefined : refusal)

  test('its secondaries refuse writes, and the primary has changed', () => {
    expect(run('log', { lateWrite: onlyAtN3 })).toMatchObject({ outcome: 'valid', notes: [] })
  })

  test('its writes take longer than the timeout of the plan', () => {
    const lateWrite = ({ timeoutMs }: Call): Answer | undefined => (timeoutMs < 500 ? 'silent' : undefined)
    expect(run('log', { lateWrite, plan: { opTimeoutMs: 20 } }).outcome).toBe('valid')
  })

  test('the workload only reads', () => {
    const { outcome, recovery } = run('counter', { options: { adds: 0 } })
    expect([outcome, recovery?.isWriteUntested]).toEqual(['valid', undefined])
  })

  test.each<[string, Partial<WorkloadDefinition>]>([
    [
      'stay with its secondaries',
      {
        client: undefined as never,
        generator: (options, random) =>
          steadyOps(options, random, (_stream, { count }) => ({
            request: count % 2 === 0 ? { f: 'add', key: 'log', value: 1 } : readOfLog,
            destination: { at: 'any', draw: 0 },
          })),
      },
    ],
    [
      'write only at the beginning',
      {
        *client({ send }) {
          yield* send.add!('log', 1)
          for (;;) yield* send.read!('log')
        },
      },
    ],
  ])('the clients %s, and a note says that no write was tested', (_how, fields) => {
    const { notes, outcome } = run(ownWorkload({ ...fields, probe: readOfLog }), { lateWrite: onlyAtN3 })
    expect([outcome, notes]).toEqual(['valid', [expect.stringMatching(/^only reads have shown the recovery/)]])
  })
})

test.each([
  ['valid', undefined],
  ['stuck', refusal],
])('a log is %s if its sweep ends with the response %j to each write', (expected, answer) => {
  const { outcome } = run('log', {
    plan: { sweep: true },
    lateWrite: (_call, system) => (system.actions.length > 0 ? answer : undefined),
    onStart(system) {
      system.elect('n1', 1)
      system.elect('n2', 2)
    },
  })
  expect(outcome).toBe(expected)
})
