import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { formats } from 'porcupine-ts/formats'
import { models, objects } from 'porcupine-ts/models'
import { afterAll, describe, expect, test } from 'vitest'
import { systems } from '../../cluster/systems/index.ts'
import { bugs } from '../../cluster/systems/raft-kv.ts'
import { builtInFaults as faults } from '../../nemesis/registry.ts'
import { writeOutcome } from '../../results/headline/outcome-file.ts'
import { exampleEnvironment, examplePlan, illegalRun, validRun } from '../../results/store/examples.fixture.ts'
import type { LoadedRun } from '../../results/store/run.ts'
import { createRun } from '../../results/store/store.ts'
import { workloads } from '../../workloads/index.ts'
import { defaults } from '../planning/inputs/options.ts'
import { eventually, processesOf, sharedProcess } from '../tests/fixtures/launch.ts'
import { tasks } from './index.ts'

/** Tests of the command line. No command here starts a node. */
const cwd = mkdtempSync(join(tmpdir(), 'faultline-cli-'))
afterAll(() => rmSync(cwd, { recursive: true }))

const fixtures = join(import.meta.dirname, '../../checker/tests/fixtures')

const shared = sharedProcess(cwd)
afterAll(shared.end)
const typed = (args: readonly string[]) => shared.typed(...args)

test('control characters in a text of others are shown and not sent to the terminal', { tags: ['slow'] }, async () => {
  const { err } = await typed(['replay', 'a\u009b2J', '--times', '\u001b]0;title'])
  expect(err).toContain('␛]0;title')
  expect((await typed(['report', 'a\u009b2J'])).err).toContain('a⟨U+009B⟩2J')
})

describe('--help', () => {
  test('names the commands and the exit codes', { tags: ['slow'] }, async () => {
    const { code, out } = await typed(['--help'])
    expect(code).toBe(0)
    for (const command of ['run', 'simulate', 'replay', 'campaign', 'check', 'report', 'list', 'node']) {
      expect(out).toMatch(new RegExp(`^  ${command}\\b`, 'm'))
    }
    expect(out).toMatch(
      /0 +passed\s+1 +illegal, stuck, invariant, node-crash, runaway\s+2 +unknown, vacuous\s+3 +harness/,
    )
  })

  test.each([['--help'], ['help']])('%s lists each command under its task, on one line', async (flag) => {
    const { code, out } = await typed([flag])
    expect(code).toBe(0)
    for (const [task, entries] of Object.entries(tasks)) {
      const lines = Object.entries(entries).map(([name, { summary }]) => ` ${name} ${summary}\n`)
      expect(out.replace(/ +/g, ' ')).toContain(`\n${task}:\n${lines.join('')}\n`)
    }
  })

  test('of a command with many options shows the common ones, and then topics', async () => {
    const { out } = await typed(['run', '--help'])
    expect(out).toMatch(/^Common options:\n {2}--system .*^Workload:\n {2}--with .*^Faults:\n {2}--without /ms)
  })

  test.each(['run', 'simulate', 'replay', 'campaign', 'report', 'zoo', 'node'])(
    'of %s gives every option with its default',
    async (command) => {
      const { code, out } = await typed([command, '--help'])
      expect(code).toBe(0)
      const options = optionsIn(out)
      expect(options.length).toBeGreaterThan(1)
      const undecided = options.filter((option) => !option.includes('default:') && !option.startsWith('-h, --help'))
      expect(undecided).toEqual([])
    },
  )

  test('of run has the defaults that a run really has', async () => {
    const { out } = await typed(['run', '--help'])
    const text = optionsIn(out).join('\n')
    expect(text).toMatch(new RegExp(`--workload .*default: ${defaults.workload}\\b`))
    expect(text).toMatch(new RegExp(`--faults .*default: .*\\ball; ${defaults.faults.join(',')}\\b`))
    expect(text).toMatch(new RegExp(`--clients .*default: ${defaults.clients}\\)`))
    expect(text).toMatch(new RegExp(`--time .*default: ${defaults.durationMs / 1000}\\b`))
    expect(text).toMatch(new RegExp(`--op-timeout .*default: ${defaults.opTimeoutMs}\\b`))
    expect(text).toMatch(new RegExp(`--recovery .*default: ${defaults.recoveryMs}\\b`))
  })
})

