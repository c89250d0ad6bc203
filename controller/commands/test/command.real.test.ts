/**
 * Follows the edit loop through the command line, on a store with two bugs.
 * @module-tag slow
 */
import { appendFileSync, cpSync, existsSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { type TestResult, test as testStore, UsageError } from '../../../index.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { eventually, killAll, launch, processesOf } from '../../tests/fixtures/launch.ts'

function project() {
  const cwd = freshRoot()
  cpSync(join(import.meta.dirname, 'fixtures'), cwd, { recursive: true })
  onTestFinished(() => {
    killAll(cwd)
    rmSync(cwd, { recursive: true })
  })
  const edit = (name: string, change: (text: string) => string): void =>
    writeFileSync(join(cwd, name), change(readFileSync(join(cwd, name), 'utf8')))
  return {
    cwd,
    root: join(cwd, 'results/runs'),
    edit,
    fix: (mark: string) => edit('store.mjs', (text) => text.replace(new RegExp(`^.*// ${mark}\n`, 'm'), '')),
    async call(...flags: string[]): Promise<TestResult> {
      const { exitCode, stdout } = await launch(['test', '--json', '--jobs', '1', ...flags], { cwd })
      const result: TestResult = JSON.parse(stdout)
      expect(exitCode).toBe(result.exitCode)
      return result
    },
  }
}

const statusesOf = ({ earlier }: TestResult) => earlier.map(({ finding, status }) => [finding, status])

test('each call shows one failure with the current code, until the store is clean', { timeout: 400_000 }, async () => {
  const { call, cwd, edit, fix, root } = project()
  // With this seed, the first run has one finding.
  const first = await call('--first-seed', '2')
  expect(first).toMatchObject({ outcome: 'failed', exitCode: 1, mode: 'sim', system: './store.yaml', earlier: [] })
  expect(first.checks?.map(({ mark }) => mark)).toContain('passed')
  const drop = first.failure?.finding
  expect(drop).toMatch(/^store\/illegal\//)

  edit('store.mjs', (text) => `// This edit fixes nothing.\n${text}`)
  const second = await call()
  expect(second.checks).toBeUndefined()
  expect(statusesOf(second)).toEqual([[drop, 'fails']])
  const lineIn = ({ failure }: TestResult) => failure?.sources[0]?.stack[0]?.line ?? Number.NaN
  expect(lineIn(second) - lineIn(first)).toBe(1)
  // The reproducer stays, and no try has lengthened its proof.
  expect(first.failure?.dir).toContain(readFindings(root)[0]?.example.run)
  expect(existsSync(join(root, 'tries.jsonl'))).toBe(false)

  fix('DROP')
  const third = await call()
  const crash = third.failure?.finding
  expect(crash).toMatch(/^store\/node-crash\//)
  expect(third.earlier).toMatchObject([{ finding: drop, status: 'other failure', failsWith: crash }])

  appendFileSync(join(cwd, 'store.mjs'), "import './missing.mjs'\n")
  expect(await call()).toMatchObject({
    outcome: 'harness',
    exitCode: 3,
    reason: expect.stringContaining('missing.mjs'),
  })
  expect(readFindings(root)).toHaveLength(2)

  edit('store.mjs', (text) => text.replace("import './missing.mjs'\n", ''))
  fix('CRASH')
  const last = await call('--for', '3s')
  expect(statusesOf(last)).toEqual([
    [crash, 'passes'],
    [drop, 'passes'],
  ])
  expect(last).toMatchObject({ outcome: 'passed', exitCode: 0, text: expect.stringContaining('may have missed a bug') })
  expect(last.next.map(({ command }) => command.split(' ')[2])).toEqual(['verify'])
  expect(readFindings(root).map(({ sightings }) => sightings.at(-1)?.status)).toEqual(['not seen', 'not seen'])
})

test('each pass names the payloads that the store refuses', {
  timeout: 400_000,
}, async () => {
  const { call, edit, fix } = project()
  fix('DROP')
  fix('CRASH')
  edit('store.yaml', (text) => text.replace('payloads: none', 'payloads: { without: [unicode] }'))
  const gap = 'Runs write no values outside ASCII'
  // Only the first command has a check, and no search writes a payload.
  for (const hasCheck of [true, false]) {
    const { checks, covered, text } = await call('--for', '0s', '--with', 'payloads=none')
    expect(checks !== undefined).toBe(hasCheck)
    expect(covered?.gaps).toContainEqual(expect.objectContaining({ text: expect.stringContaining(gap) }))
    expect(text).toContain(gap)
  }
})

test.each(['Checking ./store.yaml', 'Checking all of'])(
  'Ctrl-C after "%s" gives an undecided result',
  { timeout: 400_000 },
  async (line) => {
    const { cwd, edit, fix } = project()
    fix('DROP')
    fix('CRASH')
    edit('store.yaml', (text) => text.replace('payloads: none', 'payloads: { without: [unicode] }'))
    const call = launch(['test', '--json', '--jobs', '1', '--for', '0s', '--with', 'payloads=none'], { cwd })
    call.stderr.on('data', (text) => String(text).includes(line) && call.kill('SIGINT'))
    const { exitCode, stdout } = await call
    expect([exitCode, JSON.parse(stdout)]).toMatchObject([2, { outcome: 'undecided', exitCode: 2 }])
    await eventually('the end of all processes', () => processesOf(cwd).length === 0)
  },
)

test('a store that the simulation refuses runs on real processes, with the reason', { timeout: 400_000 }, async () => {
  const { call, cwd, edit, fix, root } = project()
  fix('CRASH')
  expect(await call()).toMatchObject({ outcome: 'failed', mode: 'sim' })
  const real = { outcome: 'failed', mode: 'real', notSimulated: expect.stringMatching(/uses UDP at \S*store.mjs:1\b/) }

  // The definition is unchanged, so only the rerun meets the obstacle.
  edit('store.mjs', (text) => `import dgram from 'node:dgram'; dgram.createSocket('udp4').close()\n${text}`)
  const { exitCode, stdout, stderr } = await launch(['test', '--json', '--jobs', '1'], { cwd })
  expect([exitCode, JSON.parse(stdout)]).toMatchObject([1, real])
  expect(stderr).toMatch(/^Using real processes, because .*UDP/ms)
  const summaries = globSync(join(cwd, 'results/campaigns/*/summary.json')).map((file) => readFileSync(file, 'utf8'))
  expect(summaries.map((text) => JSON.parse(text).incomplete)).not.toContain('unfinished')

  // In a new project, the check before the first run meets it.
  rmSync(root, { recursive: true })
  expect(await call()).toMatchObject(real)
})

test('a new store that does not start is no finding', { timeout: 400_000 }, async () => {
  const { call, cwd, root } = project()
  appendFileSync(join(cwd, 'store.mjs'), "import './missing.mjs'\n")
  expect(await call()).toMatchObject({ outcome: 'harness', reason: expect.stringContaining('missing.mjs') })
  expect(readFindings(root)).toEqual([])
})

test('a mistake in the definition is no reason to use real processes', async () => {
  const { cwd, edit } = project()
  edit('store.yaml', (text) => text.replace('{listen.http}', '{listen.htp}'))
  const { exitCode, stderr, stdout } = await launch(['test'], { cwd })
  expect([exitCode, stdout, stderr]).toEqual([254, '', expect.stringContaining('did you mean {listen.http}?')])
})

test('a store whose runs do not repeat does not pass in simulation', { timeout: 400_000 }, async () => {
  const { cwd, edit, fix } = project()
  fix('DROP')
  fix('CRASH')
  const leak = "response.setHeader('x-clock', process.getBuiltinModule('vm').runInNewContext('Date.now()'))"
  edit('store.mjs', (text) => text.replace('  const { key', `  ${leak}\n$&`))
  const call = launch(['test', '--for', '3s', '--jobs', '1'], { cwd })
  let output = ''
  call.stdout.on('data', (text) => {
    output += text
  })
  await eventually('the real search', () => output.includes('on real processes, with'), 200_000)
  call.kill('SIGINT')
  await call
  expect(output).toMatch(/Running 3 tests in simulation.*Using real processes, because .*another\s+run\s+each\s+time/s)
})

test('a known issue does not stop it, and the library returns the same result', { timeout: 400_000 }, async () => {
  const { cwd, fix, root } = project()
  // Each command has new seeds, and only the crash has the same name with all of them.
  fix('DROP')
  const options = { system: join(cwd, 'store.yaml'), root, jobs: 1 }
  const { failure } = await testStore(options)
  expect(failure?.finding).toMatch(/^store\/node-crash\//)
  await launch(['issue', failure?.finding ?? '', '--known', '7'], { cwd })
  const next = await testStore(options)
  expect(statusesOf(next)).toEqual([[failure?.finding, 'known issue']])
  expect(next.failure).toBeUndefined()
  expect(next.tests.filter(({ state }) => state === 'not run')).toEqual([])
  await expect(testStore({ ...options, system: join(cwd, 'absent.yaml') })).rejects.toThrow(UsageError)
})

test('--watch stops the real nodes of its call at an edit, and Ctrl-C leaves no process', {
  timeout: 400_000,
}, async () => {
  const { cwd, edit, fix, root } = project()
  const buggy = readFileSync(join(cwd, 'store.mjs'), 'utf8')
  fix('DROP')
  fix('CRASH')
  edit('store.yaml', (text) => text.replace('start: node store.mjs {listen.http}', 'start: sh run.sh {listen.http}'))
  writeFileSync(join(cwd, 'run.sh'), `exec '${process.execPath}' '${join(cwd, 'store.mjs')}' "$1"\n`)
  const watcher = launch(['test', '--watch', '--for', '5m', '--jobs', '1'], { cwd, ownGroup: true })
  let output = ''
  watcher.stdout.on('data', (text) => {
    output += text
  })
  await eventually('the search', () => output.includes('on real processes, with'), 120_000)
  expect(output).toContain('Using real processes, because')
  edit('store.mjs', () => buggy.replace(/^.*\/\/ CRASH\n/m, ''))
  await eventually('the failure', () => output.includes('Waiting for a change'), 200_000)
  expect(output).toMatch(/store\.mjs has changed.*new +store\/illegal\//s)
  expect(output).toContain('\n\nWaiting for a change')
  expect(output).not.toMatch(/␊|npx faultline test/)
  process.kill(-(watcher.pid ?? Number.NaN), 'SIGINT')
  expect((await watcher).exitCode).toBe(1)
  await eventually('the end of all processes', () => processesOf(cwd).length === 0)
  expect(new Set(readFindings(root).map(({ outcome }) => outcome))).toEqual(new Set(['illegal']))
})

test('a check on real processes says why, and keeps its nodes beside the runs of --root', {
  timeout: 400_000,
}, async () => {
  const { cwd, edit } = project()
  edit('store.mjs', () => "console.error('data in', process.argv[3]); process.exit(1)")
  edit('store.yaml', (text) => text.replace('{listen.http}', '{listen.http} {dir}'))
  const { exitCode, stdout } = await launch(['test', '--jobs', '1', '--root', 'other/runs'], { cwd })
  expect(exitCode).toBe(3)
  expect(stdout).toMatch(/^Using real processes, because .*^Checking \.\/store\.yaml.*data in \S+\/other\/runs\//ms)
})

test('the simulated check quotes the responses that `leads` misreads', { timeout: 400_000 }, async () => {
  const { call, edit } = project()
  edit('store.yaml', (text) => `${text}leads: { request: POST /, body: { key: role }, when: { value: LEADER } }\n`)
  const { checks, exitCode, mode } = await call()
  expect([mode, exitCode]).toEqual(['sim', 3])
  expect(checks?.map(({ text }) => text)).toContainEqual(expect.stringMatching(/^no node is the leader .*\n {2}n1: /))
})

test('a definition under which all nodes lead is refused before any run', { timeout: 400_000 }, async () => {
  const { call, edit, root } = project()
  edit(
    'store.yaml',
    (text) =>
      `${text.replace('nodes: 1', 'nodes: 2')}leads: { request: POST /, body: { key: role }, when: { value: null } }\n`,
  )
  expect(await call()).toMatchObject({
    outcome: 'harness',
    tests: [],
    reason: expect.stringMatching(/^n1, n2 lead at the same time.*n1: leads returned true for status 200/s),
  })
  expect(readFindings(root)).toEqual([])
})
