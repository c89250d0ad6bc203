import type { Matched } from 'porcupine-ts/formats'
import { describe, expect, test } from 'vitest'
import type { MemberState } from '../../../../cluster/interfaces/members.ts'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import type { Absence } from '../../../../nemesis/plan/liveness-check.ts'
import type { FaultEvidence } from '../../../../nemesis/plan/plan.ts'
import type { Promising } from './exemptions.ts'
import { livenessOf } from './liveness.ts'
import type { LivenessRun } from './periods.ts'

const nodes = ['n1', 'n2', 'n3']
const plan = { system: { name: 'store', nodes: 3, options: {} }, recoveryMs: 15_000 }

/** All times of these tests are in seconds. */
function leads(node: string, term: number, at: number): SystemEvent {
  return { type: 'trace', node, timeUs: at * 1e6, event: { type: 'role', role: 'leader', term } }
}

function member(node: string, state: MemberState, at: number): SystemEvent {
  return { type: 'member', node, state, why: '', timeUs: at * 1e6 }
}

function cut(node: string, from: number, to: number, others = nodes.filter((each) => each !== node)): SystemEvent[] {
  const links = others.flatMap((other) => [
    { from: node, to: other },
    { from: other, to: node },
  ])
  return links.flatMap((link): SystemEvent[] => [
    { type: 'link-cut', link, timeUs: from * 1e6 },
    { type: 'link-healed', link, timeUs: to * 1e6, held: 0, destroyed: 0 },
  ])
}

function fault(name: string, from: number, to: number): FaultEvidence[] {
  const planned = { id: 'f1', fault: name, target: { pick: 'one', draw: 0 }, begin: { atMs: 0 }, forMs: 0 }
  return [{ planned, beganUs: from * 1e6, endedUs: to * 1e6 }]
}

function writes(type: 'ok' | 'fail' | 'info', from: number, to: number, { at = nodes } = {}): Matched[] {
  return Array.from({ length: (to - from) * 2 }, (_, step) => from + step / 2).flatMap((time) =>
    at.map((node): Matched => {
      const op = { index: 0, process: 0, client: 0, f: 'write', key: 'k', value: 1, node } as const
      return {
        invocation: { ...op, type: 'invoke', timeUs: time * 1e6 },
        completion: { ...op, type, timeUs: (time + 0.1) * 1e6 },
      }
    }),
  )
}

type Case = Partial<LivenessRun> & { readonly kind?: Promising }

function judged({ kind = { protocol: 'raft' }, events = [], ...run }: Case): string {
  const sorted = events.toSorted((a, b) => a.timeUs - b.timeUs)
  const { failures, warnings } = livenessOf(
    { plan, endUs: 60e6, changes: [], evidence: [], events: sorted, ...run },
    kind,
  )
  const exemptions = warnings.flatMap((each) => ('excuse' in each ? each.excuse : []))
  return [...failures.map(({ name }) => `fails: ${name}`), ...exemptions].join() || 'nothing'
}

describe('a majority acknowledges no write for 12 s', () => {
  const failover = [leads('n3', 1, -1), ...cut('n3', 2, 8), leads('n1', 2, 3)]
  const served = [...writes('ok', 0, 2), ...writes('ok', 3, 30)]
  const events = [...failover, ...cut('n1', 30, 42)]
  const changes = [...served, ...writes('fail', 30, 42)]
  const partial = [...failover, ...cut('n1', 30, 42, ['n2'])]
  const stalls = 'a correct system may need longer'
  const absence = {
    nodes: ['n2', 'n3'],
    absent: ['n1'],
    leader: 'n1',
    faults: [],
    refusals: [],
    fromUs: 30e6,
    toUs: 42e6,
  }
  const checked = (more: Partial<Absence>): Case => ({
    livenessResults: [{ fromUs: 38e6, toUs: 42e6, absences: [{ ...absence, ...more }] }],
  })
  const changed = (...states: MemberState[]): Case => ({
    events: [...events, ...states.map((state, at) => member('n2', state, 9 + at))],
  })

  test.each<[string, Partial<Absence>, SystemEvent[]]>([
    ['of-reads', { lacksOnlyReads: true }, events],
    ['under-leader', { isPartial: true }, [leads('n2', 2, 3), ...cut('n1', 30, 42, ['n3'])]],
    ['in-partial-partition', { isPartial: true }, [leads('n1', 2, 3), ...cut('n1', 30, 42, ['n2'])]],
    ['without-leader', {}, [leads('n1', 2, 3), ...cut('n1', 30, 42)]],
    ['of-writes', {}, cut('n1', 30, 42)],
  ])('and the stall in a liveness check has the kind %s', (stall, more, all) => {
    const run = { plan, endUs: 60e6, changes, evidence: [], events: all.toSorted((a, b) => a.timeUs - b.timeUs) }
    expect(livenessOf({ ...run, ...checked(more) }, { protocol: 'raft' }).failures).toMatchObject([{ stall }])
  })

  test.each<[string, Case, string]>([
    ['in a Raft store', {}, stalls],
    ['and none in a liveness check', checked({}), 'fails: no progress'],
    ['and none in a liveness check that has an exemption', checked({ excuse: { text: 'learners' } }), 'learners'],
    ['but one in a liveness check', checked({ servedBy: 'n2' }), 'nothing'],
    ['in another system', { kind: {} }, 'progress: clean-partitions'],
    ['with the check turned off', { kind: { protocol: 'raft', promises: { progress: false } } }, 'nothing'],
    ['under a partial partition', { events: partial }, 'progress: partial-partitions'],
    ['but serves in the end', { changes: [...changes, ...writes('ok', 41, 42)] }, 'nothing'],
    [
      'because it is no majority',
      { events: [...events, { type: 'node-paused', node: 'n2', timeUs: 29e6 }] },
      'nothing',
    ],
    ['with slow failovers', { changes: changes.filter(({ invocation }) => invocation.timeUs > 5e6) }, 'nothing'],
    [
      'with a slow failover that another fault divides',
      {
        events: [
          leads('n3', 1, -1),
          ...cut('n3', 2, 8),
          ...cut('clients', 6.5, 8, ['n3']),
          leads('n1', 2, 7),
          ...cut('n1', 30, 42),
        ],
        changes: [...writes('ok', 0, 2), ...writes('ok', 7, 30), ...writes('fail', 30, 42)],
      },
      'nothing',
    ],
    ['on a busy machine', { lagMs: 400 }, 'nothing'],
    ['with slow links', { evidence: fault('weather', 35, 36) }, 'nothing'],
    ['with a held message', { evidence: fault('hold', 20, 50) }, 'nothing'],
    ['while a learner may be promoted', changed('joining', 'learner'), 'nothing'],
    ['after its promotion', changed('joining', 'learner', 'member'), stalls],
    ['after a join, if the list may not mark learners', changed('joining', 'member'), 'nothing'],
    ['after a removal with an unknown outcome', changed('leaving'), 'nothing'],
    ['after a refused removal', changed('leaving', 'member'), stalls],
    ['because a removal has left two voters', changed('leaving', 'removed', 'wiped'), 'nothing'],
    ['while the clients are silent', { changes: [...served, ...writes('fail', 30, 33)] }, 'nothing'],
    ['while a node gets no request', { changes: [...served, ...writes('fail', 30, 42, { at: ['n2'] })] }, 'nothing'],
  ])('%s', (_name, change, expected) => {
    expect(judged({ events, changes, ...change })).toContain(expected)
  })
})