test('a closed output pipe does not change the exit code', { tags: ['slow'] }, async () => {
  const launcher = join(import.meta.dirname, '..', 'launch.js')
  for (const [command, code] of [
    ['list', 0],
    ['--help', 0],
    [`check ${join(fixtures, 'illegal-stale-read.jsonl')}`, 1],
    [`check ${join(fixtures, 'valid-detour-before-cas.jsonl')}`, 0],
  ] as const) {
    const script = `"$0" "$1" ${command} | true; exit \${PIPESTATUS[0]}`
    const { exitCode, stderr } = await execa('bash', ['-c', script, process.execPath, launcher], {
      reject: false,
      env: { NO_COLOR: '1' },
    })
    expect({ command, exitCode, stderr }).toEqual({ command, exitCode: code, stderr: '' })
  }
})

test.skipIf(!existsSync('/dev/full'))(
  'a valid history does not exit with 0 if the output cannot be written (needs /dev/full)',
  { tags: ['slow'] },
  async () => {
    const launcher = join(import.meta.dirname, '..', 'launch.js')
    for (const [command, code] of [
      ['list', 3],
      [`check ${join(fixtures, 'illegal-stale-read.jsonl')}`, 1],
      [`check ${join(fixtures, 'valid-detour-before-cas.jsonl')}`, 3],
    ] as const) {
      const script = `"$0" "$1" ${command} > /dev/full`
      const { exitCode, stderr } = await execa('bash', ['-c', script, process.execPath, launcher], {
        reject: false,
        env: { NO_COLOR: '1' },
      })
      expect({ command, exitCode }).toEqual({ command, exitCode: code })
      expect(stderr).toContain('harness: the output could not be written: ')
    }
  },
)

test('list shows every name of every registry, and every option', async () => {
  const { code, out } = await typed(['list'])
  expect(code).toBe(0)
  for (const registry of [systems, workloads, faults, bugs, models, objects, formats]) {
    for (const name of Object.keys(registry)) expect(out).toMatch(new RegExp(`^  ${name}\\b`, 'm'))
  }
  expect(out).toMatch(/^ {2}shrink-to-one-voter .*stored as dwindle$/m)
  for (const { options } of [...Object.values(systems), ...Object.values(workloads)]) {
    for (const [name, spec] of Object.entries(options)) expect(out).toContain(` ${name}=${spec.default} `)
  }
})

test('list with a topic shows only that topic', async () => {
  const { code, out } = await typed(['list', 'faults'])
  expect([code, out.match(/^\S.*/gm)]).toEqual([0, ['faults (--faults NAME,NAME:TARGET)']])
  expect(out.match(/(?<=^ {2})\S+/gm)).toEqual(Object.keys(faults))
})

test('list with a system shows its suite, and why the other tests do not apply', async () => {
  const { code, out } = await typed(['list', 'raft-kv'])
  const [, suite, others] = out.split(/^(?:its suite in simulation \(faultline test\)|tests that do not apply)$/m)
  expect(code).toBe(0)
  for (const line of [/^ {2}long-log +\w/m, /^ {2}fault disk:full$/m, /^ {2}workload append$/m, /^ {2}nodes 5$/m])
    expect(suite).toMatch(line)
  expect(others).toMatch(/^ {2}fault wipe +it needs the fault wipe, but its Raft does not survive the loss of a disk$/m)
})

