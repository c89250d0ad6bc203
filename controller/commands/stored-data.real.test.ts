/** Opens what each release has stored. */
import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { readRows } from '../../results/catalog/run-list.ts'
import { readDefinitions } from '../../results/findings/definitions.ts'
import type { Finding, Sighting } from '../../results/findings/finding.ts'
import { rowOf } from '../../results/findings/rows.ts'
import { readFindings, record } from '../../results/findings/store.ts'
import { listRuns, readRun } from '../../results/store/load.ts'
import { hasOtherSeed } from '../../results/store/migrations/fields.ts'
import { migratedPlan } from '../../results/store/migrations/plan.ts'
import { type CampaignSummary, readCampaign } from '../../results/text/campaign/of-campaign.ts'
import { reportText } from '../../results/text/run/text.ts'
import { readLedger } from '../investigate/ledger/ledger.ts'

const released = join(import.meta.dirname, '../tests/fixtures/released')

describe.each([
  ['6088cb4', { illegal: 1, open: 1, valid: 1 }, 0, 0],
  ['b6601e8', { illegal: 4, vacuous: 1, valid: 2 }, 3, 2],
  ['43956cf', { illegal: 7, invariant: 1, open: 1, valid: 4 }, 2, 3],
  ['4cf280b', { illegal: 8, open: 1, vacuous: 2, valid: 5 }, 3, 3],
  ['cef6248', { illegal: 5, invariant: 1, 'node-crash': 3, stuck: 1, valid: 2 }, 4, 4],
  ['934e25d', { illegal: 4, 'node-crash': 1, valid: 2 }, 2, 2],
  ['d69619b', { illegal: 2, valid: 2 }, 1, 1],
  ['70bc53e', { illegal: 2, runaway: 1, valid: 2 }, 2, 2],
  ['72fc4df', { illegal: 2, valid: 2 }, 1, 2],
  ['977253b', { illegal: 4, valid: 2 }, 1, 2],
  ['a018906', { illegal: 4, valid: 3 }, 1, 2],
  ['ae5c631', { illegal: 3, valid: 1 }, 1, 3],
  ['7e619ba', { illegal: 2, valid: 1 }, 1, 2],
])('the archive %s', { tags: ['slow'] }, (archive, outcomes, findingCount, campaignCount) => {
  let [top, root] = ['', '']
  let stored: { findings: readonly Finding[]; summaries: ReadonlyMap<string, CampaignSummary> }
  beforeAll(() => {
    top = mkdtempSync(join(tmpdir(), 'faultline-archive-'))
    root = join(top, 'runs')
    execFileSync('tar', ['-xzf', join(released, `${archive}.tar.gz`), '-C', top])
    const jsonIn = (...path: string[]) => JSON.parse(readFileSync(join(...path), 'utf8'))
    stored = {
      findings: existsSync(join(root, 'findings.json')) ? jsonIn(root, 'findings.json').findings : [],
      summaries: new Map(globSync(join(top, 'campaigns/*')).map((dir) => [dir, jsonIn(dir, 'summary.json')])),
    }
  })
  afterAll(() => rmSync(top, { recursive: true }))

  function expectWhole(): void {
    const rows = Map.groupBy(readRows(root), ({ outcome, state }) => outcome ?? state)
    expect(Object.fromEntries([...rows].map(([name, same]) => [name, same.length]))).toEqual(outcomes)
    const runs = listRuns(root).map((name) => readRun(join(root, name)))
    for (const run of runs) expect(reportText(run)).toContain(run.environment.repeat)
    const findings = readFindings(root)
    expect([findings.length, stored.summaries.size]).toEqual([findingCount, campaignCount])
    expect(findings.map(factsOfFinding)).toEqual(stored.findings.map(factsOfFinding))
    const summaries = [...stored.summaries.keys()].map((dir) => readCampaign(dir)!)
    expect(summaries.map(factsOfCampaign)).toEqual([...stored.summaries.values()].map(factsOfCampaign))
    const tries = join(root, 'tries.jsonl')
    const lines = existsSync(tries) ? readFileSync(tries, 'utf8').trimEnd().split('\n') : []
    expect(readLedger(root).length).toBeGreaterThanOrEqual(lines.length)
    expect(readDefinitions(root).length > 0).toBe(existsSync(join(root, 'definitions.json')))
    const repeated = [
      ...runs.map(({ environment }) => environment),
      ...findings.map((finding) => rowOf(finding, root)),
      ...summaries.flatMap((summary) => [...summary.runs, ...(summary.findings ?? [])]),
    ]
    expect(repeated.flatMap(({ repeat = [] }) => repeat).filter(hasOtherSeed)).toEqual([])
  }

  test('opens with its counts and states, for a user who cannot write to it', () => {
    execFileSync('chmod', ['-R', 'a+rX,a-w', top])
    const isRoot = process.geteuid?.() === 0
    if (isRoot) process.seteuid?.(65534)
    try {
      expect(() => mkdtempSync(join(root, 'new'))).toThrow(/EACCES/)
      expectWhole()
    } finally {
      if (isRoot) process.seteuid?.(0)
      execFileSync('chmod', ['-R', 'u+w', top])
    }
  })

  test('has the same after a write', () => {
    const before = readFindings(root)
    record(root, { type: 'deleted', signature: 'other/stuck' })
    expect(readFindings(root)).toEqual(before)
    expectWhole()
  })
})

function factsOfSighting({ campaign, status, hits, runs, groups, first }: Sighting) {
  return { campaign, status, hits, runs, groups, first }
}

function factsOfFinding({ signature, outcome, sightings, example: { run, rate, plan }, issue, confirmation }: Finding) {
  const seen = sightings.map(factsOfSighting)
  return { signature, outcome, run, rate, plan: migratedPlan(plan), confirmation, issue: issue?.name, seen }
}

function factsOfCampaign({ passed, exitCode, planned, finished, outcomes, runs, findings = [] }: CampaignSummary) {
  return {
    counts: { passed, exitCode, planned, finished, outcomes },
    runs: runs.map(({ id, outcome, signature, dir }) => ({ id, outcome, signature, dir })),
    findings: findings.map((row) => ({ signature: row.signature, issue: row.issue, ...factsOfSighting(row) })),
  }
}
