/** @module-tag slow */

import { describe, expect, test } from 'vitest'
import { contactOf } from '../../../cluster/definitions/clients/client-errors.ts'
import { MessageAudit } from '../../../cluster/messages/audit/audit.ts'
import { Participants } from '../../../cluster/messages/raft/participants.ts'
import { RaftReader } from '../../../cluster/messages/raft/reader.ts'
import { historyTimeUs, type LivenessCheck, planTimeUs } from '../../../nemesis/plan/liveness-check.ts'
import type { Plan, PlannedFault } from '../../../nemesis/plan/plan.ts'
import { explanationOf } from '../../../results/headline/headline.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { summaryText } from '../../../results/headline/words.ts'
import { type Model, type ModelRun, runModel } from './model-cluster.fixture.ts'

const away = (task: 'leader-away' | 'followers-away' | 'lead' | 'restart', fault = 'partition') => ({
  task,
  fault,
  draw: 1,
})
const catchUp = { task: 'catch-up' } as const
const opening: LivenessCheck = [away('leader-away'), away('followers-away'), catchUp]
const checked: Partial<Plan> = { examination: opening, end: { recovery: 'open' } }

function fault(name: string, nodes: string, atMs: number, forMs: number, livenessCheck?: LivenessCheck): PlannedFault {
  const target = { pick: 'these', draw: 0, nodes: nodes.split(' ') }
  return {
    id: `f${atMs}`,
    fault: name,
    target,
    begin: { atMs },
    forMs,
    ...(livenessCheck && { examination: livenessCheck }),
  }
}

/** The outcome, and the names of its problems or warnings. */
function verdictOf(run: ModelRun): string {
  const { outcome, problems = [], warnings = [] } = outcomeJson(runModel(run).outcome)
  const kinds = warnings.map(({ kind }) => kind).filter((kind) => kind !== 'few-successes')
  return [outcome, ...problems.map(({ name }) => name), ...kinds].join(', ')
}

const noProgress = 'illegal, no progress'
const withoutFailover: Model = { electionMs: (node) => (node === 'n1' ? 800 : Infinity) }
const withPriorities: Model = { electionMs: (node) => (node === 'n1' ? 800 : 45_000) }

describe('five nodes, whose commits need four, lose two followers', () => {
  /** n1 has sent appends to all others. These voters have elected it, before or after all nodes had started. */
  function participantsWith(voters: readonly string[], running: readonly string[]): Participants {
    const participants = new Participants(new RaftReader())
    let id = 0
    const send = (from: string, to: string, body: object) =>
      participants.sent({ id: id++, from, to, body, sentUs: 0, openedUs: 0 })
    for (const node of running) participants.observe({ type: 'node-started', node, timeUs: 0 })
    for (const voter of voters) send('n1', voter, { term: 1, lastLogIndex: 0, lastLogTerm: 0 })
    for (const voter of voters) send(voter, 'n1', { term: 1, voteGranted: true })
    for (const node of others) send('n1', node, { term: 1, prevLogIndex: 0, prevLogTerm: 0, entries: [] })
    return participants
  }
  const others = ['n2', 'n3', 'n4', 'n5']
  const promising = { protocol: 'raft', promises: { progress: 'clean-partitions' } } as const

  test.each<[string, string[], string[], ModelRun, RegExp]>([
    ['all have voted', others, others, {}, /^illegal, no progress$/],
    ['no election has shown the voters', [], others, {}, /^unknown$/],
    ['the same if progress is promised', [], others, { kind: promising }, /^illegal, no progress$/],
    ['the same if commits need only three', [], others, { model: {} }, /^valid$/],
    ['the remaining ones had not started at the election', ['n2', 'n3'], ['n2', 'n3'], {}, /^unknown$/],
    ['the remaining ones are learners', ['n2', 'n3'], others, {}, /^valid, .*no-progress$/],
  ])('%s', (_name, voters, running, run, expected) => {
    const examination = [{ ...away('followers-away'), nodes: ['n2', 'n3'] }]
    const given = { model: { toCommit: 4 }, nodes: 5, plan: { ...checked, examination } }
    expect(verdictOf({ ...given, participants: participantsWith(voters, running), ...run })).toMatch(expected)
  })
})

