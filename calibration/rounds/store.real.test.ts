/**
 * The two bugs of a store that confirms its reads with rounds, found by the suite and by the scenarios of the manual.
 * @module-tag slow
 */
import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import type { TestResult } from '../../controller/campaign/test-result.ts'
import { runsFor } from '../../controller/planning/suite/runs.ts'
import { suiteOf } from '../../controller/planning/suite/suite.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { tallyOf } from '../../results/analysis/coverage/tally.ts'

const root = join(import.meta.dirname, '../..')
const manual = readFileSync(join(root, 'docs/scenarios.md'), 'utf8')
const examples = {
  'late-echo.ts': /^\/\/ late-echo\.ts\n.*?(?=^```)/ms.exec(manual)![0],
  'unstored-term.ts': readFileSync(join(root, 'docs/example/unstored-term.ts'), 'utf8'),
}

/** A copy of the store whose definition lists these files. */
function projectWith(files: Readonly<Record<string, string>>): string {
  const project = mkdtempSync(join(tmpdir(), 'faultline-rounds-'))
  onTestFinished(() => rmSync(project, { recursive: true }))
  for (const file of ['kv.yaml', 'store.mjs']) cpSync(join(import.meta.dirname, file), join(project, file))
  for (const [file, code] of Object.entries(files)) writeFileSync(join(project, file), code)
  appendFileSync(join(project, 'kv.yaml'), `scenarios: [${Object.keys(files)}]\n`)
  return project
}

/** Plays one test of the suite. Returns the outcome, and whether a valid run has reached its aim. */
async function resultOfTest(project: string, name: string, bug: string): Promise<string> {
  const suite = suiteOf({ system: join(project, 'kv.yaml'), seed: '1', isSimulated: true, systemOptions: { bug } })
  const tests = suite.tests.filter((each) => each.name === name)
  const { plan } = runsFor(suite, tests, '1')[0]!
  const run = await runSimulated(plan)
  const { effects, why } = tallyOf({ ...run, plan }, {}).scenarios[name] ?? {}
  return run.outcome.outcome === 'valid' && !effects ? `missed: ${why}` : run.outcome.outcome
}

async function tested(cwd: string, flags: string): Promise<TestResult> {
  const words = ['test', 'kv.yaml', '--json', '--jobs', '1', '--first-seed', '1', ...flags.split(' ')]
  const { stdout } = await execa(join(root, 'controller/launch.js'), words, { cwd, node: true, reject: false })
  return JSON.parse(stdout)
}

test.for([
  ['earlier-life', 'echoes-round', 'illegal'],
  ['late-echo', 'echoes-round', 'illegal'],
  ['unstored-term', 'leads-on', 'invariant'],
] as const)('%s finds the bug %s, and passes the correct store', async ([name, bug, outcome]) => {
  const project = projectWith(examples)
  expect([await resultOfTest(project, name, bug), await resultOfTest(project, name, 'none')]).toEqual([
    outcome,
    'valid',
  ])
})

test('a failure names the scenario of the user, shows the late request, and is rerun without its file', async () => {
  const project = projectWith(examples)
  const { exitCode, failure, text } = await tested(project, '--scenario late-echo --set bug=echoes-round')
  const aim = 'an append arrives after its sender has restarted and leads again'
  expect([exitCode, failure?.test]).toEqual([1, { kind: 'scenario', name: 'late-echo', aim }])
  expect(text).toContain(`Test late-echo: ${aim}.`)
  expect(text).toMatch(/; from before the restart of its sender; sent at .* append reply .*success:false/s)

  cpSync(join(import.meta.dirname, 'kv.yaml'), join(project, 'kv.yaml'))
  rmSync(join(project, 'late-echo.ts'))
  const { earlier } = await tested(project, '--scenario reboot --set bug=echoes-round')
  expect(earlier).toMatchObject([{ finding: failure?.finding, status: 'fails' }])
})

test('the screen names the step that waited in vain', async () => {
  const code = examples['late-echo.ts'].replace("'any'", "'voted'").replace(/(s\.held.*?\n).*(?= {2}},)/s, '$1')
  const { exitCode, text } = await tested(projectWith({ 'late-echo.ts': code }), '--scenario late-echo')
  expect([exitCode, text]).toEqual([2, expect.stringContaining(/^not reached .*$/m.exec(manual)![0])])
})
