import type { Matched } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { headlineOf, warningText } from '../../../results/headline/headline.ts'
import { changedOutcome, validRun } from '../../../results/store/examples.fixture.ts'
import { type FailoverRun, failoverOf } from './liveness/failover.ts'
import { type ValidRun, warningsOf as warningsWith } from './warnings.ts'

function warningsOf(run: FailoverRun & Pick<ValidRun, 'counts' | 'kind'>) {
  return warningsWith({ ...run, failover: failoverOf(run) })
}

/** Ten acknowledged writes a second at this node. */
function writes(node: string, fromS: number, untilS: number): Matched[] {
  return Array.from({ length: Math.round((untilS - fromS) * 10) }, (_none, at) => {
    const event = { index: 0, process: 0, f: 'write', key: 'k', node, timeUs: fromS * 1e6 + at * 1e5 }
    return {
      invocation: { ...event, type: 'invoke' },
      completion: { ...event, type: 'ok', timeUs: event.timeUs + 5000 },
    }
  })
}

function fault(nodes: string, fromS: number, untilS: number): FaultEvidence {
  return {
    planned: { id: 'f1', fault: 'pause', target: { pick: 'one', draw: 0 }, begin: { atMs: 0 }, forMs: 0 },
    beganUs: fromS * 1e6,
    endedUs: untilS * 1e6,
    effect: 'stopped',
    resolved: { nodes: nodes.split(' '), links: [], text: '' },
  }
}

const many = { ok: 5000, fail: 0, info: 0 }
const stalled = [writes('n1', 0, 2), writes('n1', 5, 10)]

test.each([
  ['a fault that ends before the election', stalled, [fault('n1', 2, 5)], true],
  ['an election after the fault', [writes('n1', 0, 2), writes('n2', 8, 10)], [fault('n1', 2, 5)], true],
  ['a follower that is not missed', stalled, [fault('n1', 2, 5), fault('n2', 6, 9)], true],
  [
    'an election that ends during the next fault',
    [writes('n1', 0, 2), writes('n2', 8, 10)],
    [fault('n1', 2, 5), fault('n3', 6, 9)],
    true,
  ],
  ['a later failover', [...stalled, writes('n2', 10, 13)], [fault('n1', 2, 5), fault('n1', 10, 13)], false],
  [
    'a later failover behind a node that forwards',
    [writes('n2', 0, 1), writes('n3', 1, 2), writes('n3', 5, 10), writes('n3', 11, 13)],
    [fault('n1', 2, 5), fault('n1', 10, 13)],
    false,
  ],
  [
    'a leader that hesitates when it loses a follower',
    [...stalled, writes('n1', 11, 13)],
    [fault('n1', 2, 5), fault('n2', 10, 13)],
    true,
  ],
  ['a fault of the majority', stalled, [fault('n1 n2', 2, 5)], false],
  ['two faults that hit a majority together', stalled, [fault('n1', 2, 5), fault('n2', 2, 4)], false],
  ['a fault of a moment', stalled, [fault('n1', 2, 2.5)], false],
  ['a system that needs no failover', [writes('n2', 0, 10)], [fault('n1', 2, 5)], false],
  ['a workload without writes', [], [fault('n1', 2, 5)], false],
])('%s', (_name, changes, evidence, isWarned) => {
  expect(warningsOf({ counts: many, changes: changes.flat(), evidence, events: [], nodes: 3 })).toEqual(
    isWarned ? [{ kind: 'no-failover', longestFaultUs: 3e6 }] : [],
  )
})

test.each([
  [90, 906, true],
  [90, 10, false],
  [2000, 8000, false],
])('%i successful and %i failed operations are few: %s', (ok, fail, isWarned) => {
  expect(warningsOf({ counts: { ok, fail, info: 0 }, changes: [], evidence: [], events: [], nodes: 3 })).toEqual(
    isWarned ? [{ kind: 'few-successes', ok, total: ok + fail }] : [],
  )
})

test('a system that promises no progress gets no advice about its failover', () => {
  const run = { counts: many, changes: stalled.flat(), evidence: [fault('n1', 2, 5)], events: [], nodes: 3 }
  expect(warningsOf(run)).toMatchObject([{ kind: 'no-failover' }])
  expect(warningsOf({ ...run, kind: { promises: { progress: false } } })).toEqual([])
})

test('the headline names the warnings', () => {
  const counts = { ok: 90, fail: 906, info: 0 }
  const warnings = warningsOf({ counts, changes: stalled.flat(), evidence: [fault('n1', 2, 5)], events: [], nodes: 3 })
  expect(headlineOf(changedOutcome(validRun({ ops: 10 }).outcome, { warnings }))).toMatchObject({
    title: 'No anomaly found, but few operations succeeded and no failover was tested',
    cause: expect.stringMatching(/^Only 90 of 996 operations succeeded.* Faults of up to 3.0 s stopped all writes/),
  })
})

test.each([
  [2.23, 'although n2 became leader during one'],
  [6, 'no other node was seen to take over'],
])('the warning agrees with an election at %d s', (seconds, text) => {
  const event = { type: 'role', role: 'leader', term: 2 } as const
  const events = [{ type: 'trace', node: 'n2', timeUs: seconds * 1e6, event }] as const
  const warnings = warningsOf({
    counts: many,
    changes: stalled.flat(),
    evidence: [fault('n1', 2, 5)],
    events,
    nodes: 3,
  })
  expect(headlineOf(changedOutcome(validRun({ ops: 10 }).outcome, { warnings })).cause).toContain(text)
})

test.each([
  ['removed', 1, false],
  ['removed', 3, false],
  ['removed', 6, true],
  ['member', 1, true],
] as const)('the loss of n1 is an outage of a majority only if n3 votes: %s at %i s', (state, atS, isOutage) => {
  const events = [{ type: 'member', node: 'n3', state, why: '', timeUs: atS * 1e6 } as const]
  const { outages } = failoverOf({ changes: stalled.flat(), evidence: [fault('n1', 2, 5)], events, nodes: 3 })
  expect(outages.length > 0).toBe(isOutage)
})

test.each([
  [{}, /without n1\. .* add `promises: .* unless a correct system could stall too/],
  [{ protocol: 'raft' }, /without n1\.$/],
  [{ promises: { progress: 'clean-partitions' } }, /without n1\.$/],
] as const)('after a wait in vain, a promise of progress is advised only if the system lacks it: %j', (kind, text) => {
  const missed = { nodes: ['n2', 'n3'], absent: ['n1'], faults: [], refusals: [], fromUs: 0, toUs: 120e6 }
  const failover = { isSeen: false, missed, outages: [] }
  expect(warningsWith({ counts: many, events: [], failover, kind }).map(warningText).join()).toMatch(text)
})