describe('the calm cluster loses its largest minority', () => {
  test.each<[string, ModelRun, string]>([
    ['a correct store', {}, 'valid'],
    ['a commit needs all nodes', { model: { toCommit: 3 } }, noProgress],
    ['a commit needs four of five', { model: { toCommit: 4 }, nodes: 5 }, noProgress],
    ['an election needs all nodes', { model: { toElect: 3 } }, noProgress],
    ['a read needs all nodes', { model: { toRead: 3 } }, noProgress],
    ['the leader waits 10 s for a lost follower', { model: { slowMs: 10_000 } }, 'valid'],
    ['no follower stands for election', { model: withoutFailover }, noProgress],
    ['the same without `leads`', { model: { ...withoutFailover, isBare: true } }, noProgress],
    ['the same if followers forward', { model: { ...withoutFailover, isBare: true, forwards: true } }, noProgress],
    ['a correct store that forwards', { model: { isBare: true, forwards: true }, nodes: 5 }, 'valid'],
    ['the other nodes wait for long', { model: withPriorities }, 'valid'],
    ['they need more than the bound', { model: { electionMs: () => 130_000 } }, noProgress],
    [
      'the definition raises the bound',
      { model: { electionMs: () => 130_000 }, plan: { recoveryMs: 40_000 } },
      'valid',
    ],
    ['another system has no failover', { model: withoutFailover, kind: {} }, 'valid, no-failover'],
    ['it promises one', { model: withoutFailover, kind: { promises: { progress: 'clean-partitions' } } }, noProgress],
    [
      'a Raft store promises none',
      { model: withoutFailover, kind: { protocol: 'raft', promises: { progress: false } } },
      'valid',
    ],
    [
      'it has other quorums',
      { model: { toCommit: 3 }, kind: { protocol: 'raft', audit: { skip: ['commit-without-majority'] } } },
      'valid, no-failover, no-progress',
    ],
    ['two nodes have no minority', { model: withoutFailover, nodes: 2 }, 'valid'],
  ])('%s', (_name, run, expected) => {
    expect(verdictOf({ ...run, plan: { ...checked, ...run.plan } })).toBe(expected)
  })

  test('the failure names the majority, and the last error of each of its nodes', () => {
    const { absences, outcome } = runModel({ plan: { examination: [away('followers-away')] }, model: { toCommit: 3 } })
    expect(explanationOf(outcome)).toMatch(
      /majority n1, n\d was connected.* The last errors were "time-out" at n1 and "not the leader" at n\d/,
    )
    expect(absences).toMatchObject([{ leader: 'n1', isCalm: true }])
  })

  test('the failure ends the main phase, and says how to raise the bound', () => {
    const { evidence, outcome } = runModel({
      plan: { ...checked, faults: [fault('kill', 'n2', 3000, 500)] },
      model: withoutFailover,
    })
    expect(evidence[0]?.beganUs).toBeUndefined()
    expect(outcome.notes.join()).toContain('raise `defaults.recoveryMs`')
    expect(outcome.recovery?.servedMs).toBeDefined()
  })

  test.each<[string, ModelRun, number]>([
    ['without a promise', { kind: {} }, 8],
    ['without a promise, in simulation', { kind: {}, isSimulated: true }, 120],
    ['as the campaign asks', { kind: {}, ending: { majorityMs: 60_000 } }, 60],
    ['with a promise, after another run has used the bound', { ending: { majorityMs: 10_000 } }, 10],
  ])('a wait that cannot fail the run is limited %s', (_name, run, seconds) => {
    const { absences, outcome } = runModel({ ...run, plan: checked, model: withoutFailover })
    const { fromUs, toUs } = absences[0]!
    expect([outcome.outcome, outcome.hasFailedOver, Math.round((toUs - fromUs) / 1e6)]).toEqual([
      'valid',
      false,
      seconds,
    ])
  })

  test('of the nodes that a task names, only voters stay away, and at most a minority', () => {
    const task = { ...away('followers-away'), nodes: ['n4', 'n2', 'n3'] }
    expect(runModel({ plan: { examination: [task] } }).absences).toMatchObject([{ absent: ['n2'], servedBy: 'n1' }])
  })

  test('named nodes stay away once, also if the leader is unknown', () => {
    const plan = { examination: [{ ...away('leader-away'), nodes: ['n2'] }] }
    expect(runModel({ plan, model: { isBare: true } }).absences).toMatchObject([{ absent: ['n2'], servedBy: 'n1' }])
  })

  test('no node is taken away once the campaign has given up', () => {
    expect(runModel({ plan: checked, model: withoutFailover, ending: { majorityMs: 0 } }).evidence).toEqual([])
  })

  test('an interrupt ends the wait and its fault', () => {
    const { evidence, outcome, seconds } = runModel({ plan: checked, model: withoutFailover, interruptAtUs: 20e6 })
    expect([outcome.outcome, outcome.isInterrupted]).toEqual(['vacuous', true])
    expect(evidence.map(({ endedUs }) => endedUs! < 20e6)).toEqual([true])
    expect(seconds).toBeLessThan(25)
  })

  test.each<[Model, ModelRun['kind'], string]>([
    [{}, { protocol: 'raft' }, 'valid'],
    [withoutFailover, { promises: { progress: 'clean-partitions' } }, noProgress],
    [withoutFailover, { protocol: 'raft' }, 'valid, no-failover, no-progress'],
  ])('the clients show the service of a workload that has no writes to spare: %j, %j', (model, kind, expected) => {
    const plan = { ...checked, workload: { name: 'transactions', options: {} } }
    expect(verdictOf({ model, plan, ...(kind && { kind }) })).toBe(expected)
  })
})

