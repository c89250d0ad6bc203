import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { freshRoot, makeRun } from '../../../results/catalog/runs.fixture.ts'
import type { LoadedRun } from '../../../results/store/run.ts'
import { readRun } from '../../../results/store/store.ts'
import { campaignSummary } from '../../../results/text/campaign/of-campaign.ts'
import { summaryOf } from '../../../results/text/run/of-run.ts'
import { versionChange } from './replay.ts'

const root = freshRoot()
afterAll(() => rmSync(root, { recursive: true }))

const name = join(root, 'store.json')
const client = { client: 'true', operations: ['read', 'write'] }
writeFileSync(name, JSON.stringify({ ...client, ports: { http: 'clients' }, start: 'true', version: 'echo store 2.0' }))
const run = readRun(makeRun(root, { name: 'real', outcome: 'valid' }).dir)

function storedWith(systemVersion?: string): LoadedRun {
  const plan = { ...run.plan, system: { name, nodes: 1, options: {} } }
  return { ...run, plan, environment: { ...run.environment, ...(systemVersion && { systemVersion }) } }
}

test('replay names both versions if the installed system is not that of the stored run', () => {
  expect(versionChange(storedWith('store 1.0'))).toMatch(/stored: +store 1\.0\n +installed: store 2\.0$/)
  expect(versionChange(storedWith('store 2.0'))).toBeUndefined()
  expect(versionChange(storedWith())).toBeUndefined()
})

test('the summaries of a run and of a campaign record the version of the system', () => {
  expect(summaryOf(storedWith('store 1.0')).system.version).toBe('store 1.0')
  const listed = { id: '1', group: '', workload: '', outcome: 'valid', cause: '', seconds: 1, failures: [] } as const
  const runs = ['1.0', '2.0', '1.0'].map((systemVersion) => ({ ...listed, systemVersion }))
  expect(campaignSummary({ name: '', exitCode: 0, planned: 3, runs }).systemVersions).toEqual(['1.0', '2.0'])
})
