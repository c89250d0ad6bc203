import { describe, expect, test } from 'vitest'
import { seededRandom } from '../../../cluster/base/random.ts'
import type { Controls } from '../../../cluster/interfaces/controls.ts'
import type { NodeProgram } from '../../../cluster/interfaces/program/program.ts'
import type { ApiAnswer } from '../../../cluster/interfaces/program/program-api.ts'
import type { System } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { programs } from '../../../cluster/raft-kv/index.ts'
import { Scheduler } from '../../../cluster/runtimes/sim/scheduler.ts'
import { SimSystem } from '../../../cluster/systems/raft-kv.fixture.ts'
import type { Plan, PlannedFault } from '../../../nemesis/plan/plan.ts'
import { triggerEventOf } from '../../../nemesis/triggers.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { summaryText } from '../../../results/headline/words.ts'
import { workloadOptions } from '../../../workloads/definition/options.ts'
import { keysPerBatch } from '../../../workloads/generators/generator.ts'
import { workloadNamed, workloads } from '../../../workloads/index.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { partsOf } from '../../planning/inputs/parts.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { judge } from '../judge/judge.ts'
import type { SessionResult } from '../judge/session-result.ts'
import { finalMs } from './final-reads.ts'
import { Session } from './session.ts'
import type { Phase } from './state.ts'

const singleCopy = programs['single-copy']

const fault = (id: string, name: string, pick: string, atMs: number, forMs: number): PlannedFault => ({
  id,
  fault: name,
  target: { pick, draw: 7 },
  begin: { atMs },
  forMs,
})

test('a shortened run heals its faults, recovers, reads all keys and is valid', { tags: ['slow'] }, () => {
  const faults = [fault('f1', 'partition', 'halves', 1_000, 10_000), fault('f2', 'partition', 'halves', 50_000, 1_000)]
  const run = began({ durationMs: 60_000, faults: [] }, { faults })
  run.until(() => run.clock.monotonicUs() >= 4_000_000)
  run.session.shorten('the history was full')
  const result = run.end()
  expect(run.phases).toEqual(['start', 'main', 'recover', 'final', 'over'])
  expect(run.clock.monotonicUs()).toBeLessThan(15_000_000)
  const { outcome, notes } = judge(run.plan, workloads.register, result)
  expect(outcome).toBe('valid')
  expect(notes[0]).toMatch(
    /^the main phase ended at 3\.9\d\d s, after 6 % of its planned time, because the history was full/,
  )
})

test.each([
  ['two leaders in one term', 1_000, 0],
  ['a leader in each of two terms', 1_001, undefined],
])('a plan that ends at a broken rule, with %s before its main phase', (_what, secondTerm, endUs) => {
  const run = began({ durationMs: 200, faults: [] }, { end: { atBrokenRule: 'heal' } })
  for (const [node, term] of Object.entries({ n1: 1_000, n2: secondTerm }))
    run.emit({ type: 'trace', timeUs: 0, node, event: { type: 'role', role: 'leader', term } })
  expect(run.session.phase).toBe('start')
  expect(run.end().shortened?.timeUs).toBe(endUs)
})

test('the final reads of a run with thousands of keys take as long as a healthy system needs', () => {
  const workload = {
    name: 'register',
    options: workloadOptions(workloadNamed('register'), { rate: 0, keys: 1, opsPerKey: 1 }),
  }
  const run = began(
    { system: 'single-copy', durationMs: 25_000, faults: [] },
    { clients: 1, workload },
    { delayUs: 20_000 },
  )
  const result = run.end()
  const { outcome, counts } = judge(run.plan, workloads.register, result)
  expect(counts.keys).toBeGreaterThan(keysPerBatch)
  expect(result.history.at(-1)?.timeUs).toBeGreaterThan((25_000 + 2 * finalMs) * 1000)
  expect(counts.ok).toBe(3 * counts.keys)
  expect(outcome).toBe('valid')
})

