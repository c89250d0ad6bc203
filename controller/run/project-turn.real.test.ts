/**
 * Whole commands in a project whose script deletes and rebuilds the program.
 * @module-tag slow
 */
import { spawnSync } from 'node:child_process'
import { existsSync, globSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { execa } from 'execa'
import { describe, expect, onTestFinished, test } from 'vitest'
import { asOneCommand } from '../../cluster/base/scratch.ts'
import { isInstalled } from '../../cluster/definitions/check-definition.ts'
import { projectWith, startsIn } from '../../cluster/definitions/project/project.fixture.ts'
import { inTurn } from '../../cluster/definitions/project/turns/turns.ts'
import { run } from '../library/run.ts'

const store = `import { existsSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
if (process.env.MARKS) process.chdir(process.env.DATA)
const data = new Map()
createServer(async (request, response) => {
  const { key, value } = await json(request).catch(() => ({}))
  if (process.env.MARKS && data.size > 3) writeFileSync('served', '')
  if (process.env.MARKS && existsSync('crash')) throw new Error('a real bug')
  if (request.url === '/write') data.set(key, value)
  response.end(JSON.stringify({ value: data.get(key) ?? null }))
}).listen(Number(process.env.PORT))`

const prestart = 'echo >>builds; rm -rf dist && sleep 0.5 && test ! -e broken && mkdir dist && cp kv.mjs dist'

/** The build of a script that cannot be recorded runs in the node, so it needs the line that faultline prints for it. */
const unrecorded = "allowOutside: ['.']"

function project(start = 'node dist/kv.mjs', field = ''): string {
  return projectWith({
    builds: '',
    'kv.mjs': store,
    'package.json': JSON.stringify({ scripts: { prestart, start } }),
    'kv.yaml': `nodes: 1
${field}
ports: { http: clients }
start: env DATA={dir} PORT={port.http} npm start
operations:
  read: { request: POST /read, body: { key: '{key}' }, value: value }
  write: { request: POST /write, body: { key: '{key}', value: '{value}' } }`,
  })
}

const launcher = fileURLToPath(new URL('../launch.js', import.meta.url))
/** A pass needs 50 operations, and a busy machine has served only 34 in the first second. */
const shortRun = 'run --time 5'
const timeLimit = { timeout: 100_000 }
const servingIn = (cwd: string): string | undefined => globSync('**/served', { cwd })[0]
const buildsIn = (cwd: string): number => readFileSync(join(cwd, 'builds')).length

function faultline(cwd: string, line: string, env: Record<string, string> = {}, prefix: string[] = []) {
  const [file = '', ...args] = [
    ...prefix,
    process.execPath,
    launcher,
    ...`${line} --system ./kv.yaml --faults none`.split(' '),
  ]
  const child = execa(file, args, { cwd, env, all: true, reject: false })
  let output = ''
  child.all.on('data', (chunk) => {
    output += chunk
  })
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await child
  })
  return { child, output: () => output }
}

test('a `build` is shared with a run in progress, and waits for it after an edit', async () => {
  const cwd = project()
  rmSync(join(cwd, 'package.json'))
  const definition = readFileSync(join(cwd, 'kv.yaml'), 'utf8').replace('npm start', 'node dist/kv.mjs')
  writeFileSync(join(cwd, 'kv.yaml'), `build: ${prestart}\n${definition}`)
  faultline(cwd, 'run --time 110 --clients 1', { MARKS: 'yes' })
  await expect.poll(() => servingIn(cwd), timeLimit).toBeDefined()
  const second = () => faultline(cwd, 'simulate --seed 1 --time 2', { MARKS: 'yes' })
  const { all, exitCode } = await second().child
  expect([exitCode, buildsIn(cwd)], all).toEqual([0, 1])
  writeFileSync(join(cwd, 'kv.mjs'), `${store}\n// An edit.`)
  await expect.poll(second().output, timeLimit).toContain('Waiting for a run')
  expect(buildsIn(cwd)).toBe(1)
})

