/** @module-tag slow */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { eventually, killAll, processesOf } from '../fixtures/launch.ts'

const launcher = join(import.meta.dirname, '../../launch.js')
const campaign = 'campaign --system single-copy --nodes 1 --faults none --time 1 --for 5m --jobs 1 --name c'

test.concurrent.for([
  ['exec npm start', 'interrupted'],
  ['nohup npm start > log & wait', 'still running'],
  ['npm start & sleep 300', 'still running'],
] as const)('after the script `%s` is killed, its campaign is %s', async ([script, state], { onTestFinished }) => {
  const scripts = { start: `"${process.execPath}" "${launcher}" ${campaign}` }
  const cwd = mkdtempSync(join(tmpdir(), 'faultline-cancelled-'))
  writeFileSync(join(cwd, 'package.json'), JSON.stringify({ scripts }))
  writeFileSync(join(cwd, 'step.sh'), `${script}\n`)
  onTestFinished(async () => {
    killAll(cwd)
    await eventually('the end of its processes', () => processesOf(cwd).length === 0)
    rmSync(cwd, { recursive: true })
  })
  const linesOf = (name: string): string[] => {
    const file = join(cwd, 'results/campaigns/c', name)
    return existsSync(file) ? readFileSync(file, 'utf8').split('\n') : ['']
  }
  const twoMoreRuns = (before = linesOf('finished.jsonl').length) =>
    eventually('two runs', () => linesOf('finished.jsonl').length >= before + 2)
  const env = { FAULTLINE_TEST: cwd, npm_config_update_notifier: 'false' }
  const shell = execa('bash', ['-e', 'step.sh'], { cwd, env, reject: false, stdio: 'ignore' })
  await twoMoreRuns()
  shell.kill('SIGTERM')
  await (state === 'interrupted' ? eventually('its end', () => processesOf(cwd).length === 0) : twoMoreRuns())
  expect(linesOf('summary.md')[0]).toContain(`c: ${state}`)
})
