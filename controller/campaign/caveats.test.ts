/** @module-tag slow */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { projectWith } from '../../cluster/definitions/project/project.fixture.ts'
import { readPasses } from '../../results/findings/revisions.ts'
import { StoreError } from '../../results/store/disk.ts'
import { NotSimulated } from '../planning/inputs/parts.ts'
import type { DoRuns } from '../run/parallel/do-runs.ts'
import { type FinishedRun, simulate } from '../run/parallel/finished-run.ts'
import { Campaign } from './campaign.ts'
import { endCampaign, runParts } from './loop.fixture.ts'
import { policies } from './policy.ts'
import { simulatedRuns } from './schedule/planned-runs.ts'

const system = 'single-copy'
const seeds = simulatedRuns({ system, seed: 'v6-plain-1', durationMs: 2000, faults: [] }, 1)
const valid = await simulate(seeds.at(0))
const unrepeatedFailure = 'seed 7 was illegal: a lost write'

/** A nightly campaign that has a valid run of each kind, and has not ended. */
async function night(more: Partial<FinishedRun> = {}) {
  const [dir, root] = [projectWith({}), projectWith({})]
  const interrupt = new AbortController()
  const { signal } = interrupt
  const doRuns: DoRuns = async ({ onFinished }) => void (await onFinished({ ...valid, ...more }))
  const revision = () => ({ commit: 'a'.repeat(40), dirty: false })
  const campaign = new Campaign({
    dir,
    root,
    system,
    bug: undefined,
    signal,
    modes: ['sim', 'real'],
    policy: policies.campaign,
    doRuns,
    revision,
  })
  await runParts(campaign, { planned: seeds })
  campaign.results.add({ ...valid.run, id: 'real', mode: 'real' })
  const read = (file: string): string => readFileSync(join(dir, file), 'utf8')
  const headings = () => [read('summary.md').split('\n')[0], /<h1>.*/.exec(read('index.html'))?.[0]]
  return { campaign, dir, root, interrupt, read, headings }
}

const saying = (title: string) =>
  [`: ${title};`, `<h1>${title}`].map((text) => expect.stringMatching(new RegExp(text, 'i')))

test.each([
  ['the simulation was dropped', 0, new NotSimulated(system, 'runs differ')],
  ['a simulated run failed but did not repeat', 3, new NotSimulated(system, 'runs differ', { unrepeatedFailure })],
  ['the disk was full', 3, new StoreError('plan.json', Object.assign(new Error('any words'), { code: 'ENOSPC' }))],
])('a campaign says first that %s, and exits with %i', async (title, exitCode, error) => {
  const { campaign, dir, root, read, headings } = await night()
  campaign.fail(error)
  expect(endCampaign(campaign)).toBe(exitCode)
  expect(headings()).toEqual(saying(title))
  expect(read('junit.xml')).toMatch(new RegExp(exitCode === 0 ? title : `<error [^>]*${title}`, 'i'))
  expect(readPasses(root)).toHaveLength(exitCode === 0 ? 1 : 0)
  expect(readdirSync(dir).filter((name) => name.startsWith('.'))).toEqual([])
})

test('a failure whose repetitions were valid is no pass', async () => {
  const { campaign, read } = await night({ unrepeatedFailure })
  expect(endCampaign(campaign)).toBe(3)
  expect(read('summary.md')).toContain(unrepeatedFailure)
})

test('the summaries say that a campaign was interrupted before it has stopped', async () => {
  const { interrupt, headings } = await night()
  expect(headings()[0]).toContain(': still running, or killed;')
  interrupt.abort()
  expect(headings()).toEqual(saying('interrupted'))
})
