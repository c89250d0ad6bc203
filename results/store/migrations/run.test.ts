import { expect, test } from 'vitest'
import type { Death } from '../../../cluster/interfaces/crashes.ts'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { seedPrefix } from '../../../nemesis/plan/plan.ts'
import { headlineOf } from '../../headline/headline.ts'
import { outcomeJson } from '../../headline/outcome-file.ts'
import { trailLines } from '../../headline/trail.ts'
import { validRun } from '../examples.fixture.ts'
import { outcomeFrom } from '../load.ts'
import type { Outcome } from '../outcome.ts'
import type { Environment } from '../run.ts'
import { migratedRun } from './campaign.ts'
import type { StoredOutcome } from './outcome.ts'
import { migratedEvent, migratedEvidence, migratedSetup } from './run.ts'

const { environment } = validRun()
const log = 'panic - It did not lead, 12 ops were answered: it had been cut off from the answering node'

/** Loads a file with these fields. */
function loaded(fields: object): Outcome {
  const { failures: _failures, ...outcome } = validRun().outcome!
  return outcomeFrom({ ...outcome, ...fields } as StoredOutcome, '0.10.0')
}

test('an outcome of 0.1.0 keeps its words, and gets the facts of today', () => {
  const sentence = 'c5 found k8 absent at 9.000 s: a lost acknowledged write.'
  const cause = `57.1 % of the acknowledged appends (1,201 of 2,102) are missing in the final reads: ${sentence}`
  const why =
    'n3 acknowledged this append: it had been cut off from all other nodes for 2.5 s and still believed that it led; ' +
    'n2 had been leading for 400 ms.'
  const anomaly = { key: 'k8', class: 'lost acknowledged write', sentence, core: [], confirmed: false }
  const outcome = loaded({ outcome: 'illegal', cause, why, anomaly })
  expect(headlineOf(outcome)).toEqual({
    title: 'Lost writes: 1,201 of 2,102 acknowledged appends (57.1 %)',
    example: sentence,
    faults: [],
    advice: [],
    output: [],
    clues: [],
    trail: [],
    cause: why,
  })
  expect(outcomeJson(outcome).traits).toEqual(['partitioned'])
})

test('a run that was stored without its trail keeps the note that says so', () => {
  const outcome = loaded({ lacksTrail: true, notes: ['this run was played only once'] })
  expect([Reflect.get(outcome, 'lacksTrail'), outcome.notes]).toEqual([undefined, ['this run was played only once']])
})

test('quoted logs, values and evidence stay as they are', () => {
  const cause = `the system did not start: n1 exited. Its log ends with:\n${log}`
  const texts = { cause, why: `n1 read "${log}" before it died (${log} (twice)).`, notes: [`also harness: ${cause}`] }
  const outcome = loaded({ outcome: 'harness', ...texts })
  expect(outcomeJson(outcome)).toMatchObject(texts)
  expect(headlineOf(outcome).output).toEqual([log])
  const run = { id: '1', group: 'register', seconds: 1, outcome: 'harness', cause } as const
  expect(migratedRun(run)).toMatchObject({ cause })
})

test('an outcome with facts is not searched for more', () => {
  const fields = { outcome: 'harness', cause: 'the system did not start', why: 'It did not lead', traits: [] }
  expect(outcomeJson(loaded(fields))).toMatchObject(fields)
  expect(loaded(fields).setupError).toBeUndefined()
})

test.each([
  ['the definition of the system is wrong: no read', 'definition'],
  ['the system did not start: no node completed each operation once', 'trial'],
  ['the check of the workload a.ts threw Error: no definition', 'workload'],
  ['the fault compact (a.ts) threw in begin: Error', 'fault'],
  ['the link proxies died: SIGKILL', undefined],
])('"%s" is a setup error of the kind %s', (cause, kind) => {
  expect(loaded({ outcome: 'harness', cause }).setupError?.kind).toBe(kind)
})

test('a note tells of an interruption', () => {
  expect(loaded({ notes: ['the run was interrupted before the recovery'] }).isInterrupted).toBe(true)
  expect(loaded({}).isInterrupted).toBeUndefined()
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
  expect(migratedEvent(death)).toEqual({ ...death, ...facts })
})