describe('the time of the plan', () => {
  const plan = { ...checked, faults: [fault('pause', 'n3', 3000, 1000)] }

  test('stands still, and the clients are silent', () => {
    const { evidence, livenessResults, history } = runModel({ plan, model: withPriorities })
    const { fromUs, toUs } = livenessResults![0]!
    expect(evidence[0]?.beganUs).toBe(toUs + 2e6)
    const during = history.filter(({ timeUs, type }) => type === 'invoke' && fromUs < timeUs && timeUs < toUs)
    expect(new Set(during.map(({ f }) => f))).toEqual(new Set(['read']))
    expect(new Set(during.map(({ node }) => node)).size).toBe(3)
  })

  test('stretches for a slow system, if the plan allows that', () => {
    const { evidence, livenessResults } = runModel({
      plan: { ...plan, end: { ...plan.end, hasOpenPace: true } },
      model: { electionMs: () => 5000 },
    })
    const { beganUs, endedUs } = evidence[0]!
    expect([livenessResults![0]?.pace, endedUs! - beganUs!]).toEqual([4, 4e6])
    expect([planTimeUs(beganUs!, livenessResults), historyTimeUs(4e6, livenessResults)]).toEqual([3e6, endedUs])
  })
})

describe('after a burst of faults', () => {
  const burst = (livenessCheck: LivenessCheck): Partial<Plan> => ({
    end: { recovery: 'open' },
    faults: [
      fault('kill', 'n3', 1000, 1000, livenessCheck),
      fault('pause', 'n2', 1500, 200),
      fault('kill', 'n1', 4000, 2000),
    ],
  })

  test('a node that does not catch up is seen before the next election cures it', () => {
    let isCured = false
    const model: Model = {
      follows: (node, { hasRestarted }) => node !== 'n3' || !hasRestarted || isCured,
      instead({ node }, { hasRestarted }) {
        isCured ||= node === 'n1' && hasRestarted
        return undefined
      },
    }
    const { outcome } = runModel({ model, plan: burst([catchUp]) })
    expect([outcome.outcome, summaryText(outcome)]).toEqual(['stuck', expect.stringContaining('n3: applied')])
    expect(verdictOf({ model, plan: burst([]) })).toBe('valid')
  })

  test('the faulted node is needed for the majority', () => {
    const { absences } = runModel({ plan: { faults: [fault('kill', 'n3', 1000, 1000, [away('followers-away')])] } })
    expect(absences).toMatchObject([{ nodes: ['n1', 'n3'], servedBy: 'n1' }])
  })

  test('the faulted node gets the longest log of a majority without the leader', () => {
    const { absences } = runModel({ plan: { faults: [fault('kill', 'n3', 1000, 1000, [away('lead')])] } })
    expect(absences.map(({ absent }) => absent)).toEqual([['n2'], ['n1']])
  })

  test('the faulted node restarts', () => {
    const { system } = runModel({ plan: { faults: [fault('pause', 'n3', 1000, 1000, [away('restart', 'kill')])] } })
    expect(system.actions).toEqual(['pause n3', 'resume n3', 'kill n3', 'restart n3'])
  })

  const lazy: Model = { follows: (_node, { hasRestarted, isWriting }) => isWriting || !hasRestarted }
  const restless: Model = { idleMs: 300 }

  test.each<[string, Model, ModelRun['kind'], string]>([
    ['a correct store', {}, { promises: { catchesUpIdle: true, stableLeader: true } }, 'valid'],
    ['a node catches up only with a write', lazy, { protocol: 'raft' }, 'valid, idle-lag'],
    ['against a promise', lazy, { promises: { catchesUpIdle: true } }, 'illegal, idle lag'],
    ['with the hint turned off', lazy, { promises: { catchesUpIdle: false } }, 'valid'],
    ['the leader does not last', restless, { protocol: 'raft' }, 'valid, needless-election'],
    ['against a promise', restless, { promises: { stableLeader: true } }, 'illegal, needless election'],
  ])('the cluster is idle: %s', (_name, model, kind, expected) => {
    const plan = { faults: [fault('kill', 'n3', 1000, 1000, [{ task: 'idle' }, catchUp])] }
    expect(verdictOf({ model, plan, ...(kind && { kind }) })).toBe(expected)
  })

  test.each([
    [{}, 'valid'],
    [{ catchesUpIdle: true }, 'stuck'],
  ])('with the promises %j, a follower that never applies an entry is %s', (promises, expected) => {
    const model: Model = { follows: (node) => node !== 'n3' }
    const plan = { examination: [catchUp] }
    expect(runModel({ model, plan, kind: { protocol: 'raft', promises } }).outcome.outcome).toBe(expected)
  })

  test.each([
    [300, 0.75, 1.2],
    [2000, 5, 6],
  ])('a real cluster that elects in %i ms is idle for %d to %d s', (ms, least, most) => {
    const plan = { examination: [away('leader-away'), { task: 'idle' }] as const }
    const { fromUs, toUs } = runModel({ model: { electionMs: () => ms }, plan }).livenessResults![0]!.idle!
    expect((toUs - fromUs) / 1e6).toSatisfy((seconds: number) => least <= seconds && seconds <= most)
  })

  test('after a single election, a real cluster is watched for only one more period', () => {
    const onStart: ModelRun['onStart'] = (system, clock) => clock.after(2.5e6, () => system.elect('n1', 2))
    const { livenessResults } = runModel({ plan: { examination: [{ task: 'idle' }] }, onStart })
    const { fromUs, toUs } = livenessResults![0]!.idle!
    expect((toUs - fromUs) / 1e6).toBeCloseTo(5, 1)
  })
})

