/**
 * Each way to strike a failpoint finds a bug that needs it, and a correct store passes them all.
 * @module-tag slow
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { suiteRuns } from '../../controller/campaign/schedule/planned-runs.ts'
import type { TestResult } from '../../controller/campaign/test-result.ts'
import { simulate } from '../../controller/run/parallel/finished-run.ts'
import { failpointCounts, inState } from '../../results/analysis/coverage/suite-rows.ts'

const small = join(import.meta.dirname, 'kv.yaml')

/** The rows of the suite's failpoints, until the first failure. */
async function struck(system: string, bug: string) {
  const suite = suiteRuns({
    system,
    seed: 'v6-1',
    isSimulated: true,
    scenarios: ['failpoints'],
    systemOptions: { bug },
  })
  for (let run = suite.next(); run && inState(suite.rows(), 'failed').length === 0; run = suite.next()) {
    const finished = await simulate({ ...run, atFailure: 'end' })
    suite.learn(finished, finished.run.outcome)
  }
  return suite.rows()
}

const failedIn = async (system: string, bug: string) =>
  inState(await struck(system, bug), 'failed').map(({ name }) => name)

test('a correct store passes, and each of its failpoints is struck', async () => {
  const rows = await struck(small, 'none')
  expect(inState(rows, 'failed', 'not run')).toEqual([])
  const { met, struck: places } = failpointCounts(rows)
  expect(places).toBe(met)
  expect(inState(rows, 'passed').map(({ name }) => name)).toEqual(
    expect.arrayContaining([
      'read of `snapshot` in `readIfAny` ← `recover` fails at a starting node',
      'power cut before sync of `journal` in `append` ← `serve` at a node',
      'power cut after rename of `snapshot.new` in `saveSnapshot` ← `compact` ← `serve` at a node',
      'sync of `journal` in `append` ← `serve` stalls at a node',
      'removal of `snapshot.new` in `giveUpSnapshot` ← `compact` ← `serve` fails at a node',
    ]),
  )
})

test.for([
  ['unreadable-is-empty', /^read of .* fails at a starting node$/],
  ['failed-sync-ignored', /^sync of `journal` in `append` ← `serve` fails/],
  ['short-write-ignored', /^write of `journal` in `append` ← `serve` is short/],
  ['snapshot-in-place', /of `snapshot` in `saveSnapshot`/],
  ['second-error-empties-journal', /^removal of `snapshot.new` in `giveUpSnapshot` .* fails/],
] as const)('a strike finds the bug %s', async ([bug, name]) => {
  expect(await failedIn(small, bug)).toEqual([expect.stringMatching(name)])
})

test('a rerun strikes the same call after an edit has moved and renamed it', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'faultline-failpoints-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  for (const file of ['kv.yaml', 'store.mjs']) cpSync(join(import.meta.dirname, file), join(cwd, file))
  const edit = (change: (code: string) => string) =>
    writeFileSync(join(cwd, 'store.mjs'), change(readFileSync(join(cwd, 'store.mjs'), 'utf8')))
  const tested = async (): Promise<TestResult> => {
    const words = 'test kv.yaml --json --jobs 1 --first-seed v6-1 --scenario failpoints --set bug=failed-sync-ignored'
    const launcher = join(import.meta.dirname, '../../controller/launch.js')
    return JSON.parse((await execa(launcher, words.split(' '), { cwd, node: true, reject: false })).stdout)
  }

  const { failure } = await tested()
  expect(failure?.test).toMatchObject({
    kind: 'failpoint',
    name: 'sync of `journal` in `append` ← `serve` fails at a node',
  })

  edit((code) => `\n\n${code.replaceAll('append(', 'appendDurably(')}`)
  const renamed = await tested()
  expect([
    renamed.outcome,
    renamed.earlier[0]?.status,
    renamed.tests.filter(({ kind }) => kind === 'failpoint'),
  ]).toEqual(['failed', 'fails', []])

  edit((code) => code.replace("if (bug !== 'failed-sync-ignored') throw error", 'throw error'))
  const fixed = await tested()
  expect([fixed.outcome, fixed.earlier[0]?.status]).toEqual(['passed', 'passes'])
  expect(fixed.text).toMatch(/(\d+) of \1 failpoints got \d+ strikes/)
})

test.for([
  ['rounds', 'leads-on', /^write of `journal` in `save` ← `receive` fails at a leader$/],
  ['pipelined', 'running-sync-outlives-truncation', /^sync number 2 of `log-\*` .* stalls at a leader$/],
] as const)(
  'in a cluster of %s, a strike finds the bug %s',
  { tags: ['long'], timeout: 900_000 },
  async ([store, bug, name]) => {
    expect(await failedIn(join(import.meta.dirname, '..', store, 'kv.yaml'), bug)).toEqual([
      expect.stringMatching(name),
    ])
  },
)