test.each([
  ['n1, n2 died; n1 lost 1,200 unsynced bytes; n2 lost 5 unsynced bytes', { bytes: 1205, hasSparedFiles: false }],
  ['n1 died; the cut found no unsynced data; n1 kept, whether synced or not, db', { bytes: 0, hasSparedFiles: true }],
  ['n1 died', undefined],
])('the power cut "%s" gets its loss', (effect, loss) => {
  const target = { pick: 'one', draw: 0 }
  const cut: FaultEvidence = { planned: { id: 'f1', fault: 'power', target, begin: { atMs: 0 }, forMs: 1 }, effect }
  expect(migratedEvidence(cut).loss).toEqual(loss)
})

test('the clues that no run has any longer become notes, once', () => {
  const at = { node: 'n1', timeUs: 2e6 }
  const write = { ...at, type: 'write', call: 'sync', file: 'wal', isInterrupted: false, stack: [] } as const
  const quoted = [{ ...at, node: 'n2', to: 'n1', text: 'append 7' }]
  const clues = { lastInput: { ...at, act: 'died' }, quoted, sources: [write] } as const
  const origin = { kind: 'unknown', facts: [], stories: [at], clues } as const
  const problem = {
    type: 'crash',
    outcome: 'node-crash',
    name: 'Error in a',
    count: 1,
    timesUs: [],
  } as const
  const problems = [{ ...problem, cause: 'n1 exited', olderNames: ['TimeoutError in b'], origin }]
  const outcome = loaded({
    outcome: 'node-crash',
    clues,
    problems,
    notes: [],
    rewinds: [{ atUs: 0, hits: 2, tries: 2 }],
  })
  expect(outcome.notes).toEqual([
    'Just before n1 died at 2.000 s, it received: append 7 from n2',
    expect.stringMatching(/^The power cut of n1 at 2.000 s hit an unsynced write to wal/),
    'The operations and faults of this plan always lead to this failure.',
  ])
  expect(outcome.failures).toEqual([
    {
      ...problem,
      id: 'error-in-a',
      words: { cause: 'n1 exited' },
      symptoms: ['TimeoutError in b'],
      storedExplanation: { traits: [] },
      origin: { kind: 'unknown', facts: [], actor: 'n1', clues: { quoted, sources: [] } },
    },
  ])
  expect(outcomeFrom(outcomeJson(outcome) as StoredOutcome, '0.10.0')).toEqual(outcome)
})

function migrated(fields: Partial<Environment>): Environment {
  const setup = { plan: {}, environment: { ...environment, ...fields } }
  return migratedSetup(setup, { dir: 'runs/a', outcome: undefined }).environment
}

test.each([
  [{ hasFailedFast: true }, [], 'freeze'],
  [{}, ['--fail-fast: the nodes were frozen'], 'freeze'],
  [{}, [], 'heal'],
])('--fail-fast of a simulation becomes the end of its plan: %j %j', (fields, notes, atViolation) => {
  const plan = { end: { atViolation: 'heal', overtimeMs: 1 } }
  const setup = { plan, environment: { ...environment, mode: 'sim' as const, ...fields } }
  expect(migratedSetup(setup, { dir: 'runs/a', outcome: { notes } }).plan.end).toEqual({ atViolation, overtimeMs: 1 })
})

test.each([
  ['npx faultline simulate --bug no-sync --seed v2-7', 'npx faultline simulate --plan runs/a/plan.json'],
  ['npx faultline run --seed 21 --world 3', 'npx faultline run --plan runs/a/plan.json'],
  ["npm start -- --seed 'a b'", 'npx faultline run --plan runs/a/plan.json'],
  [`npx faultline run --seed ${seedPrefix}plain-7`, undefined],
  ['npx faultline run --plan my.json', undefined],
])('the command %s is given with the plan if its seed has no planner', (repeat, expected) => {
  expect(migrated({ repeat }).repeat).toBe(expected ?? repeat)
})

test('a fingerprint that was computed in another way is unknown', () => {
  expect(['a7f7', 'pa7f7', 'qa7f7'].map((codeFingerprint) => migrated({ codeFingerprint }).codeFingerprint)).toEqual([
    undefined,
    undefined,
    'qa7f7',
  ])
})

test('the view of the disks of 0.10.0 keeps its rows', () => {
  const hit = { type: 'disk-hit', node: 'n1', timeUs: 1e6, effect: 'eio', call: 'sync', file: 'wal' }
  const clues = { quoted: [], sources: [], trail: [{ type: 'disk', rows: [hit] }] }
  expect(trailLines(headlineOf(loaded({ outcome: 'harness', clues })).trail)).toEqual([
    'What faults did to the nodes:',
    '  1.000  n1 gets EIO from the sync of wal',
  ])
})