describe('an interrupt', () => {
  test.each<[Phase, number, Phase[], number]>([
    ['start', 0, ['start', 'over'], 0],
    ['main', 1_500_000, ['start', 'main', 'over'], 1],
    ['recover', 3_600_000, ['start', 'main', 'recover', 'over'], 3],
    ['final', Number.NaN, ['start', 'main', 'recover', 'final', 'over'], 3],
  ])('in the phase %s ends the run early, with the results so far', (phase, atUs, phases, answered) => {
    const run = began(
      { durationMs: 3_000, faults: [] },
      { faults: [fault('f1', 'partition', 'halves', 1_000, 10_000)] },
    )
    run.until(() => (Number.isNaN(atUs) ? run.session.phase === phase : run.clock.monotonicUs() >= atUs))
    expect(run.session.phase).toBe(phase)
    const healedBefore = run.isHealed()
    run.session.interrupt()
    expect(run.isHealed()).toBe(true)
    expect(healedBefore).toBe(phase !== 'main')
    const interruptUs = run.clock.monotonicUs()
    const result = run.end()
    run.session.interrupt() // This has no effect, because the run is over.
    expect(run.phases).toEqual(phases)
    expect(run.clock.monotonicUs() - interruptUs).toBeLessThan(3_100_000)
    expect(result.isInterrupted).toBe(true)
    expect(result.harness).toEqual([])
    expect(result.nodes).toHaveLength(phase === 'start' ? 0 : 5)
    expect(openOps(result)).toBe(0)
    expect(result.history.length).toBeGreaterThanOrEqual(answered * 100)
    expect(judgeOf(run.plan, result)).toBe('vacuous')
    if (phase !== 'start') expect(result.evidence[0]).toMatchObject({ effect: expect.any(String) })
  })

  test('has no effect the second time', () => {
    const run = began({ durationMs: 3_000, faults: [] })
    run.until(() => run.clock.monotonicUs() >= 1_000_000)
    run.session.interrupt()
    run.session.interrupt()
    run.end()
    for (let more = 0; more < 10_000 && run.clock.step(); more++);
    expect(run.ends).toBe(1)
  })
})

test('a failure of the tester ends the run early as harness, and is ignored after the end', () => {
  const run = began({ durationMs: 3_000, faults: [] })
  run.until(() => run.clock.monotonicUs() >= 1_000_000)
  run.session.fail('the disk is full')
  const result = run.end()
  run.session.fail('too late')
  expect(run.phases).toEqual(['start', 'main', 'over'])
  expect(result.harness).toEqual([{ what: 'the disk is full' }])
  expect(judgeOf(run.plan, result)).toBe('harness')
})

test('a normal run goes through all phases, and removes its listeners from the system', () => {
  const run = began({ durationMs: 3_000, faults: ['kill'] })
  const result = run.end()
  expect(run.phases).toEqual(['start', 'main', 'recover', 'final', 'over'])
  expect(result).toMatchObject({ isInterrupted: false, crashes: [], harness: [] })
  expect(result.recovery).toMatchObject({ servedMs: expect.any(Number), caughtUpMs: expect.any(Number), behind: [] })
  expect(result.nodes.map(({ node }) => node)).toEqual(['n1', 'n2', 'n3', 'n4', 'n5'])
  expect(openOps(result)).toBe(0)
  expect(run.listeners()).toBe(0)
})

describe('a system that fails to start gives the outcome harness', () => {
  const refuses: NodeProgram = {
    ...singleCopy,
    start(env, _setup, ready) {
      env.clock.after(5_000, () => ready(new Error('the port is taken')))
      return { handle: () => undefined }
    },
  }
  const throws: NodeProgram = {
    ...singleCopy,
    start() {
      throw new Error('the port is taken')
    },
  }

  test.each([
    ['if a node reports an error', refuses],
    ['if a node throws an error', throws],
  ])('%s', (_title, program) => {
    const run = began({ system: 'single-copy', faults: [] }, {}, { program })
    const result = run.end()
    expect(run.phases).toEqual(['start', 'over'])
    expect(result).toMatchObject({
      history: [],
      crashes: [],
      harness: [{ what: 'the system did not start: the port is taken' }],
    })
    expect(judgeOf(run.plan, result)).toBe('harness')
  })
})

