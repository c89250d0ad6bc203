/** What one campaign hands on to the next: revisions that passed, and the known issues of a file. */

import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { freshRoot } from '../../results/catalog/runs.fixture.ts'
import { withFailures } from '../../results/findings/findings.fixture.ts'
import { linesExempting, readIssues } from '../../results/findings/issues-file.ts'
import { changesCommand, readPasses, revisionsText } from '../../results/findings/revisions.ts'
import { backText, statusText } from '../../results/findings/rows.ts'
import { readFindings, record } from '../../results/findings/store.ts'
import { campaignMarkdown } from '../../results/text/campaign/campaign-markdown.ts'
import { closingText } from '../commands/run/screen/closing.ts'
import { CampaignResults } from './results.ts'

let root = ''
let nights = 0
beforeEach(() => {
  root = freshRoot()
  nights = 0
})
afterEach(() => rmSync(root, { recursive: true }))

const stale = 'store/illegal/stale-read'

function issuesOf(text: string) {
  writeFileSync(join(root, 'issues.yaml'), text)
  return readIssues(join(root, 'issues.yaml'))
}

/** `commits` has the commit at the start, and perhaps another one at the end. */
function night({ commits = ['aa'], fails = '', issues = '', workload = 'register', system = 'store', code = '' }) {
  const dir = join(root, `night-${++nights}`)
  mkdirSync(dir)
  let asked = 0
  const revision = () => ({ commit: commits[asked++ % commits.length]!, dirty: false })
  const known = () => readFindings(root)
  const results = new CampaignResults({ dir, root, system, known, revision, modes: ['sim'], issues: issuesOf(issues) })
  const run = { mode: 'sim', group: workload, workload, cause: '', seconds: 1 } as const
  results.add({ ...run, id: '1', outcome: 'valid', failures: [] })
  if (fails)
    results.add(
      withFailures({ ...run, id: '2', outcome: 'illegal', signature: fails, ...(code && { codeFingerprint: code }) }),
    )
  const summary = results.write({ isCutShort: false })
  record(root, { type: 'failed', campaign: results.soFar() })
  results.recordPass(summary)
  return { summary, exitCode: summary.exitCode, row: summary.findings!.at(0)! }
}

test('a finding keeps the last revision that passed with its system and workload', () => {
  night({ commits: ['aa'] })
  appendFileSync(join(root, 'passed.jsonl'), '{"camp')
  night({ commits: ['bb'] })
  night({ commits: ['cc'], workload: 'bank' })
  night({ commits: ['cc'], system: 'other' })
  night({ commits: ['cc'], fails: 'store/illegal/double-apply' })
  for (const commit of ['dd', 'ee']) {
    const { row } = night({ commits: [commit], fails: stale })
    expect(revisionsText(row)).toBe('first failed at dd; last passed at bb (night-2, 1 run)')
    expect([row.revision?.commit, changesCommand(row)]).toEqual([commit, 'git log --oneline bb..dd'])
  }
})

test('a campaign that misses an open finding says so first, and its revision is not good', () => {
  night({ commits: ['aa'] })
  night({ commits: ['bb'], fails: stale })
  const { summary } = night({ commits: ['cc'] })
  expect(summary).toMatchObject({ exitCode: 0, passed: true, stillOpen: [{ signature: stale }] })
  for (const text of [campaignMarkdown(summary), closingText({ summary, root, dir: root, problems: [] })])
    expect(text.split('\n')[0]).toContain('1 earlier finding is still open')
  night({ commits: ['dd'], system: 'other' })
  night({ commits: ['ee'], issues: `${stale}: 1` })
  record(root, { type: 'fixed', signature: stale, by: { campaign: 'verify', runs: 0 } })
  night({ commits: ['ff'] })
  expect(readPasses(root).map(({ revision }) => revision.commit)).toEqual(['aa', 'dd', 'ee', 'ff'])
})

test('a campaign that does not see a finding adds its time and revision to the history', () => {
  night({ commits: ['aa'], fails: stale })
  const { row } = night({ commits: ['bb'] })
  expect(row).toMatchObject({ status: 'not seen', startedAt: expect.any(String), revision: { commit: 'bb' } })
})

test.each([
  [['aa'], 'first failed at aa, which had passed before (night-1, 1 run)'],
  [['aa', 'bb'], 'first failed at aa with changes; last passed at aa (night-1, 1 run)'],
])('a failure at %j after a pass at aa blames no commit', (commits, text) => {
  night({})
  const { row } = night({ commits, fails: stale })
  expect([revisionsText(row), changesCommand(row)]).toEqual([text, undefined])
})

test.each([
  ['a1', /the same as when the fix was confirmed, so that confirmation was wrong/],
  ['b2', /has changed since the fix was confirmed, so an edit may have/],
  ['', /was confirmed by mistake, or an edit/],
])('a finding that is back with the code %j says what that means for its proof', (code, text) => {
  expect(backText(night({ fails: stale }).row)).toBe('')
  record(root, { type: 'fixed', signature: stale, by: { campaign: 'verify', runs: 0, provedCode: 'a1' } })
  expect(backText(night({ fails: stale, code }).row)).toMatch(text)
})

test('a line exempts only its finding, without any earlier campaign, and until it is removed', () => {
  const issues = `${stale}: 012 # old leaders\r\n`
  const { exitCode, row } = night({ fails: stale, issues })
  expect([exitCode, statusText(row)]).toEqual([0, 'new, known issue 012'])
  expect(night({ fails: stale, issues, workload: 'bank' }).exitCode).toBe(0)
  expect(night({ fails: 'store/illegal/double-apply', issues }).exitCode).toBe(1)
  expect(night({ fails: stale }).exitCode).toBe(1)
})

test.each(['12', '#12: reopened'])(
  'the lines that a page suggests for the issue %s name the joined causes too',
  (issue) => {
    const follower = `${stale}-from-follower`
    const row = { ...night({ fails: stale }).row, joined: { [follower]: 2, 'store/stuck': 0 } }
    expect(Object.fromEntries(issuesOf(linesExempting(row, issue)))).toEqual({ [stale]: issue, [follower]: issue })
  },
)

test.each(['before', 'after'])('a line that was added %s the last failure hides no regression', (when) => {
  const issues = `${stale}: 12`
  night({ fails: stale, issues: when === 'before' ? issues : '' })
  record(root, { type: 'fixed', signature: stale, by: { campaign: 'verify', runs: 0 } })
  const { exitCode, row } = night({ fails: stale, issues })
  expect([exitCode, row.status, row.lastPassed]).toEqual([1, 'back', undefined])
  expect(statusText(row)).toContain('back, issue 12 predates the fix')
  expect(night({ fails: stale, issues }).exitCode).toBe(1)
  expect(night({ fails: stale, issues: `${stale}: 13` }).exitCode).toBe(0)
})

test.each([
  [`${stale}: #12`, 'begins a comment'],
  [`${stale}: none`, 'remove its line'],
  [`${stale}: [1]`, 'is not a number'],
  [`- ${stale}`, 'a list'],
  [`${stale}: 1\n${stale}: 2`, 'unique at line 2'],
  ['stale-read: 1', 'not the name of a finding'],
  ['store/illegal/*: 1', 'not the name of a finding'],
])('the file %j is refused', (text, reason) => {
  expect(() => issuesOf(text)).toThrow(reason)
})
