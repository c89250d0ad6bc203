/** docs/installation.md: the package is complete, from a tarball and from a git URL. */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { ManualPage } from '../../../scripts/manual-page.ts'
import { brokenLinks } from '../../../scripts/markdown-links.ts'
import { inCopy } from './fixtures/clone.ts'
import { giveToUser } from './fixtures/ordinary-user.ts'
import { describeStore } from './fixtures/readme-store.ts'
import { installation, Terminal } from './fixtures/terminal.ts'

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
  // Go does not skip `node_modules`, so such a file would be part of `go build ./...` in the user's module.
  const joinsUsersModule = (file: string) =>
    !existsSync(join(installed, dirname(file), 'go.mod')) &&
    !/^\/\/go:build (ignore|js)\b/.test(readFileSync(join(installed, file), 'utf8'))
  expect(globSync('**/*.go', { cwd: installed }).filter(joinsUsersModule)).toEqual([])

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

/** The npm of Node.js, and the latest one, which refuses git URLs and install scripts by default. */
const npms = ['npm', 'npm@12']

test.for(npms)(
  '%s installs a tarball of the clone, also in a later npm ci',
  { tags: ['long'] },
  async (npm, context) => {
    const [clone, user] = [await inCopy(context), await Terminal.open(context)]
    const type = await typeWith(npm, user)
    await clone.type('rm -rf dist')
    await type(await installation(clone.cwd))
    expect(await type('npx --no faultline list')).toContain('raft-kv')
    // Another checkout of the project has its committed files, and no clone of faultline.
    await clone.type('rm -rf ./*')
    await type('mkdir ../other && cp package*.json *.tgz ../other && rm -r ./*')
    expect(await type('cd ../other && npm ci --cache ../empty-cache && npx --no faultline list')).toContain('raft-kv')
  },
)

test.for(npms)(
  '%s installs the last commit from a git URL, which finds the bug of the README (needs a clone)',
  { tags: ['long'], skip: !existsSync(join(root, '.git')) },
  async (npm, context) => {
    const user = await Terminal.open(context)
    const type = await typeWith(npm, user)
    const clone = join(user.home, 'faultline')
    await execa('git', ['clone', '--depth', '1', `file://${root}`, clone])
    await giveToUser(clone)
    const page = new ManualPage(readFileSync(join(clone, 'docs/installation.md'), 'utf8'))
    await type('npm init --yes')
    for (const { command } of page.section('## From a git URL').commands())
      await type(command.replace('/PATH/TO/faultline', clone))
    await type('npm ci')
    const first = (await describeStore(user)).command('faultline test')
    expect(await user.type(first, 1)).toMatch(/^new +raft\/illegal\/stale-read/m)
    expect(user.read('results/runs/latest/report.html')).toContain('<script')
  },
)

/** Returns a function that runs a command line with this npm, and asserts that it succeeds. */
async function typeWith(npm: string, user: Terminal): Promise<(command: string) => Promise<string>> {
  if (npm === 'npm') return (command) => user.type(command)
  await user.type(`npm install --prefix ../npm ${npm}`)
  const type = (command: string) => user.type(`PATH=${user.home}/npm/node_modules/.bin:$PATH; ${command}`)
  expect(await type('npm --version')).toMatch(/^12\./)
  return type
}
