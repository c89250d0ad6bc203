import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import type { OutcomeName } from '../store/outcome.ts'
import { causeOf, findingNamed } from './causes.ts'
import { withFailures } from './findings.fixture.ts'
import { type EndedCampaign, findingsOf } from './findings.ts'
import { isExplained } from './known-issues.ts'
import { rowOf, seenText, statusText } from './rows.ts'
import { readFindings, record } from './store.ts'

let root = ''
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'faultline-causes-'))
})
afterEach(() => rmSync(root, { recursive: true }))

const [weak, strong] = ['x/invariant/log-matching', 'x/illegal/log-matching']

function campaign(name: string, ...signatures: string[]): EndedCampaign {
  const runs = signatures.map((signature, at) =>
    withFailures({
      id: `seed ${at}`,
      mode: 'sim' as const,
      group: 'register',
      seconds: 1,
      signature,
      cause: signature,
      outcome: signature.split('/')[1] as OutcomeName,
    }),
  )
  return { name, modes: ['sim'], system: 'x', runs, finished: 9 }
}

test('runs that break one invariant are one finding, with the name and the example of the worst', () => {
  const findings = findingsOf(campaign('a', weak, strong, weak, 'x/harness/log-matching', 'x/stuck'), [])
  expect(findings.map(({ signature }) => signature)).toEqual([strong, 'x/harness/log-matching', 'x/stuck'])
  expect(findings[0]).toMatchObject({ outcome: 'illegal', example: { cause: strong } })
  expect(seenText(rowOf(findings[0]!, ''))).toBe(
    '3 of 9 runs, first in seed 0: register (3); outcome illegal (1), invariant (2)',
  )
  expect(seenText({ ...rowOf(findings[0]!, ''), first: 'while shrinking 3', isFirstFromShrinking: true })).toContain(
    'runs, first while shrinking 3: ',
  )
})

test('a finding keeps its name, its sightings and its issue when it gets a worse outcome, and never gets a weaker one', () => {
  record(root, { type: 'failed', campaign: campaign('a', weak) })
  record(root, { type: 'filed', signature: weak, issue: '123' })
  const worse = campaign('b', strong)
  expect(isExplained(worse.runs[0]!, readFindings(root))).toBe(true)
  record(root, { type: 'failed', campaign: worse })
  record(root, { type: 'failed', campaign: campaign('c', weak) })
  // This search began before the worse run.
  record(root, { type: 'reproduced', signature: weak, outcome: 'invariant', example: { mode: 'sim', cause: weak } })
  record(root, { type: 'failed', campaign: campaign('d', weak) })
  expect(readFindings(root)).toMatchObject([
    {
      signature: weak,
      outcome: 'illegal',
      example: { cause: strong },
      issue: { name: '123' },
      sightings: [{}, { status: 'known' }, {}, {}],
    },
  ])
  record(root, { type: 'filed', signature: weak, issue: undefined })
  expect(findingNamed(readFindings(root), weak)).not.toHaveProperty('issue')
})

test('findings of one cause that an older version has stored apart are read as one', () => {
  const old = (signature: string, name: string, workload: string, hits: Record<string, number>) => ({
    signature,
    outcome: signature.split('/')[1],
    example: { mode: 'sim', cause: signature, run: name },
    issue: { name, workloads: [workload] },
    sightings: Object.entries(hits).map(([campaign, hits]) => ({
      campaign,
      hits,
      runs: 9,
      status: hits === 0 ? 'gone' : 'known',
      groups: hits === 0 ? {} : { [workload]: hits },
      bugs: {},
    })),
  })
  const findings = [
    old(strong, '12', 'append', { sun: 1, mon: 0 }),
    old(weak, '34', 'register', { sat: 2, sun: 3, mon: 4 }),
  ]
  writeFileSync(join(root, 'findings.json'), JSON.stringify({ 'faultline-findings': 1, findings }))
  const read = readFindings(root)
  expect(read).toMatchObject([{ signature: strong, example: { run: '12' } }])
  expect(read[0]?.sightings).toMatchObject([
    { campaign: 'sat', hits: 2 },
    { campaign: 'sun', hits: 4, groups: { append: 1, register: 3 }, outcomes: { illegal: 1, invariant: 3 } },
    { campaign: 'mon', hits: 4, status: 'known' },
  ])
  expect(statusText(rowOf(read[0]!, ''))).toBe('seen again, known issue 12, 34, first seen in sat')
  expect(campaign('tue', weak, strong).runs.map((run) => isExplained(run, read))).toEqual([true, true])
})

test.each([
  ['unterminated-string-in-json-at-position-n-line-n-column-n-in-recover', true],
  ['unexpected-token-x-is-not-valid-json-in-recover', true],
  ['unexpected-end-of-json-input-in-receive', false],
  ['invalid-regular-expression-in-recover', false],
])('whether the crash %s has the cause of another JSON error in recover: %s', (error, isSame) => {
  const causeOfError = (text: string): string => causeOf(`kv/node-crash/syntaxerror-${text}`)
  expect(causeOfError(error) === causeOfError('unexpected-end-of-json-input-in-recover')).toBe(isSame)
})

test('an error of the setup is no finding, unless a known issue names it', () => {
  const older = campaign('a', 'x/harness')
  const now = { ...older, name: 'b', runs: older.runs.map((run) => ({ ...run, setupErrorKind: 'start' as const })) }
  expect(findingsOf(now, [])).toEqual([])
  expect(findingsOf(now, findingsOf(older, []))).toEqual([])
  const listed = findingsOf({ ...now, issues: new Map([[causeOf('x/harness'), '12']]) }, [])
  expect(now.runs.map((run) => isExplained(run, listed))).toEqual([true])
})