describe('a node that needs long to catch up', () => {
  const restart = (livenessCheck?: LivenessCheck) => [fault('kill', 'n3', 1000, 1000, livenessCheck)]
  const slow = (seconds: number): Model => ({
    follows: (_node, { hasRestarted, sinceRestartMs }) => !hasRestarted || sinceRestartMs > seconds * 1000,
  })
  const promised = { protocol: 'raft', promises: { catchesUpIdle: true } } as const

  test.each<[string, ModelRun]>([
    ['in a liveness check', { plan: { faults: restart([catchUp]) } }],
    ['on an idle cluster', { plan: { faults: restart([{ task: 'idle' }]) }, kind: promised }],
    [
      'after a wipe',
      { plan: { faults: [{ ...fault('wipe', '', 1000, 500), target: { pick: 'follower', draw: 0 } }] } },
    ],
    ['in the recovery', { plan: { faults: restart() } }],
    [
      'after another run of the campaign has used the bound',
      { plan: { faults: restart() }, ending: { majorityMs: 8000 } },
    ],
  ])('has the whole bound %s', (_name, run) => {
    const { outcome, shortened } = runModel({
      ...run,
      model: slow(110),
      plan: { ...run.plan, end: { recovery: 'open' } },
    })
    expect([outcome.outcome, shortened]).toEqual(['valid', undefined])
  })

  test('has it after a majority has not served', () => {
    const plan: Partial<Plan> = { examination: [away('followers-away', 'kill')], end: { recovery: 'open' } }
    expect(verdictOf({ plan, model: { ...slow(110), toCommit: 3 } })).toBe(noProgress)
  })

  test.each([true, false])('is reported with the time that it really had. Open recovery: %s', (hasOpenRecovery) => {
    const plan: Partial<Plan> = { faults: restart([catchUp]), end: hasOpenRecovery ? { recovery: 'open' } : {} }
    const { evidence, history, outcome } = runModel({ model: slow(Infinity), plan })
    const seconds = outcome.recovery!.boundMs / 1000
    expect(summaryText(outcome)).toContain(`after the last fault and a wait of ${seconds} s, some nodes`)
    // The final reads begin one second after the recovery.
    const readUs = history.find(({ timeUs }) => timeUs > 5e6)!.timeUs
    expect((readUs - 1e6 - evidence[0]!.endedUs!) / 1e6 - seconds).toBeCloseTo(0.5, 0)
    expect(seconds > 120).toBe(hasOpenRecovery)
  })
})

