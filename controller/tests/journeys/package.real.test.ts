/** docs/installation.md: the package is complete, from a tarball and from a git URL. */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { ManualPage } from '../../../scripts/manual-page.ts'
import { brokenLinks } from '../../../scripts/markdown-links.ts'
import { giveToUser } from './fixtures/ordinary-user.ts'
import { describeStore } from './fixtures/readme-store.ts'
import { Terminal } from './fixtures/terminal.ts'

const root = join(import.meta.dirname, '../../..')

/** A model as a user writes it. */
const model = `import { SurelyFailed } from 'faultline'
export const error = new SurelyFailed()
export const model = { name: 'any', init: () => null, step: (state: null) => [state] }
`

test('the package has every file that its pages and its code refer to, and runs the built-in stores', async (context) => {
  const user = await Terminal.inNewProject(context)
  const installed = join(user.cwd, 'node_modules/faultline')
  const pages = globSync('**/*.md', { cwd: installed, exclude: ['node_modules/**'] })
  expect(pages).toContain('docs/your-system.md')
  expect(brokenLinks(installed, pages), 'add the missing files to `files` in package.json').toEqual([])
  const startsSource = (each: string) =>
    /new URL\("[^"]+\.ts", import\.meta/.test(readFileSync(join(installed, each), 'utf8'))
  expect(globSync('dist/**/*.js', { cwd: installed }).filter(startsSource), 'the package has no sources').toEqual([])

  // On a busy machine, too few operations succeed in a shorter run, which is then vacuous.
  await user.type('npx faultline run --time 8 --faults none --quiet')
  expect(user.read('results/runs/latest/report.html')).toContain('<script')
  await user.type('npx faultline run --system raft-kv-blind --time 8 --faults none --quiet')
  await user.type('npx faultline simulate --runs 2 --jobs 1 --time 5 --faults none --first-seed v6-1')
})

test("the package loads a user's TypeScript, and its types fit", async (context) => {
  const user = await Terminal.inNewProject(context)
  await user.write('any.ts', model)
  const history = readFileSync(join(root, 'checker/tests/fixtures/valid-touching-intervals.jsonl'), 'utf8')
  await user.write('history.jsonl', history)
  await user.type('npx faultline check --model ./any.ts history.jsonl')
  await user.type('npx faultline init')
  const { output } = await user.start('npx faultline check-system ./my-store.ts').exited
  expect(output).toContain("the command 'my-store' is not installed")
  const strict = '--strict --noEmit --module nodenext --target es2024 --ignoreConfig any.ts my-store.ts'.split(' ')
  const types = await execa('tsc', strict, { cwd: user.cwd, preferLocal: true, localDir: root, reject: false })
  expect([types.stdout, types.exitCode]).toEqual(['', 0])
})

test('the last commit installs from a git URL, and finds the bug of the README (needs a clone)', {
  tags: ['long'],
  skip: !existsSync(join(root, '.git')),
}, async (context) => {
  const user = await Terminal.open(context)
  const clone = join(user.home, 'faultline')
  await execa('git', ['clone', '--depth', '1', `file://${root}`, clone])
  await giveToUser(clone)
  const install = new ManualPage(readFileSync(join(clone, 'docs/installation.md'), 'utf8')).command('git+file')
  await user.type(`npm init --yes && ${install.replace('/PATH/TO/faultline', clone)}`)
  await describeStore(user)
  expect(await user.type('npx faultline test ./my-store.yaml', 1)).toMatch(/^new +my-store\/illegal\/stale-read/m)
  expect(user.read('results/runs/latest/report.html')).toContain('<script')
})
