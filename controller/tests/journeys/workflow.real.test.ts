/** docs/nightly.md, "GitHub Actions": the workflow of the manual, with nights of a few seconds and a store of one node. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, type TestContext, test } from 'vitest'
import { readCampaign } from '../../../results/summaries/of-campaign.ts'
import { eventually, processesOf } from '../fixtures/launch.ts'
import { cancel, GitHubRunner, type Job } from './fixtures/github-runner.ts'
import { Terminal } from './fixtures/terminal.ts'

const workflow = '.github/workflows/nightly.yml'

test('nights pass, find a new bug, accept its known issue, and see that it is gone', async (context) => {
  const developer = await inRepository(context, '40s')
  const github = new GitHubRunner(context, developer)
  const good = await commit(developer)
  const passed = await github.run(workflow)
  expect(passed.failedSteps).toEqual([])
  expect(passed.summary).toContain(good)
  const { findings, notSimulated, runs } = summaryOf(passed, 1)
  expect([findings, notSimulated]).toEqual([[], undefined])
  expect(new Set(runs.map(({ mode }) => mode))).toEqual(new Set(['sim', 'real']))

  await developer.type("sed -i 's|^load()|// load()|' store.mjs")
  await commit(developer)
  const failed = await github.run(workflow)
  expect(failed.failedSteps).toEqual(['campaign'])
  const signature = 'my-store/illegal/missing-write'
  expect(summaryOf(failed, 2).findings).toMatchObject([{ signature, status: 'new' }])
  expect(failed.summary, 'the last good revision').toContain(good)
  expect(failed.log).toMatch(/^::error /m)

  await developer.type(`rm -rf ${failed.runner.cwd} && cp -r ${failed.artifact} results`)
  expect(developer.read('results/campaigns/night-2-1/index.html')).toContain(signature)
  expect(await developer.type(`npx faultline replay ${signature}`, 1)).toMatch(/^identical: /m)

  await developer.write('faultline-known-issues.yaml', `${signature}: 123\n`)
  await commit(developer)
  const known = await github.run(workflow)
  expect(known.failedSteps).toEqual([])
  expect(summaryOf(known, 3).findings).toMatchObject([{ signature, status: 'known', issue: '123' }])

  await developer.type("sed -i 's|^// load()|load()|' store.mjs")
  await commit(developer)
  const fixed = await github.run(workflow)
  expect(fixed.failedSteps).toEqual([])
  expect(summaryOf(fixed, 4).findings).toMatchObject([{ signature, status: 'gone' }])
})

test('a cancelled job stops its campaign, and publishes that', async (context) => {
  const developer = await inRepository(context, '2m')
  await commit(developer)
  const job = await new GitHubRunner(context, developer).run(workflow, async (step, { cwd, home }) => {
    const finished = join(cwd, 'results/campaigns/night-1-1/summary.md')
    await eventually('a finished run', () => existsSync(finished), 600_000)
    await cancel(step)
    await eventually('no process outlives the step', () => processesOf(home).length === 0, 20_000)
  })
  expect(job.failedSteps).toEqual(['campaign'])
  expect(job.summary.split('\n')[0]).toMatch(/interrupted/i)
})

async function inRepository(context: TestContext, night: string): Promise<Terminal> {
  const developer = await Terminal.inNewProject(context, 24)
  await developer.type('git init --quiet && mkdir -p .github/workflows')
  await developer.write('.gitignore', 'node_modules\nresults\n')
  for (const file of ['store.mjs', 'my-store.yaml']) {
    await developer.write(file, readFileSync(join(import.meta.dirname, 'fixtures/nights', file), 'utf8'))
  }
  const documented = developer.read('node_modules/faultline/docs/example/nightly.yml')
  expect(documented).toContain('--for 45m')
  await developer.write(workflow, documented.replace('--for 45m', `--for ${night}`))
  return developer
}

/** Returns the short hash of the new commit. */
async function commit(developer: Terminal): Promise<string> {
  await developer.type('git add . && git -c user.name=test -c user.email=test@localhost commit --quiet -m change')
  return developer.type('git rev-parse --short=7 HEAD')
}

function summaryOf({ artifact }: Job, night: number) {
  return readCampaign(join(artifact, `campaigns/night-${night}-1`))!
}