describe.skipIf(!isInstalled('npm'))('in one project (needs npm)', () => {
  test.for([
    ['node dist/kv.mjs', 'simulate --seed 1 --time 2', ''],
    ['node dist/kv.mjs 2>&1', shortRun, unrecorded],
  ] as const)('a run of `%s` makes `%s` wait, and still reports a real crash', async ([start, line, field]) => {
    const cwd = project(start, field)
    const first = faultline(cwd, 'run --time 110', { MARKS: 'yes' })
    await expect.poll(() => servingIn(cwd), timeLimit).toBeDefined()
    const builds = buildsIn(cwd)
    const second = faultline(cwd, line)
    await expect.poll(second.output, timeLimit).toContain('Waiting for a run')
    expect(buildsIn(cwd)).toBe(builds)
    writeFileSync(join(cwd, dirname(servingIn(cwd) ?? ''), 'crash'), '')
    const [events = ''] = globSync(join(cwd, 'results/runs/*/events.jsonl'))
    await expect.poll(() => readFileSync(events, 'utf8')).toContain('node-dead')
    first.child.kill('SIGINT')
    expect(await first.child).toMatchObject({ exitCode: 1, all: expect.stringMatching(/NODE-CRASH.*a real bug/s) })
    expect((await second.child).exitCode, second.output()).toBe(0)
  })

  test('the build of a script that cannot be recorded is told which line it needs', async () => {
    const { all, exitCode } = await faultline(project('node dist/kv.mjs 2>&1'), shortRun).child
    expect([exitCode, all]).toEqual([3, expect.stringContaining(unrecorded)])
  })

  test('a second command uses the build of a run in progress, but not after an edit', async () => {
    const cwd = project()
    const first = faultline(cwd, 'run --time 110', { MARKS: 'yes', VITEST_WORKER_ID: '1' })
    await expect.poll(() => servingIn(cwd), timeLimit).toBeDefined()
    const second = () => faultline(cwd, shortRun, { MARKS: 'yes', VITEST_WORKER_ID: '2', TMUX_PANE: '%99' })
    const { all, exitCode } = await second().child
    expect([exitCode, buildsIn(cwd), first.child.nodeChildProcess.exitCode], all).toEqual([0, 1, null])
    writeFileSync(join(cwd, 'kv.mjs'), `${store}\n// An edit.`)
    await expect.poll(second().output, timeLimit).toContain('Waiting for a run')
  })

  test('a command that waits for a run ends at its time limit, and at the first signal', async () => {
    const cwd = project()
    const first = faultline(cwd, 'run --time 110 --clients 1', { MARKS: 'yes' })
    await expect.poll(() => servingIn(cwd), timeLimit).toBeDefined()
    for (const line of ['simulate --for 1s', 'campaign --for 1s'])
      expect(await faultline(cwd, line).child).toMatchObject({
        exitCode: 2,
        all: expect.stringContaining('Stopped while'),
      })
    for (const signal of ['SIGTERM', 'SIGINT'] as const) {
      const { child, output } = faultline(cwd, 'run')
      await expect.poll(output, timeLimit).toContain('Waiting for a run')
      child.kill(signal)
      expect(await child).toMatchObject({ signal })
    }
    expect([buildsIn(cwd), first.child.nodeChildProcess.exitCode]).toEqual([1, null])
  })

  test('simulations stay valid while another command builds, and leave the environment alone', async () => {
    const cwd = project()
    const options = { system: join(cwd, 'kv.yaml'), root: join(cwd, 'own'), isSimulated: true, faults: [], seed: 1 }
    const outcomes = new Set<string>()
    await asOneCommand(async () => {
      outcomes.add((await run(options)).outcome)
      const second = faultline(cwd, shortRun)
      while (second.child.nodeChildProcess.exitCode === null) outcomes.add((await run(options)).outcome)
      expect(second.child.nodeChildProcess.exitCode, second.output()).toBe(0)
    })
    expect([...outcomes, buildsIn(cwd)]).toEqual(['valid', 2])
    expect(process.env.FAULTLINE_SCRATCH).toBeUndefined()
  })

  test('a command builds again after the build of another has failed', async () => {
    const cwd = project()
    const prepare = () => startsIn(cwd, 'start: npm start')
    const hasProgram = () => inTurn({ prepare }, async () => existsSync(join(cwd, 'dist/kv.mjs')))
    await asOneCommand(async () => {
      await hasProgram()
      writeFileSync(join(cwd, 'broken'), '')
      expect((await faultline(cwd, 'run').child).all).toContain("'prestart' has failed")
      rmSync(join(cwd, 'broken'))
      expect(await Promise.all([hasProgram(), hasProgram()])).toEqual([true, true])
    })
    expect(buildsIn(cwd)).toBe(3)
  })

  test('a killed command leaves no records, and holds up no build', async () => {
    const [cwd, TMPDIR] = [project(), projectWith({})]
    const records = () => readdirSync(TMPDIR).filter((name) => name.includes('scratch'))
    const { child } = faultline(cwd, 'run --time 110', { MARKS: 'yes', TMPDIR })
    await expect.poll(() => servingIn(cwd), timeLimit).toBeDefined()
    expect(records()).toHaveLength(1)
    child.kill('SIGKILL')
    await expect.poll(records).toEqual([])
    await asOneCommand(async () => startsIn(cwd, 'start: npm start'))
    expect(buildsIn(cwd)).toBe(2)
  })

  const mayMount = spawnSync('unshare', ['-rm', 'mount', '-t', 'tmpfs', 'none', '/tmp']).status === 0
  test.skipIf(!mayMount).for([
    ['simulate --seed 1 --time 2', 'elsewhere', 0, /valid/i],
    [shortRun, 'there too', 0, /The package manager runs the script.*noexec/],
    ['simulate --seed 1 --time 2', 'there too', 254, /needs its package manager.*noexec/],
  ] as const)(
    '`%s` with a noexec TMPDIR and the cache %s exits with %i (needs unshare)',
    async ([line, cache, exitCode, text]) => {
      const TMPDIR = projectWith({})
      const env = { TMPDIR, XDG_CACHE_HOME: cache === 'elsewhere' ? projectWith({}) : TMPDIR }
      const mount = ['unshare', '-rm', 'sh', '-c', 'mount -t tmpfs -o noexec none "$TMPDIR" && exec "$@"', 'sh']
      const cwd = project(undefined, cache === 'elsewhere' ? '' : unrecorded)
      expect(await faultline(cwd, line, env, mount).child).toMatchObject({
        exitCode,
        all: expect.stringMatching(text),
      })
    },
  )
})
