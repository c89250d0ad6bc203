/** @module-tag slow */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { messageRules } from '../../../cluster/interfaces/audit-settings.ts'
import { assumeMachine, type Mode } from '../../../cluster/interfaces/runtime.ts'
import { applicable, inState, testTitle } from '../../../results/analysis/coverage/suite-rows.ts'
import { emptyTally } from '../../../results/analysis/coverage/tally.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { simulatedRuns, suiteRuns } from '../../campaign/schedule/planned-runs.ts'
import { doRunsWith, passedRun, type WhyMissed } from '../../campaign/schedule/suite-runs.fixture.ts'
import type { TestResult } from '../../campaign/test-result.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { definitionWith } from '../../planning/suite/suite.fixture.ts'
import type { DoRuns } from '../../run/parallel/do-runs.ts'
import { brokenResult, resultOf } from './result.ts'
import { tested } from './test.fixture.ts'

beforeAll(() => assumeMachine({}))

interface Call extends Partial<PlanOptions> {
  readonly system: string
  readonly typed?: readonly string[]
  /** Default: the runs are simulated. */
  readonly doRuns?: DoRuns
  /** The mode that the result is told. Default: `sim`. */
  readonly mode?: Mode
}

async function call({ doRuns, mode = 'sim', typed = [], ...given }: Call): Promise<TestResult> {
  const cwd = freshRoot()
  vi.spyOn(console, 'log').mockReturnValue()
  onTestFinished(() => {
    vi.restoreAllMocks()
    rmSync(cwd, { recursive: true })
  })
  const options = { ...given, seed: '1', isSimulated: true }
  const root = join(cwd, 'runs')
  const place = { dir: mkdtempSync(join(cwd, 'campaign-')), root, signal: new AbortController().signal, jobs: 1 }
  const runs = { suite: suiteRuns(options), search: simulatedRuns(options, Number.POSITIVE_INFINITY) }
  const loopResult = await tested({ ...place, ...(doRuns && { doRuns }) }, runs)
  return resultOf(
    { system: given.system, root, firstSeed: '1', set: {}, typed, isWatched: false },
    { mode },
    loopResult,
  )
}

const missing = (whyMissed: WhyMissed): DoRuns => doRunsWith((run) => passedRun(run, whyMissed))
const among = (...names: string[]): DoRuns => missing((name) => (names.includes(name) ? `no ${name}` : undefined))
const commandsIn = ({ text }: TestResult): string[] => text.match(/^ {2}npx faultline .*/gm) ?? []

test('a correct store passes, and the result has each test, the seed and the flags that narrowed it', async () => {
  const narrowed = { faults: ['kill'], nodes: 3, workload: 'register' }
  const result = await call({ system: 'raft-kv', ...narrowed, typed: ['--faults=kill', '--jobs', '1'] })
  expect(result).toMatchObject({ outcome: 'passed', exitCode: 0, firstSeed: '1', narrowedBy: ['--faults'] })
  expect(applicable(result.tests)).toEqual([
    { kind: 'scenario', name: 'reboot', mode: 'sim', state: 'passed' },
    { kind: 'scenario', name: 'single', mode: 'sim', state: 'passed' },
    { kind: 'fault', name: 'kill', mode: 'sim', state: 'passed' },
    { kind: 'workload', name: 'register', mode: 'sim', state: 'passed' },
    { kind: 'load', name: 'long-run', mode: 'sim', state: 'passed', operations: expect.any(Number) },
    { kind: 'leader', name: 'stable-leader', mode: 'sim', state: 'passed' },
  ])
  const pause = { kind: 'fault', name: 'pause', mode: 'sim', state: 'does not apply', why: 'not in --faults' }
  expect(result.tests).toContainEqual(pause)
  expect(result.text).toMatch(
    /^Passed: 6 of 6 tests reached their aims in 3 runs. \d,\d{3} operations succeeded, with \d,\d{3} in one run. The suite was narrowed by --faults.$/m,
  )
  expect(readFileSync(result.page ?? '', 'utf8')).toContain('The suite in simulation: 6 passed')
})

test.for([
  ['sim', ['test']],
  ['real', ['verify', 'test']],
] as const)(
  'a failure without a rate is measured before the edit, unless it was simulated: %s',
  async ([mode, commands]) => {
    const { next } = await call({ system: 'stale-replica', faults: [], workload: 'register', mode })
    expect(next.map(({ command }) => command.split(' ')[2])).toEqual(commands)
  },
)

test('a correct store passes without faults', async () => {
  const result = await call({ system: 'raft-kv', faults: [], nodes: 3, workload: 'register' })
  expect([result.outcome, inState(result.tests, 'not reached')]).toEqual(['passed', []])
})

