import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { freshRoot, makeDirectory, makeRun } from '../../results/catalog/runs.fixture.ts'
import { bytesOf } from '../../results/catalog/space.ts'
import { readFindings } from '../../results/findings/store.ts'
import { readSmallFiles } from '../../results/store/load.ts'
import { writeCampaignSummaries } from '../../results/text/campaign/campaign-files.ts'
import { readCampaign } from '../../results/text/campaign/of-campaign.ts'
import type { RunsOptions } from '../run/parallel/do-runs.ts'
import { type FinishedRun, finishedRun } from '../run/parallel/finished-run.ts'
import { Campaign } from './campaign.ts'
import { DiskLimit } from './disk-limit.ts'
import { limitedBytes, markAsLimited } from './limited-campaigns.ts'
import { endCampaign, runParts } from './loop.fixture.ts'
import { policies } from './policy.ts'
import { planCampaign, realRuns } from './schedule/planned-runs.ts'

let [top, root, dir] = ['', '', '']
beforeEach(() => {
  top = freshRoot()
  root = makeDirectory(top, 'runs', {})
  dir = makeDirectory(top, 'campaigns/tonight', {})
})
afterEach(() => rmSync(top, { recursive: true }))

const maxBytes = 2e6
const { signal } = new AbortController()
const limit = (needed: string[] = []) =>
  new DiskLimit({ root, dir, maxBytes, needed: () => needed, runsAtOnce: () => 1 })

function failedRun(number: number): FinishedRun {
  const name = `run-${number}`
  const faults = ['kill', 'pause']
  const stored = makeRun(root, { name, outcome: 'stuck', faults, startedAt: new Date(number * 1000).toISOString() })
  writeFileSync(join(stored.nodes, 'data'), Buffer.alloc(200_000, 1))
  const { plan, outcome } = readSmallFiles(stored.dir)
  return finishedRun({ id: name, mode: 'real', group: 'register', plan }, outcome!, { seconds: 1, dir: stored.dir })
}

test('a campaign in which each run fails stays within its limit, and keeps the runs that it needs', {
  tags: ['slow'],
}, async () => {
  const sizes: number[] = []
  const interrupt = new AbortController()
  const doRuns = async ({ onFinished }: RunsOptions): Promise<void> => {
    for (let number = 1; number <= 16; number++) {
      const finished = failedRun(number)
      sizes.push(bytesOf(top))
      await onFinished(finished)
    }
    interrupt.abort()
  }
  const place = { dir, root, signal: interrupt.signal, maxBytes, doRuns }
  const night = new Campaign({
    ...place,
    system: 'raft-kv',
    bug: undefined,
    modes: ['real'],
    policy: policies.campaign,
  })
  await runParts(night, {
    planned: realRuns(planCampaign({ workloads: ['register'], faultSets: [[]], seeds: ['1'], common: {} })),
  })
  expect(endCampaign(night)).toBe(1)
  expect(sizes.filter((bytes) => bytes <= maxBytes)).toHaveLength(16)
  expect(readdirSync(root)).toEqual(expect.arrayContaining([readFindings(root)[0]?.example.run, 'run-16']))
})

test('the tries that a search keeps stay until it ends, even beyond the limit', async () => {
  const disk = limit()
  const doRuns = async ({ onFinished }: RunsOptions): Promise<void> => {
    for (let number = 1; number <= 10; number++) await onFinished(failedRun(number))
  }
  await disk.around(doRuns, { isTry: true })({ mode: 'real', root, signal, next: () => undefined, onFinished() {} })
  expect([existsSync(join(root, 'run-1')), disk.warning()]).toEqual([true, expect.stringContaining('is too small')])
  await disk.whileIdle()
  expect(bytesOf(top)).toBeLessThan(maxBytes)
})

test('a sparse file counts with its length, and a reproducer keeps it compressed', async () => {
  const [needed = '', other = ''] = [1, 2].map((number) => join(failedRun(number).run.dir!, 'nodes', 'data'))
  failedRun(3)
  for (const file of [needed, other]) truncateSync(file, 3e6)
  const content = readFileSync(needed)
  await limit(['run-1']).whileIdle()
  expect([needed, other].map(existsSync)).toEqual([false, false])
  expect(gunzipSync(readFileSync(`${needed}.gz`)).equals(content)).toBe(true)
})

/** Takes 700 kB, of which 500 kB are a report. */
function earlierCampaign(name: string): string {
  const campaign = makeDirectory(top, `campaigns/${name}`, { 'finished.jsonl': 'x'.repeat(200_000) })
  mkdirSync(join(campaign, 'site'))
  writeFileSync(join(campaign, 'site', 'run-1.html'), 'x'.repeat(500_000))
  writeCampaignSummaries(campaign, { name, exitCode: 0, planned: 0, runs: [], canary: { isCaught: true, text: '' } })
  return campaign
}

test("earlier campaigns lose their reports first, and then the oldest lose all but the user's files", async () => {
  for (const [at, name] of ['saturday', 'sunday', 'monday', 'tuesday'].entries()) {
    markAsLimited({ root, dir: earlierCampaign(name) })
    utimesSync(join(top, 'campaigns', name, 'limit.json'), at, at)
  }
  writeFileSync(join(top, 'campaigns/sunday/notes.txt'), 'mine')
  await limit().whileIdle()
  expect(readdirSync(join(top, 'campaigns'))).toEqual(['monday', 'sunday', 'tonight', 'tuesday'])
  expect(readdirSync(join(top, 'campaigns/sunday'))).toEqual(['notes.txt'])
  expect(limitedBytes({ root, dir })).toBeLessThan(maxBytes / 4)
})

test('the campaigns of other roots and releases, and renamed ones, are neither counted nor touched', async () => {
  earlierCampaign('older-release')
  markAsLimited({ root: join(top, 'other-runs'), dir: earlierCampaign('other-root') })
  markAsLimited({ root, dir: earlierCampaign('monday') })
  renameSync(join(top, 'campaigns/monday'), join(top, 'campaigns/kept'))
  const disk = limit()
  const before = bytesOf(join(top, 'campaigns'))
  for (let number = 1; number <= 9; number++) failedRun(number)
  await disk.whileIdle()
  expect(bytesOf(join(top, 'campaigns'))).toBe(before)
  expect(['run-1', 'run-5'].map((name) => existsSync(join(root, name)))).toEqual([false, true])
})

test('a summary counts the simulated runs that it has no room to list', () => {
  const { dir: _dir, ...failed } = failedRun(1).run
  const runs = Array.from({ length: 100 }, () => ({ ...failed, mode: 'sim' as const }))
  writeCampaignSummaries(dir, { name: '', exitCode: 1, planned: 101, runs: [...runs, failed] }, limit().maxListed)
  const summary = readCampaign(dir)
  expect([summary?.outcomes, summary?.runs.length, summary?.unlisted]).toEqual([{ stuck: 101 }, 21, 80])
})
