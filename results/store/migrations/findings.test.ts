import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { withFailures } from '../../findings/findings.fixture.ts'
import { readFindings, record } from '../../findings/store.ts'
import { unstoredFailures } from '../../text/campaign/notable-runs.ts'
import { migratedSummary } from './campaign.ts'
import { migratedLines } from './tries.ts'

const seen = { campaign: 'a', status: 'new', hits: 1, runs: 9, groups: { 'register kill': 1 }, bugs: {} } as const
const repeat = 'npx faultline simulate --seed v2-7'
const finding = {
  signature: 'x/stuck',
  outcome: 'stuck',
  isByCause: true,
  sightings: [
    { ...seen, failedCode: 'a7f7' },
    { ...seen, campaign: 'b', status: 'not seen', hits: 0, assumedCode: 'p1234' },
  ],
  example: { mode: 'sim', cause: 'no node leads', run: 'one', repeat },
}

function rootWith(version: number): { root: string; file: string } {
  const root = mkdtempSync(join(tmpdir(), 'faultline-migration-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const file = join(root, 'findings.json')
  writeFileSync(file, JSON.stringify({ 'faultline-findings': version, findings: [finding] }))
  return { root, file }
}

test('reading changes no file, and the next write stores the current form', () => {
  const { root, file } = rootWith(1)
  const before = readFileSync(file, 'utf8')
  const findings = readFindings(root)
  expect(readFileSync(file, 'utf8')).toBe(before)
  expect(findings).toMatchObject([
    {
      sightings: [{ workloads: ['register'] }, { hasUnknownCode: true }],
      example: { repeat: `npx faultline simulate --plan ${root}/one/plan.json` },
    },
  ])
  record(root, { type: 'deleted', signature: 'other/stuck' })
  const after = readFileSync(file, 'utf8')
  expect(JSON.parse(after)).toEqual({ 'faultline-findings': 2, findings })
  expect(after).not.toMatch(/isByCause|assumedCode|failedCode/)
  expect(readFindings(root)).toEqual(findings)
})

test('findings of a later version are refused, and stay as they are', () => {
  const { root, file } = rootWith(3)
  expect(() => record(root, { type: 'deleted', signature: 'x/stuck' })).toThrow(/version 3.*newer faultline/s)
  expect(readFileSync(file, 'utf8')).toContain('x/stuck')
})

test('a run of a campaign gets the plan of its stored copy, or else keeps its command as a comment', () => {
  const failed = { group: 'register', seconds: 1, outcome: 'stuck', cause: '', signature: 'x/stuck' } as const
  const other = repeat.replace('7', '8')
  const runs = [repeat, other].map((each) =>
    withFailures({ ...failed, id: each.slice(-9), seedNumber: 1, repeat: each }),
  )
  const row = { ...seen, ...failed, workloads: [], since: 'a', dir: '../../runs/one', repeat }
  const summary = migratedSummary({ finished: 2, runs, findings: [row] }, 'results/campaigns/a')
  expect(summary.runs.map((run) => run.repeat)).toEqual([
    'npx faultline simulate --plan results/runs/one/plan.json',
    `# only an earlier release of faultline takes this seed: ${other}`,
  ])
  expect(unstoredFailures(summary)).toMatchObject([{ id: 'seed v2-8' }])
})

test('a try that is also a proof becomes two lines', () => {
  const line = { finding: 'x/stuck', seed: '3', result: 'passed', others: ['x/node-crash'], isProof: true }
  const [tried, proof] = migratedLines({ ...line, codeFingerprint: 'a7f7' }, false)
  expect(tried).toEqual({
    type: 'try',
    code: 'current',
    endedAt: '',
    finding: 'x/stuck',
    seed: '3',
    result: 'passed',
    failures: [{ signature: 'x/node-crash' }],
  })
  expect(proof).toMatchObject({ seed: '', result: 'neither', failures: [], isProof: true })
})
