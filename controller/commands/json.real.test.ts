/** What a program sees of the commands: their JSON, and the definition as an argument. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { launch, sharedProcess } from '../tests/fixtures/launch.ts'

const cwd = mkdtempSync(join(tmpdir(), 'faultline-json-'))
const shell = sharedProcess(cwd)
afterAll(() => {
  shell.end()
  rmSync(cwd, { recursive: true })
})

const typed = (words: string) => shell.typed(...words.split(' '))
const printed = async (words: string) => JSON.parse((await typed(`${words} --json`)).out)
const slow = { tags: ['slow'] }
const bug = '--plain --bug follower-local-read --faults none --time 2 --with rate=100 --with keys=1 --with anyReads=0.6'

test('simulate and report print the summary of one run', slow, async () => {
  const simulated = await printed(`simulate raft-kv ${bug} --seed v6-1 --jobs 1`)
  const summary = JSON.parse(readFileSync(resolve(cwd, simulated.dir, 'summary.json'), 'utf8'))
  expect(summary).toMatchObject({ outcome: 'illegal', exitCode: 1 })
  expect(simulated).toEqual({ ...summary, dir: simulated.dir })
  expect(await printed('report latest')).toMatchObject(summary)
  expect(await printed('report missing')).toMatchObject({ error: { given: expect.stringContaining('missing') } })
})

test('simulate prints the summary of a campaign', slow, async () => {
  expect(await printed(`simulate ${bug} --first-seed v6-1 --runs 1 --jobs 1 --name first`)).toMatchObject({
    exitCode: 1,
    dir: 'results/campaigns/first',
    findings: [{ signature: expect.stringContaining('raft-kv/illegal/stale-read') }],
  })
})

test.each([
  ['test --for banana', 'banana', 'npx faultline test --help'],
  ['test --bogus', '--bogus', 'npx faultline test --help'],
  ['test a.yaml b.yaml', 'too many arguments', 'npx faultline test --help'],
  ['test --watch raft-kv', '--watch', undefined],
  ['simulate --runs x', '--runs', 'npx faultline simulate --help'],
])('%s prints its error as the only object', slow, async (words, given, advice) => {
  const error = { given: expect.stringContaining(given), expected: expect.any(String), try: advice }
  expect(await printed(words)).toEqual({ error, exitCode: 254 })
})

test.each(['test', 'check-system', 'simulate'])(
  '%s keeps what a definition prints out of its object',
  slow,
  async (command) => {
    const definition = `import { execSync } from 'node:child_process'
    console.log('loading'); execSync('echo building', { stdio: 'inherit' })
    export default {}`
    writeFileSync(join(cwd, 'noisy.mjs'), definition)
    const { exitCode, stderr, stdout } = await launch([command, './noisy.mjs', '--json'], { cwd })
    expect(JSON.parse(stdout)).toMatchObject({ exitCode })
    expect(stderr).toMatch(/loading.*building/s)
  },
)

test('results that cannot be written give an object too', slow, async () => {
  writeFileSync(join(cwd, 'kv.yaml'), readFileSync(join(import.meta.dirname, 'test/fixtures/store.yaml')))
  writeFileSync(join(cwd, 'store.mjs'), '')
  // Permissions do not stop root, but a link that leads nowhere does.
  mkdirSync(join(cwd, 'blocked'))
  symlinkSync('missing/file', join(cwd, 'blocked/.definitions.json.new'))
  const error = { message: expect.stringContaining('definitions.json') }
  expect(await printed('test kv.yaml --root blocked')).toEqual({ error, exitCode: 3 })
})

test.each(['run', 'simulate', 'campaign', 'nightly', 'check-system', 'list'])(
  '%s takes its system as an argument or with --system',
  slow,
  async (command) => {
    const withFlag = await typed(`${command} --system ./missing.yaml`)
    expect(withFlag).toMatchObject({ code: 254, err: expect.stringMatching(/^given: .*missing\.yaml/) })
    expect(await typed(`${command} ./missing.yaml`)).toEqual(withFlag)
    expect((await typed(`${command} raft-kv --system etcd`)).err).toContain('both raft-kv and --system etcd')
  },
)

test.each([
  ['run raft-kv --plan plan.json', 'both raft-kv and --plan'],
  ['simulate raft-kv --plan plan.json', 'both raft-kv and --plan'],
  ['simulate --seed 1 --until 1 --json', 'cannot be used with'],
  ['list findings', 'npx faultline findings'],
  ['check-system', 'check-system without a system'],
])('%s is refused', slow, async (words, text) => {
  expect(await typed(words)).toMatchObject({ code: 254, err: expect.stringContaining(text) })
})
