/** Each rare state shows a bug that needs it, and the correct store passes the same plan. The plan fixes each outcome. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { plansOfCommand } from '../controller/planning/planner/commands.fixture.ts'
import { runSimulated } from '../controller/run/simulate/simulate.ts'
import { storedPlan } from '../controller/tests/fixtures/stored-plans.ts'
import { faultsOf, type Plan } from '../nemesis/plan/plan.ts'
import { failuresOf } from '../results/findings/failures.ts'
import { writeStores } from './beginner/bugs.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-rare-states-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

/** The name of the run's failure without its system, or else its outcome. */
async function resultOfPlan(plan: Plan): Promise<string> {
  const { outcome } = await runSimulated(plan)
  return failuresOf('store', outcome)[0]?.signature.replace(/^[^/]*\//, '') ?? outcome.outcome
}

function resultOf(system: string, words: string): Promise<string> {
  return resultOfPlan(plansOfCommand(['simulate', '--system', system, ...words.split(' ')])[0]!)
}

test.for([
  ['a slow sync of the log', 'leader-counts-unsynced-entries', 'illegal/missing-write'],
  ['a slow sync of a snapshot', 'truncation-lost-during-snapshot', 'node-crash/'],
  [
    'a write that is replicated but not acknowledged',
    'removed-entry-says-not-leader',
    'illegal/value-of-a-failed-write',
  ],
  ['a restart of bare majorities', 'pre-vote-drops-lower-term', 'illegal/no-progress'],
])('%s shows the bug', { tags: ['long'] }, async ([_state, bug, failure]) => {
  expect(await resultOfPlan(storedPlan(`rare/${bug}`, { bug: bug! }))).toContain(failure)
  expect(await resultOfPlan(storedPlan(`rare/${bug}`))).toBe('valid')
})

test.for([
  [
    'one of two voters is a majority',
    'configuration.ts',
    'voters.length / 2) + 1',
    'voters.length / 2) + Number(configuration.voters.length !== 2)',
    'v6-1',
  ],
  [
    'a single voter waits for a reply',
    'leader.ts',
    'function advance(): void {',
    'function advance(): void {\n  if (followers.length === 0) return',
    'v6-2',
  ],
])('dwindle shows a store in which %s', { tags: ['long'] }, async ([_mistake, file, correct, wrong, seed]) => {
  const copy = mkdtempSync(join(root, 'library-'))
  cpSync(join(import.meta.dirname, 'library'), copy, { recursive: true })
  writeFileSync(join(copy, 'package.json'), '{ "type": "module" }')
  const source = join(copy, 'store', file!)
  writeFileSync(source, readFileSync(source, 'utf8').replace(correct!, wrong!))
  const words = `--scenario dwindle --nodes 3 --time 20 --with rate=2 --seed ${seed}`
  expect(await resultOf(join(copy, 'members.yaml'), words)).toMatch(/^(illegal|invariant|stuck)\//)
  expect(await resultOf(join(import.meta.dirname, 'library/members.yaml'), words)).toBe('valid')
})

test('slow syncs do not make the run of a store that never syncs vacuous', { tags: ['long'] }, async () => {
  const system = writeStores(mkdtempSync(join(root, 'beginner-')))
  const words = '--set bug=no-sync --faults partition,disk:slow --scenario handover --nodes 3 --with rate=2 --seed'
  const planFor = (seed: string) => plansOfCommand(['simulate', '--system', system, ...words.split(' '), seed])[0]!
  const seeds = Array.from({ length: 20 }, (_none, at) => `v6-${at}`)
  const seed = seeds.find((each) => faultsOf(planFor(each)).some(({ target }) => target.isOfSyncs))
  expect(await resultOf(system, `${words} ${seed}`)).toBe('valid')
})
