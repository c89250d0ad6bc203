import { expect, test } from 'vitest'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { timedOutPlays } from './timed-out-plays.ts'

const usual = { name: 'late-vote', pick: 'voted', callee: 'n2', neededMs: 700, electionMs: 400, isShown: false }

/** The call is sent at time 0, and times out after 500 ms. */
test.each<[string, Partial<typeof usual> & Pick<FaultEvidence, 'vainSteps'>, boolean | undefined]>([
  ['a shorter election timeout would have sufficed', {}, false],
  ['each election timeout is as long', { electionMs: 500 }, true],
  ['the play took twice as long', { neededMs: 1000 }, true],
  ['a step made it that long', { neededMs: 1000, vainSteps: [3] }, false],
  ['the hold ended before that', { neededMs: 450 }, undefined],
  ['another node had the response', { callee: 'n3' }, undefined],
  ['the hold has other responses', { name: 'late-ack', pick: 'ack' }, undefined],
  ['another vote arrived', { isShown: true }, undefined],
])('a call for a vote times out, and %s', (_name, change, isHopeless) => {
  const { callee, electionMs, isShown, name, neededMs, pick, vainSteps } = { ...usual, ...change }
  const hold: FaultEvidence = {
    planned: { id: 's1.1', composite: name, fault: 'hold', target: { pick, draw: 0 }, begin: { atMs: 0 }, forMs: 0 },
    resolved: { nodes: ['n2'], links: [{ from: 'n2', to: 'n1' }], text: '' },
    beganUs: 0,
    endedUs: 1000 * neededMs,
    ...(vainSteps && { vainSteps }),
  }
  const closedCalls = [{ caller: 'n1', callee, pending: 'vote' as const, sentUs: 0, closedUs: 500_000 }]
  const plays = timedOutPlays([hold], { s1: isShown }, { closedCalls, electionUs: 1000 * electionMs })
  expect(plays).toEqual(isHopeless === undefined ? undefined : { s1: { timeoutMs: 500, neededMs, isHopeless } })
})