test('a pass names the rules of Raft that no run has checked', async () => {
  const doRuns = doRunsWith((run) => {
    const passed = passedRun(run)
    const checkedRules = messageRules.filter((rule) => rule !== 'two-votes')
    return { ...passed, seedNumber: 1, tally: { ...emptyTally, ...passed.tally, checkedRules } }
  })
  const { covered, text } = await call({ system: definitionWith(), doRuns })
  expect(text).toContain('not audited 1 rule of Raft: two-votes')
  expect(covered?.uncheckedRules).toEqual(['two-votes'])
})

test('a broken store fails the test that shows its bug, and the suite stops there', async () => {
  const result = await call({ system: 'raft-kv', bug: 'follower-local-read', nodes: 3 })
  expect(result).toMatchObject({ outcome: 'failed', exitCode: 1, failure: { outcome: 'illegal' } })
  expect(new Set(inState(result.tests, 'failed').map(({ run }) => run))).toEqual(new Set(['simulated suite run 1']))
  expect(inState(result.tests, 'not run')).not.toEqual([])
})

test('a pass with much to say has at most 15 lines, each kind of remark, and one command', async () => {
  const missed = ['tie', 'handover', 'laggard', 'comeback', 'latecomer', 'unheard']
  const result = await call({ system: definitionWith(), doRuns: among(...missed) })
  expect([result.outcome, inState(result.tests, 'not reached').length]).toEqual(['passed', missed.length])
  // The command prints one line before its runs.
  expect(1 + `\n${result.text}`.split('\n').length).toBeLessThanOrEqual(15)
  expect(result.text).toMatch(/^Passed: .*^not reached .*^left out .*^page .* \(\d+ more lines\)$/ms)
  expect([result.next.length, commandsIn(result)]).toEqual([1, [expect.stringContaining('nightly --system')]])
})

test.each([
  [['tie'], 'passed', 0],
  [['tie', 'handover'], 'undecided', 2],
])('with %j not reached of five tests, the outcome is %s', async (missed, outcome, exitCode) => {
  const scenarios = ['tie', 'handover', 'laggard', 'comeback', 'latecomer']
  expect(await call({ system: definitionWith(), scenarios, doRuns: among(...missed) })).toMatchObject({
    outcome,
    exitCode,
  })
})

test('a suite without a long run is undecided, unless the definition excludes that run', async () => {
  const doRuns = doRunsWith((planned) => {
    const run = passedRun(planned)
    return { ...run, tally: { ...emptyTally, ...run.tally, operations: 170 } }
  })
  const first = await call({ system: definitionWith(), faults: ['kill'], doRuns })
  expect(first).toMatchObject({ outcome: 'undecided', reason: 'no run had thousands of operations' })
  expect(first.text).toContain('not reached long-run: its run ended after 170 operations')
  const [line] = /vary: .*/.exec(first.text) ?? []
  expect(await call({ system: definitionWith(line), faults: ['kill'], doRuns })).toMatchObject({ outcome: 'passed' })
})

test('an undecided call says why, and its line for the definition makes the next call pass', async () => {
  const doRuns = missing((name) => (name === 'disk' || name.length > 7 ? 'it had no effect' : undefined))
  const first = await call({ system: definitionWith(), doRuns })
  const unreached = inState(first.tests, 'not reached').map(testTitle)
  expect(first).toMatchObject({ outcome: 'undecided', reason: expect.stringContaining('more than a fifth') })
  expect(unreached).toContain('fault disk:full')
  expect(first.text).toMatch(/^not reached .* and \d+ more: it had no effect$/m)

  const [line] = /vary: .*/.exec(first.text) ?? []
  const second = await call({ system: definitionWith(line), doRuns })
  expect([second.outcome, inState(second.tests, 'not reached')]).toEqual(['passed', []])
  expect(inState(second.tests, 'does not apply').map(testTitle)).toEqual(expect.arrayContaining(unreached))
})

test('a doubt of the probe blames neither side, and offers the run that reports a bug of the store', () => {
  const log = vi.spyOn(console, 'log').mockReturnValue()
  onTestFinished(() => log.mockRestore())
  const asked = { system: 'kv.yaml', root: 'runs', firstSeed: '1', set: { bug: 'x' }, typed: [], isWatched: false }
  const result = brokenResult(asked, { mode: 'sim', doubted: { nodes: 1 } })
  expect(result.text).toMatch(/^Either the definition or the store is wrong/)
  expect(commandsIn(result)).toEqual([
    '  npx faultline test kv.yaml',
    '  npx faultline run --system kv.yaml --nodes 1 --faults none --set bug=x --root runs',
  ])
})