describe('a usage error exits with 254 and says what was given, what was expected and what to try', () => {
  test.each([
    ['rnu', "unknown command 'rnu'", 'faultline run'],
    ['help chek', "unknown command 'chek'", 'faultline check'],
    ['run --nodse 3', "unknown option '--nodse'", '--nodes'],
    ['run --workload regster', "workload 'regster'", '--workload register'],
    ['run --bug vote-no-log', "bug 'vote-no-log'", '--bug vote-no-log-check'],
    ['run --faults kil', "fault 'kil'", '--faults'],
    ['run --nodes 99', '--nodes 99', '--nodes 5'],
    ['run --clients 0', "'--clients <n>' argument '0'", 'faultline run --help'],
    ['run --set tick=5', "option 'tick' of system 'raft-kv'", '--set tickMs='],
    ['run --plan absent.json', '--plan absent.json: ENOENT', '--plan results/runs/latest/plan.json'],
    ['run --plan absent.json --time 5', "'--plan <file>' cannot be used with option '--time <duration>'", 'run --help'],
    ['simulate --runs 0', "'--runs <n>' argument '0'", 'faultline simulate --help'],
    ['simulate --first-seed 9007199254740993', "'--first-seed <seed>' argument '9007199254740993'", 'simulate --help'],
    ['simulate --runs 2 --root /etc/passwd', 'a root that cannot be created', '--root results/runs'],
    [
      'simulate --time 1e300 --seed 1 --faults none',
      "'--time <duration>' argument '1e300'",
      'faultline simulate --help',
    ],
    ['run --time 604801', "'--time <duration>' argument '604801'", 'faultline run --help'],
    ['run --op-timeout 1e10', "'--op-timeout <duration>' argument '1e10'", 'faultline run --help'],
    ['run --recovery 1e10', "'--recovery <duration>' argument '1e10'", 'faultline run --help'],
    ['simulate --jobs 1e9', "'--jobs <n>' argument '1e9'", 'faultline simulate --help'],
    ['simulate --jobs 1000000000', "'--jobs <n>' argument '1000000000'", 'faultline simulate --help'],
    ['simulate --for 9999999999h', "'--for <duration>' argument '9999999999h'", 'faultline simulate --help'],
    ['campaign --seeds 9007199254740991', "'--seeds <n>' argument '9007199254740991'", 'faultline campaign --help'],
    ['campaign --first-seed 9007199254740991', "'--first-seed <seed>' argument", 'faultline campaign --help'],
    ['campaign --root /etc/passwd', 'a root that cannot be created', '--root results/runs'],
    ['runs --since 99999999999d', "'--since <when>' argument '99999999999d'", 'faultline runs --help'],
    ['simulate --jobs 0', "'--jobs <n>' argument '0'", 'faultline simulate --help'],
    ['simulate --for soon', "'--for <duration>' argument 'soon'", 'faultline simulate --help'],
    ['simulate --bug leader-local', "bug 'leader-local'", '--bug leader-local-read'],
    ['simulate --faults kil', "fault 'kil'", '--faults'],
    ['simulate --nodes 99', '--nodes 99', '--nodes 5'],
    ['simulate --seed 1 --runs 5', "'--seed <text>' cannot be used with option '--runs <n>'", 'simulate --help'],
    ['simulate --plan p.json --seed 1', "cannot be used with option '--", 'simulate --help'],
    ['simulate --plan p.json --plain', "'--plan <file>' cannot be used with option '--plain'", 'simulate --help'],
    ['simulate --plan p.json --with keys=2', "cannot be used with option '--with <name=value>'", 'simulate --help'],
    ['simulate --plan absent.json', '--plan absent.json: ENOENT', '--plan results/runs/latest/plan.json'],
    ['simulate --trace', '--trace, --from or --until with many seeds', 'faultline simulate --seed 1 --trace'],
    ['simulate --fail-fast', '--fail-fast with many seeds', 'faultline simulate --seed 1 --fail-fast'],
    ['simulate --until 5', '--trace, --from or --until with many seeds', 'faultline simulate --seed 1 --trace'],
    ['simulate --seed 1 --from soon', "'--from <duration>' argument 'soon'", 'faultline simulate --help'],
    ['replay', 'the run "latest"', 'faultline run'],
    ['replay --times 0', "'--times <n>' argument '0'", 'faultline replay --help'],
    ['replay --simulate --runs many', "'--runs <n>' argument 'many'", 'faultline replay --help'],
    ['campaign --workloads register,apend', "workload 'apend'", '--workload append'],
    ['campaign --workloads=', "'--workload, --workloads <names>' argument ''", 'faultline campaign --help'],
    ['campaign --workloads none', "'--workload, --workloads <names>' argument 'none'", 'faultline campaign --help'],
    ['campaign --faults kill,', "'--faults <sets>' argument 'kill,'", 'faultline campaign --help'],
    ['run --faults=', "'--faults <names>' argument ''", 'faultline run --help'],
    ['run --clients 10001', '--clients 10001', '--clients 10'],
    ['campaign --resume absent', '--resume absent, which has no campaign.json', '--resume results/campaigns/NAME'],
    ['zoo vote-no-log', "bug 'vote-no-log'", 'faultline zoo vote-no-log-check'],
    [
      'zoo --write absent.md double-vote',
      'absent.md, which has no row for double-vote',
      '--write cluster/raft-kv/known-bugs.md',
    ],
    ['node --bug none', "bug 'none'", '--bug '],
    ['node --client 8001', "'--client <host:port>' argument '8001'", 'faultline node --help'],
    ['report 2031', 'the run "2031"', 'faultline run'],
  ])('%s', async (line, given, type) => {
    const { code, out, err } = await typed(line.split(' '))
    expect(existsSync(join(cwd, 'campaigns'))).toBe(false)
    expect([code, out]).toEqual([254, ''])
    const [first = '', second = '', third = ''] = err.split('\n')
    expect(first).toMatch(/^given: {4}/)
    expect(first).toContain(given)
    expect(second).toMatch(/^expected: \S/)
    expect(third).toMatch(/^try: {6}/)
    expect(third).toContain(type.replace(/^faultline /, 'npx $&'))
  })
})