test('a node that crashes by itself is reported, and one that was killed by a fault is not', () => {
  const frail: NodeProgram = {
    ...singleCopy,
    start(env, setup, ready) {
      const node = singleCopy.start(env, setup, ready)
      let requests = 0
      return {
        handle(request, reply) {
          if (++requests > 300) throw new Error('the 301st request')
          node.handle(request, reply)
        },
      }
    },
  }
  const killed = fault('f1', 'kill', 'one', 300, 200)
  const run = began(
    { system: 'single-copy', durationMs: 3_000, recoveryMs: 2_000, faults: [] },
    { faults: [killed] },
    { program: frail },
  )
  const result = run.end()
  expect(result.crashes).toMatchObject([{ node: 'n1', how: 'the 301st request' }])
  expect(result.evidence[0]).toMatchObject({ effect: 'n1 died' })
  expect(judgeOf(run.plan, result)).toBe('node-crash')
})

describe('a cluster that does not recover is stuck, and gets no sweep', () => {
  test('if a majority stays dead, no node serves', () => {
    const run = began(
      { durationMs: 3_000, recoveryMs: 4_000, faults: [] },
      { faults: [fault('f1', 'kill', 'majority', 1_000, 500)], sweep: true },
      { without: (controls) => ({ ...controls, crash: { ...controls.crash, restart: () => undefined } }) },
    )
    const result = run.end()
    expect(run.phases).toEqual(['start', 'main', 'recover', 'final', 'over'])
    expect(result.recovery).toMatchObject({
      boundMs: 4_000,
      behind: [expect.stringContaining("no node served the probe's write")],
    })
    expect(result.recovery?.servedMs).toBeUndefined()
    expect(result.nodes).toHaveLength(2)
    expect(judgeOf(run.plan, result)).toBe('stuck')
  })

  test('if a minority stays isolated, it does not catch up', () => {
    const run = began(
      { durationMs: 3_000, recoveryMs: 4_000, faults: [] },
      { faults: [fault('f1', 'partition', 'isolate-one', 1_000, 500)], sweep: true },
      { without: (controls) => ({ ...controls, links: { ...controls.links, heal: () => undefined } }) },
    )
    const result = run.end()
    expect(result.recovery).toMatchObject({
      servedMs: expect.any(Number),
      behind: [expect.stringMatching(/^n\d: applied/)],
    })
    expect(result.recovery?.caughtUpMs).toBeUndefined()
    expect(run.phases).not.toContain('sweep')
    expect(judgeOf(run.plan, result)).toBe('stuck')
  })
})

test('a system is not stuck while commands have yet to end the faults; if they fail, the run is harness', () => {
  const run = began(
    { durationMs: 1_000, recoveryMs: 2_000, faults: [] },
    { faults: [fault('f1', 'kill', 'majority', 500, 200)] },
    {
      without: (controls) => ({ ...controls, crash: { ...controls.crash, restart: () => undefined } }),
      hasOpenFaults: () => true,
    },
  )
  run.until(() => run.clock.monotonicUs() >= 60_000_000)
  expect(run.phases).toEqual(['start', 'main', 'recover'])
  run.emit({ timeUs: 0, type: 'harness', what: 'the death of n1 could not be healed' })
  expect(judgeOf(run.plan, run.end())).toBe('harness')
})

test('keys without an answered final read are part of the result', () => {
  let kill = (): void => undefined
  const without = (controls: Controls): Controls => {
    kill = () => controls.crash?.kill('n1')
    return controls
  }
  const run = began({ system: 'single-copy', durationMs: 1_000, faults: [] }, {}, { without })
  run.until(() => run.session.phase === 'final')
  kill()
  const result = run.end()
  expect(result.unread).toContain('k1')
  expect(judgeOf(run.plan, { ...result, crashes: [] })).toBe('stuck')
})

