/** The work of campaigns on their findings, with simulated runs and tries. */
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { freshRoot } from '../../results/catalog/runs.fixture.ts'
import type { Example, Finding } from '../../results/findings/finding.ts'
import { storeFindings } from '../../results/findings/findings.fixture.ts'
import { isPoor } from '../../results/findings/reproducers.ts'
import { readFindings } from '../../results/findings/store.ts'
import { listRuns } from '../../results/store/load.ts'
import { issueCommand } from '../commands/investigate/issue.ts'
import { fakeSystem } from '../investigate/verify/fake-system.fixture.ts'
import { doRunsHere, type RunsOptions } from '../run/parallel/do-runs.ts'
import { Campaign } from './campaign.ts'
import { endCampaign, runParts } from './loop.fixture.ts'
import { policies } from './policy.ts'
import { simulatedRuns } from './schedule/planned-runs.ts'

let base = ''
let root = ''
let nights = 0
beforeEach(() => {
  base = freshRoot()
  root = join(base, 'runs')
  mkdirSync(root)
})
afterEach(() => rmSync(base, { recursive: true }))

const system = 'stale-replica'
const seeds = simulatedRuns({ system, seed: 'v6-plain-1', durationMs: 1_000, faults: [] }, 1)
const stored = (): Finding => readFindings(root)[0] ?? expect.unreachable()
const issue = (...words: string[]) => issueCommand().parse([...words, '--root', root], { from: 'user' })

/** As `simulate` without `--keep-going`. Each try takes a second on the campaign's clock. */
async function simulate(forMs?: number, tries = doRunsHere) {
  const dir = join(base, `night-${++nights}`)
  mkdirSync(dir)
  let count = 0
  const doTries = (runs: RunsOptions): Promise<void> =>
    tries({
      ...runs,
      onFinished(finished) {
        count++
        return runs.onFinished(finished)
      },
    })
  const { signal } = new AbortController()
  const campaign = new Campaign({
    dir,
    root,
    system,
    bug: undefined,
    signal,
    modes: ['sim'],
    policy: policies.simulate,
    doRuns: doRunsHere,
    doTries,
    nowMs: () => count * 1000,
  })
  await runParts(campaign, { planned: seeds, forMs })
  return { exitCode: endCampaign(campaign), tries: count, markdown: readFileSync(join(dir, 'summary.md'), 'utf8') }
}

async function storeWith(example: Partial<Example>): Promise<void> {
  await simulate()
  storeFindings(root, [{ ...stored(), example: { ...stored().example, isShrunk: true, ...example } }])
}

test('with a time limit, the first failure is shrunk and measured', {
  tags: ['slow'],
}, async () => {
  expect((await simulate(600_000)).markdown).not.toContain('not shrunk')
  expect(isPoor(stored().example)).toBe(false)
  expect(listRuns(root)).toContain(stored().example.run)
})

test('a later campaign replaces a reproducer that rarely fails', { tags: ['slow'] }, async () => {
  await storeWith({ rate: { hits: 1, tries: 34 } })
  await simulate(600_000)
  expect(isPoor(stored().example)).toBe(false)
})

test('a later campaign completes a rate for which a short one had only two tries', { tags: ['slow'] }, async () => {
  await storeWith({ rate: { hits: 2, tries: 2 }, secondsPerFailure: 0.1 })
  await simulate(600_000)
  expect(stored().example.rate?.hits).toBeGreaterThan(5)
})

test('an issue exempts its finding only while the reproducer still fails', { tags: ['slow'] }, async () => {
  await storeWith({ rate: { hits: 20, tries: 20 } })
  issue(stored().signature, '--known', '1')
  expect(await simulate()).toMatchObject({ exitCode: 0, tries: 1 })
  const { run } = stored().example
  expect(await simulate(undefined, fakeSystem(() => ({})).doRuns)).toMatchObject({ exitCode: 1 })
  expect(readFindings(root)).toMatchObject([
    { sightings: [{ status: 'new' }] },
    { sightings: [{ status: 'new' }, { status: 'known' }, { status: 'gone' }], example: { run }, issue: { name: '1' } },
  ])
  expect(stored().example.run).not.toBe(run)
})

test('a finding that is not shrunk says so, and can be deleted by its name', { tags: ['slow'] }, async () => {
  expect((await simulate()).markdown).toContain('not shrunk')
  expect(() => issue('latest', '--delete')).toThrow(`one of ${stored().signature}`)
  issue(stored().signature, '--delete')
  expect(readFindings(root)).toEqual([])
})
