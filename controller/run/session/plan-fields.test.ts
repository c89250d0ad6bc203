/** The fields that `shrink` and `verify` set in the plan of a try, and the waits of a run that has already failed. */
import { describe, expect, test } from 'vitest'
import type { MessageAudit } from '../../../cluster/messages/audit/audit.ts'
import type { Plan, PlannedFault } from '../../../nemesis/plan/plan.ts'
import { runModel } from './model-cluster.fixture.ts'

const target = { pick: 'these', draw: 0 }
const pause: PlannedFault = { id: 'f1', fault: 'pause', target, begin: { atMs: 1000 }, forMs: 100 }

describe('the rotation of a plan', () => {
  const task = (name: 'followers-away' | 'restart' | 'bare-restart') => [{ task: name, fault: 'kill', draw: 1 }]
  const onN1 = { ...pause, target: { ...target, nodes: ['n1'] } }
  const steps = [
    { step: 'choose', as: 'one', role: 'follower', count: 1, outside: [], draw: 0 },
    { step: 'begin', as: 'pause', fault: 'pause', target, on: 'one' },
    { step: 'wait', failovers: 1 },
  ] as const

  /** The nodes of each fault in a run. */
  function victimsOf(plan: Partial<Plan>): string {
    const { evidence } = runModel({ plan: { durationMs: 2000, ...plan } })
    return evidence.map(({ resolved }) => resolved?.nodes.join()).join(' ')
  }

  test.each<[string, Partial<Plan>, number]>([
    ['a fault', { faults: [{ ...pause, target: { pick: 'one', draw: 0 } }] }, 3],
    ['a scenario', { scenarios: { failoverMs: 1000, list: [{ id: 's1', name: 'test', steps }] } }, 2],
    ['the liveness check of the calm cluster', { examination: task('followers-away') }, 2],
    ['a restart in it', { examination: task('restart') }, 3],
    ['the liveness check after a fault', { faults: [{ ...onN1, examination: task('followers-away') }] }, 2],
    ['the restart of bare majorities', { faults: [{ ...onN1, examination: task('bare-restart') }] }, 2],
    ['a fault on a named node', { faults: [onN1] }, 1],
  ])('gives each possible node its turn in %s', (_what, plan, choices) => {
    const victims = [0, 1, 2].map((rotation) => victimsOf({ ...plan, rotation }))
    expect([new Set(victims).size, victims[0]]).toEqual([choices, victimsOf(plan)])
  })
})

interface Failure {
  readonly hurriesAfterCrash?: boolean
  /** Default: the leader has crashed. */
  readonly wanted?: boolean
  /** Present if the audit reports a violation. */
  readonly isProven?: boolean
}

test.each<[string, Failure, boolean]>([
  ['a crash', {}, false],
  ['a crash, if its plan hurries', { hurriesAfterCrash: true }, true],
  ['a kill, even if its plan hurries', { hurriesAfterCrash: true, wanted: true }, false],
  ['a broken rule', { isProven: true }, true],
  ['a suspicion', { isProven: false }, false],
])(
  'a run waits only briefly for a failover after a certain failure: %s',
  { tags: ['slow'] },
  (_what, failure, isBrief) => {
    const { hurriesAfterCrash = false, wanted = false, isProven } = failure
    const listeners: ((violation: object) => void)[] = []
    const audit = {
      keyUsed: () => undefined,
      subscribe: listeners.push.bind(listeners),
      observe() {},
      candidates: () => [],
    } as unknown as MessageAudit
    const { seconds } = runModel({
      audit,
      model: { electionMs: () => Infinity },
      plan: { durationMs: 2000, end: { recovery: hurriesAfterCrash ? 'open until crash' : 'open' } },
      onStart: (system, clock) =>
        clock.after(1e6, () => {
          system.emit({ type: 'node-dead', node: 'n1', wanted, how: 'exit 1' })
          if (isProven !== undefined)
            for (const each of listeners) each({ isProven, rule: 'log-matching', timeUs: 1e6 })
        }),
    })
    expect(seconds < 120).toBe(isBrief)
  },
)

test.each([
  ['a wrong read and a stall', { lies: true, stalls: true, hurries: true }, ['anomaly'], true],
  ['the same in an older plan', { lies: true, stalls: true, hurries: false }, ['anomaly', 'recovery'], false],
  ['only a wrong read', { lies: true, stalls: false, hurries: true }, ['anomaly'], true],
  ['only a stall', { lies: false, stalls: true, hurries: true }, ['recovery'], false],
  ['a correct system', { lies: false, stalls: false, hurries: true }, [], true],
])(
  'a stall is reported only after the whole wait: %s',
  { tags: ['slow'] },
  (_what, { hurries, lies, stalls }, types, isBrief) => {
    let state: 'healthy' | 'breaking' | 'broken' = 'healthy'
    const { outcome, seconds } = runModel({
      model: {
        instead({ request }) {
          if (state === 'broken' && stalls) return 'silent'
          if (state !== 'breaking' || request.f !== 'read') return undefined
          state = 'broken'
          return lies ? { type: 'ok', output: { value: -7 } } : undefined
        },
      },
      plan: {
        durationMs: 5000,
        end: { recovery: 'open', atViolation: hurries ? 'hurry' : 'heal' },
      },
      onStart: (_system, clock) =>
        clock.after(3e6, () => {
          state = 'breaking'
        }),
    })
    expect([outcome.failures.map(({ type }) => type), seconds < 60]).toEqual([types, isBrief])
    expect(outcome.notes.join().includes('did not test for a stall')).toBe(stalls && isBrief)
  },
)

test.each([
  [0, 'vacuous', 8],
  [1000, 'vacuous', 9],
  [60_000, 'valid', 25],
])('a light load with %i ms of overtime is %s within %i s', (overtimeMs, expected, mostS) => {
  const workload = { name: 'register', options: { keys: 1, rate: 5 } }
  const { outcome, seconds } = runModel({
    plan: { clients: 1, workload, durationMs: 2000, faults: [], end: { overtimeMs } },
  })
  expect([outcome.outcome, seconds < mostS]).toEqual([expected, true])
})