describe('after the faults, every key is read at every node', () => {
  /** Three nodes that share one store. The last one may give other answers, depending on the time in seconds. */
  function replicas(answerOfLast: (seconds: number) => ApiAnswer | undefined): NodeProgram {
    let store: ReturnType<NodeProgram['start']> | undefined
    return {
      ...singleCopy,
      start(env, setup, ready) {
        if (store === undefined) store = singleCopy.start(env, setup, ready)
        else env.clock.after(5_000, () => ready())
        return {
          handle(request, answer) {
            const isRead = setup.id === 'n3' && request.method === 'GET' && request.path === '/kv/k1'
            const other = isRead ? answerOfLast(env.clock.monotonicUs() / 1e6) : undefined
            if (other === undefined) store?.handle(request, answer)
            else answer(other)
          },
        }
      },
    }
  }
  const absent: ApiAnswer = { status: 200, body: { value: null } }

  test.each<[string, Parameters<typeof replicas>[0], string, string | undefined]>([
    ['a difference that lasts is named', (at) => (at > 3 ? absent : undefined), 'illegal', 'replicas that differ'],
    [
      'a replica that catches up is only stale',
      (at) => (at > 3 && at < 6 ? absent : undefined),
      'illegal',
      'stale read',
    ],
    ['equal replicas are valid', () => undefined, 'valid', undefined],
    [
      'a node that refuses reads does not differ',
      () => ({ status: 503, body: { error: 'replica' } }),
      'valid',
      undefined,
    ],
  ])('%s', (_title, answerOfLast, outcome, kind) => {
    const system = { name: 'single-copy', nodes: 3, options: {} }
    const run = began(
      { system: 'single-copy', durationMs: 3_000, faults: [] },
      { system },
      { program: replicas(answerOfLast) },
    )
    const judged = judge(run.plan, workloads.register, run.end())
    expect([judged.outcome, outcomeJson(judged).anomaly?.class]).toEqual([outcome, kind])
    if (kind === 'replicas that differ')
      expect(summaryText(judged)).toMatch(/k1 .*n1 returned \d+, n2 returned \d+, n3 returned absent/)
  })
})

test.each([3, 4, 5])('a sweep of %i nodes lets each one lead, and restarts all', { tags: ['slow'] }, (nodes) => {
  const run = began({ nodes, durationMs: 1_000, faults: [] }, { sweep: true })
  expect(judgeOf(run.plan, run.end())).toBe('valid')
  const leaders = run.events.flatMap((event) =>
    event.type === 'trace' && triggerEventOf(event) === 'leader-elected' ? event.node : [],
  )
  const timesOf = (type: SystemEvent['type']): number => run.events.filter((event) => event.type === type).length
  expect(new Set(leaders).size).toBe(nodes)
  expect(timesOf('node-ready')).toBe(nodes + timesOf('node-dead'))
})

test.each([100, 600_000])('scenarios that end the main phase outweigh its estimate of %i ms', (durationMs) => {
  const steps = [
    { step: 'choose', as: 'one', role: 'follower', count: 1, outside: [], draw: 0 },
    { step: 'begin', as: 'pause', fault: 'pause', target: { pick: 'these', draw: 0 }, on: 'one' },
    { step: 'wait', failovers: 0, atLeastMs: 2_000 },
  ] as const
  const list = [{ id: 's1', name: 'single', steps }]
  const scenarios = { failoverMs: 500, playsOnce: true, endsMain: true, list } as const
  const run = began({ nodes: 3, faults: [] }, { durationMs, scenarios })
  const result = run.end()
  expect(result.evidence.map(({ beganUs = 0, endedUs = 0 }) => Math.round((endedUs - beganUs) / 1e6))).toEqual([2])
  expect(run.clock.monotonicUs()).toBeLessThan(10_000_000)
  expect(judgeOf(run.plan, result)).toBe('valid')
})

