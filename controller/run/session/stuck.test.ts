/** @module-tag slow */

import { expect, test } from 'vitest'
import type { Request, TxnPart } from '../../../cluster/interfaces/operation.ts'
import type { NodeStatus } from '../../../cluster/interfaces/system.ts'
import { Scheduler } from '../../../cluster/runtimes/sim/scheduler.ts'
import { basicFaults as faults } from '../../../nemesis/registry.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { type Answer, type Call, type Script, ScriptedSystem } from '../../../workloads/fixtures/scripted-system.ts'
import { workloadNamed } from '../../../workloads/index.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { judge } from '../judge/judge.ts'
import type { SessionResult } from '../judge/session-result.ts'
import { Session } from './session.ts'

interface Cluster extends Partial<Pick<Script, 'nodes' | 'status' | 'hasOneLeader'>> {
  readonly workload: string
  readonly operations?: readonly Request['f'][]
  readonly servingNodes?: readonly string[]
  /** Calls with a shorter timeout get no response. The plan then has a timeout of half this time. */
  readonly latencyMs?: number
  /** A link is cut for so long, until the main phase ends after 40 s. */
  readonly cut?: { readonly seconds: number; readonly isByFirewall: boolean }
  readonly interruptAtUs?: number
  /** Replaces the response of the single copy behind all nodes. */
  readonly instead?: (call: Call) => Answer | undefined
}

/** Runs a third-party system without faults. `describe` may ask whether the main phase is over. */
function run(describe: (isLate: () => boolean) => Cluster) {
  const scheduler = new Scheduler()
  let isLate = false
  const {
    workload,
    operations = ['read', 'append', 'add', 'txn'],
    instead,
    latencyMs = 0,
    servingNodes,
    cut,
    interruptAtUs,
    ...script
  } = describe(() => isLate)
  const stored = new Map<string, unknown[]>()
  const listOf = (key: string) => stored.get(key) ?? stored.set(key, []).get(key)!
  const execute = (request: Request): unknown => {
    if (!operations.includes(request.f)) expect.fail(`the system has no ${request.f}`)
    if (request.f === 'read')
      return workload === 'append' ? listOf(request.key).join('') || null : [...listOf(request.key)]
    if (request.f !== 'txn') return void listOf(request.key).push('value' in request && request.value)
    return (request.value as TxnPart[]).map(([f, key, item]) => [
      f,
      key,
      f === 'r' ? [...listOf(key)] : listOf(key).push(item) && item,
    ])
  }
  const answer = (call: Call) => instead?.(call) ?? ({ type: 'ok', output: { value: execute(call.request) } } as Answer)
  const system = Object.assign(
    new ScriptedSystem({ nodes: ['n1', 'n2', 'n3'], ...script, scheduler, answer }),
    servingNodes && { servingNodes },
  )
  const connect = system.connect.bind(system)
  system.connect = (node) => {
    const { call, close } = connect(node)
    return {
      close,
      call(request, timeoutMs, done) {
        if (timeoutMs >= latencyMs) call(request, timeoutMs, done)
        else scheduler.after(timeoutMs * 1000, () => done({ type: 'info', error: 'time-out', contact: 'timed-out' }))
      },
    }
  }
  const drawn = planOf({
    seed: '1',
    faults: [],
    durationMs: cut ? 40_000 : 5000,
    ...(latencyMs && { opTimeoutMs: latencyMs / 2 }),
  })
  const { options } = workloadNamed(workload)
  const defaults = Object.fromEntries(Object.entries(options).map(([name, spec]) => [name, spec.default]))
  const plan = { ...drawn, workload: { name: workload, options: defaults } }
  if (cut) {
    const link = { from: 'n1', to: 'n3' }
    const healed = { type: 'link-healed', link, held: 1, destroyed: 0, isByFirewall: cut.isByFirewall } as const
    scheduler.after(40e6 - cut.seconds * 1e6, () => system.emit({ type: 'link-cut', link }))
    scheduler.after(40e6, () => system.emit(healed))
  }
  let result: SessionResult | undefined
  const session = new Session({
    parts: { workload: workloadNamed(workload), faults },
    plan,
    system,
    clock: scheduler,
    kind: { isBlackBox: true, operations },
    onHistory: () => undefined,
    onSystem: () => undefined,
    onPhase: (phase) => (isLate ||= phase === 'recover'),
    done: (ended) => (result = ended),
  })
  session.start()
  if (interruptAtUs) scheduler.after(interruptAtUs, () => session.interrupt())
  while (result === undefined && scheduler.step());
  return {
    ...outcomeJson(judge(plan, workloadNamed(workload), result!)),
    asked: new Set(system.calls.map(({ node }) => node)),
  }
}