test('zoo writes the row of a bug, and keeps the cells without a new result', { tags: ['long'] }, async () => {
  const others = '| `double-vote` | old | 1 of 2 | 3 of 4 | old |\n'
  writeFileSync(join(cwd, 'table.md'), `${others}| \`none\` | old | 1 of 2 | 3 of 4 | old |\n`)
  const { code } = await typed('zoo --runs 0 --simulated 1 --write table.md none'.split(' '))
  expect(code).toBe(0)
  expect(readFileSync(join(cwd, 'table.md'), 'utf8')).toBe(
    `${others}| \`none\` | correct nodes | 1 of 2 | 0 of 1 | old |\n`,
  )
})

describe('check', () => {
  test.each([
    ['', 'no file was given'],
    ['absent.jsonl', 'absent.jsonl: not checked: ENOENT'],
    ['--model quue x.jsonl', 'x.jsonl: not checked: ENOENT'],
    ['--model ./none.ts x.jsonl', '--model ./none.ts: there is no such file'],
    ['--initial [1] x.jsonl', '--initial [1]: null, a number, a string in quotes'],
    ['--html p.html x.jsonl y.jsonl', '--html takes one file at a time'],
  ])('%s is refused with an explanation', async (line, message) => {
    const { code, out, err } = await typed(['check', ...line.split(' ').filter((word) => word !== '')])
    expect([code, out, err]).toEqual([254, '', expect.stringContaining(message)])
  })

  const histories = (verdict: string) => readdirSync(fixtures).filter((name) => name.startsWith(verdict))

  test('of valid histories reports each as valid and exits with 0', async () => {
    const names = histories('valid')
    const { code, out } = await typed(['check', ...names.map((name) => join(fixtures, name))])
    expect(code).toBe(0)
    for (const name of names) expect(out).toContain(`${name}: valid as `)
  })

  test('of illegal histories explains each in a sentence and exits with 1', async () => {
    const names = histories('illegal')
    const { code, out } = await typed(['check', ...names.map((name) => join(fixtures, name))])
    expect(code).toBe(1)
    const lines = out.split('\n')
    for (const name of names) {
      const at = lines.findIndex((line) => line.includes(`${name}: illegal as `))
      expect(lines[at + 1]).toMatch(/^ {2}\S.* k\d/)
    }
  })

  test('with --brief prints only the verdict', async () => {
    const file = join(fixtures, 'illegal-stale-read.jsonl')
    const { code, out } = await typed(['check', '--brief', file])
    expect([code, out]).toEqual([1, expect.stringMatching(/^.*illegal-stale-read\.jsonl: illegal as .*$/)])
  })

  test('of several histories exits with the worst code', async () => {
    const { code, out } = await typed([
      'check',
      ...['valid-appends', 'illegal-lost-write', 'valid-refused-cas'].map((name) => join(fixtures, `${name}.jsonl`)),
    ])
    expect(code).toBe(1)
    expect(out.match(/: (valid|illegal) as/g)).toHaveLength(3)
  })

  test('reports unknown and exits with 2 if the budget is too small', async () => {
    const { code, out } = await typed(['check', '--budget', '0', join(fixtures, 'valid-concurrent-writes.jsonl')])
    expect([code, out]).toEqual([2, expect.stringContaining(': unknown as ')])
  })

  test('of a history of another tool detects the format, and takes options for the differences', async () => {
    const file = join(cwd, 'zero.edn')
    writeFileSync(
      file,
      '[0 :invoke :read [1 nil]]\n[0 :ok :read [1 0]]\n[0 :invoke :cas [1 [2 3]]]\n[0 :fail :cas [1 [2 3]]]\n',
    )
    const illegal = await typed(['check', file])
    expect(illegal.code).toBe(1)
    expect(illegal.out).toMatch(
      /zero\.edn: illegal as cas-register \(jepsen; 1 operation, \d+ ms\)\n {2}phantom: c0 read 1=0 .* Try --initial 0, .*\n {2}in the file: lines 1, 2\n {2}confirmed on a core of 1 operation by an exhaustive search\n {2}The key is not even sequentially consistent\.$/,
    )
    expect(await typed(['check', '--initial', '0', file])).toMatchObject({ code: 0 })
    expect(await typed(['check', '--failed-cas-observes', '--initial', '2', '--key', '1', file])).toMatchObject({
      code: 1,
      out: expect.stringContaining('(jepsen; 2 operations'),
    })
    expect(await typed(['check', '--no-independent', '--model', 'cas-register', file])).toMatchObject({
      code: 1,
      out: expect.stringContaining('read the register="[1,0]"'),
    })
  })

  test.each([
    ['null', 'nil', 0],
    ['null', '""', 1],
    ['""', '""', 0],
    ['""', 'nil', 1],
    ['false', 'false', 0],
  ])('with --initial %s and a first read of %s exits with %i', async (initial, read, code) => {
    const file = join(cwd, `initial-${code}-${read.length}-${initial.length}.edn`)
    writeFileSync(file, `[0 :invoke :read nil]\n[0 :ok :read ${read}]\n[0 :invoke :write 1]\n[0 :ok :write 1]\n`)
    expect((await typed(['check', '--initial', initial, file])).code).toBe(code)
  })

  test('prints JSON with a version, even for files that cannot be checked, and writes a page', async () => {
    const torn = join(cwd, 'torn.edn')
    writeFileSync(torn, '[0 :invoke :read nil]\n[0 :ok')
    const { code, out, err } = await typed(['check', '--json', torn, join(fixtures, 'illegal-stale-read.jsonl')])
    expect([code, err]).toEqual([1, ''])
    expect(JSON.parse(out)).toMatchObject({
      schema: 'porcupine-ts/check',
      version: 1,
      exitCode: 1,
      files: [
        { file: torn, verdict: null, error: { line: 2, column: 1 } },
        { verdict: 'illegal', model: 'register', cause: { kind: 'stale read', confirmed: true } },
      ],
    })
    const [page, nowhere] = [join(cwd, 'page.html'), join(cwd, 'none', 'page.html')]
    const shown = await typed(['check', '--html', page, join(fixtures, 'illegal-stale-read.jsonl')])
    expect([shown.code, shown.out]).toEqual([1, expect.stringContaining(`page: ${page}`)])
    expect(readFileSync(page, 'utf8')).toContain('<h1>Stale read</h1>')
    const lost = await typed(['check', '--html', nowhere, join(fixtures, 'valid-appends.jsonl')])
    expect([lost.code, lost.out]).toEqual([0, expect.stringContaining('the page could not be written: ENOENT')])
  })

  test('with a damaged file among others still checks the others', async () => {
    const torn = join(cwd, 'damaged.edn')
    writeFileSync(torn, '[0 :ok')
    const [valid, illegal] = ['valid-appends', 'illegal-lost-write'].map((name) => join(fixtures, `${name}.jsonl`))
    const fine = await typed(['check', torn, `${valid}`])
    expect([fine.code, fine.out]).toEqual([254, expect.stringContaining(': valid as ')])
    expect(fine.err).toMatch(/damaged\.edn: not checked: line 1, column 1/)
    const bad = await typed(['check', torn, `${illegal}`])
    expect([bad.code, bad.err]).toEqual([1, expect.stringContaining('damaged.edn: not checked: ')])
  })

  test.each([
    ['no history at all', 'garbage.bin', '\u0000\u0001 not a history\n', 'the format of this file is unknown'],
    ['an empty file', 'empty.jsonl', '', 'the file is empty'],
    ['a line that was tampered with', 'bent.jsonl', bent(), 'bent.jsonl: '],
  ])('refuses %s', async (_title, name, text, given) => {
    writeFileSync(join(cwd, name), text)
    const { code, err } = await typed(['check', name])
    expect(code).toBe(254)
    expect(err).toContain(given)
  })

  function bent(): string {
    return readFileSync(join(fixtures, 'valid-appends.jsonl'), 'utf8').replace('"timeUs":2000', '"timeUs":9000')
  }
})