test('a failure that the system reports is part of the result, and ends the run at once', () => {
  const run = began({ system: 'single-copy', durationMs: 60_000, faults: [] })
  run.until(() => run.session.phase === 'main')
  run.emit({ timeUs: 0, type: 'harness', what: 'the link proxies died: exit 1' })
  expect(run.end().harness).toEqual([{ what: 'the link proxies died: exit 1' }])
  expect(run.clock.monotonicUs()).toBeLessThan(5_000_000)
})

interface Changes {
  /** Delays each response. */
  readonly delayUs?: number
  readonly program?: NodeProgram
  readonly without?: (controls: Controls) => Partial<Controls>
  readonly hasOpenFaults?: () => boolean
}

/** Starts a session in simulation. The fields of `over` replace those of the drawn plan. */
function began(
  planOptions: Omit<PlanOptions, 'seed'>,
  over: Partial<Plan> = {},
  { program: changed, without = (all) => all, hasOpenFaults = () => false, delayUs }: Changes = {},
) {
  const plan: Plan = { ...planOf({ seed: '5', ...planOptions }), ...over }
  const program = changed ?? programs[plan.system.name as keyof typeof programs]
  const clock = new Scheduler()
  const random = seededRandom(plan.seed).fork('world')
  const nodes = Array.from({ length: plan.system.nodes }, (_none, at) => `n${at + 1}`)
  const { options } = plan.system
  const links = plan.system.name === 'single-copy' ? 'clients' : 'peers'
  const inner = new SimSystem({ program, nodes, options, scheduler: clock, random, links })
  const listeners = new Set<Parameters<System['subscribe']>[0]>()
  const cut = new Set<string>()
  inner.subscribe((event) => {
    if (event.type === 'link-cut') cut.add(`${event.link.from} ${event.link.to}`)
    if (event.type === 'link-healed') cut.delete(`${event.link.from} ${event.link.to}`)
    for (const listener of [...listeners]) listener(event)
  })
  const system: System = {
    nodes: inner.nodes,
    links: inner.links,
    controls: without(inner.controls as Controls),
    start: (done) => inner.start(done),
    stop: (done) => inner.stop(done),
    connect(node) {
      const connection = inner.connect(node)
      if (delayUs === undefined) return connection
      return {
        call: (request, timeoutMs, done) =>
          connection.call(request, timeoutMs, (reply) => clock.after(delayUs, () => done(reply))),
        close: () => connection.close(),
      }
    },
    subscribe: (listener) => {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
    leader: () => inner.leader?.(),
    hasOpenFaults,
    status: (node, timeoutMs, done) => inner.status?.(node, timeoutMs, done),
    addresses: () => ({}),
    logs: () => ({}),
  }
  const phases: Phase[] = []
  const events: SystemEvent[] = []
  const results: SessionResult[] = []
  const session = new Session({
    parts: partsOf(plan),
    kind: partsOf(plan).system,
    plan,
    system,
    clock,
    onHistory: () => undefined,
    onSystem: (event) => events.push(event),
    onPhase: (phase) => phases.push(phase),
    done: (result) => results.push(result),
  })
  session.start()
  const until = (isReached: () => boolean): void => {
    for (let events = 0; !isReached(); events++) {
      if (!clock.step() || events > 5_000_000)
        throw new Error(`the condition was never reached; the run is in the phase ${session.phase}`)
    }
  }
  return {
    plan,
    clock,
    session,
    phases,
    events,
    until,
    isHealed: () => cut.size === 0 && session.activeFaults().length === 0,
    listeners: () => listeners.size,
    get ends() {
      return results.length
    },
    emit: (event: Parameters<Parameters<System['subscribe']>[0]>[0]) => {
      for (const listener of [...listeners]) listener(event)
    },
    end: (): SessionResult => {
      until(() => results.length > 0)
      return results[0]!
    },
  }
}

function openOps({ history }: SessionResult): number {
  return history.reduce((open, { type }) => open + (type === 'invoke' ? 1 : -1), 0)
}

function judgeOf(plan: Plan, result: SessionResult): string {
  return judge(plan, workloads.register, result).outcome
}