const refusal: Answer = { type: 'fail', error: 'not primary', contact: 'responded' }
const status = (node: string, applied: number, group?: string): NodeStatus => ({
  node,
  role: 'follower',
  term: 1,
  leader: undefined,
  commit: applied,
  applied,
  counters: {},
  ...(group && { group }),
})
const nine = Array.from({ length: 9 }, (_none, at) => `n${at + 1}`)

test.each<[string, (isLate: () => boolean) => Cluster, string?]>([
  [
    'secondaries refuse transactions, and the primary changes',
    (isLate) => ({
      workload: 'transactions',
      instead: ({ node }) => (node === (isLate() ? 'n2' : 'n1') ? undefined : refusal),
    }),
    'n2 refused reads before any fault (not primary)',
  ],
  [
    'an arbiter is not declared',
    () => ({
      workload: 'g-set',
      instead: ({ node }) => (node === 'n3' ? refusal : undefined),
      status: (node) => (node === 'n3' ? undefined : status(node, 5)),
    }),
    'define `servesClients`',
  ],
  ['the system can only append', () => ({ workload: 'append', operations: ['read', 'append'] })],
  ['shards are not declared', () => ({ workload: 'append', hasOneLeader: () => false }), 'define `group`'],
  [
    'shards have applied different numbers of changes',
    (isLate) => ({ workload: 'append', status: (node) => status(node, isLate() ? Number(node[1]) : 0, node) }),
  ],
  [
    'shards are not declared, and the one that is said to lead has applied the least at first',
    (isLate) => ({
      workload: 'append',
      status: (node) => ({
        ...status(node, node === 'n1' ? 9 * Number(isLate()) : 1),
        ...(node === 'n1' && { role: 'leader' }),
      }),
    }),
    'define `group`',
  ],
  [
    'one of nine nodes serves each key',
    () => ({
      workload: 'append',
      nodes: nine,
      instead: ({ node, request }) => (node === nine[Buffer.from(request.key).at(-1)! % 9] ? undefined : refusal),
    }),
  ],
  [
    'a shard recovers 8 s after the others',
    () => ({
      workload: 'append',
      instead: ({ request, timeUs }) => (request.key === 'k1' && timeUs > 4e6 && timeUs < 13e6 ? refusal : undefined),
    }),
  ],
  [
    'a node rejoins 8 s after the others serve transactions',
    () => ({
      workload: 'transactions',
      instead: ({ node, timeUs }) => (node !== 'n2' && timeUs > 4e6 && timeUs < 13e6 ? refusal : undefined),
    }),
  ],
  [
    'a node that served at first refuses',
    (isLate) => ({ workload: 'append', instead: ({ node }) => (node === 'n3' && isLate() ? refusal : undefined) }),
  ],
  [
    'a node hangs for 12 s after the faults',
    () => ({
      workload: 'append',
      instead: ({ node, timeUs }) => (node === 'n3' && timeUs > 4e6 && timeUs < 17e6 ? 'silent' : undefined),
    }),
  ],
  [
    'only the leader responds, and it changes',
    (isLate) => ({
      workload: 'append',
      instead: ({ node }) => (node === (isLate() ? 'n2' : 'n1') ? undefined : 'silent'),
    }),
    'n1 had responded earlier',
  ],
])('a healthy cluster is not stuck if %s', (_title, cluster, note) => {
  const { outcome, cause, notes } = run(cluster)
  expect(outcome, cause).toBe('valid')
  if (note) expect(notes.join('\n')).toContain(note)
  else expect(notes.join('\n')).not.toContain('before any fault')
})

