/** docs/nightly.md, "GitHub Actions": the workflow of the manual, with short nights and a store of one node. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, type TestContext, test } from 'vitest'
import type { FindingRow } from '../../../results/findings/rows.ts'
import { readCampaign } from '../../../results/text/campaign/of-campaign.ts'
import { eventually, processesOf } from '../fixtures/launch.ts'
import { cancel, GitHubRunner, type Job } from './fixtures/github-runner.ts'
import { finishedTries } from './fixtures/ledger.ts'
import { Terminal } from './fixtures/terminal.ts'

const workflow = '.github/workflows/nightly.yml'
/** The bug shows in nearly every try, so its rate takes about 20 tries, and its confirmation about 10. */
const mostTries = 100

test('nights pass, find a new bug, accept its known issue, and see that it is gone', async (context) => {
  const developer = await inRepository(context)
  const github = new GitHubRunner(context, developer)
  const good = await commit(developer, '20s')
  const passed = await github.run(workflow)
  expect(passed.failedSteps).toEqual([])
  expect(passed.summary).toContain(good)
  const { findings, notSimulated, runs } = summaryOf(passed)
  expect([findings, notSimulated]).toEqual([[], undefined])
  expect(new Set(runs.map(({ mode }) => mode))).toEqual(new Set(['sim', 'real']))

  await developer.type("sed -i 's|^load()|// load()|' store.mjs")
  await commit(developer, '20s')
  const failed = await github.run(workflow)
  expect(failed.failedSteps).toEqual(['campaign'])
  const signature = 'my-store/illegal/missing-write'
  expect(summaryOf(failed).findings).toMatchObject([{ signature, status: 'new' }])
  expect(failed.summary, 'the last good revision').toContain(good)
  expect(failed.log).toMatch(/^::error /m)

  await developer.type(`rm -rf ${failed.runner.cwd} && cp -r ${failed.artifact} results`)
  expect(developer.read('results/campaigns/night-2-1/index.html')).toContain(signature)
  expect(await developer.type(`npx faultline replay ${signature}`, 1)).toMatch(/^identical: /m)

  // A run that ends before its final reads may show the loss only as a stale read, which needs its own line.
  await developer.write('faultline-known-issues.yaml', `${signature}: 123\nmy-store/illegal/stale-read: 123\n`)
  await nightsUntil('its failure rate is known', ({ issue, rate, status }) => {
    expect([status, issue]).toEqual(['known', '123'])
    return rate !== undefined && rate.hits >= 3
  })

  await developer.type("sed -i 's|^// load()|load()|' store.mjs")
  await nightsUntil('it is gone', ({ status }) => {
    expect(['not seen', 'gone']).toContain(status)
    return status === 'gone'
  })

  /**
   * Each night must pass. On a slow machine, it leaves work on the finding to the next one, which gets more time. All
   * nights share `mostTries`.
   */
  async function nightsUntil(goal: string, isReached: (finding: FindingRow) => boolean): Promise<void> {
    const seen: FindingRow[] = []
    for (const duration of ['1m', '2m', '4m']) {
      await commit(developer, duration)
      const night = await github.run(workflow)
      const { findings = [] } = summaryOf(night)
      expect([night.failedSteps, findings]).toMatchObject([[], [{ signature }]])
      const tries = finishedTries(join(night.runner.cwd, 'results/runs')).length
      console.log(`The nights have made ${tries} of at most ${mostTries} tries.`)
      expect(tries, `tries until ${goal}`).toBeLessThanOrEqual(mostTries)
      if (isReached(findings[0]!)) return
      seen.push(...findings)
    }
    expect.unreachable(`${goal}: ${JSON.stringify(seen.map(({ dir, rate, status }) => ({ dir, rate, status })))}`)
  }
})

test('a cancelled job stops its campaign, and publishes that', async (context) => {
  const developer = await inRepository(context)
  await commit(developer, '2m')
  const job = await new GitHubRunner(context, developer).run(workflow, async (step, { cwd, home }) => {
    const night = join(cwd, 'results/campaigns/night-1-1')
    await eventually('a finished run', () => Boolean(readCampaign(night)?.finished), 600_000)
    await cancel(step)
    await eventually('no process outlives the step', () => processesOf(home).length === 0, 20_000)
  })
  expect(job.failedSteps).toEqual(['campaign'])
  expect(job.summary.split('\n')[0]).toMatch(/interrupted/i)
})

async function inRepository(context: TestContext): Promise<Terminal> {
  const developer = await Terminal.inNewProject(context)
  await developer.type('git init --quiet && mkdir -p .github/workflows')
  await developer.write('.gitignore', 'node_modules\nresults\n')
  for (const file of ['store.mjs', 'my-store.yaml']) {
    await developer.write(file, readFileSync(join(import.meta.dirname, 'fixtures/nights', file), 'utf8'))
  }
  return developer
}

/** Commits all changes with a workflow whose nights last so long, and returns the short hash. */
async function commit(developer: Terminal, duration: string): Promise<string> {
  const documented = developer.read('node_modules/faultline/docs/example/nightly.yml')
  expect(documented).toContain('--for 45m')
  await developer.write(workflow, documented.replace('--for 45m', `--for ${duration} --clients 4`))
  await developer.type('git add . && git -c user.name=test -c user.email=test@localhost commit --quiet -m change')
  return developer.type('git rev-parse --short=7 HEAD')
}

function summaryOf({ artifact }: Job) {
  return readCampaign(globSync(join(artifact, 'campaigns/*'))[0]!)!
}
