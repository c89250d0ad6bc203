/**
 * Pins the findings, statuses and exit codes that stored failures give. The failures are those of `bench:findings`, and of
 * the campaigns of each release. Review a changed transcript as a diff: it decides whether a nightly build is red.
 */
import { execFileSync } from 'node:child_process'
import { globSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { freshRoot, makeRun } from '../../results/catalog/runs.fixture.ts'
import type { CampaignRun } from '../../results/findings/finding.ts'
import { isOpen, statusText } from '../../results/findings/rows.ts'
import { readFindings } from '../../results/findings/store.ts'
import { validRun } from '../../results/store/examples.fixture.ts'
import { readCampaign } from '../../results/text/campaign/of-campaign.ts'
import { findingsTable } from '../../scripts/bench/findings-table.ts'
import { issueCommand } from '../commands/investigate/issue.ts'
import type { RunsOptions } from '../run/parallel/do-runs.ts'
import { Campaign } from './campaign.ts'
import { endCampaign, runParts } from './loop.fixture.ts'
import { policies } from './policy.ts'
import { realRuns } from './schedule/planned-runs.ts'

const fixtures = join(import.meta.dirname, '../tests/fixtures')
const lines = readFileSync(join(fixtures, 'findings/failed-runs.jsonl'), 'utf8').trimEnd().split('\n')
const failed = Map.groupBy(
  lines.map((line): CampaignRun => ({ cause: '', seconds: 1, ...JSON.parse(line) })),
  ({ id }) => id.split(' ')[0]!,
)
const { plan, outcome } = validRun()

function temporary(): string {
  const dir = freshRoot()
  onTestFinished(() => rmSync(dir, { recursive: true }))
  return dir
}

/** A campaign that gets these runs, and has no time for tries. Returns its lines of the transcript. */
async function night(base: string, name: string, runs: readonly CampaignRun[]): Promise<string[]> {
  const [dir, root] = [join(base, name), join(base, 'runs')]
  mkdirSync(dir)
  const stored = makeRun(root, { name, outcome: 'illegal' })
  const doRuns = async ({ onFinished }: RunsOptions): Promise<void> => {
    for (const run of runs)
      await onFinished({ plan, outcome: outcome!, run: { ...run, mode: 'real', dir: stored.dir } })
  }
  const system = runs[0]?.signature?.split('/')[0] ?? ''
  const { signal } = new AbortController()
  const campaign = new Campaign({
    dir,
    root,
    signal,
    system,
    bug: undefined,
    modes: ['real'],
    policy: policies.campaign,
    doRuns,
  })
  await runParts(campaign, { planned: realRuns({ campaign: 1, runs: [] }), forMs: 0 })
  return [
    `${name}: exit code ${endCampaign(campaign)}`,
    ...readCampaign(dir)!.findings!.map(
      (row) => `  ${isOpen(row) ? '!' : ' '} ${row.signature} (${row.hits}): ${statusText(row)}`,
    ),
  ]
}

function storedIn(base: string): string[] {
  return readFindings(join(base, 'runs')).map(
    ({ signature, sightings, issue }) =>
      `stored ${signature}${issue ? ` #${issue.name}` : ''}: ${sightings.map(({ status, hits }) => `${status} ${hits}`).join(', ')}`,
  )
}

function expectTranscript(name: string, transcript: readonly string[]): Promise<void> {
  return expect(transcript.join('\n')).toMatchFileSnapshot(join(fixtures, `findings/${name}.txt`))
}

test('single bugs and pairs keep their findings', () => expectTranscript('bugs', [findingsTable(failed), '']))

test('a bug that is filed, then joined and replaced by another, keeps its statuses', { tags: ['slow'] }, async () => {
  const transcript: string[] = []
  const bugs = [...failed].filter(([, runs]) => runs.length >= 6)
  for (const [at, [bug, runs]] of bugs.entries()) {
    const [otherBug, others] = bugs[(at + 1) % bugs.length]!
    const base = temporary()
    const root = join(base, 'runs')
    transcript.push(`# ${bug}, then ${otherBug}`, ...(await night(base, 'first', runs.slice(0, 4))))
    for (const { signature } of readFindings(root))
      issueCommand().parse([signature, '--known', '1', '--root', root], { from: 'user' })
    transcript.push(
      ...(await night(base, 'filed', runs.slice(1, 3))),
      ...(await night(base, 'both', [...runs.slice(4, 7), ...others.slice(0, 3)])),
      ...(await night(base, 'other', others.slice(3, 6))),
      ...storedIn(base),
      '',
    )
  }
  await expectTranscript('nights', transcript)
})

test('the failures of released campaigns recur under their stored findings', { tags: ['slow'] }, async () => {
  const transcript: string[] = []
  for (const release of [
    'b6601e8',
    '43956cf',
    '4cf280b',
    'cef6248',
    '934e25d',
    'd69619b',
    '70bc53e',
    '72fc4df',
    '977253b',
    'a018906',
    'ae5c631',
    '7e619ba',
  ]) {
    const base = temporary()
    execFileSync('tar', ['-xzf', join(fixtures, `released/${release}.tar.gz`), '-C', base])
    transcript.push(`# ${release}`)
    for (const name of globSync('*', { cwd: join(base, 'campaigns') }).sort()) {
      const runs = readCampaign(join(base, 'campaigns', name))?.runs.filter(({ signature }) => signature) ?? []
      if (runs.length > 0) transcript.push(...(await night(base, `${name}-again`, runs.slice(0, 20))))
    }
    transcript.push(...storedIn(base), '')
  }
  await expectTranscript('released', transcript)
})