describe('without `applied`, a follower', () => {
  const check = [{ ...catchUp, using: 'partition' }]
  const behind = (node: string, seconds: number, faults = [fault('kill', node, 1000, 1000, check)]): ModelRun => ({
    plan: { ...checked, examination: [away('followers-away')], faults },
    model: {
      isBare: true,
      countsFollowers: true,
      follows: (_node, { hasRestarted, sinceRestartMs }) => !hasRestarted || sinceRestartMs > seconds * 1000,
    },
  })
  const showing = (indexes: Record<string, number>, catchingUp: string[] = []): MessageAudit =>
    Object.assign(new MessageAudit(), {
      replication: () => ({ leader: 'n1', acknowledged: new Map(Object.entries(indexes)) }),
      catchingUp: () => catchingUp,
    })

  test.each<[string, ModelRun, string]>([
    ['catches up at once', behind('n3', 0), 'valid'],
    ['needs most of the bound', { ...behind('n3', 110), audit: showing({ n2: 9 }) }, 'valid'],
    ['never catches up', { ...behind('n3', Infinity), audit: showing({ n2: 9, n3: 4 }) }, noProgress],
    [
      'still advances after the bound',
      { ...behind('n3', 500), audit: showing({ n2: 9 }, ['n3']) },
      'valid, no-progress',
    ],
    [
      'is left behind after the last check',
      behind('n3', Infinity, [fault('pause', 'n2', 1000, 100, check), fault('kill', 'n3', 7000, 5000)]),
      noProgress,
    ],
  ])('%s', (_name, run, expected) => {
    expect(verdictOf(run)).toBe(expected)
  })

  test.each([3, 4, 5])('is found among %i nodes whose messages are not understood', (nodes) => {
    for (let number = 2; number <= nodes; number++)
      expect(verdictOf({ ...behind(`n${number}`, Infinity), nodes })).toBe(noProgress)
  })

  test('costs no fault if it has acknowledged the latest entry', () => {
    const { absences } = runModel({ ...behind('n3', 0), audit: showing({ n2: 9, n3: 9 }) })
    expect(absences.filter(({ isCalm }) => !isCalm)).toEqual([])
  })
})