describe('a follower returns, and another leader is elected', () => {
  const events = [leads('n1', 1, -1), ...cut('n3', 5, 9), leads('n2', 7, 10)]
  const twice = [...events, ...cut('n3', 15, 19), leads('n1', 14, 20)]
  const fails = 'fails: needless election'

  test.each<[string, Case, string]>([
    ['against a promise', {}, fails],
    ['in plain Raft', { kind: { protocol: 'raft' } }, 'stableLeader: true'],
    ['in another system', { kind: {} }, 'nothing'],
    ['after the leader had briefly lost its majority', { events: [...events, ...cut('n2', 6, 7, ['n1'])] }, 'nothing'],
    ['after a transfer', { evidence: fault('move-leader', 9, 9.5) }, 'nothing'],
    ['before the follower knew the leader', { events: [leads('n1', 2, 4.9), ...events.slice(1)] }, 'nothing'],
    ['in the next term', { events: events.with(-1, leads('n2', 2, 10)) }, 'load may'],
    ['once on real processes', { lagMs: 5 }, 'busy machine'],
    ['twice on real processes', { lagMs: 5, events: twice }, fails],
    ['twice on a busy machine', { lagMs: 300, events: twice }, 'busy machine'],
  ])('%s', (_name, change, expected) => {
    const kind = { promises: { stableLeader: true } }
    expect(judged({ events, changes: writes('ok', 0, 30), kind, ...change })).toContain(expected)
  })
})

describe('a watched cluster keeps electing leaders', () => {
  const period = { fromUs: 1e6, toUs: 16e6 }
  const watched = { ...period, absences: [] }
  const electedAt = (...times: number[]) => times.map((at, term) => leads(nodes[term % 3]!, term + 1, at))
  const events = electedAt(-1, 3, 8, 13)
  const [fails, hint] = ['fails: needless election', 'the definition has no `promises: { stableLeader: true }`']

  test.each<[string, Case, string]>([
    ['while it is idle', {}, fails],
    ['under load', { livenessResults: [{ ...watched, busy: period }] }, fails],
    ['before a fault', { evidence: fault('kill', 20, 21) }, fails],
    ['only twice', { events: electedAt(-1, 8, 13) }, 'nothing'],
    ['only at first', { events: electedAt(-1, 2, 3, 4, 9) }, hint],
    ['on purpose', { kind: { protocol: 'raft', promises: { stableLeader: false } } }, 'nothing'],
    ['in another system', { kind: {} }, 'nothing'],
    ['after a fault', { evidence: fault('weather', 0.1, 0.5) }, hint],
    [
      'after a crash',
      { events: [...events, { type: 'node-dead', node: 'n3', timeUs: 1, wanted: true, how: 'killed' }] },
      hint,
    ],
    ['behind slow connections', { plan: { ...plan, world: { connectionDelayUs: 20_000 } } }, hint],
    ['on real processes', { lagMs: 0 }, hint],
    ['on real processes, against a promise', { lagMs: 0, kind: { promises: { stableLeader: true } } }, fails],
  ])('%s', (_name, change, expected) => {
    const livenessResults = [{ ...watched, idle: { ...period, behind: [] } }]
    expect(judged({ events, livenessResults, ...change })).toBe(expected)
  })
})