test.each(['append', 'g-set'])('a healthy cluster that is slower than the timeout is not stuck: %s', (workload) => {
  const { outcome, cause } = run(() => ({ workload, latencyMs: 300 }))
  expect(outcome, cause).toBe('vacuous')
  expect(cause).toContain('The timeout of 150 ms may be too short')
})

test.each([
  ['valid', 38, true, ['n3']],
  ['valid', 38, true, ['n1', 'n2', 'n3']],
  ['stuck', 5, true, ['n3']],
  ['stuck', 38, false, ['n1', 'n2', 'n3']],
])(
  'nodes that return 50 s after a heal are %s: cut of %d s, by a firewall: %s',
  { tags: ['slow'] },
  (expected, seconds, isByFirewall, late) => {
    const { outcome, cause } = run(() => ({
      workload: 'g-set',
      cut: { seconds, isByFirewall },
      instead: ({ node, timeUs }) => (late.includes(node) && timeUs > 39e6 && timeUs < 90e6 ? refusal : undefined),
    }))
    expect(outcome, cause).toBe(expected)
  },
)

test('a node that serves no clients gets no request', () => {
  const { outcome, notes, asked } = run(() => ({
    workload: 'g-set',
    servingNodes: ['n1', 'n2'],
    status: (node) => (node === 'n3' ? undefined : status(node, 5)),
  }))
  expect([outcome, notes, asked]).toEqual(['valid', [], new Set(['n1', 'n2'])])
})

test.each<[string, (isLate: () => boolean) => Cluster, string]>([
  [
    'a node refuses what it served at first',
    (isLate) => ({ workload: 'g-set', instead: ({ node }) => (node === 'n3' && isLate() ? refusal : undefined) }),
    'set at n3',
  ],
  [
    'more nodes refuse than at first',
    (isLate) => ({
      workload: 'g-set',
      instead: ({ node }) => (node === 'n3' || (node === 'n2' && isLate()) ? refusal : undefined),
    }),
    'set at n2',
  ],
  [
    'a node hangs from the start',
    () => ({ workload: 'g-set', instead: ({ node }) => (node === 'n3' ? 'silent' : undefined) }),
    'set at n3',
  ],
  [
    'a node that served at first hangs',
    (isLate) => ({ workload: 'append', instead: ({ node }) => (node === 'n3' && isLate() ? 'silent' : undefined) }),
    'n3 had responded earlier, but let every request time out',
  ],
  [
    'all followers hang that refused at first',
    (isLate) => ({
      workload: 'append',
      instead: ({ node }) => (node === 'n1' ? undefined : isLate() ? 'silent' : refusal),
    }),
    'n2, n3 had responded earlier',
  ],
  ['a second leader stays', (isLate) => ({ workload: 'append', hasOneLeader: () => !isLate() }), 'one leader'],
  [
    'a node falls behind the others of its shard',
    (isLate) => ({
      workload: 'append',
      status: (node) => status(node, isLate() && node === 'n1' ? 9 : 0, node === 'n3' ? 'b' : 'a'),
    }),
    'n2: applied 0 of 9',
  ],
  [
    'a shard never recovers',
    (isLate) => ({
      workload: 'append',
      instead: ({ request }) => (request.key === 'k1' && isLate() ? refusal : undefined),
    }),
    '1 key could not be read (k1)',
  ],
])('a cluster is stuck if %s', (_title, cluster, text) => {
  expect(run(cluster)).toMatchObject({ outcome: 'stuck', cause: expect.stringContaining(text) })
})

test('a failed recovery names what the history shows to be served', () => {
  const { cause, notes, title } = run((isLate) => ({
    workload: 'append',
    instead: ({ node, request }) => (isLate() && (node === 'n3' || request.f !== 'read') ? 'silent' : undefined),
  }))
  expect(title).toContain('no full service')
  expect(cause).toMatch(
    /no node served the probe's append .* n1, n2 still served other operations \(read\), but n3 served nothing$/,
  )
  expect(notes.join()).toContain('n3 had responded earlier')
})

test('an interrupt ends the wait for a hung node', () => {
  const outcome = run((isLate) => ({
    workload: 'append',
    interruptAtUs: 18e6,
    instead: ({ node }) => (node === 'n3' && isLate() ? 'silent' : undefined),
  }))
  expect(outcome).toMatchObject({ outcome: 'vacuous', isInterrupted: true })
})