describe('a plan without liveness checks', () => {
  const long = { durationMs: 25_000, faults: [fault('kill', 'n1', 1500, 20_000)] }
  const longOfFollower = { ...long, faults: [fault('kill', 'n2', 1500, 20_000)] }
  const medium = { durationMs: 15_000, faults: [fault('kill', 'n1', 1100, 8800)] }
  const short = { faults: [fault('kill', 'n1', 1500, 2000)] }

  test.each<[string, ModelRun, string]>([
    ['a long fault in a correct store', { plan: long }, 'valid'],
    ['a commit needs all nodes', { plan: longOfFollower, model: { toCommit: 3 } }, noProgress],
    ['an election needs all nodes', { plan: long, model: { toElect: 3 } }, noProgress],
    ['the other nodes wait for long', { plan: medium, model: withPriorities }, 'valid, no-failover, no-progress'],
    [
      'another system has no failover',
      { plan: medium, model: withoutFailover, kind: {} },
      'valid, no-failover, no-progress',
    ],
    ['a short fault in a store without failover', { plan: short, model: withoutFailover }, noProgress],
    ['a short fault in a slow store', { plan: short, model: withPriorities }, 'valid, no-failover'],
  ])('%s', (_name, run, expected) => {
    expect(verdictOf(run)).toBe(expected)
  })

  test('gets no liveness check if it shows a failover, or the system promises none', () => {
    expect(runModel({ plan: short }).livenessResults).toBeUndefined()
    expect(runModel({ plan: long, model: withoutFailover, kind: {} }).livenessResults).toBeUndefined()
  })

  test('keeps the fault of a stall, if its leader has a majority', () => {
    const { absences, evidence } = runModel({ plan: longOfFollower, model: { toCommit: 3 } })
    expect([evidence.length, absences.length]).toEqual([1, 1])
    expect(evidence[0]!.endedUs).toBeGreaterThan(120e6)
  })

  test.each<[string, ModelRun, boolean]>([
    ['a failover was measured', { model: withPriorities }, true],
    ['the system may have none', { model: withoutFailover, kind: {} }, false],
    ['a liveness check has waited in vain', { model: withoutFailover, kind: {}, plan: checked }, false],
  ])('longer faults are advised only if they help: %s', (_name, run, isAdvised) => {
    const { outcome } = runModel({ ...run, plan: { ...short, ...run.plan } })
    expect(outcome.warnings?.map(({ kind }) => kind)).toContain('no-failover')
    expect(explanationOf(outcome).includes('Use longer faults')).toBe(isAdvised)
  })
})

describe('after its restart, a node', () => {
  const plan = { faults: [fault('kill', 'n3', 1500, 500)] }
  const failing = (error: string, others: Model = {}): Model => ({
    ...others,
    instead: (_call, { hasRestarted }) =>
      hasRestarted ? { type: 'fail', error, contact: contactOf(error) } : undefined,
  })

  test.each<[string, Model, string]>([
    ['resets each client', failing('read ECONNRESET'), 'stuck, hung node'],
    ['does so without `leads` and `applied`', failing('socket hang up', { isBare: true }), 'stuck, hung node'],
    ['refuses each connection', failing('connection refused'), 'stuck, hung node'],
    ['refuses each request, where all nodes serve', failing('status 503', { forwards: true }), 'stuck, hung node'],
    ['refuses each request, where only the leader serves', failing('status 503'), 'valid'],
  ])('%s', (_name, model, expected) => {
    expect(verdictOf({ model, plan })).toBe(expected)
  })

  test('is named with its error', () => {
    const { cause, title } = outcomeJson(runModel({ model: failing('read ECONNRESET'), plan }).outcome)
    expect([title, cause]).toEqual([
      'No recovery: n3 stopped serving',
      expect.stringContaining('"read ECONNRESET" at n3'),
    ])
  })
})