describe('report', () => {
  const root = join(cwd, 'stored')

  test('writes the report of a stored run again, and exits with the code of its outcome', {
    tags: ['slow'],
  }, async () => {
    const dir = stored('illegal', illegalRun())
    const { code, out } = await typed(['report', 'illegal', '--root', root])
    expect(code).toBe(1)
    expect(out).toContain('illegal')
    expect(readFileSync(join(dir, 'report.txt'), 'utf8').trim()).toBe(out.trim())
    expect(readFileSync(join(dir, 'report.html'), 'utf8')).toMatch(/^<!doctype html>/i)
  })

  test('of the newest run needs no name', async () => {
    stored('newest', validRun())
    expect((await typed(['report', '--root', root])).code).toBe(0)
  })

  test('of an interrupted run judges the history up to then', { tags: ['slow'] }, async () => {
    const dir = stored('cut-short', validRun())
    rmSync(join(dir, 'outcome.json'))
    const { code, out } = await typed(['report', dir])
    // No write in the example explains its first read.
    expect([code, out]).toEqual([1, expect.stringContaining('the run was interrupted')])
    expect(existsSync(join(dir, 'report.html'))).toBe(true)
  })

  test.each(['plan.json', 'outcome.json'])('with a damaged %s is refused, and the stored one stays', async (file) => {
    const dir = stored('damaged', validRun())
    writeFileSync(join(dir, file), '{"plan":1,')
    writeFileSync(join(dir, 'report.txt'), 'as it was')
    const { code, err } = await typed(['report', dir])
    expect([code, err]).toEqual([254, expect.stringContaining(`${file} is damaged`)])
    expect(readFileSync(join(dir, 'report.txt'), 'utf8')).toBe('as it was')
  })

  function stored(name: string, run: LoadedRun): string {
    const written = createRun(root, name, { plan: examplePlan, environment: exampleEnvironment })
    const history = written.historyWriter({ workload: 'register', model: 'cas-register' })
    for (const event of run.history) history.add(event)
    history.close()
    written.writeEvidence(run.evidence)
    if (run.outcome) writeOutcome(written.dir, run.outcome)
    return written.dir
  }
})

