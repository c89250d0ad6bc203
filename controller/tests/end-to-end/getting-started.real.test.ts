/** Runs the commands of the README and the tutorial through a shell, exactly as the pages have them. */
// The runs last as long as the pages say.
// @module-tag slow
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'
import { isInstalled } from '../../../cluster/definitions/check-definition.ts'
import { type OutcomeName, outcomes } from '../../../results/store/outcome.ts'
import { shellCommands } from '../../../scripts/shell-commands.ts'
import { version } from '../../run/environment.ts'

const root = join(import.meta.dirname, '../../..')
const scratch = mkdtempSync(join(tmpdir(), 'faultline-getting-started-'))
afterAll(() => rmSync(scratch, { recursive: true }))

const timeout = 300_000
const tags = ['long']
/** On a busy machine, a fault may have no effect. */
const passes: readonly OutcomeName[] = ['valid', 'vacuous']

// `controller/run/simulate/readme-loop.real.test.ts` runs the loop on the user's own store.
const [install, campaign = '', replay = '', withBug = '', start = '', ownTests, ...moreInReadme] = commandsOf(
  'README.md',
).filter((command) => !/ my-store\/| \.\/my-store\.yaml| serve$/.test(command))
const [check = '', broken = '', fixed = '', init = '', ...moreInTutorial] = commandsOf('docs/your-system.md')

test('the pages have no other commands than those below, and the two that CI runs itself', () => {
  expect([install, ownTests, ...moreInReadme, ...moreInTutorial]).toEqual(['npm ci', 'npm test'])
})

test.concurrent('README: the first campaign finds the bug, and its failure repeats', { timeout }, async () => {
  const finding = /^new +raft-kv\/illegal\/stale-read-from-deposed-leader .*^identical: .*\nillegal: Stale read/ms
  const { all, exitCode } = await typed(`${campaign}; ${replay}`)
  expect([exitCode, all]).toEqual([outcomes.illegal.exitCode, expect.stringMatching(finding)])
})

test.concurrent('README: the correct store passes', { timeout, tags }, async () => {
  await expectRun(start, passes)
})

test.concurrent('README: the store with a bug is illegal', { timeout, tags }, async () => {
  await expectRun(withBug, ['illegal'])
})

test.concurrent('tutorial: the definition works, the store is illegal, and its fix passes (needs python3)', {
  timeout,
  tags,
  skip: !isInstalled('python3'),
}, async () => {
  const checked = await typed(check)
  expect(checked.exitCode, checked.all).toBe(0)
  await expectRun(broken, ['illegal'])
  await expectRun(fixed, passes)
})

test.concurrent('tutorial: init writes the template', async () => {
  const { all, cwd, exitCode } = await typed(init)
  expect([exitCode, existsSync(join(cwd, 'my-store.yaml'))], all).toEqual([0, true])
})

test.concurrent('the first npx faultline in a clone builds nothing', async () => {
  const env = { npm_config_cache: join(scratch, 'npm-cache'), npm_config_offline: 'true' }
  const { stdout } = await execa('npx', ['--foreground-scripts', 'faultline', '--version'], { cwd: root, env })
  expect(stdout.split('\n').filter((line) => line !== '' && !line.startsWith('> '))).toEqual([version])
})

function commandsOf(page: string): string[] {
  return shellCommands(readFileSync(join(root, page), 'utf8')).map(({ command }) => command)
}

async function expectRun(command: string, allowed: readonly OutcomeName[]): Promise<void> {
  const { all, cwd, exitCode } = await typed(command)
  const latest = join(cwd, 'results/runs/latest')
  expect(existsSync(join(latest, 'report.html')), all).toBe(true)
  const { outcome }: { outcome: OutcomeName } = JSON.parse(readFileSync(join(latest, 'summary.json'), 'utf8'))
  expect(allowed, all).toContain(outcome)
  expect(exitCode, all).toBe(outcomes[outcome].exitCode)
}

/** Runs a command in a new directory that stands in for the clone, so that the clone stays as it is. */
async function typed(command: string) {
  const cwd = mkdtempSync(join(scratch, 'clone-'))
  const { bin, scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  writeFileSync(join(cwd, 'package.json'), JSON.stringify({ scripts }))
  for (const folder of ['controller', 'docs']) symlinkSync(join(root, folder), join(cwd, folder))
  mkdirSync(join(cwd, 'node_modules/.bin'), { recursive: true })
  symlinkSync(join(root, bin.faultline), join(cwd, 'node_modules/.bin/faultline'))
  const env = { npm_config_offline: 'true', NO_COLOR: '1' }
  return execa(command, { shell: true, cwd, env, all: true, reject: false, stdin: 'ignore' })
}
