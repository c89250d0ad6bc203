import { expect, test } from 'vitest'
import type { Death } from '../../cluster/interfaces/crashes.ts'
import type { FaultEvidence } from '../../nemesis/plan/plan.ts'
import { translatedCampaignRun } from '../findings/older-releases.ts'
import { headlineOf } from '../headline/headline.ts'
import { validRun } from './examples.fixture.ts'
import { translatedEvent, translatedEvidence, translatedOutcome } from './older-releases.ts'
import type { Outcome } from './outcome.ts'

const log = 'panic - It did not lead, 12 ops were answered: it had been cut off from the answering node'

function stored(fields: Partial<Outcome>): Outcome {
  const { traits: _traits, ...outcome } = validRun().outcome!
  return { ...outcome, ...fields }
}

test('an outcome of 0.1.0 gets the words and the facts of today', () => {
  const sentence = 'c5 found k8 absent at 9.000 s: a lost acknowledged write.'
  const cause = `57.1 % of the acknowledged appends (1,201 of 2,102) are missing in the final reads: ${sentence}`
  const why =
    'n3 acknowledged this append: it had been cut off from all other nodes for 2.5 s and still believed that it led; ' +
    'n2 had been leading for 400 ms.'
  const anomaly = { key: 'k8', class: 'lost acknowledged write', sentence, core: [], confirmed: false }
  const outcome = translatedOutcome(stored({ outcome: 'illegal', cause, why, anomaly }))
  expect(headlineOf(outcome)).toEqual({
    title: 'Lost writes: 1,201 of 2,102 acknowledged appends (57.1 %)',
    example: 'c5 found k8 absent at 9.000 s.',
    output: [],
    clues: [],
    trail: [],
    cause:
      'n3 acknowledged this append. It had been isolated for 2.5 s and still acted as leader. n2 had taken over 400 ms earlier.',
  })
  expect(outcome.traits).toEqual(['partitioned'])
})

test('quoted logs, values and evidence stay as they are', () => {
  const cause = `the system did not start: n1 exited. Its log ends with:\n${log}`
  const texts = { cause, why: `n1 read "${log}" before it died (${log} (twice)).`, notes: [`also harness: ${cause}`] }
  const outcome = translatedOutcome(stored({ outcome: 'harness', ...texts }))
  expect(outcome).toMatchObject(texts)
  expect(headlineOf(outcome).output).toEqual([log])
  const run = { id: '1', group: 'register', seconds: 1, outcome: 'harness', cause } as const
  expect(translatedCampaignRun(run)).toMatchObject({ title: 'The system did not start', cause })
})

test('an outcome with facts is not searched for more', () => {
  const outcome = stored({ outcome: 'harness', cause: 'the system did not start', why: 'It did not lead', traits: [] })
  expect(translatedOutcome(outcome)).toStrictEqual(outcome)
})

test.each([
  ['the definition of the system is wrong: no read', 'definition'],
  ['the system did not start: no node completed each operation once', 'trial'],
  ['the check of the workload a.ts threw Error: no definition', 'workload'],
  ['the fault compact (a.ts) threw in begin: Error', 'fault'],
  ['the link proxies died: SIGKILL', undefined],
])('"%s" is a setup error of the kind %s', (cause, kind) => {
  expect(translatedOutcome(stored({ outcome: 'harness', cause })).setupError?.kind).toBe(kind)
})

test('a note tells of an interruption', () => {
  expect(translatedOutcome(stored({ notes: ['the run was interrupted before the recovery'] })).isInterrupted).toBe(true)
  expect(translatedOutcome(stored({})).isInterrupted).toBeUndefined()
})

test.each<[string, boolean, Partial<Death>]>([
  ['SIGKILL', true, { cause: 'kill', signal: 'SIGKILL' }],
  ['power cut', true, { cause: 'power-cut' }],
  ['crash point after-sync', true, { cause: 'crash-point', crashPoint: 'after-sync' }],
  ['disk: exit 70', true, { cause: 'disk', exitCode: 70 }],
  ['SIGSEGV of server', false, { cause: 'itself', signal: 'SIGSEGV' }],
  ['disk: the error of a node', false, { cause: 'itself' }],
])('the death "%s" gets its facts', (how, wanted, facts) => {
  const death: Death = { timeUs: 0, type: 'node-dead', node: 'n1', wanted, how }
  expect(translatedEvent(death)).toEqual({ ...death, ...facts })
})

test.each([
  ['n1, n2 died; n1 lost 1,200 unsynced bytes; n2 lost 5 unsynced bytes', { bytes: 1205, hasSparedFiles: false }],
  ['n1 died; the cut found no unsynced data; n1 kept, whether synced or not, db', { bytes: 0, hasSparedFiles: true }],
  ['n1 died', undefined],
])('the power cut "%s" gets its loss', (effect, loss) => {
  const target = { pick: 'one', draw: 0 }
  const cut: FaultEvidence = { planned: { id: 'f1', fault: 'power', target, begin: { atMs: 0 }, forMs: 1 }, effect }
  expect(translatedEvidence(cut).loss).toEqual(loss)
})