test('a command ends when the npm that started it is killed', { tags: ['slow'] }, async () => {
  const launcher = join(import.meta.dirname, '..', 'launch.js')
  // npm starts a shell like this one.
  const script = `"${process.execPath}" "${launcher}" serve --port 0 --root runs; true`
  const env = { FAULTLINE_TEST: cwd, npm_command: 'run-script' }
  const shell = execa('sh', ['-c', script], { cwd, env, reject: false, buffer: false, stdin: 'ignore' })
  await once(shell.stdout, 'data')
  expect(processesOf(cwd)).toHaveLength(2)
  shell.kill('SIGKILL')
  await eventually('the end of the server', () => processesOf(cwd).length === 0, 60_000)
})

test.each([
  ['../launch.js', '24.9.0'],
  ['../launch.js', '26.0.0'],
  ['../../checker/cli/porcupine-ts.js', '24.0.0'],
])('%s refuses Node.js %s in one line', async (file, version) => {
  const older = `data:text/javascript,Object.defineProperty(process.versions, "node", { value: "${version}" })`
  const launcher = join(import.meta.dirname, file)
  const { exitCode, stderr } = await execa(process.execPath, ['--import', older, launcher, 'list'], { reject: false })
  expect([exitCode, stderr]).toEqual([254, expect.stringMatching(/^\S+ needs Node\.js 26(\.1)? or later.*$/)])
})

/** Returns the options of a help text, each as one line. */
function optionsIn(help: string): string[] {
  return help
    .replace(/\n {8,}/g, ' ')
    .split('\n')
    .filter((line) => line.startsWith('  -'))
    .map((line) => line.trim())
}
